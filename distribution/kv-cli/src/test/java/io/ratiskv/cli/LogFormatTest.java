package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import ch.qos.logback.core.status.Status;
import org.junit.jupiter.api.Test;

/** Tests the built-in logging configuration. */
class LogFormatTest {
  @Test
  void theDefaultLogIsText() {
    assertThat(line("text")).matches("\\d\\d:\\d\\d:\\d\\d\\.\\d{3} INFO  Server - says \"hi\"\n");
  }

  @Test
  void theJsonLogHasOneObjectPerLine() {
    assertThat(line("json"))
        .matches("\\{\"timestamp\":\\d{13},.*}\n")
        .contains("\"level\":\"INFO\"", "\"loggerName\":\"io.ratiskv.Server\"")
        .contains("\"formattedMessage\":\"says \\\"hi\\\"\"");
  }

  @Test
  void ratisLogsOnlyWarnings() {
    LoggerContext context = configured("text");
    assertThat(context.getTurboFilterList())
        .hasOnlyElementsOfType(RatisLogThrottle.class)
        .hasSize(1);
    assertThat(context.getLogger("org.apache.ratis.server.X").getEffectiveLevel())
        .isEqualTo(Level.WARN);
  }

  /** The package has an editable logback.xml, which must repeat the levels of LogConfiguration. */
  @Test
  void theDebianPackageUsesTheSameLogLevelsAsTheCommand() throws JoranException {
    LoggerContext service = new LoggerContext();
    JoranConfigurator file = new JoranConfigurator();
    file.setContext(service);
    file.doConfigure("../kv-dist/src/main/deb/etc/logback.xml");
    assertThat(service.getTurboFilterList())
        .hasOnlyElementsOfType(RatisLogThrottle.class)
        .hasSize(1);
    assertThat(service.getLogger("io.ratiskv").getLevel()).isEqualTo(Level.INFO);
    assertThat(configured("text").getLoggerList())
        .filteredOn(logger -> !logger.getName().equals("io.ratiskv"))
        .allSatisfy(logger ->
            assertThat(service.getLogger(logger.getName()).getEffectiveLevel())
                .as(logger.getName())
                .isEqualTo(logger.getEffectiveLevel()));
  }

  private static String line(String format) {
    Logger logger = configured(format).getLogger("io.ratiskv.Server");
    LoggingEvent event =
        new LoggingEvent("x", logger, Level.INFO, "says \"{}\"", null, new Object[] {"hi"});
    ConsoleAppender<ILoggingEvent> appender =
        (ConsoleAppender<ILoggingEvent>)
            logger.getLoggerContext().getLogger(Logger.ROOT_LOGGER_NAME).getAppender("STDERR");
    return new String(appender.getEncoder().encode(event), UTF_8);
  }

  private static LoggerContext configured(String format) {
    LoggerContext context = new LoggerContext();
    LogConfiguration.configure(context, format);
    assertThat(context.getStatusManager().getCopyOfStatusList())
        .allSatisfy(status -> assertThat(status.getLevel()).isLessThan(Status.WARN));
    return context;
  }
}
