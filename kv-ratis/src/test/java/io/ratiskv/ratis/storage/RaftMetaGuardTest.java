package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.ServerIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Guards the files of server n1, which voted for n2 in term 7. */
class RaftMetaGuardTest {
  @TempDir Path temp;

  private DataDirectory directory;
  private Path files;
  private RaftDirectory raft;
  private RaftMetaGuard guard;

  @BeforeEach
  void open() throws IOException {
    directory = DataDirectory.open(temp.resolve("data"), new ServerIdentity("cluster", "n1"));
    raft = directory.raftDirectory();
    files = raft.log();
    Files.createDirectories(files);
    Files.writeString(files.resolve("raft-meta"), "#\nterm=7\nvotedFor=n2\n");
    Files.write(files.resolve("raft-meta.conf"), members(3, "host:7101").toByteArray());
    guard = guard();
    guard.reserve();
  }

  private RaftMetaGuard guard() throws IOException {
    return new RaftMetaGuard(
        directory,
        () -> {},
        (reason, message, cause) -> {
          throw new AssertionError(message, cause);
        });
  }

  @AfterEach
  void close() throws IOException {
    directory.close();
  }

  @Test
  void intactFilesAreNotChanged() throws IOException {
    guard.restore(() -> 7);

    assertThat(guard.isOutdated(7)).isFalse();
    assertThat(files.resolve("raft-meta")).hasContent("#\nterm=7\nvotedFor=n2\n");
    assertThat(files.resolve("raft-meta.conf"))
        .hasBinaryContent(members(3, "host:7101").toByteArray());
  }

  @Test
  void aLostVoteIsRestoredAsAVoteForTheServerItself() throws IOException {
    Files.writeString(files.resolve("raft-meta"), "");
    assertThat(guard.isOutdated(7)).isTrue();

    assertThat(guard.restore(() -> 8)).isTrue();

    assertThat(raft.vote()).isEqualTo(new RaftDirectory.Vote(8, "n1"));
    assertThat(guard.isOutdated(8)).isFalse();
    raft.check(8);
  }

  @Test
  void aTermThatRatisFailedToWriteIsWritten() throws IOException {
    assertThat(guard.isOutdated(8)).isTrue();

    guard.restore(() -> 8);

    assertThat(raft.vote()).isEqualTo(new RaftDirectory.Vote(8, "n1"));
  }

  /** A candidate writes its vote without the division's lock. */
  @Test
  void aVoteThatRatisWritesAtTheSameTimeIsKept() throws IOException {
    Files.writeString(files.resolve("raft-meta"), "");
    List<Long> terms = new ArrayList<>(List.of(8L, 9L));
    guard.restore(() -> terms.size() == 1 ? terms.get(0) : terms.remove(0));
    assertThat(raft.vote()).as("written once more").isEqualTo(new RaftDirectory.Vote(9, "n1"));

    guard.reserve();
    guard.restore(() -> {
      write("term=10\nvotedFor=n1\n");
      return 10;
    });
    assertThat(files.resolve("raft-meta")).hasContent("term=10\nvotedFor=n1\n");
    assertThat(temp.resolve("data/reserve-vote"))
        .as("not used")
        .hasSize(RaftMetaGuard.RESERVED_BYTES);
  }

