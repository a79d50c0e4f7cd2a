<configuration>
  <include resource="io/murmur/cli/logback.xml"/>
</configuration>
