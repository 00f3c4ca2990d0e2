package io.ratiskv.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.Locale;
import org.apache.ratis.thirdparty.com.google.common.hash.Hashing;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.DefaultHttpHeaders;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpHeaders;

/** An HTTP response. Not thread-safe. */
public final class Answer {
  /** The media type of server-sent events. */
  public static final String EVENTS = "text/event-stream";

  private static final String POLICY = "Content-Security-Policy";

  /** The default content security policy, which forbids a browser to load or run anything. */
  private static final String NOTHING =
      "default-src 'none'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";

  private final int status;
  private final byte[] body;
  private final HttpHeaders headers = new DefaultHttpHeaders();

  /**
   * Creates a response.
   *
   * @param type the media type of the body
   * @param body the body, which is not copied
   */
  public Answer(int status, String type, byte[] body) {
    this.status = status;
    this.body = body;
    if (status != 304) {
      with("Content-Type", type);
    }
    with("Cache-Control", "no-store");
    with("X-Content-Type-Options", "nosniff");
    with(POLICY, NOTHING);
    if (status == 429 || status == 503) {
      with("Retry-After", "1");
    }
  }

  /** Creates a plain-text response of one line. */
  public static Answer text(int status, String line) {
    return new Answer(status, "text/plain; charset=utf-8", (line + "\n").getBytes(UTF_8));
  }

  public static Answer json(String body) {
    return new Answer(200, "application/json", (body + "\n").getBytes(UTF_8));
  }

  /**
   * Creates an HTML response. Its content security policy allows the page's one inline style and
   * one inline script, and requests to this server only.
   */
  public static Answer html(String page) {
    return new Answer(200, "text/html; charset=utf-8", page.getBytes(UTF_8))
        .with(
            POLICY,
            NOTHING
                + "; connect-src 'self'; img-src data:; style-src "
                + hash(page, "style")
                + "; script-src "
                + hash(page, "script"));
  }

  private static String hash(String page, String element) {
    int begin = page.indexOf("<" + element + ">") + element.length() + 2;
    String text = page.substring(begin, page.indexOf("</" + element + ">"));
    byte[] hash = Hashing.sha256().hashString(text, UTF_8).asBytes();
    return "'sha256-" + Base64.getEncoder().encodeToString(hash) + "'";
  }

  /** Sets a header. */
  public Answer with(String header, String value) {
    // Scripts may match header names case-sensitively, so keep the spelling "Etag", "Content-type".
    headers.set(header.charAt(0) + header.substring(1).toLowerCase(Locale.ROOT), value);
    return this;
  }

  public int status() {
    return status;
  }

  public byte[] body() {
    return body;
  }

  public HttpHeaders headers() {
    return headers;
  }
}
