<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.murmur</groupId>
    <artifactId>murmur</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>murmur-migration</artifactId>
  <name>${project.artifactId}</name>
  <description>Moves data from a running Redis or Valkey into a cluster and back, and loads entries in bulk</description>

  <properties>
    <!-- Runs Javadoc on the class path, because this module uses packages that the Java client does not export. -->
    <legacyMode>true</legacyMode>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-client-java</artifactId>
    </dependency>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-redis</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <dependency>
      <groupId>org.eclipse.collections</groupId>
      <artifactId>eclipse-collections</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>redis.clients</groupId>
      <artifactId>jedis</artifactId>
    </dependency>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-fixtures</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
