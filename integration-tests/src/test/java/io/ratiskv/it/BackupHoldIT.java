package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.internal.AdminConnection;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.protocol.v1.ReadLogRequest;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.testing.Slow;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Slow
class BackupHoldIT {
  @ParameterizedTest
  @EnumSource(names = {"MEMORY", "ROCKSDB"})
  void aServerKeepsItsLogForABackupThatIsBehindAndPurgesWhatItHasCopied(Engines engine)
      throws Exception {
    KvCluster cluster =
        KvCluster.of(1, new SnapshotPolicy(4 << 10, -1), 8 << 10)
            .withEngines(engine)
            .withLargeIndex();
    cluster.start();
    try {
      String server = cluster.endpoint(cluster.leader());
      try (KvClient kv = KvClient.builder().endpoints(server).timeout(Eventually.TIMEOUT).build();
          KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT);
          AdminConnection log = OperatorCalls.get().connect(admin, server)) {
        kv.put("key", "first");
        long first = read(log, 0).getFirstIndex();
        for (int i = 0; i < 10; i++) {
          kv.put("key", new byte[10_000]);
          admin.snapshot(server);
        }

        ReadLogReply held = read(log, first);
        assertThat((long) held.getEntriesCount())
            .isEqualTo(held.getAppliedIndex() - first + 1)
            .isPositive();

        Eventually.eventually(
            "the copied entries are purged",
            () -> {
              read(log, 0);
              for (int i = 0; i < 3; i++) {
                kv.put("key", new byte[10_000]);
                admin.snapshot(server);
              }
              assertThat(read(log, first).getEntriesCount()).isZero();
            });
      }
    } finally {
      cluster.stop();
    }
  }

  private static ReadLogReply read(AdminConnection log, long firstIndex) {
    return log.call(
        AdminGrpc.getReadLogMethod(),
        ReadLogRequest.newBuilder().setFirstIndex(firstIndex).build());
  }
}
