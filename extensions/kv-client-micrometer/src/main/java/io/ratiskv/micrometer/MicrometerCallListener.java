package io.ratiskv.micrometer;

import static java.util.Objects.requireNonNull;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.ratiskv.client.CallListener;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the calls of a client with timers named {@value #NAME}, tagged with the call's {@code
 * kind} and {@code end}. Whole calls of {@link io.ratiskv.client.KvClient#read} have the timers
 * {@code ratiskv.client.reads}, tagged with {@code end}. The counter {@code
 * ratiskv.client.conflicts} counts {@linkplain #conflicted conflicts}. Pass it to {@link
 * io.ratiskv.client.KvClientBuilder#callListener}. Thread-safe; several clients can share one
 * instance.
 */
public final class MicrometerCallListener implements CallListener {
  /** The name of the timers. */
  public static final String NAME = "ratiskv.client.calls";

  private final Map<Kind, Map<End, Timer>> timers = new EnumMap<>(Kind.class);
  private final Map<End, Timer> reads = new EnumMap<>(End.class);
  private final Counter conflicts;

  /**
   * Registers all meters, so that each exists before its first call.
   *
   * @param tags further tags, as alternating keys and values; for example, the name of the client
   */
  public MicrometerCallListener(MeterRegistry registry, String... tags) {
    requireNonNull(registry, "registry");
    conflicts =
        Counter.builder("ratiskv.client.conflicts")
            .description("Attempts of transactions and map updates that ended in a conflict")
            .tags(tags)
            .register(registry);
    for (Kind kind : Kind.values()) {
      Map<End, Timer> ends = new EnumMap<>(End.class);
      for (End end : End.values()) {
        ends.put(
            end,
            Timer.builder(NAME)
                .description("Client calls, by kind and result")
                .tags(tags)
                .tag("kind", kind.name().toLowerCase(Locale.ROOT))
                .tag("end", end.name().toLowerCase(Locale.ROOT))
                .register(registry));
      }
      timers.put(kind, ends);
    }
    for (End end : End.values()) {
      reads.put(
          end,
          Timer.builder("ratiskv.client.reads")
              .description("Functions on a read view, by result")
              .tags(tags)
              .tag("end", end.name().toLowerCase(Locale.ROOT))
              .register(registry));
    }
  }

  @Override
  public void conflicted() {
    conflicts.increment();
  }

  @Override
  public void readEnded(End end, long nanos) {
    requireNonNull(reads.get(end)).record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void ended(Kind kind, End end, long nanos) {
    requireNonNull(requireNonNull(timers.get(kind)).get(end)).record(nanos, TimeUnit.NANOSECONDS);
  }
}
