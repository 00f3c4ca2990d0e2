package io.ratiskv.it.check;

import io.ratiskv.it.check.Operation.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Records client calls and their results. Thread-safe.
 *
 * <pre>{@code
 * History history = new History(e -> e instanceof KvException k && k.outcome() == NOT_APPLIED);
 *
 * history.append(3, key, token)
 *     .async(() -> async.append(key, token), r -> Output.appended(r.version(), r.length()));
 * history.get(3, key)
 *     .sync(() -> kv.get(key), r -> Output.read(r.found(), r.valueAsString(), r.version()));
 *
 * history.writeTo(file);
 * assertThat(LinearizabilityChecker.check(history.operations())).isEqualTo(Verdict.LINEARIZABLE);
 * }</pre>
 *
 * <p>Times are {@link System#nanoTime} of this JVM, relative to the history's creation. They are
 * taken before sending and after receiving, so an interval may be too long but never too short.
 */
public final class History {
  private final long originNanos = System.nanoTime();
  private final Predicate<? super Throwable> neverApplied;

  /** The calls in order of their numbers. Guarded by its own monitor. */
  private final List<Call> calls = new ArrayList<>();

  /**
   * Creates an empty history.
   *
   * @param neverApplied whether a failure proves that the call did not take effect and never will;
   *     every other failure leaves the outcome unknown
   */
  public History(Predicate<? super Throwable> neverApplied) {
    this.neverApplied = Objects.requireNonNull(neverApplied, "neverApplied");
  }

  /** Starts recording a get. */
  public Call get(int client, String key) {
    return open(client, Kind.GET, key, "");
  }

  /** Starts recording a put. */
  public Call put(int client, String key, String value) {
    return open(client, Kind.PUT, key, value);
  }

  /** Starts recording a put-if-absent. */
  public Call putIfAbsent(int client, String key, String value) {
    return open(client, Kind.PUT_IF_ABSENT, key, value);
  }

  /** Starts recording a delete. */
  public Call delete(int client, String key) {
    return open(client, Kind.DELETE, key, "");
  }

  /** Starts recording an append. */
  public Call append(int client, String key, String tail) {
    return open(client, Kind.APPEND, key, tail);
  }

  private Call open(int client, Kind kind, String key, String input) {
    synchronized (calls) {
      Call call = new Call(this, calls.size(), client, kind, key, input);
      calls.add(call);
      return call;
    }
  }

  long nowNanos() {
    return System.nanoTime() - originNanos;
  }

  boolean provesNeverApplied(Throwable failure) {
    return neverApplied.test(failure);
  }

  /** Returns the operations so far, by number. Pending operations have an unknown outcome. */
  public List<Operation> operations() {
    synchronized (calls) {
      return calls.stream().map(Call::operation).toList();
    }
  }

  /** Writes the operations so far as JSON, one per line. */
  public void writeTo(Path file) throws IOException {
    HistoryFile.write(file, operations());
  }

  /** Reads what {@link #writeTo} wrote. */
  public static List<Operation> readFrom(Path file) throws IOException {
    return HistoryFile.read(file);
  }
}
