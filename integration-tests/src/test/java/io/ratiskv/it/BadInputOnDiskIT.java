package io.ratiskv.it;

import io.ratiskv.testing.Slow;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sends the {@link BadInputs} to servers with the rocksdb engine. */
@Slow
class BadInputOnDiskIT extends BadInputs {
  @RegisterExtension static final KvCluster CLUSTER = servers(Engines.ROCKSDB);

  BadInputOnDiskIT(TestInfo test) {
    super(CLUSTER, test);
  }

  @AfterAll
  static void allServersHaveTheSameState() {
    CLUSTER.awaitEqualDigests();
  }
}
