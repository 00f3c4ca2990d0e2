package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.internal.net.NetworkThreads;
import io.ratiskv.ratis.server.RatisTimers;
import io.ratiskv.testing.Slow;
import java.nio.channels.Pipe;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioTask;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.TimeoutExecutor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ends the threads that a full heap can end. */
@Slow
class DeadThreadsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;

  private final BlockingQueue<MemberFailure> failures = new LinkedBlockingQueue<>();

  @Test
  void callsAndWatchesContinueAfterTheNetworkThreadsOfTheClientHaveDied() throws Exception {
    try (KvMember member = start()) {
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();
      KvClient client = member.client();
      client.put("before", "v");
      try (Mirror mirror = client.mirror(KeyRange.all())) {
        assertThat(mirror.entries()).hasSize(1);
        Set<NioEventLoop> loops = new HashSet<>();
        for (int i = 0; i < 2 * Runtime.getRuntime().availableProcessors(); i++) {
          loops.add((NioEventLoop) NetworkThreads.next());
        }
        for (NioEventLoop loop : loops) {
          kill(loop);
        }

        client.put("after", "v");
        await().atMost(TIMEOUT).until(() -> mirror.entries().size() == 2);
        assertThat(failures).isEmpty();
      }
    }
  }

  @Test
  void aMemberRestartsAfterTheThreadThatWritesItsLogHasDied() throws Exception {
    try (KvMember member = start()) {
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();
      member.client().put("before", "v");
      // An interrupt ends the worker's loop and leaves the log open, as an Error does.
      Thread.getAllStackTraces().keySet().stream()
          .filter(thread -> thread.getName().matches("dying@.*-SegmentedRaftLogWorker"))
          .forEach(Thread::interrupt);

      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .asString()
          .contains("will restart");
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();
      member.client().put("after", "v");
      assertThat(member.client().get("before").found()).isTrue();
    }
  }

  @Test
  void aTimerOfRatisReportsAnErrorAndKeepsRunningTasks() throws Exception {
    try (KvMember member = start()) {
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();
      CompletableFuture<Thread> reported = new CompletableFuture<>();
      onRatisTimer(() -> {
        Thread.currentThread()
            .setUncaughtExceptionHandler((thread, error) -> {
              reported.complete(thread);
              throw new OutOfMemoryError("still full");
            });
        throw new OutOfMemoryError("simulated");
      });
      Thread struck = reported.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

      Set<Thread> working = ConcurrentHashMap.newKeySet();
      await()
          .atMost(TIMEOUT)
          .until(() -> {
            for (int i = 0; i < TimeoutExecutor.MAXIMUM_POOL_SIZE; i++) {
              onRatisTimer(() -> working.add(Thread.currentThread()));
            }
            return working.contains(struck);
          });
    } finally {
      // Closing the member does not stop the timers that this test's threads have started.
      RatisTimers.end();
    }
  }

  private static void onRatisTimer(Runnable task) {
    TimeoutExecutor.getInstance()
        .onTimeout(
            TimeDuration.valueOf(20, TimeUnit.MILLISECONDS),
            task::run,
            (Error e) -> {
              throw e;
            });
  }

  private KvMember start() throws Exception {
    return KvMember.builder("dying", KvMemberTest.members("dying"), directory)
        .onFailure(failures::add)
        .start();
  }

  /** Throws an error where Netty does not catch it. */
  private static void kill(NioEventLoop loop) throws Exception {
    Pipe pipe = Pipe.open();
    try (Pipe.SinkChannel sink = pipe.sink()) {
      sink.configureBlocking(false);
      loop.register(
          sink,
          SelectionKey.OP_WRITE,
          new NioTask<SelectableChannel>() {
            @Override
            public void channelReady(SelectableChannel channel, SelectionKey key) {
              throw new OutOfMemoryError("simulated");
            }

            @Override
            public void channelUnregistered(SelectableChannel channel, Throwable cause) {}
          });
      await().atMost(TIMEOUT).until(loop::isTerminated);
    } finally {
      pipe.source().close();
    }
  }
}
