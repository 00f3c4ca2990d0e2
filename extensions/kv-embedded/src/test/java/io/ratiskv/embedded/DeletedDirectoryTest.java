package io.ratiskv.embedded;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.BeforeRelease;
import io.ratiskv.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeletedDirectoryTest {
  @Slow
  @Test
  void aMemberReportsThatItsDirectoryIsGoneAndWaitsForItInsteadOfStartingEmpty(
      @TempDir Path directory) throws Exception {
    Path data = directory.resolve("Acme, Inc ${user.name}");
    String members = member("n1");
    BlockingQueue<MemberFailure> failures = new LinkedBlockingQueue<>();
    try (KvMember member = KvMember.builder("n1", members, data).onFailure(failures::add).start()) {
      assertThat(member.awaitRunning(Duration.ofSeconds(60))).as(member::status).isTrue();
      member.client().put("key", "value");

      Path moved = Files.move(data, directory.resolve("moved"));
      assertThat(failures.poll(60, SECONDS)).asString().contains("was deleted or moved");
      assertThat(failures.poll(20, SECONDS)).asString().contains("does not start empty");
      assertThat(data).doesNotExist();

      Files.move(moved, data);
      assertThat(member.awaitRunning(Duration.ofSeconds(60))).isTrue();
      assertThat(member.client().get("key").valueAsString()).isEqualTo("value");
    }
  }

  @BeforeRelease
  @Test
  void aMemberWhoseDirectoryIsGoneRejoinsItsCluster(@TempDir Path directory) throws Exception {
    String members = String.join(",", member("n1"), member("n2"), member("n3"));
    BlockingQueue<MemberFailure> failures = new LinkedBlockingQueue<>();
    Path data = directory.resolve("n3");
    try (KvMember first = KvMember.builder("n1", members, directory.resolve("n1")).start();
        KvMember second = KvMember.builder("n2", members, directory.resolve("n2")).start();
        KvMember third = KvMember.builder("n3", members, data).onFailure(failures::add).start()) {
      assertThat(third.awaitRunning(Duration.ofSeconds(60))).isTrue();
      first.client().put("key", "value");

      Files.move(data, directory.resolve("moved"));
      assertThat(failures.poll(60, SECONDS)).asString().contains("was deleted or moved");

      assertThat(third.awaitRunning(Duration.ofSeconds(60))).as(third::status).isTrue();
      assertThat(second.members().retired()).contains("n3");
    }
  }

  private static String member(String id) {
    return id + "=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + FreePorts.next();
  }
}
