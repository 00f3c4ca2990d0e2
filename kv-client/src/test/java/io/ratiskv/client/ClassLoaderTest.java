package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.testing.Slow;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests repeated deployment in separate class loaders, as in a servlet container. */
@Slow
@Timeout(120)
class ClassLoaderTest {
  /**
   * Disables Netty's native library. Unloading it would also break the copy in the system class
   * loader, which the other tests need.
   */
  private static final String NO_NATIVE = "org.apache.ratis.thirdparty.io.netty.transport.noNative";

  private final FakeCluster cluster = new FakeCluster(1);
  private final ClassLoader own = Thread.currentThread().getContextClassLoader();

  @BeforeEach
  void leaveOutNativeCode() {
    System.setProperty(NO_NATIVE, "true");
  }

  @AfterEach
  void close() {
    System.clearProperty(NO_NATIVE);
    Thread.currentThread().setContextClassLoader(own);
    cluster.close();
  }

  @Test
  void closedClientsLeakNoThreadsOrClassLoaders() throws Exception {
    List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      loaders.add(new WeakReference<>(deployed()));
    }
    // The JDK's ObjectMethods retains the last class loader that compared records.
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> {
          System.gc();
          return loaders.stream().filter(loader -> loader.get() != null).count() <= 1;
        });
  }

  /** Simulates an uber-jar in which service files with the same name overwrote each other. */
  @Test
  void aClientWithoutGrpcServiceFilesFailsFastAndNamesTheFix() throws Exception {
    try (URLClassLoader loader =
        new URLClassLoader(path(), ClassLoader.getPlatformClassLoader()) {
          @Override
          public Enumeration<URL> getResources(String name) throws IOException {
            return name.startsWith("META-INF/services/org.apache.ratis.thirdparty.io.grpc")
                ? Collections.emptyEnumeration()
                : super.getResources(name);
          }
        }) {
      Thread.currentThread().setContextClassLoader(loader);
      assertThatThrownBy(() -> program(loader).run())
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("ServicesResourceTransformer");
    }
  }

  private static URL[] path() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .map(ClassLoaderTest::url)
        .toArray(URL[]::new);
  }

  private Runnable program(ClassLoader loader) throws ReflectiveOperationException {
    return (Runnable)
        loader
            .loadClass(Program.class.getName())
            .getConstructor(String.class)
            .newInstance(cluster.endpoint(0));
  }

  private ClassLoader deployed() throws Exception {
    try (URLClassLoader loader = new URLClassLoader(path(), ClassLoader.getPlatformClassLoader())) {
      Thread.currentThread().setContextClassLoader(loader);
      program(loader).run();
      assertThat(Thread.getAllStackTraces().keySet())
          .filteredOn(thread -> thread != Thread.currentThread())
          .noneMatch(thread -> loader.equals(thread.getContextClassLoader()));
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

  /** Uses the client from this thread, from callbacks, and from long-lived pool threads. */
  public static final class Program implements Runnable {
    private final String endpoint;

    public Program(String endpoint) {
      this.endpoint = endpoint;
    }

    @Override
    public void run() {
      try (KvClient client = KvClient.builder().endpoints(endpoint).build();
          KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(30))) {
        KvClient.builder().endpoints(endpoint).tls(Tls.of(null, null, null)).build().close();
        client.put("k", "v");
        client.async().put("k", "w").thenCompose(put -> client.async().get("k")).join();
        assertThat(CompletableFuture.supplyAsync(() -> admin.status(endpoint)).join()).isNotNull();
        try (Stream<Entry> entries = client.scan(KeyRange.all())) {
          assertThat(entries).isNotEmpty();
        }
        assertThat(admin.status(endpoint).server()).isEqualTo("n0");
      }
    }
  }
}
