package io.ratiskv.it.engine;

import static io.ratiskv.it.engine.CrashScenario.SUBJECT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.engine.CrashScenario.Phase;
import io.ratiskv.it.engine.ReplayedDisk.Crash;
import io.ratiskv.it.engine.ReplayedDisk.Image;
import io.ratiskv.it.process.Tool;
import io.ratiskv.server.config.Member;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the system calls of {@link CrashScenario}, which include those of RocksDB's native code,
 * and derives what a kill or a power loss would leave after each. A server must start from each
 * such image, on either engine, and have every transaction that it acknowledged.
 *
 * <p>A run tries a random sample of the images. {@code -Dcrash.images=10000} tries all.
 */
@Slow
class CrashesIT {
  private static final Logger LOG = LoggerFactory.getLogger(CrashesIT.class);
  private static final int IMAGES = Integer.getInteger("crash.images", 80);

  private final List<Member> members = Servers.members(3);

  /** The last moment at which a crash leaves an image, which is when it must contain the most. */
  private record Moment(Phase phase, int acknowledged, Crash crash) {}

  @TempDir Path directory;

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void noCrashDuringASealAnInstallOrAMigrationLosesAnAcknowledgedWrite() throws Exception {
    Tool.STRACE.require();
    Path traced = directory.toRealPath().resolve("traced");
    Map<Image, Moment> images = images(record(traced), traced);

    assertThat(images.values()).extracting(Moment::phase).contains(Phase.values());
    assertThat(images.keySet())
        .as("images of an install")
        .anyMatch(image -> has(image, "sm.tmp") && has(image, "db/"));
    assertThat(images.keySet())
        .as("images with a database, which earlier releases must refuse")
        .filteredOn(image -> has(image, "db/"))
        .allMatch(image -> identity(image).startsWith("format=2\n"));
    assertSnapshotsAppearComplete(images.keySet());

    long seed = TestSeed.next();
    LOG.warn("{} images, -Dseed={}", images.size(), seed);
    Random random = new Random(seed);
    List<Image> sample = new ArrayList<>(images.keySet());
    Collections.shuffle(sample, random);
    List<Recovery> recoveries = new ArrayList<>();
    for (Image image : sample.subList(0, Math.min(IMAGES, sample.size()))) {
      Moment moment = images.get(image);
      Engine engine = random.nextInt(3) == 0 ? Engine.MEMORY : Engine.ROCKSDB;
      recoveries.add(new Recovery(moment.toString(), image, engine, moment.acknowledged()));
    }

    Map<Recovery, Throwable> failures = Recovery.runAll(recoveries, directory, members, SUBJECT);

    failures.forEach((failed, e) -> LOG.error("{}:{}", failed, failed.image(), e));
    assertThat(failures.keySet()).as("the log has the files and the errors").isEmpty();
  }

  /** Runs the scenario in a directory, and returns the file with its system calls. */
  private Path record(Path traced) throws IOException, InterruptedException {
    Path trace = directory.resolve("trace");
    Path output = directory.resolve("output");
    List<String> command = new ArrayList<>(SystemCall.strace(trace));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    String logging = System.getProperty("logback.configurationFile");
    if (logging != null) {
      command.add("-Dlogback.configurationFile=" + logging);
    }
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(CrashScenario.class.getName(), traced.toString()));
    members.forEach(each -> command.add(each.id() + "=" + each.client() + "/" + each.raft()));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasEnded = process.waitFor(4, TimeUnit.MINUTES);
      assertThat(hasEnded && process.exitValue() == 0).as("%s", Files.readString(output)).isTrue();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    return trace;
  }

  private static Map<Image, Moment> images(Path trace, Path traced) throws IOException {
    Path data = traced.resolve("n" + SUBJECT);
    ReplayedDisk disk = new ReplayedDisk(data);
    Map<Image, Moment> images = new LinkedHashMap<>();
    String[] mark = {};
    for (SystemCall call : SystemCall.read(trace, traced)) {
      boolean isMark =
          call.name().startsWith("mkdir")
              && traced.resolve(CrashScenario.MARKS).equals(call.paths().get(0).getParent());
      if (isMark) {
        mark = call.paths().get(0).getFileName().toString().split("\\.", -1);
      }
      if ((disk.apply(call) || isMark) && mark.length > 0) {
        for (Crash crash : Crash.values()) {
          images.put(
              disk.after(crash),
              new Moment(Phase.valueOf(mark[0]), Integer.parseInt(mark[1]), crash));
        }
      }
    }
    assertThat(disk.after(Crash.KILL)).as("the trace has every change").isEqualTo(Image.read(data));
    return images;
  }

  /** Checks all images, because only a few would show this, and the sample may miss them. */
  private static void assertSnapshotsAppearComplete(Set<Image> images) {
    Map<Path, Integer> lengths = new HashMap<>();
    for (Image image : images) {
      image
          .files()
          .forEach((path, content) -> {
            if (path.toString().matches(".*/sm/snapshot\\.[0-9_]+")) {
              int length = content.orElseThrow().limit();
              assertThat(length).as("%s", path).isEqualTo(lengths.merge(path, length, (a, b) -> a));
            }
          });
    }
  }

  private static boolean has(Image image, String name) {
    return image.files().keySet().stream().anyMatch(path -> path.toString().contains("/" + name));
  }

  private static String identity(Image image) {
    return new String(
        image.files().get(Path.of("identity.properties")).orElseThrow().array(), US_ASCII);
  }
}
