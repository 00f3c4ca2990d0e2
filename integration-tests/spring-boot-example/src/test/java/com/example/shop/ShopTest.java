package com.example.shop;

import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.CookieManager;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** Runs three instances of the shop, with customers who fail over from one to another. */
@Slow
class ShopTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private static final List<String> PRODUCTS = List.of("apple", "pear");

  /** Each instance has an HTTP port, a client port and a peer port. */
  private static final int KINDS_OF_PORTS = 3;

  @TempDir private Path folder;
  private final int[] ports = freePorts(3 * KINDS_OF_PORTS);
  private final Process[] instances = new Process[3];
  private volatile boolean isOpen = true;

  /** A customer's invoice numbers, and the products that are missing from their cart. */
  private record Customer(List<Long> invoices, List<String> missing) {}

  @Test
  void theInstancesLoseTheirDataInTurnAndNothingIsLostOrDoneTwice() throws Exception {
    for (int i = 0; i < instances.length; i++) {
      start(i);
    }
    for (int i = 0; i < instances.length; i++) {
      awaitReady(i);
    }
    for (String product : PRODUCTS) {
      request(HttpClient.newHttpClient(), "GET", "/prices/" + product);
    }
    ExecutorService threads = Executors.newFixedThreadPool(2);
    List<Future<Customer>> customers =
        Stream.of("anna", "ben").map(name -> threads.submit(() -> buy(name))).toList();
    for (int i = 0; i < instances.length; i++) {
      instances[i].destroyForcibly().waitFor();
      assertThat(FileSystemUtils.deleteRecursively(folder.resolve("n" + i))).isTrue();
      start(i);
      awaitReady(i);
    }
    isOpen = false;
    threads.shutdown();

    List<Long> invoices = new ArrayList<>();
    for (Future<Customer> customer : customers) {
      assertThat(customer.get().missing).isEmpty();
      invoices.addAll(customer.get().invoices);
    }
    assertThat(invoices)
        .hasSizeGreaterThan(50)
        .containsExactlyInAnyOrderElementsOf(
            LongStream.rangeClosed(1, invoices.size()).boxed().toList());
    try (KvClient kv = KvClient.builder().endpoints(endpoint(0), endpoint(1)).build()) {
      await().atMost(LIMIT).until(() -> kv.count(KeyRange.prefix("to-send/")) == 0);
      assertThat(values(kv, "sent/")).hasSize(invoices.size()).containsOnly("1");
      assertThat(values(kv, "asked/")).containsExactly("1", "1");
    }
  }

  private static List<String> values(KvClient kv, String prefix) {
    try (Stream<Entry> entries = kv.scan(KeyRange.prefix(prefix))) {
      return entries.map(Entry::valueAsString).toList();
    }
  }

  private Customer buy(String name) throws InterruptedException {
    HttpClient browser = HttpClient.newBuilder().cookieHandler(new CookieManager()).build();
    List<Long> invoices = new ArrayList<>();
    List<String> bought = new ArrayList<>();
    String cart = "";
    while (isOpen) {
      String product = name + bought.size();
      cart = request(browser, "POST", "/cart/" + product);
      bought.add("\"" + product + "\"");
      request(browser, "GET", "/prices/" + PRODUCTS.get(bought.size() % PRODUCTS.size()));
      invoices.add(Long.valueOf(request(browser, "POST", "/orders/" + product)));
    }
    return new Customer(invoices, bought.stream().filter(not(cart::contains)).toList());
  }

  /** Sends the request to a random instance, then to the others in turn until one returns 200. */
  private String request(HttpClient browser, String method, String path)
      throws InterruptedException {
    long end = System.nanoTime() + LIMIT.toNanos();
    String last = "";
    for (int i = ThreadLocalRandom.current().nextInt(instances.length);
        System.nanoTime() < end;
        i++) {
      URI uri = URI.create("http://127.0.0.1:" + ports[i % instances.length] + path);
      HttpRequest request =
          HttpRequest.newBuilder(uri)
              .method(method, HttpRequest.BodyPublishers.noBody())
              .timeout(Duration.ofSeconds(20))
              .build();
      try {
        HttpResponse<String> answer = browser.send(request, HttpResponse.BodyHandlers.ofString());
        if (answer.statusCode() == 200) {
          return answer.body();
        }
        last = answer.statusCode() + " " + answer.body();
      } catch (IOException e) {
        last = e.toString();
      }
    }
    throw new IllegalStateException(method + " " + path + ": " + last);
  }

  private String endpoint(int instance) {
    return "127.0.0.1:" + ports[instances.length + instance];
  }

  private void start(int instance) throws IOException {
    String members =
        IntStream.range(0, instances.length)
            .mapToObj(
                i -> "n" + i + "=" + endpoint(i) + "/127.0.0.1:" + ports[2 * instances.length + i])
            .collect(joining(","));
    instances[instance] =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Shop.class.getName(),
                "--server.port=" + ports[instance],
                "--ratiskv.member.id=n" + instance,
                "--ratiskv.member.members=" + members,
                "--ratiskv.member.data=" + folder.resolve("n" + instance))
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(Path.of("target", "n" + instance + ".log").toFile()))
            .start();
  }

  private void awaitReady(int instance) {
    try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(1))) {
      await()
          .atMost(LIMIT)
          .ignoreExceptions()
          .until(() -> admin.status(endpoint(instance)).ready());
    }
  }

  @AfterEach
  void stop() {
    isOpen = false;
    for (Process instance : instances) {
      if (instance != null) {
        instance.destroyForcibly();
      }
    }
  }

  private static int[] freePorts(int count) {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        sockets.add(new ServerSocket(0));
      }
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
    return sockets.stream().mapToInt(ServerSocket::getLocalPort).toArray();
  }
}
