package io.ratiskv.ycsb;

import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Callers in a closed loop: each starts its next call when the previous one has completed. */
interface Load {
  /**
   * Makes calls while a condition holds, and returns their number once all have completed.
   *
   * @param continues tested before each call, on any thread
   * @throws ExecutionException if a call has failed
   */
  long run(BooleanSupplier continues) throws ExecutionException, InterruptedException;

  /** Returns a load with one thread for each caller. */
  static Load blocking(ExecutorService threads, int callers, Runnable call) {
    return continues -> {
      Callable<Long> caller =
          () -> {
            long calls = 0;
            for (; continues.getAsBoolean(); calls++) {
              call.run();
            }
            return calls;
          };
      return sum(threads.invokeAll(Collections.nCopies(callers, caller)));
    };
  }

  /** Returns a load in which the callback of each call starts the next one. */
  static Load asynchronous(int callers, Supplier<CompletableFuture<?>> call) {
    return continues -> {
      var totals = Stream.generate(CompletableFuture<Long>::new).limit(callers).toList();
      totals.forEach(total -> repeat(call, continues, 0, total));
      return sum(totals);
    };
  }

  private static void repeat(
      Supplier<CompletableFuture<?>> call,
      BooleanSupplier continues,
      long calls,
      CompletableFuture<Long> total) {
    if (continues.getAsBoolean()) {
      var _ =
          call.get()
              .thenRun(() -> repeat(call, continues, calls + 1, total))
              .whenComplete((result, failure) -> {
                if (failure != null) {
                  total.completeExceptionally(failure);
                }
              });
    } else {
      total.complete(calls);
    }
  }

  private static long sum(Iterable<? extends Future<Long>> totals)
      throws ExecutionException, InterruptedException {
    long sum = 0;
    for (Future<Long> total : totals) {
      sum += total.get();
    }
    return sum;
  }
}
