package io.ratiskv.redis;

import static java.util.stream.Collectors.joining;

import io.ratiskv.testing.Slow;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the replies of MULTI, EXEC and WATCH, in the format of redis-cli. */
@Slow
class TransactionCommandsTest extends RedisPort {
  @Test
  void aConnectionCanWatchAsManyKeysAsTheErrorNames() {
    check(
        """
        > WATCH %s
        "OK"
        > WATCH another
        (error) ERR at most 1024 keys can be watched
        """
            .formatted(IntStream.range(0, 1024).mapToObj(i -> "k" + i).collect(joining(" "))));
  }

  @Test
  void aTransactionExecutesAllItsQueuedCommandsOrNone() {
    check(
        """
        > EXEC
        (error) ERR EXEC without MULTI
        > DISCARD
        (error) ERR DISCARD without MULTI
        > MULTI
        "OK"
        > MULTI
        (error) ERR MULTI calls can not be nested
        > WATCH a
        (error) ERR WATCH inside MULTI is not allowed
        > INCR a
        "QUEUED"
        > EXPIRE a 100
        "QUEUED"
        > EXEC
        1) (integer) 1
        2) (integer) 1
        > TTL a
        (integer) 100
        > MULTI
        "OK"
        > SET b x
        "QUEUED"
        > INCR b
        "QUEUED"
        > APPEND b y
        "QUEUED"
        > GET b
        "QUEUED"
        > DEL b
        "QUEUED"
        > EXEC
        1) "OK"
        2) (error) ERR value is not an integer or out of range
        3) (integer) 2
        4) "xy"
        5) (integer) 1
        > EXISTS b
        (integer) 0
        > MULTI
        "OK"
        > SET b x
        "QUEUED"
        > DISCARD
        "OK"
        > MULTI
        "OK"
        > EXEC
        (empty array)
        > MULTI
        "OK"
        > SET b x
        "QUEUED"
        > NOTHING
        (error) ERR unknown command 'NOTHING', with args beginning with:\s
        > EXEC
        (error) EXECABORT Transaction discarded because of previous errors.
        > MULTI
        "OK"
        > SCAN 0
        (error) ERR Command not allowed inside a transaction
        > EXEC
        (error) EXECABORT Transaction discarded because of previous errors.
        > EXISTS b
        (integer) 0
        """);
  }

  @Test
  void aTransactionIsNotExecutedIfAWatchedKeyHasChanged() {
    check(
        """
        > WATCH a nothing
        "OK"
        > SET a 1
        "OK"
        > MULTI
        "OK"
        > SET b 1
        "QUEUED"
        > EXEC
        (nil)
        > WATCH a
        "OK"
        > EXPIRE a 100
        (integer) 1
        > MULTI
        "OK"
        > GET a
        "QUEUED"
        > EXEC
        (nil)
        > WATCH a
        "OK"
        > SET a 2
        "OK"
        > UNWATCH
        "OK"
        > MULTI
        "OK"
        > SET b 1
        "QUEUED"
        > EXEC
        1) "OK"
        > WATCH a
        "OK"
        > MULTI
        "OK"
        > GET a
        "QUEUED"
        > SET a 3
        "QUEUED"
        > EXEC
        1) "2"
        2) "OK"
        """);
  }

  @Test
  void connectionCommandsCanBeQueuedInATransaction() {
    check(
        """
        > MULTI
        "OK"
        > SET a 1
        "QUEUED"
        > UNWATCH
        "QUEUED"
        > CLIENT SETNAME me
        "QUEUED"
        > SELECT 0
        "QUEUED"
        > GET a
        "QUEUED"
        > EXEC
        1) "OK"
        2) "OK"
        3) "OK"
        4) "OK"
        5) "1"
        > CLIENT GETNAME
        "me"
        """);
  }
}
