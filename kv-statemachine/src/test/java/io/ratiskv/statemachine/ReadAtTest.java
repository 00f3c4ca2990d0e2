package io.ratiskv.statemachine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Reply;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests {@link AppliedState#readAt} from threads other than the applying thread. */
class ReadAtTest {
  private final KvStateMachine machine =
      new KvStateMachine(
          SnapshotPolicy.DEFAULT,
          StorageConfig.DEFAULT,
          LongSteps.logged(),
          (reason, message, cause) -> {
            throw new AssertionError(message, cause);
          },
          new LogListener() {},
          entry -> {},
          () -> {});

  @Test
  void aReadAtAnIndexFailsUntilTheIndexIsApplied() {
    apply(1);
    apply(2);

    assertThat(machine.applied().readAt(3, state -> fail())).isFalse();
    assertThat(machine.applied().readAt(2, state -> assertThat(state.sessions()).isEqualTo(2)))
        .isTrue();
    apply(3);
    assertThat(machine.applied().readAt(3, state -> assertThat(state.sessions()).isEqualTo(3)))
        .isTrue();
  }

  @Test
  void aReaderCanWaitForItsIndexEvenIfThatIsOneOfRatissOwnEntries() {
    apply(1);
    List<String> seen = new ArrayList<>();
    machine.applied().readOnceApplied(3, state -> seen.add("third"));
    machine.applied().readOnceApplied(2, state -> seen.add(state.sessions() + " sessions"));
    assertThat(seen).isEmpty();

    apply(2);
    assertThat(seen).containsExactly("2 sessions");
    machine.notifyTermIndexUpdated(1, 3);
    assertThat(seen).containsExactly("2 sessions", "third");
  }

  @Test
  void theWaitingReadersAreBounded() {
    apply(1);
    for (int i = 0; i < AppliedState.MAX_WAITING_READERS; i++) {
      assertThat(machine.applied().readOnceApplied(2, state -> fail())).isTrue();
    }

    assertThat(machine.applied().readOnceApplied(2, state -> fail())).isFalse();
  }

  @Test
  void noEntryIsAppliedDuringARead() throws Exception {
    apply(1);
    CountDownLatch reading = new CountDownLatch(1);
    CountDownLatch enough = new CountDownLatch(1);
    CompletableFuture<Boolean> read =
        CompletableFuture.supplyAsync(
            () ->
                machine
                    .applied()
                    .readAt(
                        1,
                        state -> {
                          reading.countDown();
                          await(enough);
                          assertThat(state.sessions()).isEqualTo(1);
                        }),
            Thread.ofPlatform()::start);
    await(reading);
    Thread applying = new Thread(() -> apply(2), "applying");
    applying.start();
    Awaitility.await().until(applying::getState, Thread.State.WAITING::equals);

    enough.countDown();

    assertThat(read.get(10, TimeUnit.SECONDS)).isTrue();
    applying.join(10_000);
    assertThat(machine.state().sessions()).isEqualTo(2);
  }

  @Test
  void aTaskThatMustNotWaitRunsOnlyWhileTheStateIsFree() {
    apply(1);
    Supplier<Boolean> attempt = () -> machine.applied().tryBetweenEntries(ReadAtTest::fail);
    List<Boolean> results = new ArrayList<>();

    boolean hasRun =
        machine
            .applied()
            .tryBetweenEntries(() -> {
              results.add(machine.applied().readAt(1, state -> {}));
              results.add(
                  CompletableFuture.supplyAsync(attempt, Thread.ofPlatform()::start).join());
            });

    assertThat(hasRun).isTrue();
    assertThat(results).containsExactly(true, false);
  }

  @Test
  void anEntryThatFailedHalfwayIsNeverRead() {
    apply(1);
    EntryListener failing =
        new EntryListener() {
          @Override
          public void replied(KvState state, int position, Reply reply) {
            throw new StorageException("cannot read", false, null);
          }
        };

    assertThatThrownBy(() -> apply(2, failing)).hasMessageContaining("could not apply");

    assertThat(machine.applied().readAt(0, state -> fail())).isFalse();
  }

  private static void fail() {
    throw new AssertionError("read too early");
  }

  private static void await(CountDownLatch latch) {
    try {
      assertThat(latch.await(10, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Applies an entry that opens a session. */
  private void apply(long index) {
    apply(index, EntryListener.NONE);
  }

  private void apply(long index, EntryListener listener) {
    ByteString nonce = ByteString.copyFromUtf8(String.format("%016d", index));
    LogEntry entry =
        LogEntry.newBuilder()
            .setFeatureLevel(1)
            .addCommands(
                Command.newBuilder()
                    .setPrincipal("anonymous")
                    .setOpen(OpenSession.newBuilder().setNonce(nonce)))
            .build();
    TransactionContext transaction =
        TransactionContext.newBuilder()
            .setStateMachine(machine)
            .setServerRole(RaftPeerRole.FOLLOWER)
            .setLogEntry(
                LogEntryProto.newBuilder()
                    .setTerm(1)
                    .setIndex(index)
                    .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder()
                            .setLogData(UnsafeByteOperations.unsafeWrap(entry.toByteArray())))
                    .build())
            .build();
    transaction.setStateMachineContext(new EntryMessage(entry, listener));
    var _ = machine.applyTransaction(transaction);
  }
}
