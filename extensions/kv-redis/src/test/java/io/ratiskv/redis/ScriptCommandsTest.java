package io.ratiskv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.Lease;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.params.SetParams;

/** Tests the replies of scripts, in the format of redis-cli. */
@Slow
class ScriptCommandsTest extends RedisPort {
  @Test
  void luaValuesAreConvertedToAndFromRedisReplies() {
    check(
        """
        > EVAL "return {1, 2.9, -2.9, 'x', true, false, {3}, nil, 4}" 0
        1) (integer) 1
        2) (integer) 2
        3) (integer) -2
        4) "x"
        5) (integer) 1
        6) (nil)
        7) 1) (integer) 3
        > EVAL "return {KEYS[1], KEYS[2], ARGV[1], #KEYS, #ARGV}" 2 a b c
        1) "a"
        2) "b"
        3) "c"
        4) (integer) 2
        5) (integer) 1
        > EVAL "return redis.call('SET', KEYS[1], ARGV[1], 'PX', 100000)" 1 a 5
        "OK"
        > EVAL "return {redis.call('GET', KEYS[1]) + 1, redis.call('INCRBY', KEYS[1], 2)}" 1 a
        1) (integer) 6
        2) (integer) 7
        > EVAL "return redis.call('SET', KEYS[1], 1).ok" 1 a
        "OK"
        > EVAL "return redis.call('GET', KEYS[1]) == false" 1 nothing
        (integer) 1
        > EVAL "return redis.call('MGET', unpack(KEYS))" 2 a nothing
        1) "1"
        2) (nil)
        > EVAL "redis.call('SET', KEYS[1], 0.1); return redis.call('GET', KEYS[1])" 1 a
        "0.1"
        > EVAL "return 1700000000123 .. ' ' .. 1/3 .. ' ' .. tostring(1e15) .. ' ' .. 0.00001" 0
        "1700000000123 0.33333333333333 1e+15 1e-05"
        > EVAL "return {redis.status_reply('fine'), redis.error_reply('BAD luck')}" 0
        1) "fine"
        2) (error) BAD luck
        > EVAL "return redis.sha1hex('')" 0
        "da39a3ee5e6b4b0d3255bfef95601890afd80709"
        > EVAL "return tostring(2.5) .. ('x'):upper() .. math.floor(2.5)" 0
        "2.5X2"
        > COMMAND GETKEYS EVAL "return 1" 2 a b c
        1) "a"
        2) "b"
        """);
  }

  @Test
  void aScriptIsCachedUnderItsSha1() {
    check(
        """
        > EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0
        (error) NOSCRIPT No matching script. Please use EVAL.
        > SCRIPT LOAD "return 1"
        "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
        > EVALSHA E0E1F9FABFC9D4800C877A703B823AC0578FF8DB 0
        (integer) 1
        > SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db x
        1) (integer) 1
        2) (integer) 0
        > SCRIPT FLUSH SYNC
        "OK"
        > SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db
        1) (integer) 0
        > EVAL "return 1" 0
        (integer) 1
        > EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0
        (integer) 1
        """);
  }

  @Test
  void aFailingScriptReportsTheCauseAndChangesNothing() {
    check(
        """
        > SET a x
        "OK"
        > EVAL "redis.call('SET', KEYS[1], 'y'); error('no')" 1 a
        (error) ERR user_script:1: no
        > EVAL "redis.call('DEL', KEYS[1]); return redis.call('INCR', KEYS[2])" 2 b a
        (error) ERR value is not an integer or out of range
        > EVAL "redis.call('DEL', KEYS[1]); while true do end" 1 a
        (error) ERR the script exceeded 500000 steps or 5 s
        > GET a
        "x"
        > EVAL "return redis.pcall('INCR', KEYS[1]).err" 1 a
        "ERR value is not an integer or out of range"
        > EVAL "return {pcall(redis.call, 'INCR', KEYS[1])}" 1 a
        1) (nil)
        2) "ERR value is not an integer or out of range"
        > EVAL "return redis.call('GET', 'b')" 1 a
        (error) ERR the script accesses the undeclared key 'b'; pass it in KEYS
        > EVAL "return redis.call('FLUSHALL')" 0
        (error) ERR This Redis command is not allowed from script
        > EVAL "return redis.call('EVAL', 'return 1', 0)" 0
        (error) ERR This Redis command is not allowed from script
        > EVAL "return" 1
        (error) ERR Number of keys can't be greater than number of args
        > EVAL "return" -1
        (error) ERR Number of keys can't be negative
        > EVAL "return +" 0
        (error) ERR Error compiling script (new function): user_script:1: unexpected symbol near '+'
        """);
  }

