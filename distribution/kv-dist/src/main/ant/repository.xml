<?xml version="1.0" encoding="UTF-8"?>
<!-- Lays out the libraries as a Maven repository. The deploy plugin could do that too, but it fails offline
     and leaves metadata in the user's local repository. The pom passes: root, version, repository. -->
<project name="repository" default="repository" xmlns:if="ant:if">
  <!-- Snapshot files are named with the build's timestamp. Otherwise Maven would never replace its cached copies. -->
  <tstamp>
    <format property="built" pattern="yyyyMMdd.HHmmss" timezone="UTC" locale="en,US"/>
    <format property="updated" pattern="yyyyMMddHHmmss" timezone="UTC" locale="en,US"/>
  </tstamp>
  <condition property="snapshot">
    <matches string="${version}" pattern="-SNAPSHOT$"/>
  </condition>
  <loadresource property="file.version">
    <string value="${version}"/>
    <filterchain>
      <replacestring from="-SNAPSHOT" to="-${built}-1"/>
    </filterchain>
  </loadresource>

  <!-- Maven derives the names of jars and sources from the snapshot element, as Gradle does. -->
  <macrodef name="pom">
    <attribute name="name"/>
    <attribute name="in"/>
    <sequential>
      <copy file="${root}/@{in}/@{name}/target/.flattened-pom.xml"
            tofile="${repository}/io/ratiskv/@{name}/${version}/@{name}-${file.version}.pom"/>
      <echoxml file="${repository}/io/ratiskv/@{name}/${version}/maven-metadata.xml" if:set="snapshot">
        <metadata>
          <groupId>io.ratiskv</groupId>
          <artifactId>@{name}</artifactId>
          <version>${version}</version>
          <versioning>
            <snapshot>
              <timestamp>${built}</timestamp>
              <buildNumber>1</buildNumber>
            </snapshot>
            <lastUpdated>${updated}</lastUpdated>
          </versioning>
        </metadata>
      </echoxml>
    </sequential>
  </macrodef>

  <macrodef name="library">
    <attribute name="name"/>
    <attribute name="in" default="."/>
    <sequential>
      <pom name="@{name}" in="@{in}"/>
      <copy file="${root}/@{in}/@{name}/target/@{name}-${version}.jar"
            tofile="${repository}/io/ratiskv/@{name}/${version}/@{name}-${file.version}.jar"/>
      <copy file="${root}/@{in}/@{name}/target/@{name}-${version}-sources.jar"
            tofile="${repository}/io/ratiskv/@{name}/${version}/@{name}-${file.version}-sources.jar"/>
    </sequential>
  </macrodef>

  <target name="repository">
    <delete dir="${repository}"/>

    <!-- The BOM and all artifacts that it lists; MavenRepositoryIT compares them. -->
    <pom name="kv-bom" in="distribution"/>
    <library name="kv-client"/>
    <library name="kv-protocol"/>
    <library name="kv-ratis"/>
    <library name="kv-server"/>
    <library name="kv-service"/>
    <library name="kv-statemachine"/>
    <library name="kv-client-micrometer" in="extensions"/>
    <library name="kv-embedded" in="extensions"/>
    <library name="kv-recipes" in="extensions"/>
    <library name="kv-redis" in="extensions"/>
    <library name="kv-rocksdb" in="extensions"/>
    <library name="kv-spring-boot-starter" in="extensions"/>
    <library name="kv-testkit" in="extensions"/>

    <fileset id="published" dir="${repository}" includes="**/*.jar,**/*.pom,**/*.xml"/>
    <checksum algorithm="MD5" fileext=".md5">
      <fileset refid="published"/>
    </checksum>
    <checksum algorithm="SHA-1" fileext=".sha1">
      <fileset refid="published"/>
    </checksum>
  </target>
</project>
