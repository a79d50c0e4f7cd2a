<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <root level="WARN">
    <appender-ref ref="OUT"/>
  </root>
  <!-- Hides the warning that Ryuk is disabled. JVM shutdown and "docker/engine stop" clean up instead. -->
  <logger name="org.testcontainers.utility.ResourceReaper" level="ERROR"/>
  <!-- Logs the client's view of node failures. The nodes' logs are in target/node-logs. -->
  <logger name="io.murmur" level="INFO"/>
</configuration>
