package io.ratiskv.it.process;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Assumptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** System tools that some faults require. */
public enum Tool {
  /** Mounting small file systems. */
  TMPFS("to mount a tmpfs (as root)") {
    @Override
    boolean look() throws IOException {
      try (SmallDisks disks = new SmallDisks()) {
        disks.mount("probe", 1);
        return true;
      }
    }
  },
  /** Injecting system call failures. */
  STRACE("strace, and to trace other processes") {
    @Override
    boolean look() {
      return Shell.succeeds("strace", "-e", "inject=fsync:error=EIO:when=1", "true");
    }
  },
  /** Creating private networks and dropping their packets. */
  NETWORK("ip and nft, and network namespaces (as root)") {
    @Override
    boolean look() throws IOException {
      try (PrivateNetwork network = new PrivateNetwork(List.of("probe"))) {
        network.lose("probe", 1);
        return true;
      }
    }
  },
  /** A TCP load balancer. */
  HAPROXY("haproxy") {
    @Override
    boolean look() {
      return Shell.succeeds(program("haproxy"), "-v");
    }
  },

  /** Running programs in Spanish. */
  TRANSLATIONS("libc-l10n, the translations of the C library") {
    @Override
    boolean look() {
      return Files.isDirectory(BUILT_IN_LOCALE)
          && Files.exists(Path.of("/usr/share/locale/es/LC_MESSAGES/libc.mo"));
    }
  },

  /** Making wall clocks jump. */
  FAKETIME("libfaketime") {
    @Override
    boolean look() throws IOException {
      Path file = Files.createTempFile("faketime", "");
      try {
        Clocks.Clock clock = new Clocks.Clock(file);
        clock.turnBy(Duration.ofDays(3650));
        ProcessBuilder date = new ProcessBuilder("date", "+%s");
        date.environment().putAll(clock.environment());
        Process process = date.start();
        String seconds = new String(process.getInputStream().readAllBytes(), US_ASCII).strip();
        return Long.parseLong(seconds) > System.currentTimeMillis() / 1000 + 1_000_000;
      } catch (NumberFormatException e) {
        return false;
      } finally {
        Files.delete(file);
      }
    }
  };

  /** The data of {@code C.UTF-8}, which comes with the C library. */
  static final Path BUILT_IN_LOCALE = Path.of("/usr/lib/locale/C.utf8");

  private static final Logger LOG = LoggerFactory.getLogger(Tool.class);

  private static final Map<Tool, Boolean> FOUND = new ConcurrentHashMap<>();

  private final String need;

  Tool(String need) {
    this.need = need;
  }

  abstract boolean look() throws IOException;

  /** Returns whether the tool is installed and works. The result is cached. */
  public boolean isAvailable() {
    return FOUND.computeIfAbsent(this, Tool::isFound);
  }

  private static boolean isFound(Tool tool) {
    try {
      return tool.look();
    } catch (IOException e) {
      LOG.warn("{}: {}", tool, e.getMessage());
      return false;
    }
  }

  /** Finds a program that may be installed outside an ordinary user's PATH. */
  public static String program(String name) {
    Path system = Path.of("/usr/sbin", name);
    return Files.isExecutable(system) ? system.toString() : name;
  }

  /** Skips the running test with a notice if the tool is missing, or fails it if CI=true. */
  public void require() {
    if (!isAvailable()) {
      if ("true".equals(System.getenv("CI"))) {
        throw new AssertionError("CI=true allows no skipped test, but this machine lacks " + need);
      }
      String notice = "SKIPPED: this machine lacks " + need;
      LOG.warn(notice);
      Assumptions.abort(notice);
    }
  }

  /** Returns a description of the requirement, for a notice. */
  public String need() {
    return need;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
