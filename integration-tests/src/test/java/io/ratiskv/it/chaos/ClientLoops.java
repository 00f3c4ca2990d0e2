package io.ratiskv.it.chaos;

import io.ratiskv.it.Eventually;
import io.ratiskv.testing.ThreadKind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;

/** Runs a loop of blocking calls for each client of a workload, on a random kind of thread. */
final class ClientLoops {
  /** A loop on the common pool would occupy a worker that {@link ChaosLoad} needs. */
  private static final List<ThreadKind> KINDS =
      List.of(ThreadKind.PLATFORM, ThreadKind.VIRTUAL, ThreadKind.FULL_POOL);

  private final Map<String, Future<?>> loops = new LinkedHashMap<>();

  /** Starts the loops. Each receives its client's number. */
  void start(String workload, int clients, long seed, BiConsumer<Integer, Random> loop) {
    Random kinds = new Random(seed + workload.hashCode());
    for (int i = 0; i < clients; i++) {
      int client = i;
      ThreadKind kind = KINDS.get(kinds.nextInt(KINDS.size()));
      ThreadKind.Threads threads = kind.open(1);
      Future<?> running =
          threads.start(() -> {
            try (threads) {
              loop.accept(client, new Random(seed + client));
              return client;
            }
          });
      loops.put("%s %d on %s".formatted(workload, client, kind), running);
    }
  }

  /** Waits for the loops, which must have been told to stop. */
  void awaitEnd() throws InterruptedException {
    for (var loop : loops.entrySet()) {
      try {
        loop.getValue().get(Eventually.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        throw new AssertionError("a call of " + loop.getKey() + " never ended", e);
      } catch (ExecutionException e) {
        throw new AssertionError(loop.getKey() + " failed", e);
      }
    }
  }
}
