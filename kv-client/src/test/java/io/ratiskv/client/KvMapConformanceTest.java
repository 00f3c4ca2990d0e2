package io.ratiskv.client;

import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.common.collect.testing.ConcurrentMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import com.google.common.collect.testing.testers.MapToStringTester;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import junit.framework.TestCase;
import junit.framework.TestSuite;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.TestFactory;

/** Runs Guava's test suite for {@code ConcurrentMap} against the real state machine. */
@Slow
class KvMapConformanceTest {
  @AutoClose private static final FakeCluster CLUSTER = new FakeCluster(1);

  @AutoClose
  private final KvClient kv =
      KvClient.builder().endpoints(CLUSTER.endpoints()).timeout(Duration.ofMinutes(1)).build();

  private int maps;

  @TestFactory
  DynamicNode aKvMapSatisfiesTheConcurrentMapContract() {
    return node(
        ConcurrentMapTestSuiteBuilder.using(new Generator())
            .named("KvMap")
            .withFeatures(
                MapFeature.GENERAL_PURPOSE,
                CollectionFeature.KNOWN_ORDER,
                CollectionFeature.SUPPORTS_ITERATOR_REMOVE,
                CollectionSize.ANY)
            // A map's text is its prefix, so that no log receives the values.
            .suppressing(MapToStringTester.class.getDeclaredMethods())
            .createTestSuite());
  }

  @SuppressWarnings("JdkObsolete") // Guava's suites use JUnit 3.
  private static DynamicNode node(junit.framework.Test test) {
    return test instanceof TestSuite suite
        ? dynamicContainer(
            suite.getName(),
            Collections.list(suite.tests()).stream().map(KvMapConformanceTest::node))
        : dynamicTest(test.toString(), ((TestCase) test)::runBare);
  }

  private final class Generator extends TestStringMapGenerator {
    @Override
    protected Map<String, String> create(Map.Entry<String, String>[] entries) {
      KvMap<String, String> map = KvMap.of(kv, maps++ + "/", Codec.strings(), Codec.strings());
      for (Map.Entry<String, String> entry : entries) {
        map.set(entry.getKey(), entry.getValue());
      }
      return map;
    }

    @Override
    public List<Map.Entry<String, String>> order(List<Map.Entry<String, String>> inserted) {
      return inserted.stream().sorted(Map.Entry.comparingByKey()).toList();
    }
  }
}
