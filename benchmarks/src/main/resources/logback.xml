<configuration>
  <include resource="io/murmur/cli/logback.xml"/>
  <logger name="org.redisson" level="WARN"/>
</configuration>
