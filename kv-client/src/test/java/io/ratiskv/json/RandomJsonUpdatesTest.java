package io.ratiskv.json;

import static io.ratiskv.json.BothJacksons.JACKSON_3;
import static io.ratiskv.json.BothJacksons.codecs;
import static io.ratiskv.json.BothJacksons.json;
import static io.ratiskv.json.BothJacksons.text;
import static io.ratiskv.json.BothJacksons.update;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.ratiskv.client.Codec;
import io.ratiskv.testing.TestSeed;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Updates random values of a sealed, recursive type. Some stored objects have the unknown property
 * "tag", which repeats their ID, so the result shows where each tag has gone.
 */
class RandomJsonUpdatesTest {
  private static final Pattern ID = Pattern.compile("'id':(\\d+)");

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  @JsonSubTypes({
    @JsonSubTypes.Type(Step.class),
    @JsonSubTypes.Type(Paused.class),
    @JsonSubTypes.Type(Choice.class),
    @JsonSubTypes.Type(Sequence.class),
    @JsonSubTypes.Type(Menu.class)
  })
  sealed interface Flow {
    int id();
  }

  record Step(int id, String text) implements Flow {}

  record Paused(int id, Flow was) implements Flow {}

  record Choice(int id, Flow yes, Flow no) implements Flow {}

  record Sequence(int id, List<Flow> steps) implements Flow {}

  record Menu(int id, Map<String, Flow> items) implements Flow {}

  private final long seed = TestSeed.next();
  private final Random random = new Random(seed);
  private final List<Codec<Flow>> codecs = codecs(Flow.class);
  private int lastId;

  private Flow flow(int depth) {
    int id = ++lastId;
    return switch (depth == 0 ? 0 : random.nextInt(5)) {
      case 0 -> new Step(id, "text " + random.nextInt(3));
      case 1 -> new Paused(id, flow(depth - 1));
      case 2 -> new Choice(id, flow(depth - 1), flow(depth - 1));
      case 3 ->
          new Sequence(
              id, Stream.generate(() -> flow(depth - 1)).limit(random.nextInt(4)).toList());
      default -> new Menu(id, new TreeMap<>(Map.of("a", flow(depth - 1), "b", flow(depth - 1))));
    };
  }

  private static Flow mapChildren(Flow flow, UnaryOperator<Flow> change) {
    return switch (flow) {
      case Step step -> step;
      case Paused(int id, Flow was) -> new Paused(id, change.apply(was));
      case Choice(int id, Flow yes, Flow no) -> new Choice(id, change.apply(yes), change.apply(no));
      case Sequence(int id, List<Flow> steps) ->
          new Sequence(id, steps.stream().map(change).toList());
      case Menu(int id, Map<String, Flow> items) -> {
        Map<String, Flow> changed = new TreeMap<>(items);
        changed.replaceAll((_, item) -> change.apply(item));
        yield new Menu(id, changed);
      }
    };
  }

  private static List<Flow> partsOf(Flow flow) {
    List<Flow> parts = new ArrayList<>(List.of(flow));
    var _ =
        mapChildren(
            flow,
            child -> {
              parts.addAll(partsOf(child));
              return child;
            });
    return parts;
  }

  private static Flow replace(Flow flow, Map<Flow, Flow> replacements) {
    return replacements.containsKey(flow)
        ? replacements.get(flow)
        : mapChildren(flow, child -> replace(child, replacements));
  }

  private Flow anyPartOf(Flow flow) {
    List<Flow> parts = partsOf(flow);
    return parts.get(random.nextInt(parts.size()));
  }

  /** Returns a flow with another child; one that has no room for it is wrapped. */
  private Flow extended(Flow flow, Flow child) {
    return switch (flow) {
      case Sequence(int id, List<Flow> steps) -> {
        List<Flow> more = new ArrayList<>(steps);
        more.add(child);
        Collections.shuffle(more, random);
        yield new Sequence(id, more);
      }
      case Menu(int id, Map<String, Flow> items) -> {
        Map<String, Flow> more = new TreeMap<>(items);
        more.put("item " + child.id(), child);
        yield new Menu(id, more);
      }
      case Step _, Paused _, Choice _ -> new Choice(++lastId, flow, child);
    };
  }

