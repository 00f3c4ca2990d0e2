package io.ratiskv.it.raft;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Raft's invariants for one cluster (Raft paper, Figure 3), checked at each event that could break
 * them. A method throws a {@link Violation} if its event does. Thread-safe.
 */
final class Invariants {
  /** A broken invariant. */
  static final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1;

    Violation(String message) {
      super(message);
    }
  }

  /**
   * A configuration.
   *
   * @param old empty unless it is a joint configuration
   */
  record Members(long index, Set<String> current, Set<String> old) {
    boolean isQuorum(Predicate<String> counts) {
      return isMajority(current, counts) && (old.isEmpty() || isMajority(old, counts));
    }

    boolean lists(String server) {
      return current.contains(server) || old.contains(server);
    }

    /** Returns whether a single member is adding a second one. Every quorum then includes it. */
    boolean growsFrom(String server) {
      return old.equals(Set.of(server)) && current.size() == 2 && current.contains(server);
    }

    private static boolean isMajority(Set<String> servers, Predicate<String> counts) {
      return 2 * servers.stream().filter(counts).count() > servers.size();
    }
  }

  private record Leader(String id, TermIndex last) {}

  private record Ballot(String voter, long term) {}

  private final Lineage lineage = new Lineage();
  private final NavigableMap<Long, Leader> leaders = new TreeMap<>();
  private final Set<Long> termsWithEntries = new HashSet<>();
  private final Map<Ballot, String> votes = new HashMap<>();
  private final NavigableMap<TermIndex, Members> configurations = new TreeMap<>();

  /** The last entry that was committed in or before each term. */
  private final NavigableMap<Long, TermIndex> committed = new TreeMap<>(Map.of(0L, Lineage.ROOT));

  /** For each server and term, the last entry of that term that its disk has ever had. */
  private final Map<String, NavigableMap<Long, TermIndex>> everSynced = new HashMap<>();

  /** The last entry on each server's disk. */
  private final Map<String, TermIndex> synced = new HashMap<>();

  /** The highest index that a leader has begun to commit. */
  private long leaderCommit;

  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
  static void check(boolean holds, String format, Object... values) {
    if (!holds) {
      throw new Violation(format.formatted(values));
    }
  }

  /** A server votes for one candidate in a term. */
  synchronized void voted(String voter, long term, String candidate) {
    String first = votes.computeIfAbsent(new Ballot(voter, term), ballot -> candidate);
    check(
        first.equals(candidate),
        "%s voted for %s and %s in term %s",
        voter,
        first,
        candidate,
        term);
  }

  /** A term has one leader, which a quorum has elected, and which has all committed entries. */
  synchronized void elected(String server, long term, TermIndex last, Members members) {
    Leader earlier = leaders.put(term, new Leader(server, last));
    check(earlier == null, "term %s has the leaders %s and %s", term, earlier, server);
    voted(server, term, server);
    check(
        members.growsFrom(server)
            || members.isQuorum(voter -> server.equals(votes.get(new Ballot(voter, term)))),
        "%s leads term %s without the votes of a quorum of %s",
        server,
        term,
        members);
    checkComplete(term, committedBy(term - 1));
  }

  /**
   * Forgets the elections that a server won after the term in which it restarts. It syncs its own
   * vote after it has won, so a crash may lose that vote, but only before the term's first entry.
   */
  synchronized void restartedInTerm(String server, long term) {
    for (long won : List.copyOf(leaders.keySet())) {
      if (won > term && leaders.get(won).id().equals(server) && !termsWithEntries.contains(won)) {
        leaders.remove(won);
        votes.remove(new Ballot(server, won));
      }
    }
  }

  private void checkComplete(long term, TermIndex entry) {
    Leader leader = leaders.get(term);
    check(
        lineage.contains(leader.last(), entry),
        "the leader of term %s, %s, lacks the committed entry %s",
        term,
        leader,
        entry);
  }

  /** Logs with the same index and term are equal up to there, and only a leader creates entries. */
  synchronized void appended(String server, TermIndex previous, TermIndex entry, int hash) {
    termsWithEntries.add(entry.getTerm());
    Leader leader = leaders.get(entry.getTerm());
    check(
        lineage.isKnown(entry) || (leader != null && leader.id().equals(server)),
        "%s has created %s, but the leader of that term is %s",
        server,
        entry,
        leader);
    check(
        lineage.add(previous, entry, hash),
        "%s has appended %s after %s, unlike another server",
        server,
        entry,
        previous);
  }

  /** A new configuration follows only a committed joint configuration. */
  synchronized void configured(TermIndex entry, Members members) {
    if (configurations.containsKey(entry)) {
      return;
    }
    Map.Entry<TermIndex, Members> before = latestConfiguration(entry);
    configurations.put(entry, members);
    if (before != null && members.old().isEmpty()) {
      check(
          before.getValue().old().isEmpty()
              ? before.getValue().current().equals(members.current())
              : lineage.contains(lastCommitted(), before.getKey()),
          "%s follows %s, which is not a committed joint configuration",
          members,
          before.getValue());
    }
  }

  /** A server uses the latest configuration in its log, or a later one from a snapshot. */
  synchronized void uses(String server, TermIndex snapshot, TermIndex last, Members members) {
    Map.Entry<TermIndex, Members> latest = latestConfiguration(last);
    if (latest == null || latest.getValue().equals(members)) {
      return;
    }
    long index = latest.getValue().index();
    check(
        index <= members.index()
            && members.index() <= snapshot.getIndex()
            && configurations.values().stream()
                .anyMatch(later ->
                    later.index() >= index
                        && members.equals(
                            new Members(members.index(), later.current(), later.old()))),
        "%s uses %s, although its log has %s",
        server,
        members,
        latest);
  }

  private Map.Entry<TermIndex, Members> latestConfiguration(TermIndex last) {
    return configurations.headMap(last, true).descendingMap().entrySet().stream()
        .filter(each -> lineage.contains(last, each.getKey()))
        .findFirst()
        .orElse(null);
  }

  /** A snapshot has only committed entries, and the log continues it. */
  synchronized void hasLog(String server, TermIndex snapshot, List<TermIndex> log) {
    check(
        lineage.contains(lastCommitted(), snapshot),
        "%s has the snapshot %s, which is not committed",
        server,
        snapshot);
    if (log.isEmpty()) {
      return;
    }
    TermIndex last = log.getLast();
    check(
        lineage.contains(last, snapshot) && log.stream().allMatch(e -> lineage.contains(last, e)),
        "%s has the snapshot %s and the log %s, which are not parts of one log",
        server,
        snapshot,
        log);
  }

  /** No committed entry is replaced. */
  synchronized void removed(String server, long term, TermIndex entry) {
    check(
        !lineage.contains(committedBy(term), entry),
        "%s has removed the committed entry %s in term %s",
        server,
        entry,
        term);
  }

  /** Records that a log or a snapshot that ends with an entry is durable. */
  synchronized void synced(String server, TermIndex last) {
    synced.put(server, last);
    everSynced
        .computeIfAbsent(server, id -> new TreeMap<>())
        .merge(last.getTerm(), last, (a, b) -> a.compareTo(b) > 0 ? a : b);
  }

  /** Records that the entries from an index on are about to be removed from a disk. */
  synchronized void truncating(String server, long index) {
    synced.computeIfPresent(
        server, (id, last) -> lineage.at(last, Math.min(last.getIndex(), index - 1)));
  }

  synchronized boolean hasSynced(String server, TermIndex entry) {
    Collection<TermIndex> logs =
        everSynced.getOrDefault(server, new TreeMap<>()).tailMap(entry.getTerm()).values();
    return logs.stream().anyMatch(last -> lineage.contains(last, entry));
  }

  /** An acknowledged entry has reached that server's disk. */
  synchronized void acknowledged(String server, TermIndex entry) {
    check(
        hasSynced(server, entry),
        "%s has acknowledged %s before it was on its disk",
        server,
        entry);
  }

  /** A restart loses nothing that was synced, unless a snapshot has replaced it. */
  synchronized void restarted(String server, TermIndex snapshot, TermIndex last) {
    TermIndex before = synced.getOrDefault(server, last);
    check(
        lineage.contains(last, before)
            || (!lineage.contains(before, snapshot) && before.getIndex() <= snapshot.getIndex()),
        "%s had %s on its disk, but restarted with %s",
        server,
        before,
        last);
    synced(server, last);
  }

  /** Records a leader's commit before any follower can learn of it. */
  synchronized void leaderCommitting(long index) {
    leaderCommit = Math.max(leaderCommit, index);
  }

  /** A follower commits only what a leader has committed. */
  synchronized void committedByFollower(String server, long term, TermIndex entry) {
    check(entry.getIndex() <= leaderCommit, "%s has committed %s before any leader", server, entry);
    committed(server, term, entry);
  }

  /** A leader commits only an entry of its own term that a quorum has on disk. */
  synchronized void committedByLeader(String server, long term, TermIndex entry, Members members) {
    check(entry.getTerm() == term, "%s has committed %s in term %s", server, entry, term);
    check(
        members.isQuorum(member -> hasSynced(member, entry)),
        "%s has committed %s before a quorum of %s had it on disk",
        server,
        entry,
        members);
    committed(server, term, entry);
  }

  /** All servers commit the same entries, each from its own disk, and later leaders have them. */
  private void committed(String server, long term, TermIndex entry) {
    TermIndex last = lastCommitted();
    check(
        lineage.contains(last, entry) || lineage.contains(entry, last),
        "%s has committed %s, which contradicts the committed %s",
        server,
        entry,
        last);
    check(hasSynced(server, entry), "%s has committed %s before it was on its disk", server, entry);
    leaders.tailMap(term, false).keySet().forEach(later -> checkComplete(later, entry));
    committed.putIfAbsent(term, committedBy(term));
    committed.tailMap(term, true).replaceAll((each, old) -> old.compareTo(entry) > 0 ? old : entry);
  }

  private TermIndex committedBy(long term) {
    return committed.floorEntry(term).getValue();
  }

  synchronized TermIndex lastCommitted() {
    return committed.lastEntry().getValue();
  }

  /** Returns the latest committed configuration; null before the first leader has committed one. */
  synchronized Members committedMembers() {
    Map.Entry<TermIndex, Members> latest = latestConfiguration(lastCommitted());
    return latest == null ? null : latest.getValue();
  }

  /** Returns the latest committed configuration, and all that can still be committed. */
  synchronized List<Members> inForce() {
    TermIndex first = latestConfiguration(lastCommitted()).getKey();
    return List.copyOf(configurations.tailMap(first).values());
  }

  synchronized boolean isChanging() {
    return inForce().stream().anyMatch(each -> !each.old().isEmpty());
  }

  /** Returns whether a committed configuration has listed a server, and the latest one does not. */
  synchronized boolean isRemoved(String server) {
    return configurations.entrySet().stream()
            .filter(each -> each.getValue().lists(server))
            .anyMatch(each -> lineage.contains(lastCommitted(), each.getKey()))
        && !committedMembers().lists(server);
  }

  synchronized long latestLeaderTerm() {
    return leaders.isEmpty() ? 0 : leaders.lastKey();
  }
}
