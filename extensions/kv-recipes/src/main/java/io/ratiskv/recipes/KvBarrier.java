package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Transaction;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A cyclic distributed barrier: a number of parties wait for each other and then continue together,
 * in rounds. A party that crashes while it waits does not count. Thread-safe: each waiting thread
 * is a party.
 */
public final class KvBarrier {
  /** Bounded because one transaction holds a condition and an operation for every party. */
  private static final int MAX_PARTIES = 300;

  private static final String WAITS = "waits";
  private static final String PASSED = "passed";

  /** A party that is paused for up to this long still learns that its round has passed. */
  private static final Duration PASSED_TTL = Duration.ofHours(1);

  private record Party(String key, long token) {}

  private final KvClient kv;
  private final int parties;
  private final Places places;
  private final Duration ttl;

  /**
   * Creates a barrier. Does not contact the cluster.
   *
   * @param name not empty, without {@code #}, and not the name of another recipe
   * @param parties 1 to 300, and the same in every process
   * @param ttl how long a crashed party still counts; at least 1 second
   */
  public KvBarrier(KvClient kv, String name, int parties, Duration ttl) {
    if (parties < 1 || parties > MAX_PARTIES) {
      throw new IllegalArgumentException(
          "parties must be between 1 and " + MAX_PARTIES + ", got " + parties);
    }
    this.kv = requireNonNull(kv, "kv");
    this.parties = parties;
    this.places = new Places(name);
    this.ttl = Recipes.ttl(ttl);
  }

  /**
   * Waits until enough parties are waiting.
   *
   * @return the number of the round, which is the same for all its parties and greater than that of
   *     every earlier round; empty if the timeout elapsed first
   * @throws KvException if the cluster is unavailable or rejects a request; the other parties may
   *     have counted this one
   * @throws InterruptedException if the thread is interrupted; they may also have counted it then
   */
  public OptionalLong await(Duration timeout) throws InterruptedException {
    Deadline deadline = Deadline.after(timeout);
    try {
      while (true) {
        String key = places.newKey();
        Lease lease = kv.lease(ttl);
        try {
          Party party = new Party(key, kv.put(key, WAITS, lease).version());
          OptionalLong round =
              Recipes.await(kv, places.range(), all -> checkRound(party, all), deadline);
          if (round == null) {
            return leave(party);
          }
          if (round.isPresent()) {
            return round;
          }
          // This party's key expired or was deleted, so it joins the barrier again.
        } finally {
          // Delete the key explicitly: once its round has passed, it is no longer attached to the
          // lease. The deletion follows the close, so waiting for it waits for both.
          Recipes.close(lease, Duration.ZERO);
          Recipes.delete(kv.withTimeout(deadline.cleanup()), key);
        }
      }
    } catch (KvInterruptedException e) {
      throw Recipes.interrupted(e);
    }
  }

  /**
   * Returns this party's round once it has passed, null while it waits, empty if its key is gone.
   */
  private @Nullable OptionalLong checkRound(Party place, List<Entry> all) {
    for (Entry entry : all) {
      if (entry.keyAsString().equals(place.key())) {
        if (entry.valueAsString().equals(PASSED)) {
          return OptionalLong.of(entry.version());
        }
        pass(place, all);
        return null;
      }
    }
    return OptionalLong.empty();
  }

  /**
   * Releases the oldest waiting parties if there are enough. Only the last of them to arrive does
   * this; if it crashes first, there are no longer enough parties.
   */
  private void pass(Party place, List<Entry> all) {
    List<Entry> round =
        all.stream()
            .filter(entry -> entry.valueAsString().equals(WAITS))
            .sorted(Comparator.comparingLong(Entry::version))
            .limit(parties)
            .toList();
    if (round.size() == parties && round.get(parties - 1).version() == place.token()) {
      Transaction pass = new Transaction();
      for (Entry party : round) {
        // Detach the key from its lease, so that a party sees the result even if its lease expires.
        pass.when(party.key(), If.version(party.version()))
            .put(party.keyAsString(), PASSED, Expiry.after(PASSED_TTL));
      }
      var _ = kv.commit(pass);
    }
  }

  /** Leaves the barrier. Returns the round if the party was counted at the last moment. */
  private OptionalLong leave(Party place) {
    if (kv.delete(place.key(), If.version(place.token())).applied()) {
      return OptionalLong.empty();
    }
    GetResult last = kv.get(place.key());
    return last.found() ? OptionalLong.of(last.version()) : OptionalLong.empty();
  }
}
