package io.ratiskv.redis;

import io.ratiskv.redis.Command.Positions;
import io.ratiskv.redis.Executor.Work;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What a client has said: its name, its version of the protocol, its transaction. */
final class Session {
  /** As many conditions and operations as a transaction of the store can have. */
  private static final int MAX_PARTS = 1024;

  /** Behind a MULTI; the first stands for what is no command. */
  private static final Set<String> AT_ONCE =
      Set.of("", "multi", "exec", "discard", "watch", "reset", "quit");

  /** Behind a MULTI: their answers come later than the commit. */
  private static final Set<String> REFUSED =
      Set.of("scan", "keys", "dbsize", "flushdb", "flushall");

  /** What the client says about itself, as CLIENT INFO names it. */
  private final Map<String, String> names = new HashMap<>();

  private boolean isResp3;

  /** Whether the client believes to use another database, which isn't there. */
  private boolean isElsewhere;

  private Map<ByteBuffer, Long> watched = new LinkedHashMap<>();

  /** The commands since MULTI; null without one. */
  private @Nullable List<Call> queue;

  private long queuedBytes;
  private boolean hasFailed;

  boolean isInMulti() {
    return queue != null;
  }

  /** What the commands since MULTI take in memory. */
  long queuedBytes() {
    return queuedBytes;
  }

  Reply multi() {
    CommandError.require(queue == null, "ERR MULTI calls can not be nested");
    queue = new ArrayList<>();
    hasFailed = false;
    return Reply.OK;
  }

  /** Keeps a command for EXEC. Null if the command is executed at once. */
  @Nullable Reply queue(Connection connection, Call call) {
    Command command = call.command();
    if (queue == null || AT_ONCE.contains(command.name())) {
      return null;
    }
    if (REFUSED.contains(command.name())) {
      return fail("ERR Command not allowed inside a transaction");
    }
    if (queue.size() == MAX_PARTS || queuedBytes + call.bytes() > CommandReader.MAX_BYTES) {
      return fail(
          "ERR a transaction is limited to %d commands and %d bytes; split it"
              .formatted(MAX_PARTS, CommandReader.MAX_BYTES));
    }
    if (!hasFailed) {
      queue.add(command.own() == null ? call : whenAnswered(connection, call));
      queuedBytes += call.bytes();
    }
    return Reply.QUEUED;
  }

  /**
   * A command about the connection is executed when the answer to EXEC is written: behind the
   * commit, and before the next command.
   */
  private static Call whenAnswered(Connection connection, Call call) {
    Command.Body body =
        (keys, unused) ->
            (out, to) -> connection.run(call).exceptionally(Reply::error).join().write(out, to);
    return new Call(new Command("", 0, false, Positions.NONE, body, null), List.of(), 0);
  }

  /** A command of the transaction, if there is one, is refused: so EXEC will refuse all. */
  Reply fail(String error) {
    hasFailed = true;
    if (queue != null) {
      queue.clear();
      queuedBytes = 0;
    }
    return Reply.error(error);
  }

  CompletableFuture<Reply> exec(Connection connection) {
    List<Call> calls = queue;
    Map<ByteBuffer, Long> versions = watched;
    if (calls == null) {
      throw new CommandError("ERR EXEC without MULTI");
    }
    Reply unused = discard();
    CommandError.require(!hasFailed, "EXECABORT Transaction discarded because of previous errors.");
    return connection.server().executor().execute(new Work(calls, versions, true));
  }

  Reply discard() {
    CommandError.require(queue != null, "ERR DISCARD without MULTI");
    queue = null;
    queuedBytes = 0;
    return unwatch();
  }

  CompletableFuture<Reply> watch(Connection connection, Call call) {
    CommandError.require(queue == null, "ERR WATCH inside MULTI is not allowed");
    if (watched.size() + call.size() > MAX_PARTS) {
      throw new CommandError("ERR at most " + MAX_PARTS + " keys can be watched");
    }
    byte[][] keys = call.words().stream().skip(1).toArray(byte[][]::new);
    Map<ByteBuffer, Long> versions = watched;
    return connection
        .server()
        .client()
        .getAll(keys)
        .thenApply(
            values -> {
              for (int i = 0; i < keys.length; i++) {
                versions.putIfAbsent(ByteBuffer.wrap(keys[i]), values.get(i).version());
              }
              return Reply.OK;
            });
  }

  Reply unwatch() {
    watched = new LinkedHashMap<>();
    return Reply.OK;
  }

  /** There is one database, 0. */
  Reply select(long database) {
    isElsewhere = database != 0;
    CommandError.require(!isElsewhere, CommandError.NO_DATABASE);
    return Reply.OK;
  }

  /** Whether the last {@link #select} failed. */
  boolean isElsewhere() {
    return isElsewhere;
  }

  /** Chooses the version of the protocol: 3 or 2. */
  void speak(boolean resp3) {
    isResp3 = resp3;
  }

  boolean isResp3() {
    return isResp3;
  }

  void setName(String of, String name) {
    names.put(of, name);
  }

  /** Empty if the client hasn't said it. */
  String name(String of) {
    return names.getOrDefault(of, "");
  }

  /** As in CLIENT LIST. */
  @Override
  public String toString() {
    return "name=%s db=0 resp=%d lib-name=%s lib-ver=%s"
        .formatted(name("name"), isResp3 ? 3 : 2, name("lib-name"), name("lib-ver"));
  }
}
