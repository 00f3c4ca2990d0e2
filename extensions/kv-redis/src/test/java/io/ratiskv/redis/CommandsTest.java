package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.Connection;
import redis.clients.jedis.exceptions.JedisDataException;

/** Tests the reply of each command, in the format of redis-cli. */
class CommandsTest extends RedisPort {
  @Test
  void valuesAreSetAndRead() {
    check(
        """
        > GET a
        (nil)
        > SET a 1
        "OK"
        > GET a
        "1"
        > SET a ''
        "OK"
        > GET a
        ""
        > SET a 2 NX
        (nil)
        > SET a 2 XX
        "OK"
        > SET b 2 XX
        (nil)
        > SET b 2 NX
        "OK"
        > SET b 3 GET
        "2"
        > SET c 3 NX GET
        (nil)
        > SET c 4 NX GET
        "3"
        > GET c
        "3"
        > SET c 4 NX XX
        (error) ERR syntax error
        > SET c 4 BUT
        (error) ERR syntax error
        > SET c
        (error) ERR wrong number of arguments for 'set' command
        > SETNX c 5
        (integer) 0
        > SETNX d 5
        (integer) 1
        > GETSET d 6
        "5"
        > GETSET e 6
        (nil)
        > GETDEL e
        "6"
        > GETDEL e
        (nil)
        > MSET a 1 b 2 a 3
        "OK"
        > MSET a 1 b
        (error) ERR wrong number of arguments for 'mset' command
        > MGET a b nothing a
        1) "3"
        2) "2"
        3) (nil)
        4) "3"
        > MSETNX x 1 a 2
        (integer) 0
        > MSETNX x 1 y 2
        (integer) 1
        > MGET x y
        1) "1"
        2) "2"
        """);
  }

  @Test
  void partsOfValuesAreReadAndWritten() {
    check(
        """
        > APPEND a Hello
        (integer) 5
        > APPEND a World
        (integer) 10
        > STRLEN a
        (integer) 10
        > STRLEN nothing
        (integer) 0
        > GETRANGE a 0 4
        "Hello"
        > GETRANGE a -5 -1
        "World"
        > GETRANGE a 5 100
        "World"
        > GETRANGE a 5 4
        ""
        > GETRANGE a -1 -2
        ""
        > GETRANGE a -100 -10
        "H"
        > GETRANGE a 0 -100
        "H"
        > GETRANGE a -1 -100
        ""
        > GETRANGE a x 4
        (error) ERR value is not an integer or out of range
        > GETRANGE nothing 0 -1
        ""
        > SETRANGE a 5 Redis!
        (integer) 11
        > GET a
        "HelloRedis!"
        > SETRANGE b 2 x
        (integer) 3
        > GET b
        "\\0\\0x"
        > SETRANGE c 2 ''
        (integer) 0
        > EXISTS c
        (integer) 0
        > SETRANGE c -1 x
        (error) ERR offset is out of range
        > SETRANGE c 9223372036854775807 x
        (error) ERR string exceeds maximum allowed size (proto-max-bulk-len), which is 1 MiB here
        """);
  }

  @Test
  void integersAreIncrementedAndDecremented() {
    check(
        """
        > INCR a
        (integer) 1
        > INCRBY a 41
        (integer) 42
        > DECR a
        (integer) 41
        > DECRBY a 50
        (integer) -9
        > GET a
        "-9"
        > INCRBY a 1.5
        (error) ERR value is not an integer or out of range
        > DECRBY a -9223372036854775808
        (error) ERR decrement would overflow
        > SET a 9223372036854775807
        "OK"
        > INCR a
        (error) ERR increment or decrement would overflow
        > SET a x
        "OK"
        > INCR a
        (error) ERR value is not an integer or out of range
        """);
  }

  @Test
  void keysAreFoundRenamedCopiedAndDeleted() {
    check(
        """
        > MSET a 1 b 2 c 3
        "OK"
        > EXISTS a b a nothing
        (integer) 3
        > TOUCH a nothing
        (integer) 1
        > TYPE a
        "string"
        > TYPE nothing
        "none"
        > RENAME a d
        "OK"
        > RENAME a d
        (error) ERR no such key
        > RENAMENX d b
        (integer) 0
        > RENAMENX d e
        (integer) 1
        > GET e
        "1"
        > COPY e b
        (integer) 0
        > COPY e b REPLACE
        (integer) 1
        > GET b
        "1"
        > COPY e e
        (error) ERR source and destination objects are the same
        > COPY nothing f
        (integer) 0
        > COPY e f DB 1
        (error) ERR DB index is out of range
        > DBSIZE
        (integer) 3
        > DEL b b nothing
        (integer) 1
        > UNLINK c
        (integer) 1
        > KEYS *
        1) "e"
        > FLUSHALL
        "OK"
        > DBSIZE
        (integer) 0
        """);
  }

