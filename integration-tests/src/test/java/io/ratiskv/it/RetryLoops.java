package io.ratiskv.it;

import io.ratiskv.client.Codec;
import io.ratiskv.client.ConflictException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.OpenTx;
import io.ratiskv.client.ReadView;
import io.ratiskv.client.Transaction;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/** The ways in which an application can read a key and then write it unless it has changed. */
final class RetryLoops {
  static final String KEY = "loop/k";
  private static final KeyRange RANGE = KeyRange.prefix("loop/");

  private record Seen(String value, long version) {
    Seen(GetResult result) {
      this(result.valueAsString(), result.version());
    }

    Seen(Entry entry) {
      this(entry.valueAsString(), entry.version());
    }

    If unchanged() {
      return If.version(version);
    }
  }

  private static final Map<String, Function<KvClient, Seen>> READS =
      Map.of(
          "get", kv -> new Seen(kv.get(KEY)),
          "asynchronous get", kv -> new Seen(kv.async().get(KEY).join()),
          "getAll", kv -> new Seen(kv.getAll("other", KEY).get(1)),
          "scan", kv -> new Seen(kv.scan(RANGE).toList().get(0)),
          "get in a view", kv -> kv.read(RetryLoops::secondGet),
          "scan in a view", kv -> kv.read(RetryLoops::scan),
          "get in transact", kv -> kv.transact(tx -> new Seen(tx.get(KEY))),
          "scan in transact", kv -> kv.transact(RetryLoops::scan));

  private static final Map<String, BiPredicate<KvClient, Seen>> WRITES =
      Map.of(
          "put", (kv, seen) -> kv.put(KEY, "won", seen.unchanged()).applied(),
          "asynchronous put",
              (kv, seen) -> kv.async().put(KEY, "won", seen.unchanged()).join().applied(),
          "delete", (kv, seen) -> kv.delete(KEY, If.value(seen.value)).applied(),
          "append", (kv, seen) -> kv.append(KEY, "won", If.length(seen.value.length())).applied(),
          "commit",
              (kv, seen) ->
                  kv.commit(new Transaction().when(KEY, seen.unchanged()).put(KEY, "won"))
                      .applied());

  private RetryLoops() {}

  /** Returns one attempt of each loop, by name. It returns whether its write was applied. */
  static Map<String, Predicate<KvClient>> attempts() {
    Map<String, Predicate<KvClient>> all = new TreeMap<>();
    for (var read : READS.entrySet()) {
      WRITES.forEach((name, write) ->
          all.put(read.getKey() + ", " + name, kv -> write.test(kv, read.getValue().apply(kv))));
    }
    all.put("begin with gets", kv -> beginAndCommit(kv, RetryLoops::secondGet));
    all.put("begin with a scan", kv -> beginAndCommit(kv, RetryLoops::scan));
    all.put("typed get, replace", kv -> map(kv).replace("k", map(kv).get("k"), "won"));
    all.put(
        "typed scan, replace",
        kv -> map(kv).replace("k", map(kv).page(null, 1).get(0).getValue(), "won"));
    return all;
  }

  private static Seen secondGet(ReadView view) {
    var _ = view.get("other");
    return new Seen(view.get(KEY));
  }

  private static Seen scan(ReadView view) {
    return new Seen(view.scan(RANGE).get(0));
  }

  private static boolean beginAndCommit(KvClient kv, Function<ReadView, Seen> read) {
    try (OpenTx tx = kv.begin()) {
      tx.put(KEY, read.apply(tx).value + "won");
      tx.commit();
      return true;
    } catch (ConflictException e) {
      return false;
    }
  }

  private static KvMap<String, String> map(KvClient kv) {
    return KvMap.of(kv, "loop/", Codec.strings(), Codec.strings());
  }
}
