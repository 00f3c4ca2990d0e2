package io.ratiskv.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.InsecureServerCredentials;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@Slow
class DevClusterTest {
  private Server leader;

  @BeforeEach
  void start() throws IOException {
    leader =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(new Leader())
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    leader.shutdownNow();
  }

  @Test
  void theFirstLeaderIsFoundBeforeAllServersListen() {
    String late = "127.0.0.1:" + FreePorts.next();
    assertThat(DevCluster.leader(List.of(late, "127.0.0.1:" + leader.getPort()))).isEqualTo("n2");
  }

  private static final class Leader extends AdminGrpc.AdminImplBase {
    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> response) {
      response.onNext(
          ServerStatus.newBuilder().setRole(ServerStatus.Role.LEADER).setLeader("n2").build());
      response.onCompleted();
    }
  }
}
