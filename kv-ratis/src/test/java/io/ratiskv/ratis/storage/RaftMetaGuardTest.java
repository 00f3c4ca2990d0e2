package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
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

/** Guards the members of server n1, whose configuration has the index 3. */
class RaftMetaGuardTest {
  @TempDir Path temp;

  private final List<String> halts = new ArrayList<>();
  private boolean isDisconnected;
  private Path reserve;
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
    reserve = temp.resolve("data/reserve-members");
    Files.write(files.resolve("raft-meta.conf"), members(3, "host:7101").toByteArray());
    guard = guard();
    guard.reserve();
  }

  private RaftMetaGuard guard() throws IOException {
    return new RaftMetaGuard(directory, () -> isDisconnected = true, this::halted);
  }

  private void halted(Fatal.Reason reason, String message, Throwable cause) {
    boolean hasMembers = raft.membersFile().toFile().length() > 0;
    halts.add(reason + ", disconnected: " + isDisconnected + ", members: " + hasMembers);
  }

  @AfterEach
  void close() throws IOException {
    directory.close();
  }

  @Test
  void anIntactFileIsNotChanged() {
    guard.checkStopped();

    assertThat(reserve).hasSize(RaftMetaGuard.RESERVED_BYTES);
    assertThat(files.resolve("raft-meta.conf"))
        .hasBinaryContent(members(3, "host:7101").toByteArray());
  }

  @Test
  void aFailingServerDisconnectsAndRestoresItsMembersBeforeItHalts() throws IOException {
    Files.writeString(raft.membersFile(), "");
    guard.halt(Fatal.Reason.LOG_FAILED, "full", new IOException("full"));

    assertThat(halts).containsExactly("LOG_FAILED, disconnected: true, members: true");
  }

  @Test
  void aFailingServerHaltsEvenIfItsMembersCannotBeRestored() throws IOException {
    Files.writeString(raft.membersFile(), "");
    blockReserve();
    guard.halt(Fatal.Reason.SERVICE_FAILED, "no memory", new OutOfMemoryError("no memory"));

    assertThat(halts).containsExactly("SERVICE_FAILED, disconnected: true, members: false");
  }

  @Test
  void aServerHaltsIfItCannotReserveSpace() throws IOException {
    blockReserve();

    assertThatThrownBy(() -> guard.reserve())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot reserve space in the data directory");
    assertThat(halts).singleElement().asString().startsWith("LOG_FAILED");
  }

  private void blockReserve() throws IOException {
    Files.delete(reserve);
    Files.createDirectory(reserve);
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
    blockReserve();
    guard.membersWritten(members(60, "host:7103"));
    assertThat(raft.members()).isEqualTo(members(3, "host:7101"));

    Files.delete(reserve);
    guard.check();
    assertThat(raft.members()).isEqualTo(members(60, "host:7103"));
  }

  @Test
  void aLostConfigurationIsRestoredToTheOneReadAtStartup() throws IOException {
    Files.writeString(files.resolve("raft-meta.conf"), "");

    guard.check();

    assertThat(raft.members()).isEqualTo(members(3, "host:7101"));
  }

  /** Ratis rewrites old configurations while it replays the log. */
  @Test
  void anOlderConfigurationWrittenDuringReplayIsReplaced() throws IOException {
    Files.write(files.resolve("raft-meta.conf"), members(60, "host:7103").toByteArray());
    guard.membersWritten(members(60, "host:7103"));
    Files.write(files.resolve("raft-meta.conf"), members(50, "host:7102").toByteArray());

    guard.check();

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

    assertThat(reserve).hasSize(RaftMetaGuard.RESERVED_BYTES);
  }

  @Test
  void noConfigurationFileIsCreatedIfThereNeverWasOne() throws IOException {
    Files.delete(files.resolve("raft-meta.conf"));
    guard = guard();
    guard.check();

    assertThat(files.resolve("raft-meta.conf")).doesNotExist();
  }

  /** A temporary read error, such as a lack of file descriptors, must not cause a rewrite. */
  @Test
  void anUnreadableFileIsNotTreatedAsCorrupt() throws IOException {
    Files.delete(raft.membersFile());
    Files.createDirectory(raft.membersFile());

    guard.checkStopped();

    assertThat(reserve).as("not used").hasSize(RaftMetaGuard.RESERVED_BYTES);
  }

  @Test
  void aUsedReserveIsCreatedAgain() throws IOException {
    Files.writeString(raft.membersFile(), "");
    guard.checkStopped();
    assertThat(reserve).doesNotExist();

    guard.check();
    assertThat(reserve).hasSize(RaftMetaGuard.RESERVED_BYTES);

    // A crash can leave a reserve that was overwritten but not renamed.
    Files.write(reserve, members(3, "host:7101").toByteArray());
    guard.reserve();
    assertThat(reserve).hasSize(RaftMetaGuard.RESERVED_BYTES);
  }

  @Test
  void aConfigurationLargerThanTheReserveIsNotWritten() throws IOException {
    guard.membersWritten(members(60, "h".repeat(RaftMetaGuard.RESERVED_BYTES)));

    assertThat(raft.members()).isEqualTo(members(3, "host:7101"));
    assertThat(reserve).hasSize(RaftMetaGuard.RESERVED_BYTES);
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
