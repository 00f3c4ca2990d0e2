package io.ratiskv.server;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.lang.ref.Reference;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Slow
class InterruptedCloseTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aServerRestartsInItsJvmAfterAnErrorHasInterruptedTheCloseOfRatis(boolean isOfDivision)
      throws IOException {
    Member self = new Member("n1", endpoint(), endpoint());
    ServerConfig config = ServerConfig.builder("c", "n1", List.of(self), directory).build();
    Fatal ignored = (reason, message, cause) -> {};
    KvServer server = KvServer.start(config, ignored);
    Object division = RatisInternals.get(server.status().raft(), "division");
    Object closed = isOfDivision ? division : RatisInternals.get(division, "proxy");
    // A close that ends before its first step.
    ((LifeCycle) RatisInternals.get(closed, "lifeCycle")).checkStateAndClose(() -> {});
    server.kill();

    assertThatCode(() -> KvServer.start(config, ignored).close()).doesNotThrowAnyException();
  }

  @Test
  void aServerRestartsInItsJvmAfterAnErrorHasLeftRatisInTheStateClosing() throws IOException {
    Member self = new Member("n1", endpoint(), endpoint());
    ServerConfig config = ServerConfig.builder("c", "n1", List.of(self), directory).build();
    Fatal ignored = (reason, message, cause) -> {};
    KvServer server = KvServer.start(config, ignored);
    Object division = RatisInternals.get(server.status().raft(), "division");
    ((LifeCycle) RatisInternals.get(division, "lifeCycle")).transition(LifeCycle.State.CLOSING);
    server.kill();

    assertThatCode(() -> KvServer.start(config, ignored).close()).doesNotThrowAnyException();
  }

  @Test
  void aServerRestartsInItsJvmAfterRatisHasClosedWithoutUnlockingItsStorage() throws Exception {
    Member self = new Member("n1", endpoint(), endpoint());
    ServerConfig config = ServerConfig.builder("c", "n1", List.of(self), directory).build();
    Fatal ignored = (reason, message, cause) -> {};
    KvServer server = KvServer.start(config, ignored);
    var division = (RaftServer.Division) RatisInternals.get(server.status().raft(), "division");
    Object storage = division.getRaftStorage().getStorageDir();
    division.close();
    // Ratis logs an error of the unlock, and completes its close.
    Method lock = storage.getClass().getDeclaredMethod("lock");
    lock.setAccessible(true);
    lock.invoke(storage);
    server.kill();

    try {
      assertThatCode(() -> KvServer.start(config, ignored).close()).doesNotThrowAnyException();
    } finally {
      // The garbage collector must not release the lock.
      Reference.reachabilityFence(storage);
    }
  }

  private static Member.Endpoint endpoint() {
    return new Member.Endpoint("127.0.0.1", FreePorts.next());
  }
}
