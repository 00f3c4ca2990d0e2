package io.ratiskv.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** JUnit takes its configuration parameters from the system properties, among other places. */
@Isolated
@ExtendWith(KvClusterExtension.class)
class EngineChoiceTest {
  private static final String ENGINE = "ratiskv.testkit.engine";

  @BeforeEach
  void chooseRocksDb() {
    System.setProperty(ENGINE, "rocksdb");
  }

  @AfterEach
  void reset() {
    System.clearProperty(ENGINE);
  }

  @Slow
  @Test
  void aConfigurationParameterPutsAllServersOnRocksDb(TestCluster cluster, KvClient kv)
      throws IOException {
    kv.put("k", "v");
    cluster.restart(cluster.killLeader());

    assertThat(kv.get("k").valueAsString()).isEqualTo("v");
    try (Stream<Path> files = Files.walk(cluster.directory(), 4)) {
      assertThat(files.filter(file -> file.endsWith("db"))).hasSize(3);
    }
  }

  @Test
  void anUnknownEngineIsRejected() {
    assertThatThrownBy(() -> TestCluster.start("disk"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("engine must be memory or rocksdb, got 'disk'");
  }
}
