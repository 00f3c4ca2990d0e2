package io.ratiskv.client;

/**
 * A subscription that delivers changes in a key range to a {@link WatchListener} until closed.
 *
 * <p>A watch loses its position when the leader no longer has a change that the watch needs.
 *
 * <p><b>While it is connected</b>, the leader keeps its unsent changes as a backlog. The position
 * is lost if that reaches 64 MiB, or is the largest when the leader's memory for watches is full.
 * It is also lost if a RocksDB leader with a nearly full disk discards an old value that the
 * backlog needs. An overloaded leader can make all watches reconnect.
 *
 * <p><b>For a minute after it is disconnected or closed</b>, that leader keeps collecting the
 * range's changes. It discards them early if it is short of memory for watches, starting with those
 * of closed watches. For all closed watches and ended HTTP streams together, it keeps at most 16 to
 * 64 MiB, depending on the heap, and about 1 MiB that it has yet to sort into their ranges.
 *
 * <p><b>After a longer break or a leader change</b>, the watch resumes from the history of the
 * latest changes to all keys. Dropped changes outside the watched prefix usually do not matter. The
 * history can be shorter than the server setting {@code watch-history}:
 *
 * <ul>
 *   <li>After a crash or an installed snapshot, it begins at the server's latest snapshot. This can
 *       affect an idle watch too, because its position can be 15 seconds old.
 *   <li>A planned restart saves it, with the whole value of each key that was appended to. If these
 *       values exceed four times {@code watch-history}, the oldest changes are dropped.
 *   <li>RocksDB can drop a change within seconds if it replaced a value of more than 256 bytes.
 * </ul>
 *
 * <p><b>While {@link KvClient#watchChanges} is starting</b>, a later write of the same client can
 * reach the leader first. The leader then keeps the changes from that write on, as for a
 * disconnected watch. If a client starts more than 1,024 watches together, the additional watches
 * depend on the history instead. If the client's session ends before the outcome of that write is
 * known, the watch ends too.
 */
public interface Watch extends AutoCloseable {
  /**
   * Returns the version up to which the listener has received all changes; 0 before the initial
   * state.
   */
  long version();

  /**
   * Returns a token with which {@link AsyncKvClient#watchChanges} resumes after the last delivery
   * to the listener; empty before the first delivery. It is a short string without whitespace.
   */
  String position();

  /**
   * Closes the watch. A running callback completes, and then {@link WatchListener#ended} is called.
   */
  @Override
  void close();
}
