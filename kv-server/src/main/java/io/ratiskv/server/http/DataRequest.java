package io.ratiskv.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.service.security.Action;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A request to the data API. Parameters and headers are validated when they are accessed. */
final class DataRequest {
  static final String PATH = "/kv/";
  static final String READS = "GET, HEAD";

  private static final Pattern ETAG =
      Pattern.compile("\\G[ \\t,]*(\\*|(?:W/)?\"[^\"]*\")[ \\t]*(?=,|$)");

  final HttpCall call;

  /** The key in the path; empty for a listing or a watch. */
  final byte[] key;

  final byte[] body;
  private final Map<String, byte[]> parameters = new HashMap<>();

  /**
   * Parses the path and query of a request.
   *
   * @throws HttpError if the URL is malformed
   */
  DataRequest(HttpCall call) {
    this.call = call;
    body = call.body();
    key = decode(call.path().substring(PATH.length()).replace("+", "%2B"));
    String query = call.target().substring(call.path().length());
    for (String part : query.isEmpty() ? new String[0] : query.substring(1).split("&", -1)) {
      int equals = part.indexOf('=');
      String name = equals < 0 ? part : part.substring(0, equals);
      byte[] value = decode(equals < 0 ? "" : part.substring(equals + 1));
      if (!part.isEmpty() && parameters.put(name, value) != null) {
        throw new HttpError(
            400, "a query parameter appears twice in the URL; give each one only once");
      }
    }
  }

  /** Percent-decodes text in which each character represents one byte. */
  private static byte[] decode(String text) {
    try {
      return URLDecoder.decode(text, ISO_8859_1).getBytes(ISO_8859_1);
    } catch (IllegalArgumentException e) {
      throw new HttpError(400, "% in a URL must be followed by two hexadecimal digits");
    }
  }

  /** Percent-encodes bytes for a query string, leaving slashes readable. */
  static String encode(byte[] bytes) {
    return URLEncoder.encode(new String(bytes, ISO_8859_1), ISO_8859_1).replace("%2F", "/");
  }

  boolean isRead() {
    return List.of("GET", "HEAD").contains(call.method());
  }

  /**
   * Throws a 403 error unless the caller is permitted to perform the action.
   *
   * @param prefix a key or a key prefix
   */
  void require(Action action, byte[] prefix) {
    if (!call.may(action, prefix)) {
      throw new HttpError(
          403,
          call.caller()
              + " is not permitted to "
              + (action == Action.READ ? "read" : "write")
              + " this key or prefix");
    }
  }

  /** Adds an Allow header with the methods that the caller may use on this key. */
  Answer withMethods(Answer answer) {
    boolean writes = key.length > 0 && call.may(Action.WRITE, key);
    return answer.with("Allow", writes ? READS + ", PUT, POST, DELETE" : READS);
  }

  /** Throws a 400 error if the request has any query parameter other than these. */
  void allow(String... names) {
    if (!List.of(names).containsAll(parameters.keySet())) {
      throw new HttpError(
          400,
          "unknown query parameter for "
              + call.method()
              + " on this path; allowed: "
              + (names.length == 0 ? "none" : String.join(", ", names)));
    }
  }

  boolean has(String parameter) {
    return parameters.containsKey(parameter);
  }

  /** Returns the value of a query parameter; empty if it is absent. */
  byte[] bytes(String parameter) {
    return parameters.getOrDefault(parameter, new byte[0]);
  }

  /** Returns a required integer parameter, or throws a 400 error if it is invalid. */
  long number(String parameter, long min, long max) {
    try {
      long number = Long.parseLong(new String(bytes(parameter), UTF_8));
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Rejected below.
    }
    throw new HttpError(400, parameter + " must be an integer from " + min + " to " + max);
  }

  /**
   * Parses an If-Match or If-None-Match header into quoted ETags, or {@code *} for any version.
   * Returns an empty list if the header is absent. A weak ETag, such as {@code W/"17"}, comes from
   * a proxy that re-encoded the response; it never satisfies If-Match.
   */
  List<String> etags(String header) {
    List<String> etags = new ArrayList<>();
    String text = call.header(header);
    if (text != null) {
      Matcher next = ETAG.matcher(text);
      int end = 0;
      for (; next.find(); end = next.end()) {
        etags.add(next.group(1));
      }
      if (end == 0 || !text.substring(end).matches("[ \\t,]*")) {
        throw new HttpError(400, header + " must be * or a list of ETags, such as \"17\"");
      }
    }
    return etags;
  }
}
