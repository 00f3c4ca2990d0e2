package io.ratiskv.it.raft;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.bootstrap.Rejoin;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.Security;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;

/**
 * Changes the members as {@code kv member} and {@code kv rejoin} do, one call at a time on a
 * dedicated thread. The cluster stays within one member of its initial size. Not thread-safe.
 */
final class Administrator implements AutoCloseable {
  private static final int MAX_MEMBERS = 5;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final Cluster cluster;
  private final Trace trace;
  private final Random random;
  private final int initialSize;
  private final KvAdmin admin = KvAdmin.withTimeout(TIMEOUT);
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private Future<?> change = CompletableFuture.completedFuture(null);

  /** The next server to add. Confined to the thread, like the next field. */
  private Node joiner;

  /** Whether a failed change may still take effect. */
  private boolean isInDoubt;

  Administrator(Cluster cluster, Trace trace, long seed) {
    this.cluster = cluster;
    this.trace = trace;
    this.random = new Random(seed);
    this.initialSize = cluster.members().size();
    this.joiner = cluster.create();
    cluster.startJoiner(joiner);
  }

  boolean isIdle() {
    return change.isDone();
  }

  /** Starts a change, unless a call is in progress. */
  void changeMembers() {
    List<Node> leaders = cluster.leaders();
    if (isIdle() && !leaders.isEmpty()) {
      change = thread.submit(() -> tryChange(pick(leaders)));
    }
  }

  private void tryChange(Node leader) {
    try {
      change(leader);
      replaceJoinerIfAdded();
    } catch (KvException e) {
      isInDoubt = true;
      trace.add(leader.id, "fails the change: " + e.getMessage());
    } catch (IOException | RuntimeException e) {
      if (!thread.isShutdown()) {
        trace.fail("cannot change the members", e);
      }
    }
  }

  private void change(Node leader) throws IOException {
    List<Node> members = cluster.members();
    replaceJoinerIfAdded();
    boolean mayGrow = members.size() < Math.min(MAX_MEMBERS, initialSize + 1);
    boolean mayShrink = members.size() > Math.max(1, initialSize - 1);
    if (members.size() >= 3 && !isInDoubt && random.nextInt(12) == 0) {
      replace(pick(members));
    } else if (mayShrink && (!mayGrow || random.nextInt(3) == 0)) {
      remove(random.nextInt(4) == 0 && members.contains(leader) ? leader : pick(members), leader);
    } else if (joiner.running() != null) {
      add(leader);
    }
  }

  private void replaceJoinerIfAdded() {
    if (cluster.members().contains(joiner)) {
      joiner = cluster.create();
      cluster.startJoiner(joiner);
    }
  }

  private void add(Node leader) {
    trace.add(leader.id, "is asked to add " + joiner);
    Member added = joiner.member;
    admin.addMember(
        leader.member.client().toString(),
        new ClusterMembers.Member(added.id(), added.client().toString(), added.raft().toString()));
    isInDoubt = false;
    trace.count(State.MEMBER_ADDED);
    if (!cluster.members().contains(joiner)) {
      trace.fail(joiner + " is reported as added before that is committed", null);
    }
  }

  private void remove(Node member, Node leader) {
    trace.add(leader.id, "is asked to remove " + member);
    admin.removeMember(leader.member.client().toString(), member.id);
    isInDoubt = false;
    trace.count(member == leader ? State.LEADER_REMOVED : State.MEMBER_REMOVED);
    if (cluster.members().contains(member)) {
      trace.fail(member + " is reported as removed before that is committed", null);
    }
  }

  /** Gives a member an empty disk, and repeats its rejoin until that succeeds. */
  private void replace(Node lost) throws IOException {
    List<Member> servers = cluster.members().stream().map(node -> node.member).toList();
    Node next = cluster.create(lost.member.client().toString(), lost.member.raft().toString());
    trace.add(lost.id, "loses its disk, and rejoins as " + next);
    cluster.retire(lost);
    ServerConfig config =
        ServerConfig.builder(Cluster.NAME, lost.id, servers, cluster.directory.resolve(next.id))
            .build();
    try (Security security = Security.open(config.security())) {
      Rejoin rejoin = Rejoin.asked(config, security, Liveness.TIMEOUT);
      var _ = rejoin.makeRoom(next.id);
      cluster.startJoiner(next);
      while (!thread.isShutdown() && !join(rejoin, next)) {
        LockSupport.parkNanos(Cluster.ELECTION_TIMEOUT.toNanos());
      }
    }
  }

  private boolean join(Rejoin rejoin, Node node) {
    KvServer server = node.server;
    if (server == null) {
      return false;
    }
    try {
      rejoin.join(
          node.member, server.status()::now, () -> node.server != server, server::hasJoined);
      trace.count(State.MEMBER_REPLACED);
      // The change that adds it may be a joint configuration that is not complete yet.
      isInDoubt = true;
      return true;
    } catch (IOException | IllegalStateException e) {
      trace.add(node.id, "has not rejoined: " + e);
      return false;
    }
  }

  private Node pick(List<Node> nodes) {
    return nodes.get(random.nextInt(nodes.size()));
  }

  @Override
  public void close() {
    thread.shutdownNow();
    trace.await("the membership change has ended", thread::isTerminated);
    admin.close();
  }
}
