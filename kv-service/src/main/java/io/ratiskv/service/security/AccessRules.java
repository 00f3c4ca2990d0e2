package io.ratiskv.service.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.ratiskv.protocol.TypedText;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.com.google.common.hash.Hashing;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Defines which clients may read and write which keys. A rules file has one rule per line:
 *
 * <pre>
 * # principal      actions      key prefix
 * client/billing   read,write   billing/
 * client/*         read,write   tenants/{name}/
 * client/reports   read         orders/eu       open-ended
 * read-only/*      read         *
 * </pre>
 *
 * <p>Everything else is denied. {@code *} alone in the third column means all keys, and {@code
 * {name}} stands for the caller's name. A prefix that ends in an unencoded letter or digit needs
 * the word {@code open-ended}. Prefixes are percent-encoded: {@code %20} is a space, and whitespace
 * and invisible characters must be encoded. The last line must end with a newline, so that a
 * truncated file is detected. The role {@code read-only} cannot be granted write access.
 *
 * <p>Immutable. The cost of a check does not depend on the rules of other principals.
 */
public final class AccessRules {
  private static final int MAX_RULES = 10_000;

  private static final List<String> OPEN_LINES =
      List.of("client/* read,write *", "read-only/* read *");

  /**
   * The rules of a server without a file: every role may use all keys, as far as the role allows.
   */
  public static final AccessRules OPEN = parse(OPEN_LINES);

  /** What an operator should do if a server lacks its rules file. */
  public static final String MISSING_FILE_ADVICE =
      "Give this server the file that the other servers of its cluster have, or had before a"
          + " restore. To let all clients use all keys, write a file with the lines "
          + OPEN_LINES.stream().collect(joining("' and '", "'", "'"));

  private record Subject(Role role, String name, Action action) {}

  private final Map<Subject, Grants> grants = new HashMap<>();
  private final long digest;

  private AccessRules(List<Rule> rules) {
    rules.stream()
        .collect(
            Collectors.groupingBy(
                rule -> new Subject(rule.grantee().role(), rule.grantee().name(), rule.action())))
        .forEach((subject, own) -> grants.put(subject, new Grants(own)));
    String canonical =
        rules.stream().map(AccessRules::canonical).distinct().sorted().collect(joining("\n"));
    digest = Hashing.sha256().hashString(canonical, UTF_8).asLong() >>> 16;
  }

  /** Servers of different releases compare the digests of this text, so it must not change. */
  private static String canonical(Rule rule) {
    ByteString tail = rule.tail();
    return String.join(
        " ",
        rule.grantee().id(),
        rule.action().name(),
        HexFormat.of().formatHex(rule.head().toByteArray()),
        tail == null ? "" : HexFormat.of().formatHex(tail.toByteArray()));
  }

