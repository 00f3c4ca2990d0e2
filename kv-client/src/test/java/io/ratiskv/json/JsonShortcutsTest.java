package io.ratiskv.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.ratiskv.client.Codec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Compares the shortcuts of {@link JsonUpdates} with a merge that always runs. */
class JsonShortcutsTest {
  private static final ObjectMapper MAPPER =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  /** Strings that could be mistaken for structure, for a name, or for the end of a string. */
  private static final List<String> STRINGS =
      List.of("", "a", "tex", "]", "[{", "a\"", "a\\", "a\":{\"", "\"}]", "é");

  private static final List<String> UNKNOWN_VALUES =
      List.of("1", "null", "\"a]\"", "[]", "[[{}]]", "{\"text\":\"a\\\"\"}");

  record Node(String text, List<List<Node>> rows, String note) {}

  private final Codec<Node> codec = Jackson2Codec.of(MAPPER, Node.class);
  private final JsonTrees trees = new Jackson2Trees(MAPPER, MAPPER.constructType(Node.class));
  private final Random random = new Random(1);

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private <T> List<T> upTo(int size, Supplier<T> element) {
    List<T> list = new ArrayList<>();
    for (int left = random.nextInt(size + 1); left > 0; left--) {
      list.add(element.get());
    }
    return list;
  }

  private Node node(int depth) {
    return new Node(any(STRINGS), upTo(depth, () -> upTo(2, () -> node(depth - 1))), any(STRINGS));
  }

  private Node changed(Node node) {
    List<List<Node>> rows = new ArrayList<>();
    for (List<Node> old : node.rows()) {
      List<Node> row = new ArrayList<>(old);
      switch (random.nextInt(6)) {
        case 0 -> row.add(node(1));
        case 1 -> row.add(0, node(1));
        case 2 -> row.replaceAll(this::changed);
        default -> {}
      }
      rows.add(row);
    }
    if (random.nextInt(3) == 0) {
      rows.add(List.of(node(1)));
    }
    return new Node(random.nextBoolean() ? any(STRINGS) : node.text(), rows, node.note());
  }

  /** Returns the JSON of a node with occasional whitespace and unknown properties. */
  private String stored(Node node) {
    List<String> rows = new ArrayList<>();
    for (List<Node> row : node.rows()) {
      rows.add("[" + String.join(",", row.stream().map(this::stored).toList()) + space() + "]");
    }
    List<String> properties = new ArrayList<>();
    properties.add(property("text", quoted(node.text())));
    properties.add(property("rows", "[" + String.join(",", rows) + "]"));
    properties.add(property("note", quoted(node.note())));
    if (random.nextInt(6) == 0) {
      properties.add(random.nextInt(4), property(any(STRINGS), any(UNKNOWN_VALUES)));
    }
    return "{" + String.join(",", properties) + "}";
  }

  private String property(String name, String value) {
    return quoted(name) + space() + ":" + space() + value;
  }

  private String space() {
    return random.nextInt(50) == 0 ? " \n" : "";
  }

  private static String quoted(String text) {
    return MAPPER.getNodeFactory().textNode(text).toString();
  }

  private static String outcome(Supplier<byte[]> update) {
    try {
      return new String(update.get(), UTF_8);
    } catch (IllegalArgumentException e) {
      return String.valueOf(e.getMessage());
    }
  }

  @Test
  void aRandomUpdateHasTheResultOfTheFullMerge() {
    int extended = 0;
    int merged = 0;
    for (int i = 0; i < 1_000; i++) {
      Node old = node(2);
      Node value = changed(old);
      String text = stored(old);
      byte[] stored = text.getBytes(UTF_8);
      byte[] update = codec.encode(value);
      var skipped = trees.unknownIn(stored);
      JsonLosses<Node> losses = new JsonLosses<>(codec, trees, stored, codec.encode(old), skipped);
      String expected =
          outcome(() ->
              new JsonMerge(trees, losses.unknown(skipped)).merge(losses.knownTree(), update));

      assertThat(outcome(() -> codec.encodeUpdate(value, stored)))
          .as("%s updated to %s", text, value)
          .isEqualTo(expected);
      extended +=
          JsonOutline.isExtended(stored, update) && !JsonOutline.isSame(stored, update) ? 1 : 0;
      merged += expected.startsWith("{") && expected.length() > update.length ? 1 : 0;
    }
    assertThat(List.of(extended, merged)).allMatch(count -> count > 50);
  }
}
