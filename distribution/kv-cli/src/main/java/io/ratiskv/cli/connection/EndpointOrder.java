package io.ratiskv.cli.connection;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tls;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tries a call that any server can serve on one endpoint after another.
 *
 * <p>A hung server would take the call's whole timeout, which is minutes, and it looks like a slow
 * one. So a server that does not report its status moves to the end of the order, where it gets that
 * timeout if no other server can serve the call.
 *
 * @param timeout the timeout of the call
 * @param patience how long a server may take to report its status, and still keep its place
 */
record EndpointOrder(
    Collection<String> endpoints, Duration timeout, @Nullable Tls tls, Duration patience) {
  EndpointOrder(Collection<String> endpoints, Duration timeout, @Nullable Tls tls) {
    this(endpoints, timeout, tls, Duration.ofSeconds(20));
  }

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
          probe(endpoint, rest);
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

  /** Asks for the status. If that fails, adds the endpoint to the end of the order, and throws. */
  private void probe(String endpoint, Deque<String> rest) {
    try (KvAdmin admin = KvAdmin.withTimeout(Collections.min(List.of(timeout, patience)), tls)) {
      var unused = admin.status(endpoint);
    } catch (KvException e) {
      rest.add(endpoint);
      throw e;
    }
  }
}
