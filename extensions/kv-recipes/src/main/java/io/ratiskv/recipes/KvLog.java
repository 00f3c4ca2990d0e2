package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import io.ratiskv.internal.KeyText;
import io.ratiskv.protocol.Positions;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A durable log, whose items all readers see in commit order. An append causes no conflict and is
 * applied exactly once, and no item ever appears before one that a reader has seen. The items of
 * one transaction are adjacent, and in call order. Thread-safe.
 *
 * <p>Each item has a <i>position</i>. Positions ascend, but are not consecutive, and 0 precedes all
 * of them. A negative position is an {@link IllegalArgumentException}.
 *
 * <p>The keys are {@code NAME#log/} for the last position, {@code NAME#log/POSITION} with 19 digits
 * for an item, {@code NAME#trimmed}, and {@code NAME#consumer/CONSUMER}. Change them only through
 * this class: a reader does not notice that an item was deleted in another way.
 *
 * @param <T> the type of the values; up to 1 MiB when encoded
 */
public final class KvLog<T> {
  private static final int PAGE_ITEMS = 1_000;
  private static final int PAGE_BYTES = 4 << 20;

  private final KvClient kv;
  private final String name;
  private final Codec<T> codec;

  /** The key of the last position, and the prefix of the items. */
  private final String counter;

  /** The key of the position of the last trimmed item. */
  private final String trimMark;

  /**
   * Creates a log. Does not contact the cluster.
   *
   * @param name not empty, without {@code #}, and not the name of another recipe
   */
  public KvLog(KvClient kv, String name, Codec<T> codec) {
    this.kv = requireNonNull(kv, "kv");
    this.name = name;
    this.codec = requireNonNull(codec, "codec");
    this.counter = Recipes.prefix(name) + "log/";
    this.trimMark = Recipes.prefix(name) + "trimmed";
  }

  /**
   * Appends a value, and returns its position.
   *
   * @throws RefusedException until all servers run release 0.16.0 or later
   * @throws KvException if the call fails. For an unknown outcome, {@link KvClient#resolve} tells
   *     whether the value was appended, but not its position
   */
  public long append(T value) {
    return kv.commit(append(new Transaction(), value)).number(0);
  }

  /** Adds an append to the current branch of a transaction. Its numeric result is the position. */
  public Transaction append(Transaction to, T value) {
    return to.putNext(counter, codec.encode(requireNonNull(value, "value")));
  }

  /**
   * Appends a value if and only if the transaction commits. The attempt cannot read this log's
   * items or counter afterwards; see {@link Tx#putNext}.
   */
  public void append(Tx to, T value) {
    to.putNext(counter, codec.encode(requireNonNull(value, "value")));
  }

  /**
   * Returns the next items after a position, in order. The list is empty only at the end of the
   * log. It is shorter than the limit there, or if its values have reached 4 MiB.
   *
   * @param limit at least 1
   * @throws IllegalStateException if the position is below {@link #trimmed}, even if it is 0
   */
  public List<Item<T>> read(long after, int limit) {
    Scan page = Scan.of(upTo(Long.MAX_VALUE)).after(key(after)).limit(limit);
    // The mark covers every missing item. A trim raises it before it deletes items, and an undo
    // lowers it after it has restored them, so only checks on both sides of the scan see each gap.
    checkNotTrimmed(after);
    List<Item<T>> items = new ArrayList<>();
    try (Stream<Entry> scan = kv.scan(page)) {
      Iterator<Entry> entries = scan.iterator();
      for (int bytes = 0; bytes < PAGE_BYTES && entries.hasNext(); ) {
        items.add(new Item<>(this, entries.next()));
        bytes += items.getLast().bytes.length;
      }
    }
    checkNotTrimmed(after);
    return List.copyOf(items);
  }

  private void checkNotTrimmed(long after) {
    long mark = trimmed();
    if (after < mark) {
      throw new IllegalStateException(
          ("cannot read the log %s after position %d, because it was trimmed through %d. To skip"
                  + " the trimmed items, continue after trimmed()")
              .formatted(KeyText.quote(name), after, mark));
    }
  }

  /**
   * Passes each item after a position to a reader, once and in order, on the calling thread. Waits
   * at the end of the log, and outlasts any outage. It ends only with an exception, such as that of
   * the reader. It holds at most 1,000 items and about 4 MiB, whatever the backlog.
   *
   * @throws IllegalStateException if an unread item was trimmed
   * @throws KvException if the client is closed, or may not read the log
   */
  public void follow(long after, Consumer<? super Item<T>> reader) throws InterruptedException {
    requireNonNull(reader, "reader");
    try (LogTail tail = new LogTail(kv, counter)) {
      for (long position = after; ; ) {
        long from = position;
        List<Item<T>> items = tail.next(() -> read(from, PAGE_ITEMS));
        items.forEach(reader);
        position = items.getLast().position();
      }
    }
  }

  /**
   * Follows the log from a consumer's stored position, on the calling thread. The handler gets the
   * next items inside {@link KvClient#transact}, which also stores the new position. Its writes
   * therefore take effect exactly once for each item, but the handler may run again for the same
   * items. Several processes may run one consumer, which adds availability but no throughput.
   *
   * <p>Ends as {@link #follow} does, or if the commit is rejected, as in a full store. A
   * transaction that times out is retried, and logs a warning each time.
   *
   * @param limit the most items for one call of the handler, at least 1. The handler's work for
   *     them must fit the limits of one transaction, and the client's timeout
   */
  public void consume(String consumer, int limit, BiConsumer<? super Tx, List<Item<T>>> handler)
      throws InterruptedException {
    requireNonNull(handler, "handler");
    String key = consumerKey(consumer);
    try (LogTail tail = new LogTail(kv, counter)) {
      while (true) {
        var _ = tail.next(() -> consumeNext(key, limit, handler));
      }
    }
  }

  /** Returns the items that it has found, even if another process has consumed them first. */
  private List<Item<T>> consumeNext(
      String key, int limit, BiConsumer<? super Tx, List<Item<T>>> handler) {
    long after = number(key);
    // The scan stays outside the transaction, where it would conflict with every append.
    List<Item<T>> items;
    try {
      items = read(after, limit);
    } catch (IllegalStateException trimmed) {
      // Another process of this consumer may have passed the trimmed items meanwhile.
      if (number(key) == after) {
        throw trimmed;
      }
      return consumeNext(key, limit, handler);
    }
    if (!items.isEmpty()) {
      long last = items.getLast().position();
      kv.transact(tx -> {
        // Items never change, but a restore can remove the newest.
        List<GetResult> now = tx.getAll(key, key(last));
        if (number(key, now.getFirst()) == after && now.getLast().found()) {
          handler.accept(tx, items);
          tx.put(key, Long.toString(last));
        }
        return null;
      });
    }
    return items;
  }

  /** Returns the position through which a consumer has committed; 0 for a new consumer. */
  public long position(String consumer) {
    return number(consumerKey(consumer));
  }

  /**
   * Makes a consumer continue after a position, to skip or to repeat items. One that is waiting at
   * the end of the log notices this within ten seconds.
   */
  public void seek(String consumer, long after) {
    var _ = kv.put(consumerKey(consumer), Long.toString(checked(after)));
  }

  /** Returns the position of the last append, even if it was trimmed; 0 if there was none. */
  public long last() {
    return number(counter);
  }

  /** Returns the position of the last trimmed item, which is the lowest to read after; or 0. */
  public long trimmed() {
    return number(trimMark);
  }

  /**
   * Deletes the items up to and including a position, even those that a consumer has yet to read.
   * Works in a full store. It is not atomic, so call it again if it fails.
   */
  public void trim(long through) {
    Optional<Entry> newest;
    try (Stream<Entry> scan = kv.scan(Scan.of(upTo(through)).descending().keysOnly().limit(1))) {
      newest = scan.findFirst();
    }
    if (newest.isPresent()) {
      // The mark is the position of a real item, so it stops only the readers that would miss one.
      // Deleting that item in the same transaction frees the space for the mark.
      long mark = positionOf(newest.get());
      var _ =
          kv.commit(
              new Transaction()
                  .when(trimMark, If.atMost(mark))
                  .delete(key(mark))
                  .put(trimMark, Long.toString(mark)));
      var _ = kv.deleteRange(upTo(mark));
    }
  }

  private KeyRange upTo(long position) {
    return KeyRange.of(key(0), key(position) + "\0");
  }

  private String key(long position) {
    return counter + Positions.digits(checked(position));
  }

  private long positionOf(Entry item) {
    return Long.parseLong(item.keyAsString().substring(counter.length()));
  }

  private String consumerKey(String consumer) {
    return Recipes.prefix(name) + "consumer/" + requireNonNull(consumer, "consumer");
  }

  private static long checked(long position) {
    if (position < 0) {
      throw new IllegalArgumentException("position must be at least 0, got " + position);
    }
    return position;
  }

  private long number(String key) {
    return number(key, kv.get(key));
  }

  private static long number(String key, GetResult stored) {
    return stored.found() ? Codec.longs().decode(stored.value(), key) : 0;
  }

  /**
   * A value with its position. Immutable.
   *
   * @param <T> the type of the value
   */
  public static final class Item<T> {
    private final KvLog<T> log;
    private final long position;
    private final byte[] bytes;

    private Item(KvLog<T> log, Entry entry) {
      this.log = log;
      this.position = log.positionOf(entry);
      this.bytes = entry.value();
    }

    /** Returns the position, after which a reader continues. */
    public long position() {
      return position;
    }

    /**
     * Decodes and returns the value.
     *
     * @throws DecodingException if the codec cannot read it. A reader may catch this, and continue
     */
    public T value() {
      return log.codec.decode(bytes.clone(), log.key(position));
    }

    @Override
    public String toString() {
      return "item " + position + " of " + KeyText.quote(log.name);
    }
  }
}
