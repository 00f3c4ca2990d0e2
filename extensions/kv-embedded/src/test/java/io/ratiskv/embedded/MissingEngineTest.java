package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MissingEngineTest {
  @ParameterizedTest
  @CsvSource({"kv-rocksdb, io.ratiskv:kv-rocksdb", "rocksdbjni, org.rocksdb:rocksdbjni"})
  void aMissingDependencyIsNamedBeforeAnyFileIsCreated(
      String missing, String coordinates, @TempDir Path directory) throws Exception {
    List<URL> path = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!entry.contains(File.separator + missing + File.separator)) {
        path.add(Path.of(entry).toUri().toURL());
      }
    }
    try (URLClassLoader loader =
        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Object builder =
          loader
              .loadClass(KvMember.class.getName())
              .getMethod("builder", String.class, String.class, Path.class)
              .invoke(null, "n1", KvMemberTest.members("n1"), directory.resolve("n1"));
      builder.getClass().getMethod("engine", String.class).invoke(builder, "rocksdb");

      assertThatThrownBy(() -> builder.getClass().getMethod("start").invoke(builder))
          .cause()
          .isInstanceOf(IOException.class)
          .hasMessageContaining(coordinates);
    }
    assertThat(directory).isEmptyDirectory();
  }
}
