package io.ratiskv.cli.connection;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tls;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tries a call that any server can serve on one endpoint after another.
 *
 * <p>A hung server would take the call's whole timeout, which is minutes, and it looks like a slow
 * one. So a server that stays silent for a while moves to the end of the order, where it gets that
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
      if (!rest.isEmpty() && probed.add(endpoint) && isSilent(endpoint)) {
        notes.accept(
            "%s has not responded for %d s; trying %s"
                .formatted(endpoint, patience.toSeconds(), rest.element()));
        rest.add(endpoint);
        continue;
      }
      try {
        return request.apply(endpoint);
      } catch (KvException e) {
        if (rest.isEmpty()) {
          throw e;
        }
        notes.accept(CommandException.reason(e) + "; trying " + rest.element());
      }
    }
  }

  private boolean isSilent(String endpoint) {
    if (timeout.compareTo(patience) <= 0) {
      return false;
    }
    long startNanos = System.nanoTime();
    try (KvAdmin probe = KvAdmin.withTimeout(patience, tls)) {
      var unused = probe.status(endpoint);
      return false;
    } catch (KvException e) {
      // The call itself reports any quicker failure.
      return System.nanoTime() - startNanos >= patience.toNanos();
    }
  }
}
