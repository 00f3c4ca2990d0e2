package io.ratiskv.it;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.WrongClusterException;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operation.Kind;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/**
 * Sends input that the Java client never sends. Other clients must still be served, the leader and
 * term must not change, and all servers must end in the same state.
 */
abstract class BadInputs {
  private final KvCluster cluster;
  private final Random random = new Random(Long.getLong("seed", 42));
  private final String key;
  private String leader;
  private long term;
  private AppendLoad others;

  BadInputs(KvCluster cluster, TestInfo test) {
    this.cluster = cluster;
    key = test.getDisplayName();
  }

  static KvCluster servers(Engines engines) {
    return KvCluster.of(3).withEngines(engines).withStableLeader();
  }

  @BeforeEach
  void othersAreServed() {
    leader = cluster.leader();
    term = cluster.info(leader).getCurrentTerm();
    others = AppendLoad.start(1, 100_000, cluster::asyncClient);
    others.awaitMore(10);
  }

  @AfterEach
  void nothingHappened() {
    others.awaitMore(10);
    others.stop();
    assertThat(others.failures()).isEmpty();
    others.close();
    for (String id : cluster.ids()) {
      assertThat(cluster.info(id).isAlive()).as("%s is alive", id).isTrue();
      assertThat(cluster.info(id).getCurrentTerm()).as("the term of %s", id).isEqualTo(term);
    }
    assertThat(cluster.leader()).isEqualTo(leader);
  }

