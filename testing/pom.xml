<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.murmur</groupId>
    <artifactId>murmur</artifactId>
    <version>${revision}</version>
    <relativePath>../pom.xml</relativePath>
  </parent>

  <artifactId>murmur-other-modules</artifactId>
  <packaging>pom</packaging>
  <description>Lists the modules that the product and its own tests do not need. -Pall adds them to a build.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <modules>
    <module>../examples/spring-boot</module>
    <module>../examples/spring-boot-3</module>
    <module>../examples/write-behind</module>
    <module>../benchmarks/driver</module>
    <module>../benchmarks</module>
    <module>../docker</module>
    <module>scenarios</module>
    <module>system</module>
    <module>redis-compatibility</module>
    <module>guides</module>
    <module>architecture</module>
  </modules>
</project>