  private void write(String vote) {
    try {
      Files.writeString(files.resolve("raft-meta"), vote);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Ratis writes the configuration from two threads while a snapshot is installed. */
  @Test
  void anOlderConfigurationDoesNotReplaceANewerOne() throws IOException {
    Files.write(files.resolve("raft-meta.conf"), members(60, "host:7103").toByteArray());
    guard.membersWritten(members(60, "host:7103"));
    guard.membersWritten(members(50, "host:7102"));
    assertThat(raft.members()).isEqualTo(members(60, "host:7103"));

    // The newer configuration wins even if Ratis wrote the older one last.
    Files.write(files.resolve("raft-meta.conf"), members(50, "host:7102").toByteArray());
    guard.membersWritten(members(50, "host:7102"));
    assertThat(raft.members()).isEqualTo(members(60, "host:7103"));
  }

  @Test
  void aConfigurationThatDidNotFitOnDiskIsWrittenWhenSpaceIsFreed() throws IOException {
    Path reserve = temp.resolve("data/reserve-members");
    Files.delete(reserve);
    Files.createDirectory(reserve);
    guard.membersWritten(members(60, "host:7103"));
    assertThat(guard.isOutdated(7)).isTrue();

    Files.delete(reserve);
    guard.reserve();
    guard.restore(() -> 7);
    assertThat(raft.members()).isEqualTo(members(60, "host:7103"));
  }

  @Test
  void aLostConfigurationIsRestoredToTheOneReadAtStartup() throws IOException {
    Files.writeString(files.resolve("raft-meta.conf"), "");
    assertThat(guard.isOutdated(7)).isTrue();

    assertThat(guard.restore(() -> 7)).isTrue();

    assertThat(raft.members()).isEqualTo(members(3, "host:7101"));
    assertThat(files.resolve("raft-meta")).hasContent("#\nterm=7\nvotedFor=n2\n");
  }

  /** Ratis rewrites old configurations while it replays the log, which is not a failure. */
  @Test
  void anOlderConfigurationWrittenDuringReplayIsReplacedWithoutAWarning() throws IOException {
    Files.write(files.resolve("raft-meta.conf"), members(60, "host:7103").toByteArray());
    guard.membersWritten(members(60, "host:7103"));
    Files.write(files.resolve("raft-meta.conf"), members(50, "host:7102").toByteArray());
    assertThat(guard.isOutdated(7)).isTrue();

    assertThat(guard.restore(() -> 7)).isFalse();
    assertThat(raft.members()).isEqualTo(members(60, "host:7103"));
  }

  @Test
  void aConfigurationThatRatisFailedToWriteIsRestored() throws IOException {
    Files.writeString(files.resolve("raft-meta.conf"), "");
    guard.membersWritten(members(50, "host:7102"));
    assertThat(raft.members()).isEqualTo(members(50, "host:7102"));

    // This time Ratis failed before it touched the file, which is intact but outdated.
    guard.reserve();
    guard.membersWritten(members(60, "host:7103"));
    assertThat(raft.members()).isEqualTo(members(60, "host:7103"));
  }

  @Test
  void aConfigurationThatRatisHasWrittenLeavesTheReserveUnused() throws IOException {
    Files.write(files.resolve("raft-meta.conf"), members(50, "host:7102").toByteArray());
    guard.membersWritten(members(50, "host:7102"));

    assertThat(temp.resolve("data/reserve-members")).hasSize(RaftMetaGuard.RESERVED_BYTES);
  }

  @Test
  void noConfigurationFileIsCreatedIfThereNeverWasOne() throws IOException {
    Files.delete(files.resolve("raft-meta.conf"));
    guard = guard();
    guard.restore(() -> 7);

    assertThat(guard.isOutdated(7)).isFalse();
    assertThat(files.resolve("raft-meta.conf")).doesNotExist();
  }

  /** A temporary read error, such as a lack of file descriptors, must not cause a rewrite. */
  @Test
  void anUnreadableFileIsNotTreatedAsCorrupt() throws IOException {
    Files.delete(files.resolve("raft-meta"));
    Files.createDirectory(files.resolve("raft-meta"));

    assertThatThrownBy(() -> guard.isOutdated(7))
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(DataDirectoryException.class);
  }

  @Test
  void aUsedReserveIsCreatedAgain() throws IOException {
    Path reserve = temp.resolve("data/reserve-vote");
    assertThat(reserve).hasSize(RaftMetaGuard.RESERVED_BYTES);
    Files.writeString(files.resolve("raft-meta"), "");
    guard.restore(() -> 8);
    assertThat(reserve).doesNotExist();

    guard.reserve();
    assertThat(reserve).hasSize(RaftMetaGuard.RESERVED_BYTES);

    // A crash can leave a reserve that was overwritten but not renamed.
    Files.writeString(reserve, "term=8\nvotedFor=n1\n");
    guard.reserve();
    assertThat(reserve).hasSize(RaftMetaGuard.RESERVED_BYTES);
  }

  @Test
  void aConfigurationLargerThanTheReserveIsNotWritten() throws IOException {
    guard.membersWritten(members(60, "h".repeat(RaftMetaGuard.RESERVED_BYTES)));

    assertThat(raft.members()).isEqualTo(members(3, "host:7101"));
    assertThat(temp.resolve("data/reserve-members")).hasSize(RaftMetaGuard.RESERVED_BYTES);
  }

  private static LogEntryProto members(long index, String address) {
    return LogEntryProto.newBuilder()
        .setTerm(7)
        .setIndex(index)
        .setConfigurationEntry(
            RaftConfigurationProto.newBuilder()
                .addPeers(RaftPeerProto.newBuilder().setAddress(address)))
        .build();
  }
}
