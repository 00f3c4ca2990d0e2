package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.testing.Slow;
import java.io.File;
import java.lang.ref.WeakReference;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks for leaks when an application is loaded, closed and reloaded, as in a servlet container.
 */
@Slow
class ResourceLeakTest {
  /** Disables Netty's native library: unloading it also breaks the system class loader's copy. */
  private static final String NO_NATIVE = "org.apache.ratis.thirdparty.io.netty.transport.noNative";

  /** The JVM's own threads, which never exit. */
  private static final Set<String> JAVA =
      Set.of("CompletableFutureDelayScheduler", "Attach Listener", "Common-Cleaner");

  @TempDir Path directory;

  private final ClassLoader own = Thread.currentThread().getContextClassLoader();

  @BeforeEach
  void leaveOutNativeCode() {
    System.setProperty(NO_NATIVE, "true");
  }

  /** If an application starts the JDK's process reaper, it retains its loader for a minute. */
  @BeforeEach
  void startProcessReaper() throws Exception {
    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    assertThat(new ProcessBuilder(java.toString(), "-version").start().waitFor()).isZero();
  }

  @AfterEach
  void close() {
    System.clearProperty(NO_NATIVE);
    Thread.currentThread().setContextClassLoader(own);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void closedMembersLeakNoThreadHandlerPropertyOrClassLoader(String engine) throws Exception {
    Set<Thread> before = new HashSet<>(Thread.getAllStackTraces().keySet());
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    Set<String> properties = properties();
    List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      loaders.add(new WeakReference<>(runAndUnload(i, engine)));
      // RocksDB runs ldd once, and the JDK keeps its thread for child processes for a minute.
      assertThat(threadsExcept(before))
          .isSubsetOf(engine.equals("rocksdb") ? Set.of("process reaper") : Set.of());
    }
    assertThat(Thread.getDefaultUncaughtExceptionHandler()).isSameAs(handler);
    assertThat(properties()).isEqualTo(properties);
    // The JDK retains the last class loader that compared records (in ObjectMethods).
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> {
          System.gc();
          return loaders.stream().filter(loader -> loader.get() != null).count() <= 1;
        });
  }

  /**
   * Returns the system property names, except those of Ratis's shaded gRPC and the time zone, which
   * the JDK sets lazily.
   */
  private static Set<String> properties() {
    return System.getProperties().stringPropertyNames().stream()
        .filter(name -> !name.startsWith("org.apache.ratis.") && !name.equals("user.timezone"))
        .collect(Collectors.toSet());
  }

  private static Set<String> threadsExcept(Set<Thread> before) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !before.contains(thread))
        .map(Thread::getName)
        .filter(name -> !JAVA.contains(name) && !name.startsWith("ForkJoinPool.commonPool"))
        .collect(Collectors.toSet());
  }

  private ClassLoader runAndUnload(int number, String engine) throws Exception {
    URL[] path =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(ResourceLeakTest::url)
            .toArray(URL[]::new);
    try (URLClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
      Thread.currentThread().setContextClassLoader(loader);
      ((Runnable)
              loader
                  .loadClass(Application.class.getName())
                  .getConstructor(Path.class, String.class)
                  .newInstance(directory.resolve("" + number), engine))
          .run();
      Thread.currentThread().setContextClassLoader(own);
      return loader;
    }
  }

  private static URL url(String file) {
    try {
      return Path.of(file).toUri().toURL();
    } catch (MalformedURLException e) {
      throw new AssertionError(e);
    }
  }

  /** Runs two members, so that there is both a leader and a follower. */
  public static final class Application implements Runnable {
    private final Path directory;
    private final String engine;

    public Application(Path directory, String engine) {
      this.engine = engine;
      this.directory = directory;
    }

    @Override
    public void run() {
      String members = KvMemberTest.members("n1", "n2");
      try (KvMember first =
              KvMember.builder("n1", members, directory.resolve("n1")).engine(engine).start();
          KvMember second =
              KvMember.builder("n2", members, directory.resolve("n2")).engine(engine).start()) {
        assertThat(first.awaitRunning(Duration.ofSeconds(60))).isTrue();
        assertThat(second.awaitRunning(Duration.ofSeconds(60))).isTrue();
        first.client().put("k", "v");
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    }
  }
}
