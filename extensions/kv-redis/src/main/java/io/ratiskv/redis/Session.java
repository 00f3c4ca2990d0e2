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

/** The state of a Redis connection: client name, protocol version and open transaction. */
final class Session {
  /** The most conditions and operations of the transaction that runs a MULTI. */
  private static final int MAX_PARTS = 1024;

  /**
   * The commands that run immediately inside MULTI. The empty name stands for placeholder calls.
   */
  private static final Set<String> NOT_QUEUED =
      Set.of("", "multi", "exec", "discard", "watch", "reset", "quit");

  /** The commands rejected inside MULTI, because their replies would not be ready at the commit. */
  private static final Set<String> REFUSED =
      Set.of("scan", "keys", "dbsize", "flushdb", "flushall");

  /** The attributes that the client has set, by their names in CLIENT INFO. */
  private final Map<String, String> names = new HashMap<>();

  private boolean isResp3;

  /** Whether the last SELECT failed, so that the client may not mean database 0. */
  private boolean isOtherDatabase;

  /** Whether the open transaction has queued SELECT 0, which applies to its later commands. */
  private boolean hasQueuedSelect;

  private Map<ByteBuffer, Long> watched = new LinkedHashMap<>();

  /** The commands queued since MULTI; null outside a transaction. */
  private @Nullable List<Call> queue;

  private long queuedBytes;
  private boolean hasFailed;

  boolean isInMulti() {
    return queue != null;
  }

  /** Returns the memory used by the commands queued since MULTI. */
  long queuedBytes() {
    return queuedBytes;
  }

  Reply multi() {
    CommandError.require(queue == null, "ERR MULTI calls can not be nested");
    queue = new ArrayList<>();
    hasFailed = false;
    hasQueuedSelect = false;
    return Reply.OK;
  }

  /** Queues a command for EXEC, and returns the reply; null if the command must run immediately. */
  @Nullable Reply queue(Connection connection, Call call) {
    Command command = call.command();
    if (queue == null || NOT_QUEUED.contains(command.name())) {
      return null;
    }
    boolean isSelect = command.name().equals("select");
    if (isSelect && !call.text(1).equals("0")) {
      // It fails now, so that the transaction commits nothing.
      return select(call);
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
      hasQueuedSelect |= isSelect;
      queue.add(command.own() == null ? call : deferred(connection, call));
      queuedBytes += call.bytes();
    }
    return Reply.QUEUED;
  }

  /**
   * Defers a connection command inside MULTI until the reply to EXEC is written: after the commit,
   * and before the next command.
   */
  private static Call deferred(Connection connection, Call call) {
    Command.Body body =
        (keys, _) ->
            (out, to) -> connection.run(call).exceptionally(Reply::error).join().write(out, to);
    return new Call(new Command("", 0, false, Positions.NONE, body, null), List.of(), 0);
  }

  /** Returns an error reply, and makes EXEC abort the open transaction, if there is one. */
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
    var _ = discard();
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
    byte[][] keys = call.words().stream().skip(1).toArray(byte[][]::new);
    if (watched.size() + keys.length > MAX_PARTS) {
      throw new CommandError("ERR at most " + MAX_PARTS + " keys can be watched");
    }
    Map<ByteBuffer, Long> versions = watched;
    return connection
        .server()
        .client()
        .getAll(keys)
        .thenApply(values -> {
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

  /** Implements SELECT. Only database 0 exists. */
  Reply select(Call call) {
    Long database = Call.parse(call.word(1));
    if (database == null) {
      return failSelect(CommandError.NOT_A_NUMBER);
    }
    if (database != 0) {
      return failSelect(CommandError.NO_DATABASE);
    }
    isOtherDatabase = false;
    return Reply.OK;
  }

  /** Fails like {@link #fail}, and makes data commands fail until a SELECT succeeds. */
  Reply failSelect(String error) {
    isOtherDatabase = true;
    hasQueuedSelect = false;
    return fail(error);
  }

  /** Returns whether the client means its next command for a database that does not exist. */
  boolean meansOtherDatabase() {
    return isOtherDatabase && !(isInMulti() && hasQueuedSelect);
  }

  /** Selects the protocol version: RESP3 or RESP2. */
  void setResp3(boolean resp3) {
    isResp3 = resp3;
  }

  boolean isResp3() {
    return isResp3;
  }

  void setName(String of, String name) {
    names.put(of, name);
  }

  /** Returns a client attribute, or an empty string if the client has not set it. */
  String name(String of) {
    return names.getOrDefault(of, "");
  }

  /** Returns the session's fields in the format of CLIENT LIST. */
  @Override
  public String toString() {
    return "name=%s db=0 resp=%d lib-name=%s lib-ver=%s"
        .formatted(name("name"), isResp3 ? 3 : 2, name("lib-name"), name("lib-ver"));
  }
}
