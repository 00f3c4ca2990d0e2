package io.ratiskv.service.client;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the batches of a principal whose limit is 100 operations per second. */
class BatchRateTest {
  private static final Operation PUT = Operation.newBuilder().setKind(Operation.Kind.PUT).build();
  private static final List<Operation> RENEWAL =
      List.of(Operation.newBuilder().setKind(Operation.Kind.RENEW_LEASE).build());

  private long now;
  private final Quotas quotas = new Quotas(new ClientLimits(10, 10, 100), () -> now);
  private final BatchRate stream = stream();

  private BatchRate stream() {
    Principal acme = new Principal(Role.CLIENT, "acme");
    return new BatchRate(
        new Authorizer(
            acme,
            () -> AccessRules.OPEN,
            new FakeRaft(),
            quotas,
            Quotas.Kind.ORDINARY,
            Client.UNLISTED));
  }

  private static boolean admits(BatchRate rate, long sequence, List<Operation> operations) {
    Batch batch =
        Batch.newBuilder().setSession(1).setFirstUnanswered(1).setSequence(sequence).build();
    return rate.check(batch, operations) == null;
  }

  private void pass(long millis) {
    now += Duration.ofMillis(millis).toNanos();
  }

  @Test
  void aBatchLargerThanTheLimitPassesAndTheNextWaitsForEachOfItsOperations() {
    assertThat(admits(stream, 1, nCopies(1000, PUT))).isTrue();
    pass(9_000);
    assertThat(admits(stream, 2, List.of(PUT))).isFalse();
    pass(10);
    assertThat(admits(stream, 2, nCopies(1000, PUT))).isTrue();
  }

  @Test
  void aTransactionCountsTheOperationsOfItsLongerBranch() {
    var parts = Transaction.newBuilder().addThen(PUT).addAllOtherwise(nCopies(99, PUT));
    Operation transaction =
        Operation.newBuilder().setKind(Operation.Kind.TRANSACTION).setTransaction(parts).build();

    assertThat(admits(stream, 1, List.of(transaction))).isTrue();
    assertThat(admits(stream, 2, List.of(PUT))).isTrue();
    assertThat(admits(stream, 3, List.of(PUT))).isFalse();
  }

  @Test
  void aBatchBehindARejectedOneUsesNoQuota() {
    assertThat(admits(stream, 1, nCopies(100, PUT))).isTrue();
    assertThat(admits(stream, 2, List.of(PUT))).isFalse();
    pass(10);

    assertThat(admits(stream, 3, nCopies(1000, PUT))).isFalse();
    assertThat(admits(stream, 2, List.of(PUT))).isTrue();
  }

  @Test
  void renewalsHaveASeparateLimit() {
    assertThat(admits(stream(), 1, nCopies(1000, PUT))).isTrue();
    for (int sequence = 1; sequence <= 100; sequence++) {
      assertThat(admits(stream, sequence, RENEWAL)).isTrue();
    }
    assertThat(admits(stream, 101, RENEWAL)).isFalse();
  }

  @Test
  void aRenewalLetsOnlyTheBatchesBeforeItOverdrawTheQuota() {
    assertThat(admits(stream(), 1, nCopies(1000, PUT))).isTrue();
    assertThat(admits(stream, 1, List.of(PUT))).isFalse();
    assertThat(admits(stream, 2, RENEWAL)).isFalse();

    assertThat(admits(stream, 1, List.of(PUT))).isTrue();
    assertThat(admits(stream, 2, RENEWAL)).isTrue();
    assertThat(admits(stream, 3, List.of(PUT))).isFalse();
  }

  @Test
  void theOverdraftIsLimited() {
    assertThat(admits(stream, Long.MAX_VALUE, RENEWAL)).isTrue();
    for (int sequence = 1; sequence <= 4; sequence++) {
      assertThat(admits(stream, sequence, nCopies(1000, PUT))).isTrue();
    }
    assertThat(admits(stream, 5, List.of(PUT))).isFalse();
  }
}
