package io.ratiskv.it.raft;

import io.ratiskv.it.raft.Probes.Call;
import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.ratis.server.RatisRaft;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Decides what happens to a thread at each {@link Point}: it may be delayed, its message may be
 * held, lost or late, its read of the log may fail, and its server may crash or be cut off.
 * Thread-safe.
 */
final class Scheduler implements Probes.Listener {
  /** Finds a server's id in the name of a thread of Ratis, or in a path. */
  private static final Pattern ID = Pattern.compile("(?:^|/)(n\\d+)(?:[@/-]|$)");

  /** A little more than the longest election timeout. */
  private static final int MAX_DELAY_MILLIS = 350;

  /** Long enough for a leader to repeat a snapshot transfer on a new stream. */
  private static final int MAX_LATE_MILLIS = 900;

  /** The faults that affect more than one thread. No method may block. */
  interface Faults {
    /** Called with the server of a delayed thread. */
    void meanwhile(Node node);

    void crash(Node node);

    void isolate(Node node);

    /** Called at each fault that strikes at a site. */
    void struck();
  }

  /**
   * The mean time between two delays at one site; 0 for no delays. So a site that is rarely reached
   * is delayed nearly always, and a busy one rarely.
   */
  volatile int delayEveryMillis;

  /** Faults strike mostly at sites that were not reached for about this long; 0 for no faults. */
  volatile int rareMillis;

  /** Set before the first delay or fault. */
  volatile Faults faults;

  /** Unless this is empty, only these servers can communicate. */
  volatile Set<String> island = Set.of();

  /** The links, as {@code FROM>TO}, that lose all messages. */
  final Set<String> cut = ConcurrentHashMap.newKeySet();

  /** The links that hold their messages until they are removed from this set. */
  final Set<String> held = ConcurrentHashMap.newKeySet();

  /** The probability with which a message breaks its stream. */
  volatile double lossChance;

  private final Rarity delays = new Rarity();
  private final Rarity strikes = new Rarity();

  /** The streams on which each server receives requests. */
  private final Map<Object, Node> streams = Collections.synchronizedMap(new WeakHashMap<>());

  private final Map<String, Node> nodes;
  private final Observer observer;
  private final LastingFaults lasting;
  private final Trace trace;
  private final Random random;

  Scheduler(
      Map<String, Node> nodes, Observer observer, LastingFaults lasting, Trace trace, long seed) {
    this.lasting = lasting;
    this.nodes = nodes;
    this.observer = observer;
    this.trace = trace;
    this.random = new Random(seed);
  }

  /** Starts no further faults, and leaves the links as they are. */
  void calm() {
    delayEveryMillis = 0;
    rareMillis = 0;
    lossChance = 0;
  }

  /** Ends all faults among these servers, and silences the others. An empty set stands for all. */
  void healOnly(Set<String> servers) {
    calm();
    island = Set.copyOf(servers);
    cut.clear();
    held.clear();
  }

  void heal() {
    healOnly(Set.of());
  }

  boolean connects(String from, String to) {
    Set<String> inside = island;
    return (inside.isEmpty() || (inside.contains(from) && inside.contains(to)))
        && !cut.contains(from + ">" + to)
        && !hasCrashed(from)
        && !hasCrashed(to);
  }

  private boolean hasCrashed(String id) {
    Node node = nodes.get(id);
    return node != null && node.hasCrashed;
  }

  @Override
  public void before(Call call) throws IOException {
    hastenStop(call);
    Node node = nodeOf(call);
    if (node == null) {
      return;
    }
    if (call.point.kind == Point.Kind.MESSAGE) {
      transmit(call, node);
    }
    if (call.point == Point.TRUNCATE_FILES && random.nextInt(4) > 0) {
      holdTruncation(node);
    }
    strike(call, false, node);
    delay(new Site(call.point, false, ""), node);
    lasting.before(call, node);
    if (node.hasCrashed && call.point.kind == Point.Kind.DISK) {
      throw new IOException(node.id + " has crashed");
    }
    observe(node, call, () -> observer.before(call, node));
  }

