package io.ratiskv.server.admin;

import io.ratiskv.protocol.v1.AddMemberRequest;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BackupPart;
import io.ratiskv.protocol.v1.BackupRequest;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.ChangeParametersReply;
import io.ratiskv.protocol.v1.ChangeParametersRequest;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.protocol.v1.GetMemberStatusesRequest;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ListMembersRequest;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.MemberStatuses;
import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.protocol.v1.ReadLogRequest;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.RemoveMemberRequest;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.protocol.v1.SetParameters;
import io.ratiskv.protocol.v1.TakeSnapshotReply;
import io.ratiskv.protocol.v1.TakeSnapshotRequest;
import io.ratiskv.protocol.v1.TransferLeadershipReply;
import io.ratiskv.protocol.v1.TransferLeadershipRequest;
import io.ratiskv.ratis.Lifecycle;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.AdminFailures;
import io.ratiskv.ratis.server.LeadershipTransfer;
import io.ratiskv.ratis.server.Snapshots;
import io.ratiskv.server.monitor.OtherMembers;
import io.ratiskv.server.monitor.StatusReport;
import io.ratiskv.service.commit.Background;
import io.ratiskv.statemachine.core.decode.EntryDecoder;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.snapshot.SnapshotContent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** Implements the Admin gRPC service, which operators use. */
public final class AdminHandler extends AdminGrpc.AdminImplBase {
  private final StatusReport status;
  private final ReplicatedParameters parameters;
  private final Snapshots snapshots;
  private final Membership membership;
  private final LeadershipTransfer leadershipTransfer;
  private final Supplier<BootstrapState> bootstrapState;
  private final OtherMembers others;
  private final Backups backups = new Backups();
  private final LogReads logReads;

  public AdminHandler(
      StatusReport status,
      ReplicatedParameters parameters,
      Snapshots snapshots,
      Membership membership,
      LeadershipTransfer leadershipTransfer,
      Supplier<BootstrapState> bootstrapState,
      OtherMembers others) {
    this.status = status;
    this.parameters = parameters;
    this.snapshots = snapshots;
    this.membership = membership;
    this.leadershipTransfer = leadershipTransfer;
    this.bootstrapState = bootstrapState;
    this.others = others;
    this.logReads = new LogReads(status);
  }

  @Override
  public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> out) {
    out.onNext(status.now());
    out.onCompleted();
  }

  @Override
  public void getMemberStatuses(
      GetMemberStatusesRequest request, StreamObserver<MemberStatuses> out) {
    respond(out, () -> others.statuses(otherMembers(request.getExceptList())));
  }

  /** Returns the other members whose id and endpoint are not in {@code except}. */
  private List<Peer> otherMembers(List<String> except) {
    return status.raft().members().stream()
        .filter(member -> !member.id().equals(status.raft().id()))
        .filter(member -> !except.contains(member.id()) && !except.contains(member.client()))
        .toList();
  }

  @Override
  public void takeSnapshot(TakeSnapshotRequest request, StreamObserver<TakeSnapshotReply> out) {
    respond(
        out,
        () ->
            snapshot().thenApply(index -> TakeSnapshotReply.newBuilder().setIndex(index).build()));
  }

  /** Takes a snapshot for log compaction. The state may be stale, but must have been loaded. */
  private CompletableFuture<Long> snapshot() {
    if (status.raft().lifecycle() == Lifecycle.EMPTY) {
      throw AdminFailures.retryable(Lifecycle.EMPTY.reason());
    }
    return snapshots.take();
  }

  /** Takes a snapshot for a backup. Fails unless this server has a state that it may serve. */
  private CompletableFuture<Long> snapshotForBackup() {
    Refusal.Builder refusal = parameters.committer().checkServing();
    if (refusal != null) {
      throw AdminFailures.retryable(refusal.getMessage());
    }
    return snapshots.take();
  }

  @Override
  public void changeParameters(
      ChangeParametersRequest request, StreamObserver<ChangeParametersReply> out) {
    long ttlMillis = request.getSessionTtlMillis();
    try {
      EntryDecoder.checkParameters(ttlMillis);
    } catch (MalformedException e) {
      out.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
      return;
    }
    SetParameters set = SetParameters.newBuilder().setSessionTtlMillis(ttlMillis).build();
    respond(
        out,
        () ->
            parameters
                .change(set)
                .thenApply(changed ->
                    ChangeParametersReply.newBuilder()
                        .setSessionTtlMillis(changed.parameters().sessionTtlMillis())
                        .build()));
  }

  @Override
  public void backup(BackupRequest request, StreamObserver<BackupPart> out) {
    // The state of a server that is not ready can be of any age.
    boolean isCurrent = !request.getStale() || status.now().getReady();
    // Unless a stale backup is requested, commit a log entry first, so that the snapshot includes
    // every write that was acknowledged before.
    backups.send(
        () ->
            (request.getStale() ? CompletableFuture.completedFuture(request) : parameters.current())
                .thenComposeAsync(current -> snapshotForBackup(), Background.THREADS)
                .<SnapshotContent.Source>thenApply(index -> status.raft()::openSnapshot),
        (ServerCallStreamObserver<BackupPart>) out,
        isCurrent ? status.lastBackup()::record : () -> {});
  }

  @Override
  public void readLog(ReadLogRequest request, StreamObserver<ReadLogReply> out) {
    respond(out, () -> logReads.read(request));
  }

  @Override
  public void listMembers(ListMembersRequest request, StreamObserver<MemberList> out) {
    respond(out, membership::list);
  }

  @Override
  public void addMember(AddMemberRequest request, StreamObserver<MemberList> out) {
    respond(out, () -> membership.add(request.getMember(), request.getReplaced()));
  }

  @Override
  public void removeMember(RemoveMemberRequest request, StreamObserver<MemberList> out) {
    respond(out, () -> membership.remove(request.getServer()));
  }

  @Override
  public void transferLeadership(
      TransferLeadershipRequest request, StreamObserver<TransferLeadershipReply> out) {
    respond(
        out,
        () ->
            leadershipTransfer
                .to(request.getServer())
                .thenApply(done -> TransferLeadershipReply.getDefaultInstance()));
  }

  @Override
  public void getBootstrapState(
      GetBootstrapStateRequest request, StreamObserver<BootstrapState> out) {
    out.onNext(bootstrapState.get());
    out.onCompleted();
  }

  private static <A> void respond(StreamObserver<A> out, Supplier<CompletableFuture<A>> operation) {
    var _ =
        // Call the supplier inside a stage, so that a thrown exception fails the future too.
        CompletableFuture.completedFuture(out)
            .thenCompose(begun -> operation.get())
            .whenComplete((result, failure) -> {
              if (failure == null) {
                out.onNext(result);
                out.onCompleted();
              } else {
                out.onError(AdminFailures.asStatus(failure));
              }
            });
  }
}
