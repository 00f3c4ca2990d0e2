package io.ratiskv.ratis.server;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.AppliedIndices;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.election.Standing;
import io.ratiskv.ratis.server.replication.Quorum;
import io.ratiskv.ratis.server.transport.PeerRpcType;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/** Reads and changes the Raft configuration of the server in this process. Thread-safe. */
public final class RaftMembership {
  private final ClientId clientId = ClientId.randomId();
  private final RaftServer.Division division;
  private final AddressBook addresses;

  RaftMembership(RaftServer.Division division, AddressBook addresses) {
    this.division = division;
    this.addresses = addresses;
  }

  /** Returns the members, sorted by id. */
  public List<Peer> latest() {
    return members(division.getRaftConf());
  }

  private List<Peer> members(RaftConfiguration configuration) {
    return addresses.current(configuration).stream()
        .sorted(Comparator.comparing(Peer::id))
        .toList();
  }

  /** Returns the members like {@link #latest}; empty until the latest change is committed. */
  public Optional<List<Peer>> committed() {
    // Read first, because an entry that is not committed yet can be replaced.
    long committed = division.getRaftLog().getLastCommittedIndex();
    RaftConfiguration latest = division.getRaftConf();
    return latest.getLogEntryIndex() <= committed && latest.getPreviousPeers().isEmpty()
        ? Optional.of(members(latest))
        : Optional.empty();
  }

  /**
   * Returns whether a membership change appears to be in progress. Ratis checks this again for each
   * {@link #change}.
   */
  public boolean isChanging() {
    return committed().isEmpty() || isCatchingUp();
  }

  /** Returns whether this leader replicates to a server that its configuration does not list. */
  boolean isCatchingUp() {
    RaftConfiguration members = division.getRaftConf();
    return Quorum.followers(division).stream()
        .map(follower -> RaftPeerId.valueOf(follower.getId().getId()))
        .anyMatch(id -> members.getPeer(id) == null);
  }

  /**
   * Changes the membership; call it on the leader. Fails as {@link AdminFailures} describes.
   *
   * @param from the expected current members; if the actual ones differ, nothing is changed
   */
  public CompletableFuture<?> change(List<Peer> from, List<Peer> to) {
    for (Peer member : to) {
      if (AddressBook.isUnknown(member)) {
        return CompletableFuture.failedFuture(
            AdminFailures.refused(
                "the cluster has new addresses, but the servers setting of %s lacks %s. Add it, and restart that server"
                    .formatted(division.getId(), member.id())));
      }
    }
    SetConfigurationRequest request =
        new SetConfigurationRequest(
            clientId,
            division.getId(),
            division.getMemberId().getGroupId(),
            CallId.getAndIncrement(),
            SetConfigurationRequest.Arguments.newBuilder()
                .setServersInCurrentConf(from.stream().map(Peer::raftPeer).toList())
                .setServersInNewConf(to.stream().map(Peer::raftPeer).toList())
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .build());
    CompletableFuture<RaftClientReply> reply;
    try {
      reply = division.getRaftServer().setConfigurationAsync(request);
    } catch (IOException | RuntimeException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    return reply.handle((done, failure) -> {
      if (done == null || !done.isSuccess()) {
        throw AdminFailures.ofChange(done == null ? failure : done.getException());
      }
      return done;
    });
  }

  public Standing standing() {
    return Standing.of(division);
  }

  /** Lets this server start elections if its standing requires that. Call it periodically. */
  public void checkElectionTimer() {
    Standing.checkElectionTimer(division);
  }

  /** Makes each later addition wait until the new server reports that it has applied the data. */
  public void checkNewServersWith(AppliedIndices applied) {
    PeerRpcType.ports(division.getRaftServer()).appliedIndices = applied;
  }

  public long commitIndex() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  /** Returns whether a follower has long been silent; see {@link Quorum#isSilent}. */
  public boolean isSilent(String id, Duration time) {
    return Quorum.isSilent(division, id, time);
  }

  /** Returns the ids of the servers that this leader can count on; see {@link Quorum}. */
  public Set<String> withData(long index, Duration within) {
    return Quorum.withData(division, index, within);
  }
}
