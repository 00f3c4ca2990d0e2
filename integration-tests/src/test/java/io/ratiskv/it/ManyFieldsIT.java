package io.ratiskv.it;

import static java.util.Collections.nCopies;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.DiagnosticsGrpc;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.PeerGrpc;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.testing.Slow;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the limit on a request's fields at a follower that is asked to relay each call. */
@Slow
class ManyFieldsIT {
  @RegisterExtension static final KvCluster cluster = KvCluster.of(3).withStableLeader();

  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  private ManagedChannel follower;

  @BeforeEach
  void connect() {
    String endpoint = cluster.endpoint(cluster.idsBut(cluster.leader()).get(0));
    follower = NettyChannelBuilder.forTarget(endpoint).usePlaintext().build();
  }

  @AfterEach
  void disconnect() {
    follower.shutdownNow();
  }

  @Test
  void everyMethodOfTheClientPortRejectsTooManyFields() throws Exception {
    Message request =
        Hello.newBuilder().setUnknownFields(unknownFields(Limits.MAX_REQUEST_FIELDS + 1)).build();
    List<MethodDescriptor<?, ?>> methods =
        Stream.of(
                KvGrpc.getServiceDescriptor(),
                AdminGrpc.getServiceDescriptor(),
                DiagnosticsGrpc.getServiceDescriptor(),
                PeerGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .toList();

    for (MethodDescriptor<?, ?> method : methods) {
      Call call = new Call(method);
      call.sent.sendMessage(request);
      call.sent.halfClose();
      assertThat(call.end.get(30, SECONDS).getDescription())
          .as(method.getFullMethodName())
          .contains("limit of 16384");
    }
  }

  @Test
  void aRefusedBatchIsNotAppliedAndOneWithAllItsWatchesIs() throws Exception {
    Call stream = new Call(KvGrpc.getConnectMethod());
    stream.ask(ClientMessage.newBuilder().setHello(Hello.newBuilder().setProtocolVersion(1)));
    var open = OpenSession.newBuilder().setNonce(ByteString.copyFrom(new byte[Limits.NONCE_BYTES]));
    long session = stream.ask(ClientMessage.newBuilder().setOpen(open)).getOpened().getSession();
    var append = Operation.newBuilder().setKind(Operation.Kind.APPEND).setKey(KEY).setValue(KEY);
    // The server skips unknown fields among the operations without a limit.
    Operations operations =
        Operations.newBuilder()
            .addOperation(append)
            .setUnknownFields(unknownFields(400_000))
            .build();
    ClientMessage.Builder batch =
        ClientMessage.newBuilder()
            .setBatch(
                Batch.newBuilder()
                    .setSession(session)
                    .setSequence(1)
                    .setFirstUnanswered(1)
                    .setOperations(operations.toByteString()))
            .addAllStartingWatches(
                nCopies(
                    Limits.MAX_STARTING_WATCHES,
                    WatchRequest.newBuilder()
                        .setFrom(KEY)
                        .setUnknownFields(unknownFields(10))
                        .build()));

    try (KvClient kv = cluster.client()) {
      ServerMessage refused = stream.ask(batch.clone().setUnknownFields(unknownFields(10_000)));
      assertThat(refused.getRefusal().getSequence()).isEqualTo(1);
      assertThat(refused.getRefusal().getLimit()).isEqualTo(Limits.MAX_REQUEST_FIELDS);
      assertThat(kv.get("k").found()).isFalse();

      assertThat(stream.ask(batch).getKindCase()).isEqualTo(ServerMessage.KindCase.APPLIED);
      assertThat(kv.get("k").valueAsString()).isEqualTo("k");
    }
  }

  private static UnknownFieldSet unknownFields(int count) {
    UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
    nCopies(count, 0L).forEach(field::addVarint);
    return UnknownFieldSet.newBuilder().addField(13, field.build()).build();
  }

  private final class Call extends ClientCall.Listener<Message> {
    final ClientCall<Message, Message> sent;
    final CompletableFuture<Status> end = new CompletableFuture<>();
    private final BlockingQueue<Message> responses = new LinkedBlockingQueue<>();

    @SuppressWarnings("unchecked") // A generated marshaller encodes any message.
    Call(MethodDescriptor<?, ?> method) {
      Metadata relay = new Metadata();
      relay.put(Headers.RELAY, "1");
      sent = follower.newCall((MethodDescriptor<Message, Message>) method, CallOptions.DEFAULT);
      sent.start(this, relay);
      sent.request(Integer.MAX_VALUE);
    }

    ServerMessage ask(ClientMessage.Builder request) throws InterruptedException {
      sent.sendMessage(request.build());
      return (ServerMessage) requireNonNull(responses.poll(30, SECONDS), "no response");
    }

    @Override
    public void onMessage(Message response) {
      responses.add(response);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status);
    }
  }
}
