package io.ratiskv.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

@Slow
@ExtendWith(KvClusterExtension.class)
class LeaderElectionTest {
  private static final Duration TTL = Duration.ofSeconds(2);

  /** Longer than all waits of a test, so that no pause of the machine ends a leadership. */
  private static final Duration LONG_TTL = Duration.ofMinutes(5);

  private static TestCluster cluster;
  private static KvClient kv;

  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

  @BeforeAll
  static void start(TestCluster shared) {
    cluster = shared;
    kv = shared.client().timeout(Duration.ofSeconds(30)).build();
  }

  @AfterAll
  static void stop() {
    kv.close();
  }

  @AfterEach
  void allCandidatesHaveLeft() {
    assertThat(kv.count(KeyRange.prefix("election#"))).isZero();
  }

  @Test
  void aClosingLeaderIsNotifiedBeforeItsSuccessorIsElected() throws Exception {
    Candidate careful =
        new Candidate("first") {
          @Override
          public void ended() {
            assertThat(kv.get(key).found()).as("nobody else can be elected yet").isTrue();
            super.ended();
          }
        };
    LeaderElection first = join(careful);
    assertThat(event()).isEqualTo("first elected");
    assertThat(first.isLeader()).isTrue();
    try (LeaderElection second = join("second")) {
      assertThat(second.leader()).contains("first");
      assertThat(second.isLeader()).isFalse();
      first.close();
      assertThat(first.isLeader()).isFalse();
      assertThat(event()).isEqualTo("first ended");
      assertThat(event()).isEqualTo("second elected");
      assertThat(second.isLeader()).isTrue();
      assertThat(first.leader()).contains("second");
    }
    assertThat(event()).isEqualTo("second ended");
    assertThat(first.leader()).isEmpty();
  }

  @Test
  void aLeaderIsReelectedAfterAClusterOutage() throws Exception {
    Candidate only = new Candidate("only");
    try (LeaderElection election = LeaderElection.join(kv, "election", "only", TTL, only)) {
      assertThat(event()).isEqualTo("only elected");
      cluster.kill("n1");
      cluster.kill("n2");
      assertThat(event()).isEqualTo("only ended");
      cluster.restart("n1");
      cluster.restart("n2");
      assertThat(event()).isEqualTo("only elected");
      assertThat(election.leader()).contains("only");
    }
    assertThat(event()).isEqualTo("only ended");
  }

  @Test
  void aCandidateWhoseListenerThrowsYieldsLeadershipToTheNext() throws Exception {
    Candidate failing =
        new Candidate("failing") {
          @Override
          public void elected(String key, long token) {
            super.elected(key, token);
            throw new IllegalStateException("expected by the test");
          }
        };
    try (LeaderElection first = join(failing)) {
      assertThat(event()).isEqualTo("failing elected");
      assertThat(event()).isEqualTo("failing ended");
      try (LeaderElection second = join("second")) {
        String next = event();
        while (next.startsWith("failing")) {
          next = event();
        }
        assertThat(next).isEqualTo("second elected");
        assertThat(first.leader()).contains("second");
        assertThat(second.leader()).contains("second");
      }
    }
  }

  @Test
  void anElectionWarnsOnceDuringAnOutageInsteadOfAtEachRetry() {
    Logger logger = (Logger) LoggerFactory.getLogger(BackgroundTask.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.setLevel(Level.DEBUG);
    logger.addAppender(log);
    try (KvClient unreachable =
            KvClient.builder().endpoints("127.0.0.1:1").timeout(Duration.ofMillis(50)).build();
        LeaderElection election =
            LeaderElection.join(
                unreachable, "election", "any", TTL, new LeaderElection.Listener() {})) {
      await().until(() -> log.list.size() >= 2);
      assertThat(election.isLeader()).isFalse();
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    assertThat(log.list).extracting(ILoggingEvent::getLevel).startsWith(Level.WARN, Level.DEBUG);
    assertThat(log.list.get(0).getThrowableProxy()).isNull();
    assertThat(log.list.get(0).getFormattedMessage())
        .startsWith("The election election is retrying after")
        .contains("timed out after 50 ms");
  }

  /** Shutdown must not wait for the client's one-minute timeout. */
  @Test
  @Timeout(30)
  void electionsAndGroupsCloseImmediatelyWhileTheClusterIsDown() {
    try (KvClient unreachable =
        KvClient.builder().endpoints("127.0.0.1:1").timeout(Duration.ofMinutes(1)).build()) {
      LeaderElection.join(unreachable, "election", "any", TTL, new LeaderElection.Listener() {})
          .close();
      KvGroup.join(unreachable, "group", "any", "", TTL).close();
      LeaderElection waiting =
          LeaderElection.join(
              unreachable, "election", "any", TTL, new LeaderElection.Listener() {});
      await().until(() -> isInACall("kv election election"));
      waiting.close();
      KvGroup joining = KvGroup.join(unreachable, "group", "any", "", TTL);
      await().until(() -> isInACall("kv membership of any in group"));
      joining.close();
    }
  }

  private static boolean isInACall(String thread) {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(each -> each.getKey().getName().equals(thread))
        .flatMap(each -> Stream.of(each.getValue()))
        .anyMatch(frame -> frame.getClassName().equals(KvClient.class.getName()));
  }

  @Test
  void closingAnElectionDoesNotInterruptARunningListener() throws Exception {
    CountDownLatch mayEnd = new CountDownLatch(1);
    LeaderElection election =
        join(
            new Candidate("busy") {
              @Override
              public void elected(String key, long token) {
                throw new IllegalStateException("expected by the test");
              }

              @Override
              public void ended() {
                events.add("stops");
                try {
                  mayEnd.await();
                  super.ended();
                } catch (InterruptedException e) {
                  events.add("interrupted");
                }
              }
            });
    assertThat(event()).isEqualTo("stops");
    Thread closing = new Thread(election::close);
    closing.start();
    await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);
    mayEnd.countDown();
    assertThat(event()).isEqualTo("busy ended");
    closing.join();
  }

  @Test
  void aListenerMayCloseItsElection() throws Exception {
    CompletableFuture<LeaderElection> election = new CompletableFuture<>();
    election.complete(
        join(
            new Candidate("brief") {
              @Override
              public void elected(String key, long token) {
                election.join().close();
              }
            }));
    assertThat(event()).isEqualTo("brief ended");
    election.join().close();
  }

  private LeaderElection join(String candidate) {
    return join(new Candidate(candidate));
  }

  private static LeaderElection join(Candidate candidate) {
    return LeaderElection.join(kv, "election", candidate.name, LONG_TTL, candidate);
  }

  private String event() throws InterruptedException {
    return events.poll(40, TimeUnit.SECONDS);
  }

  private class Candidate implements LeaderElection.Listener {
    private final String name;
    String key = "";

    Candidate(String name) {
      this.name = name;
    }

    @Override
    public void elected(String key, long token) {
      assertThat(kv.get(key).version()).isEqualTo(token);
      this.key = key;
      events.add(name + " elected");
    }

    @Override
    public void ended() {
      events.add(name + " ended");
    }
  }
}
