<!-- The service logs to standard error, and so to the journal, which adds timestamps. Read it with: journalctl -u
     ratis-kv -->
<configuration>
  <!-- Limits each Ratis class to 20 lines per minute. -->
  <turboFilter class="io.ratiskv.cli.RatisLogThrottle"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <!-- The equivalent of the setting log-json: <encoder class="ch.qos.logback.classic.encoder.JsonEncoder"/> -->
    <encoder>
      <pattern>%-5level %logger{0} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.ratiskv" level="INFO"/>
  <!-- At INFO, Ratis logs every vote and every file. At WARN, it reports each unreachable server every five
       seconds. -->
  <logger name="org.apache.ratis" level="WARN"/>
  <logger name="org.apache.ratis.grpc.server.GrpcLogAppender" level="ERROR"/>
  <logger name="org.apache.ratis.grpc.server.GrpcServerProtocolService" level="ERROR"/>
  <logger name="org.apache.ratis.util.LifeCycle" level="OFF"/>
  <!-- This logger prints a stack trace whenever a client cancels a scan early or sends an incomplete message. -->
  <logger name="org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler" level="ERROR"/>
  <logger name="org.apache.ratis.thirdparty.io.grpc.netty.NettyServerStream" level="ERROR"/>
  <!-- This logger warns on every failed attempt to resolve a server's host name. -->
  <logger name="org.apache.ratis.thirdparty.io.grpc.internal.ManagedChannelImpl" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