  /** Reads the rules from a file. An exception names the file and the invalid line. */
  static AccessRules read(Path file) throws IOException {
    String text;
    try {
      text = TextFile.read(file);
    } catch (IOException e) {
      String advice = e.getCause() instanceof NoSuchFileException ? ". " + MISSING_FILE_ADVICE : "";
      throw new IOException("access rules: " + e.getMessage() + advice, e);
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
    NavigableMap<ByteString, Integer> linesOfNames = new TreeMap<>(Grants.KEY_ORDER);
    Map<Rule, Integer> linesOfRules = new LinkedHashMap<>();
    int count = 0;
    for (int i = 0; i < lines.size(); i++) {
      String line = TypedText.strip(lines.get(i));
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      if (++count > MAX_RULES) {
        throw new IllegalArgumentException("more than " + MAX_RULES + " rules");
      }
      try {
        for (Rule rule : Rule.parse(TypedText.check(line))) {
          rules.add(rule);
          linesOfRules.putIfAbsent(rule, i + 1);
        }
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("line " + (i + 1) + ": " + e.getMessage(), e);
      }
      Rule last = rules.getLast();
      if (last.tail() != null) {
        linesOfNames.putIfAbsent(last.head(), i + 1);
      }
    }
    checkNamesAreApart(linesOfNames);
    checkNamesClaimNothing(linesOfRules);
    return new AccessRules(rules);
  }

  /**
   * Rejects a pair such as <code>{name}/</code> and <code>logs/{name}/</code>, which would give the
   * principal "logs" the logs of all others.
   *
   * @param lines for each text that precedes the caller's name in a prefix, a line that has it
   */
  private static void checkNamesAreApart(NavigableMap<ByteString, Integer> lines) {
    lines.forEach((head, line) -> {
      for (var longer : lines.tailMap(head, false).entrySet()) {
        if (!longer.getKey().startsWith(head)) {
          break;
        }
        if (Rule.isInNames(longer.getKey().byteAt(head.size()))) {
          throw new IllegalArgumentException(
              "line %d: a principal's name can make this prefix include the prefixes that line %d grants to others. Make the two prefixes differ before {name} in this line, or put {name} at the same position"
                  .formatted(line, longer.getValue()));
        }
      }
    });
  }

  /**
   * Rejects a pair such as <code>t/{name}/</code> and {@code t/shared/}, which would give the
   * principal "shared" the keys of others, unless a rule for that principal confirms this. A rule
   * that only lets one principal read does not make the keys its own.
   *
   * @param lines the line of each rule
   */
  private static void checkNamesClaimNothing(Map<Rule, Integer> lines) {
    List<Rule> forAllNames = lines.keySet().stream().filter(Rule::variesByCaller).toList();
    Set<Map.Entry<Principal, ByteString>> confirmed =
        lines.keySet().stream()
            .map(rule -> Map.entry(rule.grantee(), rule.prefix(rule.grantee())))
            .collect(Collectors.toSet());
    for (Rule fixed : lines.keySet()) {
      String grantee = fixed.grantee().name();
      if (fixed.variesByCaller()
          || (fixed.action() == Action.READ && !grantee.equals(Rule.ANY_NAME))) {
        continue;
      }
      for (Rule named : forAllNames) {
        Principal claimant = named.claimantOf(fixed.prefix(fixed.grantee()));
        if (claimant != null
            && !claimant.name().equals(grantee)
            && !confirmed.contains(Map.entry(claimant, named.prefix(claimant)))) {
          throw new IllegalArgumentException(
              "line %d: line %d would give keys with this prefix to %s too. Move the prefix, or confirm this with a copy of line %2$d that names %3$s"
                  .formatted(lines.get(fixed), lines.get(named), claimant));
        }
      }
    }
  }

  /** Returns a 48-bit hash of the rules, which ignores their order, comments and spacing. */
  public long digest() {
    return digest;
  }

  private boolean isAllowed(Principal principal, Action action, Predicate<Grants> test) {
    if (principal.role().isUnlimited()) {
      return true;
    }
    Grants ofRole = grants.get(new Subject(principal.role(), Rule.ANY_NAME, action));
    if (ofRole != null && test.test(ofRole)) {
      return true;
    }
    Grants own = grants.get(new Subject(principal.role(), principal.name(), action));
    return own != null && test.test(own);
  }

  /** Returns whether the action is allowed for at least one key. */
  public boolean allowsAny(Principal principal, Action action) {
    return isAllowed(principal, action, found -> true);
  }

  /** Returns whether the action is allowed for every key. */
  public boolean allowsAll(Principal principal, Action action) {
    return allows(principal, action, ByteString.EMPTY);
  }

  /** Returns whether the action is allowed for this key. */
  public boolean allows(Principal principal, Action action, ByteString key) {
    return isAllowed(principal, action, found -> found.hasPrefixOf(key, principal, any -> true));
  }

  /**
   * Returns whether the action is allowed for every key of a range. One rule must cover the whole
   * range; rules that cover parts of it are not combined.
   *
   * @param from the start key, inclusive; empty for no lower bound
   * @param end the end key, exclusive; empty for no upper bound
   */
  public boolean allowsRange(Principal principal, Action action, ByteString from, ByteString end) {
    return isAllowed(
        principal,
        action,
        found -> found.hasPrefixOf(from, principal, prefix -> !isBeyond(end, prefix)));
  }

  /** Returns whether a range that ends at {@code end} extends past the keys with the prefix. */
  private static boolean isBeyond(ByteString end, ByteString prefix) {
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
