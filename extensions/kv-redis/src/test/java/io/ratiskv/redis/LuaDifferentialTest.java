package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisDataException;

/** Runs scripts on the Redis port and on {@code redis-server}, and compares the replies. */
@Slow
class LuaDifferentialTest extends RedisPort {
  private static final String ERROR = "(error)";
  private static final long SEED = Long.getLong("seed", 1);

  private static final List<String> OPERANDS =
      List.of(
          ("0|1|2|7|-3|0.1|2.5|-0.5|1e-7|255|2147483647|2147483648|4294967296|1766633196123|2^53"
                  + "|1e15|123456789012345.6|1e100|nil|true|false|{}|''|'a'|'Zé'|'007'|' 12\\n'|'-'"
                  + "|'1e3'|'1e'|'0x1F'|'0x'|'0x.8p1'|'.5'|'5.'|'.'|'1 2'|'12\\0x'|'1d'|'inf'|'+4'"
                  + "|'18446744073709551617'|'1234567890123456789'|'1_0'|'--1'")
              .split("\\|", -1));

  private static final List<String> FORMS =
      List.of(
          ("@+@|@-@|@*@|@/@|@%@|@^2|@..@|@<@|@<=@|@==@|@~=@|@ and @|@ or @|not @|-@|#@|tonumber(@)"
                  + "|tonumber(@,16)|type(@)|math.floor(@)|math.ceil(@)|math.abs(@)|math.sqrt(@)"
                  + "|math.fmod(@,@)|math.modf(@)|math.max(@,@)|math.min(@,@)|string.len(@)"
                  + "|string.upper(@)|string.sub(@,@)|string.sub(@,2,@)|string.byte(@,@)"
                  + "|({k=@}).k|({[1]=5,[7]=6,a=8})[@]")
              .split("\\|", -1));

  private static Process process;
  private static Connection redis;
  private static Connection ours;

  @BeforeAll
  static void startRedis(@TempDir Path directory) throws IOException {
    int port = FreePorts.next(1).get(0);
    ProcessBuilder builder =
        new ProcessBuilder("redis-server", "--bind", "127.0.0.1", "--port", "" + port, "--save", "")
            .directory(directory.toFile())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    builder.environment().put("LC_ALL", "C");
    try {
      process = builder.start();
    } catch (IOException e) {
      if ("true".equals(System.getenv("CI"))) {
        throw e;
      }
      abort("redis-server is not installed");
    }
    await().atMost(Duration.ofSeconds(30)).ignoreExceptions().until(() -> connects(port));
    ours = Transcript.connect(server.address());
  }

  private static boolean connects(int port) {
    redis = Transcript.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    return redis.ping();
  }

  @AfterAll
  static void stopRedis() throws InterruptedException {
    if (process != null) {
      process.destroyForcibly().waitFor();
    }
    for (Connection connection : new Connection[] {redis, ours}) {
      if (connection != null) {
        connection.close();
      }
    }
  }

  @Test
  void aScriptReturnsTheSameResultAsOnRedisOrFails() throws IOException {
    SoftAssertions all = new SoftAssertions();
    try (InputStream in = getClass().getResourceAsStream("scripts.txt")) {
      for (String line : new String(in.readAllBytes(), UTF_8).lines().skip(2).toList()) {
        boolean isUnsupported = line.startsWith("!");
        String script = line.substring(isUnsupported ? 1 : 0).replace('¶', '\n');
        Object expected = run(redis, script);
        if (isUnsupported) {
          all.assertThat(expected).as(line).isNotEqualTo(ERROR);
        }
        all.assertThat(run(ours, script)).as(line).isEqualTo(isUnsupported ? ERROR : expected);
      }
    }
    all.assertAll();
  }

  @Test
  void randomExpressionsHaveTheValuesThatTheyHaveOnRedis() {
    Random random = new Random(SEED);
    SoftAssertions all = new SoftAssertions();
    for (int round = Integer.getInteger("rounds", 20); round > 0; round--) {
      List<String> expressions = new ArrayList<>();
      // The sign of a NaN depends on the CPU. Operands pass through a function because Lua's
      // compiler confuses the constants 0 and -0.
      StringBuilder script =
          new StringBuilder(
              "local r={} local function v(x) return x end local function try(f) local ok,x=pcall(f)"
                  + " r[#r+1]=not ok and 'fails' or x~=x and 'nan' or type(x)=='table' and 'table'"
                  + " or type(x)..' '..tostring(x) end ");
      for (int i = 0; i < 100; i++) {
        expressions.add(expression(random, 1 + i % 3));
        script.append("try(function() return ").append(expressions.get(i)).append(" end) ");
      }
      List<?> expected = (List<?>) run(redis, script + "return r");
      List<?> actual = (List<?>) run(ours, script + "return r");
      assertThat(actual).hasSameSizeAs(expressions);
      for (int i = 0; i < expressions.size(); i++) {
        all.<Object>assertThat(actual.get(i))
            .as("seed %d: %s", SEED, expressions.get(i))
            .isEqualTo(expected.get(i));
      }
    }
    all.assertAll();
  }

  @Test
  void aLuaTableWithHolesHasTheSameLengthAsOnRedis() {
    Random random = new Random(SEED);
    StringJoiner script =
        new StringJoiner(",", "local function f(...) return ... end return {", "}");
    for (int i = 0; i < 150; i++) {
      StringJoiner table = new StringJoiner(",", "#{", i % 3 == 0 ? ",f(1,nil,1)}" : "}");
      for (int size = 1 + random.nextInt(70); size > 0; size--) {
        table.add(random.nextInt(5) == 0 ? "nil" : "1");
      }
      script.add(table.toString());
    }
    assertThat(run(ours, script.toString()))
        .as("seed %d", SEED)
        .isInstanceOf(List.class)
        .isEqualTo(run(redis, script.toString()));
  }

  private static String expression(Random random, int depth) {
    if (depth == 0 || random.nextInt(8) == 0) {
      return "v(" + OPERANDS.get(random.nextInt(OPERANDS.size())) + ")";
    }
    String form = FORMS.get(random.nextInt(FORMS.size()));
    while (form.contains("@")) {
      int at = form.indexOf('@');
      form = form.substring(0, at) + expression(random, depth - 1) + form.substring(at + 1);
    }
    return "(" + form + ")";
  }

  /**
   * Runs a script, and returns its reply. All errors map to one value, because Redis adds the
   * script's hash and variable names to its messages.
   */
  private static Object run(Connection to, String script) {
    to.sendCommand(Protocol.Command.DEL, "k");
    to.getOne();
    to.sendCommand(Protocol.Command.EVAL, script, "1", "k", "007", "1766633196123", "Hi 😀 Straße");
    try {
      return readable(to.getOne());
    } catch (JedisDataException e) {
      assertThat(e).hasMessageNotContaining("internal error");
      return ERROR;
    }
  }

  private static Object readable(Object reply) {
    if (reply instanceof List<?> list) {
      return list.stream().map(LuaDifferentialTest::readable).toList();
    }
    if (reply instanceof byte[] bytes) {
      return '"' + new String(bytes, ISO_8859_1) + '"';
    }
    return reply instanceof JedisDataException error ? error.getMessage() : String.valueOf(reply);
  }
}
