package kvbench.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import kvbench.Target;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Sends each operation as one call of a {@link RaftClient}. Ratis's Netty server handles one call
 * per connection at a time, so concurrent writes need separate clients to share an fsync. Reads are
 * faster on one shared connection.
 */
final class RatisTarget implements Target {
  /**
   * Completes the writes. A RaftClient runs callbacks under its lock, so two clients whose
   * callbacks call each other would deadlock.
   */
  private static final Executor CALLBACKS = Executors.newSingleThreadExecutor();

  private record Writer(RaftClient client, AtomicInteger calls) {}

  private final Supplier<RaftClient> newClient;
  private final int maxWriters;
  private final RaftClient reader;
  private final List<Writer> writers = new ArrayList<>();

  RatisTarget(Supplier<RaftClient> newClient, int maxWriters) {
    this.newClient = newClient;
    this.maxWriters = maxWriters;
    this.reader = newClient.get();
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return write(MapStateMachine.encode(MapStateMachine.PUT, key, value));
  }

  @Override
  public CompletableFuture<?> append(byte[] key, byte[] value) {
    return write(MapStateMachine.encode(MapStateMachine.APPEND, key, value));
  }

  @Override
  public CompletableFuture<byte @Nullable []> get(byte[] key) {
    Message query = Message.valueOf(ByteString.copyFrom(key));
    return reader.async().sendReadOnly(query).thenApply(RatisTarget::value);
  }

  @Override
  public CompletableFuture<byte @Nullable []> staleGet(byte[] key) {
    Message query = Message.valueOf(ByteString.copyFrom(key));
    return reader.async().sendReadOnlyNonLinearizable(query).thenApply(RatisTarget::value);
  }

  private CompletableFuture<?> write(Message message) {
    Writer writer = acquireWriter();
    return writer
        .client()
        .async()
        .send(message)
        .whenCompleteAsync((reply, failure) -> writer.calls().decrementAndGet(), CALLBACKS)
        .thenAccept(RatisTarget::check);
  }

  /** Prefers an idle writer, then a new one, and then the least busy one. */
  private synchronized Writer acquireWriter() {
    Writer best = null;
    for (Writer writer : writers) {
      if (best == null || writer.calls().get() < best.calls().get()) {
        best = writer;
      }
    }
    if (best == null || (best.calls().get() > 0 && writers.size() < maxWriters)) {
      best = new Writer(newClient.get(), new AtomicInteger());
      writers.add(best);
    }
    best.calls().incrementAndGet();
    return best;
  }

  private static byte @Nullable [] value(RaftClientReply reply) {
    check(reply);
    ByteString value = reply.getMessage().getContent();
    return value.isEmpty() ? null : value.toByteArray();
  }

  private static void check(RaftClientReply reply) {
    if (!reply.isSuccess()) {
      throw new CompletionException(reply.getException());
    }
  }

  @Override
  public synchronized void close() {
    try {
      reader.close();
      for (Writer writer : writers) {
        writer.client().close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