  @Test
  void aScriptIsAbortedAtTheMemoryStepOrRecursionLimit() {
    check(
        """
        > EVAL "local s = 'x' while true do s = s .. s end" 0
        (error) ERR the script exceeded 500000 steps or 5 s
        > EVAL "local t = {} while true do t[#t + 1] = {} end" 0
        (error) ERR the script exceeded 500000 steps or 5 s
        > EVAL "while true do pcall(function() while true do end end) end" 0
        (error) ERR the script exceeded 500000 steps or 5 s
        > EVAL "return unpack({}, 1, 1000000000)" 0
        (error) ERR the script exceeded 500000 steps or 5 s
        > EVAL "return unpack({}, 4294967297, 300000000)" 0
        (error) ERR the script exceeded 500000 steps or 5 s
        > EVAL "return #{unpack({1}, 2000000000, -2000000000)}" 0
        (integer) 0
        > EVAL "local f = function(...) while true do select('#', ...) end end f(unpack({}, 1, 99999))" 0
        (error) ERR the script exceeded 500000 steps or 5 s
        > SETRANGE long 1000000 x
        (integer) 1000001
        > EVAL "local s, t = redis.call('GET', KEYS[1]), {} for i = 1, 9999 do t[i] = s end return t" 1 long
        (error) ERR the script exceeded 500000 steps or 5 s
        > EVAL "local t = {} for i = 1, 9999 do t[i] = KEYS[1] end redis.call('MGET', unpack(t))" 1 long
        (error) ERR the script exceeded 500000 steps or 5 s
        > EVAL "for i = 1, 9 do redis.call('SETRANGE', KEYS[i], 2000000, 'x') end" 9 a b c d e f g h i
        (error) ERR the transaction or script writes 18000009 bytes, limit 16777216; split it
        > EVAL "return tostring(setmetatable({}, {__tostring = tostring}))" 0
        (error) ERR stack overflow: more than 400 nested calls
        > EVAL "local function f() return 1 + f() end return f()" 0
        (error) ERR user_script:1: stack overflow: more than 400 nested calls
        """);
  }

  @Test
  void aScriptCannotAccessAnythingOutsideItsSandbox() {
    check(
        """
        > EVAL "return os.time()" 0
        (error) ERR user_script:1: 'os' is not supported
        > EVAL "return io" 0
        (error) ERR user_script:1: Script attempted to access nonexistent global variable 'io'
        > EVAL "return load('return 1')" 0
        (error) ERR user_script:1: 'load' is not supported
        > EVAL "return luajava" 0
        (error) ERR user_script:1: Script attempted to access nonexistent global variable 'luajava'
        > EVAL "return string.rep('x', 1000000000)" 0
        (error) ERR user_script:1: 'string.rep' is not supported
        > EVAL "string.len = nil; return getmetatable('') or 'hidden'" 0
        "hidden"
        > EVAL "return string.len('abc')" 0
        (integer) 3
        """);
  }

  @Test
  void aScriptCanRunInsideATransaction() {
    check(
        """
        > MULTI
        "OK"
        > SET a 1
        "QUEUED"
        > EVAL "return redis.call('INCR', KEYS[1])" 1 a
        "QUEUED"
        > EVAL "return 1" x
        "QUEUED"
        > EXEC
        1) "OK"
        2) (integer) 2
        3) (error) ERR value is not an integer or out of range
        > GET a
        "2"
        """);
  }

  private static Jedis connect(RedisServer port) {
    return new Jedis(port.address().getHostString(), port.address().getPort(), 60_000);
  }

  @Test
  void anUndeclaredBinaryKeyIsShownAsPrintableText() {
    check(
        """
        > EVAL "return redis.call('GET', ARGV[1])" 0 "b\\x00\\xc8"
        (error) ERR the script accesses the undeclared key 'b\\x00\\xc8'; pass it in KEYS
        """);
  }

  @Test
  void pcallDoesNotCatchAnErrorThatRedisWouldNotRaise() {
    check(
        """
        > EVAL "redis.call('SET', KEYS[1], 1) return redis.pcall('GET', 'b') and 1" 1 a
        (error) ERR the script accesses the undeclared key 'b'; pass it in KEYS
        > EVAL "pcall(redis.call, 'INCRBYFLOAT', KEYS[1], 2) return 1" 1 a
        (error) ERR unknown command 'INCRBYFLOAT', with args beginning with:\s
        > EVAL "for i = 1, 9 do redis.pcall('SETRANGE', KEYS[i], 2000000, 'x') end" 9 a b c d e f g h i
        (error) ERR the transaction or script writes 18000009 bytes, limit 16777216; split it
        > EXISTS a
        (integer) 0
        """);
  }

  @Test
  void numericCommandArgumentsAreFormattedAsInRedis72() {
    String numbers =
        "-0.0, 1766630000 * 1e9, 2^62, 2^63, 1e19, 1e23, 1e300, 1e-6, 1e-7, 0.00012345, 0.1 + 0.2,"
            + " -12345.1234567, 1766630000.123456, 5e-324";
    try (Jedis redis = connect(server)) {
      assertThat(
              redis.eval(
                  "local r = {%s} for i = 1, #r do r[i] = redis.call('ECHO', r[i]) end return r"
                      .formatted(numbers)))
          .hasToString(
              "[0, 1766630000000000000, 4611686018427387904, 9223372036854776000, 1e+19,"
                  + " 99999999999999990000000, 1e+300, 0.000001, 1e-7, 1.2345e-4,"
                  + " 0.30000000000000004, -1.23451234567e+4, 1766630000.123456, 5e-324]");
    }
  }

