package io.ratiskv.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class JsonOutlineTest {
  /** Strings that could be mistaken for structure, or for the end of a string. */
  private static final List<String> STRINGS =
      List.of("''", "'a'", "'ab'", "':a'", "'a\\''", "'a\\\\'", "'a\\':{'", "'[a'", "']'", "'é'");

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  /** Generates a text and its outline. The same seed and another variant give a similar text. */
  private static final class Sample {
    final StringBuilder text = new StringBuilder();
    final StringBuilder outline = new StringBuilder();
    private final Random common;
    private final Random variant;

    Sample(int seed, int variant) {
      this.common = new Random(new Random(seed).nextLong());
      this.variant = new Random(common.nextLong() + 1_000_003L * variant);
      value(0);
    }

    private String string(int oddsOfChange) {
      int index = common.nextInt(STRINGS.size());
      return STRINGS.get(
          variant.nextInt(oddsOfChange) == 0 ? variant.nextInt(STRINGS.size()) : index);
    }

    private void value(int depth) {
      if (depth == 3 || (depth > 0 && common.nextBoolean())) {
        text.append(string(5));
        return;
      }
      boolean isObject = common.nextBoolean();
      structure(isObject ? "{" : "[");
      for (int left = common.nextInt(5); left > 0; left--) {
        structure(isObject ? string(12) + ":" : "");
        value(depth + 1);
        text.append(left > 1 ? "," : "");
      }
      structure(isObject ? "}" : "]");
    }

    private void structure(String part) {
      text.append(part);
      outline.append(part);
    }
  }

  @Test
  void similarTextsAreTheSameExactlyIfTheirNamesAndBracketsAre() {
    for (int seed = 0; seed < 5_000; seed++) {
      Sample one = new Sample(seed, 1);
      Sample other = new Sample(seed, 2);
      boolean isSame = one.outline.compareTo(other.outline) == 0;
      byte[] first = json(one.text.toString());
      byte[] second = json(other.text.toString());
      assertThat(List.of(JsonOutline.isSame(first, second), JsonOutline.isExtended(first, second)))
          .as("%s and %s", one.text, other.text)
          .containsOnly(isSame);
    }
  }

  @Test
  void anArrayIsExtendedOnlyIfAllItsBytesRemainAtItsStart() {
    byte[] stored = json("{'n':1,'a':[{'b':[']']}],'c':[]}");
    assertThat(JsonOutline.isExtended(stored, json("{'n':22,'a':[{'b':[']']},[{}]],'c':[{}]}")))
        .isTrue();
    for (String update :
        List.of(
            "{'n':1,'a':[{'b':['x']},{'b':[']']}],'c':[]}",
            "{'n':1,'a':[],'c':[]}",
            "{'n':1,'a':[{'b':[']']},{'c':[]}]}")) {
      assertThat(JsonOutline.isExtended(stored, json(update))).as(update).isFalse();
    }
  }

  @Test
  void aTextIsWithinAnotherOnlyIfThatHasEachOfItsNamesInTheSamePlace() {
    byte[] stored = json("{'a':[{'b':1}],'c':{}}");
    for (String known :
        List.of("{'a':[{'b':2}],'c':{}}", "{'x':{'a':[]},'a':[{'b':1,'y':'}'}],'c':{'z':[{}]}}")) {
      assertThat(JsonOutline.isWithin(stored, json(known))).as(known).isTrue();
    }
    for (String known :
        List.of(
            "{'a':[{'x':{'b':1}}],'c':{}}", "{'a':[{},{'b':1}],'c':{}}", "{'a':[{'b':1}],'x':{")) {
      assertThat(JsonOutline.isWithin(stored, json(known))).as(known).isFalse();
    }
  }

  @Test
  void aTruncatedTextMatchesNothing() {
    byte[] whole = json("{'a':[{'b':'c\\\\'},['d']],'e':'f'}");
    for (int length = 0; length < whole.length; length++) {
      byte[] part = Arrays.copyOf(whole, length);
      assertThat(JsonOutline.isSame(part, whole) || JsonOutline.isExtended(part, whole)).isFalse();
    }
  }
}
