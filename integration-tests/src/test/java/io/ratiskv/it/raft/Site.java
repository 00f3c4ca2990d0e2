package io.ratiskv.it.raft;

import io.ratiskv.it.raft.Invariants.Members;
import io.ratiskv.it.raft.Probes.Call;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;

/**
 * The entry or the exit of a point, together with what a thread does there. So a rare kind of
 * message or file is a rare site.
 */
record Site(Point point, boolean isExit, String subject) {
  /** Finds the follower in the name of a leader's appender thread. */
  private static final Pattern FOLLOWER = Pattern.compile("->(n\\d+)");

  static Site of(Call call, boolean isExit, Node node) {
    return new Site(call.point, isExit, subject(call, node));
  }

  /** Returns the relative frequency of faults at a site; 0 if no fault strikes there. */
  static double weight(Call call, boolean isExit, Node node) {
    if (call.point.kind == Point.Kind.DISK) {
      // An install has dozens of sites, and a crash should reach the last one too.
      return node.isInstalling ? 0.03 : 0;
    }
    if (isExit) {
      return 0;
    }
    return switch (call.point) {
      case REQUEST -> 1;
      case READ_LOG -> 1.5;
      case APPEND_ENTRY ->
          ((LogEntryProto) call.arguments[0]).hasConfigurationEntry() && node.isReadyLeader()
              ? 0.4
              : 0;
      default -> 0;
    };
  }

  private static String configuration(LogEntryProto entry, Node node) {
    Members members = Observer.members(LogProtoUtils.toRaftConfiguration(entry));
    return "with a configuration (old member: %s, new member: %s)"
        .formatted(members.old().contains(node.id), members.current().contains(node.id));
  }

  private static String subject(Call call, Node node) {
    return switch (call.point) {
      case REQUEST -> request(call.arguments[0], node);
      case APPEND_ENTRY -> configuration((LogEntryProto) call.arguments[0], node);
      case READ_LOG -> {
        Matcher follower = FOLLOWER.matcher(Thread.currentThread().getName());
        RaftServer.Division raft = node.raft;
        yield raft != null
                && follower.find()
                && !Observer.members(raft.getRaftConf()).lists(follower.group(1))
            ? "for a joining server"
            : "for a member";
      }
      case RENAME, DELETE, DELETE_TREE, WRITE_FILE, SYNC_DIRECTORY -> {
        String file = Path.of(call.arguments[0].toString()).getFileName().toString();
        yield "of " + file.replaceAll("[0-9a-f-]{36}|\\d+", "#");
      }
      default -> "";
    };
  }

  private static String request(Object request, Node node) {
    if (request instanceof InstallSnapshotRequestProto install) {
      return install.getSnapshotChunk().getRequestIndex() == 0
          ? "with a first chunk"
          : "with a later chunk";
    }
    List<LogEntryProto> entries = ((AppendEntriesRequestProto) request).getEntriesList();
    return entries.stream()
        .filter(LogEntryProto::hasConfigurationEntry)
        .map(entry -> configuration(entry, node))
        .findFirst()
        .orElse(entries.isEmpty() ? "without entries" : "with entries");
  }

  @Override
  public String toString() {
    return ((isExit ? "after " : "before ") + point + " " + subject).strip();
  }
}
