package io.ratiskv.service.client;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.service.commit.Request;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Creates the requests of one client, and records the responses. */
public final class FakeClient {
  private final FakeCall<ServerMessage> call = new FakeCall<>();
  private final ClientStream stream =
      new ClientStream(
          call, "", 1000, new HashSet<>(), new RequestMetrics(new PrometheusRegistry()));

  ClientStream stream() {
    return stream;
  }

  void setReady(boolean isReady) {
    call.setReady(isReady);
  }

  public void disconnect() {
    call.cancel();
  }

  public List<ServerMessage> sent() {
    return call.sent();
  }

  /** Runs the action after each response, on the responding thread. */
  public void whenSent(Runnable action) {
    call.whenSent(action);
  }

  /** Makes every later response to this client throw an unexpected exception. */
  public void startFailing() {
    call.startFailing();
  }

  /** Returns the error that closed the client's stream, or null. */
  public @Nullable Throwable failure() {
    return call.failure();
  }

  public Request.Write open(int nonce) {
    ByteString bytes = ByteString.copyFromUtf8(String.format("%016d", nonce));
    return write(Command.newBuilder().setOpen(OpenSession.newBuilder().setNonce(bytes)));
  }

  public Request.Write put(long session, long sequence, String key, String value) {
    Operations operations =
        Operations.newBuilder()
            .addOperation(
                Operation.newBuilder()
                    .setKind(Operation.Kind.PUT)
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8(value)))
            .build();
    return batch(session, sequence, operations);
  }

  public Request.Write batch(long session, long sequence, Operations operations) {
    return write(
        Command.newBuilder()
            .setBatch(
                Batch.newBuilder()
                    .setSession(session)
                    .setSequence(sequence)
                    .setFirstUnanswered(1)
                    .setOperations(operations.toByteString())));
  }

  private Request.Write write(Command.Builder command) {
    Command built = command.build();
    return new ClientWrite(stream, built, 0, () -> false);
  }

  public Request read(long id, String key) {
    return read(Read.newBuilder().setId(id).addKeys(ByteString.copyFromUtf8(key)).build());
  }

  public Request.ReadOnly read(Read read) {
    return new ClientRead(stream, read, false, Set.of(), () -> 0);
  }
}
