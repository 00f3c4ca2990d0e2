package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.ToolRequests;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.GroupManagementRequestProto;
import org.apache.ratis.proto.RaftProtos.LeaderElectionManagementRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftClientReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.SetConfigurationRequestProto;
import org.apache.ratis.proto.RaftProtos.SnapshotManagementRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineExceptionProto;
import org.apache.ratis.proto.RaftProtos.ThrowableProto;
import org.apache.ratis.proto.RaftProtos.TransferLeadershipRequestProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.exceptions.TransferLeadershipException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Deadline;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Responds to the calls with which Ratis's tools change something. They may transfer leadership and
 * take snapshots. They may not change the membership or the group; {@code kv member} does that, and
 * never reuses an id.
 *
 * <p>Every failure is a reply with an exception that a tool reports at once: Ratis's usual one for
 * a transfer, otherwise a state machine exception. {@code ratis sh} would retry a gRPC error for
 * six minutes.
 */
final class ToolCalls extends AdminProtocolServiceGrpc.AdminProtocolServiceImplBase {
  /** Exceeds the time that the leader allows for a transfer. */
  private static final long TRANSFER_MILLIS = 4_500;

  private static final String TRANSFER = "'kv member transfer'";

  private final RaftServer server;
  private final Supplier<@Nullable ToolRequests> tools;

  /**
   * Creates the handler of one server.
   *
   * @param tools returns null until the service runs
   */
  ToolCalls(RaftServer server, Supplier<@Nullable ToolRequests> tools) {
    this.server = server;
    this.tools = tools;
  }

  @Override
  public void setConfiguration(
      SetConfigurationRequestProto request, StreamObserver<RaftClientReplyProto> out) {
    fail(
        request.getRpcRequest(),
        "Ratis's tools may not change members or priorities: use 'kv member add', 'kv member remove' or "
            + TRANSFER,
        out);
  }

  @Override
  public void groupManagement(
      GroupManagementRequestProto request, StreamObserver<RaftClientReplyProto> out) {
    fail(
        request.getRpcRequest(),
        "a server has exactly one group: use 'kv member add' or 'kv member remove'",
        out);
  }

  @Override
  public void leaderElectionManagement(
      LeaderElectionManagementRequestProto request, StreamObserver<RaftClientReplyProto> out) {
    fail(
        request.getRpcRequest(),
        "elections cannot be paused or resumed: use " + TRANSFER + " to choose the leader",
        out);
  }

  /** Ratis itself would report success before the state machine's thread has begun to write. */
  @Override
  public void snapshotManagement(
      SnapshotManagementRequestProto request, StreamObserver<RaftClientReplyProto> out) {
    RaftRpcRequestProto header = request.getRpcRequest();
    String member = header.getReplyId().toStringUtf8();
    execute(
        header,
        "the snapshot of " + member,
        "'kv snapshot'",
        Long.MAX_VALUE,
        service -> service.takeSnapshot(member),
        out);
  }

  /**
   * Transfers leadership as {@code kv member transfer} does. That cannot step down without a target
   * or use another timeout, so the leader leaves such requests to Ratis. A follower that is asked
   * for a step-down takes over.
   */
  @Override
  public void transferLeadership(
      TransferLeadershipRequestProto request, StreamObserver<RaftClientReplyProto> out) {
    RaftRpcRequestProto header = request.getRpcRequest();
    RaftServer.Division division = PeerRequests.division(server, header);
    boolean isLeader = division != null && division.getInfo().isLeader();
    if (isLeader && (!request.hasNewLeader() || header.getTimeoutMs() > 0)) {
      execute(header, "the transfer", TRANSFER, Long.MAX_VALUE, service -> askRatis(request), out);
      return;
    }
    String target =
        request.hasNewLeader()
            ? request.getNewLeader().getId().toStringUtf8()
            : server.getId().toString();
    execute(
        header,
        "the transfer to " + target,
        TRANSFER,
        TRANSFER_MILLIS,
        service -> service.transferLeadership(target).thenApply(done -> 0L),
        out);
  }

  private CompletableFuture<Long> askRatis(TransferLeadershipRequestProto request) {
    try {
      return server
          .transferLeadershipAsync(ClientProtoUtils.toTransferLeadershipRequest(request))
          .thenApply(ToolCalls::logIndex);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static long logIndex(RaftClientReply reply) {
    if (!reply.isSuccess()) {
      throw new CompletionException(reply.getException());
    }
    return reply.getLogIndex();
  }

  /**
   * Runs an action and replies with the log index that it returns. Replies before the call's
   * deadline in any case, because the tool would start again after that.
   */
  private void execute(
      RaftRpcRequestProto header,
      String what,
      String command,
      long maxMillis,
      Function<ToolRequests, CompletableFuture<Long>> action,
      StreamObserver<RaftClientReplyProto> out) {
    ToolRequests service = tools.get();
    if (service == null || PeerRequests.division(server, header) == null) {
      fail(
          header, "this server is starting or stopping, or has another group: use " + command, out);
      return;
    }
    Deadline deadline = Context.current().getDeadline();
    long millis =
        deadline == null
            ? maxMillis
            : Math.min(maxMillis, deadline.timeRemaining(TimeUnit.MILLISECONDS) / 10 * 9);
    var _ =
        CompletableFuture.completedFuture(service)
            .thenCompose(action)
            .orTimeout(millis, TimeUnit.MILLISECONDS)
            .whenComplete((index, failure) -> {
              if (failure == null) {
                send(reply(header, true).setLogIndex(index), out);
                return;
              }
              String why = what + outcome(failure, millis) + ": use " + command;
              if (command.equals(TRANSFER)) {
                failTransfer(header, why, out);
              } else {
                fail(header, why, out);
              }
            });
  }

  private static String outcome(Throwable failure, long millis) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof TimeoutException) {
      return " has not finished after " + millis + " ms, and may still succeed";
    }
    return " failed ("
        + (cause instanceof StatusRuntimeException call ? call.getMessage() : cause)
        + ")";
  }

  private static void fail(
      RaftRpcRequestProto header, String why, StreamObserver<RaftClientReplyProto> out) {
    // Ratis's own conversion deserializes the stack trace, which the launcher's filter forbids.
    StateMachineExceptionProto.Builder failure =
        StateMachineExceptionProto.newBuilder()
            .setExceptionClassName(IOException.class.getName())
            .setErrorMsg(why)
            .setStacktrace(ProtoUtils.writeObject2ByteString(new StackTraceElement[0]));
    send(reply(header, false).setStateMachineException(failure), out);
  }

  private static void failTransfer(
      RaftRpcRequestProto header, String why, StreamObserver<RaftClientReplyProto> out) {
    ThrowableProto.Builder failure =
        ThrowableProto.newBuilder()
            .setClassName(TransferLeadershipException.class.getName())
            .setErrorMessage(why);
    send(reply(header, false).setTransferLeadershipException(failure), out);
  }

  private static RaftClientReplyProto.Builder reply(RaftRpcRequestProto header, boolean isSuccess) {
    return RaftClientReplyProto.newBuilder()
        .setRpcReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(header.getRequestorId())
                .setReplyId(header.getReplyId())
                .setRaftGroupId(header.getRaftGroupId())
                .setCallId(header.getCallId())
                .setSuccess(isSuccess));
  }

  private static void send(
      RaftClientReplyProto.Builder reply, StreamObserver<RaftClientReplyProto> out) {
    out.onNext(reply.build());
    out.onCompleted();
  }
}
