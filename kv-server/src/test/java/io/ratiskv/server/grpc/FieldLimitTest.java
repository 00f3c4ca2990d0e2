package io.ratiskv.server.grpc;

import static io.ratiskv.protocol.Limits.MAX_REQUEST_FIELDS;
import static java.util.Collections.nCopies;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.CloseSession;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Fence;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet.Field;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which requests reach a service on the client port, and what their senders learn. */
class FieldLimitTest {
  private static final ClientMessage HELLO =
      ClientMessage.newBuilder().setHello(Hello.getDefaultInstance()).build();
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final Service SERVICE = new Service();

  private static Server server;
  private static ManagedChannel channel;

  @BeforeAll
  static void start() throws IOException {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var port = ClientPort.open(anyPort, null).directExecutor();
    server = ClientPort.build(port, SERVICE.bindService()).start();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
  }

  @AfterAll
  static void stop() throws InterruptedException {
    channel.shutdownNow();
    server.shutdownNow().awaitTermination();
  }

  @BeforeEach
  void forgetEarlierRequests() {
    SERVICE.received.clear();
  }

  @ParameterizedTest
  @ValueSource(strings = {"identity", "gzip"})
  void theValidRequestWithTheMostFieldsArrivesUnchanged(String compression) throws Exception {
    ByteString bound = ByteString.copyFrom(new byte[400]);
    WatchRequest watch =
        WatchRequest.newBuilder()
            .setCluster("c")
            .setFrom(bound)
            .setEnd(bound)
            .setAfterVersion(1)
            .setEpoch(1)
            .setWithPrevious(true)
            .setStart(WatchRequest.Start.CHANGES)
            .setCreditBytes(1)
            .setWantsVersion(true)
            .setAcceptsAppends(true)
            .build();
    Batch batch =
        Batch.newBuilder()
            .setSession(1)
            .setSequence(1)
            .setFirstUnanswered(1)
            .setOperations(ByteString.copyFromUtf8("\n\0".repeat(Limits.MAX_BATCH_BYTES / 2)))
            .build();
    assertThat(List.<Message>of(watch, batch))
        .as("a new field counts against the limit")
        .allMatch(it -> it.getAllFields().size() == it.getDescriptorForType().getFields().size());
    ClientMessage largest =
        ClientMessage.newBuilder()
            .setBatch(batch)
            .addAllStartingWatches(nCopies(Limits.MAX_STARTING_WATCHES, watch))
            .build();

    assertThat(FieldCount.of(largest.toByteString().newInput(), ClientMessage.getDescriptor()))
        .isEqualTo(11_269);
    assertThat(greeted(compression).ask(largest).hasRefusal()).isFalse();
    assertThat(SERVICE.received.remove().equals(largest)).isTrue();
  }

  @Test
  void aRequestAtTheLimitKeepsItsUnknownFieldsAndOneMoreIsRefused() throws Exception {
    Connect stream = greeted("identity");
    ClientMessage.Builder read = ClientMessage.newBuilder().setRead(Read.newBuilder().setId(1));
    ClientMessage most = read.setUnknownFields(numbers(MAX_REQUEST_FIELDS - 2)).build();

    assertThat(stream.ask(most).hasRefusal()).isFalse();
    assertThat(
            stream.ask(read.setUnknownFields(numbers(MAX_REQUEST_FIELDS - 1)).build()).getRefusal())
        .isNotEqualTo(Refusal.getDefaultInstance());
    assertThat(SERVICE.received).containsExactly(most);
  }

