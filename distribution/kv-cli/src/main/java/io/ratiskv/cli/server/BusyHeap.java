package io.ratiskv.cli.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Lets the heap grow while the servers are busy.
 *
 * <p>The launcher keeps the heap nearly full, which saves memory but makes a busy G1 mark without
 * end. {@code -Xms} would prevent that, but could contradict the user's {@code -Xmx}, and would
 * keep an idle server from shrinking. So this changes the free ratios, by which the JVM resizes the
 * heap after each marking cycle. Not thread-safe.
 */
final class BusyHeap {
  /** The time between two calls of {@link #check}. */
  static final Duration PERIOD = Duration.ofSeconds(1);

  /** The launcher sets this system property unless the user has chosen a free ratio. */
  static final String PROPERTY = "kv.heap.grows";

  /** Fewer operations in a period leave the collector enough time. */
  private static final long BUSY_OPERATIONS = 3_000;

  /** A burst ends after so many other periods in a row, before {@link IdleMemory} collects. */
  private static final int CALM_PERIODS = 5;

  /** A busy heap grows to at most these bytes, plus a multiple of the data that it holds. */
  private static final long BASE_BYTES = 512L << 20;

  private static final int DATA_FACTOR = 4;

  private static final String MIN_FLAG = "MinHeapFreeRatio";
  private static final String MAX_FLAG = "MaxHeapFreeRatio";

  /** The launcher's ratios, and the highest ratio of a busy server, in percent. */
  private static final int TIGHT_MIN = 5;

  private static final int TIGHT_MAX = 20;
  private static final int BUSY_MAX = 90;

  private final LongSupplier heapBytes;
  private final BiConsumer<String, String> setFlag;
  private long lastOperations;
  private long burstOperations;
  private int calmPeriods;

  BusyHeap(LongSupplier heapBytes, BiConsumer<String, String> setFlag) {
    this.heapBytes = heapBytes;
    this.setFlag = setFlag;
  }

  /**
   * Returns the instance for this JVM. Empty if the JVM cannot change its ratios, or has others
   * than the launcher's.
   */
  static Optional<BusyHeap> ofThisJvm() {
    try {
      return ManagementFactory.getPlatformMXBeans(HotSpotDiagnosticMXBean.class).stream()
          .filter(jvm -> ratio(jvm, MIN_FLAG) == TIGHT_MIN && ratio(jvm, MAX_FLAG) == TIGHT_MAX)
          .findAny()
          .map(jvm -> new BusyHeap(Runtime.getRuntime()::totalMemory, jvm::setVMOption));
    } catch (LinkageError | IllegalArgumentException _) {
      // The runtime lacks the module jdk.management, or is not HotSpot.
      return Optional.empty();
    }
  }

  private static int ratio(HotSpotDiagnosticMXBean jvm, String flag) {
    return Integer.parseInt(jvm.getVMOption(flag).getValue());
  }

  /** Adapts the free ratios to the load of these servers, which are all that share the heap. */
  void check(List<ServerStatus> servers) {
    long operations = IdleMemory.operations(servers);
    long recent = operations - lastOperations;
    lastOperations = operations;
    // The JVM rejects a minimum above the maximum, which fixes the order of the changes.
    if (recent >= BUSY_OPERATIONS) {
      calmPeriods = 0;
      burstOperations += recent;
      if (isGrowing()) {
        setFlag.accept(MAX_FLAG, Integer.toString(BUSY_MAX));
        setFlag.accept(MIN_FLAG, Integer.toString(missingPercent(servers)));
      }
    } else if (burstOperations > 0 && ++calmPeriods == CALM_PERIODS) {
      if (isGrowing()) {
        setFlag.accept(MIN_FLAG, Integer.toString(TIGHT_MIN));
        setFlag.accept(MAX_FLAG, Integer.toString(TIGHT_MAX));
      }
      burstOperations = 0;
    }
  }

  /** Only a burst that {@link IdleMemory} cleans up after may grow the heap. */
  private boolean isGrowing() {
    return burstOperations >= IdleMemory.BURST_OPERATIONS;
  }

  /**
   * Returns the ratio that takes a full heap to its target size. A fixed ratio would let garbage
   * grow the heap in every cycle.
   */
  private int missingPercent(List<ServerStatus> servers) {
    long data =
        servers.stream()
            .filter(server -> server.getEngine().equals(StorageConfig.Engine.MEMORY.toString()))
            .mapToLong(ServerStatus::getDataBytes)
            .sum();
    long target = BASE_BYTES + DATA_FACTOR * data;
    return Math.clamp(100 * (target - heapBytes.getAsLong()) / target, TIGHT_MIN, BUSY_MAX);
  }
}
