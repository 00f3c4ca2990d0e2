package io.ratiskv.it.chaos;

import io.ratiskv.client.LabNetwork;
import io.ratiskv.it.KvCluster;
import java.time.Duration;
import java.util.Random;

/**
 * Drops the replies to applied writes, then snapshots and kills all servers. After the restart, the
 * clients retry those writes, which the servers know only from their snapshots.
 */
final class LostAnswers implements Fault {
  /** The number of batches to wait for, so that about as many clients will retry. */
  private static final int ENOUGH = 6;

  /**
   * Bounds each wait: clients may still be recovering from the previous fault, and can't reconnect
   * while all responses are dropped.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final JvmCluster target;
  private final KvCluster cluster;
  private final LabNetwork clients;
  private long before;
  private boolean down;

  LostAnswers(JvmCluster target, LabNetwork clients) {
    this.target = target;
    this.cluster = target.cluster();
    this.clients = clients;
  }

  @Override
  public String name() {
    return "lost-answers-and-restart";
  }

  @Override
  public String strike(Random random) {
    long heard = clients.heardWrites();
    Pause.until(TIMEOUT, () -> clients.heardWrites() - heard >= ENOUGH);
    before = clients.unheardWrites();
    clients.setDeaf(true);
    Pause.until(TIMEOUT, () -> unheard() > 0);
    // A long wait for more would let the sessions expire, and their replies with them.
    Pause.until(Duration.ofSeconds(1), () -> unheard() >= ENOUGH);
    // Followers learn the commit index slightly later, with the next message.
    long committed = cluster.ids().stream().mapToLong(this::committed).max().orElse(0);
    Pause.until(TIMEOUT, () -> cluster.ids().stream().allMatch(id -> applied(id) >= committed));
    down = true;
    cluster.ids().forEach(cluster::snapshot);
    cluster.ids().forEach(cluster::kill);
    return "all";
  }

  private long committed(String id) {
    return cluster.division(id).getRaftLog().getLastCommittedIndex();
  }

  private long applied(String id) {
    return cluster.division(id).getInfo().getLastAppliedIndex();
  }

  private long unheard() {
    return clients.unheardWrites() - before;
  }

  @Override
  public boolean heal() throws Exception {
    boolean effective = down && unheard() > 0;
    if (down) {
      for (String id : cluster.ids()) {
        target.restart(id);
      }
    }
    down = false;
    clients.setDeaf(false);
    return effective;
  }
}
