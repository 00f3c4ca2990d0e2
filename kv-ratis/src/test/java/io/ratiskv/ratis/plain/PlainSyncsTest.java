package io.ratiskv.ratis.plain;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.Test;

/**
 * Shows that Ratis relies on files that it has not synced. The JDK's flight recorder lists the
 * calls of {@code FileChannel.force}, which is how Ratis syncs.
 */
class PlainSyncsTest extends PlainRatis {
  @Test
  void aVoteIsGrantedWithoutASyncOfTheDirectoryInWhichItsFileWasRenamed() throws Exception {
    start("n1");

    try (Recording syncs = recordSyncs()) {
      assertThat(votesFor(candidate(1, TermIndex.valueOf(1, 0)))).isTrue();

      assertThat(syncedFiles(syncs)).containsOnly("raft-meta.tmp");
    }
  }

  @Test
  void aSnapshotIsAcknowledgedWithoutASyncOfItsFileOrItsDirectory() throws Exception {
    start("n1");
    ByteString data = ByteString.copyFromUtf8("state");
    InstallSnapshotRequestProto.Builder chunk = snapshot();
    chunk
        .getSnapshotChunkBuilder()
        .addFileChunksBuilder()
        .setFilename("sm/snapshot")
        .setData(data)
        .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(data.toByteArray())))
        .setDone(true);

    try (Recording syncs = recordSyncs()) {
      assertThat(install(chunk)).isEqualTo(InstallSnapshotResult.SUCCESS);

      assertThat(syncedFiles(syncs)).containsOnly("raft-meta.tmp", "snapshot.md5.tmp");
    }
    assertThat(storage().resolve("sm/snapshot")).hasContent("state");
  }

  /** After a crash of the process, such a log can be in the page cache only. */
  @Test
  void aLogThatIsFoundAtStartupCountsAsDurableWithoutASync() throws Exception {
    start("n1");
    try (Recording syncs = recordSyncs()) {
      append(entries(1, 0, 3));
      assertThat(syncedFiles(syncs)).contains("log_inprogress_0");
    }
    RaftGroup group = member("n1").getGroup();
    RaftPeerId n1 = member("n1").getId();
    ClientId client = ClientId.randomId();
    manage(GroupManagementRequest.newRemove(client, n1, 0, group.getGroupId(), false, false));

    try (Recording syncs = recordSyncs()) {
      manage(GroupManagementRequest.newAdd(client, n1, 1, group, false));

      assertThat(log().getFlushIndex()).isEqualTo(2);
      assertThat(syncedFiles(syncs)).doesNotContain("log_inprogress_0");
    }
  }

  private void manage(GroupManagementRequest request) throws IOException {
    assertThat(server("n1").groupManagement(request).isSuccess()).isTrue();
  }

  private Path storage() throws IOException {
    return member("n1").getRaftStorage().getStorageDir().getRoot().toPath();
  }

  private static Recording recordSyncs() {
    Recording recording = new Recording();
    recording.enable("jdk.FileForce").withoutThreshold();
    recording.start();
    return recording;
  }

  /** Stops the recording, and returns the names of the files and directories that n1 has synced. */
  private List<String> syncedFiles(Recording recording) throws IOException {
    Path events = directory.resolve(recording.getId() + ".jfr");
    recording.stop();
    recording.dump(events);
    String group = member("n1").getGroup().getGroupId().getUuid().toString();
    return RecordingFile.readAllEvents(events).stream()
        .map(event -> event.getString("path"))
        .filter(path -> path != null && path.contains(group))
        .map(path -> Path.of(path).getFileName().toString())
        .toList();
  }
}
