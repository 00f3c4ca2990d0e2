package io.ratiskv.it.raft;

/** The methods at whose entry and exit a thread is observed, and may be delayed. */
enum Point {
  // Messages
  REQUEST(Kind.MESSAGE, Types.STREAM, "onNext", 1),
  REPLY(Kind.MESSAGE, Types.STREAM, "handleReply", 1),
  ASK_FOR_VOTE(Kind.MESSAGE, "grpc.server.GrpcServerProtocolClient", "requestVote", 1),

  // Roles and terms
  START(Kind.OBSERVED, Types.SERVER, "start", 0),
  BECOME_FOLLOWER(Kind.STEP, Types.SERVER, "changeToFollowerAndPersistMetadata", 3),
  BECOME_CANDIDATE(Kind.STEP, Types.SERVER, "changeToCandidate", 1),
  BECOME_LEADER(Kind.STEP, Types.SERVER, "changeToLeader", 0),
  DECIDE_VOTE(Kind.STEP, Types.SERVER, "requestVote", 1),
  ELECTION_ROUND(Kind.STEP, "server.impl.LeaderElection", "askForVotes", 2),
  RAISE_TERM(Kind.STEP, Types.STATE, "initElection", 1),
  TICK(Kind.OBSERVED, "io.ratiskv.server.ServerWiring", "check", 0),

  // The log in memory
  APPEND(Kind.STEP, Types.LOG, "append", 1),
  APPEND_ENTRY(Kind.OBSERVED, Types.SEGMENTS, "appendEntryImpl", 2),
  TRUNCATE(Kind.OBSERVED, Types.SEGMENTS, "truncateImpl", 1),
  PURGE(Kind.STEP, Types.LOG, "purge", 1),
  COMMIT(Kind.STEP, Types.STATE, "updateCommitIndex", 3),
  APPLY(Kind.STEP, Types.SERVER, "applyLogToStateMachine", 1),
  READ_LOG(Kind.STEP, Types.SEGMENTS, "getEntryWithData", 1),
  SEND(Kind.STEP, "grpc.server.GrpcLogAppender", "sendRequest", 2),
  READ(Kind.STEP, Types.READS, "begin", 1),
  READ_UNDER_LOAD(Kind.STEP, Types.READS, "beginWithFastestQuorum", 1),

  // Snapshots
  VERIFY_SNAPSHOT(Kind.STEP, Types.SNAPSHOTS + "SnapshotCheck", "verify", 1),
  COUNT_CHUNK(Kind.OBSERVED, "io.ratiskv.statemachine.runtime.Writeback", "written", 1),
  RECEIVE_CHUNK(Kind.STEP, "server.impl.SnapshotInstallationHandler", "installSnapshot", 1),
  INSTALL(Kind.STEP, Types.STATE, "reloadStateMachine", 1),
  LOAD(Kind.STEP, "io.ratiskv.statemachine.KvStateMachine", "reinitialize", 0),

  // The disk
  SAVE_VOTE(Kind.DISK, "io.ratiskv.ratis.storage.VoteFile", "write", 2),
  WRITE_ENTRY(Kind.DISK, Types.OUTPUT, "write", 1),
  SYNC_LOG(Kind.DISK, Types.OUTPUT, "flush", 0),
  QUEUE_TRUNCATION(Kind.OBSERVED, Types.WORKER, "truncate", 2),
  TRUNCATE_FILES(Kind.DISK, Types.WORKER + "$TruncateLog", "execute", 0),
  RENAME(Kind.DISK, Types.FILES, "move", 3),
  DELETE(Kind.DISK, Types.FILES, "delete", 1),
  DELETE_TREE(Kind.DISK, Types.DURABLE, "deleteTree", 1),
  WRITE_BACK(Kind.DISK, "io.ratiskv.statemachine.runtime.Writeback", "sync", 1),
  SYNC_SNAPSHOT(Kind.DISK, "io.ratiskv.statemachine.snapshot.SnapshotFiles", "force", 1),
  WRITE_FILE(Kind.DISK, Types.DURABLE, "open", 2),
  SYNC_DIRECTORY(Kind.DISK, Types.DURABLE, "forceDirectory", 1),

  // Stopping
  CLOSE_CONNECTION(Kind.OBSERVED, "grpc.GrpcUtil", "shutdownManagedChannel", 1),
  STOP_APPLYING(Kind.OBSERVED, "server.impl.StateMachineUpdater", "stopAndJoin", 0),
  CLOSE_LOG(Kind.OBSERVED, Types.WORKER, "close", 0);

  enum Kind {
    /** Never delayed. */
    OBSERVED,
    STEP,
    /** Fails with an {@code IOException} once the server has crashed. */
    DISK,
    MESSAGE
  }

  private static final class Types {
    static final String STREAM =
        "grpc.server.GrpcServerProtocolService$ServerRequestStreamObserver";
    static final String SERVER = "server.impl.RaftServerImpl";
    static final String STATE = "server.impl.ServerState";
    static final String LOG = "server.raftlog.RaftLogBase";
    static final String SEGMENTS = "server.raftlog.segmented.SegmentedRaftLog";
    static final String OUTPUT = SEGMENTS + "OutputStream";
    static final String WORKER = SEGMENTS + "Worker";
    static final String SNAPSHOTS = "io.ratiskv.ratis.server.snapshot.";
    static final String READS = "io.ratiskv.service.readindex.ReadIndex";
    static final String FILES = "util.FileUtils";
    static final String DURABLE = "io.ratiskv.statemachine.runtime.DurableFiles";
  }

  final Kind kind;
  final String type;
  final String method;
  final int parameters;

  /** Creates a point. The name of a class of Ratis is relative to its top package. */
  Point(Kind kind, String type, String method, int parameters) {
    this.kind = kind;
    this.type = type.startsWith("io.") ? type : "org.apache.ratis." + type;
    this.method = method;
    this.parameters = parameters;
  }
}
