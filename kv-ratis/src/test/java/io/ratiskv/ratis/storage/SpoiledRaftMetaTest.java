package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.Fatal;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Server n1 is in term 8, and Ratis has emptied its vote file. */
class SpoiledRaftMetaTest {
  @TempDir Path temp;

  private volatile boolean isCutOff;
  private final List<String> ends = new ArrayList<>();
  private LongSupplier present = () -> 8;
  private boolean stands;
  private DataDirectory folder;
  private Path vote;
  private RaftMetaGuard watch;

  @BeforeEach
  void open() throws IOException {
    folder = DataDirectory.open(temp.resolve("data"), new ServerIdentity("cluster", "n1"));
    Path files =
        folder
            .raft()
            .resolve(folder.incarnation().raftGroup().getUuid().toString())
            .resolve("current");
    Files.createDirectories(files);
    vote = files.resolve("raft-meta");
    Files.writeString(vote, "term=7\nvotedFor=n2\n");
    watch = new RaftMetaGuard(folder, () -> isCutOff = true, this::ended);
  }

  @AfterEach
  void close() throws IOException {
    folder.close();
  }

  private void ended(Fatal.Reason reason, String message, Throwable cause) {
    ends.add(reason + ", heard: " + !isCutOff + ", " + read());
  }

  private String read() {
    try {
      return Files.readString(vote).replace('\n', ' ').strip();
    } catch (IOException e) {
      return e.toString();
    }
  }

  private void emptyVote() throws IOException {
    watch.reserve();
    watch.start(raft(), folder.incarnation().raftGroup());
    Files.writeString(vote, "");
  }

  @Test
  void anEmptiedVoteIsRestoredWhileTheServerRuns() throws IOException {
    emptyVote();
    watch.check();

    assertThat(read()).isEqualTo("term=8 votedFor=n1");
    assertThat(temp.resolve("data/reserve-vote")).as("for the next time").exists();
  }

  /** Otherwise Ratis would remain a candidate forever, without starting another election. */
  @Test
  void aCandidateThatCannotWriteItsVoteEnds() throws IOException {
    emptyVote();
    stands = true;
    watch.check();

    assertThat(ends).containsExactly("LOG_FAILED, heard: false, term=8 votedFor=n1");
  }

  @Test
  void aServerThatFailsDisconnectsAndRestoresItsVoteBeforeItEnds() throws IOException {
    emptyVote();
    watch.halt(Fatal.Reason.LOG_FAILED, "full", new IOException("full"));

    assertThat(ends).containsExactly("LOG_FAILED, heard: false, term=8 votedFor=n1");
  }

  @Test
  void aServerThatFailsEndsEvenIfItsVoteCannotBeRestored() throws IOException {
    emptyVote();
    present =
        () -> {
          throw new OutOfMemoryError("no memory");
        };
    watch.halt(Fatal.Reason.SERVICE_FAILED, "no memory", new OutOfMemoryError("no memory"));

    assertThat(ends).containsExactly("SERVICE_FAILED, heard: false, ");
  }

  @Test
  void aServerThatFailsWhileItStartsChangesNoFile() throws IOException {
    Files.writeString(vote, "");
    watch.halt(Fatal.Reason.APPLY_FAILED, "no", new IOException("no"));

    assertThat(ends).containsExactly("APPLY_FAILED, heard: false, ");
  }

  @Test
  void aServerEndsIfItCannotReserveSpace() throws IOException {
    Files.createDirectory(temp.resolve("data/reserve-vote"));

    assertThatThrownBy(() -> watch.reserve())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot reserve space in the data directory");
    assertThat(ends).singleElement().asString().startsWith("LOG_FAILED");
  }

  private RaftServer raft() {
    InvocationHandler answers =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "getDivision", "getInfo" -> proxy;
              case "getId" -> RaftPeerId.valueOf("n1");
              case "isCandidate" -> stands;
              case "getCurrentTerm" -> present.getAsLong();
              default -> throw new UnsupportedOperationException(method.getName());
            };
    return (RaftServer)
        Proxy.newProxyInstance(
            SpoiledRaftMetaTest.class.getClassLoader(),
            new Class<?>[] {RaftServer.class, RaftServer.Division.class, DivisionInfo.class},
            answers);
  }
}
