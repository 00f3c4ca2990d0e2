package io.ratiskv.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.protocol.Limits;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** On the module path, SLF4J is invisible unless the application requires it. */
@ExtendWith(KvClusterExtension.class)
class WithoutSlf4jTest {
  /** Runs in a class loader without SLF4J. */
  public static final class Application implements Predicate<List<String>> {
    @Override
    public boolean test(List<String> endpoints) {
      ClientLog.of(Application.class).warn("{} of {}", 1, "two", new IllegalStateException());
      try (KvClient kv = KvClient.builder().endpoints(endpoints).build();
          var held = new KvLock(kv, "lock", Duration.ofSeconds(10)).acquire()) {
        return held.isHeld();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }

  @Test
  @Slow
  @SuppressWarnings("unchecked")
  void withoutSlf4jTheClientAndRecipesWorkAndLogThroughTheJdk(TestCluster cluster)
      throws Exception {
    URL[] path =
        Stream.of(Application.class, KvLock.class, KvClient.class, Limits.class, ByteString.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    List<LogRecord> logged = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger(Application.class.getName());
    logger.setFilter(line -> !logged.add(line));
    // Not closed, because gRPC's threads load classes while they exit.
    ClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader());
    Object application =
        loader.loadClass(Application.class.getName()).getConstructor().newInstance();

    assertThat(((Predicate<List<String>>) application).test(cluster.endpoints())).isTrue();
    logger.setFilter(null);
    assertThat(logged).extracting(LogRecord::getMessage).containsExactly("1 of two");
    assertThat(logged.get(0).getThrown()).isInstanceOf(IllegalStateException.class);
  }
}
