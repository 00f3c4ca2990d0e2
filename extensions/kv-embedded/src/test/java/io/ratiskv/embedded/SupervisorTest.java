package io.ratiskv.embedded;

import static io.ratiskv.testing.Undeclared.raise;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a member handles failures of its server. */
@Slow
class SupervisorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;

  private final BlockingQueue<MemberFailure> failures = new LinkedBlockingQueue<>();
  private final BlockingQueue<Fatal> servers = new LinkedBlockingQueue<>();

  @Test
  void aFailedServerRestartsAndTheApplicationIsNotified() throws Exception {
    try (Supervisor member = Supervisor.start("n1", starter(), failures::add)) {
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();
      fail(Fatal.Reason.LOG_FAILED, "the disk is full", new IOException());
      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .hasToString("member n1 stopped and will restart: the disk is full");
      assertThat(member.status()).isEqualTo("the disk is full");
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();
      assertThat(member.status()).isEqualTo("running");

      fail(Fatal.Reason.LOG_FAILED, "the disk is full", new IOException());
      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isNotNull();
    }
  }

  @Test
  void aMemberRestartsAfterAnOutOfMemoryErrorButNotAfterAnotherError() throws Exception {
    Consumer<MemberFailure> listener =
        failure -> {
          failures.add(failure);
          throw new OutOfMemoryError("the heap is still full");
        };
    try (Supervisor member = Supervisor.start("n1", starter(), listener)) {
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();
      fail(Fatal.Reason.APPLY_FAILED, "no heap", new OutOfMemoryError());
      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .hasToString("member n1 stopped and will restart: no heap");
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();

      fail(Fatal.Reason.APPLY_FAILED, "no class", new NoClassDefFoundError());
      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .hasToString("member n1 stopped permanently: no class");
      assertThat(member.awaitRunning(TIMEOUT)).isFalse();
    }
  }

  @Test
  void aMemberThatFillsTheHeapAtItsFirstStartDoesNotFillItAgain() throws Exception {
    Supervisor.Starter tooLarge =
        (fatal, status) -> {
          servers.add(fatal);
          throw new OutOfMemoryError("no heap");
        };
    try (Supervisor member = Supervisor.start("n1", tooLarge, failures::add)) {
      assertThat(member.awaitRunning(TIMEOUT)).isFalse();

      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .hasToString(
              "member n1 stopped permanently: its data does not fit into the heap; raise -Xmx: no heap");
      assertThat(servers).hasSize(1);
    }
  }

  @Test
  void aMemberThatFillsTheHeapWithTheLeadersSnapshotDoesNotLoadItAgain() throws Exception {
    try (Supervisor member = Supervisor.start("n1", starter(), failures::add)) {
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();

      fail(Fatal.Reason.SNAPSHOT_INSTALL_FAILED, "no heap", new OutOfMemoryError());

      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS).isFinal()).isTrue();
    }
  }

  /** Simulates a disk that fills up before the server has received all data. */
  @Test
  void theApplicationReceivesTheRootCauseOfAFailureDuringStartup() throws Exception {
    Supervisor.Starter full =
        (fatal, status) -> {
          fatal.halt(Fatal.Reason.LOG_FAILED, "the disk is full", new IOException());
          throw new IOException("n1 failed before it had all data");
        };
    try (Supervisor member = Supervisor.start("n1", full, failures::add)) {
      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .hasToString("member n1 stopped and will restart: the disk is full");
      assertThat(member.isRunning()).isFalse();
      assertThat(member.status()).isEqualTo("the disk is full");
    }
  }

  @Test
  void theFailureListenerMayCloseItsMember() {
    CompletableFuture<Supervisor> member = new CompletableFuture<>();
    Supervisor.Starter broken =
        (fatal, status) -> {
          throw new IOException("no disk");
        };
    member.complete(Supervisor.start("n1", broken, failure -> member.join().close()));
    // The timeout is shorter than the restart delay.
    await().atMost(Duration.ofSeconds(4)).until(() -> member.join().status().equals("closed"));
  }

  @ParameterizedTest(name = "the listener rethrows the interrupt: {0}")
  @ValueSource(booleans = {true, false})
  void aCloseThatInterruptsTheFailureListenerEndsTheMember(boolean rethrows) throws Exception {
    Supervisor.Starter broken =
        (fatal, status) -> {
          servers.add(fatal);
          throw new IOException("no disk");
        };
    Consumer<MemberFailure> blocking =
        failure -> {
          failures.add(failure);
          try {
            new CountDownLatch(1).await();
          } catch (InterruptedException e) {
            if (rethrows) {
              throw raise(e);
            }
          }
        };
    Supervisor member = Supervisor.start("n1", broken, blocking);
    try (member) {
      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isNotNull();
    }
    assertThat(member.status()).isEqualTo("closed");
    assertThat(servers).as("starts").hasSize(1);
  }

  private void fail(Fatal.Reason reason, String message, Throwable cause)
      throws InterruptedException {
    servers.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS).halt(reason, message, cause);
  }

  private Supervisor.Starter starter() {
    Member self = Member.parse(KvMemberTest.members("n1"));
    ServerConfig config = ServerConfig.builder("kv", "n1", List.of(self), directory).build();
    return (fatal, status) -> {
      servers.add(fatal);
      return KvServer.start(config, fatal, other -> true, status);
    };
  }
}
