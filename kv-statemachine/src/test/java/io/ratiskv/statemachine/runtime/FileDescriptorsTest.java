package io.ratiskv.statemachine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FileDescriptorsTest {
  private static int fill(FileDescriptors.Quota quota) {
    int count = 0;
    while (quota.tryAcquire()) {
      count++;
    }
    return count;
  }

  @ParameterizedTest
  @ValueSource(ints = {256, 1024, 4096, 65_536})
  void allPortsTogetherLeaveTheReserveForStorage(int limit) {
    FileDescriptors descriptors = new FileDescriptors(limit);
    assertThat(descriptors.databaseFiles()).isEqualTo(Math.min(2048, limit / 4));
    int connections = 0;
    for (int port = 0; port < 6; port++) {
      connections += fill(descriptors.quota("a port"));
    }

    assertThat(limit - connections - descriptors.databaseFiles())
        .isEqualTo(Math.min(1024, limit / 4));
  }

  @Test
  void aFullPortLeavesEveryOtherPortItsOwnConnections() {
    FileDescriptors descriptors = new FileDescriptors(1024);
    FileDescriptors.Quota redis = descriptors.quota("the Redis port");
    FileDescriptors.Quota peers = descriptors.quota("the peer port");
    int connections = fill(redis);
    assertThat(connections).as("without a database").isEqualTo(608);
    assertThat(fill(peers)).isEqualTo(32);

    peers.release();
    assertThat(redis.tryAcquire()).isFalse();
    for (int i = 0; i < connections; i++) {
      redis.release();
    }

    assertThat(fill(peers)).isEqualTo(577);
  }
}
