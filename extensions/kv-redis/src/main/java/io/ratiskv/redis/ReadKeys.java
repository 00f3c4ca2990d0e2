package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.Transaction;
import io.ratiskv.redis.Executor.Work;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keys as they all were at one point of the log. Changes are made here first. {@link #transaction}
 * makes them in the cluster if nobody has written the keys since.
 */
final class ReadKeys implements Keys {
  /** The servers refuse much less in the end, but until then it is in memory. */
  private static final long MAX_WRITTEN_BYTES = 8L * CommandReader.MAX_BYTES;

  private final Map<ByteBuffer, State> states = new LinkedHashMap<>();
  private final long now;

  private static final class State {
    private final long version;
    private final byte @Nullable [] value;
    private final long expiresAt;

    /** What was read, if commands have changed it. */
    private final @Nullable State read;

    State(long version, byte @Nullable [] value, long expiresAt, @Nullable State read) {
      this.version = version;
      this.value = value;
      this.expiresAt = expiresAt;
      this.read = read;
    }

    boolean isChanged() {
      return read != null;
    }

    boolean isWritten() {
      return read != null && value != read.value;
    }

    long writtenBytes() {
      return isWritten() && value != null ? value.length : 0;
    }
  }

  /**
   * @param names the keys, without duplicates
   * @param now this machine's clock, in milliseconds
   */
  ReadKeys(List<ByteBuffer> names, List<GetResult> results, long now) {
    this.now = now;
    for (int i = 0; i < names.size(); i++) {
      GetResult key = results.get(i);
      byte[] value = key.found() ? key.value() : null;
      long expiresAt = key.expiresAfter().map(after -> now + after.toMillis()).orElse(NEVER);
      states.put(names.get(i), new State(key.version(), value, expiresAt, null));
    }
  }

  /** Executes commands, unless a watched key has another version. */
  Reply run(Work work) {
    for (Map.Entry<ByteBuffer, Long> watched : work.watched().entrySet()) {
      State state = state(Call.bytesOf(watched.getKey()));
      if (state.isChanged() || state.version != watched.getValue()) {
        return Reply.NIL_ARRAY;
      }
    }
    return work.run(this);
  }

  private State state(byte[] key) {
    State state = states.get(ByteBuffer.wrap(key));
    if (state == null) {
      throw new IllegalStateException("a command uses a key that its table entry doesn't name");
    }
    return state;
  }

  private void change(byte[] key, byte @Nullable [] value, long expiresAt) {
    State old = state(key);
    State read = old.read == null ? old : old.read;
    states.put(ByteBuffer.wrap(key), new State(old.version, value, expiresAt, read));
  }

  @Override
  public long now() {
    return now;
  }

  @Override
  public boolean exists(byte[] key) {
    return state(key).value != null;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return state(key).value;
  }

  @Override
  public long expiresAt(byte[] key) {
    return state(key).expiresAt;
  }

  @Override
  public void update(byte[] key, byte[] value) {
    long bytes = value.length - state(key).writtenBytes();
    bytes += states.values().stream().mapToLong(State::writtenBytes).sum();
    if (bytes > MAX_WRITTEN_BYTES) {
      throw new CommandError(
          "ERR the transaction or script writes %d bytes, limit %d; split it"
              .formatted(bytes, MAX_WRITTEN_BYTES));
    }
    change(key, value, expiresAt(key));
  }

  @Override
  public void put(byte[] key, byte[] value, long expiresAt) {
    update(key, value);
    expire(key, expiresAt);
  }

  @Override
  public void expire(byte[] key, long expiresAt) {
    if (expiresAt <= now) {
      var unused = delete(key);
    } else {
      change(key, get(key), expiresAt);
    }
  }

  @Override
  public LongSupplier delete(byte[] key) {
    boolean exists = exists(key);
    if (exists) {
      change(key, null, NEVER);
    }
    return () -> exists ? 1 : 0;
  }

  @Override
  public LongSupplier append(byte[] key, byte[] tail) {
    byte[] value = get(key);
    byte[] old = value == null ? NOTHING : value;
    byte[] all = Arrays.copyOf(old, old.length + tail.length);
    System.arraycopy(tail, 0, all, old.length, tail.length);
    update(key, all);
    return () -> all.length;
  }

  @Override
  public LongSupplier increment(byte[] key, long delta) {
    byte[] value = get(key);
    Long number = value == null ? Long.valueOf(0) : Call.parse(value);
    if (number == null) {
      throw new CommandError(CommandError.NOT_A_NUMBER);
    }
    try {
      long sum = Math.addExact(number, delta);
      update(key, Long.toString(sum).getBytes(US_ASCII));
      return () -> sum;
    } catch (ArithmeticException e) {
      throw new CommandError(CommandError.OVERFLOW);
    }
  }

  @Override
  public Reply asOne(Supplier<Reply> part) {
    Map<ByteBuffer, State> before = Map.copyOf(states);
    try {
      return part.get();
    } catch (CommandError e) {
      states.putAll(before);
      throw e;
    }
  }

  boolean areChanged() {
    return states.values().stream().anyMatch(State::isChanged);
  }

  /** The changes, on the condition that all keys are as they were read. */
  Transaction transaction() {
    Transaction transaction = new Transaction();
    states.forEach((key, state) -> transaction.when(Call.bytesOf(key), If.version(state.version)));
    states.forEach((key, state) -> add(transaction, Call.bytesOf(key), state));
    return transaction;
  }

  private void add(Transaction transaction, byte[] key, State state) {
    byte[] value = state.value;
    if (state.isChanged() && value == null) {
      transaction.delete(key);
    } else if (value != null && state.isWritten()) {
      transaction.put(key, value);
      if (state.expiresAt != NEVER) {
        transaction.expire(key, expiry(state.expiresAt));
      }
    } else if (state.isChanged()) {
      transaction.append(key, NOTHING).expire(key, expiry(state.expiresAt));
    }
  }
}
