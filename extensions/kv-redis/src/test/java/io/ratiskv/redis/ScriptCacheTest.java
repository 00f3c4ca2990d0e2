package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ScriptCacheTest {
  private final ScriptCache cache = new ScriptCache(2_500);

  /** Returns a script of 10 bytes. */
  private static byte[] text(int number) {
    return ("return " + (100 + number)).getBytes(UTF_8);
  }

  @Test
  void compiledScriptsAreEvictedAtTheirSizeLimitAndRecompiledOnDemand() {
    Script first = cache.load(text(0));
    cache.load(text(1));
    assertThat(cache.find(Script.sha1(text(0)))).isSameAs(first);
    cache.load(text(2));
    assertThat(cache.find(Script.sha1(text(0)))).isNotNull().isNotSameAs(first);
  }

  @Test
  void scriptTextsAreEvictedAtTheirSizeLimit() {
    for (int i = 0; i < 250; i++) {
      cache.load(text(i));
    }
    assertThat(cache.contains(Script.sha1(text(0)))).isTrue();
    cache.load(text(250));
    assertThat(cache.find(Script.sha1(text(0)))).isNull();
    assertThat(cache.contains(Script.sha1(text(250)))).isTrue();
  }
}
