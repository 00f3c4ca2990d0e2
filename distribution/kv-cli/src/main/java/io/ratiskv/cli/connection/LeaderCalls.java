package io.ratiskv.cli.connection;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Finds the leader and calls it. Repeats calls that are safe to repeat until the timeout. */
public final class LeaderCalls implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration ONE_STATUS = Duration.ofSeconds(2);

  private final Collection<String> endpoints;
  private final Duration timeout;
  private final KvAdmin admin;
  private final KvAdmin quick;

  /** With TLS, or in plain text if that is null. */
  public LeaderCalls(Collection<String> endpoints, Duration timeout, @Nullable Tls tls) {
    this.endpoints = endpoints;
    this.timeout = timeout;
    this.admin = KvAdmin.withTimeout(timeout, tls);
    this.quick = KvAdmin.withTimeout(ONE_STATUS, tls);
  }

  /**
   * Asks.
   *
   * @param question to an admin and the leader's endpoint
   * @throws RefusedException as the leader says
   * @throws AccessDeniedException if it doesn't let this one ask
   * @throws KvException the last failure, when time is up
   * @throws CommandException as unknown, where that is so of an earlier attempt: that a later one
   *     was refused doesn't tell what came of it
   */
  public <R> R ask(BiFunction<KvAdmin, String, R> question) {
    return ask(question, true);
  }

  /**
   * As {@link #ask}, for what costs the clients something each time: waits until a leader is found,
   * and asks it once, whatever it answers.
   */
  public <R> R askOnce(BiFunction<KvAdmin, String, R> question) {
    return ask(question, false);
  }

  /** Calls the first endpoint once, whether or not it is the leader. */
  public <R> R askFirst(BiFunction<KvAdmin, String, R> question) {
    return question.apply(admin, endpoints.iterator().next());
  }

  private <R> R ask(BiFunction<KvAdmin, String, R> question, boolean repeatedly) {
    long start = System.nanoTime();
    KvException unknown = null;
    KvException last = null;
    while (true) {
      String leader = leader();
      try {
        if (leader != null) {
          return question.apply(admin, leader);
        }
      } catch (RefusedException | AccessDeniedException e) {
        throw failure(unknown, e);
      } catch (KvException e) {
        if (!repeatedly) {
          throw e;
        }
        unknown = e.outcome() == Outcome.UNKNOWN ? e : unknown;
        last = e;
      }
      if (System.nanoTime() - start >= timeout.toNanos()) {
        throw last != null
            ? failure(unknown, last)
            : new CommandException(
                ExitCode.NOT_APPLIED, "no leader found; tried " + endpoints + " (not applied)");
      }
      pause();
    }
  }

  private static RuntimeException failure(@Nullable KvException unknown, KvException last) {
    if (unknown == null || last.outcome() == Outcome.UNKNOWN) {
      return last;
    }
    return new CommandException(
        ExitCode.UNKNOWN,
        unknown.getMessage()
            + "; a retry also failed, so the outcome of the first attempt is still unknown: "
            + last.getMessage(),
        unknown);
  }

  /** Returns the leader, or else a follower that can relay to it; null if there is neither. */
  private @Nullable String leader() {
    String follower = null;
    List<String> candidates = new ArrayList<>(endpoints);
    for (int i = 0; i < candidates.size(); i++) {
      try {
        ServerStatus.Raft raft = quick.status(candidates.get(i)).raft();
        if (raft.role() == ServerStatus.Role.LEADER) {
          return candidates.get(i);
        }
        follower = raft.leaderEndpoint().isEmpty() ? follower : candidates.get(i);
        if (!raft.leaderEndpoint().isEmpty() && !candidates.contains(raft.leaderEndpoint())) {
          candidates.add(raft.leaderEndpoint());
        }
      } catch (KvException e) {
        // Another may answer.
      }
    }
    return follower != null && relays(follower) ? follower : null;
  }

  /** A follower also names a leader that has just failed, so this tries a harmless call. */
  private boolean relays(String follower) {
    try {
      var unused = quick.members(follower);
      return true;
    } catch (KvException e) {
      return e instanceof AccessDeniedException;
    }
  }

  private static void pause() {
    try {
      Thread.sleep(PAUSE.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandException(ExitCode.UNKNOWN, "interrupted", e);
    }
  }

  @Override
  public void close() {
    admin.close();
    quick.close();
  }
}
