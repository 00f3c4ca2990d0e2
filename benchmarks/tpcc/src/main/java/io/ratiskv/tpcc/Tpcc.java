package io.ratiskv.tpcc;

import io.ratiskv.client.KvClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Loads the data, runs the terminals and the consistency checks, and prints the results. */
@Command(name = "tpcc", showDefaultValues = true, description = "Replaces all keys under tpcc/.")
public final class Tpcc implements Callable<Integer> {
  @Option(names = "--endpoints", required = true)
  String endpoints = "";

  @Option(names = "--warehouses")
  int warehouses = 5;

  @Option(names = "--terminals")
  int terminals = 50;

  @Option(names = "--clients")
  int clients = 5;

  @Option(names = "--warm-up")
  int warmUpSeconds = 60;

  @Option(names = "--seconds")
  int seconds = 60;

  @Option(names = "--check-every")
  int checkSeconds = 10;

  @Option(names = "--batched")
  boolean batched;

  public static void main(String[] arguments) {
    System.exit(new CommandLine(new Tpcc()).execute(arguments));
  }

  private KvClient connect() {
    return KvClient.builder().endpoints(endpoints.split(",", -1)).build();
  }

  @Override
  public Integer call() throws InterruptedException, ExecutionException {
    List<KvClient> connections = Stream.generate(this::connect).limit(clients).toList();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      KvClient patient = connections.get(0).withTimeout(Duration.ofMinutes(2));
      Schema db = new Schema(patient);
      new Population(patient, db).load(warehouses);
      System.out.printf(
          "%d terminals, %d clients, %d warehouses%s%n",
          terminals, clients, warehouses, batched ? ", batched" : "");

      Results results = new Results();
      Transactions work = new Transactions(db, batched);
      List<Future<?>> tasks = new ArrayList<>();
      for (int i = 0; i < terminals; i++) {
        KvClient kv = connections.get(i * clients / terminals);
        tasks.add(threads.submit(new Terminal(i, warehouses, kv, work, results)));
      }
      CountDownLatch stopped = new CountDownLatch(1);
      if (checkSeconds > 0) {
        tasks.add(
            threads.submit(() -> {
              while (!stopped.await(checkSeconds, TimeUnit.SECONDS)) {
                check(patient, db, "under load");
              }
              return true;
            }));
      }
      TimeUnit.SECONDS.sleep(warmUpSeconds);
      results.printAndReset("Warm-up");
      TimeUnit.SECONDS.sleep(seconds);
      results.stop();
      stopped.countDown();
      for (Future<?> task : tasks) {
        task.get();
      }
      results.printAndReset("Measured");
      check(patient, db, "at the end");
      return 0;
    } finally {
      threads.shutdownNow();
      connections.forEach(KvClient::close);
    }
  }

  private void check(KvClient kv, Schema db, String when) {
    long start = System.nanoTime();
    long rows = kv.read(view -> Consistency.check(db, view));
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
    System.out.printf("Consistent %s: %d rows in %d ms%n", when, rows, millis);
  }
}
