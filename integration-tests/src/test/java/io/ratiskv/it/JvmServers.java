package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Starts, partitions and kills complete servers in this JVM, by their ids. Thread-safe. */
public class JvmServers {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  /** The fatal errors that servers reported, as {@code REASON: id: message}. */
  public final List<String> halts = new CopyOnWriteArrayList<>();

  /** The ids of the servers that are partitioned from all others. Clients still reach them. */
  public final Set<String> isolated = ConcurrentHashMap.newKeySet();

  protected final Map<String, KvServer> running = new ConcurrentHashMap<>();

  /** Returns a member with free ports. */
  protected static Member member(String id) {
    return new Member(id, freeEndpoint(), freeEndpoint());
  }

  protected static Member.Endpoint freeEndpoint() {
    return new Member.Endpoint("127.0.0.1", FreePorts.next());
  }

  /** Starts a server that is down. */
  public final KvServer start(ServerConfig config) throws IOException {
    String id = config.id();
    KvServer server =
        KvServer.start(
            config,
            (reason, message, cause) -> onHalt(id, reason, message, cause),
            sender -> connects(sender, id));
    running.put(id, server);
    return server;
  }

  /** Starts servers concurrently, because each first start waits for the others. */
  public final void startTogether(List<ServerConfig> configs) {
    configs.stream()
        .map(config -> inBackground(() -> start(config)))
        .toList()
        .forEach(start -> assertThat(start).succeedsWithin(START_TIMEOUT));
  }

  interface Start<R> {
    R run() throws IOException;
  }

  static <R> CompletableFuture<R> inBackground(Start<R> start) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return start.run();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        task -> new Thread(task, "start").start());
  }

  /** Decides whether a message between two servers arrives. */
  protected boolean connects(String sender, String receiver) {
    return !isolated.contains(sender) && !isolated.contains(receiver);
  }

  /** Receives a fatal error. The server stays in {@link #running} until it is killed. */
  protected void onHalt(String id, Fatal.Reason reason, String message, Throwable cause) {
    halts.add(reason + ": " + id + ": " + message);
  }

  /** Stops a running server like a crash. */
  public final void kill(String id) throws IOException {
    running.remove(id).kill();
  }

  public final void killAll() throws IOException {
    for (String id : List.copyOf(running.keySet())) {
      kill(id);
    }
  }
}
