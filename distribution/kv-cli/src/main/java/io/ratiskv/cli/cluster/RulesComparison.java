package io.ratiskv.cli.cluster;

import io.ratiskv.client.ServerStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/** Compares the access rules of servers. A server that reports no digest is left out. */
final class RulesComparison {
  /** The period that a server's digests cover, once it has run for so long. */
  private static final Duration PERIOD = Duration.ofMinutes(1);

  private final List<ServerStatus> servers;

  RulesComparison(List<ServerStatus> statuses) {
    servers = statuses.stream().filter(status -> !status.rulesDigests().isEmpty()).toList();
  }

  /** Returns whether two servers have had no rules in common for a minute. */
  boolean hasLastingDifference() {
    return anyPair((one, other) ->
        one.uptime().compareTo(PERIOD) > 0
            && other.uptime().compareTo(PERIOD) > 0
            && Collections.disjoint(one.rulesDigests(), other.rulesDigests()));
  }

  /** Describes how the current rules differ; empty if they are equal. */
  Optional<String> line() {
    if (!anyPair((one, other) -> current(one) != current(other))) {
      return Optional.empty();
    }
    String digests =
        servers.stream()
            .map(one -> String.format(Locale.ROOT, "%s has %012x", one.server(), current(one)))
            .collect(Collectors.joining(", "));
    return Optional.of(
        hasLastingDifference()
            ? "ACCESS RULES DIFFER: "
                + digests
                + ". Give all servers the same access-rules file, and look in their logs for a"
                + " rejected one"
            : "the access rules differ, which is an error after a minute: " + digests);
  }

  private boolean anyPair(BiPredicate<ServerStatus, ServerStatus> test) {
    for (ServerStatus one : servers) {
      for (ServerStatus other : servers) {
        if (one.cluster().equals(other.cluster()) && test.test(one, other)) {
          return true;
        }
      }
    }
    return false;
  }

  private static long current(ServerStatus status) {
    return status.rulesDigests().getLast();
  }
}
