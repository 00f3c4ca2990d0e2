package io.ratiskv.cli.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.service.monitor.Answer;
import io.ratiskv.service.monitor.HttpCall;
import io.ratiskv.service.security.Action;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A request for the data. What it says is checked when it is asked for. */
final class DataRequest {
  static final String PATH = "/kv/";
  static final String READS = "GET, HEAD";

  private static final Pattern ETAG =
      Pattern.compile("\\G[ \\t,]*(\\*|(?:W/)?\"[^\"]*\")[ \\t]*(?=,|$)");

  final HttpCall call;

  /** Empty for a request about several keys. */
  final byte[] key;

  final byte[] body;
  private final Map<String, byte[]> parameters = new HashMap<>();

  /**
   * Reads a request.
   *
   * @throws HttpError if its address is wrong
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

  /** Each character stands for a byte. */
  private static byte[] decode(String text) {
    try {
      return URLDecoder.decode(text, ISO_8859_1).getBytes(ISO_8859_1);
    } catch (IllegalArgumentException e) {
      throw new HttpError(400, "% in a URL must be followed by two hexadecimal digits");
    }
  }

  /** For an address: the bytes with everything encoded that could mean something else. */
  static String encode(byte[] bytes) {
    return URLEncoder.encode(new String(bytes, ISO_8859_1), ISO_8859_1).replace("%2F", "/");
  }

  boolean isRead() {
    return List.of("GET", "HEAD").contains(call.method());
  }

  /**
   * Checks the rights of the caller.
   *
   * @param prefix a key, or the beginning of several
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

  /** With the methods that the caller may use for this key. */
  Answer withMethods(Answer answer) {
    boolean writes = key.length > 0 && call.may(Action.WRITE, key);
    return answer.with("Allow", writes ? READS + ", PUT, POST, DELETE" : READS);
  }

  /** Checks that there are no other parameters than these. */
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

  /** Empty if it isn't there. */
  byte[] bytes(String parameter) {
    return parameters.getOrDefault(parameter, new byte[0]);
  }

  /** A whole number that has to be there. */
  long number(String parameter, long least, long most) {
    try {
      long number = Long.parseLong(new String(bytes(parameter), UTF_8));
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Refused below.
    }
    throw new HttpError(400, parameter + " must be an integer from " + least + " to " + most);
  }

  /**
   * What If-Match or If-None-Match names: ETags in quotes, or {@code *} for whatever the key has. A
   * weak one, {@code W/"17"}, comes from a proxy that has changed the form of the answer; it is
   * good for reading, not for writing. Empty if there is no such header.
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
