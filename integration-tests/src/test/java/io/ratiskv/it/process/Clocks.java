package io.ratiskv.it.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Makes the wall clocks of server processes jump. The monotonic clock is unaffected. Requires
 * libfaketime.
 */
public final class Clocks {
  private final Map<String, Clock> clocks = new TreeMap<>();

  /** One clock: a file with an offset, which libfaketime rereads on every time query. */
  static final class Clock {
    private final Path file;

    Clock(Path file) throws IOException {
      this.file = file;
      turnBy(Duration.ZERO);
    }

    void turnBy(Duration offset) throws IOException {
      Path next = file.resolveSibling(file.getFileName() + ".next");
      long seconds = offset.toSeconds();
      Files.writeString(next, (seconds < 0 ? "" : "+") + seconds + "\n");
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    Map<String, String> environment() {
      return Map.of(
          "LD_PRELOAD",
          library().orElse(Path.of("libfaketimeMT.so.1")).toString(),
          "FAKETIME_TIMESTAMP_FILE",
          file.toString(),
          // Without this, the JVM's timed waits misbehave.
          "FAKETIME_FORCE_MONOTONIC_FIX",
          "0",
          "FAKETIME_NO_CACHE",
          "1",
          "FAKETIME_DONT_FAKE_MONOTONIC",
          "1");
    }

    private static Optional<Path> library() {
      try (Stream<Path> libraries = Files.find(Path.of("/usr/lib"), 3, (path, a) -> isIt(path))) {
        return libraries.findAny();
      } catch (IOException | UncheckedIOException e) {
        return Optional.empty();
      }
    }

    private static boolean isIt(Path path) {
      return path.endsWith("faketime/libfaketimeMT.so.1");
    }
  }

  /** Returns the placement with an adjustable clock added. */
  public Placement place(Placement placement, String id, Path folder) throws IOException {
    Clock clock = new Clock(folder.toAbsolutePath().resolve(id + ".clock"));
    clocks.put(id, clock);
    return placement.with(clock.environment());
  }

  /** Sets a server's clock to the real time plus the offset. */
  public void turn(String id, Duration offset) throws IOException {
    clocks.get(id).turnBy(offset);
  }
}
