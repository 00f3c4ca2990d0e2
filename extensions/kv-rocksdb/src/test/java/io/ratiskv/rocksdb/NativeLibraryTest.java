package io.ratiskv.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.statemachine.database.DatabaseProvider;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NativeLibraryTest {
  @ParameterizedTest
  @ValueSource(strings = {"10.1.3", NativeLibrary.VERSION + "0.0", "99.0.0"})
  void anotherVersionIsRejectedWithItsJar(String version) {
    assertThat(NativeLibrary.versionFault(version).orElseThrow())
        .contains("rocksdbjni " + NativeLibrary.VERSION + ".x", "version " + version, ".jar");
  }

  @Test
  void anotherPatchVersionIsAccepted() {
    assertThat(NativeLibrary.versionFault(NativeLibrary.VERSION + ".99")).isEmpty();
  }

  @Test
  void aPathThatTheLibraryWouldEncodeDifferentlyIsRejected() throws IOException {
    NativeLibrary.checkPath("/data/größe/日本", "UTF-8");
    NativeLibrary.checkPath("/data/n1", "ISO-8859-1");

    assertThatThrownBy(() -> NativeLibrary.checkPath("/data/📦/n1", "UTF-8"))
        .hasMessageContaining("the character U+1F4E6");
    assertThatThrownBy(() -> NativeLibrary.checkPath("/data/größe", "ISO-8859-1"))
        .hasMessageContaining("the character U+00F6");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void redeploymentsShareOneLibraryIfTheirParentClassLoaderHasRocksDb() throws Exception {
    URL[] application = {RocksProvider.class.getProtectionDomain().getCodeSource().getLocation()};
    ClassLoader container =
        new ClassLoader(getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith("io.ratiskv.rocksdb.")) {
              throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
          }
        };
    for (int i = 0; i < 3; i++) {
      try (URLClassLoader deployment = new URLClassLoader(application, container)) {
        Class<?> provider = deployment.loadClass(RocksProvider.class.getName());
        assertThat(provider.getClassLoader()).isSameAs(deployment);
        ((DatabaseProvider) provider.getConstructor().newInstance()).loadLibrary();
      }
    }

    assertThat(
            Files.readAllLines(Path.of("/proc/self/maps")).stream()
                .filter(line -> line.contains("librocksdbjni") && line.contains(".so"))
                .map(line -> line.substring(line.indexOf('/')))
                .distinct())
        .hasSize(1);
  }
}
