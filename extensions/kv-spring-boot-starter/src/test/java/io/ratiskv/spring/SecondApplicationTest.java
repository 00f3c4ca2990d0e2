package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** If it runs in the JVM of {@link ApplicationTest}, it shares that context and its cluster. */
@Slow
@SpringBootTest
@AutoConfigureKvCluster
class SecondApplicationTest {
  @Test
  void theClusterOutlivesTheFirstTestClass(@Autowired KvClient kv) {
    assertThat(kv.increment("second", 1)).isOne();
  }
}
