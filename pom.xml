<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.ratiskv</groupId>
  <artifactId>ratis-kv-parent</artifactId>
  <version>0.4.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <name>Ratis KV</name>
  <description>A replicated key-value store on Apache Ratis</description>
  <url>${repository.url}</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The maintainers of Ratis KV</name>
      <url>${repository.url}</url>
    </developer>
  </developers>
  <scm child.scm.connection.inherit.append.path="false" child.scm.url.inherit.append.path="false">
    <connection>scm:git:${repository.url}</connection>
    <url>${repository.url}</url>
  </scm>

  <modules>
    <module>kv-protocol</module>
    <module>kv-statemachine</module>
    <module>kv-service</module>
    <module>kv-client</module>
    <module>integration-tests</module>

    <module>extensions/kv-client-micrometer</module>
    <module>extensions/kv-embedded</module>
    <module>extensions/kv-recipes</module>
    <module>extensions/kv-redis</module>
    <module>extensions/kv-spring-boot-starter</module>
    <module>extensions/kv-spring-boot-starter/spring-boot-4</module>
    <module>extensions/kv-testkit</module>

    <module>distribution/kv-bom</module>
    <module>distribution/kv-cli</module>
    <module>distribution/kv-dist</module>

    <module>examples</module>
    <module>examples/spring-boot</module>
  </modules>

  <!-- Every version of the build is here and nowhere else, sorted by name. -->
  <properties>
    <archunit.version>1.5.0</archunit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.3.0</awaitility.version>
    <cyclonedx-maven-plugin.version>2.9.1</cyclonedx-maven-plugin.version>
    <doxia-module-markdown.version>2.1.0</doxia-module-markdown.version>
    <!-- The last Error Prone that runs on JDK 17. -->
    <errorprone.version>2.42.0</errorprone.version>
    <!-- The last google-java-format that runs on JDK 17; the profile jdk21 names a newer one. -->
    <!-- The last that runs on Maven 3.8. -->
    <flatten-maven-plugin.version>1.8.0</flatten-maven-plugin.version>
    <google-java-format.version>1.28.0</google-java-format.version>
    <!-- As in Ratis's copy; so is protobuf.version. -->
    <grpc.version>1.82.1</grpc.version>
    <hash4j.version>0.31.0</hash4j.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <!-- So many test classes run at a time in a module, because they wait a lot; more where they wait most. -->
    <test.forks>2</test.forks>
    <!-- Six minutes for a test (see surefire), and so many seconds for those of a module. -->
    <test.timeout.mode>enabled</test.timeout.mode>
    <test.jvm.seconds>2400</test.jvm.seconds>
    <!-- Left to "mvn verify -Psoak", which takes as long as one says. -->
    <it.excluded.soak>**/SoakIT.java</it.excluded.soak>
    <jacoco.version>0.8.16</jacoco.version>
    <japicmp.version>0.27.0</japicmp.version>
    <jdeb.version>1.14</jdeb.version>
    <jedis.version>7.5.3</jedis.version>
    <jetcd.version>0.8.7</jetcd.version>
    <jline.version>3.30.17</jline.version>
    <jmh.version>1.37</jmh.version>
    <jspecify.version>1.0.1</jspecify.version>
    <!-- Ratis's test jars are compiled against Jupiter 5.14; do not go to 6 before they do. -->
    <junit.version>5.14.4</junit.version>
    <lettuce.version>7.9.0.RELEASE</lettuce.version>
    <logback.version>1.5.38</logback.version>
    <maven-antrun-plugin.version>3.2.0</maven-antrun-plugin.version>
    <maven-assembly-plugin.version>3.7.1</maven-assembly-plugin.version>
    <maven-clean-plugin.version>3.5.0</maven-clean-plugin.version>
    <maven-compiler-plugin.version>3.15.0</maven-compiler-plugin.version>
    <maven-dependency-plugin.version>3.11.0</maven-dependency-plugin.version>
    <maven-deploy-plugin.version>3.1.4</maven-deploy-plugin.version>
    <maven-enforcer-plugin.version>3.6.3</maven-enforcer-plugin.version>
    <maven-gpg-plugin.version>3.2.8</maven-gpg-plugin.version>
    <maven-install-plugin.version>3.1.4</maven-install-plugin.version>
    <maven-jar-plugin.version>3.5.1</maven-jar-plugin.version>
    <maven-javadoc-plugin.version>3.12.0</maven-javadoc-plugin.version>
    <maven-resources-plugin.version>3.5.0</maven-resources-plugin.version>
    <maven-site-plugin.version>3.22.0</maven-site-plugin.version>
    <maven-source-plugin.version>3.4.0</maven-source-plugin.version>
    <maven-surefire.version>3.5.6</maven-surefire.version>
    <maven.compiler.release>17</maven.compiler.release>
    <!-- Of tests and examples, nothing is published or signed. -->
    <maven.deploy.skip>false</maven.deploy.skip>
    <micrometer.version>1.16.5</micrometer.version>
    <!-- The Automatic-Module-Name of a jar; each library sets its own. -->
    <module.name>io.ratiskv.unpublished</module.name>
    <netty.version>4.2.21.Final</netty.version>
    <nullaway.version>0.14.3</nullaway.version>
    <picocli.version>4.7.7</picocli.version>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <prometheus.version>1.10.0</prometheus.version>
    <!-- The last of the line that runs on Maven 3.8; 4.0 wants 3.9. -->
    <protobuf-maven-plugin.version>3.10.3</protobuf-maven-plugin.version>
    <protobuf.version>3.25.9</protobuf.version>
    <ratis-thirdparty.version>1.1.0</ratis-thirdparty.version>
    <ratis.version>3.3.0</ratis.version>
    <!-- For Spring Boot 3 and 4. -->
    <shedlock-6.version>6.10.0</shedlock-6.version>
    <shedlock-7.version>7.6.0</shedlock-7.version>
    <slf4j.version>2.0.18</slf4j.version>
    <spotless-maven-plugin.version>3.11.0</spotless-maven-plugin.version>
    <spring-boot-4.version>4.2.0</spring-boot-4.version>
    <spring-boot.version>3.5.16</spring-boot.version>
    <!-- JVM flags of the tests that depend on the JDK; see the profile jdk24. -->
    <test.jvm.flags/>
    <!-- Set by the profile coverage. -->
    <test.coverage.agent/>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- Our modules -->
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-protocol</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-statemachine</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-service</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-client-micrometer</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-embedded</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-recipes</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-redis</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.ratiskv</groupId>
        <artifactId>kv-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>

      <!-- Ratis. Its BOM is not published for 3.3.0, so each module is named. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-client</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-common</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-grpc</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-metrics-api</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server-api</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-shell</artifactId>
        <version>${ratis.version}</version>
        <exclusions>
          <exclusion>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-simple</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-client</artifactId>
        <version>${ratis.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-common</artifactId>
        <version>${ratis.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server</artifactId>
        <version>${ratis.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>

      <!-- gRPC and protobuf under names of Ratis's own, so that they never meet those of an application. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-thirdparty-misc</artifactId>
        <version>${ratis-thirdparty.version}</version>
      </dependency>

      <!-- Others -->
      <dependency>
        <groupId>com.dynatrace.hash4j</groupId>
        <artifactId>hash4j</artifactId>
        <version>${hash4j.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-core</artifactId>
        <version>${micrometer.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-core</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-exposition-textformats</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-instrumentation-jvm</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jline</groupId>
        <artifactId>jline-reader</artifactId>
        <version>${jline.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>jul-to-slf4j</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>

      <!-- Tests -->
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>io.lettuce</groupId>
        <artifactId>lettuce-core</artifactId>
        <version>${lettuce.version}</version>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>redis.clients</groupId>
        <artifactId>jedis</artifactId>
        <version>${jedis.version}</version>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless-maven-plugin.version}</version>
          <configuration>
            <java>
              <includes>
                <include>src/main/java/**/*.java</include>
                <include>src/test/java/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
              </googleJavaFormat>
              <removeUnusedImports/>
            </java>
          </configuration>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>${protobuf-maven-plugin.version}</version>
          <configuration>
            <protocVersion>${protobuf.version}</protocVersion>
            <binaryMavenPlugins>
              <binaryMavenPlugin>
                <groupId>io.grpc</groupId>
                <artifactId>protoc-gen-grpc-java</artifactId>
                <version>${grpc.version}</version>
              </binaryMavenPlugin>
            </binaryMavenPlugins>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-antrun-plugin</artifactId>
          <version>${maven-antrun-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-assembly-plugin</artifactId>
          <version>${maven-assembly-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>${maven-clean-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>${maven-compiler-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${maven-dependency-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>${maven-deploy-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>${maven-enforcer-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${maven-surefire.version}</version>
          <configuration>
            <forkCount>1</forkCount>
            <reuseForks>true</reuseForks>
            <argLine>-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djdk.tls.server.enableSessionTicketExtension=false ${test.jvm.flags} @{test.coverage.agent}</argLine>
            <!-- A test that hangs fails, with what each thread was at. -->
            <forkedProcessTimeoutInSeconds>${test.jvm.seconds}</forkedProcessTimeoutInSeconds>
            <properties>
              <configurationParameters>
                junit.jupiter.execution.timeout.default = 6 m
                junit.jupiter.execution.timeout.mode = ${test.timeout.mode}
                junit.jupiter.execution.timeout.threaddump.enabled = true
              </configurationParameters>
            </properties>
            <systemPropertyVariables>
              <logback.configurationFile>${maven.multiModuleProjectDirectory}/.mvn/logback-test.xml</logback.configurationFile>
            </systemPropertyVariables>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>${maven-install-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${maven-jar-plugin.version}</version>
          <configuration>
            <archive>
              <manifest>
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
              <manifestEntries>
                <Automatic-Module-Name>${module.name}</Automatic-Module-Name>
              </manifestEntries>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>${maven-resources-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-site-plugin</artifactId>
          <version>${maven-site-plugin.version}</version>
          <configuration>
            <!-- One site for all modules. -->
            <skip>true</skip>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${maven-surefire.version}</version>
          <configuration>
            <forkCount>${test.forks}</forkCount>
            <reuseForks>true</reuseForks>
            <!-- First the classes of a module's root package: they start servers, and take longest. -->
            <runOrder>alphabetical</runOrder>
            <argLine>-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djdk.tls.server.enableSessionTicketExtension=false ${test.jvm.flags} @{test.coverage.agent}</argLine>
            <!-- A test that hangs fails, with what each thread was at. -->
            <forkedProcessTimeoutInSeconds>${test.jvm.seconds}</forkedProcessTimeoutInSeconds>
            <properties>
              <configurationParameters>
                junit.jupiter.execution.timeout.default = 6 m
                junit.jupiter.execution.timeout.mode = ${test.timeout.mode}
                junit.jupiter.execution.timeout.threaddump.enabled = true
              </configurationParameters>
            </properties>
            <systemPropertyVariables>
              <logback.configurationFile>${maven.multiModuleProjectDirectory}/.mvn/logback-test.xml</logback.configurationFile>
            </systemPropertyVariables>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>flatten-maven-plugin</artifactId>
          <version>${flatten-maven-plugin.version}</version>
          <configuration>
            <flattenMode>ossrh</flattenMode>
            <outputDirectory>${project.build.directory}</outputDirectory>
            <updatePomFile>true</updatePomFile>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <executions>
          <execution>
            <!-- After the unit tests and before the long integration tests. -->
            <id>check-format</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>check</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <compilerArgs>
            <!-- Joining strings by invokedynamic prepares each place where it is done at its first use, and a start
                 is full of these. -->
            <arg>-XDstringConcat=inline</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>enforce</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>[3.8,)</version>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>[17,)</version>
                </requireJavaVersion>
                <requirePluginVersions/>
                <dependencyConvergence/>
                <requireUpperBoundDeps/>
                <bannedDependencies>
                  <!-- What other libraries bring is theirs; ours is not written against these. -->
                  <searchTransitive>false</searchTransitive>
                  <excludes>
                    <exclude>com.google.guava:*</exclude>
                    <exclude>org.mockito:*</exclude>
                    <exclude>org.projectlombok:*</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Only "mvn site" needs it: the manual becomes the source of the site. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <inherited>false</inherited>
        <executions>
          <execution>
            <id>manual</id>
            <phase>pre-site</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy file=".mvn/site.xml" todir="${project.build.directory}/manual"/>
                <copy file="README.md" tofile="${project.build.directory}/manual/markdown/index.md"/>
                <copy todir="${project.build.directory}/manual/markdown">
                  <fileset dir="." includes="*.md,docs/*.md,examples/*.md"/>
                </copy>
                <copy todir="${project.build.directory}/manual/resources">
                  <fileset dir="." includes="LICENSE,docs/*.svg,examples/**/*.java,examples/*.py"/>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-site-plugin</artifactId>
        <inherited>false</inherited>
        <configuration>
          <skip>false</skip>
          <siteDirectory>${project.build.directory}/manual</siteDirectory>
        </configuration>
        <dependencies>
          <dependency>
            <groupId>org.apache.maven.doxia</groupId>
            <artifactId>doxia-module-markdown</artifactId>
            <version>${doxia-module-markdown.version}</version>
          </dependency>
        </dependencies>
      </plugin>
      <plugin>
        <!-- With the Javadoc in them, which an IDE shows. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
        <version>${maven-source-plugin.version}</version>
        <configuration>
          <skipSource>${maven.deploy.skip}</skipSource>
        </configuration>
        <executions>
          <execution>
            <id>sources</id>
            <goals>
              <goal>jar-no-fork</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <reporting>
    <excludeDefaults>true</excludeDefaults>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <version>${maven-javadoc-plugin.version}</version>
        <inherited>false</inherited>
        <configuration>
          <!-- What users import. -->
          <excludePackageNames>*.internal,*.internal.*</excludePackageNames>
          <skippedModules>kv-protocol,kv-statemachine,kv-service,kv-redis,kv-cli,integration-tests,kv-dist,kv-examples,kv-spring-boot-example,kv-spring-boot-4-test</skippedModules>
          <doclint>none</doclint>
          <quiet>true</quiet>
          <detectJavaApiLink>false</detectJavaApiLink>
        </configuration>
        <reportSets>
          <reportSet>
            <reports>
              <report>aggregate</report>
            </reports>
          </reportSet>
        </reportSets>
      </plugin>
    </plugins>
  </reporting>

  <profiles>
    <profile>
      <!-- Not as a part of somebody else's build: Error Prone needs .mvn/jvm.config, of which Maven reads only that of the
           outermost folder. -->
      <id>checks</id>
      <activation>
        <file>
          <exists>${maven.multiModuleProjectDirectory}/kv-protocol/pom.xml</exists>
        </file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <showWarnings>true</showWarnings>
              <showDeprecation>true</showDeprecation>
              <compilerArgs combine.children="append">
                <!-- processing: reports annotations that no processor claims, which is all of them. classfile: those that
                     Ratis's copy of gRPC names and nobody needs. -->
                <arg>-Xlint:all,-processing,-classfile</arg>
                <arg>-Werror</arg>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne -Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=io.ratiskv</arg>
                  </compilerArgs>
                </configuration>
              </execution>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <!-- Tests pass null on purpose, and JUnit fills fields that NullAway holds for unset. LockNotBeforeTry wants
                         each lock released in a finally block; the tests of locks do it step by step. -->
                    <arg>-Xplugin:ErrorProne -Xep:NullAway:OFF -Xep:LockNotBeforeTry:OFF</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- What a public repository wants beside the jars: sources, Javadoc, and poms that need no parent. See "Releasing"
           in CONTRIBUTING.md. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>enforce-release</id>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <requireProperty>
                      <property>repository.url</property>
                      <message>Name the public address of the repository: -Drepository.url=https://...</message>
                    </requireProperty>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>${maven-javadoc-plugin.version}</version>
            <configuration>
              <skip>${maven.deploy.skip}</skip>
              <doclint>none</doclint>
              <quiet>true</quiet>
            </configuration>
            <executions>
              <execution>
                <id>javadoc</id>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>${maven-gpg-plugin.version}</version>
            <configuration>
              <skip>${maven.deploy.skip}</skip>
            </configuration>
            <executions>
              <execution>
                <id>sign</id>
                <phase>verify</phase>
                <goals>
                  <goal>sign</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>flatten-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>flatten</id>
                <phase>process-resources</phase>
                <goals>
                  <goal>flatten</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Measurements; see benchmarks/README.md. -->
      <id>benchmarks</id>
      <modules>
        <module>benchmarks/jmh</module>
      </modules>
    </profile>
    <profile>
      <!-- Writes the coverage of each module's own tests to its target/site/jacoco. -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>${jacoco.version}</version>
            <configuration>
              <propertyName>test.coverage.agent</propertyName>
              <excludes>
                <exclude>io/ratiskv/protocol/v1/*</exclude>
              </excludes>
            </configuration>
            <executions>
              <execution>
                <id>coverage</id>
                <goals>
                  <goal>prepare-agent</goal>
                  <goal>report</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Runs the soak alone of the integration tests: -Dsoak.minutes=30 -Dseed=17 -->
      <id>soak</id>
      <properties>
        <it.test>SoakIT</it.test>
        <!-- Other modules have integration tests too. -->
        <failsafe.failIfNoSpecifiedTests>false</failsafe.failIfNoSpecifiedTests>
        <!-- It takes as long as it is told to. -->
        <test.timeout.mode>disabled</test.timeout.mode>
        <test.jvm.seconds>0</test.jvm.seconds>
      </properties>
    </profile>
    <profile>
      <!-- Spotless wants google-java-format 1.30 or newer on recent JDKs, and 1.29 dropped JDK 17. -->
      <id>jdk21</id>
      <activation>
        <jdk>[21,)</jdk>
      </activation>
      <properties>
        <google-java-format.version>1.34.1</google-java-format.version>
      </properties>
    </profile>
    <profile>
      <!-- Netty, in gRPC and in Ratis, loads native code and uses sun.misc.Unsafe; JDK 17 does
           not know the second flag. -->
      <id>jdk24</id>
      <activation>
        <jdk>[24,)</jdk>
      </activation>
      <properties>
        <test.jvm.flags>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</test.jvm.flags>
      </properties>
    </profile>
  </profiles>
</project>
