package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GlobTest {
  @ParameterizedTest
  @CsvSource({
    "*, abc, true",
    "a*c, abbc, true",
    "a*c, abcd, false",
    "*b*d, abcbd, true",
    "a?c, abc, true",
    "a?c, ac, false",
    "a[bx]c, abc, true",
    "a[a-c]c, abc, true",
    "a[c-a]c, abc, true",
    "a[^b]c, abc, false",
    "a[^x]c, abc, true",
    "a[\\]]c, a]c, true",
    "a\\*c, a*c, true",
    "a\\*c, abc, false",
    "a[b, ab, true",
    "a\\, a\\, true",
    "abc, abc, true",
    "abc, abcd, false",
  })
  void aPatternMatchesTheSameKeysAsInRedis(String pattern, String key, boolean matches) {
    assertThat(new Glob(pattern.getBytes(UTF_8)).matches(key.getBytes(UTF_8))).isEqualTo(matches);
  }

  @Test
  void shortAndLongPatternsMatchLikeTheirRegularExpressions() {
    List<String> elements = List.of("a", "b", "?", "[ab]", "[^a]", "\\a");
    Random random = new Random(1);
    Set<Boolean> results = new HashSet<>();
    for (int round = 0; round < 1000; round++) {
      StringBuilder pattern = new StringBuilder();
      StringBuilder key = new StringBuilder();
      int length = 1 + random.nextInt(200);
      for (int i = 0; i < length; i++) {
        if (random.nextInt(length) < 2) {
          pattern.append('*');
          key.append("ab".repeat(random.nextInt(3)));
        } else {
          String element = elements.get(random.nextInt(elements.size()));
          pattern.append(element);
          key.append(element.endsWith("a") ? "a" : "b");
        }
      }
      key.insert(random.nextInt(key.length() + 1), "a".repeat(random.nextInt(2)));
      String regex = pattern.toString().replace("\\", "").replace("?", ".").replace("*", ".*");
      boolean matches =
          new Glob(pattern.toString().getBytes(UTF_8)).matches(key.toString().getBytes(UTF_8));
      assertThat(matches).as("%s on %s", pattern, key).isEqualTo(key.toString().matches(regex));
      results.add(matches);
    }
    assertThat(results).hasSize(2);
  }

  @Test
  void aLiteralPrefixDoesNotCountAgainstTheLimit() {
    String prefix = "a".repeat(3000);
    String pattern = prefix + "?".repeat(Glob.MAX_WILDCARD_BYTES);
    byte[] key = (prefix + "b".repeat(Glob.MAX_WILDCARD_BYTES)).getBytes(UTF_8);
    assertThat(new Glob(pattern.getBytes(UTF_8)).matches(key)).isTrue();
  }
}
