package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.v1.Entry;
import io.ratiskv.protocol.v1.LoadReport;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.service.diagnostics.Tally.Event;
import io.ratiskv.statemachine.core.Reply;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The requests of one period: exact counts for each client, and a {@link KeySample}. Thread-safe;
 * its lock is taken once per message, and no other is taken while it is held.
 */
public final class LoadSample {
  /** Further clients count only towards the total. */
  private static final int MAX_CLIENTS = 50_000;

  private record Counted(Client client, Tally tally) {}

  /** Guarded by this until the sample has ended, as are the fields below. */
  private final Map<Client.Id, Counted> clients = new HashMap<>();

  private final Tally all = new Tally();
  private final KeySample prefixes = new KeySample();
  private final CountedPrefixes countedPrefixes = new CountedPrefixes();

  /** Lacks the keys of scans, because one long scan would displace all others. */
  private final KeySample keys = new KeySample();

  private boolean hasEnded;

  LoadSample() {}

  /** Counts the results for consecutive keys. */
  public synchronized void read(Client client, List<ByteString> names, List<ReadResult> results) {
    Tally own = tallyOf(client);
    for (int i = 0; i < results.size(); i++) {
      add(own, Event.READ, names.get(i), results.get(i).getValue().size());
    }
  }

  /** Counts each key in a reply of a scan, a view or a watch as a read. */
  public synchronized void replied(Client client, ScanRequest request, Object reply) {
    switch (reply) {
      case WatchReply watch when watch.getStateCount() + watch.getChangesCount() > 0 -> {
        Tally own = tallyOf(client);
        watch.getStateList().forEach(it -> addScanned(own, it));
        watch
            .getChangesList()
            .forEach(it -> add(own, Event.READ, it.getKey(), it.getValue().size()));
      }
      case ScanReply scan when scan.getResultsCount() > 0 ->
          read(client, request.getInView().getKeysList(), scan.getResultsList());
      case ScanReply scan when scan.getEntriesCount() > 0 -> {
        Tally own = tallyOf(client);
        scan.getEntriesList().forEach(it -> addScanned(own, it));
      }
      // A count, or an empty range.
      case ScanReply scan when scan.getDone() ->
          add(tallyOf(client), Event.READ, request.getFrom(), 0);
      default -> {}
    }
  }

  /** Counts the keys that one step of a count has visited. */
  public synchronized void counted(Client client, ScanRequest range, long visited) {
    if (!hasEnded && visited > 0) {
      all.addCounted(visited);
      tallyOf(client).addCounted(visited);
      countedPrefixes.add(range.getFrom(), range.getEnd(), visited);
    }
  }

  /** Counts a batch, and returns the observer that counts its failed conditions. */
  synchronized Consumer<Reply> wrote(Client client, List<Operation> batch, ByteString encoded) {
    Tally own = tallyOf(client);
    boolean hasConditions = false;
    for (Operation operation : batch) {
      if (operation.hasTransaction()) {
        hasConditions |= operation.getTransaction().getWhenCount() > 0;
        add(own, operation.getTransaction());
      } else {
        add(own, operation);
      }
    }
    return hasConditions ? reply -> countFailures(client, encoded, reply) : Client.NO_OBSERVER;
  }

  /** Counts what a transaction attempts. A put and its expiry are one write. */
  private void add(Tally own, Transaction transaction) {
    List<Operation> attempted =
        transaction.getThenCount() > 0 ? transaction.getThenList() : transaction.getOtherwiseList();
    if (attempted.isEmpty()) {
      transaction.getWhenList().forEach(it -> add(own, Event.READ, it.getKey(), 0));
    }
    ByteString previous = ByteString.EMPTY;
    for (Operation operation : attempted) {
      if (operation.getKind() != Operation.Kind.EXPIRE || !operation.getKey().equals(previous)) {
        add(own, operation);
      }
      previous = operation.getKey();
    }
  }

  private void add(Tally own, Operation operation) {
    boolean reads =
        operation.getKind() == Operation.Kind.GET || operation.getKind() == Operation.Kind.SELECT;
    add(own, reads ? Event.READ : Event.WRITE, operation.getKey(), operation.getValue().size());
  }

  private void countFailures(Client client, ByteString encoded, Reply reply) {
    FailedCondition.of(encoded, reply).forEach(each -> failed(client, each.condition().getKey()));
  }

  private synchronized void failed(Client client, ByteString key) {
    add(tallyOf(client), Event.FAILED_CONDITION, key, 0);
  }

  private Tally tallyOf(Client client) {
    Counted counted = clients.get(client.id);
    if (counted == null) {
      counted = new Counted(client, new Tally());
      if (!hasEnded && clients.size() < MAX_CLIENTS) {
        clients.put(client.id, counted);
      }
    } else if (!counted.client().equals(client) && client.session() != 0 && !hasEnded) {
      // The client has reconnected, possibly with another session.
      clients.put(client.id, new Counted(client, counted.tally()));
    }
    return counted.tally();
  }

  /** Counts an event. One without a key, such as a renewal, counts only for its client. */
  private void add(Tally own, Event event, ByteString key, int valueBytes) {
    if (hasEnded) {
      return;
    }
    long bytes = event == Event.FAILED_CONDITION ? 0 : (long) key.size() + valueBytes;
    all.add(event, bytes);
    own.add(event, bytes);
    if (!key.isEmpty()) {
      prefixes.add(key, event, bytes);
      keys.add(key, event, bytes);
    }
  }

  private void addScanned(Tally own, Entry entry) {
    if (!hasEnded) {
      long bytes = (long) entry.getKey().size() + entry.getValue().size();
      all.add(Event.READ, bytes);
      own.add(Event.READ, bytes);
      prefixes.add(entry.getKey(), Event.READ, bytes);
    }
  }

  /** Ends the sample. The report is built without the lock, so that no request waits for it. */
  LoadReport end(int limit, boolean grouped) {
    synchronized (this) {
      hasEnded = true;
    }
    Map<Client, Tally> byClient = new HashMap<>();
    clients.values().forEach(each -> byClient.put(each.client(), each.tally()));
    Map<ByteString, Tally> byKey = keys.byKey();
    Tally allKeys = new Tally();
    byKey.values().forEach(allKeys::add);
    LoadRanking ranking = new LoadRanking(all.times(1), limit);
    return LoadReport.newBuilder()
        .setAll(all.times(1))
        .setClients(ranking.ofClients(byClient, grouped))
        .setPrefixes(ranking.ofKeys(prefixes, prefixes.byPrefix(countedPrefixes)))
        .setKeys(new LoadRanking(allKeys.times(keys.scale()), limit).ofKeys(keys, byKey))
        .setEstimated(prefixes.isEstimate() || countedPrefixes.isEstimate())
        .build();
  }
}
