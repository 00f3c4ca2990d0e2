package io.ratiskv.server.admin;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.ServerNames;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.service.commit.QuorumDisk;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.statemachine.database.DiskSpace;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the disks of the members while this server is the leader, so that its writes fill none
 * that the quorum needs. A member that reports no disk counts as having space, and one that does
 * not respond or is more than five seconds behind does not count. The followers are polled twice
 * per second. Thread-safe and non-blocking.
 */
public final class MemberDisks implements AutoCloseable {
  /** How long a response counts. It outlasts a pause of a follower, which must not fail writes. */
  private static final Duration RECENT = Duration.ofSeconds(5);

  /** The number of polls in {@link #RECENT}. */
  private static final int RECENT_POLLS = 10;

  /** The delay after a response without a disk. Only a restart can change that response. */
  private static final Duration UNREPORTED_DELAY = Duration.ofSeconds(10);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final DiskSpace UNKNOWN = new DiskSpace(0, 0, 0);

  private final RatisRaft raft;
  private final Supplier<DiskSpace> own;
  private final @Nullable Credentials credentials;
  private final Supplier<ClusterIdentity> cluster;

  /** Guarded by this, as are the next fields and those of the followers. */
  private final Map<Peer, Follower> followers = new HashMap<>();

  /** The commit index at each recent poll. A follower that lacks the oldest is catching up. */
  private final Queue<Long> committed = new ArrayDeque<>();

  private boolean isClosed;

  /** Creates an instance that connects with these credentials, or in plaintext if they are null. */
  public MemberDisks(
      RatisRaft raft,
      Supplier<DiskSpace> own,
      @Nullable Credentials credentials,
      Supplier<ClusterIdentity> cluster) {
    this.raft = raft;
    this.own = own;
    this.credentials = credentials;
    this.cluster = cluster;
  }

  /** Adds this server's disk to its bootstrap state. */
  public BootstrapState addTo(BootstrapState state) {
    DiskSpace space = own.get();
    BootstrapState.Disk.Builder disk =
        BootstrapState.Disk.newBuilder()
            .setFreeBytes(space.free())
            .setCapacityBytes(space.capacity())
            .setDatabaseBytes(space.database())
            .setTemporaryBytes(space.temporary());
    if (space.headroom() != Long.MAX_VALUE) {
      disk.setHeadroomBytes(space.headroom());
    } else if (space.capacity() == 0) {
      return state;
    }
    return state.toBuilder().setDisk(disk).build();
  }

  /** Asks the followers, without waiting for them. Call it twice per second. */
  public synchronized void poll() {
    committed.add(raft.membership().commitIndex());
    if (committed.size() > RECENT_POLLS) {
      committed.remove();
    }
    List<Peer> members = raft.isLeader() && !isClosed ? raft.members() : List.of();
    followers.forEach((member, follower) -> {
      if (!members.contains(member)) {
        follower.disconnect();
      }
    });
    followers.keySet().retainAll(members);
    for (Peer member : members) {
      if (!member.id().equals(raft.id())) {
        followers.computeIfAbsent(member, Follower::new).poll();
      }
    }
  }

  /** Returns the disk that limits the writes; this server's own unless it is the leader. */
  public synchronized QuorumDisk limiting() {
    Set<String> replicating =
        followers.isEmpty() ? Set.of() : raft.membership().withData(committed.element(), RECENT);
    List<QuorumDisk> responding = new ArrayList<>();
    for (Follower follower : followers.values()) {
      boolean isRecent = System.nanoTime() - follower.validUntilNanos < 0;
      if (replicating.contains(follower.member.id())) {
        responding.add(
            new QuorumDisk(follower.member.id(), false, isRecent ? follower.space : UNKNOWN));
      }
    }
    return QuorumDisk.limiting(
        new QuorumDisk(raft.id(), true, own.get()), responding, (followers.size() + 1) / 2);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    followers.values().forEach(Follower::disconnect);
  }

  /** Keeps its connection, because a TLS handshake for each poll would load an idle cluster. */
  private final class Follower implements StreamObserver<BootstrapState> {
    private final Peer member;
    private @Nullable ManagedChannel channel;
    private DiskSpace space = UNKNOWN;
    private long validUntilNanos = System.nanoTime();
    private long nextPollNanos = System.nanoTime();
    private boolean isAsking;

    Follower(Peer member) {
      this.member = member;
    }

    void poll() {
      if (isAsking || System.nanoTime() - nextPollNanos < 0 || member.client().isEmpty()) {
        return;
      }
      if (channel == null) {
        NettyChannelBuilder builder =
            NettyChannelBuilder.forTarget(ServerNames.target(member.client()));
        channel =
            (credentials == null
                    ? builder.usePlaintext()
                    : builder.sslContext(credentials.asking()))
                .build();
      }
      isAsking = true;
      AdminGrpc.newStub(channel)
          .withInterceptors(
              MetadataUtils.newAttachHeadersInterceptor(cluster.get().addTo(new Metadata())))
          .withDeadlineAfter(RECENT.toMillis(), TimeUnit.MILLISECONDS)
          .getBootstrapState(GetBootstrapStateRequest.getDefaultInstance(), this);
    }

    @Override
    public void onNext(BootstrapState state) {
      synchronized (MemberDisks.this) {
        BootstrapState.Disk disk = state.getDisk();
        if (state.hasDisk() && state.getServer().equals(member.id())) {
          space =
              new DiskSpace(
                  disk.getFreeBytes(),
                  disk.getCapacityBytes(),
                  disk.getDatabaseBytes(),
                  disk.getTemporaryBytes(),
                  disk.hasHeadroomBytes() ? disk.getHeadroomBytes() : Long.MAX_VALUE);
          validUntilNanos = System.nanoTime() + RECENT.toNanos();
        } else {
          // A server that still waits for its first start lists its configured members.
          pause(state.getMembersCount() > 0 ? RETRY_DELAY : UNREPORTED_DELAY);
        }
      }
    }

    @Override
    public void onError(Throwable cause) {
      synchronized (MemberDisks.this) {
        isAsking = false;
        if (channel != null) {
          pause(RETRY_DELAY);
        }
      }
    }

    @Override
    public void onCompleted() {
      synchronized (MemberDisks.this) {
        isAsking = false;
      }
    }

    private void pause(Duration delay) {
      nextPollNanos = System.nanoTime() + delay.toNanos();
      disconnect();
    }

    void disconnect() {
      if (channel != null) {
        channel.shutdownNow();
        channel = null;
      }
    }
  }
}
