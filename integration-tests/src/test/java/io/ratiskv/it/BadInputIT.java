package io.ratiskv.it;

import io.ratiskv.testing.Slow;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sends the {@link BadInputs} to servers with the memory engine. */
@Slow
class BadInputIT extends BadInputs {
  @RegisterExtension static final KvCluster CLUSTER = servers(Engines.MEMORY);

  BadInputIT(TestInfo test) {
    super(CLUSTER, test);
  }

  @AfterAll
  static void allServersHaveTheSameState() {
    CLUSTER.awaitEqualDigests();
  }
}