  @Test
  void keysExpire() {
    check(
        """
        > SET a 1 EX 100
        "OK"
        > TTL a
        (integer) 100
        > SET a 2 KEEPTTL
        "OK"
        > TTL a
        (integer) 100
        > APPEND a 3
        (integer) 2
        > SETRANGE a 0 4
        (integer) 2
        > TTL a
        (integer) 100
        > RENAME a b
        "OK"
        > TTL b
        (integer) 100
        > SET b 1
        "OK"
        > TTL b
        (integer) -1
        > PTTL nothing
        (integer) -2
        > SETEX a 100 x
        "OK"
        > GETEX a PERSIST
        "x"
        > EXPIRETIME a
        (integer) -1
        > GETEX a EX 50
        "x"
        > TTL a
        (integer) 50
        > GETEX a EX x
        (error) ERR value is not an integer or out of range
        > GETEX nothing EX x
        (nil)
        > EXPIRE a 60 NX
        (integer) 0
        > EXPIRE a 40 GT
        (integer) 0
        > EXPIRE a 60 LT
        (integer) 0
        > EXPIRE a 60 GT
        (integer) 1
        > PEXPIRE a 40000 LT
        (integer) 1
        > TTL a
        (integer) 40
        > EXPIRE a 40 NX GT
        (error) ERR NX and XX, GT or LT options at the same time are not compatible
        > EXPIRE a x MORE
        (error) ERR Unsupported option MORE
        > PERSIST a
        (integer) 1
        > PERSIST a
        (integer) 0
        > EXPIRE a 60 XX
        (integer) 0
        > EXPIRE a 60 GT
        (integer) 0
        > PEXPIREAT a 4102444800000
        (integer) 1
        > EXPIRETIME a
        (integer) 4102444800
        > PEXPIREAT a 9223372036854775807
        (integer) 1
        > EXPIRE a 9223372036854775807
        (error) ERR invalid expire time in 'expire' command
        > SET a 1 PX 0
        (error) ERR invalid expire time in 'set' command
        > SET a 1 EX 0 PX 1
        (error) ERR syntax error
        > EXPIREAT a 1
        (integer) 1
        > EXISTS a
        (integer) 0
        > EXPIRE a 10
        (integer) 0
        > SET a 1 PXAT 1
        "OK"
        > EXISTS a
        (integer) 0
        """);
  }

  @Test
  void aKeyIsDeletedWhenItsTtlExpires() {
    check(
        """
        > PSETEX a 20 x
        "OK"
        """);
    await().until(() -> !kv.get("a").found());
  }

  @Test
  void aScanFindsAllKeysInPages() {
    check(
        """
        > MSET a:1 x a:2 x a:3 x b x
        "OK"
        > SCAN 0
        1) "0"
        2) 1) "a:1"
        2) "a:2"
        3) "a:3"
        4) "b"
        > SCAN 0 MATCH a:[12] COUNT 100
        1) "0"
        2) 1) "a:1"
        2) "a:2"
        > SCAN 0 TYPE list
        1) "0"
        2) (empty array)
        > SCAN 0 COUNT 0
        (error) ERR syntax error
        > SCAN x
        (error) ERR invalid cursor
        > SCAN 7
        (error) ERR unknown cursor: this server keeps only its last 10000 cursors; restart with 0
        > KEYS ?:3
        1) "a:3"
        """);
  }

