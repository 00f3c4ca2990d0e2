package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests log recovery after the process that runs Ratis's segment writer is killed. */
@Slow
class KilledWriterTest {
  private static final int KILLS = Integer.getInteger("kills", 2);

  /** Writes entries in batches of a few megabytes, and prints the last index after each flush. */
  public static void main(String[] arguments) throws IOException {
    Path file = Path.of(arguments[0]);
    Random random = new Random(Long.parseLong(arguments[1]));
    ByteBuffer buffer = ByteBuffer.allocateDirect(8 << 20);
    // Generated once, so that most of the time is spent writing.
    byte[] data = new byte[500_000];
    random.nextBytes(data);
    long index = 0;
    try (SegmentedRaftLogOutputStream out =
        new SegmentedRaftLogOutputStream(file.toFile(), false, 512 << 20, 256 << 10, buffer)) {
      while (index < 200) {
        int entries = 1 + random.nextInt(12);
        for (int i = 0; i < entries; i++) {
          out.write(RatisSegment.entry(index++, data));
        }
        out.flush();
        System.out.println(index - 1);
      }
    }
  }

  @Test
  void flushedEntriesSurviveAKill(@TempDir Path root) throws IOException, InterruptedException {
    long seed = TestSeed.next();
    Random random = new Random(seed);
    int torn = 0;
    for (int i = 0; i < KILLS; i++) {
      Path directory = Files.createDirectory(root.resolve("kill" + i));
      Path file = directory.resolve("log_inprogress_0");
      long flushed = -1;
      try (ChildProcess writer =
          ChildProcess.start(
              KilledWriterTest.class, file.toString(), Long.toString(random.nextLong()))) {
        int flushes = 1 + random.nextInt(5);
        for (int j = 0; j < flushes; j++) {
          flushed = Long.parseLong(String.valueOf(writer.readLine()));
        }
        Thread.sleep(random.nextInt(20));
        writer.kill();
        for (String line = writer.readLine(); line != null; line = writer.readLine()) {
          flushed = Long.parseLong(line);
        }
      }

      RaftLog log = RaftLog.repair(directory, RaftLog.Committed.UNKNOWN, unchanged -> {});

      assertThat(log.lastIndex()).as("seed %d", seed).isGreaterThanOrEqualTo(flushed);
      List<LogEntryProto> entries = RatisSegment.read(file);
      assertThat(entries).as("seed %d", seed).hasSize((int) log.entries());
      torn += log.tornBytes() == 0 ? 0 : 1;
      Files.delete(file);
    }
    System.out.println("seed " + seed + ": " + torn + " of " + KILLS + " kills tore an entry");
  }
}
