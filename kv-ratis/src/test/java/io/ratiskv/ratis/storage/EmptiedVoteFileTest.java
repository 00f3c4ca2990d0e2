package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.runtime.Fatal;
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
class EmptiedVoteFileTest {
  @TempDir Path temp;

  private volatile boolean isDisconnected;
  private final List<String> halts = new ArrayList<>();
  private LongSupplier currentTerm = () -> 8;
  private boolean isCandidate;
  private DataDirectory directory;
  private Path vote;
  private RaftMetaGuard guard;

  @BeforeEach
  void open() throws IOException {
    directory = DataDirectory.open(temp.resolve("data"), new ServerIdentity("cluster", "n1"));
    Path files =
        directory
            .raft()
            .resolve(directory.incarnation().raftGroup().getUuid().toString())
            .resolve("current");
    Files.createDirectories(files);
    vote = files.resolve("raft-meta");
    Files.writeString(vote, "term=7\nvotedFor=n2\n");
    guard = new RaftMetaGuard(directory, () -> isDisconnected = true, this::halted);
  }

  @AfterEach
  void close() throws IOException {
    directory.close();
  }

  private void halted(Fatal.Reason reason, String message, Throwable cause) {
    halts.add(reason + ", heard: " + !isDisconnected + ", " + read());
  }

  private String read() {
    try {
      return Files.readString(vote).replace('\n', ' ').strip();
    } catch (IOException e) {
      return e.toString();
    }
  }

  private void emptyVote() throws IOException {
    guard.reserve();
    guard.start(raft(), directory.incarnation().raftGroup());
    Files.writeString(vote, "");
  }

  @Test
  void anEmptiedVoteIsRestoredWhileTheServerRuns() throws IOException {
    emptyVote();
    guard.check();

    assertThat(read()).isEqualTo("term=8 votedFor=n1");
    assertThat(temp.resolve("data/reserve-vote")).as("for the next time").exists();
  }

  /** Otherwise Ratis would remain a candidate forever, without starting another election. */
  @Test
  void aCandidateThatCannotWriteItsVoteHalts() throws IOException {
    emptyVote();
    isCandidate = true;
    guard.check();

    assertThat(halts).containsExactly("LOG_FAILED, heard: false, term=8 votedFor=n1");
  }

  @Test
  void aFailingServerDisconnectsAndRestoresItsVoteBeforeItHalts() throws IOException {
    emptyVote();
    guard.halt(Fatal.Reason.LOG_FAILED, "full", new IOException("full"));

    assertThat(halts).containsExactly("LOG_FAILED, heard: false, term=8 votedFor=n1");
  }

  @Test
  void aFailingServerHaltsEvenIfItsVoteCannotBeRestored() throws IOException {
    emptyVote();
    currentTerm =
        () -> {
          throw new OutOfMemoryError("no memory");
        };
    guard.halt(Fatal.Reason.SERVICE_FAILED, "no memory", new OutOfMemoryError("no memory"));

    assertThat(halts).containsExactly("SERVICE_FAILED, heard: false, ");
  }

  @Test
  void aServerThatFailsWhileItStartsChangesNoFile() throws IOException {
    Files.writeString(vote, "");
    guard.halt(Fatal.Reason.APPLY_FAILED, "no", new IOException("no"));

    assertThat(halts).containsExactly("APPLY_FAILED, heard: false, ");
  }

  @Test
  void aServerHaltsIfItCannotReserveSpace() throws IOException {
    Files.createDirectory(temp.resolve("data/reserve-vote"));

    assertThatThrownBy(() -> guard.reserve())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot reserve space in the data directory");
    assertThat(halts).singleElement().asString().startsWith("LOG_FAILED");
  }

  private RaftServer raft() {
    InvocationHandler answers =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "getDivision", "getInfo" -> proxy;
              case "getId" -> RaftPeerId.valueOf("n1");
              case "isCandidate" -> isCandidate;
              case "getCurrentTerm" -> currentTerm.getAsLong();
              default -> throw new UnsupportedOperationException(method.getName());
            };
    return (RaftServer)
        Proxy.newProxyInstance(
            EmptiedVoteFileTest.class.getClassLoader(),
            new Class<?>[] {RaftServer.class, RaftServer.Division.class, DivisionInfo.class},
            answers);
  }
}
