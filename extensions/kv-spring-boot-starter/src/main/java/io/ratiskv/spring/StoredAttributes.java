package io.ratiskv.spring;

import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.io.StreamCorruptedException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
   * Attributes that share an object must come from one stream, or each would get its own copy. They
   * stay as they are in {@code next}, unless that could lose a field of one of them. Returns {@code
   * next} itself if a class violates the stream format; see {@link SerialNode#parse}.
   */
  static byte[] keep(Set<String> names, byte[] stored, byte[] next) {
    if (names.isEmpty()) {
      return next;
    }
    try {
      List<SerialNode> before = attributes(SerialNode.parse(stored));
      Map<String, SerialNode> kept = new HashMap<>();
      for (int i = 0; i < before.size(); i += 2) {
        kept.put(before.get(i).text(), before.get(i + 1));
      }
      kept.keySet().retainAll(names);

      SerialNode session = SerialNode.parse(next);
      List<SerialNode> after = attributes(session);
      Map<Integer, SerialNode> unchanged = new HashMap<>();
      Map<Integer, SerialNode> differing = new HashMap<>();
      for (int i = 1; i < after.size(); i += 2) {
        SerialNode value = kept.get(after.get(i - 1).text());
        if (value != null) {
          unchanged.put(i, value);
          if (!Arrays.equals(value.toStream(), after.get(i).toStream())) {
            differing.put(i, value);
          }
        }
      }
      if (differing.isEmpty()) {
        return next;
      }
      Set<Integer> sharing = SerialNode.sharingObjects(after);
      Set<SerialNode> sharedBefore =
          SerialNode.sharingObjects(before).stream().map(before::get).collect(toSet());
      boolean isLossy =
          differing.entrySet().stream()
              .filter(
                  each -> sharing.contains(each.getKey()) || sharedBefore.contains(each.getValue()))
              .anyMatch(each -> !each.getValue().hasSameLayout(after.get(each.getKey())));
      unchanged.forEach((i, value) -> {
        // Even an attribute with equal bytes may be shared through a field that is unknown
        // here.
        if (isLossy || !sharing.contains(i)) {
          after.set(i, value);
        }
      });
      return session.toStream();
    } catch (IOException | IndexOutOfBoundsException | StackOverflowError e) {
      LOG.debug("Cannot separate the attributes of a session, so all are serialized again", e);
      return next;
    }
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
