package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.CloseSession;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the committer fills entries with requests that are expensive to apply. */
class WorkSchedulerTest {
  private static final int SHARE = WorkScheduler.SHARE;

  private final FakeRaft raft = new FakeRaft();
  private final Committer committer = raft.committer();
  private final List<String> ended = new CopyOnWriteArrayList<>();
  private FakeRaft.Submitted inFlight;

  @BeforeEach
  void start() throws InterruptedException {
    committer.start(raft);
    write("z0", 0);
    inFlight = raft.next();
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
  }

  @Test
  void anEntryTakesTwoSharesOfWorkAndTheClientsTakeTurns() throws Exception {
    for (String name : List.of("a1", "a2", "a3", "a4", "b1", "b2", "c1")) {
      write(name, SHARE);
    }
    assertThat(next()).containsExactly("a1", "a2");
    assertThat(next()).containsExactly("b1");
    assertThat(next()).containsExactly("c1");
    assertThat(next()).containsExactly("a3");
    assertThat(next()).containsExactly("b2");
    assertThat(next()).containsExactly("a4");
  }

  @Test
  void lightClientsOvertakeAHeavyClientWhoseRequestsKeepTheirOrder() throws Exception {
    write("a1", 10 * SHARE);
    write("a2", 10 * SHARE);
    committer.offer(new Reading("a3", ended));
    write("a4", 0);
    write("b1", 0);
    write("c1", 2);
    assertThat(next()).containsExactly("b1", "c1", "a1");
    write("c2", 2);
    assertThat(next()).containsExactly("c2", "a2", "a4");
    raft.apply(inFlight);
    assertThat(ended).containsExactly("z0", "b1", "c1", "a1", "c2", "a2", "a3", "a4");
    assertThat(committer.load()).isEqualTo(new Committer.Load(0, 0, 0, 0));
  }

  @Test
  void aScanFollowsTheWritesOfItsOriginButNotThoseThatAreHeldBack() throws Exception {
    write("a1", 0);
    write("a2", 10 * SHARE);
    committer.offer(new Scanning("a3", ended));
    committer.offer(new Scanning("b1", ended));

    assertThat(next()).containsExactly("a1", "a2");
    raft.apply(inFlight);

    assertThat(ended).containsExactly("z0", "b1", "a1", "a3", "a2");
  }

  @Test
  void closingRejectsTheRequestsThatAreHeldBack() throws Exception {
    write("a1", 2 * SHARE);
    assertThat(committer.load().waiting()).isEqualTo(1);
    committer.close(Duration.ofMillis(1));
    assertThat(ended).containsExactly("refused a1");
  }

  @Test
  void anEntryCarriesTheLeadersDataLimit() {
    assertThat(inFlight.entry())
        .extracting(LogEntry::getMaxDataBytes)
        .isEqualTo(ServiceLimits.DEFAULT.dataBytes());
  }

  @Test
  void batchesThatApplyPostponesKeepTheirPlaceBeforeLaterOnes() throws Exception {
    List.of("a1", "b1", "c1").forEach(name -> write(name, 1));
    assertThat(next()).containsExactly("a1", "b1", "c1");

    write("d1", 1);
    postponeAllButTheFirst();
    write("a2", 1);
    postponeAllButTheFirst();
    postponeAllButTheFirst();
    raft.apply(inFlight);

    assertThat(ended).containsExactly("z0", "a1", "b1", "c1", "d1", "a2");
    assertThat(committer.load()).isEqualTo(new Committer.Load(0, 0, 0, 0));
  }

  @Test
  void onlyTheReadsOfItsOwnStreamWaitForAPostponedBatch() throws Exception {
    List.of("a1", "b1").forEach(name -> write(name, 1));
    committer.offer(new Reading("b2", ended));
    committer.offer(new Scanning("b3", ended));
    assertThat(next()).containsExactly("a1", "b1");

    inFlight.message().listener().started(raft.state());
    postponeAllButTheFirst();
    raft.apply(inFlight);

    assertThat(ended).containsExactly("z0", "a1", "b3", "b1", "b2");
  }

  /** Replies to the entry in flight as apply does if its first batch spends the work budget. */
  private void postponeAllButTheFirst() throws InterruptedException {
    for (int i = 0; i < inFlight.entry().getCommandsCount(); i++) {
      Reply reply = i == 0 ? new Reply.Closed(1) : new Reply.Refused(Code.OVERLOADED, 2, 1);
      inFlight.message().listener().replied(raft.state(), i, reply);
    }
    inFlight = raft.next();
  }

  /** Applies the entry in flight, and returns the names of the writes in the next one. */
  private List<String> next() throws InterruptedException {
    raft.apply(inFlight);
    inFlight = raft.next();
    return inFlight.entry().getCommandsList().stream().map(Command::getPrincipal).toList();
  }

  private void write(String name, int steps) {
    assertThat(committer.offer(new Writing(name, steps, ended))).isNull();
  }

  /** A request whose name starts with a letter that identifies its client. */
  private interface Named extends Request {
    String name();

    List<String> ended();

    @Override
    default int bytes() {
      return 1;
    }

    @Override
    default Object client() {
      return name().charAt(0);
    }

    @Override
    default void refused(Refusal.Builder refusal) {
      ended().add("refused " + name());
    }
  }

  private record Writing(String name, int steps, List<String> ended)
      implements Named, Request.Write {
    @Override
    public String origin() {
      return name.substring(0, 1);
    }

    @Override
    public Command command() {
      return Command.newBuilder()
          .setPrincipal(name)
          .setClose(CloseSession.getDefaultInstance())
          .build();
    }

    @Override
    public void replied(Reply reply) {
      ended.add(name);
    }
  }

  private record Reading(String name, List<String> ended) implements Named, Request.ReadOnly {
    @Override
    public void serve(KvState state) {
      ended.add(name);
    }
  }

  private record Scanning(String name, List<String> ended) implements Named, Request.ReadOnly {
    @Override
    public Object client() {
      return name;
    }

    @Override
    public String origin() {
      return name.substring(0, 1);
    }

    @Override
    public void serve(KvState state) {
      ended.add(name);
    }
  }
}