  @ParameterizedTest
  @ValueSource(strings = {"identity", "gzip"})
  void everyKindOfFieldCountsAndTheStreamSurvivesEachRefusal(String compression) throws Exception {
    int many = MAX_REQUEST_FIELDS;
    UnknownFieldSet empty = UnknownFieldSet.getDefaultInstance();
    Field.Builder groups = Field.newBuilder();
    nCopies(many, empty).forEach(groups::addGroup);
    Read read = Read.newBuilder().setId(7).build();
    Stream<ClientMessage.Builder> requests =
        Stream.of(
            reading(read.toBuilder().addAllKeys(nCopies(many, KEY))),
            reading(read.toBuilder().addAllKnownVersions(nCopies(many, 0L))),
            reading(read.toBuilder().setUnknownFields(numbers(many))),
            reading(read.toBuilder()).setUnknownFields(unknown(groups)),
            reading(read.toBuilder())
                .setUnknownFields(unknown(Field.newBuilder().addGroup(numbers(many)))),
            reading(read.toBuilder())
                .addAllStartingWatches(nCopies(many, WatchRequest.getDefaultInstance())),
            reading(read.toBuilder())
                .addStartingWatches(WatchRequest.newBuilder().setUnknownFields(numbers(many))));
    Connect stream = greeted(compression);

    for (ClientMessage.Builder request : requests.toList()) {
      Refusal refusal = stream.ask(request.build()).getRefusal();
      assertThat(refusal.getRead()).isEqualTo(7);
      assertThat(refusal.getCode()).isEqualTo(Code.TOO_MANY_OPERATIONS);
      assertThat(refusal.getLimit()).isEqualTo(16_384);
      assertThat(refusal.getMessage()).contains("limit of 16384");
      assertThat(refusal.getUnknown()).isFalse();
    }
    assertThat(SERVICE.received).isEmpty();
    assertThat(stream.ask(reading(read.toBuilder()).build()).hasRefusal()).isFalse();
  }

  @Test
  void theBytesOfAnUnknownFieldInAGroupAreNotMistakenForAMessage() throws Exception {
    UnknownFieldSet likeABatch =
        UnknownFieldSet.newBuilder()
            .addField(
                ClientMessage.BATCH_FIELD_NUMBER,
                Field.newBuilder()
                    .addLengthDelimited(numbers(2 * MAX_REQUEST_FIELDS).toByteString())
                    .build())
            .build();
    ClientMessage request =
        HELLO.toBuilder()
            .setUnknownFields(unknown(Field.newBuilder().addGroup(likeABatch)))
            .build();

    assertThat(FieldCount.of(request.toByteString().newInput(), ClientMessage.getDescriptor()))
        .isEqualTo(3);
  }

  @Test
  void aRefusalNamesItsRequest() throws Exception {
    ByteString nonce = ByteString.copyFromUtf8("n".repeat(Limits.NONCE_BYTES));
    Connect stream = greeted("identity");

    assertThat(stream.subjectOf(excess().setOpen(OpenSession.newBuilder().setNonce(nonce))))
        .isEqualTo(Refusal.newBuilder().setNonce(nonce).build());
    assertThat(stream.subjectOf(excess().setBatch(Batch.newBuilder().setSession(3).setSequence(4))))
        .isEqualTo(Refusal.newBuilder().setSession(3).setSequence(4).build());
    assertThat(stream.subjectOf(excess().setFence(Fence.newBuilder().setSession(3).setSequence(4))))
        .isEqualTo(Refusal.newBuilder().setSession(3).setFence(4).build());
    assertThat(stream.subjectOf(excess().setClose(CloseSession.newBuilder().setSession(3))))
        .isEqualTo(Refusal.newBuilder().setClosing(3).build());
    assertThat(stream.subjectOf(excess().setStaleRead(Read.newBuilder().setId(5).addKeys(KEY))))
        .isEqualTo(Refusal.newBuilder().setRead(5).build());
  }

