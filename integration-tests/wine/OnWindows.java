import io.ratiskv.client.KvClient;
import io.ratiskv.embedded.KvMember;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/** An application that the script beside it runs on Windows. */
final class OnWindows {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private OnWindows() {}

  public static void main(String[] unused) throws Exception {
    System.out.println(readAfterAFailover("the test kit works"));
    System.out.println(readAfterAVoteThatCouldNotBeWritten("the member leads again"));
  }

  private static String readAfterAFailover(String value) {
    try (TestCluster cluster = TestCluster.start();
        KvClient kv = cluster.client().timeout(TIMEOUT).build()) {
      kv.put("key", value);
      cluster.snapshotNow();
      cluster.restart(cluster.killLeader());
      return kv.get("key").valueAsString();
    }
  }

  /** Holds the vote file open, as a virus scanner does, until an election has failed to write it. */
  private static String readAfterAVoteThatCouldNotBeWritten(String value) throws Exception {
    Path data = Path.of("member");
    String members = "n1=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + FreePorts.next();
    KvMember.Builder builder = KvMember.builder("n1", members, data);
    try (KvMember member = builder.start()) {
      member.client().withTimeout(TIMEOUT).put("key", value);
    }
    InputStream scanner = Files.newInputStream(find(data, "raft-meta"));
    try (KvMember member = builder.start()) {
      try (scanner) {
        // The vote stays in this file, because the server cannot replace the other one.
        Path temporary = find(data, "raft-meta").resolveSibling("raft-meta.tmp");
        while (!Files.exists(temporary)) {
          Thread.sleep(50);
        }
        // The server must survive the failure, which follows the creation of that file.
        Thread.sleep(1000);
      }
      return member.client().withTimeout(TIMEOUT).get("key").valueAsString();
    }
  }

  private static Path find(Path directory, String name) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.endsWith(name)).findAny().orElseThrow();
    }
  }
}
