package io.ratiskv.it.chaos;

import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.Transaction;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.chaos.Coverage.Event;
import io.ratiskv.it.check.RecordedTx;
import io.ratiskv.it.check.RecordedView;
import io.ratiskv.it.check.Token;
import io.ratiskv.it.check.TransactionChecker;
import io.ratiskv.it.check.TransactionHistory;
import io.ratiskv.it.check.TransactionHistory.Cell;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Three clients that transfer money between accounts, using conditional and unconditional
 * transactions. Before each transfer they read all accounts, with a scan or a multi-key get. A
 * missing account has a balance of 0 and money is only moved, so the balances always sum to 0.
 *
 * <p>After each transfer, a client runs one of the {@link TxWorkloads}, on these accounts or on
 * lists, alternately with {@code transact} and {@code begin}. Then it audits both in a snapshot.
 */
final class Transfers implements AutoCloseable {
  private static final int CLIENTS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final int MAX_PAUSE_MILLIS = 60;
  private static final String ALL = "transfers/";
  private static final String ACCOUNTS = ALL + "account/";
  private static final List<String> NAMES =
      IntStream.range(0, 6).mapToObj(i -> ACCOUNTS + i).toList();
  private static final Cell EMPTY = new Cell("0", 0);

  private final ChaosCluster cluster;
  private final Coverage coverage;
  private final TransactionHistory history = new TransactionHistory();
  private final List<KvClient> clients = new ArrayList<>();
  private final ClientLoops loops = new ClientLoops();
  private final Queue<String> problems = new ConcurrentLinkedQueue<>();
  private volatile boolean stopping;

  Transfers(ChaosCluster cluster, LabNetwork network, Coverage coverage) {
    this.cluster = cluster;
    this.coverage = coverage;
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          network
              .carryPatiently(ChaosLoad.builder(cluster, cluster.ids()))
              .timeout(TIMEOUT)
              .build());
    }
  }

  void start(long seed) {
    loops.start("transfers", CLIENTS, seed, this::run);
  }

  private void run(int client, Random random) {
    KvClient kv = clients.get(client);
    try {
      for (int number = 0; !stopping; number++) {
        try {
          Map<String, Cell> seen = random.nextBoolean() ? scan(kv, ACCOUNTS) : getAll(kv);
          requireBalance(seen);
          String mark = ALL + "mark/" + Token.of(client, number);
          if (!history.commit(kv, transfer(seen, mark, random)).applied()) {
            coverage.count(Event.CONFLICT);
          }
          String element = Token.of(client, number);
          Consumer<RecordedTx> workload =
              random.nextBoolean()
                  ? tx -> TxWorkloads.bank(tx, ACCOUNTS, NAMES.size(), random)
                  : tx -> TxWorkloads.listAppend(tx, ALL + "list/", element, random);
          if (number % 2 == 0) {
            history.transact(kv, mark, workload);
          } else {
            history.beginAndCommit(kv, mark, workload);
          }
          history.snapshot(kv, view -> audit(view, random));
          coverage.count(Event.SNAPSHOT_READ);
        } catch (KvException e) {
          var _ = ExpectedFailures.of(e);
        }
        Pause.millis(random.nextInt(MAX_PAUSE_MILLIS));
      }
    } catch (RuntimeException | AssertionError e) {
      problems.add("a client of the transfers broke its contract: " + e);
    }
  }

  /** Reads in several requests, and pauses so that writes and faults fall between them. */
  private static void audit(RecordedView view, Random random) {
    view.scan(ACCOUNTS);
    Pause.millis(random.nextInt(MAX_PAUSE_MILLIS));
    NAMES.forEach(name -> view.get(name, "0"));
    view.count(ACCOUNTS);
    view.scan(ALL + "list/");
  }

  private Map<String, Cell> scan(KvClient kv, String prefix) {
    return history.read(
        prefix,
        () -> {
          Map<String, Cell> cells = new HashMap<>();
          try (Stream<Entry> entries = kv.scan(KeyRange.prefix(prefix))) {
            entries.forEach(
                e -> cells.put(e.keyAsString(), new Cell(e.valueAsString(), e.version())));
          }
          return cells;
        });
  }

  private Map<String, Cell> getAll(KvClient kv) {
    return history.read(
        ACCOUNTS,
        () -> {
          Map<String, Cell> cells = new HashMap<>();
          List<GetResult> results = kv.getAll(NAMES);
          for (int i = 0; i < NAMES.size(); i++) {
            GetResult result = results.get(i);
            if (result.found()) {
              cells.put(NAMES.get(i), new Cell(result.valueAsString(), result.version()));
            }
          }
          return cells;
        });
  }

  private void requireBalance(Map<String, Cell> accounts) {
    // Report only the first imbalance, because the sum stays wrong afterwards.
    if (problems.isEmpty() && accounts.values().stream().mapToLong(Transfers::money).sum() != 0) {
      problems.add("the accounts don't add up to 0: " + accounts);
    }
  }

  private static long money(Cell account) {
    return Long.parseLong(account.value());
  }

  /**
   * Returns a random transfer.
   *
   * @param seen the accounts as they were last read
   */
  private static Transaction transfer(Map<String, Cell> seen, String mark, Random random) {
    int first = random.nextInt(NAMES.size());
    String from = NAMES.get(first);
    String to = NAMES.get((first + 1 + random.nextInt(NAMES.size() - 1)) % NAMES.size());
    Cell old = seen.getOrDefault(from, EMPTY);
    Cell other = seen.getOrDefault(to, EMPTY);
    long amount = 1L + random.nextInt(100);
    Transaction transaction = new Transaction();
    int dice = random.nextInt(100);
    if (dice < 40) {
      transaction
          .when(from, If.version(old.version()))
          .when(to, If.version(other.version()))
          .put(from, Long.toString(money(old) - amount))
          .put(to, Long.toString(money(other) + amount));
    } else if (dice < 80) {
      transaction.increment(from, -amount).increment(to, amount).get(from).get(to);
    } else if (dice < 97) {
      // Closes an account.
      transaction.when(from, If.version(old.version())).increment(to, money(old)).delete(from);
    } else {
      transaction.when(from, If.exists()).deleteRange(KeyRange.prefix(ACCOUNTS));
    }
    return transaction.put(mark, "").otherwise().get(from).get(to).put(mark, "");
  }

  /** Stops the clients, reads all keys of the healed cluster, and returns the problems found. */
  List<String> judge() throws InterruptedException {
    stopping = true;
    loops.awaitEnd();
    try (KvClient kv =
        ChaosLoad.builder(cluster, cluster.ids()).timeout(Eventually.TIMEOUT).build()) {
      scan(kv, ALL);
    }
    List<String> wrong = new ArrayList<>(problems);
    wrong.addAll(TransactionChecker.check(history.events()));
    return wrong;
  }

  /** Returns the history in human-readable form. */
  List<String> lines() {
    return history.events().stream().map(Object::toString).toList();
  }

  @Override
  public void close() {
    stopping = true;
    clients.forEach(KvClient::close);
  }
}
