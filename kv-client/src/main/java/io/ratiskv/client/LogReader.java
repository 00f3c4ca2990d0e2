package io.ratiskv.client;

import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.NetworkThreads;
import io.ratiskv.protocol.v1.ReadLogRequest;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

/**
 * Reads one server's committed log entries for {@code kv backup --continuous}, over a connection
 * that stays open. It needs the admin role. This is not a change feed; applications use {@linkplain
 * KvClient#watch watches}. Not thread-safe.
 */
public final class LogReader implements AutoCloseable {
  private final KvAdmin admin;
  private final Endpoint server;
  private @Nullable ManagedChannel channel;
  private boolean isClosed;

  LogReader(KvAdmin admin, Endpoint server) {
    this.admin = admin;
    this.server = server;
    NetworkThreads.join();
  }

  /**
   * Calls {@code ReadLog}, which {@code admin.proto} specifies. The server then retains its log
   * from {@code firstIndex} on, within its limits. After a failure, open a new reader.
   *
   * @param firstIndex the index of the first entry to read; 0 for the next one that is applied
   * @param isRestorable whether the caller can restore the state before that entry
   * @return an encoded {@code ReadLogReply}
   * @throws RefusedException if the server's release is older than 0.8.0
   * @throws KvException if the call fails otherwise
   * @throws IllegalStateException if this reader is closed
   */
  public byte[] read(long firstIndex, boolean isRestorable) {
    if (isClosed) {
      throw new IllegalStateException("the reader is closed");
    }
    if (channel == null) {
      channel = admin.connect(server);
    }
    ReadLogRequest request =
        ReadLogRequest.newBuilder().setFirstIndex(firstIndex).setRestorable(isRestorable).build();
    return admin.call(
        server,
        channel,
        stub -> {
          try {
            return stub.readLog(request).toByteArray();
          } catch (StatusRuntimeException e) {
            throw e.getStatus().getCode() == Status.Code.UNIMPLEMENTED ? tooOld() : e;
          }
        });
  }

  private static StatusRuntimeException tooOld() {
    return Status.FAILED_PRECONDITION
        .withDescription("a continuous backup needs release 0.8.0 or later: upgrade the server")
        .asRuntimeException();
  }

  /** Closes the connection. Idempotent. */
  @Override
  public void close() {
    if (!isClosed) {
      isClosed = true;
      if (channel != null) {
        channel.shutdownNow();
      }
      NetworkThreads.leave();
      NetworkThreads.clearThreadLocals();
    }
  }
}
