package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ratiskv.client.internal.RefusalFailures;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.OperationRefusal;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that exceptions and results never print stored values, because they end up in logs. */
@Timeout(60)
class SecretValuesTest {
  private static final String SECRET = "4111-1111-1111-1111";
  private static final long SECRET_NUMBER = Long.MAX_VALUE - 5;

  private final List<String> texts = new ArrayList<>();

  @Test
  void resultsAndExceptionsNeverPrintAStoredValue() {
    try (FakeCluster cluster = new FakeCluster(1);
        KvClient kv = KvClient.builder().endpoints(cluster.endpoints()).build()) {
      kv.put("card", SECRET);
      kv.put("number", Long.toString(SECRET_NUMBER));
      show(kv.get("card"), kv.getAll("card", "number"), kv.put("card", SECRET, If.value(SECRET)));
      try (Stream<Entry> all = kv.scan(KeyRange.all())) {
        show(all.toList());
      }
      Transaction read = new Transaction().when("card", If.value(SECRET)).get("card");
      show(read, If.value(SECRET), kv.commit(read), kv.commit(read).value(0));

      fail(() -> kv.increment("card", 1));
      fail(() -> kv.increment("number", 17));
      fail(() -> kv.commit(new Transaction().put("card", SECRET).increment("card", 1)));
      fail(() -> kv.append("card", SECRET.repeat(Limits.MAX_VALUE_BYTES / SECRET.length())));
      fail(() -> kv.put("card", SECRET.repeat(Limits.MAX_VALUE_BYTES)));
      fail(() -> kv.put("card", SECRET + '\ud800'));
    }
    ByteString secret = ByteString.copyFromUtf8(SECRET);
    Change change =
        new Change(
            io.ratiskv.protocol.v1.Change.newBuilder()
                .setKey(ByteString.copyFromUtf8("card"))
                .setValue(secret)
                .setPreviousValue(secret)
                .setPreviousVersion(1)
                .build(),
            true);
    assertThat(change.previous().valueAsString()).isEqualTo(change.valueAsString());
    show(change, change.previous());
    check();
  }

  /** Covers every code, because later server releases may attach a value to any of them. */
  @Test
  void anExceptionNeverPrintsTheValueInARefusal() {
    for (Code code : Code.values()) {
      if (code != Code.UNRECOGNIZED) {
        OperationRefusal refusal =
            OperationRefusal.newBuilder()
                .setCode(code)
                .setFound(ByteString.copyFromUtf8(SECRET))
                .build();
        show(KvException.of("increment", RefusalFailures.failure(refusal), null));
      }
    }
    check();
  }

  private void show(Object... results) {
    for (Object result : results) {
      texts.add(result.toString());
    }
  }

  private void fail(ThrowingCallable call) {
    Throwable failure = catchThrowable(call);
    assertThat(failure).isNotNull();
    StringWriter text = new StringWriter();
    failure.printStackTrace(new PrintWriter(text));
    texts.add(text.toString());
  }

  private void check() {
    assertThat(texts)
        .isNotEmpty()
        .noneMatch(text -> text.contains(SECRET.substring(0, 4)))
        .noneMatch(text -> text.contains(Long.toString(SECRET_NUMBER)));
  }
}
