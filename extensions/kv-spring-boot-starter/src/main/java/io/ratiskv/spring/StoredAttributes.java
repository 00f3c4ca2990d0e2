package io.ratiskv.spring;

import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.io.StreamCorruptedException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries the stored bytes of unchanged attributes over to a session's next value. Serializing them
 * again would erase the fields that this instance's classes do not have. The result is still one
 * serialized {@code MapSession}.
 */
final class StoredAttributes {
  private static final Logger LOG = LoggerFactory.getLogger(StoredAttributes.class);

  private StoredAttributes() {}

  /**
   * Returns the session {@code next}, with the named attributes as they are in {@code stored}.
   * Attributes that share an object must come from one stream, or each would get its own copy. So
   * if one of such a group has changed, the others stay as they are in {@code next}, unless that
   * would lose a field or split an object. Returns {@code next} itself if a class violates the
   * stream format; see {@link SerialNode#parse}.
   */
  static byte[] keep(Set<String> names, byte[] stored, byte[] next) {
    if (names.isEmpty()) {
      return next;
    }
    try {
      Map<String, SerialNode> kept = byName(stored);
      kept.keySet().retainAll(names);
      SerialNode session = SerialNode.parse(next);
      List<SerialNode> attributes = attributes(session);
      Map<Integer, SerialNode> unchanged = new HashMap<>();
      // An object may be shared in only one of the streams, as through a field that is unknown
      // here.
      Map<Integer, List<SerialNode>> forms = new HashMap<>();
      for (int i = 1; i < attributes.size(); i += 2) {
        SerialNode value = kept.get(attributes.get(i - 1).text());
        if (value != null) {
          unchanged.put(i, value);
        }
        forms.put(
            i, value == null ? List.of(attributes.get(i)) : List.of(attributes.get(i), value));
      }
      // The usual case: serializing the attributes again has changed none of them.
      if (areEqual(
          List.copyOf(unchanged.values()),
          unchanged.keySet().stream().map(attributes::get).toList())) {
        return next;
      }
      for (List<Integer> group : SerialNode.groups(forms)) {
        List<Integer> positions = group.stream().filter(unchanged::containsKey).toList();
        List<SerialNode> before = positions.stream().map(unchanged::get).toList();
        List<SerialNode> after = positions.stream().map(attributes::get).toList();
        // Equal bytes stay, because they share their class descriptors with the other attributes.
        if (!areEqual(before, after)
            && (positions.size() == group.size() || isLossy(before, after))) {
          positions.forEach(i -> attributes.set(i, unchanged.get(i)));
        }
      }
      return session.toStream();
    } catch (IOException | IndexOutOfBoundsException | StackOverflowError e) {
      LOG.debug("Cannot separate the attributes of a session, so all are serialized again", e);
      return next;
    }
  }

  /** Returns whether attributes have the same bytes, and share the same objects among them. */
  private static boolean areEqual(List<SerialNode> before, List<SerialNode> after) {
    return Arrays.equals(SerialNode.toStream(before), SerialNode.toStream(after));
  }

  /**
   * Returns whether serializing attributes again has lost a field, or split an object. A split
   * happens if a request has adopted only some of them from a concurrent request.
   */
  private static boolean isLossy(List<SerialNode> before, List<SerialNode> after) {
    Map<String, Long> objects = SerialNode.countByClass(before);
    return IntStream.range(0, before.size())
            .anyMatch(i -> !before.get(i).hasSameLayout(after.get(i)))
        || SerialNode.countByClass(after).entrySet().stream()
            .anyMatch(type -> type.getValue() > objects.getOrDefault(type.getKey(), 0L));
  }

  /** Returns the attributes that have the same bytes in two stored sessions, if they are known. */
  static Set<String> identical(byte[] one, byte[] other) {
    try {
      Map<String, SerialNode> others = byName(other);
      return byName(one).entrySet().stream()
          .filter(each -> {
            SerialNode same = others.get(each.getKey());
            return same != null && Arrays.equals(each.getValue().toStream(), same.toStream());
          })
          .map(Map.Entry::getKey)
          .collect(toSet());
    } catch (IOException | IndexOutOfBoundsException | StackOverflowError e) {
      LOG.debug("Cannot separate the attributes of a session", e);
      return Set.of();
    }
  }

  private static Map<String, SerialNode> byName(byte[] session) throws IOException {
    List<SerialNode> attributes = attributes(SerialNode.parse(session));
    Map<String, SerialNode> byName = new HashMap<>();
    for (int i = 0; i < attributes.size(); i += 2) {
      byName.put(attributes.get(i).text(), attributes.get(i + 1));
    }
    return byName;
  }

  /** Returns a modifiable view of a session's attributes, with names and values alternating. */
  private static List<SerialNode> attributes(SerialNode session) throws IOException {
    for (SerialNode field : session.children) {
      if (field.isInstanceOf(HashMap.class)) {
        return field.children.subList(1, field.children.size());
      }
    }
    throw new StreamCorruptedException("the session has no map of attributes");
  }
}
