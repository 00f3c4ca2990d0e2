package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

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
}
