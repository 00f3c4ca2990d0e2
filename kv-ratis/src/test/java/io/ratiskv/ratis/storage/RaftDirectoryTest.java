package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.ServerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftDirectoryTest {
  private static final long NO_LOG = -1;

  @TempDir Path directory;
  private RaftDirectory raft;

  @BeforeEach
  void make() throws IOException {
    raft = raft(directory, true);
    Files.createDirectory(raft.log());
  }

  private static RaftDirectory raft(Path path, boolean ran) {
    ServerIdentity server = new ServerIdentity("c", "n1");
    return new RaftDirectory(
        path, new Incarnation(server, "", Incarnation.Status.JOINED, Map.of(), ran, 0));
  }

  @Test
  void filesThatRatisWroteAreAccepted() throws IOException {
    write("#\n#Thu Jan 01 00:00:00 UTC 1970\nterm=7\nvotedFor=n2\n");
    Files.write(raft.membersFile(), members());

    assertThatCode(() -> raft.check(7)).doesNotThrowAnyException();
    assertThatCode(() -> raft.check(NO_LOG)).doesNotThrowAnyException();
  }

  @Test
  void aServerThatNeverRanNeedsNoVote() {
    assertThatCode(() -> raft(directory.resolve("absent"), false).check(NO_LOG))
        .doesNotThrowAnyException();
  }

  @Test
  void aLogWithoutAVoteFileIsRejected() {
    assertRejected(1, "raft-meta", "no such file");
  }

  /** Without a vote file, Ratis would format the directory and delete the snapshots. */
  @Test
  void aMissingVoteFileIsRejectedIfTheServerHasRun() {
    assertThatThrownBy(() -> raft.check(NO_LOG))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("expected the term and vote of a server that has run");
  }

  @Test
  void aTermBelowThatOfTheLogIsRejected() throws IOException {
    write("term=6\nvotedFor=n2\n");

    assertRejected(7, "raft-meta", "expected a term of 7 or more, as in the log, found term 6");
  }

  @Test
  void aVoteWithoutTermOrServerIsRejected() throws IOException {
    write("");
    assertRejected(NO_LOG, "raft-meta", "expected the lines term=NUMBER and votedFor=SERVER");

    write("term=x\nvotedFor=n2\n");
    assertRejected(NO_LOG, "raft-meta", "expected the lines term=NUMBER and votedFor=SERVER");

    write("term=7\nvoteeFor=n2\n");
    assertRejected(NO_LOG, "raft-meta", "expected the lines term=NUMBER and votedFor=SERVER");
  }

  @Test
  void aCorruptConfigurationFileIsRejected() throws IOException {
    byte[] whole = members();
    write("term=7\nvotedFor=\n");
    Files.write(raft.membersFile(), Arrays.copyOf(whole, whole.length - 1));

    assertRejected(7, "raft-meta.conf", "found other bytes");
  }

  @Test
  void aTermOrVoteThatChangedOnDiskIsRejected() throws IOException {
    write("term=16\nvotedFor=\n");
    VoteChecksum.persist(raft.log());
    write("term=17\nvotedFor=n2\n");
    VoteChecksum.persist(raft.log());
    assertThat(raft.log().toFile().list()).as("raft-meta and one record").hasSize(2);

    write("term=16\nvotedFor=n2\n");
    assertRejected(1, "raft-meta", "found term 16");
    write("term=17\nvotedFor=n3\n");
    assertRejected(1, "raft-meta", "a vote for 'n3'");
    write("term=17\nvotedFor=\n");
    assertRejected(1, "raft-meta", "a vote for ''");
  }

  @Test
  void aVoteThatIsNewerThanItsChecksumOrWasRestoredIsAccepted() throws IOException {
    write("term=17\nvotedFor=n2\n");
    VoteChecksum.persist(raft.log());

    for (String vote : List.of("17\nvotedFor=n2", "18\nvotedFor=n3", "17\nvotedFor=n1")) {
      write("term=" + vote);
      assertThatCode(() -> raft.check(1)).doesNotThrowAnyException();
    }
  }

  private void write(String meta) throws IOException {
    Files.writeString(raft.voteFile(), meta);
  }

  private static byte[] members() {
    return LogEntryProto.newBuilder()
        .setTerm(7)
        .setConfigurationEntry(
            RaftConfigurationProto.newBuilder()
                .addPeers(RaftPeerProto.newBuilder().setAddress("host:7101")))
        .build()
        .toByteArray();
  }

  private void assertRejected(long lastTerm, String file, String found) {
    assertThatThrownBy(() -> raft(directory, false).check(lastTerm))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining(raft.log().resolve(file).toString())
        .hasMessageContaining(found);
  }
}
