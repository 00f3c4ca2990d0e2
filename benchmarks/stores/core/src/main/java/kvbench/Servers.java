package kvbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Starts, measures and stops the server processes of one run, each through its own handle. */
final class Servers implements AutoCloseable {

  private static final double TICKS = 100.0; // USER_HZ, fixed on Linux

  private final Cluster cluster;
  private final Path pids;
  private final Process[] running;
  private double cpuOfTheDead;

  Servers(Cluster cluster, Path pids) {
    this.cluster = cluster;
    this.pids = pids;
    this.running = new Process[cluster.size()];
    Runtime.getRuntime().addShutdownHook(new Thread(this::killAll));
  }

  void startAll() throws IOException {
    for (int i = 0; i < running.length; i++) {
      start(i);
    }
  }

  void start(int id) throws IOException {
    Files.createDirectories(cluster.dir);
    Files.createDirectories(cluster.serverDir(id));
    Path log = cluster.dir.resolve("server-" + id + ".log");
    Process p =
        new ProcessBuilder(cluster.command(id))
            .directory(cluster.serverDir(id).toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    running[id] = p;
    Files.writeString(pids, p.pid() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  void awaitPorts(long limitMillis) throws Exception {
    long end = System.currentTimeMillis() + limitMillis;
    for (int i = 0; i < running.length; i++) {
      while (!cluster.reachable(i)) {
        if (!running[i].isAlive()) {
          throw new IOException(
              "server "
                  + i
                  + " ended with "
                  + running[i].exitValue()
                  + ", see "
                  + cluster.dir.resolve("server-" + i + ".log"));
        }
        if (System.currentTimeMillis() > end) {
          throw new IOException("server " + i + " does not listen on " + cluster.port(i));
        }
        Thread.sleep(5);
      }
    }
  }

  void kill(int id) throws Exception {
    cpuOfTheDead += cpu(running[id].pid());
    running[id].destroyForcibly().waitFor();
  }

  private void killAll() {
    for (Process p : running) {
      if (p != null) {
        p.destroyForcibly();
      }
    }
  }

  double cpuSeconds() {
    double sum = cpuOfTheDead;
    for (Process p : running) {
      if (p.isAlive()) {
        sum += cpu(p.pid());
      }
    }
    return sum;
  }

  double rssMiB() {
    return memoryMiB("status", "VmRSS:");
  }

  double pssMiB() {
    return memoryMiB("smaps_rollup", "Pss:");
  }

  private double memoryMiB(String file, String field) {
    double kib = 0;
    for (Process p : running) {
      try {
        for (String line : Files.readAllLines(Path.of("/proc/" + p.pid() + "/" + file))) {
          if (line.startsWith(field)) {
            kib += Long.parseLong(line.replaceAll("[^0-9]", ""));
          }
        }
      } catch (IOException e) {
        // The process has exited.
      }
    }
    return kib / 1024;
  }

  private static double cpu(long pid) {
    try {
      String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
      String[] f = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
      return (Long.parseLong(f[11]) + Long.parseLong(f[12])) / TICKS;
    } catch (IOException e) {
      return 0;
    }
  }

  /** Triggers a full garbage collection in each server JVM. */
  void collect() throws Exception {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    List<Process> asked = new ArrayList<>();
    for (Process p : running) {
      asked.add(
          new ProcessBuilder(jcmd, Long.toString(p.pid()), "GC.run")
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start());
    }
    for (Process p : asked) {
      if (!p.waitFor(30, TimeUnit.SECONDS)) {
        p.destroyForcibly();
      }
    }
  }

  double diskMiB() throws IOException {
    long sum = 0;
    for (int i = 0; i < running.length; i++) {
      try (Stream<Path> files = Files.walk(cluster.serverDir(i))) {
        for (Path p : (Iterable<Path>) files::iterator) {
          if (Files.isRegularFile(p)) {
            sum += Files.size(p);
          }
        }
      }
    }
    return sum / 1048576.0;
  }

  @Override
  public void close() throws Exception {
    for (Process p : running) {
      if (p != null) {
        p.destroy();
      }
    }
    for (Process p : running) {
      if (p != null && !p.waitFor(5, TimeUnit.SECONDS)) {
        p.destroyForcibly().waitFor();
      }
    }
    Files.deleteIfExists(pids);
  }
}
