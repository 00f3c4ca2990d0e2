package io.ratiskv.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Security;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HttpServerTest {
  /** For the tests that wait for it. A pause of the machine, two seconds, is shorter. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(3);

  private static final String LARGE_UPLOAD =
      " HTTP/1.1\r\nHost: here\r\nConnection: close\r\nContent-Length: 100000\r\n\r\n";

  private final CountDownLatch held = new CountDownLatch(1);
  private final CountDownLatch streamEnded = new CountDownLatch(1);
  private Security security;
  private HttpServer server;

  @BeforeEach
  void open() throws IOException {
    security = Security.open(SecurityConfig.NONE);
    open(InetAddress.getLoopbackAddress());
  }

  private void open(InetAddress address) throws IOException {
    open(address, Duration.ofMinutes(5));
  }

  private void shortenIdleTimeout() throws IOException {
    server.close();
    open(InetAddress.getLoopbackAddress(), IDLE_TIMEOUT);
  }

  private void open(InetAddress address, Duration idleTimeout) throws IOException {
    server = new HttpServer(new InetSocketAddress(address, 0), security, List.of(), idleTimeout);
    server.serve(this::data);
  }

  private void data(HttpCall call) {
    switch (call.path()) {
      case "/kv/bad" -> throw new IllegalStateException("a secret");
      case "/kv/broken" -> throw new LinkageError("expected by the test");
      case "/kv/slow" -> {
        awaitRelease();
        call.answer(Answer.text(200, "at last"));
      }
      case "/kv/follows" ->
          call.answer(Answer.text(200, "follows: " + call.followsPendingWrites()));
      case "/kv/large" -> call.answer(Answer.text(200, "x".repeat(16 << 20)));
      case "/kv/endless" -> {
        call.begin(new Answer(200, Answer.EVENTS, new byte[0]), () -> {});
        byte[] part = new byte[1 << 20];
        while (call.send(part)) {
          // Keep sending until the connection is closed.
        }
        streamEnded.countDown();
      }
      default ->
          call.answer(
              Answer.text(200, call.target().length() + " " + call.body().length + " bytes"));
    }
  }

  private void awaitRelease() {
    try {
      held.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private long freeUploadBytes() {
    return MemoryShare.HTTP_UPLOADS.bytes() - server.uploads.granted.used();
  }

  private void leaveUploadBytes(long bytes) {
    assertThat(server.uploads.granted.tryAcquire(Principal.NOBODY, freeUploadBytes() - bytes))
        .isTrue();
  }

  @AfterEach
  void close() {
    held.countDown();
    server.close();
    security.close();
  }

  @Test
  void aLargeResponseIsRejectedWhileUnreadResponsesTakeAllTheirMemory() throws IOException {
    server.unsentAllowance.set(1);
    try (Socket slow = connect()) {
      write(slow, "GET /kv/large HTTP/1.1\r\nHost: here\r\n\r\n");
      assertThat(slow.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");

      assertThat(ask("GET /kv/large HTTP/1.1")).startsWith("HTTP/1.1 503 ");
      assertThat(ask("GET /kv/small HTTP/1.1")).startsWith("HTTP/1.1 200 ");
    }
    await().until(() -> server.unsentAllowance.get() == 1);
  }

  @Test
  void aLargeUploadWaitsWhileOtherUploadsTakeAllTheirMemory() throws IOException {
    leaveUploadBytes(1);
    server.uploads.unreservedBytes = 64 << 10;
    try (Socket other = connect()) {
      try (Socket slow = connect()) {
        write(slow, "PUT /kv/a" + LARGE_UPLOAD + "x".repeat(70_000));
        await().until(() -> freeUploadBytes() < 0);
        write(other, "PUT /kv/a" + LARGE_UPLOAD + "x".repeat(100_000));

        await().during(Duration.ofMillis(200)).until(() -> other.getInputStream().available() == 0);
        assertThat(ask("GET /kv/small HTTP/1.1")).startsWith("HTTP/1.1 200 ");
      }
      assertThat(read(other)).startsWith("HTTP/1.1 200 ").contains("100000 bytes");
    }
    await().until(() -> freeUploadBytes() == 1);
  }

  @Slow
  @Test
  void anUploadThatWaitsForMemoryIsNotIdle() throws IOException {
    shortenIdleTimeout();
    leaveUploadBytes(1);
    server.uploads.unreservedBytes = 64 << 10;
    try (Socket first = connect()) {
      // Its memory stays reserved until its handler responds.
      write(first, "PUT /kv/slow" + LARGE_UPLOAD + "x".repeat(100_000));
      await().until(() -> freeUploadBytes() < 0);
      try (Socket waiting = connect()) {
        write(waiting, "PUT /kv/a" + LARGE_UPLOAD + "x".repeat(100_000));
        await()
            .during(IDLE_TIMEOUT.plusSeconds(1))
            .until(() -> waiting.getInputStream().available() == 0);

        held.countDown();

        assertThat(read(waiting)).startsWith("HTTP/1.1 200 ").contains("100000 bytes");
      }
    }
  }

  @Test
  void abandonedUploadsThatWaitForMemoryBlockNoOtherRequest() throws IOException {
    leaveUploadBytes(1);
    server.uploads.unreservedBytes = 10;
    String start = "PUT /kv/a" + LARGE_UPLOAD + "x".repeat(100);
    try (Socket slow = connect()) {
      write(slow, start);
      await().until(() -> freeUploadBytes() < 0);
      for (int i = 0; i < 64; i++) {
        try (Socket abandoned = connect()) {
          write(abandoned, start);
          assertThat(ask("GET /kv/small HTTP/1.1")).startsWith("HTTP/1.1 200 ");
        }
      }
      try (Socket excess = connect()) {
        write(excess, start);
        assertThat(excess.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 503");
      }
    }
    await().until(() -> freeUploadBytes() == 1 && server.permits.used() == 0);
  }

  @Test
  void aShortChunkedUploadDoesNotWaitForTheMemoryOfTheLargestValue() throws IOException {
    leaveUploadBytes(0);
    server.uploads.unreservedBytes = new UploadMemory((256 << 20) / 16, 64).unreservedBytes;
    try (Socket socket = connect()) {
      write(socket, "PUT /kv/a HTTP/1.1\r\nHost: here\r\nConnection: close\r\n");
      write(socket, "Transfer-Encoding: chunked\r\n\r\n");
      write(socket, ("1000\r\n" + "x".repeat(4096) + "\r\n").repeat(50) + "0\r\n\r\n");
      assertThat(read(socket)).startsWith("HTTP/1.1 200 ").contains("204800 bytes");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"PUT", "POST", "DELETE", "GET"})
  void requestsFollowAWriteFromTheEndOfItsInputUntilItsResponse(String method) throws IOException {
    String probe = "GET /kv/follows HTTP/1.1";
    try (Socket caller = connect()) {
      write(caller, (method + " /kv/slow HTTP/1.1\r\nHost: here\r\n\r\n").repeat(2));
      await().until(() -> server.permits.used() > 0);
      assertThat(ask(probe)).contains("follows: false");

      caller.shutdownOutput();
      assertThat(ask(probe)).contains("follows: " + !method.equals("GET"));

      held.countDown();
      assertThat(read(caller)).containsSubsequence("at last", "at last");
      assertThat(ask(probe)).contains("follows: false");
    }
  }

  @Test
  void unknownPathsAreNotFound() throws IOException {
    assertThat(ask("GET /livez HTTP/1.1")).startsWith("HTTP/1.1 200 ").endsWith("alive\n");
    assertThat(ask("GET /livez?x=1 HTTP/1.1")).endsWith("alive\n");
    assertThat(ask("GET http://here/livez HTTP/1.1")).endsWith("alive\n");
    assertThat(ask("GET /other HTTP/1.1"))
        .startsWith("HTTP/1.1 404 ")
        .endsWith("not found; the pages are /, /cluster, /livez, /metrics, /readyz, /status\n");
    assertThat(ask("GET /livez/../../etc/passwd HTTP/1.1")).startsWith("HTTP/1.1 404 ");
  }

  @Test
  void aHeadResponseHasAContentLengthAndNoBody() throws IOException {
    assertThat(ask("HEAD /livez HTTP/1.1"))
        .startsWith("HTTP/1.1 200 ")
        .contains("Content-length: 6\r\n")
        .endsWith("\r\n\r\n");
  }

  @Test
  void anUnsupportedMethodOnAPageIsRejectedWithTheAllowedMethods() throws IOException {
    assertThat(ask("POST /livez HTTP/1.1"))
        .startsWith("HTTP/1.1 405 ")
        .contains("Allow: GET, HEAD\r\n");
  }

  @Test
  void theCauseOfAnInternalErrorIsNotShown() throws IOException {
    assertThat(ask("GET /kv/bad HTTP/1.1")).startsWith("HTTP/1.1 500 ").doesNotContain("secret");
  }

  /** A browser's EventSource does not reconnect after an error status. */
  @Test
  void anEventSourceGetsAnEmptyStreamInsteadOfA503SoThatItReconnects() throws IOException {
    assertThat(ask("GET /readyz HTTP/1.1"))
        .startsWith("HTTP/1.1 503 ")
        .endsWith("starting: reading data\n");
    assertThat(ask("GET /readyz HTTP/1.1\r\nAccept: text/event-stream"))
        .startsWith("HTTP/1.1 200 ")
        .contains("Content-type: text/event-stream\r\n");
  }

  @Slow
  @Test
  void malformedRequestsAreRejectedWithAnErrorStatus() throws IOException {
    assertThat(ask("\u0016\u0003\u0001 garbage")).startsWith("HTTP/1.1 400 ");
    assertThat(send("GET /livez HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400 ").contains("Host");
    assertThat(ask("GET /livez HTTP/1.1\r\nHost: there")).startsWith("HTTP/1.1 400 ");
    assertThat(ask("GET /" + "x".repeat(70_000) + " HTTP/1.1")).startsWith("HTTP/1.1 414 ");
    assertThat(ask("GET /livez HTTP/1.1\r\nX: " + "x".repeat(70_000))).startsWith("HTTP/1.1 431 ");
    assertThat(send("GET /livez HTTP/1.0\r\n\r\n")).as("an old probe").endsWith("alive\n");
  }

  @Test
  void aUrlMayContainUnencodedNonAsciiCharacters() throws IOException {
    for (String letters : List.of("é", "ß", "日本", "Ж", "😀", "{a|b}")) {
      int bytes = letters.getBytes(UTF_8).length;
      assertThat(ask("GET /kv/" + letters + " HTTP/1.1"))
          .endsWith("\n" + (4 + bytes) + " 0 bytes\n");
    }
  }

  @Test
  void pipelinedRequestsGetTheirResponsesInOrder() throws IOException {
    String put = "PUT /kv/1 HTTP/1.1\r\nHost: here\r\nContent-Length: 3\r\n\r\nabc";
    String get = "GET /livez HTTP/1.1\r\nHost: here\r\n\r\n";
    String answers =
        send(put + get + "GET /other HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n");
    assertThat(answers)
        .containsSubsequence("HTTP/1.1 200 OK", "5 3 bytes", "200 OK", "alive", "404 Not Found");
  }

  @Slow
  @Test
  void aSlowUploadSucceedsButAStalledUploadTimesOut() throws Exception {
    shortenIdleTimeout();
    try (Socket socket = connect()) {
      write(socket, "PUT /kv/1 HTTP/1.1\r\nHost: here\r\nContent-Length: 8\r\n\r\n");
      long begin = System.nanoTime();
      for (int i = 0; i < 8; i++) {
        // Send slowly, but stay within the idle timeout.
        Thread.sleep(IDLE_TIMEOUT.toMillis() / 6);
        write(socket, "x");
      }
      assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(IDLE_TIMEOUT);
      write(socket, "PUT /kv/1 HTTP/1.1\r\nHost: here\r\nContent-Length: 8\r\n\r\nx");
      assertThat(read(socket))
          .containsSubsequence("HTTP/1.1 200 OK", "5 8 bytes", "HTTP/1.1 408 ", "timed out");
    }
  }

  /** Its input keeps the connection from being idle, but its unread output blocks a thread. */
  @Slow
  @Test
  void aClientThatSendsButNeverReadsLosesItsStream() throws IOException {
    shortenIdleTimeout();
    try (Socket socket = connect()) {
      write(socket, "GET /kv/endless HTTP/1.1\r\nHost: here\r\n\r\n");
      await()
          .atMost(IDLE_TIMEOUT.multipliedBy(10))
          .ignoreExceptions()
          .until(() -> {
            boolean hasEnded = streamEnded.getCount() == 0;
            if (!hasEnded) {
              write(socket, "x");
            }
            return hasEnded;
          });
    }
  }

  @Test
  void anOversizedValueIsRejectedBeforeItIsSent() throws IOException {
    String put = "PUT /kv/1 HTTP/1.1\r\nHost: here\r\nExpect: 100-continue\r\nContent-Length: ";
    assertThat(send(put + "1048577\r\n\r\n"))
        .startsWith("HTTP/1.1 413 ")
        .contains("1048577 bytes, the limit is 1048576");
    assertThat(send(put + "1\r\nConnection: close\r\n\r\nx"))
        .startsWith("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK");
  }

  /** With DNS rebinding, a web site could point its name at this machine and read the responses. */
  @Test
  void aLoopbackPortRejectsUntrustedHostHeaders() throws IOException {
    List<String> own = List.of("localhost:7201", "127.0.0.1", "[::1]:7201", "kv1");
    for (String path : List.of("/status", "/other", "/kv/1")) {
      String request = "GET " + path + " HTTP/1.0\r\nHost: ";
      for (String host : own) {
        assertThat(send(request + host + "\r\n\r\n")).as(host).doesNotContain(" 403 ");
      }
      assertThat(send(request + "evil.example\r\n\r\n")).startsWith("HTTP/1.1 403 ");
    }
    for (String probe : List.of("/livez", "/readyz", "/metrics")) {
      assertThat(send("GET " + probe + " HTTP/1.0\r\nHost: proxy.example\r\n\r\n"))
          .doesNotContain(" 403 ");
    }
    server.close();
    open(new InetSocketAddress(0).getAddress());
    String page = "GET /livez HTTP/1.0\r\nHost: kv1.example.com:7201\r\n\r\n";
    assertThat(send(page)).as("a page at a port for all").endsWith("alive\n");
    assertThat(send(page.replace("/livez", "/kv/1"))).startsWith("HTTP/1.1 403 ");
  }

  @Slow
  @Test
  void dataRequestsOverTheLimitAreRejectedWhileProbesSucceed() throws IOException {
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < 64; i++) {
        sockets.add(connect());
        write(sockets.get(i), "GET /kv/slow HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n");
      }
      await().until(() -> server.permits.used() == 64);
      assertThat(ask("GET /kv/1 HTTP/1.1")).startsWith("HTTP/1.1 503 ").contains("Retry-after: 1");
      assertThat(ask("GET /livez HTTP/1.1")).endsWith("alive\n");
      held.countDown();
      for (Socket socket : sockets) {
        assertThat(read(socket)).endsWith("at last\n");
      }
      await().untilAsserted(() -> assertThat(ask("GET /kv/1 HTTP/1.1")).endsWith(" bytes\n"));
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void aRequestWhoseHandlerFailsReleasesItsPermit() throws IOException {
    assertThat(ask("GET /kv/bad HTTP/1.1")).startsWith("HTTP/1.1 500 ");
    assertThat(ask("GET /kv/broken HTTP/1.1")).startsWith("HTTP/1.1 500 ");
    // The handler's thread ends with the error, which may be after the response has arrived.
    await().dontCatchUncaughtExceptions().until(() -> server.permits.used() == 0);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "GET /li",
        "GET /livez HTTP/1.1\r\nHost: here\r\n\r\n",
        "POST /status HTTP/1.1\r\nHost: here\r\nContent-Length: 9\r\n\r\nstall"
      })
  void probesEvictIdleAndStalledConnectionsButNotADataRequest(String sent) throws IOException {
    List<Socket> sockets = new ArrayList<>();
    try (Socket busy = connect()) {
      write(busy, "GET /kv/slow HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n");
      await().until(() -> server.permits.used() > 0);
      for (int i = 0; i < 300; i++) {
        sockets.add(connect());
        write(sockets.get(i), sent);
      }
      assertThat(ask("GET /livez HTTP/1.1")).endsWith("alive\n");
      assertThat(ask("GET /readyz HTTP/1.1")).endsWith("starting: reading data\n");
      assertThat(ask("GET /metrics HTTP/1.1")).endsWith("starting: reading data\n");
      assertThat(isClosed(sockets.get(0))).as("the oldest connection was evicted").isTrue();
      held.countDown();
      assertThat(read(busy)).endsWith("at last\n");
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static boolean isClosed(Socket socket) throws IOException {
    try {
      read(socket);
      return true;
    } catch (SocketException reset) {
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    }
  }

  private String ask(String request) throws IOException {
    return send(request + "\r\nHost: here\r\nConnection: close\r\n\r\n");
  }

  private String send(String request) throws IOException {
    try (Socket socket = connect()) {
      write(socket, request);
      return read(socket);
    }
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    socket.setSoTimeout(20_000);
    return socket;
  }

  private static void write(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
  }

  private static String read(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), UTF_8);
  }
}
