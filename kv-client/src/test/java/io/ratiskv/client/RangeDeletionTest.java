package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ratiskv.protocol.v1.Code;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RangeDeletionTest {
  private static final KeyRange RANGE = KeyRange.prefix("k/");

  @AutoClose private final FakeCluster cluster = new FakeCluster(1);
  @AutoClose private final KvClient kv = KvClient.builder().endpoints(cluster.endpoints()).build();

  @ParameterizedTest
  @CsvSource({"false, 1", "false, 2", "true, 1", "true, 2"})
  void aFailureIsNotAppliedOnlyIfNoStepHasDeletedAKey(boolean isAsync, int failingStep) {
    for (int part = 0; part < 2; part++) {
      Transaction puts = new Transaction();
      for (int i = 0; i < 5_001; i++) {
        puts.put("k/" + part + "/" + i, "");
      }
      kv.commit(puts);
    }
    AtomicInteger steps = new AtomicInteger();
    cluster.rule(message ->
        message.hasBatch() && steps.incrementAndGet() == failingStep
            ? List.of(Messages.refused(message, Code.DENIED))
            : null);

    Throwable thrown =
        isAsync
            ? catchThrowable(kv.async().deleteRange(RANGE)::join).getCause()
            : catchThrowable(() -> kv.deleteRange(RANGE));

    KvException failure = (AccessDeniedException) thrown;
    if (failingStep == 1) {
      assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(kv.count(RANGE)).isEqualTo(10_002);
    } else {
      assertThat(failure).hasMessageContainingAll("repeat the call", "[UNKNOWN]");
      RequestId id = RequestId.parse(failure.requestId().orElseThrow().toString());
      assertThat(kv.resolve(id)).isInstanceOf(Resolution.Lost.class);
      assertThat(kv.count(RANGE)).isEqualTo(2);
    }
  }
}
