package io.ratiskv.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.ratiskv.cli.dev.Workload.Kind;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WorkloadTest {
  private static final int DRAWS = 1_000_000;

  private static Workload of(String mix) {
    return new Workload(mix, 10, false, 8);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "put | put=1",
        "put=50,get=40,append=10 | put=50,get=40,append=10",
        "GET=2, append | get=2,append=1",
        "put=0,get=7 | get=7",
        "delete,increment=2,cas=3,scan=4 | delete=1,increment=2,cas=3,scan=4"
      })
  void anOperationMixIsParsed(String text, String meant) {
    assertThat(of(text)).hasToString(meant + " on 10 keys (uniform), values of 8 bytes");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "remove", "put=", "put=-1", "put=x", "put=10000000", "put=1,"})
  void theErrorForAnInvalidMixQuotesTheInvalidPart(String text) {
    assertThatThrownBy(() -> of(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("'");
  }

  @Test
  void aMixWithADuplicateKindOrOnlyZeroWeightsIsRejected() {
    assertThatThrownBy(() -> of("put=1,put=2")).hasMessage("put is listed twice");
    assertThatThrownBy(() -> of("put=0"))
        .hasMessage("'put=0' has no operation with a weight above 0");
  }

  @Test
  void operationsAreDrawnInProportionToTheirWeights() {
    Workload workload = of("put=50,get=40,append=10");
    Map<Kind, Integer> drawn = new EnumMap<>(Kind.class);
    for (int i = 0; i < DRAWS; i++) {
      drawn.merge(workload.nextKind(), 1, Integer::sum);
    }
    assertThat(drawn.get(Kind.PUT)).isBetween(490_000, 510_000);
    assertThat(drawn.get(Kind.GET)).isBetween(390_000, 410_000);
    assertThat(drawn.get(Kind.APPEND)).isBetween(90_000, 110_000);
  }

  /**
   * The expected shares use the sum of r^-0.99 over r = 1..n: 10.2247 for n = 10,000, 5.2943 for
   * 100.
   */
  @Test
  void theZipfianDistributionDrawsTheFirstKeysAsOftenAsYcsb() {
    int[] drawn = draw(10_000);
    assertThat(drawn[0] / (double) DRAWS).isCloseTo(share(1, 10_000), within(0.002));
    assertThat(drawn[1] / (double) DRAWS).isCloseTo(share(2, 10_000), within(0.002));
    assertThat(Arrays.stream(drawn, 0, 100).sum() / (double) DRAWS)
        .isCloseTo(0.5179, within(0.005));
  }

  @Test
  void theZipfianDistributionWorksWithOneKey() {
    assertThat(draw(1)).containsExactly(DRAWS);
  }

  private static double share(int rank, int keys) {
    double sum = IntStream.rangeClosed(1, keys).mapToDouble(r -> Math.pow(r, -0.99)).sum();
    return Math.pow(rank, -0.99) / sum;
  }

  private static int[] draw(int keys) {
    ToIntFunction<RandomGenerator> choice = Workload.zipfian(keys);
    SplittableRandom random = new SplittableRandom(7);
    int[] drawn = new int[keys];
    for (int i = 0; i < DRAWS; i++) {
      drawn[choice.applyAsInt(random)]++;
    }
    return drawn;
  }
}