  /** Changes, wraps, unwraps, replaces, swaps or moves a part. No part is duplicated. */
  private Flow edited(Flow flow) {
    Flow one = anyPartOf(flow);
    Flow other = anyPartOf(flow);
    Flow changed = one instanceof Step step ? new Step(step.id(), "new " + random.nextInt(3)) : one;
    Flow moved = random.nextBoolean() ? one : changed;
    boolean areApart = Collections.disjoint(partsOf(one), partsOf(other));
    return replace(
        flow,
        switch (random.nextInt(areApart ? 8 : 5)) {
          case 0 -> Map.of(one, changed);
          case 1 -> Map.of(one, new Paused(++lastId, moved));
          case 2 -> Map.of(one, anyPartOf(one));
          case 3 -> Map.of(one, flow(1));
          case 4 -> Map.of(one, extended(one, flow(1)));
          case 5 -> Map.of(one, other, other, moved);
          case 6 -> Map.of(one, flow(0), other, moved);
          default -> Map.of(one, flow(0), other, extended(other, moved));
        });
  }

  private Set<Integer> someIdsOf(Flow flow) {
    int odds = 1 + random.nextInt(5);
    return partsOf(flow).stream()
        .map(Flow::id)
        .filter(_ -> random.nextInt(odds) == 0)
        .collect(toSet());
  }

  private static String stored(Codec<Flow> codec, Flow flow, Set<Integer> tagged) {
    return ID.matcher(text(codec.encode(flow)))
        .replaceAll(id -> tagged.contains(Integer.valueOf(id.group(1))) ? "$0,'tag':$1" : "$0");
  }

  /** Returns by ID the tags of a text's objects. */
  private static Map<Integer, Integer> tagsIn(String text) {
    Map<Integer, Integer> tags = new TreeMap<>();
    addTags(JACKSON_3.readTree(json(text)), tags);
    return tags;
  }

  private static void addTags(JsonNode node, Map<Integer, Integer> tags) {
    if (node.has("tag")) {
      tags.put(node.get("id").asInt(), node.get("tag").asInt());
    }
    node.forEach(child -> addTags(child, tags));
  }

  @Test
  void anUpdateThrowsOrKeepsEachUnknownPropertyWithItsObject() {
    int trials = TestSeed.trials(10_000);
    int kept = 0;
    int rejected = 0;
    for (int i = 0; i < trials; i++) {
      Codec<Flow> codec = codecs.get(i % 2);
      Flow old = flow(3);
      Flow value = random.nextBoolean() ? edited(old) : edited(edited(old));
      Set<Integer> tagged = someIdsOf(old);
      String stored = stored(codec, old, tagged);
      String trial = "seed " + seed + ": " + stored + " updated to " + value;
      String result;
      try {
        result = update(codec, stored, value);
      } catch (IllegalArgumentException e) {
        assertThat(e).as(trial).hasMessageContaining("property \"tag\"");
        rejected++;
        continue;
      }
      assertThat(codec.decode(json(result))).as(trial).isEqualTo(value);
      tagged.retainAll(partsOf(value).stream().map(Flow::id).collect(toSet()));
      Map<Integer, Integer> tags = tagsIn(result);
      tagged.forEach(id -> assertThat(tags).as(trial).containsEntry(id, id));
      assertThat(tags.values()).as(trial).doesNotHaveDuplicates();
      kept += tagged.isEmpty() ? 0 : 1;
    }
    assertThat(List.of(kept, rejected)).as("seed %d", seed).allMatch(count -> count > trials / 10);
  }

  @Test
  void changingOneStepOrAddingOneOutsideAnElementKeepsEveryUnknownProperty() {
    for (int i = 0; i < TestSeed.trials(3_000); i++) {
      Codec<Flow> codec = codecs.get(i % 2);
      Flow old = flow(3);
      Flow part = anyPartOf(old);
      Flow changed =
          switch (part) {
            case Step step -> new Step(step.id(), "changed");
            case Sequence _, Menu _ -> extended(part, flow(0));
            case Paused _, Choice _ -> part;
          };
      if (isInAnElement(old, part)) {
        continue;
      }
      Set<Integer> tagged = someIdsOf(old);
      String stored = stored(codec, old, tagged);
      Flow value = replace(old, Map.of(part, changed));
      String trial = "seed " + seed + ": " + stored + " updated to " + value;
      String result = JsonForms.attempt(json -> update(codec, json, value), stored);
      assertThat(result).as(trial).isNotNull();
      assertThat(tagsIn(result)).as(trial).isEqualTo(tagsIn(stored));
    }
  }

  private static boolean isInAnElement(Flow flow, Flow part) {
    return partsOf(flow).stream()
        .anyMatch(each -> each instanceof Sequence && partsOf(each).indexOf(part) > 0);
  }
}
