package io.ratiskv.cli.console;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jline.utils.Levenshtein;

/** Suggests the intended name for a mistyped command, option or setting. */
public final class Suggestion {
  /** Each set holds one of our commands and the names that other tools use for it. */
  private static final List<Set<String>> SYNONYMS =
      List.of(
          Set.of("get", "read", "cat", "mget", "show", "exists"),
          Set.of("put", "set", "write", "store", "mset"),
          Set.of("delete", "remove", "rm", "unset", "erase"),
          Set.of("scan", "list", "ls", "keys", "range", "find"),
          Set.of("watch", "subscribe", "monitor"),
          Set.of("txn", "multi", "transaction", "exec"),
          Set.of("status", "info", "health", "ping"),
          Set.of("server", "start", "serve", "run"));

  private Suggestion() {}

  /**
   * Returns the name that the word abbreviates, is a synonym of, or differs from by one typo (two
   * for words of five or more letters). Empty if no name or several names match.
   */
  public static Optional<String> of(String word, Collection<String> names) {
    Stream<Predicate<String>> ways =
        Stream.of(
            name -> word.length() > 1 && name.startsWith(word),
            name -> SYNONYMS.stream().anyMatch(same -> same.containsAll(List.of(word, name))),
            name -> editDistance(word, name) == 1,
            name -> word.length() > 4 && editDistance(word, name) == 2);
    return ways.map(way -> names.stream().filter(way).toList())
        .filter(near -> !near.isEmpty())
        .findFirst()
        .filter(near -> near.size() == 1)
        .map(near -> near.get(0));
  }

  /**
   * Returns the edit distance, counting insertions, deletions, substitutions and transpositions.
   * The name must start with one of the word's first two letters, so that {@code set} is not taken
   * for a typo of {@code get}.
   */
  private static int editDistance(String word, String name) {
    int begin = word.indexOf(name.charAt(0));
    return begin == 0 || begin == 1 ? Levenshtein.distance(word, name) : Integer.MAX_VALUE;
  }
}
