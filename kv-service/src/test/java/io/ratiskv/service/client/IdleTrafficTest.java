package io.ratiskv.service.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.decode.MalformedException;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class IdleTrafficTest {
  private final FakeRaft raft = new FakeRaft();
  private final IdleTraffic idle = new IdleTraffic(raft, raft.clock(), 0);
  private long now;

  @BeforeEach
  void openALeaseOfSixSeconds() {
    Operation open = renew(6_000).toBuilder().setKind(Operation.Kind.OPEN_LEASE).build();
    OpenSession.Builder session =
        OpenSession.newBuilder().setNonce(ByteString.copyFrom(new byte[Limits.NONCE_BYTES]));
    Batch.Builder batch = Batch.newBuilder().setSession(1).setSequence(1).setFirstUnanswered(1);
    LogEntry entry =
        LogEntry.newBuilder()
            .setFeatureLevel(FeatureLevel.NEWEST)
            .addCommands(Command.newBuilder().setOpen(session))
            .addCommands(Command.newBuilder().setBatch(batch.setOperations(encode(open))))
            .build();
    raft.state().apply(1, 1, entry.toByteArray(), EntryListener.NONE);
  }

  private static Operation renew(long millis) {
    return Operation.newBuilder()
        .setKind(Operation.Kind.RENEW_LEASE)
        .setLease(1)
        .setMillis(millis)
        .build();
  }

  private static ByteString encode(Operation... operations) {
    return Operations.newBuilder().addAllOperation(List.of(operations)).build().toByteString();
  }

  private long lingerMillisAfter(long millis, Operation... batch) throws MalformedException {
    now += MILLISECONDS.toNanos(millis);
    return Duration.ofNanos(idle.lingerNanos(encode(batch), now)).toMillis();
  }

  @Test
  void aRenewalLingersUnlessItIsTheFirstOfItsStreamOrFollowsAnotherBatchClosely() throws Exception {
    assertThat(lingerMillisAfter(3_000, renew(9_000))).isZero();
    assertThat(lingerMillisAfter(3_000, renew(9_000))).isEqualTo(100);
    assertThat(lingerMillisAfter(150, renew(9_000))).isZero();
    assertThat(lingerMillisAfter(150, renew(9_000))).isZero();
  }

  @Test
  void theMostUrgentOperationOfABatchDecides() throws Exception {
    Operation routine = renew(9_000);
    Operation open = routine.toBuilder().setKind(Operation.Kind.OPEN_LEASE).build();
    Operation ended = routine.toBuilder().setLease(2).build();
    assertThat(lingerMillisAfter(0, open)).isZero();

    assertThat(lingerMillisAfter(300, renew(900), routine)).as("a short TTL").isEqualTo(30);
    assertThat(lingerMillisAfter(300, routine, renew(60_000))).as("a tenth is left").isZero();
    assertThat(lingerMillisAfter(300, routine, ended)).isZero();
    assertThat(lingerMillisAfter(300, routine, open)).isZero();
  }

  @Test
  void aStreamHasFiveFreePingsASecond() {
    assertThat(LongStream.range(0, 1_000).filter(at -> idle.tryPing(MILLISECONDS.toNanos(at))))
        .hasSize(5);
  }
}
