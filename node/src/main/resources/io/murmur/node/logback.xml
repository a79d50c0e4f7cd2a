<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} [${murmur.node:-murmur}] %-5level %msg%n%ex{5}</pattern>
    </encoder>
  </appender>
  <logger name="io.netty" level="WARN"/>
  <!-- Its failures become one line of the command; its debug lines have the headers of requests, with tokens. -->
  <logger name="software.amazon.awssdk" level="OFF"/>
  <root level="${murmur.log:-INFO}">
    <appender-ref ref="console"/>
  </root>
</configuration>
