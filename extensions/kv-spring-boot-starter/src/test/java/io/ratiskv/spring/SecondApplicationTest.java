package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** Shares the context and cluster of {@link ApplicationTest} if both run in the same JVM. */
@Slow
@SpringBootTest(properties = "ratiskv.tls.authorities=only-in-production.pem")
@AutoConfigureKvCluster
class SecondApplicationTest {
  @Test
  void theClusterOutlivesTheFirstTestClass(@Autowired KvClient kv) {
    assertThat(kv.increment("second", 1)).isOne();
  }
}