  @Test
  void aRequestThatNoRefusalCanNameEndsItsCallAndTheServiceSeesACancellation() throws Exception {
    Connect stream = greeted("identity");
    ServerCallStreamObserver<ServerMessage> responses = SERVICE.latest;

    stream.call.sendMessage(excess().build());
    stream.call.sendMessage(HELLO);

    Status status = stream.end.get(30, SECONDS);
    assertThat(status.getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(status.getDescription()).contains("limit of 16384", "not applied");
    await().until(() -> SERVICE.cancelled.contains(responses));
    assertThat(SERVICE.received).isEmpty();
    // A late response of the service does not throw.
    responses.onNext(ServerMessage.getDefaultInstance());
  }

  @Test
  void aSingleRequestReachesTheServiceWithoutAHalfCloseAndASecondFailsTheCall() throws Exception {
    // As a stream, the call sends each message at once.
    var method = KvGrpc.getScanMethod().toBuilder().setType(MethodType.BIDI_STREAMING).build();
    ClientCall<ScanRequest, ScanReply> call = channel.newCall(method, CallOptions.DEFAULT);
    CompletableFuture<Status> end = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    ScanRequest request = ScanRequest.newBuilder().setFrom(KEY).build();

    call.sendMessage(request);
    assertThat(SERVICE.scans.poll(30, SECONDS)).isEqualTo(request);

    call.sendMessage(request);
    assertThat(end.get(30, SECONDS).getDescription()).contains("exactly one request");
    assertThat(SERVICE.scans).isEmpty();
  }

  private static ClientMessage.Builder reading(Read.Builder read) {
    return ClientMessage.newBuilder().setRead(read);
  }

  private static ClientMessage.Builder excess() {
    return ClientMessage.newBuilder().setUnknownFields(numbers(MAX_REQUEST_FIELDS + 1));
  }

  private static UnknownFieldSet numbers(int count) {
    Field.Builder field = Field.newBuilder();
    nCopies(count, 0L).forEach(field::addVarint);
    return unknown(field);
  }

  private static UnknownFieldSet unknown(Field.Builder field) {
    return UnknownFieldSet.newBuilder().addField(14, field.build()).build();
  }

  private static Connect greeted(String compression) throws InterruptedException {
    Connect stream = new Connect(compression);
    stream.call.start(stream, new Metadata());
    stream.call.request(Integer.MAX_VALUE);
    assertThat(stream.ask(HELLO).hasRefusal()).isFalse();
    SERVICE.received.clear();
    return stream;
  }

  private static final class Connect extends ClientCall.Listener<ServerMessage> {
    final ClientCall<ClientMessage, ServerMessage> call;
    final CompletableFuture<Status> end = new CompletableFuture<>();
    private final BlockingQueue<ServerMessage> responses = new LinkedBlockingQueue<>();

    Connect(String compression) {
      call =
          channel.newCall(
              KvGrpc.getConnectMethod(), CallOptions.DEFAULT.withCompression(compression));
    }

    ServerMessage ask(ClientMessage request) throws InterruptedException {
      call.sendMessage(request);
      ServerMessage response = responses.poll(30, SECONDS);
      assertThat(response).as("the response; the call is %s", end.getNow(Status.OK)).isNotNull();
      return response;
    }

    Refusal subjectOf(ClientMessage.Builder request) throws InterruptedException {
      Refusal.Builder refusal = ask(request.build()).getRefusal().toBuilder();
      return refusal.clearCode().clearActual().clearLimit().clearMessage().build();
    }

    @Override
    public void onMessage(ServerMessage response) {
      responses.add(response);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status);
    }
  }

  /** Responds to each request with an empty message, and reads one request at a time. */
  private static final class Service extends KvGrpc.KvImplBase {
    final BlockingQueue<ClientMessage> received = new LinkedBlockingQueue<>();
    final BlockingQueue<StreamObserver<ServerMessage>> cancelled = new LinkedBlockingQueue<>();
    final BlockingQueue<ScanRequest> scans = new LinkedBlockingQueue<>();
    volatile ServerCallStreamObserver<ServerMessage> latest;

    @Override
    public void scan(ScanRequest request, StreamObserver<ScanReply> out) {
      scans.add(request);
    }

    @Override
    public StreamObserver<ClientMessage> connect(StreamObserver<ServerMessage> out) {
      latest = (ServerCallStreamObserver<ServerMessage>) out;
      latest.setOnCancelHandler(() -> cancelled.add(out));
      return new StreamObserver<>() {
        @Override
        public void onNext(ClientMessage request) {
          received.add(request);
          out.onNext(ServerMessage.getDefaultInstance());
        }

        @Override
        public void onError(Throwable cause) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
