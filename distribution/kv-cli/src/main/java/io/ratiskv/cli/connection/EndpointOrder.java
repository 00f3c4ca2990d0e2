package io.ratiskv.cli.connection;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.client.KvException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Tries a call that any server can serve on one endpoint after another.
 *
 * <p>A hung server would take the call's whole timeout, which is minutes, and it looks like a slow
 * one. So a server that fails a shorter probe moves to the end of the order, where it gets that
 * timeout if no other server can serve the call.
 *
 * @param probe throws a {@link KvException} if an endpoint does not respond soon
 */
record EndpointOrder(Collection<String> endpoints, Consumer<String> probe) {
  /**
   * Returns the result of the first call that succeeds.
   *
   * @param notes receives the reason for each endpoint that is passed over
   * @throws KvException the failure of the last endpoint
   */
  <R> R call(Function<String, R> request, Consumer<String> notes) {
    Deque<String> rest = new ArrayDeque<>(endpoints);
    Set<String> probed = new HashSet<>();
    while (true) {
      String endpoint = rest.remove();
      try {
        if (!rest.isEmpty() && probed.add(endpoint)) {
          probeOrPostpone(endpoint, rest);
        }
        return request.apply(endpoint);
      } catch (KvException e) {
        if (rest.isEmpty()) {
          throw e;
        }
        notes.accept(CommandException.reason(e) + "; trying " + rest.element());
      }
    }
  }

  private void probeOrPostpone(String endpoint, Deque<String> rest) {
    try {
      probe.accept(endpoint);
    } catch (KvException e) {
      rest.add(endpoint);
      throw e;
    }
  }
}
