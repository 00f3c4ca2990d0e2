package io.ratiskv.client;

import io.ratiskv.client.CallListener.Kind;
import io.ratiskv.internal.ApplicationCode;
import io.ratiskv.protocol.v1.Transaction;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link KvMap#put} calls of one client. Thread-safe.
 *
 * <p>A put returns the value that it replaces. If the preceding put of the key is still in flight,
 * the next one does not wait to read that value. It assumes the value, and commits on condition
 * that the key has it, so puts of one key share round trips. This is safe because a put, unlike
 * {@code compute}, passes the assumed value to no function of the application.
 */
final class MapPuts {
  /** A request has room for a condition on a value of this size, besides the largest write. */
  private static final int MAX_EXPECTED_BYTES = 32 << 10;

  /** The value that a put replaces, and the condition under which it does. */
  private record Previous(GetResult value, If condition, long epoch) {}

  private final Map<ByteString, Previous> inFlight = new ConcurrentHashMap<>();

  /** Returns the decoded previous value. If the codec throws, nothing is written. */
  <V> @Nullable V put(
      Calls calls,
      byte[] name,
      Function<GetResult, byte[]> encoder,
      Expiry expiry,
      Function<GetResult, @Nullable V> decoder) {
    ByteString key = ByteString.copyFrom(name);
    Footprint used = new Footprint(Set.of(key), List.of(), Set.of(key));
    TxDeadline deadline = TxDeadline.ofUpdate(calls, key);
    try (Contention contention = new Contention(calls, deadline, calls.turns())) {
      boolean hasWaited = false;
      for (boolean pipelines = true; ; hasWaited = true) {
        boolean hasTurn = contention.hasTurn();
        Previous expected = hasTurn ? inFlight.remove(key) : null;
        boolean reads = expected == null || !pipelines;
        Previous previous = expected == null || reads ? read(deadline, name) : expected;
        V before;
        byte[] value;
        try {
          before = decoder.apply(previous.value);
          value = encoder.apply(previous.value).clone();
        } catch (Throwable e) {
          if (reads) {
            throw e;
          }
          ApplicationCode.restoreInterrupt(e);
          // The expected value may never be stored, so read the real one.
          continue;
        }
        if (!hasWaited && contention.giveWay(used)) {
          continue;
        }
        Transaction parts =
            Transaction.newBuilder()
                .addWhen(previous.condition.of(key))
                .addAllThen(OperationFactory.put(name, value, expiry))
                .build();
        Previous own = null;
        if (hasTurn && pipelines && value.length <= MAX_EXPECTED_BYTES) {
          Entry entry = new Entry(key, parts.getThen(0).getValue(), 0);
          own = new Previous(GetResult.of(entry), If.value(value), previous.epoch);
          inFlight.put(key, own);
        }
        try {
          if (contention.commit(used, Kind.PUT, parts, previous.epoch)) {
            return before;
          }
        } finally {
          inFlight.remove(key, own);
        }
        // A put that fails takes all its successors with it, so it does not risk that again.
        pipelines &= !(hasTurn && reads);
        if (own != null) {
          inFlight.remove(key);
        }
        contention.awaitRetry(used, hasTurn && reads);
      }
    }
  }

  private static Previous read(TxDeadline deadline, byte[] name) {
    Calls calls = deadline.calls();
    try {
      ReadCalls.Versioned read =
          calls.reads().read(Kind.GET, List.of(name), Function.identity()).await();
      GetResult found = read.results().get(0);
      return new Previous(found, If.version(found.version()), read.epoch());
    } catch (DeadlineExceededException e) {
      throw deadline.explain(e);
    }
  }
}
