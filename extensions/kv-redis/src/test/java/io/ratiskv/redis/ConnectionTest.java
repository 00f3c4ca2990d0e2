package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ratiskv.client.CallListener;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests how connections handle inline commands, other protocols and misbehaving clients. */
@Slow
@ExtendWith(KvClusterExtension.class)
class ConnectionTest {
  private static RedisServer server;

  @BeforeAll
  static void start(TestCluster cluster) throws IOException {
    server =
        RedisServer.start(
            cluster.client(), new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), false);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static Socket connect() throws IOException {
    return new Socket(server.address().getAddress(), server.address().getPort());
  }

  /** Sends text, and returns all that the server replies until it closes the connection. */
  private static String replies(String sent) throws IOException {
    try (Socket socket = connect()) {
      socket.getOutputStream().write(sent.getBytes(US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }
  }

  /** Like {@link #replies}, but closes the sending side after the text, as socat does. */
  private static String repliesToScript(String sent) throws IOException {
    try (Socket socket = connect()) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(sent.getBytes(US_ASCII));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 20, Connection.MAX_PENDING})
  void aScriptThatClosesItsSendingSideReceivesEveryReply(int blocks) throws IOException {
    StringBuilder expected = new StringBuilder();
    for (int count = 1; count <= blocks; count++) {
      expected.append("+OK\r\n+QUEUED\r\n*1\r\n:").append(count).append("\r\n");
    }
    String block = "MULTI\r\nINCR blocks" + blocks + "\r\nEXEC\r\n";
    assertThat(repliesToScript(block.repeat(blocks))).isEqualTo(expected.toString());
  }

  @Test
  void repliesThatExceedTheBuffersAreSentAfterTheEndOfTheInput() throws IOException {
    String value = "$500000\r\n" + "x".repeat(500_000) + "\r\n";
    String script = "*3\r\n$3\r\nSET\r\n$4\r\nlong\r\n" + value + "GET long\r\n".repeat(40);
    assertThat(repliesToScript(script).length())
        .isEqualTo("+OK\r\n".length() + 40 * value.length());
  }

  @Test
  void anUnfinishedCommandOrBlockAtTheEndOfTheInputHasNoEffect() throws IOException {
    assertThat(repliesToScript("SET whole 1\r\nSET whole 2")).isEqualTo("+OK\r\n");
    assertThat(repliesToScript("MULTI\r\nSET whole 3\r\n")).isEqualTo("+OK\r\n+QUEUED\r\n");
    assertThat(repliesToScript("GET whole\r\n")).isEqualTo("$1\r\n1\r\n");
  }

  @Test
  void inlineCommandsAreAccepted() throws IOException {
    assertThat(replies("\r\nSET typed  1\r\nget typed\r\nquit\r\nget typed\r\n"))
        .isEqualTo("+OK\r\n$1\r\n1\r\n+OK\r\n");
  }

  @Test
  void aRejectedIncrementRevealsNoValueEvenIfTheNextCommandDeletesTheKey() throws IOException {
    assertThat(replies("SET name s3cret\r\nINCR name\r\nDEL name\r\nQUIT\r\n"))
        .isEqualTo("+OK\r\n-ERR value is not an integer or out of range\r\n:1\r\n+OK\r\n");
  }

  @Test
  void anInlineCommandSupportsQuotesAndBothLineEndings() throws IOException {
    assertThat(
            replies(
                """
                SET motto "carpe \\"diem\\"\\x21\\n"
                GET motto
                SET 'the motto' 'it\\'s \\n'
                GET "the motto"
                QUIT
                """))
        .isEqualTo("+OK\r\n$14\r\ncarpe \"diem\"!\n\r\n+OK\r\n$7\r\nit's \\n\r\n+OK\r\n");
    for (String line : List.of("SET a \"b", "SET a 'b", "SET a \"b\"c", "SET a 'b'c")) {
      assertThat(replies(line + "\r\nSET a changed\r\n"))
          .isEqualTo("-ERR Protocol error: unbalanced quotes in request\r\n");
    }
  }

  /** A web page can make a browser send these requests to any local port. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "POST / HTTP/1.1\r\nContent-Type: text/plain\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: 127.0.0.1:7301\r\n\r\n",
        "OPTIONS / HTTP/1.1\r\nhost: a.example\r\n\r\n",
        "\u0016\u0003\u0001 a greeting in TLS\n",
        "\u0000\u0003 a request to a relay\n",
      })
  void aBrowserRequestClosesTheConnectionBeforeLaterCommandsRun(String request) throws IOException {
    assertThat(replies("SET precious 1\r\nQUIT\r\n")).isEqualTo("+OK\r\n+OK\r\n");
    assertThat(replies(request + "SET precious 2\r\nQUIT\r\n")).doesNotContain("+OK");
    assertThat(replies("GET precious\r\nQUIT\r\n")).isEqualTo("$1\r\n1\r\n+OK\r\n");
  }

  @Test
  void aProtocolErrorClosesTheConnectionAfterEarlierRepliesAreSent() throws IOException {
    assertThat(replies("*1\r\n$4\r\nPING\r\n*1\r\n:1\r\n"))
        .startsWith("+PONG\r\n-ERR Protocol error: ");
    for (String bytes : List.of("*1\r\n$x\r\n", "*1\r\n$-1\r\n", "*x\r\n", "*3000000000\r\n")) {
      assertThat(replies(bytes + "*1\r\n$4\r\nPING\r\n"))
          .startsWith("-ERR Protocol error: ")
          .doesNotContain("PONG");
    }
    assertThat(replies("*0\r\n*-1\r\n*1\r\n$4\r\nQUIT\r\n")).isEqualTo("+OK\r\n");
  }

  @Test
  void anOversizedCommandIsRejectedAndTheNextOneIsExecuted() throws IOException {
    int length = 3 << 20;
    String large =
        "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$" + length + "\r\n" + "x".repeat(length) + "\r\n";
    assertThat(replies(large + "*1\r\n$4\r\nPING\r\n*1\r\n$4\r\nQUIT\r\n"))
        .isEqualTo(
            "-ERR command size must be at most 2097152 bytes, got 3145924\r\n+PONG\r\n+OK\r\n");
  }

  @Test
  void anOversizedValueIsRejected() throws IOException {
    int length = (1 << 20) + 1;
    assertThat(
            replies(
                "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$"
                    + length
                    + "\r\n"
                    + "x".repeat(length)
                    + "\r\n*1\r\n$4\r\nQUIT\r\n"))
        .isEqualTo(
            "-ERR value size in bytes must be at most 1048576, got 1048577. Split the value. [NOT_APPLIED]\r\n+OK\r\n");
  }

  @Test
  void commandsWaitWhileTheClientDoesNotReadItsReplies() throws Exception {
    int length = 200_000;
    int gets = 1000;
    String reply = "$" + length + "\r\n" + "x".repeat(length) + "\r\n";
    assertThat(replies("*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n" + reply + "QUIT\r\n"))
        .startsWith("+OK");
    long before = server.commands();
    try (Socket socket = connect()) {
      byte[] commands = ("GET large\r\n".repeat(gets) + "QUIT\r\n").getBytes(US_ASCII);
      CompletableFuture<Void> sent =
          CompletableFuture.runAsync(
              () -> {
                try {
                  socket.getOutputStream().write(commands);
                } catch (IOException e) {
                  throw new IllegalStateException(e);
                }
              },
              Thread.ofPlatform()::start);
      // Wait until the server stops executing commands.
      long[] last = new long[1];
      await()
          .during(Duration.ofMillis(300))
          .until(() -> {
            long commandsNow = server.commands();
            boolean same = commandsNow == last[0] && commandsNow > before;
            last[0] = commandsNow;
            return same;
          });
      assertThat(last[0] - before).isLessThan(gets / 2);

      InputStream in = socket.getInputStream();
      for (int i = 0; i < gets; i++) {
        assertThat(in.readNBytes(reply.length())).hasSize(reply.length());
      }
      assertThat(new String(in.readAllBytes(), US_ASCII)).isEqualTo("+OK\r\n");
      sent.join();
    }
  }

  @Test
  void aClientMayWriteAllItsCommandsBeforeItReadsTheFirstReply() throws IOException {
    int gets = 20_000;
    String value = "x".repeat(1000);
    // The padding makes the pipeline larger than the socket buffers.
    String get = "GET kilobyte" + " ".repeat(1000) + "\r\n";
    try (Socket socket = connect()) {
      socket.setSoTimeout(30_000);
      OutputStream out = socket.getOutputStream();
      out.write(
          ("SET kilobyte " + value + "\r\n" + get.repeat(gets) + "QUIT\r\n").getBytes(US_ASCII));
      String replies = new String(socket.getInputStream().readAllBytes(), US_ASCII);
      assertThat(
              replies.equals("+OK\r\n" + ("$1000\r\n" + value + "\r\n").repeat(gets) + "+OK\r\n"))
          .isTrue();
    }
  }

  /** With a length of 0, ECHO lacks its argument, so every reply is an error. */
  @ParameterizedTest
  @ValueSource(ints = {10_000, 0})
  void aClientThatNeverReadsIsDisconnectedAtTheMemoryLimit(int length, TestCluster cluster)
      throws IOException {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger(RedisServer.class);
    log.start();
    logger.addAppender(log);
    try (RedisServer small = RedisPort.portWithMemory(cluster.client(), 9 << 20);
        Socket other = new Socket(small.address().getAddress(), small.address().getPort());
        Socket socket = new Socket(small.address().getAddress(), small.address().getPort())) {
      byte[] commands = ("ECHO " + "x".repeat(length) + "\r\n").repeat(100).getBytes(US_ASCII);
      assertThatThrownBy(
              () -> {
                while (true) {
                  socket.getOutputStream().write(commands);
                }
              })
          .isInstanceOf(IOException.class);
      other.getOutputStream().write("PING\r\nQUIT\r\n".getBytes(US_ASCII));
      assertThat(other.getInputStream().readAllBytes()).asString().isEqualTo("+PONG\r\n+OK\r\n");
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list)
        .singleElement()
        .satisfies(event -> assertThat(event.getFormattedMessage()).contains("9437184 bytes"));
  }

  @Test
  void aPipelineOfLargeValuesMayExceedTheStoresInFlightLimit() throws IOException {
    int length = 1_000_000;
    int sets = 150;
    byte[] set =
        ("*3\r\n$3\r\nSET\r\n$4\r\nwide\r\n$" + length + "\r\n" + "x".repeat(length) + "\r\n")
            .getBytes(US_ASCII);
    try (Socket socket = connect()) {
      socket.setSoTimeout(30_000);
      for (int i = 0; i < sets; i++) {
        socket.getOutputStream().write(set);
      }
      socket.getOutputStream().write("QUIT\r\n".getBytes(US_ASCII));
      assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
          .isEqualTo("+OK\r\n".repeat(sets + 1));
    }
  }

  @Test
  void commandsQueuedInOpenTransactionsCountTowardTheMemoryLimit(TestCluster cluster)
      throws IOException {
    String transaction = "MULTI\r\nSET a " + "x".repeat(60_000) + "\r\n";
    List<Socket> sockets = new ArrayList<>();
    try (RedisServer small = RedisPort.portWithMemory(cluster.client(), 1 << 20)) {
      for (int i = 0; i < 30; i++) {
        Socket socket = new Socket(small.address().getAddress(), small.address().getPort());
        sockets.add(socket);
        socket.getOutputStream().write(transaction.getBytes(US_ASCII));
      }
      await().until(() -> small.commands() == 60);
      await().until(() -> small.connections() < 18);
      assertThat(small.connections()).isGreaterThan(10);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void aRejectedWriteDoesNotForceOtherWritesToItsKeyIntoSeparateCommits(TestCluster cluster)
      throws Exception {
    AtomicInteger commits = new AtomicInteger();
    CallListener counter =
        (kind, end, nanos) -> commits.addAndGet(kind == CallListener.Kind.TRANSACTION ? 1 : 0);
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    int clients = 200;
    List<Socket> sockets = new ArrayList<>();
    try (RedisServer port =
        RedisServer.start(cluster.client().callListener(counter), anyPort, false)) {
      for (int i = 0; i < clients; i++) {
        sockets.add(new Socket(port.address().getAddress(), port.address().getPort()));
      }
      for (int i = 0; i < clients; i++) {
        int offset = i == clients / 2 ? 1 << 20 : i;
        String command = "SETRANGE busy " + offset + " x\r\nQUIT\r\n";
        sockets.get(i).getOutputStream().write(command.getBytes(US_ASCII));
      }
      int refused = 0;
      for (Socket socket : sockets) {
        String reply = new String(socket.getInputStream().readAllBytes(), US_ASCII);
        refused += reply.startsWith("-ERR") ? 1 : 0;
        assertThat(reply).endsWith("+OK\r\n");
      }
      assertThat(refused).isEqualTo(1);
      assertThat(commits.get()).isLessThan(clients);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void aConnectionAboveTheLimitReceivesAnError() throws IOException {
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < RedisServer.MAX_CONNECTIONS; i++) {
        sockets.add(connect());
      }
      await().until(() -> server.connections() == RedisServer.MAX_CONNECTIONS);
      assertThat(replies("")).isEqualTo("-ERR max number of clients reached\r\n");
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
    await().until(() -> server.connections() == 0);
  }
}
