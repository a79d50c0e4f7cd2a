<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %thread %msg%n%ex{5}</pattern>
    </encoder>
  </appender>
  <logger name="io.murmur.engine.clock" level="${murmur.test.log:-OFF}"/>
  <logger name="io.murmur.redis" level="${murmur.test.log:-ERROR}"/>
  <root level="${murmur.test.log:-WARN}">
    <appender-ref ref="console"/>
  </root>
</configuration>
