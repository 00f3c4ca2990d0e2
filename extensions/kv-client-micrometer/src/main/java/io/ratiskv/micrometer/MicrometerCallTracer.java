package io.ratiskv.micrometer;

import static java.util.Objects.requireNonNull;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.ratiskv.client.CallListener.End;
import io.ratiskv.client.CallListener.Kind;
import io.ratiskv.client.CallTracer;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Makes the calls of a client children of the caller's current observation, and so spans of its
 * trace. Calls without a current observation, such as lease renewals, start no trace. Pass it to
 * {@link io.ratiskv.client.KvClientBuilder#callTracer}. Thread-safe.
 *
 * <p>The observations are named {@value #NAME}, and carry only the call's {@code kind} and {@code
 * end}: no key, no value, and no exception, whose message could contain a key.
 */
public final class MicrometerCallTracer implements CallTracer {
  /** The name of the observations. */
  public static final String NAME = "ratiskv.client.observed";

  private final ObservationRegistry registry;

  /** Creates a tracer, which several clients can share. */
  public MicrometerCallTracer(ObservationRegistry registry) {
    this.registry = requireNonNull(registry, "registry");
  }

  @Override
  public @Nullable Span start(Kind kind) {
    Observation call = startChild(label(kind));
    return call == null ? null : end -> stop(call, end);
  }

  @Override
  public @Nullable Span startTransact() {
    Observation call = startChild("transact");
    if (call == null) {
      return null;
    }
    Observation.Scope scope = call.openScope();
    return end -> {
      scope.close();
      stop(call, end);
    };
  }

  private @Nullable Observation startChild(String kind) {
    Observation parent = registry.getCurrentObservation();
    if (parent == null || parent.isNoop()) {
      return null;
    }
    return Observation.createNotStarted(NAME, registry)
        .parentObservation(parent)
        .contextualName("ratiskv " + kind)
        .lowCardinalityKeyValue("kind", kind)
        .start();
  }

  private static void stop(Observation call, End end) {
    call.lowCardinalityKeyValue("end", label(end)).stop();
  }

  private static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
