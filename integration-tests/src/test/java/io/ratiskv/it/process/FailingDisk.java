package io.ratiskv.it.process;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Injects faults into a server's system calls until it is closed. Requires strace. */
public final class FailingDisk implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Process strace;

  private FailingDisk(Process strace) {
    this.strace = strace;
  }

  /**
   * Makes the first fsync of each thread fail with an I/O error, while later ones succeed. This
   * imitates a disk that loses a write and reports it only once.
   */
  public static FailingDisk of(ServerProcess server) throws IOException {
    return start(
        server, "-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:error=EIO:when=1");
  }

  /** Makes every fsync hang until the returned object is closed. */
  public static FailingDisk hanging(ServerProcess server) throws IOException {
    return slow(server, Duration.ofMinutes(10));
  }

  /** Delays every fsync until the returned object is closed. */
  public static FailingDisk slow(ServerProcess server, Duration delay) throws IOException {
    String inject = "inject=fsync,fdatasync:delay_enter=" + TimeUnit.MICROSECONDS.convert(delay);
    return start(server, "-e", "trace=fsync,fdatasync", "-e", inject);
  }

  /** Makes writes to the file fail as on a full disk. The file need not exist yet. */
  public static FailingDisk withoutRoomFor(ServerProcess server, Path file) throws IOException {
    return start(
        server,
        "-P",
        file.toString(),
        "-e",
        "trace=write,pwrite64,writev",
        "-e",
        "inject=write,pwrite64,writev:error=ENOSPC");
  }

  /** Starts strace, and returns once it has attached to the server. */
  private static FailingDisk start(ServerProcess server, String... faults) throws IOException {
    List<String> command = new ArrayList<>(List.of("strace", "-f", "-o", "/dev/null"));
    command.addAll(List.of(faults));
    command.addAll(List.of("-p", String.valueOf(server.pid())));
    Process strace = new ProcessBuilder(command).redirectErrorStream(true).start();
    FailingDisk disk = new FailingDisk(strace);
    try {
      awaitAttached(strace);
      return disk;
    } catch (IOException e) {
      disk.close();
      throw e;
    }
  }

  /** Waits until strace prints "strace: Process 123 attached"; throws if it exits first. */
  private static void awaitAttached(Process strace) throws IOException {
    StringBuilder said = new StringBuilder();
    while (said.indexOf("attached") < 0) {
      int next = strace.getInputStream().read();
      if (next < 0) {
        throw new IOException("strace ended: " + said);
      }
      said.append((char) next);
    }
  }

  /** Stops injecting faults. */
  @Override
  public void close() {
    strace.destroy();
    try {
      if (!strace.waitFor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        strace.destroyForcibly();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
