package io.ratiskv.spring;

import static io.ratiskv.spring.ObjectGraphs.describe;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.spring.ObjectGraphs.Bean;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.session.MapSession;

/** Compares the sessions that {@link StoredAttributes} assembles with Java's own serialization. */
class RandomSessionsTest {
  private static final int SEEDS = 100;
  private static final JavaObjects OBJECTS = new JavaObjects(List.of("io.ratiskv.spring"), null);

  /** A session as Java serializes it after a request, and the attributes that did not change. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Request(byte[] next, Set<String> unchanged) {}

  private static byte[] newSession(Random random, boolean hasIrregular) {
    ObjectGraphs graphs = new ObjectGraphs(random, hasIrregular);
    MapSession session = new MapSession("id");
    for (int left = 1 + random.nextInt(14); left > 0; left--) {
      session.setAttribute("name" + random.nextInt(40), graphs.next(3));
    }
    return OBJECTS.write(session);
  }

  /** Removes, replaces, modifies and adds attributes. */
  private static Request request(Random random, byte[] stored) {
    MapSession session = read(stored);
    SessionAttributes attributes = new SessionAttributes(session, OBJECTS);
    ObjectGraphs graphs = new ObjectGraphs(random, /* hasIrregular= */ false);
    for (String name : new TreeSet<>(session.getAttributeNames())) {
      Object value = attributes.get(name);
      switch (random.nextInt(12)) {
        case 0 -> attributes.set(name, null);
        case 1 -> attributes.set(name, graphs.next(2));
        case 2 -> attributes.set("name" + random.nextInt(40), graphs.next(2));
        case 3 -> attributes.set("name" + random.nextInt(40), value);
        case 4, 5 -> {
          if (value instanceof Bean bean) {
            bean.part = graphs.next(1);
          }
        }
        default -> {}
      }
    }
    var _ = attributes.detectModifications();
    return new Request(OBJECTS.write(session), attributes.unchanged());
  }

  private static MapSession read(byte[] session) {
    return (MapSession) requireNonNull(OBJECTS.read(session), "the session is unreadable");
  }

  private static Map<String, Object> attributes(byte[] stream) {
    MapSession session = read(stream);
    Map<String, Object> attributes = new TreeMap<>();
    session.getAttributeNames().forEach(name -> attributes.put(name, session.getAttribute(name)));
    return attributes;
  }

  private static byte[] rename(byte[] stream, String from, String to) {
    return new String(stream, ISO_8859_1).replace(from, to).getBytes(ISO_8859_1);
  }

  private static boolean isParsed(byte[] stream) {
    try {
      assertThat(SerialNode.parse(stream).toStream()).isEqualTo(stream);
      return true;
    } catch (IOException | IndexOutOfBoundsException e) {
      return false;
    }
  }

  @Test
  void withUnchangedClassesASessionHasTheContentAndSharedObjectsThatJavaWouldStore() {
    IntStream.range(0, SEEDS).forEach(RandomSessionsTest::checkUnchangedClasses);
  }

  private static void checkUnchangedClasses(int seed) {
    Random random = new Random(seed);
    byte[] stored = newSession(random, /* hasIrregular= */ seed % 2 == 0);
    for (int round = 0; round < 3; round++) {
      Request request = request(random, stored);
      stored = StoredAttributes.keep(request.unchanged(), stored, request.next());

      assertThat(OBJECTS.read(stored)).as("seed %d", seed).isNotNull();
      assertThat(describe(attributes(stored)))
          .as("seed %d", seed)
          .isEqualTo(describe(attributes(request.next())));
    }
  }

  @Test
  void anOlderClassLeavesEachAttributeAsItWasStoredOrAsTheRequestChangedIt() {
    assertThat(IntStream.range(0, SEEDS).filter(RandomSessionsTest::checkOlderClass).count())
        .isGreaterThan(SEEDS * 2L / 3);
  }

  /** Returns false if the session has to be serialized whole. */
  private static boolean checkOlderClass(int seed) {
    Random random = new Random(seed);
    byte[] newer = newSession(random, /* hasIrregular= */ seed % 4 == 0);
    byte[] older = rename(newer, "ItemV2", "ItemV1");
    Request request = request(random, older);
    boolean isSeparable = isParsed(older) && isParsed(request.next());

    byte[] kept = StoredAttributes.keep(request.unchanged(), older, request.next());

    assertThat(OBJECTS.read(kept)).as("seed %d", seed).isNotNull();
    Map<String, Object> expected = attributes(rename(request.next(), "ItemV1", "ItemV2"));
    if (isSeparable) {
      Map<String, Object> unchanged = attributes(newer);
      unchanged.keySet().retainAll(request.unchanged());
      expected.putAll(unchanged);
    }
    Map<String, Object> actual = attributes(rename(kept, "ItemV1", "ItemV2"));
    assertThat(actual.keySet()).as("seed %d", seed).isEqualTo(expected.keySet());
    actual.forEach((name, value) ->
        assertThat(describe(value))
            .as("%s of seed %d", name, seed)
            .isEqualTo(describe(expected.get(name))));
    return isSeparable;
  }
}
