package io.ratiskv.service.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.protocol.TypedText;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Defines which clients may read and write which keys. A rules file has one rule per line:
 *
 * <pre>
 * # principal      actions      key prefix
 * client/billing   read,write   billing/
 * client/*         read         public/
 * read-only/*      read         *
 * </pre>
 *
 * <p>Everything else is denied. {@code *} alone in the third column means all keys. Prefixes are
 * percent-encoded: {@code %20} is a space, and whitespace and invisible characters must be encoded.
 * The last line must end with a newline, so that a truncated file is detected. The role {@code
 * read-only} cannot be granted write access.
 */
public final class AccessRules {
  /** The default rules: clients may read and write all keys; read-only clients may read them. */
  public static final AccessRules OPEN =
      new AccessRules(
          List.of(
              new Rule(Role.CLIENT, "*", EnumSet.allOf(Action.class), ByteString.EMPTY),
              new Rule(Role.READ_ONLY, "*", EnumSet.of(Action.READ), ByteString.EMPTY)));

  private static final int MAX_RULES = 10_000;

  private final List<Rule> rules;

  private record Rule(Role role, String name, Set<Action> actions, ByteString prefix) {
    boolean concerns(Principal principal, Action action) {
      return role == principal.role()
          && actions.contains(action)
          && (name.equals("*") || name.equals(principal.name()));
    }

    boolean covers(ByteString from, ByteString end) {
      return from.startsWith(prefix) && !isBeyond(end);
    }

    /** Returns whether a range that ends at {@code end} extends past the keys with the prefix. */
    private boolean isBeyond(ByteString end) {
      int last = prefix.size() - 1;
      while (last >= 0 && prefix.byteAt(last) == (byte) 0xff) {
        last--;
      }
      if (last < 0) {
        return false;
      }
      // The first key above all keys with the prefix.
      byte[] next = prefix.substring(0, last + 1).toByteArray();
      next[last]++;
      return end.isEmpty() || Arrays.compareUnsigned(end.toByteArray(), next) > 0;
    }
  }

  private AccessRules(List<Rule> rules) {
    this.rules = List.copyOf(rules);
  }

  /** Reads the rules from a file. An exception names the file and the invalid line. */
  static AccessRules read(Path file) throws IOException {
    String text;
    try {
      text = TextFile.read(file);
    } catch (IOException e) {
      throw new IOException("access rules: " + e.getMessage(), e);
    }
    try {
      if (!text.isEmpty() && !text.endsWith("\n")) {
        // A truncated prefix would match more keys than the full prefix.
        throw new IllegalArgumentException(
            "the last line does not end with a newline, so the file may be truncated");
      }
      return parse(text.lines().toList());
    } catch (IllegalArgumentException e) {
      throw new IOException(file + ", " + e.getMessage(), e);
    }
  }

  /** Parses rules. An {@link IllegalArgumentException} names the invalid line. */
  public static AccessRules parse(List<String> lines) {
    List<Rule> rules = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = TypedText.strip(lines.get(i));
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      if (rules.size() == MAX_RULES) {
        throw new IllegalArgumentException("more than " + MAX_RULES + " rules");
      }
      try {
        rules.add(rule(TypedText.check(line).split("\\s+", -1)));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("line " + (i + 1) + ": " + e.getMessage(), e);
      }
    }
    return new AccessRules(rules);
  }

  private static Rule rule(String... words) {
    if (words.length != 3) {
      throw new IllegalArgumentException(
          "a rule must have three fields: ROLE/NAME, the allowed actions, and a key prefix or *"
              + " for all keys; encode a space as %20 and a leading * as %2A");
    }
    int slash = words[0].indexOf('/');
    Role role =
        Role.parse(words[0].substring(0, Math.max(slash, 0)))
            .filter(found -> found == Role.CLIENT || found == Role.READ_ONLY)
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "'" + words[0] + "' is neither client/NAME nor read-only/NAME"));
    String name = words[0].substring(slash + 1);
    if (!name.equals("*") && !Principal.isName(name)) {
      throw new IllegalArgumentException("'" + name + "' is neither a name nor *");
    }
    Set<Action> actions = actions(words[1]);
    if (role == Role.READ_ONLY && actions.contains(Action.WRITE)) {
      throw new IllegalArgumentException("the read-only role cannot be granted write access");
    }
    return new Rule(
        role, name, actions, words[2].equals("*") ? ByteString.EMPTY : prefix(words[2]));
  }

  private static Set<Action> actions(String text) {
    Set<Action> actions = EnumSet.noneOf(Action.class);
    for (String word : text.split(",", -1)) {
      actions.add(
          switch (word) {
            case "read" -> Action.READ;
            case "write" -> Action.WRITE;
            default ->
                throw new IllegalArgumentException("'" + word + "' is neither read nor write");
          });
    }
    return actions;
  }

  private static ByteString prefix(String text) {
    // Use one character per byte, and escape '+', which URLDecoder would turn into a space.
    String encoded = new String(text.getBytes(UTF_8), ISO_8859_1).replace("+", "%2B");
    try {
      return ByteString.copyFrom(URLDecoder.decode(encoded, ISO_8859_1).getBytes(ISO_8859_1));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("% must be followed by two hexadecimal digits", e);
    }
  }

  private boolean isAllowed(Principal principal, Action action, Predicate<Rule> covers) {
    if (principal.role().isUnlimited()) {
      return true;
    }
    for (Rule rule : rules) {
      if (rule.concerns(principal, action) && covers.test(rule)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the action is allowed for at least one key. */
  public boolean allowsAny(Principal principal, Action action) {
    return isAllowed(principal, action, rule -> true);
  }

  /** Returns whether the action is allowed for every key. */
  public boolean allowsAll(Principal principal, Action action) {
    return isAllowed(principal, action, rule -> rule.prefix().isEmpty());
  }

  /** Returns whether the action is allowed for this key. */
  public boolean allows(Principal principal, Action action, ByteString key) {
    return isAllowed(principal, action, rule -> key.startsWith(rule.prefix()));
  }

  /**
   * Returns whether the action is allowed for every key of a range. One rule must cover the whole
   * range; rules that cover parts of it are not combined.
   *
   * @param from the start key, inclusive; empty for no lower bound
   * @param end the end key, exclusive; empty for no upper bound
   */
  public boolean allowsRange(Principal principal, Action action, ByteString from, ByteString end) {
    return isAllowed(principal, action, rule -> rule.covers(from, end));
  }
}
