package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.condition.OS.LINUX;

import io.ratiskv.statemachine.runtime.Fatal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;

/** The server has voted for n2 in term 7. */
class VoteFileTest {
  @TempDir Path directory;

  private final List<Fatal.Reason> halts = new ArrayList<>();
  private Path file;
  private Path temporary;
  private VoteFile votes;

  @BeforeEach
  void open() throws IOException {
    file = directory.resolve("raft-meta");
    temporary = directory.resolve("raft-meta.tmp");
    Files.writeString(file, "#\nterm=7\nvotedFor=n2\n");
    votes = new VoteFile(file, vote(7, "n2"), (reason, _, _) -> halts.add(reason));
  }

  private static RaftStorageMetadata vote(long term, String server) {
    return RaftStorageMetadata.valueOf(term, RaftPeerId.getRaftPeerId(server));
  }

  @Test
  void aTermAndThenAVoteInItAreStored() throws IOException {
    votes.persist(vote(8, ""));
    assertThat(RaftDirectory.vote(file)).isEqualTo(new RaftDirectory.Vote(8, ""));

    votes.persist(vote(8, "n3"));
    assertThat(RaftDirectory.vote(file)).isEqualTo(new RaftDirectory.Vote(8, "n3"));
    assertThat(votes.getMetadata()).isEqualTo(vote(8, "n3"));
    assertThat(temporary).doesNotExist();
  }

  @Test
  void aVoteThatIsAlreadyStoredIsNotWrittenAgain() throws IOException {
    votes.persist(vote(7, "n2"));
    votes.retry();

    assertThat(file).hasContent("#\nterm=7\nvotedFor=n2\n");
  }

  @Test
  @EnabledOnOs(LINUX)
  void aFullDiskKeepsTheLastVoteAndHaltsTheServerOnce() throws IOException {
    Files.createSymbolicLink(temporary, Path.of("/dev/full"));

    assertThatThrownBy(() -> votes.persist(vote(8, "n3"))).isInstanceOf(IOException.class);
    assertThatThrownBy(votes::retry).isInstanceOf(IOException.class);

    assertThat(halts).containsExactly(Fatal.Reason.LOG_FAILED);
    assertThat(Files.isSymbolicLink(file)).isFalse();
    assertThat(RaftDirectory.vote(file)).isEqualTo(new RaftDirectory.Vote(7, "n2"));
    assertThat(votes.getMetadata()).isEqualTo(vote(7, "n2"));
  }

  @Test
  void anInterruptedWriteDoesNotHaltTheServerAndIsRepeated() throws IOException {
    failToPersist(vote(8, "n3"));
    assertThat(RaftDirectory.vote(file)).isEqualTo(new RaftDirectory.Vote(7, "n2"));

    votes.retry();

    assertThat(RaftDirectory.vote(file)).isEqualTo(new RaftDirectory.Vote(8, "n3"));
    assertThat(halts).isEmpty();
  }

  @Test
  void aFailedWriteIsNotRepeatedOverALaterOne() throws IOException {
    failToPersist(vote(8, "n3"));
    votes.persist(vote(9, "n1"));

    votes.retry();

    assertThat(RaftDirectory.vote(file)).isEqualTo(new RaftDirectory.Vote(9, "n1"));
  }

  private void failToPersist(RaftStorageMetadata vote) {
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> votes.persist(vote)).isInstanceOf(IOException.class);
    } finally {
      var _ = Thread.interrupted();
    }
  }
}
