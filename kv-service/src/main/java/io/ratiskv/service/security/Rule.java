package io.ratiskv.service.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Permits one action on the keys with a prefix.
 *
 * @param grantee a principal, or a role with the name {@link #ANY_NAME}
 * @param head the prefix, or its part before the caller's name
 * @param tail the prefix's part after the caller's name; null if the prefix has no name
 */
record Rule(Principal grantee, Action action, ByteString head, @Nullable ByteString tail) {
  static final String ANY_NAME = "*";

  private static final String NAME = "{name}";
  private static final String OPEN_ENDED = "open-ended";
  private static final Pattern UNENCODED_WORD_END =
      Pattern.compile("[\\p{L}\\p{M}\\p{N}](?<!%\\p{XDigit}{2})$");

  /**
   * Parses a line of a rules file into one rule for each of its actions.
   *
   * @throws IllegalArgumentException if the line is invalid
   */
  static List<Rule> parse(String line) {
    String[] words = line.split("\\s+", -1);
    boolean isOpenEnded = words.length == 4 && words[3].equals(OPEN_ENDED);
    if (words.length != 3 && !isOpenEnded) {
      throw new IllegalArgumentException(
          "a rule must have three fields: ROLE/NAME, the allowed actions, and a key prefix or *"
              + " for all keys. Only the word open-ended may follow; encode a space as %20 and a"
              + " leading * as %2A");
    }
    Principal grantee = grantee(words[0]);
    String prefix = words[2].equals("*") ? "" : words[2];
    int name = prefix.indexOf(NAME);
    ByteString head = decode(name < 0 ? prefix : prefix.substring(0, name));
    ByteString tail = name < 0 ? null : tail(prefix, name + NAME.length());
    if (!isOpenEnded && UNENCODED_WORD_END.matcher(prefix).find()) {
      throw new IllegalArgumentException(
          "the prefix %1$s ends in a letter or a digit, so it also grants longer names such as %1$s-2. End it with a separator such as / or #, or add the word %2$s after it"
              .formatted(prefix, OPEN_ENDED));
    }
    List<Rule> rules = new ArrayList<>();
    for (String action : words[1].split(",", -1)) {
      rules.add(new Rule(grantee, action(action, grantee.role()), head, tail));
    }
    return rules;
  }

  private static Principal grantee(String text) {
    int slash = text.indexOf('/');
    Role role =
        Role.parse(text.substring(0, Math.max(slash, 0)))
            .filter(found -> found == Role.CLIENT || found == Role.READ_ONLY)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "'" + text + "' is neither client/NAME nor read-only/NAME"));
    String name = text.substring(slash + 1);
    if (!name.equals(ANY_NAME) && !Principal.isName(name)) {
      throw new IllegalArgumentException("'" + name + "' is neither a name nor *");
    }
    return new Principal(role, name);
  }

  private static Action action(String word, Role role) {
    if (role == Role.READ_ONLY && word.equals("write")) {
      throw new IllegalArgumentException("the read-only role cannot be granted write access");
    }
    return switch (word) {
      case "read" -> Action.READ;
      case "write" -> Action.WRITE;
      default -> throw new IllegalArgumentException("'" + word + "' is neither read nor write");
    };
  }

  private static ByteString tail(String prefix, int start) {
    if (prefix.indexOf(NAME, start) >= 0) {
      throw new IllegalArgumentException(
          "the prefix " + prefix + " must not have " + NAME + " more than once");
    }
    ByteString tail = decode(prefix.substring(start));
    if (tail.isEmpty() || isInNames(tail.byteAt(0))) {
      throw new IllegalArgumentException(
          "in the prefix %s, %s must be followed by a character that no name contains, such as / or #. Otherwise one principal's prefix can include another's"
              .formatted(prefix, NAME));
    }
    return tail;
  }

  /** Returns whether a principal's name can contain this byte. */
  static boolean isInNames(byte value) {
    return Principal.isName(String.valueOf((char) value));
  }

  private static ByteString decode(String text) {
    // Use one character per byte, and escape '+', which URLDecoder would turn into a space.
    String encoded = new String(text.getBytes(UTF_8), ISO_8859_1).replace("+", "%2B");
    try {
      return ByteString.copyFrom(URLDecoder.decode(encoded, ISO_8859_1).getBytes(ISO_8859_1));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("% must be followed by two hexadecimal digits", e);
    }
  }

  /** Returns whether this rule grants each name of its role a different prefix. */
  boolean variesByCaller() {
    return tail != null && grantee.name().equals(ANY_NAME);
  }

  /**
   * Returns the only principal to which this rule grants keys with a prefix; null if there is none,
   * or if the prefix spans many names. Requires {@link #variesByCaller}.
   */
  @Nullable Principal claimantOf(ByteString other) {
    if (!other.startsWith(head)) {
      return null;
    }
    int end = head.size();
    while (end < other.size() && isInNames(other.byteAt(end))) {
      end++;
    }
    Principal caller =
        new Principal(grantee.role(), other.substring(head.size(), end).toStringUtf8());
    ByteString own = prefix(caller);
    boolean overlaps = other.startsWith(own) || (end < other.size() && own.startsWith(other));
    return overlaps && Principal.isName(caller.name()) ? caller : null;
  }

  /** Returns the prefix that this rule grants to a caller. */
  ByteString prefix(Principal caller) {
    return tail == null ? head : head.concat(ByteString.copyFromUtf8(caller.name())).concat(tail);
  }
}
