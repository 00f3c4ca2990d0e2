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
import io.ratiskv.service.diagnostics.Client;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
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
    return write(stream, built);
  }

  public Request read(long id, String key) {
    return read(Read.newBuilder().setId(id).addKeys(ByteString.copyFromUtf8(key)).build());
  }

  public Request.ReadOnly read(Read read) {
    return read(stream, read, false, () -> 0);
  }

  /** Returns a read that no access rule restricts. */
  static ClientRead read(
      ClientStream stream, Read read, boolean isStale, LongSupplier clusterMillis) {
    return new ClientRead(
        stream,
        read,
        isStale,
        Set.of(),
        new ContendedKeys(System::nanoTime),
        clusterMillis,
        Client.UNLISTED);
  }

  /** Returns a write to a server whose disk is not full. */
  static ClientWrite write(ClientStream stream, Command command) {
    return new ClientWrite(
        stream,
        command,
        0,
        0,
        () -> false,
        () -> "",
        Client.NO_OBSERVER,
        command.getSerializedSize(),
        System.nanoTime());
  }
}
