<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>com.example</groupId>
  <artifactId>examples</artifactId>
  <version>1.0-SNAPSHOT</version>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- The Maven repository in the unpacked archive. In a copy of this project, set your own repository. -->
    <ratis-kv.repository>${project.baseUri}../repository</ratis-kv.repository>
    <ratis-kv.version>0.16.0</ratis-kv.version>
  </properties>

  <repositories>
    <repository>
      <id>ratis-kv</id>
      <url>${ratis-kv.repository}</url>
    </repository>
  </repositories>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-bom</artifactId>
        <version>${ratis-kv.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.ratiskv</groupId>
      <artifactId>kv-client</artifactId>
    </dependency>
    <!-- For locks, elections and queues. -->
    <dependency>
      <groupId>io.ratiskv</groupId>
      <artifactId>kv-recipes</artifactId>
    </dependency>
  </dependencies>

  <build>
    <!-- The programs are in this directory, without a package. -->
    <sourceDirectory>${project.basedir}</sourceDirectory>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <includes>
            <include>*.java</include>
          </includes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <configuration>
          <cleanupDaemonThreads>false</cleanupDaemonThreads>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
