<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.murmur</groupId>
    <artifactId>murmur</artifactId>
    <version>${revision}</version>
    <relativePath>../../../../pom.xml</relativePath>
  </parent>

  <artifactId>murmur-benchmarks-cassandra-server</artifactId>
  <description>The Cassandra node for the comparison benchmark</description>

  <properties>
    <!-- Cassandra supports no Java version newer than 17. -->
    <maven.compiler.release>17</maven.compiler.release>
    <cassandra.version>5.0.9</cassandra.version>
    <!-- Uses the library versions of this product's release instead of Murmur's. -->
    <caffeine.version>3.1.8</caffeine.version>
    <guava.version>32.0.1-jre</guava.version>
    <hdrhistogram.version>2.1.12</hdrhistogram.version>
    <jackson.version>2.19.2</jackson.version>
    <logback.version>1.5.18</logback.version>
    <netty.version>4.1.130.Final</netty.version>
    <slf4j.version>2.0.17</slf4j.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-benchmarks-peer-server</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.cassandra</groupId>
      <artifactId>cassandra-all</artifactId>
      <version>${cassandra.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Cassandra's dependency versions do not converge. Its direct dependencies match its release. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>maven-and-libraries</id>
            <phase>none</phase>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Copies the runtime dependencies to target/lib, for the process's class path. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
