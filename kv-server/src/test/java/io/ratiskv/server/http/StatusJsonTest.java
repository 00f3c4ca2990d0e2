package io.ratiskv.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ServerStatus;
import org.junit.jupiter.api.Test;

class StatusJsonTest {
  @Test
  void theStatusJsonHasEveryFieldUnderAStableName() {
    ServerStatus status =
        ServerStatus.newBuilder()
            .setServer("n\"1")
            .setRole(ServerStatus.Role.LEADER)
            .setSnapshotIndex(-1)
            .setDigest(-2)
            .addRecentWrites(7)
            .addRecentWrites(8)
            .setReady(true)
            .setReadiness("leads")
            .build();

    assertThat(StatusJson.of(status))
        .hasToString(
            "{\"cluster\":\"\",\"server\":\"n\\\"1\",\"role\":\"leader\",\"term\":0,\"leader\":\"\","
                + "\"leaderEndpoint\":\"\",\"commitIndex\":0,\"appliedIndex\":0,"
                + "\"snapshotIndex\":-1,\"keys\":0,\"bytes\":0,\"sessions\":0,"
                + "\"digest\":\"fffffffffffffffe\",\"duplicates\":0,\"logBytes\":0,"
                + "\"digestIndex\":0,\"sessionTtlMillis\":0,\"epoch\":0,\"expired\":0,"
                + "\"version\":0,\"featureLevel\":0,\"leases\":0,\"expiringKeys\":0,"
                + "\"dataBytes\":0,\"dataBytesLimit\":0,"
                + "\"operations\":0,\"keysRead\":0,\"pendingRequests\":0,\"uptimeMillis\":0,"
                + "\"recentWrites\":[7,8],\"recentWriteMicros\":[],"
                + "\"ready\":true,\"readiness\":\"leads\",\"lastIndex\":0,"
                + "\"engine\":\"\",\"diskBytes\":0,\"diskFreeBytes\":0,\"diskLow\":false,"
                + "\"cacheHits\":0,\"cacheMisses\":0,\"writeStallMillis\":0,"
                + "\"step\":\"\",\"stepDoneBytes\":0,\"stepTotalBytes\":0,"
                + "\"release\":\"\",\"storeFull\":false,"
                + "\"backupRequestAgeMillis\":0,\"backupLagMillis\":0,\"backupGapAgeMillis\":0,"
                + "\"rulesDigests\":[]}");
  }
}
