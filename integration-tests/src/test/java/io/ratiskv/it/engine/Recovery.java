package io.ratiskv.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.engine.ReplayedDisk.Image;
import io.ratiskv.it.process.KvProcesses;
import io.ratiskv.server.config.Member;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * The start of a server from an image of its data directory, while its peers are down.
 *
 * @param what describes the image
 * @param acknowledged how many transactions of the {@link Ledger} the server must have
 */
record Recovery(String what, Image image, Engine engine, int acknowledged) {
  /** Ratis takes a second to close, during which it only waits. */
  private static final int THREADS = 12;

  /** Runs recoveries concurrently, and returns the failure of each one that failed. */
  static Map<Recovery, Throwable> runAll(
      List<Recovery> all, Path directory, List<Member> members, int server)
      throws InterruptedException {
    Map<Recovery, Throwable> failures = new ConcurrentHashMap<>();
    ThreadLocal<Member> ports = ThreadLocal.withInitial(() -> Servers.members(1).get(0));
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      for (Recovery each : all) {
        threads.execute(() -> {
          try {
            each.run(Files.createTempDirectory(directory, null), members, server, ports.get());
          } catch (Throwable e) {
            failures.put(each, e);
          }
        });
      }
      threads.shutdown();
      assertThat(threads.awaitTermination(10, TimeUnit.MINUTES)).isTrue();
    } finally {
      threads.shutdownNow();
    }
    return failures;
  }

  private void run(Path directory, List<Member> members, int server, Member ports)
      throws IOException {
    try (Servers servers = new Servers(directory, members)) {
      image.write(servers.data(server));
      servers.start(
          servers
              .config(server, engine)
              .electionTimeout(Duration.ofSeconds(30))
              .listenClient(ports.client())
              .listenPeer(ports.raft()));
      servers.kill(server);
      // A server that halts on a corruption marks it, so this reports it too.
      Ledger.verify(servers.data(server), acknowledged);
      assertThat(servers.halts).isEmpty();
    } finally {
      KvProcesses.delete(directory);
    }
  }

  @Override
  public String toString() {
    return what + ", then a start on " + engine;
  }
}
