<!-- The log of the service. It goes to standard error, and so into the journal, which adds the time:
     journalctl -u ratis-kv -->
<configuration>
  <!-- At most 20 lines a minute of each of Ratis's classes. -->
  <turboFilter class="io.ratiskv.cli.RatisLogThrottle"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <!-- In place of the setting log-json: <encoder class="ch.qos.logback.classic.encoder.JsonEncoder"/> -->
    <encoder>
      <pattern>%-5level %logger{0} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.ratiskv" level="INFO"/>
  <!-- At INFO, Ratis logs every vote and every file; at WARN, every five seconds each server that is down. -->
  <logger name="org.apache.ratis" level="WARN"/>
  <logger name="org.apache.ratis.grpc.server.GrpcLogAppender" level="ERROR"/>
  <logger name="org.apache.ratis.grpc.server.GrpcServerProtocolService" level="ERROR"/>
  <logger name="org.apache.ratis.util.LifeCycle" level="OFF"/>
  <!-- gRPC warns here, with a stack trace, of each client that ends a scan before it has read all, or half a message. -->
  <logger name="org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler" level="ERROR"/>
  <logger name="org.apache.ratis.thirdparty.io.grpc.netty.NettyServerStream" level="ERROR"/>
  <!-- And here at each attempt to find a server whose name is not known. -->
  <logger name="org.apache.ratis.thirdparty.io.grpc.internal.ManagedChannelImpl" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
