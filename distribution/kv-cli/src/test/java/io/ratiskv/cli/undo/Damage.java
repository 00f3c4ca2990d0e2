package io.ratiskv.cli.undo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.cli.transfer.Progress;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.Tls;
import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.service.security.TlsFiles;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A server with a small data limit, the history lines of its bad writes, and their undo. */
final class Damage implements AutoCloseable {
  static final long MAX_DATA_BYTES = 4 << 20;

  /** The value that stands for a missing key. */
  static final String NONE = "(none)";

  static final Map<String, String> JOBS = keys("jobs/", 0, 1000, "job");

  final KvClient kv;
  final List<String> lines = new ArrayList<>();

  private final Path home;
  private final LocalServers server;
  private final String endpoint;
  private final String epoch;
  private final @Nullable Tls ofUndo;
  private final Map<String, String> environment = new TreeMap<>();

  /** Starts a server without access rules. The directory is also the undo's home directory. */
  Damage(Path directory) {
    this(directory, SecurityConfig.NONE, null, null);
  }

  /** Starts a server on which the undo may use only the keys that start with {@code jobs/}. */
  static Damage withRestrictedCaller(Path directory) throws IOException {
    Run.kv("certificate", "--folder=" + directory, "peer", "n1", "127.0.0.1");
    Run.kv("certificate", "--folder=" + directory, "client", "all");
    Run.kv("certificate", "--folder=" + directory, "client", "jobs");
    Path ca = directory.resolve("ca.crt");
    TlsFiles files =
        new TlsFiles(directory.resolve("peer-n1.crt"), directory.resolve("peer-n1.key"), ca);
    Path rules = directory.resolve("rules");
    Files.writeString(rules, "client/all read,write *\nclient/jobs read,write jobs/\n");
    return new Damage(
        directory,
        new SecurityConfig(files, files, rules, false, SecurityConfig.NONE.limits()),
        Tls.of(ca, directory.resolve("client-all.crt"), directory.resolve("client-all.key")),
        Tls.of(ca, directory.resolve("client-jobs.crt"), directory.resolve("client-jobs.key")));
  }

  private Damage(
      Path directory, SecurityConfig security, @Nullable Tls ofTest, @Nullable Tls ofUndo) {
    home = directory;
    List<Integer> ports = FreePorts.next(2);
    Member member =
        new Member(
            "n1",
            new Member.Endpoint("127.0.0.1", ports.get(0)),
            new Member.Endpoint("127.0.0.1", ports.get(1)));
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(member), directory.resolve("n1"))
            .security(security)
            .limits(ServiceLimits.DEFAULT.toBuilder().dataBytes(MAX_DATA_BYTES).build())
            .build();
    server = LocalServers.start(Shell.ofProcess(), List.of(config));
    endpoint = member.client().toString();
    kv = connect(ofTest);
    this.ofUndo = ofUndo;
    environment.putAll(Map.of("KV_ENDPOINTS", endpoint, "HOME", home.toString()));
    if (ofUndo != null) {
      environment.put("KV_TLS_CA", ofUndo.authorities().get(0).toString());
      environment.put("KV_TLS_CERT", String.valueOf(ofUndo.certificate()));
      environment.put("KV_TLS_KEY", String.valueOf(ofUndo.key()));
    }
    reset();
    try (LeaderCalls leader = new LeaderCalls(List.of(endpoint), Duration.ofMinutes(1), ofTest)) {
      epoch = Long.toUnsignedString(leader.call((admin, at) -> admin.status(at)).epoch());
    }
  }

  private KvClient connect(@Nullable Tls tls) {
    KvClientBuilder builder = KvClient.builder().endpoints(endpoint);
    return (tls == null ? builder : builder.tls(tls)).build();
  }

  /** Returns the files in which undos have recorded their progress. */
  List<Path> localRecords() {
    try (Stream<Path> files = Files.list(home)) {
      return files.filter(file -> file.toString().contains(".kv_undo_")).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void reset() {
    kv.deleteRange(KeyRange.all());
    localRecords().forEach(file -> assertThat(file.toFile().delete()).isTrue());
    lines.clear();
  }

  /** Starts again, with the deletion of all {@link #JOBS} as the only damage. */
  void deleteJobs() {
    reset();
    good(JOBS);
    bad(keys("jobs/", 0, 1000, NONE));
  }

  void consumeJobs() {
    kv.deleteRange(KeyRange.prefix("jobs/"));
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
    writes.forEach((key, value) -> {
      var _ = value.equals(NONE) ? transaction.delete(key) : transaction.put(key, value);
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

  /** Returns all keys but the {@link #records}. */
  Map<String, String> contents() {
    Map<String, String> all = scan(KeyRange.all());
    all.keySet().removeIf(key -> ProgressKey.matches(key.getBytes(UTF_8)));
    return all;
  }

  /** Returns the progress keys. */
  Map<String, String> records() {
    return scan(KeyRange.prefix(ProgressKey.of("")));
  }

  private Map<String, String> scan(KeyRange range) {
    Map<String, String> all = new TreeMap<>();
    try (var entries = kv.scan(range)) {
      entries.forEach(entry -> all.put(entry.keyAsString(), entry.valueAsString()));
    }
    return all;
  }

  /** Runs the command. */
  Run undo(String... options) {
    return Run.kv(
        environment,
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
    try (EarlierValues values = new EarlierValues();
        KvClient caller = connect(ofUndo)) {
      Shell shell = new Shell(System.in, System.out, System.err, environment, false, false, "kv");
      UndoPlan plan = new UndoPlan(file, values, new Progress(shell, keys -> ""));
      UndoSteps steps = new UndoSteps(plan);
      KeyStates states =
          new KeyStates(caller, plan, new RecentChanges(shell, caller, Duration.ofSeconds(30)));
      try (UndoRecord record = new UndoRecord(shell, caller, plan, steps)) {
        boolean isUnchanged = states.check(steps, record, keys -> {});
        stopUnless((skipsChanged || isUnchanged) && continues.test(0));
        int[] commits = {0};
        new UndoPass(
                Duration.ofSeconds(30),
                plan,
                steps,
                states,
                record,
                keys -> stopUnless(keys == 0 || continues.test(++commits[0])),
                key -> stopUnless(skipsChanged))
            .run();
      }
      return true;
    } catch (CancellationException e) {
      return false;
    }
  }

  /** Runs an undo, and stops it after this many commits. */
  void interruptUndo(int lastCommit) throws IOException {
    assertThat(undoWhile(false, commits -> commits < lastCommit)).isFalse();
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
