package io.ratiskv.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ratiskv.server.monitor.Json;
import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One tab of a headless Chromium, 1280 px wide, controlled through its DevTools protocol. */
final class Browser implements AutoCloseable, WebSocket.Listener {
  private static final List<Path> PROGRAMS =
      List.of(Path.of("/usr/bin/chromium"), Path.of("/usr/bin/chromium-browser"));
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Process process;
  private final WebSocket socket;
  private final String session;
  private final StringBuilder received = new StringBuilder();
  private volatile CompletableFuture<String> reply = new CompletableFuture<>();

  /** Starts Chromium, or skips the test if there is none. */
  Browser(Path profile) throws IOException {
    Optional<Path> program = PROGRAMS.stream().filter(Files::isExecutable).findFirst();
    assumeTrue(
        program.isPresent() || "true".equals(System.getenv("CI")),
        "skipped: no Chromium in " + PROGRAMS);
    process =
        new ProcessBuilder(
                program.orElseThrow().toString(),
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-quic",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--no-proxy-server",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--window-size=1280,1000",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile,
                "about:blank")
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      List<String> address =
          await()
              .atMost(TIMEOUT)
              .ignoreExceptions()
              .until(
                  () -> Files.readAllLines(profile.resolve("DevToolsActivePort")),
                  lines -> lines.size() == 2);
      URI uri = URI.create("ws://127.0.0.1:" + address.get(0) + address.get(1));
      socket =
          HttpClient.newHttpClient()
              .newWebSocketBuilder()
              .connectTimeout(TIMEOUT)
              .buildAsync(uri, this)
              .join();
      String tab =
          call("", "Target.createTarget", new Json().put("url", "about:blank"), "targetId");
      session =
          call(
              "",
              "Target.attachToTarget",
              new Json().put("targetId", tab).put("flatten", true),
              "sessionId");
    } catch (RuntimeException | AssertionError e) {
      close();
      throw e;
    }
  }

  /** Loads the page at a local port. */
  void open(int port) {
    String url = "http://127.0.0.1:" + port + "/";
    // The previous page might ask whether to discard its changes.
    evaluate("onbeforeunload = null");
    call(session, "Page.navigate", new Json().put("url", url), "frameId");
    awaitValue("location.href + document.readyState", url + "complete");
  }

  /** Returns the value of a JavaScript expression as text. */
  String evaluate(String expression) {
    // Percent-encoded, the value needs no JSON parser.
    Json encoded = new Json().put("expression", "encodeURIComponent((" + expression + "))");
    return URLDecoder.decode(call(session, "Runtime.evaluate", encoded, "value"), UTF_8);
  }

  /** Sets the size of the screen in CSS pixels; 0 restores the window's size. */
  void resize(int width, int height) {
    Json size = new Json().put("width", width).put("height", height);
    send(
        session,
        "Emulation.setDeviceMetricsOverride",
        size.put("deviceScaleFactor", 1).put("mobile", false));
  }

  /** Scrolls to the element that a JavaScript expression returns, and clicks it with the mouse. */
  void click(String element, int times) {
    click(element, times, () -> {});
  }

  /** Like {@link #click(String, int)}, and runs a task between the clicks. The pointer stays. */
  void click(String element, int times, Runnable between) {
    evaluate(element + ".scrollIntoView({ block: 'nearest' })");
    String box = element + ".getBoundingClientRect()";
    double x = Double.parseDouble(evaluate(box + ".x + 5"));
    double y = Double.parseDouble(evaluate(box + ".y + 5"));
    for (int count = 1; count <= times; count++) {
      if (count > 1) {
        between.run();
      }
      for (String type : List.of("mousePressed", "mouseReleased")) {
        Json event = new Json().put("type", type).put("button", "left").put("clickCount", count);
        send(session, "Input.dispatchMouseEvent", event.put("x", x).put("y", y));
      }
    }
  }

  /** Types at the end of the field with this id. */
  void type(String id, String text) {
    evaluate(
        "(field => { field.focus(); field.selectionStart = field.value.length; })"
            + "(document.getElementById('%s'))".formatted(id));
    send(session, "Input.insertText", new Json().put("text", text));
  }

  /** Presses Enter in the element that has the focus. */
  void pressEnter() {
    for (String type : List.of("keyDown", "keyUp")) {
      Json event = new Json().put("type", type).put("key", "Enter").put("text", "\r");
      send(session, "Input.dispatchKeyEvent", event.put("windowsVirtualKeyCode", 13));
    }
  }

  /** Waits until the value of a JavaScript expression contains a text. */
  void awaitValue(String expression, String part) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(evaluate(expression)).as(expression).contains(part));
  }

  String text(String id) {
    return evaluate(textOf(id));
  }

  void awaitText(String id, String part) {
    awaitValue(textOf(id), part);
  }

  private static String textOf(String id) {
    return "document.getElementById('" + id + "').textContent";
  }

  /** Calls a method like {@link #send}, and returns one field of its reply. */
  private String call(String of, String method, Json parameters, String field) {
    String json = send(of, method, parameters);
    Matcher value = Pattern.compile('"' + field + "\":\"([^\"]*)\"").matcher(json);
    assertThat(value.find()).as("%s", json).isTrue();
    return value.group(1);
  }

  /** Calls a method of a session, or of the browser if that is empty, and returns the reply. */
  private synchronized String send(String of, String method, Json parameters) {
    reply = new CompletableFuture<>();
    Json request = new Json().put("id", 1).put("method", method).put("params", parameters);
    socket
        .sendText((of.isEmpty() ? request : request.put("sessionId", of)).toString(), true)
        .join();
    String json = reply.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    assertThat(json).doesNotContain("exceptionDetails", "\"error\":");
    return json;
  }

  @Override
  public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean isLast) {
    received.append(part);
    if (isLast) {
      if (received.indexOf("{\"id\":") == 0) {
        reply.complete(received.toString());
      }
      received.setLength(0);
    }
    return WebSocket.Listener.super.onText(from, part, isLast);
  }

  @Override
  public void close() {
    List<ProcessHandle> children = process.descendants().toList();
    process.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
    process.onExit().join();
  }
}
