package io.ratiskv.ycsb;

import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Compares the throughput of blocking and asynchronous calls through one client. */
@Command(name = "run.sh threads", mixinStandardHelpOptions = true, showDefaultValues = true)
final class CallStyles implements Callable<Integer> {
  private static final List<String> KEYS =
      IntStream.range(0, 10_000).mapToObj(i -> "key/" + i).toList();
  private static final byte[] VALUE = new byte[128];

  private final Map<String, ExecutorService> pools = new LinkedHashMap<>();

  @Mixin private Turns turns = new Turns();

  @Option(names = "--endpoints", required = true, split = ",", hidden = true)
  private String[] endpoints = {};

  @Option(names = "--concurrency", split = ",", description = "The numbers of calls in flight.")
  private int[] concurrency = {8, 64, 512};

  public static void main(String[] args) {
    System.exit(new CommandLine(new CallStyles()).execute(args));
  }

  @Override
  public Integer call() throws Exception {
    pools.put("Platform threads", Executors.newCachedThreadPool());
    pools.put("Virtual threads", Executors.newVirtualThreadPerTaskExecutor());
    try (KvClient kv = KvClient.builder().endpoints(endpoints).build()) {
      var puts = KEYS.stream().map(key -> kv.async().put(key, VALUE)).toList();
      puts.forEach(CompletableFuture::join);
      add("puts", () -> kv.put(anyKey(), VALUE), () -> kv.async().put(anyKey(), VALUE));
      add(
          "gets",
          () -> check(kv.get(anyKey())),
          () -> kv.async().get(anyKey()).thenAccept(CallStyles::check));
      turns.run();
    }
    List<String> styles = new ArrayList<>(List.of("Asynchronous"));
    styles.addAll(pools.keySet());
    turns.print("Concurrent calls", styles);
    return 0;
  }

  private void add(String name, Runnable blocking, Supplier<CompletableFuture<?>> asynchronous) {
    for (int callers : concurrency) {
      Turns.checkAtLeast("--concurrency", callers, 1);
      List<Load> loads = new ArrayList<>(List.of(Load.asynchronous(callers, asynchronous)));
      pools.values().forEach(pool -> loads.add(Load.blocking(pool, callers, blocking)));
      turns.add(callers + " " + name, loads);
    }
  }

  private static String anyKey() {
    return KEYS.get(ThreadLocalRandom.current().nextInt(KEYS.size()));
  }

  private static void check(GetResult result) {
    if (!result.found() || result.value().length != VALUE.length) {
      throw new IllegalStateException("a get has a wrong result: " + result);
    }
  }
}
