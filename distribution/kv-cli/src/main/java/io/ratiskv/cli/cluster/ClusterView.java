package io.ratiskv.cli.cluster;

import static io.ratiskv.protocol.FeatureLevel.NEWEST;

import io.ratiskv.client.ServerStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What the answers of several servers say together.
 *
 * @param asked how many servers were asked
 * @param statuses of those that answered
 */
record ClusterView(int asked, List<ServerStatus> statuses) {
  /** As for a server's {@code /readyz}: under load a follower is a few entries behind. */
  static final long MAX_LAG_ENTRIES = 1_000;

  private static final double ALMOST_FULL = 0.9;

  static ClusterView of(List<ServerAnswer> answers) {
    return new ClusterView(
        answers.size(),
        answers.stream().map(ServerAnswer::status).filter(Objects::nonNull).toList());
  }

  /** A majority of those that were asked agrees on a leader, and no two differ. */
  boolean isHealthy() {
    return oneOfMajority().isPresent()
        && differences().isEmpty()
        && !isSplit()
        && !isLeaderStalled();
  }

  /**
   * Returns whether the agreed leader reports that it is not ready. Release 0.1.0 reports nothing.
   */
  boolean isLeaderStalled() {
    String leader = oneOfMajority().map(one -> one.raft().leader()).orElse("");
    return statuses.stream()
        .anyMatch(
            each -> each.server().equals(leader) && !each.ready() && !each.readiness().isEmpty());
  }

  /** Returns whether servers of one cluster name have different epochs, so share no data. */
  boolean isSplit() {
    return statuses.stream()
            .map(status -> List.of(status.cluster(), status.epoch()))
            .distinct()
            .count()
        > statuses.stream().map(ServerStatus::cluster).distinct().count();
  }

  /** One of the majority of all that were asked, if that agrees on a leader. */
  private Optional<ServerStatus> oneOfMajority() {
    return statuses.stream()
        .filter(one -> !one.raft().leader().isEmpty() && alike(one) > asked / 2)
        .findFirst();
  }

  /** How many follow the same leader as this one. */
  private long alike(ServerStatus one) {
    return statuses.stream()
        .filter(other -> other.cluster().equals(one.cluster()) && other.epoch() == one.epoch())
        .filter(other -> other.raft().leader().equals(one.raft().leader()))
        .count();
  }

  /**
   * All that were asked are ready and follow one of them, which takes writes, and none is far
   * behind it.
   */
  boolean isComplete() {
    return isHealthy()
        && leader()
            .filter(leader -> alike(leader) == asked)
            .filter(leader -> statuses.stream().allMatch(status -> isNear(status, leader)))
            .isPresent();
  }

  private Optional<ServerStatus> leader() {
    return statuses.stream()
        .filter(status -> status.raft().role() == ServerStatus.Role.LEADER)
        .findFirst();
  }

  private static boolean isNear(ServerStatus status, ServerStatus leader) {
    return status.ready()
        && leader.raft().commitIndex() - status.raft().appliedIndex() <= MAX_LAG_ENTRIES;
  }

  /** The leader, and what isn't as it should be. */
  List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add(
        oneOfMajority()
                .map(one -> "cluster " + one.cluster() + ": " + one.raft().leader() + " leads; ")
                .orElse("no leader that a majority agrees on; ")
            + statuses.size()
            + " of "
            + asked
            + " servers answered");
    for (ServerStatus status : statuses) {
      if (!status.ready() && !status.readiness().isEmpty()) {
        lines.add(status.server() + " " + status.readiness());
      }
    }
    List<String> clusters = statuses.stream().map(ServerStatus::cluster).distinct().toList();
    if (clusters.size() > 1) {
      lines.add("the endpoints belong to different clusters: " + String.join(", ", clusters));
    }
    if (isSplit()) {
      lines.add(
          statuses.stream()
              .map(status -> status.server() + " has " + Long.toUnsignedString(status.epoch()))
              .collect(
                  Collectors.joining(
                      ", ",
                      "EPOCHS DIFFER: ",
                      ". These are separate clusters with the same name; stop the servers of the"
                          + " wrong one")));
    }
    int level = statuses.stream().mapToInt(ServerStatus::featureLevel).max().orElse(NEWEST);
    if (level < NEWEST) {
      lines.add(
          "feature level " + level + " (newest: " + NEWEST + "): a member runs an older version");
    }
    for (ServerStatus status : statuses) {
      ServerStatus.Data data = status.data();
      if (data.sizeLimit() > 0 && data.size() > data.sizeLimit() * ALMOST_FULL) {
        lines.add(
            status.server()
                + " is almost full: "
                + data.size()
                + " of "
                + data.sizeLimit()
                + " bytes. Delete keys or raise max-data");
      }
    }
    lines.addAll(differences());
    return lines;
  }

  /** Servers of a cluster whose digests differ at an index; empty, or something is very wrong. */
  private List<String> differences() {
    if (isSplit()) {
      return List.of();
    }
    Map<String, List<ServerStatus>> comparable =
        statuses.stream()
            .collect(
                Collectors.groupingBy(
                    status -> status.cluster() + " at index " + status.data().digestIndex(),
                    TreeMap::new,
                    Collectors.toList()));
    List<String> lines = new ArrayList<>();
    comparable.forEach(
        (where, servers) -> {
          if (servers.stream().map(ServerAnswer::digest).distinct().count() > 1) {
            lines.add(
                servers.stream()
                    .map(status -> status.server() + " has " + ServerAnswer.digest(status))
                    .collect(
                        Collectors.joining(", ", "DIGESTS DIFFER in cluster " + where + ": ", "")));
          }
        });
    return lines;
  }

  /**
   * The leader's throughput, by its own clock: an answer's delay doesn't change the rates. Empty if
   * there is nothing to compare with.
   *
   * @param earlier the last status of each server before this one, by its name
   */
  String throughput(Map<String, ServerStatus> earlier) {
    ServerStatus now = leader().orElse(null);
    ServerStatus last = now == null ? null : earlier.get(now.server());
    if (now == null || last == null) {
      return "";
    }
    double seconds = now.uptime().minus(last.uptime()).toMillis() / 1e3;
    long writes = now.data().operations() - last.data().operations();
    long reads = now.data().keysRead() - last.data().keysRead();
    // Otherwise it was started again, or was sent a snapshot.
    return seconds > 0 && writes >= 0
        ? String.format(
            Locale.ROOT, "%,.0f writes/s, %,.0f keys read/s", writes / seconds, reads / seconds)
        : "";
  }
}
