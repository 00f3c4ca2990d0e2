package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.Headers;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** How a client identifies itself to operators, in the header {@link Headers#CLIENT}. */
final class ClientName {
  private static final int MAX_CHARS = 128;
  private static final String UNKNOWN = "unknown";

  private ClientName() {}

  static String check(String name) {
    if (requireNonNull(name, "name").isBlank()) {
      throw new IllegalArgumentException("the client's name must not be blank");
    }
    return name;
  }

  /** Returns the header of a new client. A null name stands for the default. */
  static String header(@Nullable String name) {
    String whole = name == null ? ofProcess() : name;
    return String.join(
        " ",
        Long.toHexString(ThreadLocalRandom.current().nextLong()),
        URLEncoder.encode(release(), UTF_8),
        URLEncoder.encode(whole.substring(0, Math.min(whole.length(), MAX_CHARS)), UTF_8));
  }

  /** In an application's uber-jar, the manifest describes the application. */
  private static String release() {
    Package library = ClientName.class.getPackage();
    String title = library.getImplementationTitle();
    String version = library.getImplementationVersion();
    if (title != null && title.startsWith("Ratis KV") && version != null) {
      return version;
    }
    // On the module path, a package has no manifest.
    Module module = ClientName.class.getModule();
    return "io.ratiskv.client".equals(module.getName())
        ? module.getDescriptor().rawVersion().orElse(UNKNOWN)
        : UNKNOWN;
  }

  private static String ofProcess() {
    try {
      return ProcessHandle.current().pid() + "@" + host();
    } catch (UnsupportedOperationException e) {
      return UNKNOWN;
    }
  }

  /** Avoids {@code InetAddress.getLocalHost}, which may wait seconds for a name server. */
  private static String host() {
    try (InputStream linux = new FileInputStream("/proc/sys/kernel/hostname")) {
      return new String(linux.readNBytes(MAX_CHARS), UTF_8).strip();
    } catch (IOException e) {
      String windows = System.getenv("COMPUTERNAME");
      return windows != null ? windows : System.getenv().getOrDefault("HOSTNAME", "localhost");
    }
  }
}
