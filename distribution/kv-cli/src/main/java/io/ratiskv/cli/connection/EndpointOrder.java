package io.ratiskv.cli.connection;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.protocol.ClusterIdentity;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tries a call that reads a server's local state on one endpoint after another, starting with the
 * server that has applied the most. Equal servers keep the order of their endpoints. A server that
 * has applied less takes the place of one that fails only if it is ready, and so is not left
 * behind.
 *
 * <p>A hung server would take the call's whole timeout, which is minutes, and it looks like a slow
 * one. So all servers get a probe at the same time, and those that fail it are passed over. The
 * first server whose probe timed out gets the call last, if no other server can serve it. A single
 * endpoint gets no probe.
 *
 * @param probe throws a {@link KvException} if an endpoint does not respond soon; thread-safe
 * @param checkCluster receives the cluster of each member before any call, and may throw
 * @param callWaitsLonger whether the call has a longer timeout than the probe
 */
record EndpointOrder(
    Collection<String> endpoints,
    Function<String, State> probe,
    BiConsumer<String, ClusterIdentity> checkCluster,
    boolean callWaitsLonger) {
  /** What a probe has found. The epoch is 0 if the server is no member yet. */
  record State(ClusterIdentity cluster, long appliedIndex, boolean isReady) {
    static State of(ServerStatus status) {
      return new State(
          new ClusterIdentity(status.cluster(), status.epoch()),
          status.raft().appliedIndex(),
          status.ready());
    }
  }

  /** The result of a probe, which has either a state or a failure. */
  private record Probed(String endpoint, @Nullable State state, @Nullable KvException failure) {
    /** Other failures need not apply to the call. */
    boolean isSilent() {
      return failure instanceof UnavailableException
          || failure instanceof DeadlineExceededException;
    }

    long appliedIndex() {
      return state == null ? -1 : state.appliedIndex();
    }

    boolean isBehind(long index) {
      return state != null && !state.isReady() && state.appliedIndex() < index;
    }
  }

  /**
   * Returns the result of the first call that succeeds.
   *
   * @param notes receives the reason for each endpoint that is passed over
   * @throws KvException the last failure
   */
  <R> R call(Function<String, R> request, Consumer<String> notes) {
    if (endpoints.size() == 1) {
      return request.apply(endpoints.iterator().next());
    }
    List<Probed> all = probeAll();
    for (Probed each : all) {
      State state = each.state();
      if (state != null && state.cluster().epoch() != 0) {
        checkCluster.accept(each.endpoint(), state.cluster());
      }
    }
    long most = all.stream().mapToLong(Probed::appliedIndex).max().orElseThrow();
    List<KvException> failures = new ArrayList<>();
    all.stream().filter(Probed::isSilent).map(Probed::failure).forEach(failures::add);
    for (Probed next : order(all, most)) {
      failures.forEach(
          e -> notes.accept(CommandException.reason(e) + "; trying " + next.endpoint()));
      failures.clear();
      try {
        return request.apply(next.endpoint());
      } catch (KvException e) {
        failures.add(e);
      }
    }
    KvException last = failures.removeLast();
    failures.forEach(e -> notes.accept(CommandException.reason(e)));
    for (Probed each : all) {
      if (each.isBehind(most) && each.appliedIndex() > 0) {
        notes.accept(
            "%s has applied only %d of %d log entries; to accept that loss, use --endpoints %1$s"
                .formatted(each.endpoint(), each.appliedIndex(), most));
      }
    }
    throw last;
  }

  private List<Probed> order(List<Probed> all, long most) {
    List<Probed> order = new ArrayList<>(all);
    order.removeIf(each -> each.isSilent() || each.isBehind(most));
    order.sort(Comparator.comparingLong(Probed::appliedIndex).reversed());
    all.stream()
        .filter(each -> callWaitsLonger && each.failure() instanceof DeadlineExceededException)
        .findFirst()
        .ifPresent(order::add);
    return order;
  }

  private List<Probed> probeAll() {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<CompletableFuture<Probed>> probes =
          endpoints.stream()
              .map(each -> CompletableFuture.supplyAsync(() -> probeOne(each), threads))
              .toList();
      return probes.stream().map(CompletableFuture::join).toList();
    }
  }

  private Probed probeOne(String endpoint) {
    try {
      return new Probed(endpoint, probe.apply(endpoint), null);
    } catch (KvException e) {
      return new Probed(endpoint, null, e);
    }
  }
}
