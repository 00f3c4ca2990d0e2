package io.ratiskv.testkit;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Repeatedly breaks the connections between the servers for a short time. */
@Slow
@ExtendWith(KvClusterExtension.class)
class BrokenConnectionTest {
  private static final int BREAKS = 30;

  /** The leader needs its only follower's acknowledgement, and Ratis does not request it again. */
  @Test
  void aWriteIsCommittedAlthoughItsAcknowledgementWasLost(TestCluster cluster, KvClient kv)
      throws Exception {
    kv.put("k", "");
    String leader = cluster.leader();
    String dead =
        cluster.servers().stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
    cluster.kill(dead);
    for (int i = 0; i < BREAKS; i++) {
      long start = System.nanoTime();
      kv.put("k", "");
      long writeMicros = NANOSECONDS.toMicros(System.nanoTime() - start);
      CompletableFuture<?> write = kv.async().append("k", "x");
      // The connection breaks a little later each time, so sometimes between the entry and its
      // acknowledgement, however fast the machine is.
      await(write, writeMicros * i / BREAKS);
      cluster.partition(leader);
      await(write, 20_000);
      cluster.heal();
      write.get(10, SECONDS);
    }
    cluster.restart(dead);
  }

  private static void await(CompletableFuture<?> write, long timeoutMicros) throws Exception {
    try {
      write.get(timeoutMicros, MICROSECONDS);
    } catch (TimeoutException e) {
      // The write is still in flight, so the caller continues with the fault.
    }
  }
}
