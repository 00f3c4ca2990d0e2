package io.ratiskv.ratis.server.election;

import io.ratiskv.ratis.RatisInternals;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.ServerImplUtils;
import org.apache.ratis.util.LifeCycle;

/**
 * A server's place in its cluster, and what it may do there. {@code docs/internals/raft-safety.md}
 * shows the table.
 *
 * <p>A server's own log cannot prove that the others no longer need it, or do not need it yet. So
 * it votes in every standing ({@link Votes}), and exits only when a leader has confirmed its
 * removal (Raft thesis, sections 4.1 and 4.2.2). All methods are thread-safe.
 */
public enum Standing {
  /** No configuration in force lists the server. */
  JOINING,

  /** The latest configuration is a joint one that adds the server. */
  NEW_HALF,

  MEMBER,

  /**
   * The server is being removed, and does not know that the configuration without it is committed.
   */
  OLD_HALF,

  /** A leader has confirmed that the configuration without the server is committed. */
  REMOVED;

  /** Returns whether the server starts elections. In either half it may have the longest log. */
  boolean stands() {
    return this == NEW_HALF || this == MEMBER || this == OLD_HALF;
  }

  /** Returns whether the server is a member once the latest configuration is complete. */
  public boolean stays() {
    return this == NEW_HALF || this == MEMBER;
  }

  /** Returns whether the server may report that it is ready for clients. */
  public boolean serves() {
    return this == MEMBER;
  }

  public boolean exits() {
    return this == REMOVED;
  }

  /** Returns the standing of a server whose log is open. */
  public static Standing of(RaftServer.Division server) {
    Standing latest = in(server.getRaftConf(), server.getId());
    if (latest.stays()) {
      return latest;
    }
    if (Removal.of(server).isConfirmed()) {
      return REMOVED;
    }
    return inForce(server).stream().anyMatch(each -> in(each, server.getId()) == OLD_HALF)
        ? OLD_HALF
        : JOINING;
  }

  /** Returns the standing that one configuration gives a server; never {@link #REMOVED}. */
  public static Standing in(RaftConfiguration configuration, RaftPeerId server) {
    Collection<RaftPeer> old = configuration.getPreviousPeers();
    if (lists(configuration.getCurrentPeers(), server)) {
      return old.isEmpty() || lists(old, server) ? MEMBER : NEW_HALF;
    }
    return lists(old, server) ? OLD_HALF : JOINING;
  }

  private static boolean lists(Collection<RaftPeer> peers, RaftPeerId server) {
    return peers.stream().anyMatch(peer -> peer.getId().equals(server));
  }

  /** Returns the last configuration that the server knows to be committed, and all later ones. */
  public static List<RaftConfiguration> inForce(RaftServer.Division server) {
    return since(server.getRaftLog().getLastCommittedIndex(), server);
  }

  /** Returns the configuration at a log index, if the server still knows it, and all later ones. */
  public static List<RaftConfiguration> since(long index, RaftServer.Division server) {
    Object manager =
        RatisInternals.get(RatisInternals.get(server, "state"), "configurationManager");
    synchronized (manager) {
      @SuppressWarnings("unchecked") // The cast matches the declared type of the Ratis field.
      var all =
          (NavigableMap<Long, RaftConfiguration>) RatisInternals.get(manager, "configurations");
      Long first = all.floorKey(index);
      return List.copyOf((first == null ? all : all.tailMap(first)).values());
    }
  }

  /**
   * Starts the election timer of a server that stands. Unless the server starts as a member, Ratis
   * leaves that to a leader ({@code RaftServerImpl.start}), and there may be none. Call it
   * periodically.
   */
  public static void checkElectionTimer(RaftServer.Division server) {
    if (awaitsLeader(server) && of(server).stands()) {
      synchronized (server) {
        if (awaitsLeader(server)) {
          RatisInternals.call(server, "startAsPeer", RaftPeerRole.FOLLOWER);
        }
      }
    }
  }

  /** Returns whether the server has read its files, but Ratis waits for a leader to activate it. */
  static boolean awaitsLeader(RaftServer.Division server) {
    return server.getInfo().getLifeCycleState() == LifeCycle.State.STARTING
        && ((AtomicBoolean) RatisInternals.get(server, "startComplete")).get();
  }

  /**
   * Returns the configuration by which Ratis must count the votes for this server. It has the
   * quorums of the latest configuration. The caller must hold the server's lock.
   *
   * <p>Ratis lets only the servers of the new half stand ({@code LeaderElection}), so for a server
   * of the old half the two are swapped. If the latest configuration has no old half any more, the
   * server alone takes its place.
   */
  static RaftConfiguration electorate(RaftServer.Division server) {
    RaftConfiguration latest = server.getRaftConf();
    Standing standing = of(server);
    if (standing.stays() || !standing.stands()) {
      return latest;
    }
    Collection<RaftPeer> old = latest.getPreviousPeers();
    return ServerImplUtils.newRaftConfiguration(
        old.isEmpty() ? List.of(server.getPeer()) : List.copyOf(old),
        List.of(),
        latest.getLogEntryIndex(),
        List.copyOf(latest.getCurrentPeers()),
        List.of());
  }
}