  @Test
  void connectionCommandsSetAndReportTheConnectionState() {
    check(
        """
        > PING
        "PONG"
        > PING hello
        "hello"
        > ECHO hello
        "hello"
        > SELECT 0
        "OK"
        > SELECT 1
        (error) ERR DB index is out of range
        > CLIENT GETNAME
        (nil)
        > CLIENT SETNAME me
        "OK"
        > CLIENT GETNAME
        "me"
        > CLIENT SETNAME 'a\tb'
        (error) ERR Client names cannot contain spaces, newlines or special characters.
        > CLIENT SETINFO LIB-NAME mine
        "OK"
        > CLIENT SETINFO LIB-AGE 7
        (error) ERR Unrecognized option 'LIB-AGE'
        > CLIENT KILL me
        (error) ERR unknown subcommand 'KILL'. Try CLIENT HELP.
        > CLIENT ID me
        (error) ERR wrong number of arguments for 'client|id' command
        > CLIENT
        (error) ERR wrong number of arguments for 'client' command
        > COMMAND GETKEYS MSET a 1 b 2
        1) "a"
        2) "b"
        > COMMAND GETKEYS PING
        (error) ERR The command has no key arguments
        > COMMAND INFO get nothing
        1) 1) "get"
        2) (integer) 2
        3) 1) "readonly"
        4) (integer) 1
        5) (integer) 1
        6) (integer) 1
        2) (nil)
        > AUTH secret
        (error) ERR AUTH <password> called without any password configured for the default user. \
        Are you sure your configuration is correct?
        > AUTH anna secret
        (error) WRONGPASS invalid username-password pair or user is disabled.
        > HELLO 4
        (error) NOPROTO unsupported protocol version
        > RESET
        "RESET"
        > CLIENT GETNAME
        (nil)
        > LPUSH a 1
        (error) ERR unknown command 'LPUSH', with args beginning with:\s
        > FCALL f 0
        (error) ERR 'fcall' is not supported; use EVAL
        > QUIT
        "OK"
        """);
    assertThat(server.commands()).isPositive();
  }

  @Test
  void aPortThatDoesNotAllowFlushingRejectsItOnEveryRoute() throws IOException {
    String disabled =
        "ERR FLUSHDB and FLUSHALL are disabled, because they would delete the keys, locks and jobs"
            + " of every application. Delete your own keys with SCAN and DEL, or start the server"
            + " or proxy with --redis-allow-flush";
    kv.put("a", "1");
    try (RedisServer port =
        RedisServer.start(
            client(), new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), false)) {
      for (String flush : List.of("FLUSHDB", "flushall")) {
        Transcript.check(
            port.address(),
            """
            > %1$s
            (error) %2$s
            > %1$s ASYNC
            (error) %2$s
            > MULTI
            "OK"
            > %1$s
            (error) ERR Command not allowed inside a transaction
            > EXEC
            (error) EXECABORT Transaction discarded because of previous errors.
            > EVAL "redis.pcall('%1$s') return 1" 0
            (error) ERR This Redis command is not allowed from script
            > GET a
            "1"
            """
                .formatted(flush, disabled));
      }
    }
  }

  @Test
  void aListingThatYieldsToOtherClientsStillFindsEveryKey() {
    String middle = "a".repeat(4000);
    IntStream.range(100, 300)
        .mapToObj(i -> kv.async().put(i + middle + (i % 100 == 99 ? "b" : "c"), ""))
        .toList()
        .forEach(CompletableFuture::join);
    check(
        """
        > KEYS *%1$sb
        1) "199%2$sb"
        2) "299%2$sb"
        > SCAN 0 MATCH user:*%1$sbb
        (error) ERR the pattern has 1025 bytes from its first wildcard or backslash on, limit 1024; shorten it
        """
            .formatted("a".repeat(Glob.MAX_WILDCARD_BYTES - 2), middle));
  }

  /** Clients log errors and programs display them, so an error may echo only an option argument. */
  @Slow
  @Test
  void noErrorMessageRevealsAValue() {
    String secret = "s3cret";
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    log.start();
    root.addAppender(log);
    List<String> names = new ArrayList<>(Command.names());
    names.removeAll(List.of("quit", "watch", "multi"));
    names.addAll(List.of("lpush", "hset", "fcall", "publish"));
    List<String> errors = new ArrayList<>();
    try (Connection connection = Transcript.connect(server.address())) {
      for (String name : names) {
        for (String[] words :
            new String[][] {{"a", secret}, {"a", "1", secret}, {"a", "x", "1"}, {"a", "b"}}) {
          kv.put("a", secret);
          connection.sendCommand(() -> name.getBytes(UTF_8), words);
          try {
            var _ = connection.getOne();
          } catch (JedisDataException e) {
            errors.add(e.getMessage());
          }
        }
      }
    } finally {
      root.detachAppender(log);
    }
    assertThat(errors)
        .hasSizeGreaterThan(50)
        .noneMatch(error -> error.contains(secret) && !error.contains("option"));
    assertThat(log.list).noneMatch(event -> event.getFormattedMessage().contains(secret));
  }
}
