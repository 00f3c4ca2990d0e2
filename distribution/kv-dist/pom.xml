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

  <artifactId>kv-dist</artifactId>
  <packaging>pom</packaging>

  <name>Ratis KV: packages</name>
  <description>The archive, the Debian package and the zipped Maven repository</description>

  <properties>
    <!-- The home page in the Debian package; only a release has one. -->
    <repository.url/>
    <tree>${project.build.directory}/ratis-kv-${project.version}/ratis-kv-${project.version}</tree>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.ratiskv</groupId>
      <artifactId>kv-cli</artifactId>
    </dependency>
    <!-- A library for applications, shipped in the archive with the others. -->
    <dependency>
      <groupId>io.ratiskv</groupId>
      <artifactId>kv-embedded</artifactId>
    </dependency>
    <!-- These two only order the build: the Maven repository needs them and the starter's dependencies. -->
    <dependency>
      <groupId>io.ratiskv</groupId>
      <artifactId>kv-bom</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.ratiskv</groupId>
      <artifactId>kv-spring-boot-starter</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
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

  <build>
    <plugins>
      <!-- In this order: the Maven repository, the notices and the SBOM, the archive, and the Debian package made from it. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>shipped-jars</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>list</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputAbsoluteArtifactFilename>true</outputAbsoluteArtifactFilename>
              <outputFile>${project.build.directory}/dependencies.txt</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>maven-repository</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <!-- The assembly plugin would keep the files of earlier builds, and the Containerfile's wildcard would
                     also match the archive of another version. -->
                <delete includeemptydirs="true" removeNotFollowedSymlinks="true">
                  <fileset dir="${project.build.directory}" includes="ratis-kv*/**" defaultexcludes="false"
                           followsymlinks="false"/>
                </delete>
                <ant antfile="src/main/ant/repository.xml">
                  <property name="root" location="../.."/>
                  <property name="version" value="${project.version}"/>
                  <property name="repository" location="${project.build.directory}/repository"/>
                </ant>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- The packages lack the modules' sources, so their README names classes without links. -->
            <id>readme</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy file="../../README.md" todir="${project.build.directory}" overwrite="true"/>
                <replaceregexp file="${project.build.directory}/README.md" encoding="UTF-8" flags="g"
                               match="\[(`\w+`)\]\([\w-]+/src/[\w/]+\.java\)" replace="\1"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>notices-and-sbom</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <java sourcefile="${project.basedir}/src/main/java/ThirdParty.java" fork="true"
                      classpath="${org.apache.ratis:ratis-thirdparty-misc:jar}"
                      resultproperty="exit.code" outputproperty="problems">
                  <jvmarg value="-XX:TieredStopAtLevel=1"/>
                  <arg file="${project.build.directory}/dependencies.txt"/>
                  <arg file="src/main/third-party"/>
                  <arg value="${project.version}"/>
                  <arg file="${project.build.directory}"/>
                </java>
                <fail message="${problems}">
                  <condition>
                    <isfailure code="${exit.code}"/>
                  </condition>
                </fail>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <!-- Ant's zip task would write times that depend on the time zone. -->
            <id>maven-repository</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <finalName>ratis-kv-${project.version}</finalName>
              <attach>false</attach>
              <descriptors>
                <descriptor>src/main/assembly/maven-repository.xml</descriptor>
              </descriptors>
            </configuration>
          </execution>
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <finalName>ratis-kv-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <tarLongFileMode>posix</tarLongFileMode>
              <descriptors>
                <descriptor>src/main/assembly/archive.xml</descriptor>
              </descriptors>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.vafer</groupId>
        <artifactId>jdeb</artifactId>
        <version>${jdeb.version}</version>
        <executions>
          <execution>
            <id>debian-package</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
            <configuration>
              <deb>${project.build.directory}/ratis-kv_${project.version}_all.deb</deb>
              <controlDir>${project.basedir}/src/main/deb/control</controlDir>
              <attach>false</attach>
              <snapshotExpand>false</snapshotExpand>
              <skipPOMs>false</skipPOMs>
              <dataSet>
                <data>
                  <type>directory</type>
                  <src>${tree}/lib</src>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share/ratis-kv/lib</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>file</type>
                  <src>${tree}/bin/kv</src>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share/ratis-kv/bin</prefix>
                    <filemode>755</filemode>
                  </mapper>
                </data>
                <data>
                  <type>link</type>
                  <symlink>true</symlink>
                  <linkName>/usr/bin/kv</linkName>
                  <linkTarget>../share/ratis-kv/bin/kv</linkTarget>
                </data>
                <data>
                  <!-- Only root may write here, because every user of kv runs these files. -->
                  <type>template</type>
                  <paths>
                    <path>/var/cache/ratis-kv</path>
                  </paths>
                </data>
                <data>
                  <type>link</type>
                  <symlink>true</symlink>
                  <linkName>/usr/share/ratis-kv/cache</linkName>
                  <linkTarget>../../../var/cache/ratis-kv</linkTarget>
                </data>
                <data>
                  <type>directory</type>
                  <src>${tree}/config</src>
                  <includes>*.properties</includes>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share/doc/ratis-kv/examples</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>directory</type>
                  <src>${project.basedir}/src/main/deb/etc</src>
                  <includes>logback.xml</includes>
                  <conffile>true</conffile>
                  <mapper>
                    <type>perm</type>
                    <prefix>/etc/ratis-kv</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>file</type>
                  <src>${maven.multiModuleProjectDirectory}/distribution/config/one.properties</src>
                  <dst>kv.properties</dst>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share/ratis-kv/defaults</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/main/deb/etc/server.env</src>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share/ratis-kv/defaults</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>directory</type>
                  <src>${tree}/systemd</src>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/lib/systemd/system</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>directory</type>
                  <src>${tree}</src>
                  <includes>NOTICE,*.md,*.json,*.txt,docs/**,examples/**,kv-protocol/**,monitoring/**</includes>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share/doc/ratis-kv</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>file</type>
                  <src>${tree}/LICENSE</src>
                  <dst>copyright</dst>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share/doc/ratis-kv</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <type>link</type>
                  <symlink>true</symlink>
                  <linkName>/usr/share/doc/ratis-kv/LICENSE</linkName>
                  <linkTarget>copyright</linkTarget>
                </data>
                <data>
                  <type>directory</type>
                  <src>${project.basedir}/src/main/deb/completion</src>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
              </dataSet>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <phase>test-compile</phase>
            <goals>
              <goal>testCompile</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <id>integration-tests</id>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <systemPropertyVariables>
                <kv.version>${project.version}</kv.version>
                <kv.local.repository>${settings.localRepository}</kv.local.repository>
                <kv.maven.home>${maven.home}</kv.maven.home>
              </systemPropertyVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-deploy-plugin</artifactId>
        <configuration>
          <skip>true</skip>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>full</id>
      <dependencies>
        <!-- Only orders the build. The manuals and the process tests each start many JVMs, and would starve each other. -->
        <dependency>
          <groupId>io.ratiskv</groupId>
          <artifactId>integration-tests</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
