package io.ratiskv.statemachine.core.map;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RadixTreeTest {
  private static final Bytes VALUE = Bytes.utf8("v");

  private final RadixTree tree = new RadixTree();

  @Test
  void aMissingKeyIsNotFoundInTheTree() {
    assertThat(tree.get(Bytes.utf8("k"))).isNull();
    put("key", 1);
    for (String other : List.of("", "k", "ke", "kex", "keys", "y")) {
      assertThat(tree.get(Bytes.utf8(other))).as(other).isNull();
    }
  }

  @Test
  void aKeyMayBeThePrefixOfOtherKeys() {
    List<String> keys = List.of("abc", "abcdef", "ab", "abcd", "a", "abx", "", "abcdeg");
    for (int i = 0; i < keys.size(); i++) {
      assertThat(put(keys.get(i), i)).isNull();
    }
    for (int i = 0; i < keys.size(); i++) {
      assertThat(version(keys.get(i))).as(keys.get(i)).isEqualTo(i);
    }
    assertThat(walk(tree.freeze())).containsExactlyElementsOf(keys.stream().sorted().toList());
  }

  @Test
  void aPutReplacesTheValueOfItsKeyInTheTree() {
    for (String key : List.of("a", "ab", "abc")) {
      assertThat(put(key, 1)).isNull();
      Value replaced = put(key, 2);
      assertThat(replaced).isNotNull().extracting(Value::version).isEqualTo(1L);
      assertThat(version(key)).isEqualTo(2);
    }
  }

  @Test
  void aTreeNodeCanHaveAChildForEachByte() {
    for (int i = 255; i >= 0; i--) {
      tree.put(Bytes.wrap(new byte[] {'k', (byte) i}), Value.of(VALUE, i));
      assertThat(versions(tree.freeze())).hasSize(256 - i).first().isEqualTo((long) i);
    }
    assertThat(versions(tree.freeze())).isSorted();
    assertThat(tree.get(Bytes.wrap(new byte[] {'k', (byte) 200}))).isNotNull();
  }

  /** Each key is the prefix of the next, which makes the tree as deep as possible. */
  @Test
  void theTreeHandlesTheLongestKeysWithoutRecursion() {
    for (int length = 1; length <= 4096; length++) {
      put("x".repeat(length), length);
    }
    assertThat(versions(tree.freeze())).hasSize(4096).isSorted();
    assertThat(version("x".repeat(4096))).isEqualTo(4096);
  }

  @Test
  void aFrozenTreeIsNotChangedByLaterWrites() {
    put("a", 1);
    put("abc", 2);
    RadixNode frozen = tree.freeze();
    put("a", 3); // replaces a value
    put("ab", 4); // splits a compressed path
    put("abcd", 5); // turns a leaf into a node
    put("b", 6); // adds a child
    assertThat(walk(frozen)).containsExactly("a", "abc");
    assertThat(versions(frozen)).containsExactly(1L, 2L);
    assertThat(walk(tree.freeze())).containsExactly("a", "ab", "abc", "abcd", "b");
  }

  @Test
  void aValueMovedToADeeperNodeKeepsItsKeyInTheTreeAndInFrozenOnes() {
    put("number/12345", 1);
    RadixNode first = tree.freeze();
    put("number/12999", 2);
    RadixNode second = tree.freeze();
    put("num", 3);
    assertThat(walk(first)).containsExactly("number/12345");
    assertThat(walk(second)).containsExactly("number/12345", "number/12999");
    assertThat(walk(tree.freeze())).containsExactly("num", "number/12345", "number/12999");
    assertThat(version("number/12345")).isEqualTo(1);
    assertThat(version("number/12")).isEqualTo(-1);
    assertThat(version("number/1234")).isEqualTo(-1);
    assertThat(version("number/123456")).isEqualTo(-1);
  }

  @Test
  void aRemovedKeyIsGoneFromTheTreeButNotFromFrozenOnes() {
    for (String key : List.of("", "a", "ab", "abc", "abd", "b")) {
      put(key, 1);
    }
    RadixNode frozen = tree.freeze();
    assertThat(tree.remove(Bytes.utf8("missing"))).isNull();
    assertThat(tree.remove(Bytes.utf8("abx"))).isNull();
    for (String key : List.of("ab", "abc", "", "b")) {
      assertThat(tree.remove(Bytes.utf8(key))).as(key).isNotNull();
      assertThat(tree.remove(Bytes.utf8(key))).as(key + " again").isNull();
    }
    assertThat(walk(tree.freeze())).containsExactly("a", "abd");
    assertThat(walk(frozen)).containsExactly("", "a", "ab", "abc", "abd", "b");
  }

  @Test
  void theNodesOfRemovedKeysAreFreed() {
    List<String> keys = new ArrayList<>();
    for (int i = 0; i < 256; i++) {
      keys.add("node/" + (char) i + "/" + i);
      keys.add("node/" + (char) i + "/deeper/" + i);
    }
    keys.forEach(key -> put(key, 1));
    while (!keys.isEmpty()) {
      tree.remove(Bytes.utf8(keys.remove(keys.size() * 7 / 13)));
      assertCompact(tree.freeze());
    }
    assertThat(walk(tree.freeze())).isEmpty();
  }

  /** Asserts that each node below the root holds at least two values or child nodes. */
  private static void assertCompact(RadixNode frozen) {
    Deque<RadixNode> nodes = new ArrayDeque<>(List.of(frozen));
    while (!nodes.isEmpty()) {
      RadixNode node = nodes.pop();
      int taken = node.here == null ? 0 : 1;
      for (int place = 1; place <= node.last(); place++) {
        taken++;
        if (node.at(place) instanceof RadixNode next) {
          nodes.push(next);
        }
      }
      assertThat(node == frozen || taken > 1).as("a node of " + taken).isTrue();
    }
  }

  @Test
  void theTreeAndItsFrozenStatesAgreeWithASortedMap() {
    Seeds.each(200, RadixTreeTest::runAgainstAModel);
  }

  @Test
  void aLookupOfManyKeysFindsWhatSingleGetsFind() {
    Seeds.each(200, RadixTreeTest::compareLookupWithGets);
  }

  /** The keys are missing, repeated, empty, or end inside a node's shared bytes. */
  private static void compareLookupWithGets(RandomGenerator random) {
    RadixTree tree = new RadixTree();
    int alphabet = 1 + random.nextInt(256);
    int longest = 1 + random.nextInt(12);
    for (int i = random.nextInt(300); i > 0; i--) {
      tree.put(key(random, alphabet, longest), Value.of(VALUE, i));
    }
    List<Bytes> keys =
        Stream.generate(() -> key(random, alphabet, longest)).limit(random.nextInt(100)).toList();
    List<@Nullable Value> expected = keys.stream().map(tree::get).toList();
    try (Lookup lookup = tree.lookUp(keys)) {
      for (int i = 0; i < keys.size(); i++) {
        assertThat(lookup.take(i)).isSameAs(expected.get(i));
      }
    }
  }

  private record State(RadixNode frozen, TreeMap<Bytes, Long> expected) {}

  private static void runAgainstAModel(RandomGenerator random) {
    RadixTree tree = new RadixTree();
    TreeMap<Bytes, Long> model = new TreeMap<>();
    List<State> states = new ArrayList<>();
    int alphabet = 1 + random.nextInt(256);
    int longest = 1 + random.nextInt(12);
    int removals = 0;
    for (int i = 0; i < 1_000; i++) {
      Bytes key = key(random, alphabet, longest);
      Value found = tree.get(key);
      assertThat(found == null ? null : found.version()).isEqualTo(model.get(key));
      boolean removes = random.nextInt(100) < removals;
      Value old = removes ? tree.remove(key) : tree.put(key, Value.of(VALUE, i));
      Long expected = removes ? model.remove(key) : model.put(key, (long) i);
      assertThat(old == null ? null : old.version()).isEqualTo(expected);
      if (random.nextInt(100) == 0) {
        states.add(new State(tree.freeze(), new TreeMap<>(model)));
        removals = random.nextInt(100);
      }
    }
    states.add(new State(tree.freeze(), model));
    states.forEach(RadixTreeTest::verify);
  }

  private static void verify(State state) {
    List<Bytes> keys = new ArrayList<>();
    List<Long> versions = new ArrayList<>();
    Frozen.forEach(
        state.frozen(),
        (key, value) -> {
          keys.add(key);
          versions.add(value.version());
        });
    assertThat(keys).containsExactlyElementsOf(state.expected().keySet());
    assertThat(versions).containsExactlyElementsOf(state.expected().values());
    assertCompact(state.frozen());
  }

  static Bytes key(RandomGenerator random, int alphabet, int longest) {
    byte[] key = new byte[random.nextInt(longest + 1)];
    for (int i = 0; i < key.length; i++) {
      // Repeating one byte produces long common prefixes.
      key[i] = random.nextInt(3) == 0 ? (byte) random.nextInt(alphabet) : (byte) 0xfe;
    }
    return Bytes.wrap(key);
  }

  private @Nullable Value put(String key, long version) {
    return tree.put(Bytes.utf8(key), Value.of(VALUE, version));
  }

  private long version(String key) {
    Value value = tree.get(Bytes.utf8(key));
    return value == null ? -1 : value.version();
  }

  private static List<String> walk(RadixNode frozen) {
    List<String> keys = new ArrayList<>();
    Frozen.forEach(frozen, (key, value) -> keys.add(new String(key.array(), UTF_8)));
    return keys;
  }

  private static List<Long> versions(RadixNode frozen) {
    List<Long> versions = new ArrayList<>();
    Frozen.forEach(frozen, (key, value) -> versions.add(value.version()));
    return versions;
  }
}