  @Override
  public void after(Call call) throws IOException {
    Node node = nodeOf(call);
    if (node != null) {
      observe(node, call, () -> observer.after(call, node));
      strike(call, true, node);
      delay(new Site(call.point, true, ""), node);
    }
  }

  /** Ratis would take seconds to stop gracefully, and apply all committed entries first. */
  @SuppressWarnings("unchecked") // The cast matches the declared type of the field.
  private static void hastenStop(Call call) {
    switch (call.point) {
      case CLOSE_CONNECTION -> ((ManagedChannel) call.arguments[0]).shutdownNow();
      case STOP_APPLYING ->
          ((AtomicReference<Long>) Probes.field(call.target, "stopIndex")).set(-1L);
      case CLOSE_LOG ->
          ((ExecutorService) Probes.field(call.target, "workerThreadExecutor")).shutdownNow();
      default -> {}
    }
  }

  private void observe(Node node, Call call, Runnable observation) {
    try {
      observation.run();
    } catch (Invariants.Violation e) {
      trace.fail(e.getMessage(), e);
    } catch (RuntimeException e) {
      // The log of a stopping server cannot be read.
      if (!node.hasCrashed && node.raft != null && node.raft.getInfo().isAlive()) {
        trace.fail("cannot observe " + node.id + " at " + call.point, e);
      }
    }
  }

  /** Holds or loses a message. A request can still arrive after its stream has broken. */
  private void transmit(Call call, Node node) {
    RaftRpcRequestProto parties = parties(call.arguments[0]);
    if (parties != null) {
      String link =
          parties.getRequestorId().toStringUtf8() + ">" + parties.getReplyId().toStringUtf8();
      pause(Long.MAX_VALUE, () -> held.contains(link), node);
    }
    if (call.point == Point.REQUEST) {
      streams.put(call.target, node);
    }
    if (random.nextDouble() >= lossChance) {
      return;
    }
    trace.add(node.id, "loses a connection at " + call.point);
    if (call.point == Point.ASK_FOR_VOTE) {
      throw Status.UNAVAILABLE.asRuntimeException();
    }
    close(call.target);
    if (call.point == Point.REQUEST && random.nextInt(3) == 0) {
      throw Status.UNAVAILABLE.asRuntimeException();
    }
    pause(random.nextBoolean() ? 0 : random.nextInt(300), () -> true, node);
  }

  /**
   * Makes the leader resend the entries that wait behind a truncation. This happens during a freeze
   * too, because a deposed leader often truncates its log only when its links heal.
   */
  private void holdTruncation(Node node) {
    trace.add(node.id, "is delayed before it truncates its disk");
    disconnect(node);
    pause(MAX_DELAY_MILLIS, () -> true, node);
  }

  /** Closes the streams on which a server receives requests, which loses the pending replies. */
  void disconnect(Node node) {
    trace.add(node.id, "loses its connections");
    Map<Object, Node> open;
    synchronized (streams) {
      open = new HashMap<>(streams);
      streams.values().removeIf(node::equals);
    }
    open.keySet().stream().filter(stream -> open.get(stream) == node).forEach(this::close);
  }

  /** After an error, a leader continues with new entries; otherwise it resends the pending ones. */
  private void close(Object stream) {
    if (((AtomicBoolean) Probes.field(stream, "isClosed")).compareAndSet(false, true)) {
      StreamObserver<?> replies = (StreamObserver<?>) Probes.field(stream, "responseObserver");
      if (random.nextBoolean()) {
        replies.onError(Status.UNAVAILABLE.asRuntimeException());
      } else {
        replies.onCompleted();
      }
    }
  }

