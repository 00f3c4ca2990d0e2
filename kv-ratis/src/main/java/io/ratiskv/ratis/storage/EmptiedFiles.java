package io.ratiskv.ratis.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Recognizes the metadata files that Ratis has emptied on a full disk without a loss. Any other
 * empty file is corrupt. For a directory that Ratis is not using.
 */
record EmptiedFiles(RaftDirectory raft) {
  /** Deletes those files. Ratis then writes them again. */
  void delete() throws IOException {
    if (isFirstVoteEmptied()) {
      Files.delete(raft.voteFile());
    }
    if (areMembersEmptied()) {
      Files.delete(raft.membersFile());
    }
  }

  /**
   * Reads the members like {@link RaftDirectory#members}, as they will be after {@link #delete}.
   * Changes nothing.
   */
  LogEntryProto remainingMembers() throws IOException {
    return areMembersEmptied() ? LogEntryProto.getDefaultInstance() : raft.members();
  }

  /** Ratis creates the vote file of a joining server before {@link VoteFile} takes it over. */
  private boolean isFirstVoteEmptied() throws IOException {
    return raft.owner().status() == Incarnation.Status.JOINED
        && !raft.owner().ran()
        && isEmpty(raft.voteFile())
        && RaftLog.segments(raft.log()).isEmpty();
  }

  /**
   * A server can end before {@link RaftMetaGuard} has restored the members. Ratis reads them from
   * the log too, but writes the file again only for an entry after the snapshot.
   */
  private boolean areMembersEmptied() throws IOException {
    return isEmpty(raft.membersFile()) && raft.logHasMembersAfter(raft.snapshotIndex());
  }

  private static boolean isEmpty(Path file) throws IOException {
    return Files.exists(file) && Files.size(file) == 0;
  }
}
