package io.ratiskv.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.ratiskv.cli.console.TerminalStream;
import java.io.OutputStream;
import java.util.List;

/**
 * Configures Logback, unless {@code -Dlogback.configurationFile} names a file. The configuration is
 * code because parsing an XML file would take a tenth of a short command's run time.
 *
 * <p>All logs go to standard error; standard output is for results. A system property, such as
 * {@code -Dkv.log.level=DEBUG} in KV_JAVA_OPTS, overrides the level that a command sets.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_TOP_PRIORITY)
public final class LogConfiguration extends ContextAwareBase implements Configurator {
  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (System.getProperty("logback.configurationFile") != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    configure(context, System.getProperty("kv.log.format", "text"));
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  static void configure(LoggerContext context, String format) {
    // Rate-limits Ratis's loggers only.
    RatisLogThrottle throttle = new RatisLogThrottle();
    throttle.setContext(context);
    throttle.start();
    context.addTurboFilter(throttle);

    ConsoleAppender<ILoggingEvent> appender =
        new ConsoleAppender<>() {
          @Override
          public void setOutputStream(OutputStream err) {
            // Log messages can quote clients and other servers.
            super.setOutputStream(TerminalStream.isStandardError() ? TerminalStream.of(err) : err);
          }
        };
    appender.setContext(context);
    appender.setName("STDERR");
    appender.setTarget("System.err");
    appender.setEncoder(format.equals("json") ? json(context) : text(context));
    appender.start();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.WARN);
    root.addAppender(appender);

    // Client commands log at WARN; for servers, ServerLog sets the property to INFO.
    level(context, "io.ratiskv", "kv.log.level", Level.WARN);
    // At INFO, Ratis logs every vote and every file.
    String ratis = "kv.ratis.log.level";
    level(context, "org.apache.ratis", ratis, Level.WARN);
    // Ratis logs a warning every five seconds for each server that is down; "kv status" reports
    // that more clearly.
    level(context, "org.apache.ratis.grpc.server.GrpcLogAppender", ratis, Level.ERROR);
    level(context, "org.apache.ratis.grpc.server.GrpcServerProtocolService", ratis, Level.ERROR);
    // This class logs the stack trace of a failed start, which the command reports in one line.
    level(context, "org.apache.ratis.util.LifeCycle", ratis, Level.OFF);
    // gRPC warns on every failed attempt to resolve a server's name, which we report once. It also
    // warns, with a stack trace, whenever a client cancels a scan or sends a truncated message.
    for (String noisy :
        List.of(
            "internal.ManagedChannelImpl", "netty.NettyServerHandler", "netty.NettyServerStream")) {
      context.getLogger("org.apache.ratis.thirdparty.io.grpc." + noisy).setLevel(Level.ERROR);
    }
  }

  private static void level(LoggerContext context, String logger, String property, Level level) {
    context.getLogger(logger).setLevel(Level.toLevel(System.getProperty(property), level));
  }

  private static Encoder<ILoggingEvent> text(LoggerContext context) {
    PatternLayoutEncoder text = new PatternLayoutEncoder();
    text.setContext(context);
    text.setPattern("%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg%n");
    text.start();
    return text;
  }

  /**
   * Returns an encoder that writes one JSON object per line, with the timestamp in epoch
   * milliseconds, level, logger, message and throwable.
   */
  private static Encoder<ILoggingEvent> json(LoggerContext context) {
    JsonEncoder json = new JsonEncoder();
    json.setContext(context);
    json.setWithSequenceNumber(false);
    json.setWithNanoseconds(false);
    json.setWithContext(false);
    json.setWithMDC(false);
    json.setWithKVPList(false);
    json.setWithMarkers(false);
    json.setWithMessage(false);
    json.setWithArguments(false);
    json.setWithFormattedMessage(true);
    json.start();
    return json;
  }
}
