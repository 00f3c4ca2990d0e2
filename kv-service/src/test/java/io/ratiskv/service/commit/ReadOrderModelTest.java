package io.ratiskv.service.commit;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.OpenView;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ScanRequest.Order;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Reply;
import io.ratiskv.testing.TestSeed;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/**
 * Drives the real queue through random schedules, without threads, and checks the rule of {@link
 * PendingReads} whenever a get, a scan or a new read view is served. Checks succeed late, fail or
 * get lost; entries are rejected, also halfway; writes linger, and are held back, throttled,
 * postponed or abandoned.
 */
class ReadOrderModelTest {
  private static final int CLIENTS = 3;

  private final FakeRaft raft = new FakeRaft();
  private int served;

  @Test
  void everyReadWaitsForALaterProofOfLeadershipAndForItsWriteButForNothingElse() {
    long first = TestSeed.next();
    int trials = TestSeed.trials(10_000);
    for (long seed = first; seed < first + trials; seed++) {
      try {
        new Schedule(seed).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("-Dseed=" + seed + ": " + e.getMessage(), e);
      }
    }
    assertThat(served).isGreaterThan(10 * trials);
  }

  private static void require(boolean holds, String fault) {
    if (!holds) {
      throw new AssertionError(fault);
    }
  }

  private final class Schedule {
    private final SplittableRandom random;
    private long now;
    private final CommitQueue queue = new CommitQueue(ServiceLimits.DEFAULT, raft, () -> now);
    private final List<Call> calls = new ArrayList<>();
    private final Queue<PendingEntry> entries = new ArrayDeque<>();
    private final List<ReadChecks.Check> checks = new ArrayList<>();

    /** How many calls had arrived when each step began. */
    private final IdentityHashMap<CommitQueue.Step, Integer> callsBefore = new IdentityHashMap<>();

    /** The highest such number of any step that has succeeded. */
    private int provenCalls;

    /** Each client's last write whose caller has continued. */
    private final Put[] lastContinued = new Put[CLIENTS];

    /** A postponed write is overtaken here, which only real sequence numbers prevent. */
    private final boolean postpones;

    /** Whether writes can be held back or dropped. No read of another stream follows those. */
    private final boolean holdsWrites;

    Schedule(long seed) {
      random = new SplittableRandom(seed);
      holdsWrites = !oneIn(4);
      postpones = holdsWrites && oneIn(3);
    }

    private boolean oneIn(int cases) {
      return random.nextInt(cases) == 0;
    }

    void run() {
      raft.roundTripNanos = MICROSECONDS.toNanos(random.nextBoolean() ? 200 : 30_000);
      queue.limitRate(holdsWrites && oneIn(3) ? 2_000_000 : Long.MAX_VALUE);
      boolean checksWork = random.nextBoolean();
      for (int left = random.nextInt(300); left > 0; left--) {
        now += random.nextLong(MILLISECONDS.toNanos(oneIn(40) ? 200 : 2));
        switch (random.nextInt(10)) {
          case 0, 1, 2 -> offer(oneIn(3) ? new Put() : new Get());
          case 3 -> endEntry(!oneIn(6));
          case 4 -> endCheck(checksWork || random.nextBoolean());
          case 5 -> reject(queue.removeAbandoned());
          case 6 -> offer(new Scan());
          default -> poll();
        }
      }
      if (oneIn(8)) {
        queue.close();
        reject(queue.drain());
      } else if (checksWork) {
        runForASecond(() -> endCheck(true));
        require(calls.stream().noneMatch(Call::needsOnlyACheck), "a read waits for a hung disk");
      }
      runForASecond(() -> endEntry(true));
      require(calls.stream().allMatch(call -> call.hasEnded), "a request waits for a lost check");
      assertThat(queue.load()).isEqualTo(new Committer.Load(0, 0, 0, 0));
    }

    private void runForASecond(Runnable progress) {
      for (int i = 0; i < 200; i++) {
        now += MILLISECONDS.toNanos(5);
        poll();
        progress.run();
      }
    }

    private void offer(Call call) {
      calls.add(call);
      if (call instanceof Put put && oneIn(3)) {
        lastContinued[put.client] = put;
      }
      require(queue.admit(call) == null, "the queue is full");
      begin(queue.add(call, random.nextBoolean()));
    }

    private void poll() {
      begin(queue.poll(now));
    }

    private void begin(CommitQueue.Step step) {
      callsBefore.put(step, calls.size());
      if (step instanceof PendingEntry entry) {
        entries.add(entry);
        queue.submitted();
      } else if (step instanceof ReadChecks.Check check) {
        checks.add(check);
      }
    }

    private void endEntry(boolean commits) {
      PendingEntry entry = entries.poll();
      if (entry == null) {
        return;
      }
      if (commits) {
        provenCalls = Math.max(provenCalls, callsBefore.get(entry));
        entry.started(raft.state());
        for (int i = 0; i < entry.size() && !oneIn(50); i++) {
          boolean isPostponed = postpones && i > 0 && oneIn(3);
          Reply reply =
              isPostponed ? new Reply.Refused(Code.OVERLOADED, 2, 1) : new Reply.Closed(1);
          entry.replied(raft.state(), i, reply);
        }
      }
      entry.refuse(Refusal.newBuilder());
    }

