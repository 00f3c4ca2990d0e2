package io.ratiskv.server.config;

import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of one server.
 *
 * @param cluster the cluster's name; servers and data directories of other clusters are rejected
 * @param id this server's name. The members list it under that name, or under the id that a rejoin
 *     gave it
 * @param members all servers of the cluster, including this one
 * @param joins whether the server joins an existing cluster; only used if the data directory is
 *     empty
 * @param autoRejoin whether a member that lost its data rejoins automatically. Its new id is stored
 *     in the data directory; {@code id} does not change
 * @param data the data directory
 * @param snapshots when snapshots are taken
 * @param http the port for metrics, health and status; null: none
 * @param ratisAdmin the port for Ratis's own tools; null: none
 * @param redis the Redis port, which the process opens alongside the server; null: none
 * @param redisAllowFlush whether the Redis port runs FLUSHDB and FLUSHALL
 * @param electionTimeout how long a follower waits for the leader before it starts an election,
 *     from 200 ms to 30 s. The other timeouts derive from it
 * @param listenClient where the client port listens; null: at this member's advertised address
 * @param listenPeer where the peer port listens; null: at this member's advertised address
 * @param httpHosts additional host names under which the HTTP port accepts requests without TLS
 * @param storage the storage engine
 */
public record ServerConfig(
    String cluster,
    String id,
    List<Member> members,
    boolean joins,
    boolean autoRejoin,
    Path data,
    SnapshotPolicy snapshots,
    ServiceLimits limits,
    Member.@Nullable Endpoint http,
    SecurityConfig security,
    Member.@Nullable Endpoint ratisAdmin,
    Member.@Nullable Endpoint redis,
    boolean redisAllowFlush,
    Duration electionTimeout,
    Member.@Nullable Endpoint listenClient,
    Member.@Nullable Endpoint listenPeer,
    List<String> httpHosts,
    StorageConfig storage) {
  /** The default election timeout, which tolerates leader pauses of up to 0.9 s. */
  public static final Duration DEFAULT_ELECTION_TIMEOUT = RaftConfig.DEFAULT_ELECTION_TIMEOUT;

  private static final Duration MIN_ELECTION_TIMEOUT = Duration.ofMillis(200);

  /** A failover can take two election timeouts, which this limits to a minute. */
  private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofSeconds(30);

  private static final long MIN_SEGMENT_BYTES = 64L << 10;
  private static final long MAX_SEGMENT_BYTES = 32L << 20;

  /** The longest id that leaves space for the suffix that an automatic rejoin appends. */
  private static final int MAX_REJOINING_ID = 55;

  public ServerConfig {
    members = List.copyOf(members);
    httpHosts = List.copyOf(httpHosts);
    check(
        electionTimeout.compareTo(MIN_ELECTION_TIMEOUT) >= 0
            && electionTimeout.compareTo(MAX_ELECTION_TIMEOUT) <= 0,
        "election-timeout must be from 200ms to 30s, got " + electionTimeout.toMillis() + "ms");
    boolean hasTls = security.clients() != null || security.peers() != null;
    Set<String> ids = new HashSet<>();
    Set<Member.Endpoint> endpoints = new HashSet<>();
    for (Member member : members) {
      check(ids.add(member.id()), "duplicate server ID " + member.id());
      for (Member.Endpoint endpoint : List.of(member.client(), member.raft())) {
        check(endpoints.add(endpoint), "duplicate address " + endpoint);
        // Java's TLS host name verification rejects names with underscores.
        check(
            !hasTls || !endpoint.host().contains("_"),
            "with TLS, host names must not contain underscores, but server %s has: %s"
                .formatted(member.id(), endpoint.host()));
      }
      check(
          ratisAdmin == null || ratisAdmin.port() != member.raft().port(),
          "the Ratis admin port %s has the same number as the peer port of %s: choose another"
              .formatted(ratisAdmin, member));
    }
    check(MemberNames.find(id, ids).isPresent(), "server ID " + id + " is not one of " + ids);
  }

  private static void check(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  /**
   * Returns a builder whose defaults are a new cluster, default limits, and no HTTP, TLS or Redis.
   *
   * @param id this server's id, which must be one of {@code members}
   */
  public static Builder builder(String cluster, String id, List<Member> members, Path data) {
    return new Builder(cluster, id, members, data);
  }

  /** Returns the member that represents this server. */
  public Member self() {
    List<String> ids = members.stream().map(Member::id).toList();
    return members.get(ids.indexOf(MemberNames.find(id, ids).orElseThrow()));
  }

  /** Returns the members except this server. */
  public List<Member> others() {
    Member self = self();
    return members.stream().filter(member -> !member.equals(self)).toList();
  }

  /** Returns the address that the client port binds to. */
  public Member.Endpoint clientListener() {
    return listenClient == null ? self().client() : listenClient;
  }

  /** Returns the address that the peer port binds to. */
  public Member.Endpoint peerListener() {
    return listenPeer == null ? self().raft() : listenPeer;
  }

  /** Returns a copy of this configuration in which this server has another id. */
  public ServerConfig as(String otherId) {
    Member self = self();
    List<Member> renamed =
        members.stream()
            .map(each -> each.equals(self) ? new Member(otherId, self.client(), self.raft()) : each)
            .toList();
    return new Builder(this, otherId, renamed).create();
  }

  /**
   * Returns the size of a log segment: a quarter of the log between two snapshots, within 64 KiB to
   * 32 MiB, because the log is purged in whole segments. A server with a small heap uses less.
   */
  public long segmentBytes() {
    long logBytes = snapshots.logBytes();
    return logBytes == SnapshotPolicy.NEVER
        ? MAX_SEGMENT_BYTES
        : Math.clamp(logBytes / 4, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
  }

  /** Builds a {@link ServerConfig}. Each setter sets the record component of the same name. */
  public static final class Builder {
    private final String cluster;
    private final String id;
    private final List<Member> members;
    private final Path data;
    private boolean joins;
    private boolean autoRejoin;
    private SnapshotPolicy snapshots = SnapshotPolicy.DEFAULT;
    private ServiceLimits limits = ServiceLimits.DEFAULT;
    private Member.@Nullable Endpoint http;
    private SecurityConfig security = SecurityConfig.NONE;
    private Member.@Nullable Endpoint ratisAdmin;
    private Member.@Nullable Endpoint redis;
    private boolean redisAllowFlush;
    private Duration electionTimeout = DEFAULT_ELECTION_TIMEOUT;
    private Member.@Nullable Endpoint listenClient;
    private Member.@Nullable Endpoint listenPeer;
    private List<String> httpHosts = List.of();
    private StorageConfig storage = StorageConfig.DEFAULT;

    private Builder(String cluster, String id, List<Member> members, Path data) {
      this.cluster = cluster;
      this.id = id;
      this.members = members;
      this.data = data;
    }

    /** Copies a configuration, except for its id and its members. */
    private Builder(ServerConfig original, String id, List<Member> members) {
      this(original.cluster, id, members, original.data);
      joins = original.joins;
      autoRejoin = original.autoRejoin;
      snapshots = original.snapshots;
      limits = original.limits;
      http = original.http;
      security = original.security;
      ratisAdmin = original.ratisAdmin;
      redis = original.redis;
      redisAllowFlush = original.redisAllowFlush;
      electionTimeout = original.electionTimeout;
      listenClient = original.listenClient;
      listenPeer = original.listenPeer;
      httpHosts = original.httpHosts;
      storage = original.storage;
    }

    public Builder joins(boolean value) {
      joins = value;
      return this;
    }

    public Builder autoRejoin(boolean value) {
      autoRejoin = value;
      return this;
    }

    public Builder snapshots(SnapshotPolicy value) {
      snapshots = value;
      return this;
    }

    public Builder limits(ServiceLimits value) {
      limits = value;
      return this;
    }

    public Builder http(Member.@Nullable Endpoint value) {
      http = value;
      return this;
    }

    public Builder security(SecurityConfig value) {
      security = value;
      return this;
    }

    public Builder ratisAdmin(Member.@Nullable Endpoint value) {
      ratisAdmin = value;
      return this;
    }

    public Builder redis(Member.@Nullable Endpoint value) {
      redis = value;
      return this;
    }

    public Builder redisAllowFlush(boolean value) {
      redisAllowFlush = value;
      return this;
    }

    public Builder electionTimeout(Duration value) {
      electionTimeout = value;
      return this;
    }

    public Builder listenClient(Member.@Nullable Endpoint value) {
      listenClient = value;
      return this;
    }

    public Builder listenPeer(Member.@Nullable Endpoint value) {
      listenPeer = value;
      return this;
    }

    public Builder httpHosts(List<String> value) {
      httpHosts = value;
      return this;
    }

    public Builder storage(StorageConfig value) {
      storage = value;
      return this;
    }

    /**
     * Validates and returns the configuration.
     *
     * @throws IllegalArgumentException if a value is invalid; the message names it
     */
    public ServerConfig build() {
      check(
          !autoRejoin || id.length() <= MAX_REJOINING_ID,
          "auto-rejoin extends the ID, so it requires an ID of at most %d characters, got %s"
              .formatted(MAX_REJOINING_ID, id));
      return create();
    }

    /** Skips the limit on the id's length, which the id of a rejoin may exceed. */
    private ServerConfig create() {
      return new ServerConfig(
          cluster,
          id,
          members,
          joins,
          autoRejoin,
          data,
          snapshots,
          limits,
          http,
          security,
          ratisAdmin,
          redis,
          redisAllowFlush,
          electionTimeout,
          listenClient,
          listenPeer,
          httpHosts,
          storage);
    }
  }
}