  @Test
  void theTimeCommandReturnsTheLocalClock() {
    try (Jedis redis = connect(server)) {
      long before = System.currentTimeMillis();
      Object millis = redis.eval("local t = redis.call('TIME') return t[1] * 1000 + t[2] / 1000");
      assertThat((Long) millis).isBetween(before, System.currentTimeMillis());
      assertThat(redis.time()).hasSize(2);
    }
  }

  @Test
  void writesThatKeepATtlDoNotPostponeTheExpiry() {
    List<String> scripts =
        List.of(
            "redis.call('INCR', KEYS[1])",
            "redis.call('SET', KEYS[1], 1, 'KEEPTTL')",
            "redis.call('SET', KEYS[1], 1, 'PX', redis.call('PTTL', KEYS[1]))",
            "redis.call('PEXPIRE', KEYS[1], redis.call('PTTL', KEYS[1]))");
    kv.put("a", "0", Expiry.after(Duration.ofHours(1)));
    try (Jedis redis = connect(server)) {
      for (String script : scripts) {
        long before = redis.pttl("a");
        long start = System.nanoTime();
        for (int i = 0; i < 15; i++) {
          redis.eval(script, 1, "a");
        }
        long elapsed = Duration.ofNanos(System.nanoTime() - start).toMillis();
        assertThat(redis.pttl("a")).as(script).isBetween(1L, before - elapsed * 9 / 10 + 2);
      }
    }
  }

  @Test
  void writesThatKeepATtlKeepALeaseAndOtherWritesDetachIt() {
    try (Jedis redis = connect(server);
        Lease lease = kv.lease(Duration.ofHours(1))) {
      kv.put("a", "0", lease);
      redis.set("a", "1", SetParams.setParams().keepTtl());
      redis.setrange("a", 1, "0");
      assertThat(redis.eval("return redis.call('INCR', KEYS[1])", 1, "a")).isEqualTo(11L);
      assertThat(kv.get("a").leased()).isTrue();
      redis.eval("redis.call('DEL', KEYS[1]) redis.call('INCR', KEYS[1])", 1, "a");
      assertThat(redis.pttl("a")).isEqualTo(-1);
    }
  }

  @Test
  void deepNestingFailsAtFixedLimitsAndNeverOverflowsTheStack() {
    try (Jedis redis = connect(server)) {
      assertThat(redis.eval("return " + "(".repeat(198) + 1 + ")".repeat(198))).isEqualTo(1L);
      assertThat(
              redis.eval(
                  "if false then " + "elseif false then ".repeat(1_500) + "else return 1 end"))
          .isEqualTo(1L);
      for (String opening :
          List.of(
              "return " + "(".repeat(199), "return " + "{".repeat(9_000), "do ".repeat(9_000))) {
        assertThatThrownBy(() -> redis.eval(opening + 1))
            .hasMessageContaining("at most 200 levels");
      }
      for (String body :
          List.of(
              "return 1" + "+1".repeat(15_000),
              "g" + "(g)".repeat(10_500),
              "g(".repeat(150) + "f()" + ")".repeat(150),
              "g" + "{".repeat(150) + "f()" + "}".repeat(150),
              "for i = 1, 2 do ".repeat(150) + "f() " + "end ".repeat(150))) {
        assertThatThrownBy(() ->
                redis.eval(
                    "local function g(x) return x end local function f() " + body + " end f()"))
            .hasMessageContaining("more than 10000 nested blocks and expressions");
      }
    }
  }

  @Test
  void aTransactionWhoseRepliesExceedTheLimitChangesNothing() throws IOException {
    String megabyte = "local s = 'x' for i = 1, 20 do s = s .. s end ";
    try (RedisServer small = portWithMemory(client(), 4 << 20);
        Jedis redis = connect(small)) {
      for (String result : List.of("return s", "return {{s}}", "return {ok = s}", "error(s)")) {
        Transaction multi = redis.multi();
        multi.incr("a");
        for (int i = 0; i < 5; i++) {
          multi.eval(megabyte + result);
        }
        assertThatThrownBy(multi::exec).hasMessageContainingAll("limit 4194304", "[NOT_APPLIED]");
      }
      // Neither rejected nor delivered replies may still count toward the limit.
      for (long i = 1; i <= 5; i++) {
        assertThat(redis.eval(megabyte + "return {redis.call('INCR', KEYS[1]), s}", 1, "a"))
            .isEqualTo(List.of(i, "x".repeat(1 << 20)));
      }
    }
  }
}
