package kvbench.ratis;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A map in memory. It takes no snapshots, so a restart replays the whole log. */
final class MapStateMachine extends BaseStateMachine {
  static final byte PUT = 0;
  static final byte APPEND = 1;

  private final Map<ByteString, ByteString> map = new ConcurrentHashMap<>();

  /** Encodes a {@link #PUT} or an {@link #APPEND}. */
  static Message encode(byte kind, byte[] key, byte[] value) {
    ByteBuffer write = ByteBuffer.allocate(1 + Integer.BYTES + key.length + value.length);
    write.put(kind).putInt(key.length).put(key).put(value);
    return Message.valueOf(ByteString.copyFrom(write.flip()));
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    ByteBuffer write = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
    byte kind = write.get();
    int keyLength = write.getInt();
    ByteString key = ByteString.copyFrom(write, keyLength);
    ByteString value = ByteString.copyFrom(write);
    if (kind == APPEND) {
      map.merge(key, value, ByteString::concat);
    } else {
      map.put(key, value);
    }
    updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    return CompletableFuture.completedFuture(Message.EMPTY);
  }

  /** Returns the key's value. An empty value stands for a missing key. */
  @Override
  public CompletableFuture<Message> query(Message key) {
    ByteString value = map.getOrDefault(key.getContent(), ByteString.EMPTY);
    return CompletableFuture.completedFuture(Message.valueOf(value));
  }
}
