<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.ratiskv</groupId>
    <artifactId>ratis-kv-parent</artifactId>
    <version>0.16.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>kv-rocksdb</artifactId>

  <name>Ratis KV: RocksDB engine</name>
  <description>The storage engine for data larger than memory</description>

  <properties>
    <module.name>io.ratiskv.rocksdb</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.ratiskv</groupId>
      <artifactId>kv-statemachine</artifactId>
    </dependency>
    <!-- For 64-bit Linux with glibc, including ARM. A third of the size of the jar for all platforms. -->
    <dependency>
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
      <version>${rocksdb.version}</version>
      <classifier>linux64</classifier>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ratiskv</groupId>
      <artifactId>test-support</artifactId>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- The published pom keeps this profile, so it also applies to an application's Maven build. -->
      <id>all-platforms</id>
      <activation>
        <os>
          <name>!linux</name>
        </os>
      </activation>
      <dependencies>
        <dependency>
          <groupId>org.rocksdb</groupId>
          <artifactId>rocksdbjni</artifactId>
          <version>${rocksdb.version}</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
