package io.ratiskv.ratis.server.election;

import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.statemachine.KvStateMachine;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a server from becoming the leader while it installs a snapshot. Ratis would let it win an
 * election, although it can serve nothing for minutes. The server still votes.
 *
 * <p>Its vote requests fail before they are sent. An election begins with a pre-vote, so no term
 * changes. A leadership transfer skips the pre-vote, so {@code PeerInterceptor} rejects it.
 *
 * <p>Any vote request also {@linkplain RaftSettings#endFirstElectionTimeout ends} the sender's
 * short first election timeout.
 */
public final class Candidacy {
  public static final String REASON =
      "the server is installing a snapshot and cannot become the leader";

  /** The servers of this JVM, because they share the interceptor of their channels. */
  private static final Set<RaftServer.Division> SERVERS =
      Collections.newSetFromMap(new WeakHashMap<>());

  private Candidacy() {}

  /** Makes {@link #guard} check the requests of this server. Idempotent. */
  public static synchronized void register(RaftServer.Division server) {
    SERVERS.add(server);
  }

  public static boolean isSuspended(RaftServer.@Nullable Division server) {
    return server != null
        && server.getStateMachine() instanceof KvStateMachine machine
        && machine.isInstalling();
  }

  /** Returns the sender of a request, and any stopped predecessor that is still registered. */
  private static synchronized List<RaftServer.Division> senders(RaftRpcRequestProto request) {
    return SERVERS.stream()
        .filter(server -> server.getId().toByteString().equals(request.getRequestorId()))
        .filter(server ->
            server
                .getMemberId()
                .getGroupId()
                .toByteString()
                .equals(request.getRaftGroupId().getId()))
        .toList();
  }

  /** Wraps an outgoing call of {@code requestVote}. */
  public static <Q, A> ClientCall<Q, A> guard(ClientCall<Q, A> call) {
    return new SimpleForwardingClientCall<>(call) {
      private boolean isCancelled;

      @Override
      public void sendMessage(Q request) {
        List<RaftServer.Division> senders =
            senders(((RequestVoteRequestProto) request).getServerRequest());
        for (RaftServer.Division sender : senders) {
          RaftSettings.endFirstElectionTimeout(sender.getRaftServer().getProperties());
        }
        isCancelled = senders.stream().anyMatch(Candidacy::isSuspended);
        if (isCancelled) {
          cancel(REASON, null);
        } else {
          super.sendMessage(request);
        }
      }

      @Override
      public void halfClose() {
        if (!isCancelled) {
          super.halfClose();
        }
      }
    };
  }
}
