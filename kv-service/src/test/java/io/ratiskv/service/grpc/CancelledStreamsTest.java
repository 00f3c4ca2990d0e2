package io.ratiskv.service.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Error;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Exception;
import org.junit.jupiter.api.Test;

class CancelledStreamsTest {
  @Test
  void aClientPortLogsStreamErrorsButNotCancelledCalls() throws ClassNotFoundException {
    var unused = ClientPort.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), null);

    assertThat(isLogged(Http2Error.STREAM_CLOSED)).isFalse();
    assertThat(isLogged(Http2Error.PROTOCOL_ERROR)).isTrue();
  }

  private static boolean isLogged(Http2Error error) throws ClassNotFoundException {
    Class<?> source = Class.forName("org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler");
    LogRecord entry = new LogRecord(Level.WARNING, "Stream Error");
    entry.setThrown(Http2Exception.streamError(3, error, "of the test"));
    return Logger.getLogger(source.getName()).getFilter().isLoggable(entry);
  }
}
