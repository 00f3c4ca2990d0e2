package io.ratiskv.ratis.server.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.rpc.RpcType;
import org.junit.jupiter.api.Test;

/** Tests where our transport differs from Ratis's standard gRPC transport. */
class PeerRpcTypeTest {
  private final PeerRpcType.KeptSignal signal = new PeerRpcType.KeptSignal("test");

  @Test
  void ratisFindsTheTypeByItsName() {
    assertThat(RpcType.valueOf(new PeerRpcType().name())).isInstanceOf(PeerRpcType.class);
  }

  @Test
  void aSignalGivenBeforeAWaitEndsThatWait() throws InterruptedException {
    signal.signal();

    assertThat(signal.await(1, TimeUnit.MINUTES)).isTrue();
  }

  @Test
  void severalSignalsEndOnlyOneWait() throws InterruptedException {
    signal.signal();
    signal.signal();

    assertThat(signal.await(1, TimeUnit.MINUTES)).isTrue();
    assertThat(signal.await(0, TimeUnit.MILLISECONDS)).isFalse();
  }
}
