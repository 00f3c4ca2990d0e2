package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.server.election.Candidacy;
import io.ratiskv.ratis.server.election.Elections;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.statemachine.KvStateMachine;
import java.io.IOException;
import org.apache.ratis.server.RaftServer;

/** The workarounds that need a running division, or its private fields. */
public final class DivisionWorkarounds {
  private DivisionWorkarounds() {}

  /**
   * Starts the server of a division with all of them. Its first election is already guarded.
   *
   * @throws IllegalStateException if one cannot be installed; the caller must close the server
   */
  public static void start(RaftServer.Division division) throws IOException {
    guardElections(division);
    division.getRaftServer().start();
    // Fails now rather than at the first message of a leader.
    attach(division);
  }

  /**
   * Installs them. Idempotent.
   *
   * @throws IllegalStateException if the log is not open yet, or a field is not accessible
   */
  public static void attach(RaftServer.Division division) {
    guardElections(division);
    LogWorkarounds.attach(division);
    if (division.getStateMachine() instanceof KvStateMachine) {
      Candidacy.register(division);
    }
  }

  private static void guardElections(RaftServer.Division division) {
    // A server can elect itself, and begin a new segment, before its start has returned.
    Elections.attach(division, () -> LogWorkarounds.attach(division));
  }
}
