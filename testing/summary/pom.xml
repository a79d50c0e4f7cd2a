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

  <artifactId>murmur-test-summary</artifactId>
  <packaging>pom</packaging>
  <description>Prints the total of the tests at the end of a build</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
    <build.started>${maven.build.timestamp}</build.started>
  </properties>

  <!-- The modules on which no other module depends, so that this one is built last. -->
  <dependencies>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-cli</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-hibernate</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-jcache</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-kafka-connect</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.murmur</groupId>
      <artifactId>murmur-spring-boot-starter</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <id>total</id>
            <phase>${summary.phase}</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <fileset id="reports" dir="${maven.multiModuleProjectDirectory}"
                         includes="**/TEST-*.xml" excludes="**/src/**,**/classes/**,**/test-classes/**,.git/**">
                  <date when="after" datetime="${build.started}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/>
                </fileset>
                <macrodef name="count">
                  <attribute name="element"/>
                  <sequential>
                    <resourcecount property="@{element}">
                      <tokens>
                        <concat>
                          <fileset refid="reports"/>
                          <filterchain><linecontainsregexp><regexp pattern="^ *&lt;@{element}\b"/></linecontainsregexp></filterchain>
                        </concat>
                      </tokens>
                    </resourcecount>
                  </sequential>
                </macrodef>
                <count element="testcase"/>
                <count element="failure"/>
                <count element="error"/>
                <count element="skipped"/>
                <echo level="info"
                      message="Total of all modules: ${testcase} tests, ${failure} failures, ${error} errors, ${skipped} skipped"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
