package io.ratiskv.client.internal.net;

import static org.apache.ratis.thirdparty.io.grpc.ConnectivityState.READY;
import static org.apache.ratis.thirdparty.io.grpc.ConnectivityState.SHUTDOWN;
import static org.apache.ratis.thirdparty.io.grpc.ConnectivityState.TRANSIENT_FAILURE;

import io.ratiskv.internal.ClientLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.jspecify.annotations.Nullable;

/**
 * Idle TLS connections to the followers, so that a failover needs no handshake. A new leader can
 * take longer for the handshakes of all its clients than their leases last.
 *
 * <p>Holds at most one channel per server. Used only by one network thread.
 */
final class StandbyChannels {
  private static final ClientLog LOG = ClientLog.of(StandbyChannels.class);

  /**
   * How long after its first use in an outage a channel is taken back. That covers an election.
   * Later the client must resolve the server's name again, which may have moved.
   */
  static final long REUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * A channel is replaced at a random age between half of this and this. Servers close a connection
   * after five idle minutes, which would hit all clients that started together at once.
   */
  static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(4);

  /** The channel to one server. */
  static final class Standby {
    final ManagedChannel channel;
    private final Endpoint server;
    private final Object context;
    private final long endNanos;

    /** When it was first taken after the last {@link #keep}; null if it was not. */
    private @Nullable Long usedNanos;

    private Standby(ManagedChannel channel, Endpoint server, Object context, long now) {
      this.channel = channel;
      this.server = server;
      this.context = context;
      this.endNanos = now + ThreadLocalRandom.current().nextLong(MAX_AGE_NANOS / 2, MAX_AGE_NANOS);
    }
  }

  private final Function<Endpoint, ManagedChannel> open;
  private final Supplier<?> tlsContext;
  private final Map<Endpoint, Standby> idle = new HashMap<>();
  private List<Endpoint> servers = List.of();

  /**
   * Creates an instance without channels.
   *
   * @param tlsContext supplies the TLS context of new connections. A channel that was opened with
   *     another one is not used, so a failover presents the current certificate
   */
  StandbyChannels(Function<Endpoint, ManagedChannel> open, Supplier<?> tlsContext) {
    this.open = open;
    this.tlsContext = tlsContext;
  }

  /**
   * Makes one attempt to connect to each of these servers that has no usable connection, and
   * disconnects from all others. Never throws.
   */
  void keep(List<Endpoint> wanted, long now) {
    servers = wanted;
    try {
      close(each -> !wanted.contains(each.server) || now - each.endNanos >= 0 || !isUsable(each));
      for (Endpoint server : wanted) {
        idle.computeIfAbsent(server, to -> connect(to, now)).usedNanos = null;
      }
    } catch (RuntimeException e) {
      // A TLS file may be missing while it is being replaced.
      LOG.debug("Cannot open a standby connection", e);
    }
  }

  private Standby connect(Endpoint server, long now) {
    Object context = tlsContext.get();
    ManagedChannel channel = open.apply(server);
    closeIfFailing(channel, channel.getState(/* requestConnection= */ true));
    return new Standby(channel, server, context, now);
  }

  /** Prevents gRPC's own retries, which would outlast the client's last lease. */
  private static void closeIfFailing(ManagedChannel channel, ConnectivityState state) {
    if (state == TRANSIENT_FAILURE) {
      channel.shutdownNow();
    } else if (state != READY && state != SHUTDOWN) {
      channel.notifyWhenStateChanged(state, () -> closeIfFailing(channel, state(channel)));
    }
  }

  /**
   * Returns an established connection to a server, which the caller must close or give back; null
   * if there is none.
   *
   * @throws java.io.UncheckedIOException if a TLS file cannot be loaded
   */
  @Nullable Standby take(Endpoint server, long now) {
    close(each -> each.server.equals(server) && !isUsable(each));
    Standby found = idle.remove(server);
    if (found != null && found.usedNanos == null) {
      found.usedNanos = now;
    }
    return found;
  }

  /** Takes back a connection that has no call. Returns false if the caller must close it. */
  boolean giveBack(Standby taken, long now) {
    return taken.usedNanos != null
        && now - taken.usedNanos < REUSE_NANOS
        && servers.contains(taken.server)
        && idle.putIfAbsent(taken.server, taken) == null;
  }

  private boolean isUsable(Standby standby) {
    return state(standby.channel) == READY && standby.context.equals(tlsContext.get());
  }

  private static ConnectivityState state(ManagedChannel channel) {
    return channel.getState(/* requestConnection= */ false);
  }

  private void close(Predicate<Standby> test) {
    for (Standby each : idle.values().stream().filter(test).toList()) {
      idle.remove(each.server);
      each.channel.shutdownNow();
    }
  }
}
