<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.murmur</groupId>
    <artifactId>murmur</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>murmur-codegen</artifactId>
  <name>${project.artifactId}</name>
  <description>The annotation processor that generates the message codecs</description>

  <properties>
    <!-- Otherwise javac finds the processor's service file before the processor is compiled. -->
    <maven.compiler.proc>none</maven.compiler.proc>
  </properties>
</project>
