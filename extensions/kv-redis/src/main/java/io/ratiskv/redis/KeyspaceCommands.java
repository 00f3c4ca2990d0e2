package io.ratiskv.redis;

import static io.ratiskv.redis.CommandError.require;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.Scan;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The commands on the whole keyspace, such as SCAN and FLUSHDB. */
final class KeyspaceCommands {
  private static final int DEFAULT_COUNT = 10;

  /** The largest SCAN page. A larger COUNT is capped, since it is only a hint. */
  private static final int MAX_COUNT = 10_000;

  /** The cursor that starts a SCAN, and that is returned when the SCAN is complete. */
  private static final String END = "0";

  /** A SCAN page ends early with the key that exceeds this size. */
  private static final long PAGE_BYTES = 1 << 20;

  private static final ScanCursors CURSORS = new ScanCursors(Runtime.getRuntime().maxMemory() / 32);

  private KeyspaceCommands() {}

  static void define() {
    Command.ownLater("scan", -2, KeyspaceCommands::scan);
    Command.ownLater("keys", 2, KeyspaceCommands::keys);
    Command.ownLater("dbsize", 1, KeyspaceCommands::size);
    Command.ownLater("flushdb", -1, KeyspaceCommands::flush);
    Command.ownLater("flushall", -1, KeyspaceCommands::flush);
  }

  private static CompletableFuture<Reply> size(Connection connection, Call call) {
    return connection.server().listings().count().thenApply(Reply::number);
  }

  private static CompletableFuture<Reply> flush(Connection connection, Call call) {
    require(
        call.size() == 1 || (call.size() == 2 && call.option(1).matches("A?SYNC")),
        CommandError.SYNTAX);
    require(
        connection.server().allowsFlush(),
        "ERR FLUSHDB and FLUSHALL are disabled, because they would delete the keys, locks and jobs"
            + " of every application. Delete your own keys with SCAN and DEL, or start the server"
            + " or proxy with --redis-allow-flush");
    return connection.server().client().deleteRange(KeyRange.all()).thenApply(deleted -> Reply.OK);
  }

  private static CompletableFuture<Reply> keys(Connection connection, Call call) {
    Glob glob = new Glob(call.word(1));
    return list(connection, Scan.of(glob.range()), glob, Long.MAX_VALUE)
        .thenApply(page -> Reply.strings(page.keys()));
  }

  private static CompletableFuture<Reply> scan(Connection connection, Call call) {
    String cursor = call.text(1);
    byte[] after = cursor.equals(END) ? new byte[0] : CURSORS.get(cursor);
    if (after == null) {
      throw new CommandError(
          cursor.matches("\\d{1,20}")
              ? "ERR unknown cursor: this server keeps only its last "
                  + ScanCursors.MAX_CURSORS
                  + " cursors; restart with 0"
              : "ERR invalid cursor");
    }
    byte[] pattern = {'*'};
    long count = DEFAULT_COUNT;
    boolean hasType = true;
    for (int i = 2; i < call.size(); i += 2) {
      require(i + 1 < call.size(), CommandError.SYNTAX);
      switch (call.option(i)) {
        case "MATCH" -> pattern = call.word(i + 1);
        case "COUNT" -> count = call.number(i + 1);
        case "TYPE" -> hasType = call.option(i + 1).equals("STRING");
        default -> throw new CommandError(CommandError.SYNTAX);
      }
    }
    require(count >= 1, CommandError.SYNTAX);
    if (!hasType) {
      return CompletableFuture.completedFuture(page(END, List.of()));
    }
    Glob glob = new Glob(pattern);
    long limit = Math.min(count, MAX_COUNT);
    return list(connection, Scan.of(glob.range()).after(after).limit(limit), glob, PAGE_BYTES)
        .thenApply(page -> {
          boolean hasMore = page.listed() == limit || page.bytes() > PAGE_BYTES;
          return page(hasMore ? CURSORS.add(page.last()) : END, page.keys());
        });
  }

  private static Reply page(String cursor, List<byte[]> keys) {
    return Reply.array(List.of(Reply.text(cursor), Reply.strings(keys)));
  }

  private static CompletableFuture<Listings.Page> list(
      Connection connection, Scan scan, Glob glob, long pageBytes) {
    return connection
        .server()
        .listings()
        .list(scan, glob, pageBytes, connection::isOpen, connection::mayBeAbandoned);
  }
}
