package io.ratiskv.embedded;

import io.ratiskv.client.KvException;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.bootstrap.Rejoin;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the server of a member. If the member is new to a running cluster, this does what an
 * operator does for a standalone server: {@code kv server --join}, then {@code kv member add}.
 *
 * @param config the configuration for a member that bootstraps a cluster or already belongs to one
 * @param joining the same for a member that joins
 */
record JoiningStarter(ServerConfig config, ServerConfig joining, MembershipCalls membership)
    implements Supervisor.Starter {
  private static final Logger LOG = LoggerFactory.getLogger(JoiningStarter.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** A lookup of the members adds a log entry, which the joining server must apply too. */
  private static final int POLLS_PER_LOOKUP = 4;

  @Override
  public KvServer start(Fatal fatal, Consumer<String> status) throws IOException {
    AtomicBoolean failed = new AtomicBoolean();
    Fatal observed =
        (reason, message, cause) -> {
          fatal.halt(reason, message, cause);
          failed.set(true);
        };
    KvServer server = open(observed, status);
    try {
      awaitMembership(server, observed, failed::get, status);
      membership
          .describeMissing(server.status().raft().members())
          .ifPresent(
              text -> LOG.warn("Members are {}. Start them, or remove them from the list", text));
      return server;
    } catch (InterruptedException e) {
      server.kill();
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("stopped while joining the cluster");
    } catch (IOException | RuntimeException | Error e) {
      server.kill();
      throw e;
    }
  }

  private KvServer open(Fatal fatal, Consumer<String> status) throws IOException {
    boolean joins = isEmpty(config.data()) && isNew();
    try {
      return KvServer.start(joins ? joining : config, fatal, other -> true, status);
    } catch (IOException e) {
      // No leader was reachable at first, so this new server mistook itself for a member that has
      // lost its data.
      if (!joins && Rejoin.isDataLost(e) && isNew()) {
        return KvServer.start(joining, fatal, other -> true, status);
      }
      throw e;
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return true;
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.findAny().isEmpty();
    }
  }

  private boolean isNew() {
    return membership.standingOf(config.id()) == MembershipCalls.Standing.NEW;
  }

  /**
   * Waits until the server is a member. Also completes a join that an earlier run did not finish.
   */
  private void awaitMembership(
      KvServer server, Fatal fatal, BooleanSupplier failed, Consumer<String> status)
      throws InterruptedException, IOException {
    String id = server.status().identity().server();
    for (int polls = 0; !failed.getAsBoolean() && !hasJoined(server); polls++) {
      if (polls % POLLS_PER_LOOKUP == 0) {
        switch (membership.standingOf(id)) {
          case NEW -> add(status);
          case MEMBER, UNKNOWN -> status.accept("joining the cluster: waiting for its leader");
          case REMOVED -> {
            String message =
                "it is no longer a member of its cluster, and its id is retired and cannot be reused";
            fatal.halt(Fatal.Reason.REMOVED, message, new IllegalStateException(message));
          }
        }
      }
      Thread.sleep(POLL_INTERVAL.toMillis());
    }
  }

  private static boolean hasJoined(KvServer server) throws IOException {
    return server.status().raft().isMember() && server.hasJoined();
  }

  private void add(Consumer<String> status) {
    status.accept("joining the cluster: receiving its data");
    try {
      if (membership.add(config.as(config.id()).self())) {
        LOG.info("Member {} has joined the cluster", config.id());
      }
    } catch (KvException e) {
      status.accept("joining the cluster: " + e.getMessage());
    }
  }
}