  @Test
  void bytesThatAreNotGrpcChangeNothing() throws IOException {
    List<Socket> open = new ArrayList<>();
    try {
      for (int i = 0; i < 300; i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.port(leader));
        open.add(socket);
        // Send random bytes, HTTP/1, an HTTP/2 preface followed by garbage, or nothing. A third of
        // the connections are closed immediately, a third are half-closed, and a third stay open.
        write(socket, garbage(i % 4));
        if (i % 3 == 0) {
          socket.close();
        } else if (i % 3 == 1) {
          socket.shutdownOutput();
        }
      }
    } finally {
      for (Socket socket : open) {
        socket.close();
      }
    }
  }

  private byte[] garbage(int kind) {
    byte[] bytes = new byte[random.nextInt(4096)];
    random.nextBytes(bytes);
    return switch (kind) {
      case 0 -> bytes;
      case 1 -> "GET /ratiskv.v1.Kv/Connect HTTP/1.1\r\nHost: here\r\n\r\n".getBytes(US_ASCII);
      case 2 -> {
        byte[] preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);
        byte[] all = Arrays.copyOf(preface, preface.length + bytes.length);
        System.arraycopy(bytes, 0, all, preface.length, bytes.length);
        yield all;
      }
      default -> new byte[0];
    };
  }

  private static void write(Socket socket, byte[] bytes) {
    try {
      OutputStream out = socket.getOutputStream();
      out.write(bytes);
      out.flush();
    } catch (IOException e) {
      // The server has closed the connection already.
      assertThat(e).isNotNull();
    }
  }

  @Test
  void aStreamMustStartWithAHello() {
    // Any other first message closes the stream, and so does a second Hello.
    List<ClientMessage> others =
        List.of(
            ClientMessage.getDefaultInstance(),
            Messages.open(Messages.nonce()),
            Messages.read(1, key),
            Messages.batch(1, 1, 1, Messages.put(key, "x")));
    for (ClientMessage message : others) {
      try (RawClient client = new RawClient(cluster.port(leader))) {
        client.send(message);
        assertThat(client.awaitEnd().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
      }
    }
    try (RawClient client = cluster.raw(leader)) {
      client.send(Messages.hello(KvCluster.NAME));
      assertThat(client.awaitEnd().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
    }
  }

  @Test
  void aHelloForAnotherClusterOrVersionIsRejected() {
    // On a raw stream, the refusal refers to no particular request.
    try (RawClient client = new RawClient(cluster.port(leader))) {
      client.send(Messages.hello("another"));
      Refusal refusal = client.await("a refusal", ServerMessage::hasRefusal).getRefusal();
      assertThat(refusal.getCode()).isEqualTo(Code.WRONG_CLUSTER);
      assertThat(refusal.getSubjectCase()).isEqualTo(Refusal.SubjectCase.SUBJECT_NOT_SET);
    }
    try (RawClient client = new RawClient(cluster.port(leader))) {
      client.send(ClientMessage.newBuilder().setHello(Hello.getDefaultInstance()).build());
      Refusal refusal = client.await("a refusal", ServerMessage::hasRefusal).getRefusal();
      assertThat(refusal.getCode()).isEqualTo(Code.UNSUPPORTED_VERSION);
    }
    // A newer client is offered the server's protocol version.
    try (RawClient client = new RawClient(cluster.port(leader))) {
      client.send(
          ClientMessage.newBuilder().setHello(Hello.newBuilder().setProtocolVersion(99)).build());
      assertThat(
              client
                  .await("a Welcome", ServerMessage::hasWelcome)
                  .getWelcome()
                  .getProtocolVersion())
          .isEqualTo(1);
    }
    // The Java client reports the refusal as an exception.
    try (KvClient client =
        KvClient.builder().endpoints(cluster.endpoints()).cluster("another").build()) {
      Assertions.assertThatExceptionOfType(WrongClusterException.class)
          .isThrownBy(() -> client.put(key, "x"))
          .extracting(KvException::outcome)
          .isEqualTo(Outcome.NOT_APPLIED);
    }
  }

  @Test
  void requestsAfterARejectedHelloAreIgnored() {
    // The client ignores the refusal and sends a batch anyway.
    try (RawSession right = new RawSession(cluster);
        RawClient wrong = new RawClient(cluster.port(leader))) {
      wrong.send(Messages.hello("another"));
      wrong.await("a refusal", ServerMessage::hasRefusal);
      try {
        wrong.send(Messages.batch(right.id(), 1, 1, Messages.append(key, "x")));
      } catch (IllegalStateException e) {
        // The server has already closed the stream.
        assertThat(e).isNotNull();
      }
      assertThat(wrong.poll(ServerMessage::hasApplied, Duration.ofMillis(300)))
          .as("a batch that a server of the wrong cluster applied")
          .isEmpty();
      assertThat(right.read(key)).isEmpty();
    }
  }

  @Test
  void aMessageOfAnUnknownTypeClosesTheStream() {
    // A newer client may send a message type that this server doesn't know.
    try (RawClient client = cluster.raw(leader)) {
      client.send(ClientMessage.getDefaultInstance());
      assertThat(client.awaitEnd().getCode()).isEqualTo(Status.Code.UNIMPLEMENTED);
    }
  }

  @Test
  void aMessageOverTheSizeLimitClosesTheStream() {
    for (int size : new int[] {Limits.MAX_MESSAGE_BYTES + 1, 5 << 20, 65 << 20}) {
      try (RawClient client = cluster.raw(leader)) {
        client.send(Messages.batch(1, 1, 1, ByteString.copyFrom(new byte[size])));
        assertThat(client.awaitEnd().getCode())
            .isIn(Status.Code.RESOURCE_EXHAUSTED, Status.Code.UNAVAILABLE, Status.Code.CANCELLED);
      }
    }
  }

  @Test
  void aMalformedWriteIsRejectedAndTheStreamStaysOpen() {
    ByteString k = ByteString.copyFromUtf8(key);
    ByteString longKey = ByteString.copyFrom(new byte[Limits.MAX_KEY_BYTES + 1]);
    ByteString longValue = ByteString.copyFrom(new byte[Limits.MAX_VALUE_BYTES + 1]);
    Operation good = Messages.operation(Kind.PUT, k, k);
    try (RawSession session = new RawSession(cluster)) {
      // Invalid operations.
      refuses(session, ByteString.EMPTY, Code.MALFORMED);
      refuses(session, ByteString.copyFromUtf8("garbage"), Code.MALFORMED);
      refuses(session, Messages.operations(Operation.getDefaultInstance()), Code.KEY_EMPTY);
      refuses(
          session,
          Messages.operations(Operation.newBuilder().setKey(k).setKindValue(77).build()),
          Code.MALFORMED);
      refuses(
          session,
          Messages.operations(Messages.operation(Kind.PUT, ByteString.EMPTY, k)),
          Code.KEY_EMPTY);

      // Exceeded limits, each after a valid operation in the same batch.
      refuses(
          session,
          Messages.operations(good, Messages.operation(Kind.PUT, longKey, k)),
          Code.KEY_TOO_LARGE);
      refuses(
          session,
          Messages.operations(good, Messages.operation(Kind.PUT, k, longValue)),
          Code.VALUE_TOO_LARGE);
      refuses(
          session,
          Messages.operations(
              Collections.nCopies(Limits.MAX_BATCH_OPERATIONS + 1, good).toArray(Operation[]::new)),
          Code.TOO_MANY_OPERATIONS);
      Operation large =
          Messages.operation(
              Kind.PUT, k, ByteString.copyFrom(new byte[Limits.MAX_BATCH_BYTES / 2]));
      refuses(session, Messages.operations(large, large), Code.BATCH_TOO_LARGE);

      // No rejected batch used up the sequence number or changed the state.
      assertThat(session.read(key)).isEmpty();
      session.applied(1, 1, Messages.put(key, "at last"));
      assertThat(session.read(key)).isEqualTo("at last");
    }
  }

  private static void refuses(RawSession session, ByteString operations, Code code) {
    assertThat(session.refused(1, 1, operations).getCode()).isEqualTo(code);
  }

  @Test
  void malformedSessionOpensAndReadsAreRejected() {
    try (RawClient client = cluster.raw(leader)) {
      for (int length : new int[] {0, 15, 17, 100_000}) {
        ByteString nonce = ByteString.copyFrom(new byte[length]);
        client.send(Messages.open(nonce));
        Refusal refusal = client.await("a refusal", ServerMessage::hasRefusal).getRefusal();
        assertThat(refusal.getCode()).as("a nonce of %d bytes", length).isEqualTo(Code.MALFORMED);
        assertThat(refusal.getNonce()).isEqualTo(nonce);
      }
      ByteString longKey = ByteString.copyFrom(new byte[Limits.MAX_KEY_BYTES + 1]);
      refuses(client, Read.newBuilder(), Code.MALFORMED);
      refuses(client, Read.newBuilder().addKeys(ByteString.EMPTY), Code.KEY_EMPTY);
      refuses(client, Read.newBuilder().addKeys(longKey), Code.KEY_TOO_LARGE);
      ByteString k = ByteString.copyFromUtf8(key);
      refuses(
          client,
          Read.newBuilder().addAllKeys(Collections.nCopies(Limits.MAX_BATCH_OPERATIONS + 1, k)),
          Code.TOO_MANY_OPERATIONS);
      // Unknown sessions, with sequence numbers that were never used.
      refuses(
          client,
          Read.newBuilder().addKeys(k).setSession(Long.MAX_VALUE).setAfterSequence(1),
          Code.SESSION_EXPIRED);
      refuses(
          client,
          Read.newBuilder().addKeys(k).setSession(-1).setAfterSequence(Long.MAX_VALUE),
          Code.SESSION_EXPIRED);

      // The stream still works.
      assertThat(client.read(99, key)).isEmpty();
    }
  }

  private static void refuses(RawClient client, Read.Builder read, Code code) {
    client.send(ClientMessage.newBuilder().setRead(read.setId(7)).build());
    ServerMessage answer = client.await("an answer", m -> RawClient.answersRead(m, 7));
    assertThat(answer.getRefusal().getCode()).isEqualTo(code);
  }

  @Test
  void thousandsOfBogusRequestsAreRejectedAndTheServerStaysAvailable() {
    // Send random requests, for unknown sessions and for an open one. Most fail validation, and
    // some become log entries.
    try (RawSession session = new RawSession(cluster);
        RawClient client = cluster.raw(leader)) {
      session.applied(1, 1, Messages.put(key, "x"));
      int answered = 0;
      for (int round = 0; round < 100; round++) {
        for (int i = 0; i < 30; i++) {
          client.send(bogus(session.id()));
        }
        for (int i = 0; i < 30; i++) {
          client.await("an answer to each", message -> true);
          answered++;
        }
      }
      assertThat(answered).isEqualTo(3000);

      // None of them was applied in the open session.
      session.applied(2, 2, Messages.append(key, "y"));
      assertThat(session.read(key)).isEqualTo("xy");
    }
  }

  private ClientMessage bogus(long session) {
    byte[] bytes = new byte[random.nextInt(64)];
    random.nextBytes(bytes);
    ByteString noise = ByteString.copyFrom(bytes);
    long nobodys = random.nextLong();
    long sequence = random.nextInt(3) == 0 ? random.nextLong() : random.nextInt(3);
    return switch (random.nextInt(6)) {
      case 0 -> Messages.open(noise);
      case 1 -> Messages.batch(nobodys, sequence, sequence, Messages.put(key, "nobody's"));
      case 2 -> Messages.batch(session, sequence, random.nextInt(4), noise);
      case 3 -> Messages.close(nobodys);
      case 4 -> Messages.read(random.nextLong(), noise.toStringUtf8());
      default ->
          // This sequence number is always out of order.
          Messages.batch(session, 1000L + random.nextInt(9), 2, Messages.put(key, "no"));
    };
  }

  @Test
  void aClientThatDoesNotReadItsResponsesDoesNotDelayOthers() {
    // Clients request a large value hundreds of times and never read the responses.
    List<RawClient> deaf = new ArrayList<>();
    try (KvClient kv = cluster.client()) {
      kv.put(key.getBytes(US_ASCII), new byte[Limits.MAX_VALUE_BYTES]);
      for (int i = 0; i < 10; i++) {
        RawClient client = RawClient.deaf(cluster.port(leader), KvCluster.NAME);
        deaf.add(client);
        for (int id = 0; id < 200; id++) {
          client.send(Messages.read(id, key));
        }
      }
      others.awaitMore(100);
      assertThat(kv.get(key).value()).hasSize(Limits.MAX_VALUE_BYTES);
    } finally {
      deaf.forEach(RawClient::close);
    }
  }
}
