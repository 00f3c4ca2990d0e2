package io.ratiskv.cli.connection;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.KvException;
import io.ratiskv.client.UnavailableException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tries a call that any server can serve on one endpoint after another.
 *
 * <p>A hung server would take the call's whole timeout, which is minutes, and it looks like a slow
 * one. So all servers get a probe at the same time, and those that fail it are passed over. The
 * first server whose probe timed out gets the call last, if no other server can serve it.
 *
 * @param probe throws a {@link KvException} if an endpoint does not respond soon; thread-safe
 * @param callWaitsLonger whether the call has a longer timeout than the probe
 */
record EndpointOrder(
    Collection<String> endpoints, Consumer<String> probe, boolean callWaitsLonger) {
  /**
   * Returns the result of the first call that succeeds.
   *
   * @param notes receives the reason for each endpoint that is passed over
   * @throws KvException the failure of the last endpoint
   */
  <R> R call(Function<String, R> request, Consumer<String> notes) {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      Map<String, Future<?>> probes = new HashMap<>();
      if (endpoints.size() > 1) {
        endpoints.forEach(each -> probes.put(each, threads.submit(() -> probe.accept(each))));
      }
      return call(probes, request, notes);
    } finally {
      threads.shutdownNow();
    }
  }

  private <R> R call(
      Map<String, Future<?>> probes, Function<String, R> request, Consumer<String> notes) {
    Deque<String> rest = new ArrayDeque<>(endpoints);
    boolean mayPostpone = callWaitsLonger;
    while (true) {
      String endpoint = rest.remove();
      Future<?> probed = probes.remove(endpoint);
      KvException failure = probed == null ? null : awaitFailure(probed);
      if (failure == null) {
        try {
          return request.apply(endpoint);
        } catch (KvException e) {
          failure = e;
        }
      } else if (mayPostpone && failure instanceof DeadlineExceededException) {
        mayPostpone = false;
        rest.add(endpoint);
      }
      if (rest.isEmpty()) {
        throw failure;
      }
      notes.accept(CommandException.reason(failure) + "; trying " + rest.element());
    }
  }

  /** Returns why a server has not responded. Other failures need not apply to the call. */
  private static @Nullable KvException awaitFailure(Future<?> probed) {
    try {
      probed.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof KvException failure
          && (failure instanceof UnavailableException
              || failure instanceof DeadlineExceededException)) {
        return failure;
      }
    } catch (InterruptedException e) {
      // The call then fails at once.
      Thread.currentThread().interrupt();
    }
    return null;
  }
}
