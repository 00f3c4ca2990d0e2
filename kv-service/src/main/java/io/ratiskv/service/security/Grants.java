package io.ratiskv.service.security;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The rules of one grantee for one action, indexed by their prefixes. Immutable. */
final class Grants {
  static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

  /** None starts with another, so only the last one at or before a key can be its prefix. */
  private final NavigableSet<ByteString> prefixes = new TreeSet<>(KEY_ORDER);

  /** The rules whose prefix depends on the caller's name. */
  private final List<Rule> named = new ArrayList<>();

  Grants(List<Rule> rules) {
    for (Rule rule : rules.stream().sorted(Comparator.comparing(Rule::head, KEY_ORDER)).toList()) {
      if (rule.tail() != null) {
        named.add(rule);
      } else if (prefixes.isEmpty() || !rule.head().startsWith(prefixes.last())) {
        prefixes.add(rule.head());
      }
    }
  }

  /**
   * Returns whether the caller is granted a prefix of the key that passes a test. If a prefix
   * passes the test, so must all shorter ones.
   */
  boolean hasPrefixOf(ByteString key, Principal caller, Predicate<ByteString> test) {
    ByteString before = prefixes.floor(key);
    if (before != null && key.startsWith(before) && test.test(before)) {
      return true;
    }
    for (Rule rule : named) {
      if (key.startsWith(rule.head())) {
        ByteString prefix = rule.prefix(caller);
        if (key.startsWith(prefix) && test.test(prefix)) {
          return true;
        }
      }
    }
    return false;
  }
}
