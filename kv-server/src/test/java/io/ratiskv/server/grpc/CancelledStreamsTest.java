package io.ratiskv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class CancelledStreamsTest {
  @Test
  void aClientPortLogsErrorsButNoWarningsAboutSingleStreams() throws ClassNotFoundException {
    var _ = ClientPort.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), null);

    Class<?> source = Class.forName("org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler");
    Logger logger = Logger.getLogger(source.getName());
    assertThat(logger.isLoggable(Level.WARNING)).isFalse();
    assertThat(logger.isLoggable(Level.SEVERE)).isTrue();
  }
}
