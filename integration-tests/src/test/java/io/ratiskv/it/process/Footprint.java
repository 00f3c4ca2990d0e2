package io.ratiskv.it.process;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The resources that a server process uses on Linux. The heap counts only live objects. */
record Footprint(long heapBytes, long descriptors, long threads, long diskBytes) {
  static final Footprint NONE = new Footprint(0, 0, 0, 0);

  /** Measures a running server, which causes a full garbage collection. */
  static Footprint of(ServerProcess server) throws IOException {
    String pid = String.valueOf(server.pid());
    // Before the collection, which would close leaked files.
    long descriptors = count(Path.of("/proc", pid, "fd"));
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    // The last line is "Total INSTANCES BYTES".
    String histogram = Shell.run(jcmd, pid, "GC.class_histogram").strip();
    return new Footprint(
        Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)),
        descriptors,
        count(Path.of("/proc", pid, "task")),
        bytes(server.data().toFile()));
  }

  private static long count(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.count();
    }
  }

  /** Adds up files, which the server may be deleting. */
  private static long bytes(File file) {
    File[] children = file.listFiles();
    return children == null ? file.length() : Stream.of(children).mapToLong(Footprint::bytes).sum();
  }

  Footprint max(Footprint other) {
    return new Footprint(
        Math.max(heapBytes, other.heapBytes),
        Math.max(descriptors, other.descriptors),
        Math.max(threads, other.threads),
        Math.max(diskBytes, other.diskBytes));
  }

  @Override
  public String toString() {
    return "heap %.1f MB, %d descriptors, %d threads, disk %.1f MB"
        .formatted(heapBytes / 1e6, descriptors, threads, diskBytes / 1e6);
  }
}
