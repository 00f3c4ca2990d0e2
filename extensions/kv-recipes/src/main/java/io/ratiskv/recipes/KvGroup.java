package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.internal.KeyText;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Group membership: the live members of a group, each with data such as its address. A member that
 * crashes or is partitioned disappears after its TTL. A live member rejoins automatically after an
 * outage, or if its key is deleted. Thread-safe.
 *
 * <p>A partitioned process keeps a stale view of the group. Do not use {@link #members} to assign
 * work that must not be done twice; use a {@link KvLock} for that.
 */
public final class KvGroup implements AutoCloseable {
  private static final ClientLog LOG = ClientLog.of(KvGroup.class);

  private final KvClient kv;
  private final String name;
  private final String prefix;
  private final String key;
  private final Duration ttl;
  private final Mirror mirror;
  private final LeasedKeys leased;
  private final BackgroundTask task;
  private final List<Runnable> actions = new CopyOnWriteArrayList<>();

  /**
   * The number of changes that the actions have not seen. The thread that raises it from 0
   * schedules the actions.
   */
  private final AtomicInteger pendingChanges = new AtomicInteger();

  private volatile String data;

  /** Completed after the group or the data has changed. */
  private volatile CompletableFuture<Void> changed = new CompletableFuture<>();

  /** Completed after {@link #setData}. */
  private volatile CompletableFuture<Void> dataSet = new CompletableFuture<>();

  private KvGroup(KvClient kv, String name, String member, String data, Duration ttl) {
    this.kv = Recipes.unchecked(kv);
    this.name = name;
    this.prefix = Recipes.prefix(name);
    this.key = prefix + requireNonNull(member, "member");
    this.data = requireNonNull(data, "data");
    this.ttl = Recipes.ttl(ttl);
    this.leased = new LeasedKeys(kv);
    this.mirror = kv.async().mirror(KeyRange.prefix(prefix));
    this.task =
        new BackgroundTask(
            "membership of " + KeyText.of(member) + " in " + KeyText.of(name),
            this::maintainMembership);
  }

  /**
   * Joins a group. Returns immediately.
   *
   * @param kv closing it ends the membership
   * @param name not empty, without {@code #}, and not the name of another recipe
   * @param member the member's name. If two members have the same, the later replaces the earlier
   * @param data the member's value in {@link #members}; up to 1 MiB, preferably much less
   * @param ttl how long a crashed member stays visible; at least 1 second
   */
  public static KvGroup join(KvClient kv, String name, String member, String data, Duration ttl) {
    KvGroup group = new KvGroup(requireNonNull(kv, "kv"), name, member, data, ttl);
    group.mirror.onChange(group::groupChanged, Runnable::run);
    group.task.start();
    return group;
  }

  /**
   * Returns the data of all members by name, as of a moment ago. This member is included once it
   * has joined. The first call waits for the state of the group.
   *
   * @throws KvException if that state does not arrive in time, or the cluster rejects the request
   */
  public Map<String, String> members() {
    Map<String, String> all = new TreeMap<>();
    for (Entry entry : leased.filter(mirror.entries())) {
      all.put(entry.keyAsString().substring(prefix.length()), entry.valueAsString());
    }
    return all;
  }

  /**
   * Runs an action after the group has changed. Actions run one at a time on the {@linkplain
   * KvClientBuilder#callbackExecutor callback executor}; one run may cover several changes. If an
   * action throws, the exception is logged and the action stays registered.
   */
  public void onChange(Runnable action) {
    actions.add(requireNonNull(action, "action"));
  }

  /** Replaces this member's data. Returns immediately; the write is retried until it succeeds. */
  public void setData(String now) {
    data = requireNonNull(now, "now");
    dataSet.complete(null);
  }

  /**
   * Leaves the group, even on an interrupted thread. If the cluster is unreachable, the member
   * disappears after its TTL.
   */
  @Override
  public void close() {
    task.close(() -> true);
    mirror.close();
  }

  private void groupChanged() {
    changed.complete(null);
    if (!actions.isEmpty() && pendingChanges.getAndIncrement() == 0) {
      kv.async().callbackExecutor().execute(this::runActions);
    }
  }

  private void runActions() {
    int covered = pendingChanges.get();
    while (covered != 0) {
      for (Runnable action : actions) {
        try {
          action.run();
        } catch (Throwable e) {
          LOG.warn("An onChange action of group {} failed", KeyText.of(name), e);
        }
      }
      covered = pendingChanges.addAndGet(-covered);
    }
  }

  /** Joins the group under a new lease, and maintains this member's key until the lease is lost. */
  private void maintainMembership() {
    Lease lease = kv.lease(ttl);
    try {
      while (lease.isHeld() && !task.closed().isDone()) {
        CompletableFuture<Void> next = new CompletableFuture<>();
        dataSet = next;
        repair(lease, kv.put(key, data, lease).version(), next);
      }
    } finally {
      Recipes.close(lease);
    }
  }

  /** Restores the key whenever it is deleted, until there is new data or the lease ends. */
  private void repair(Lease lease, long version, CompletableFuture<Void> newData) {
    long written = version;
    while (lease.isHeld() && !task.closed().isDone() && !newData.isDone()) {
      CompletableFuture<Void> next = new CompletableFuture<>();
      changed = next;
      if (isMissing(written)) {
        // Another member with the same name may have written the key meanwhile; do not overwrite
        // it.
        written = kv.put(key, data, lease, If.absent()).version();
      }
      task.awaitAny(next, newData, lease.lost());
    }
  }

  /** Returns whether the key was deleted after it was written with this version. */
  private boolean isMissing(long written) {
    try {
      // Check the leases now, so that members() rarely needs to call the cluster.
      var _ = leased.filter(mirror.entries());
      return mirror.version() >= written && !mirror.get(key).found();
    } catch (UnavailableException | DeadlineExceededException e) {
      // A member that cannot read its group still belongs to it.
      return false;
    }
  }
}
