package io.ratiskv.cli.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.testing.Slow;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BusyHeapTest {
  private static final long MIB = 1 << 20;
  private static final List<Integer> TIGHT = List.of(5, 20);

  private final Map<String, Integer> flags =
      new HashMap<>(Map.of("MinHeapFreeRatio", 5, "MaxHeapFreeRatio", 20));
  private final ServerStatus.Builder server = ServerStatus.newBuilder().setEngine("memory");
  private long heapBytes = 128 * MIB;
  private final BusyHeap heap = new BusyHeap(() -> heapBytes, this::setFlag);

  @Test
  void aBusyHeapGrowsUntilItHasReachedItsTarget() {
    periods(1, 100_000);
    assertThat(ratios()).containsExactly(75, 90);

    heapBytes = 600 * MIB;
    periods(1, 100_000);
    assertThat(ratios()).containsExactly(5, 90);
  }

  @Test
  void onlyDataOnTheHeapRaisesTheTarget() {
    heapBytes = 768 * MIB;
    server.setDataBytes(256 * MIB);
    periods(1, 100_000);
    assertThat(ratios()).containsExactly(50, 90);

    server.setEngine("rocksdb");
    periods(1, 100_000);
    assertThat(ratios()).containsExactly(5, 90);
  }

  @Test
  void theHeapIsTightAgainBeforeAnIdleServerCollects() {
    periods(1, 100_000);
    periods(4, 0);
    periods(1, 100_000);
    periods(4, 0);
    assertThat(ratios()).isNotEqualTo(TIGHT);

    periods(IdleMemory.PERIOD.dividedBy(BusyHeap.PERIOD) - 5, 0);

    assertThat(ratios()).isEqualTo(TIGHT);
  }

  @Test
  void aLightLoadAndShortBurstsLeaveTheHeapTight() {
    for (int i = 0; i < 10; i++) {
      periods(100, 2_000);
      periods(1, 40_000);
      assertThat(ratios()).isEqualTo(TIGHT);
    }
  }

  @Slow
  @ParameterizedTest
  @CsvSource({
    "-XX:+UseG1GC, changed",
    "-XX:MaxHeapFreeRatio=50, left alone",
    "--limit-modules=java.se, left alone"
  })
  void onlyTheLaunchersRatiosAreChangedAndOnlyIfTheJvmAllowsIt(String flag, String expected)
      throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:MinHeapFreeRatio=5",
                "-XX:MaxHeapFreeRatio=20",
                flag,
                "-cp",
                System.getProperty("java.class.path"),
                Burst.class.getName())
            .redirectErrorStream(true)
            .start();
    try (InputStream printed = process.getInputStream()) {
      assertThat(new String(printed.readAllBytes(), UTF_8)).endsWith(expected);
    } finally {
      process.destroyForcibly();
    }
  }

  private void periods(long count, long operationsEach) {
    for (int i = 0; i < count; i++) {
      heap.check(List.of(server.setOperations(server.getOperations() + operationsEach).build()));
    }
  }

  /** Rejects what the JVM rejects. */
  private void setFlag(String name, String value) {
    flags.put(name, Integer.valueOf(value));
    assertThat(ratios()).isSorted();
  }

  private List<Integer> ratios() {
    return List.of(flags.get("MinHeapFreeRatio"), flags.get("MaxHeapFreeRatio"));
  }

  /** Reports a burst, and prints what has happened to the ratios of its JVM. */
  static final class Burst {
    private Burst() {}

    public static void main(String[] arguments) {
      List<ServerStatus> busy = List.of(ServerStatus.newBuilder().setOperations(100_000).build());
      Optional<BusyHeap> heap = BusyHeap.ofThisJvm();
      heap.ifPresent(it -> it.check(busy));
      System.out.print(
          heap.isEmpty() ? "left alone" : BusyHeap.ofThisJvm().isEmpty() ? "changed" : "tight");
    }
  }
}
