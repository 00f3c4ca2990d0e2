package io.ratiskv.cli.console;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jline.utils.Levenshtein;

/** Finds what somebody meant who has mistyped a name. */
public final class Suggestion {
  /** Other programs have other words for the same. */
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
   * The one name that the word abbreviates, that means the same, or that is a slip away from it:
   * for long words two slips. Empty if there is none, or if it could be several.
   */
  public static Optional<String> of(String word, Collection<String> names) {
    Stream<Predicate<String>> ways =
        Stream.of(
            name -> word.length() > 1 && name.startsWith(word),
            name -> SYNONYMS.stream().anyMatch(same -> same.containsAll(List.of(word, name))),
            name -> slips(word, name) == 1,
            name -> word.length() > 4 && slips(word, name) == 2);
    return ways.map(way -> names.stream().filter(way).toList())
        .filter(near -> !near.isEmpty())
        .findFirst()
        .filter(near -> near.size() == 1)
        .map(near -> near.get(0));
  }

  /**
   * Letters that are missing, too many, wrong or exchanged with the next one. A name that begins
   * with none of the first two letters is another word: {@code set} doesn't mean {@code get}.
   */
  private static int slips(String word, String name) {
    int begin = word.indexOf(name.charAt(0));
    return begin == 0 || begin == 1 ? Levenshtein.distance(word, name) : Integer.MAX_VALUE;
  }
}
