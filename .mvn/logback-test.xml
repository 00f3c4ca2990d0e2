<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- -Dtest.log.level=INFO enables Ratis's log, even in a test kit cluster, which is otherwise silent. -->
  <logger name="org.apache.ratis" level="${test.log.level:-WARN}"/>
  <logger name="io.ratiskv" level="${test.log.level:-WARN}"/>
  <root level="${test.log.level:-WARN}">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
