package io.ratiskv.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.Run;
import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.service.config.ServiceLimits;
import io.ratiskv.service.monitor.Json;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/** A server with a small data limit, the history lines of its bad writes, and their undo. */
final class Damage implements AutoCloseable {
  static final long MAX_DATA_BYTES = 4 << 20;

  /** The value that stands for a missing key. */
  static final String NONE = "(none)";

  final KvClient kv;
  final List<String> lines = new ArrayList<>();

  private final LocalServers server;
  private final String endpoint;
  private final String epoch;

  Damage(Path directory) {
    List<Integer> ports = FreePorts.next(2);
    Member member =
        new Member(
            "n1",
            new Member.Endpoint("127.0.0.1", ports.get(0)),
            new Member.Endpoint("127.0.0.1", ports.get(1)));
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(member), directory.resolve("n1"))
            .limits(ServiceLimits.DEFAULT.withDataBytes(MAX_DATA_BYTES))
            .build();
    server = LocalServers.start(Shell.ofProcess(), List.of(config));
    endpoint = member.client().toString();
    kv = KvClient.builder().endpoints(endpoint).build();
    reset();
    try (LeaderCalls leader = new LeaderCalls(List.of(endpoint), Duration.ofMinutes(1), null)) {
      epoch = Long.toUnsignedString(leader.call((admin, at) -> admin.status(at)).epoch());
    }
  }

  void reset() {
    kv.deleteRange(KeyRange.all());
    lines.clear();
  }

  /** Returns numbered keys in order, from {@code first} to before {@code end}, with one value. */
  static Map<String, String> keys(String prefix, int first, int end, String value) {
    Map<String, String> keys = new TreeMap<>();
    for (int i = first; i < end; i++) {
      keys.put(prefix + (1000 + i), value);
    }
    return keys;
  }

  /** Commits a transaction without lines, and returns its version. */
  long good(Map<String, String> writes) {
    Transaction transaction = new Transaction();
    writes.forEach(
        (key, value) -> {
          var unused = value.equals(NONE) ? transaction.delete(key) : transaction.put(key, value);
        });
    return kv.commit(transaction).version();
  }

  /** Commits a transaction, adds its lines in the order of the keys, and returns its version. */
  long bad(Map<String, String> writes) {
    List<String> keys = writes.keySet().stream().sorted().toList();
    List<GetResult> before = kv.getAll(keys);
    long version = good(writes);
    for (int i = 0; i < keys.size(); i++) {
      String value = writes.get(keys.get(i));
      GetResult previous = before.get(i);
      Json line = new Json().put("key", keys.get(i)).put("version", version).put("epoch", epoch);
      if (value.equals(NONE)) {
        line.put("type", "delete");
      } else {
        line.put("type", "put").put("value", value);
      }
      if (previous.found()) {
        line.put("previousValue", previous.value());
      }
      previous
          .expiresAfter()
          .ifPresent(ttl -> line.put("previousExpiresAfterMillis", ttl.toMillis()));
      lines.add(line.put("previousVersion", previous.version()).toString());
    }
    return version;
  }

  Map<String, String> contents() {
    Map<String, String> all = new TreeMap<>();
    try (var entries = kv.scan(KeyRange.all())) {
      entries.forEach(entry -> all.put(entry.keyAsString(), entry.valueAsString()));
    }
    return all;
  }

  /** Runs the command. */
  Run undo(String... options) {
    return Run.kv(
        Map.of("KV_ENDPOINTS", endpoint),
        String.join("\n", lines).getBytes(UTF_8),
        Stream.concat(Stream.of("undo"), Stream.of(options)).toArray(String[]::new));
  }

  /**
   * Runs an undo that the test can disturb, and returns whether it completed.
   *
   * @param continues is called after the check and after each commit, with the number of commits
   */
  boolean undoWhile(boolean skipsChanged, IntPredicate continues) throws IOException {
    StringReader file = new StringReader(String.join("\n", lines));
    try (EarlierValues values = new EarlierValues()) {
      UndoPlan plan = UndoPlan.of(file, values, new Progress(Shell.ofProcess(), keys -> ""));
      UndoSteps steps = new UndoSteps(plan);
      KeyStates states = KeyStates.read(kv, plan, keys -> {});
      EarlierUndo.markOtherWriters(plan, steps, states);
      stopUnless((skipsChanged || states.countChanged() == 0) && continues.test(0));
      int[] commits = {0};
      new UndoPass(
              kv,
              Duration.ofSeconds(30),
              plan,
              steps,
              states,
              keys -> stopUnless(continues.test(++commits[0])),
              key -> stopUnless(skipsChanged))
          .run();
      return true;
    } catch (CancellationException e) {
      return false;
    }
  }

  private static void stopUnless(boolean continues) {
    if (!continues) {
      throw new CancellationException();
    }
  }

  @Override
  public void close() {
    kv.close();
    server.close();
  }
}
