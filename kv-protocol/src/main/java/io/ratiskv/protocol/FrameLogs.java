package io.ratiskv.protocol;

import java.util.Set;
import org.apache.ratis.thirdparty.io.netty.util.internal.logging.InternalLogger;
import org.apache.ratis.thirdparty.io.netty.util.internal.logging.InternalLoggerFactory;
import org.apache.ratis.thirdparty.io.netty.util.internal.logging.JdkLoggerFactory;
import org.apache.ratis.thirdparty.io.netty.util.internal.logging.Slf4JLoggerFactory;

/**
 * Keeps values out of the log of an application that has not configured Logback, whose default
 * level is DEBUG. At that level, the shaded Netty logs the start of each HTTP/2 frame.
 */
public final class FrameLogs {
  private static final Set<String> FRAME_LOGGERS =
      Set.of(
          "org.apache.ratis.thirdparty.io.grpc.netty.NettyClientHandler",
          "org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler");

  private FrameLogs() {}

  /**
   * Sends the frames of later connections to {@code java.util.logging}, where gRPC itself logs, and
   * where they need an explicit level. Netty's other loggers stay as they are. Thread-safe, and can
   * be repeated.
   */
  public static void hide() {
    if (InternalLoggerFactory.getDefaultFactory() instanceof Slf4JLoggerFactory slf4j) {
      InternalLoggerFactory.setDefaultFactory(
          new InternalLoggerFactory() {
            @Override
            protected InternalLogger newInstance(String name) {
              return FRAME_LOGGERS.contains(name)
                  ? ((JdkLoggerFactory) JdkLoggerFactory.INSTANCE).newInstance(name)
                  : slf4j.newInstance(name);
            }
          });
    }
  }
}