  /** May inject a fault at exactly this step of a thread. */
  private void strike(Call call, boolean isExit, Node node) throws RaftLogIOException {
    double weight = node.hasCrashed ? 0 : Site.weight(call, isExit, node);
    if (weight == 0) {
      return;
    }
    Site site = Site.of(call, isExit, node);
    if (random.nextDouble() >= weight * strikes.steep(site, rareMillis)) {
      return;
    }
    trace.add(node.id, "has a fault " + site);
    if (call.point.kind == Point.Kind.DISK) {
      faults.crash(node);
      faults.struck();
    } else if (call.point == Point.READ_LOG) {
      trace.count(State.LOG_READ_ERROR);
      faults.struck();
      throw new RaftLogIOException(node.id + " cannot read its log");
    } else if (call.point == Point.APPEND_ENTRY || random.nextInt(3) == 0) {
      faults.isolate(node);
      faults.struck();
    } else {
      close(call.target);
      faults.struck();
      if (random.nextBoolean()) {
        pause(random.nextInt(MAX_LATE_MILLIS), () -> true, node);
        trace.count(State.LATE_REQUEST);
        trace.add(node.id, "gets a late request " + site.subject());
      }
    }
  }

  private void delay(Site site, Node node) {
    int everyMillis = delayEveryMillis;
    if (everyMillis == 0 || site.point().kind == Point.Kind.OBSERVED || node.hasCrashed) {
      return;
    }
    if (random.nextDouble() < delays.even(site, everyMillis)) {
      int millis = random.nextInt(random.nextInt(3) == 0 ? 30 : MAX_DELAY_MILLIS);
      trace.add(node.id, "is delayed " + site + " for " + millis + " ms");
      faults.meanwhile(node);
      pause(millis, () -> true, node);
    }
  }

  /** Blocks like a thread that is not scheduled, which an interrupt does not change. */
  static void pause(long millis, BooleanSupplier lasts, Node node) {
    long startNanos = System.nanoTime();
    boolean isInterrupted = false;
    while (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) < millis
        && lasts.getAsBoolean()
        && !node.hasCrashed) {
      isInterrupted |= Thread.interrupted();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(3));
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the server that makes a call; null if it is not one of this cluster. */
  private @Nullable Node nodeOf(Call call) {
    RaftRpcRequestProto parties = call.arguments.length == 0 ? null : parties(call.arguments[0]);
    if (parties != null) {
      boolean isSender = call.point == Point.ASK_FOR_VOTE;
      return nodes.get((isSender ? parties.getRequestorId() : parties.getReplyId()).toStringUtf8());
    }
    Object name =
        switch (call.point) {
          case RENAME, DELETE, DELETE_TREE, WRITE_FILE, SYNC_SNAPSHOT, SYNC_DIRECTORY ->
              call.arguments[0];
          case SAVE_VOTE -> call.arguments[1];
          case COUNT_CHUNK, WRITE_BACK -> Probes.field(call.target, "file");
          case VERIFY_SNAPSHOT -> ((SnapshotInfo) call.arguments[0]).getFiles().get(0).getPath();
          case QUEUE_TRUNCATION -> call.target;
          case READ, READ_UNDER_LOAD, TICK -> ((RatisRaft) Probes.field(call.target, "raft")).id();
          case REPLY ->
              ((Supplier<?>) Probes.field(Probes.field(call.target, "this$0"), "idSupplier")).get();
          case APPEND, APPEND_ENTRY, TRUNCATE, PURGE, COMMIT, INSTALL, RAISE_TERM ->
              Probes.field(call.target, "memberId");
          default ->
              call.target instanceof RaftServer.Division raft
                  ? raft.getId()
                  : Thread.currentThread().getName();
        };
    Matcher id = ID.matcher(name.toString());
    return id.find() ? nodes.get(id.group(1)) : null;
  }

  private static @Nullable RaftRpcRequestProto parties(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return append.getServerRequest();
    }
    if (message instanceof InstallSnapshotRequestProto install) {
      return install.getServerRequest();
    }
    return message instanceof RequestVoteRequestProto vote ? vote.getServerRequest() : null;
  }
}
