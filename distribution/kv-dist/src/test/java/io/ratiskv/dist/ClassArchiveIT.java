package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how the launcher creates its class data archives in the background. A script stands in for
 * Java, so each test controls when that work finishes. {@link PackageIT} creates real archives.
 */
@Slow
@EnabledOnOs(OS.LINUX)
class ClassArchiveIT {
  /** A fake Java, whose self-test records its pid and runs until the file "finish" exists. */
  private static final String JAVA =
      """
      #!/usr/bin/env bash
      test=${0%/jdk/bin/java}
      case $* in
        *' selftest')
          echo $$ >> "$test/selftests"
          until [ -e "$test/finish" ] || [ ! -e "$test" ]; do sleep 0.05; done ;;
        -Xshare:dump*) [[ ! -e $test/cannot-dump && -z $JAVA_TOOL_OPTIONS ]] && echo classes > "${3#*=}" ;;
        *-XX:SharedArchiveFile=*) echo with archive ;;
        *) echo without archive ;;
      esac
      """;

  private static final String INSTALL =
      "rm -rf kv; mkdir -p kv/{bin,lib,cache}; cp \"$1\" kv/bin; touch kv/lib/kv-cli-1.jar";

  @TempDir Path directory;

  @BeforeEach
  void install() throws Exception {
    Files.writeString(Files.createDirectories(directory.resolve("jdk/bin")).resolve("java"), JAVA);
    Files.writeString(directory.resolve("jdk/release"), "JAVA_VERSION=\"25\"\n");
    run("mkdir tmp; touch selftests; chmod +x jdk/bin/java; " + INSTALL);
  }

  @AfterEach
  void nothingIsLeftRunningOrInTheTemporaryDirectory() throws Exception {
    finish();
    assertThat(directory.resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void theArchivesAreCreatedOnceWithoutBlockingCommandsOrTheirPipes() throws Exception {
    assertThat(run("for _ in 1 2 3; do kv get a 2>&1 7>&1 | cat & done; wait").lines())
        .hasSize(3)
        .containsOnly("without archive");
    awaitSelfTest(1);

    finish();

    assertThat(run("kv get a; kv dev")).isEqualTo("with archive\nwith archive\n");
    assertThat(run("ls kv/cache")).isEqualTo("kv-25-client.jsa\nkv-25.jsa\n");
    assertThat(selfTests()).hasSize(1);
  }

  @Test
  void archiveCreationHasLowPriorityItsOwnSessionAndNoLockVariables() throws Exception {
    assumeThat(Programs.isOnPath("setsid")).as("setsid").isTrue();
    run("KV_LOCK_KEY=a#1 kv get a");
    Path process = Path.of("/proc", Long.toString(awaitSelfTest(1).pid()));

    int session = 3;
    int niceness = 16;
    assertThat(stat(process, session)).isNotEqualTo(stat(Path.of("/proc/self"), session));
    assertThat(stat(process, niceness)).isGreaterThanOrEqualTo(10);
    assertThat(process.resolve("environ")).content().doesNotContain("KV_LOCK_KEY");
  }

  @Test
  void helpStartsNoBackgroundWork() throws Exception {
    run("kv; kv --help; kv help put; kv --version; kv completion bash");

    finish();

    assertThat(selfTests()).isEmpty();
  }

  @Test
  void aLaterCommandRestartsArchiveCreationAfterItWasKilled() throws Exception {
    run("kv get a");
    awaitSelfTest(1).destroyForcibly();
    awaitIdle();
    run("kv get a");
    ProcessHandle selfTest = awaitSelfTest(2);
    selfTest.parent().orElseThrow().destroyForcibly();
    selfTest.destroyForcibly();
    awaitIdle();
    // A killed shell cannot clean up.
    run("rm -r tmp/*; kv get a");
    awaitSelfTest(3);

    finish();

    assertThat(run("kv get a")).isEqualTo("with archive\n");
  }

  @Test
  void nothingIsWrittenToAnInstallationThatReplacedTheOriginalOne() throws Exception {
    run("kv get a");
    awaitSelfTest(1);
    run(INSTALL);

    finish();

    assertThat(directory.resolve("kv/cache")).isEmptyDirectory();
  }

  @Test
  void theArchivesAreKeptIfTheFileSystemAllocatesBlocksForAnUnchangedJar() throws Exception {
    String jar = "kv/lib/kv-cli-1.jar";
    run("truncate -s 64K " + jar + "; touch -d @0 " + jar + "; kv get a");
    awaitSelfTest(1);
    run("head -c 64K /dev/zero > " + jar + "; touch -d @0 " + jar);

    finish();

    assertThat(run("kv get a")).isEqualTo("with archive\n");
  }

  @Test
  void aJavaThatCannotCreateArchivesIsTriedOnlyOnce() throws Exception {
    assertThat(run("touch finish cannot-dump; kv --create-class-archive || echo $?"))
        .isEqualTo("8\n");

    assertThat(run("kv get a")).isEqualTo("without archive\n");
    finish();
    assertThat(selfTests()).hasSize(1);
  }

  @Test
  void anExplicitCreationWaitsForTheRunningOne() throws Exception {
    run("kv get a");
    awaitSelfTest(1);

    String files = run("(sleep 0.5; touch finish) & kv --create-class-archive; ls kv/cache");

    assertThat(files).isEqualTo("kv-25-client.jsa\nkv-25.jsa\n");
    assertThat(selfTests()).hasSize(1);
  }

  @Test
  void anExplicitCreationTriesAgainAfterAFailure() throws Exception {
    run("touch finish cannot-dump; kv --create-class-archive || rm cannot-dump");

    assertThat(run("kv --create-class-archive; kv get a")).isEqualTo("with archive\n");
  }

  @Test
  void theUsersFlagsDoNotReachTheCreationAndAnAotCacheReplacesTheArchive() throws Exception {
    run("touch finish; JAVA_TOOL_OPTIONS=-XX:+UseG1GC kv --create-class-archive");

    assertThat(run("kv get a; JDK_JAVA_OPTIONS=-XX:AOTCache=app.aot kv get a 2>&1"))
        .isEqualTo("with archive\nwithout archive\n");
  }

  private String run(String script) throws IOException, InterruptedException {
    return Bash.run(
        directory,
        "export JAVA_HOME=$PWD/jdk TMPDIR=$PWD/tmp PATH=$PWD/kv/bin:$PATH\n" + script,
        Path.of("../../kv").toAbsolutePath());
  }

  private List<String> selfTests() throws IOException {
    return Files.readAllLines(directory.resolve("selftests"));
  }

  private ProcessHandle awaitSelfTest(int number) throws IOException, InterruptedException {
    run("until [ $(wc -l < selftests) -ge " + number + " ]; do sleep 0.05; done");
    return ProcessHandle.of(Long.parseLong(selfTests().get(number - 1))).orElseThrow();
  }

  private void finish() throws IOException, InterruptedException {
    Files.writeString(directory.resolve("finish"), "");
    awaitIdle();
  }

  /** Waits until neither the launcher nor the fake Java runs, and the cache is unlocked. */
  private void awaitIdle() throws IOException, InterruptedException {
    run("pwd > pattern; while grep -qsFf pattern /proc/[0-9]*/cmdline; do sleep 0.05; done");
    // The fake Java's "sleep" inherits the lock, and outlives it when it is killed.
    run("if command -v flock; then flock kv/cache true; fi");
  }

  /** Returns a field of /proc/PID/stat, counted from the one after the program's name. */
  private static long stat(Path process, int field) throws IOException {
    String stat = Files.readString(process.resolve("stat"));
    return Long.parseLong(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[field]);
  }
}
