package io.ratiskv.server.admin;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.server.monitor.DiskUsage;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.statemachine.database.DiskSpace;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.TaskThread;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Derives the {@code max-data} that is in effect from the members. Any server may become the
 * leader, so each asks all others. The limit is never more than the {@link MemberHeaps} can hold.
 *
 * <p>Once all members use the rocksdb engine, the default follows from the smallest disk, and is
 * kept in a file. While a member does not respond, that default cannot rise, and falls only to what
 * another member has learned. Thread-safe.
 */
public final class DefaultDataLimit implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DefaultDataLimit.class);
  private static final long UNKNOWN = -1;

  /** The members are asked every second until all have responded, and then this often. */
  private static final int SETTLED_PERIOD_SECONDS = 5;

  /** The members are also asked every second at first, because they often start together. */
  private static final int STARTING_SECONDS = 10;

  private final ServiceLimits limits;
  private final Path file;
  private final Supplier<DiskUsage.Sizes> disk;
  private final LongSupplier setAsideBytes;
  private final Supplier<Map<String, Optional<BootstrapState>>> others;
  private final LongConsumer listener;
  private final boolean isDerived;
  private final TaskThread polling = new TaskThread("kv-data-limit");

  /** How much data this server can hold; 0 with the memory engine. */
  private volatile long ownBytes;

  /** The least {@link #ownBytes} of all members, or {@link #UNKNOWN}. */
  private volatile long clusterBytes = UNKNOWN;

  /** Guarded by this, as are the next two fields. */
  private final MemberHeaps heaps;

  /** The content of the file. */
  private String saved = "";

  private boolean isClosed;

  /** Used only by the polling thread. */
  private long seconds;

  /**
   * Reads the file, and reports the limit in it.
   *
   * @param isRestored whether the cluster comes from a restore or a fork. Some of its members may
   *     never start, so the limit begins at this server's own, and falls as others respond
   * @param setAsideBytes measures the data from before a rejoin. Its space counts as available, or
   *     a rejoin would lower the limit below the data that the cluster already has
   * @param others asks the other members, and returns their states by id. The state of one that
   *     does not respond is empty. May block for seconds
   * @param listener receives the limit that is in effect, in bytes
   */
  public DefaultDataLimit(
      ServiceLimits limits,
      Path file,
      boolean isRestored,
      Supplier<DiskUsage.Sizes> disk,
      LongSupplier setAsideBytes,
      Supplier<Map<String, Optional<BootstrapState>>> others,
      LongConsumer listener) {
    this.limits = limits;
    this.file = file;
    this.disk = disk;
    this.setAsideBytes = setAsideBytes;
    this.others = others;
    this.listener = listener;
    boolean isOnDisk = disk.get().engine().engine() == StorageConfig.Engine.ROCKSDB;
    this.isDerived = isOnDisk && limits.isDataDefault();
    // An embedded member's default is less than its heap can hold, to leave room for the
    // application.
    long onHeap = limits.isDataDefault() ? limits.dataBytes() : limits.heapDataBytes();
    this.heaps = new MemberHeaps(isOnDisk ? 0 : onHeap);
    if (isDerived) {
      load();
      measure();
      if (isRestored && clusterBytes == UNKNOWN) {
        clusterBytes = ownBytes;
      }
    } else {
      ownBytes = isOnDisk ? limits.dataBytes() : 0;
    }
    report();
  }

  private synchronized void report() {
    listener.accept(heaps.lower(Math.max(clusterBytes, limits.dataBytes())));
  }

  private synchronized void load() {
    try {
      saved = Files.readString(file, US_ASCII);
      if (saved.matches("\\d{1,18} (-1|\\d{1,18})\n")) {
        String[] numbers = saved.strip().split(" ", -1);
        ownBytes = Long.parseLong(numbers[0]);
        clusterBytes = Long.parseLong(numbers[1]);
      }
    } catch (NoSuchFileException e) {
      LOG.debug("the default of max-data was never derived", e);
    } catch (IOException e) {
      LOG.warn("cannot read {}; deriving the default of max-data again: {}", file, e.toString());
    }
  }

  /** Follows the disk only if it has shrunk or has much more space, so that the limit is steady. */
  private void measure() {
    DiskUsage.Sizes sizes = disk.get();
    long used = sizes.log() + sizes.engine().diskBytes() + setAsideBytes.getAsLong();
    long now = DiskSpace.maxDataBytes(sizes.free() + used);
    boolean hasShrunk = sizes.capacity() > 0 && ownBytes > DiskSpace.maxDataBytes(sizes.capacity());
    if (hasShrunk || now > ownBytes + ownBytes / 4) {
      ownBytes = now >> 20 << 20;
    }
  }

  /** Starts asking the other members. */
  public void start() {
    var _ = polling.scheduleWithFixedDelay(this::poll, 0, 1, TimeUnit.SECONDS);
  }

  private void poll() {
    if (seconds++ % SETTLED_PERIOD_SECONDS == 0
        || seconds < STARTING_SECONDS
        || (isDerived && clusterBytes == UNKNOWN)) {
      update();
    }
  }

  void update() {
    Map<String, Optional<BootstrapState>> replies = others.get();
    if (isDerived) {
      deriveFromDisks(replies.values());
    }
    synchronized (this) {
      heaps.update(replies);
      report();
    }
  }

  private void deriveFromDisks(Collection<Optional<BootstrapState>> replies) {
    measure();
    long least = ownBytes;
    long learned = clusterBytes == UNKNOWN ? Long.MAX_VALUE : clusterBytes;
    for (BootstrapState other : replies.stream().flatMap(Optional::stream).toList()) {
      least = Math.min(least, other.getOwnDataLimit());
      learned =
          other.hasClusterDataLimit() ? Math.min(learned, other.getClusterDataLimit()) : learned;
    }
    if (replies.stream().allMatch(Optional::isPresent)) {
      set(least);
    } else {
      set(learned == Long.MAX_VALUE && least > 0 ? UNKNOWN : Math.min(least, learned));
    }
  }

  private synchronized void set(long bytes) {
    if (isClosed) {
      return;
    }
    long inEffect = Math.max(bytes, limits.dataBytes());
    if (inEffect != Math.max(clusterBytes, limits.dataBytes())) {
      LOG.info(
          "max-data is now {} MiB, derived from {}",
          inEffect >> 20,
          bytes > limits.dataBytes() ? "the smallest disk of the members" : "the heap");
    }
    clusterBytes = bytes;
    String content = ownBytes + " " + bytes + "\n";
    if (!content.equals(saved)) {
      try {
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
        DurableFiles.replace(file, temporary, content.getBytes(US_ASCII));
        saved = content;
      } catch (IOException e) {
        LOG.debug("cannot write {}; the next update retries", file, e);
      }
    }
  }

  /** Adds what the other members need to know to this server's bootstrap state. Never blocks. */
  public BootstrapState addTo(BootstrapState state) {
    BootstrapState.Builder added =
        state.toBuilder().setOwnDataLimit(ownBytes).setHeapDataLimit(heaps.ownBytes());
    long cluster = clusterBytes;
    return (cluster == UNKNOWN ? added : added.setClusterDataLimit(cluster)).build();
  }

  /** Stops asking. The file is not written afterwards. */
  @Override
  public synchronized void close() {
    isClosed = true;
    polling.shutdownNow();
  }
}
