package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.server.settings.Timeouts;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * Decides which servers a leader can count on: those that respond and have the data. A server that
 * receives a snapshot responds, but helps to commit nothing. All methods are thread-safe. Each set
 * of ids is new, and includes the leader.
 */
public final class Quorum {
  private Quorum() {}

  /** Returns whether the servers are a quorum. A joint configuration needs two majorities. */
  public static boolean isFormedBy(Set<String> servers, RaftConfiguration members) {
    return isMajority(servers, members.getCurrentPeers())
        && (members.getPreviousPeers().isEmpty()
            || isMajority(servers, members.getPreviousPeers()));
  }

  private static boolean isMajority(Set<String> servers, Collection<RaftPeer> members) {
    return members.stream().filter(each -> servers.contains(each.getId().toString())).count()
        > members.size() / 2;
  }

  /**
   * Returns the servers that have all committed entries, and respond within an election timeout.
   */
  public static Set<String> withData(RaftServer.Division leader) {
    return withData(
        leader, leader.getRaftLog().getLastCommittedIndex(), Timeouts.of(leader).election());
  }

  /**
   * Returns the servers that have stored the entries up to an index, and have responded in time.
   */
  public static Set<String> withData(RaftServer.Division leader, long index, Duration within) {
    while (true) {
      List<ServerRpcProto> followers = followers(leader);
      long[] matched =
          leader.getInfo().isLeader() ? leader.getInfo().getFollowerMatchIndices() : null;
      // Both have the same order, unless a follower was added or removed in between.
      if (matched == null || matched.length == followers.size()) {
        Set<String> servers = responding(leader, followers, within);
        for (int i = 0; matched != null && i < matched.length; i++) {
          if (matched[i] < index) {
            servers.remove(id(followers.get(i)));
          }
        }
        return servers;
      }
    }
  }

  /** Returns the servers that have responded in time, with or without data. */
  public static Set<String> responding(RaftServer.Division leader, Duration within) {
    return responding(leader, followers(leader), within);
  }

  private static Set<String> responding(
      RaftServer.Division leader, List<ServerRpcProto> followers, Duration within) {
    Set<String> servers = new HashSet<>(Set.of(leader.getId().toString()));
    for (ServerRpcProto follower : followers) {
      if (follower.getLastRpcElapsedTimeMs() < within.toMillis()) {
        servers.add(id(follower));
      }
    }
    return servers;
  }

  /**
   * Returns whether a leader has observed a follower's silence for at least this long. Time before
   * its election does not count. False for any other id, and on a server that does not lead.
   */
  public static boolean isSilent(RaftServer.Division leader, String id, Duration time) {
    // A new leader pretends that each follower last responded this long ago.
    Duration backdated = Timeouts.of(leader).maxElection();
    long millis = time.plus(backdated).toMillis();
    return followers(leader).stream()
        .anyMatch(each -> id(each).equals(id) && each.getLastRpcElapsedTimeMs() >= millis);
  }

  /** Returns the servers that a leader replicates to, including any that is being added. */
  public static List<ServerRpcProto> followers(RaftServer.Division leader) {
    return leader.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
  }

  private static String id(ServerRpcProto follower) {
    return follower.getId().getId().toStringUtf8();
  }
}
