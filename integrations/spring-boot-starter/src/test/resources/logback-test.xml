<configuration>
  <include resource="io/murmur/node/logback.xml"/>
</configuration>