    private void endCheck(boolean succeeds) {
      if (checks.isEmpty()) {
        return;
      }
      ReadChecks.Check check = checks.remove(random.nextInt(checks.size()));
      if (succeeds) {
        provenCalls = Math.max(provenCalls, callsBefore.get(check));
        for (Request.ReadOnly read : queue.takeReads(check)) {
          queue.release(read);
          read.serve(raft.state());
        }
      } else if (random.nextBoolean()) {
        queue.checkFailed();
      }
    }

    private void reject(List<Request> requests) {
      for (Request request : requests) {
        queue.release(request);
        request.refused(Refusal.newBuilder());
      }
    }

    private abstract class Call implements Request {
      final int position = calls.size();
      final int client = random.nextInt(CLIENTS);
      private final long lingerNanos = oneIn(8) ? MILLISECONDS.toNanos(20) : 0;
      boolean hasEnded;
      boolean hasSucceeded;

      @Override
      public int bytes() {
        return 2 * WriteThrottle.SMALL_BYTES;
      }

      @Override
      public Object client() {
        return client;
      }

      @Override
      public long lingerNanos() {
        return lingerNanos;
      }

      @Override
      public void refused(Refusal.Builder refusal) {
        end(false);
      }

      void end(boolean succeeds) {
        require(!hasEnded, "a request got two responses");
        hasEnded = true;
        hasSucceeded = succeeds;
      }

      boolean needsOnlyACheck() {
        return false;
      }
    }

    private final class Put extends Call implements Request.Write {
      private final int steps = holdsWrites && oneIn(6) ? 100 : 0;
      private final boolean isAbandoned = holdsWrites && oneIn(10);

      @Override
      public String origin() {
        return "client " + client;
      }

      @Override
      public int steps() {
        return steps;
      }

      @Override
      public boolean isAbandoned() {
        return isAbandoned;
      }

      @Override
      public Command command() {
        return Command.getDefaultInstance();
      }

      @Override
      public void replied(Reply reply) {
        end(true);
      }
    }

    /** A scan or a new read view, on its own stream. */
    private final class Scan extends Call implements Request.ReadOnly {
      private final Order wanted = Order.forNumber(random.nextInt(3));
      private final ScanOrder order = ScanOrder.of(request(), "client " + client);
      private final List<Call> awaited =
          calls.stream()
              .filter(call -> call instanceof Put && !call.hasEnded && call.lingerNanos() == 0)
              .filter(call ->
                  wanted == Order.AFTER_ALL_WRITES
                      || (wanted == Order.AFTER_OWN_WRITES && call.client == client))
              .toList();

      private ScanRequest request() {
        ScanRequest.Builder request = ScanRequest.newBuilder().setOrder(wanted);
        if (oneIn(3)) {
          request.setOpenView(OpenView.getDefaultInstance());
        } else if (oneIn(2)) {
          request.setConditions(ByteString.EMPTY);
          // An older client's retry asks for all writes only by leaving out the flag.
          return (wanted == Order.AFTER_ALL_WRITES
                  ? request.clearOrder()
                  : request.setMayOvertake(true))
              .build();
        }
        return request.build();
      }

      @Override
      public Object client() {
        return this;
      }

      @Override
      public long lingerNanos() {
        return 0;
      }

      @Override
      public boolean followsAllClients() {
        return order.followsAllClients();
      }

      @Override
      public String origin() {
        return order.origin();
      }

      @Override
      boolean needsOnlyACheck() {
        return !hasEnded && awaited.stream().allMatch(put -> put.hasEnded);
      }

      @Override
      public void serve(KvState state) {
        require(position < provenCalls, "a scan was served without a proof that began after it");
        require(
            holdsWrites || awaited.stream().allMatch(put -> put.hasEnded),
            "a scan overtook a write that it follows");
        end(true);
      }
    }

    private final class Get extends Call implements Request.ReadOnly {
      private final Put named = lastContinued[client];

      /** The writes that this read follows, and that were pending when it arrived. */
      private final List<Call> awaited =
          calls.stream()
              .filter(call -> call.client == client && !call.hasEnded)
              .filter(call -> call instanceof Put put && follows(put))
              .toList();

      /** The first client is of an older release. */
      @Override
      public boolean followsAllClients() {
        return client == 0;
      }

      @Override
      public boolean follows(Request.Write write) {
        return followsAllClients() || (named != null && ((Put) write).position <= named.position);
      }

      @Override
      boolean needsOnlyACheck() {
        return !hasEnded
            && !followsAllClients()
            && lingerNanos() == 0
            && awaited.stream().allMatch(put -> put.hasEnded);
      }

      @Override
      public void serve(KvState state) {
        require(position < provenCalls, "a read was served without a proof that began after it");
        require(
            awaited.isEmpty() || awaited.getLast().hasSucceeded,
            "a read overtook the write that it follows");
        require(
            postpones
                || calls.subList(position, calls.size()).stream()
                    .noneMatch(later -> later.client().equals(client) && later.hasSucceeded),
            "a read was served after a later request of its client");
        served++;
        end(true);
      }
    }
  }
}
