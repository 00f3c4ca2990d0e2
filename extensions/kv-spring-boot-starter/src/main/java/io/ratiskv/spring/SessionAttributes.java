package io.ratiskv.spring;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.session.MapSession;

/**
 * Tracks which attributes of a session a request has changed, by setting them or by modifying their
 * objects. A modification shows as a change of the object's serialized form. Not thread-safe.
 */
final class SessionAttributes {
  private final MapSession session;
  private final JavaObjects objects;

  /** The form of each attribute when it was last checked. Setting an attribute removes its form. */
  private final Map<String, byte[]> forms = new HashMap<>();

  /** The attributes whose objects the application has had access to. */
  private final Set<String> exposed = new HashSet<>();

  /** The attributes that were set or removed since the last write. */
  private final Set<String> assigned = new HashSet<>();

  /** The attributes whose objects were modified since the last write. */
  private final Set<String> modified = new HashSet<>();

  SessionAttributes(MapSession session, JavaObjects objects) {
    this.session = session;
    this.objects = objects;
    // All attributes, because one may share an object with another that the request modifies.
    for (String name : session.getAttributeNames()) {
      forms.put(name, form(name));
    }
  }

  @Nullable Object get(String name) {
    Object value = session.getAttribute(name);
    if (value != null) {
      exposed.add(name);
    }
    return value;
  }

  /**
   * Sets an attribute, or removes it if the value is null. Returns false if it already has this
   * object, unmodified: Spring MVC sets every session-scoped bean that a request has only read.
   */
  @SuppressWarnings("ReferenceEquality")
  boolean set(String name, @Nullable Object value) {
    exposed.add(name);
    byte[] before = forms.get(name);
    // An enum constant is the same object even if the request has not read it from the session.
    if (value != null
        && value == session.<Object>getAttribute(name)
        && !(value instanceof Enum)
        && before != null
        && before.length > 0
        && !isModified(name, before, objects.form(value))) {
      return false;
    }
    forms.remove(name);
    assigned.add(name);
    session.setAttribute(name, value);
    return true;
  }

  /** Returns whether an attribute's object has changed since the last call. */
  boolean detectModifications() {
    boolean isAnyModified = false;
    if (!exposed.isEmpty()) {
      for (String name : session.getAttributeNames()) {
        byte[] now = form(name);
        byte[] before = forms.put(name, now);
        if (before == null || isModified(name, before, now)) {
          modified.add(name);
          isAnyModified = true;
        }
      }
    }
    return isAnyModified;
  }

  private byte[] form(String name) {
    return objects.form(session.getRequiredAttribute(name));
  }

  private boolean isModified(String name, byte[] before, byte[] now) {
    if (Arrays.equals(before, now)) {
      return false;
    }
    // A serializer that encrypts returns other bytes each time, even for the same content.
    boolean isRepeatable = Arrays.equals(now, form(name));
    return isRepeatable || (exposed.contains(name) && !objects.haveSameContent(before, now));
  }

  /** Returns the attributes that the request has not changed since the last write. */
  Set<String> unchanged() {
    Set<String> names = new HashSet<>(session.getAttributeNames());
    names.removeAll(assigned);
    names.removeAll(modified);
    return names;
  }

  /** Records that all changes so far are stored. */
  void written() {
    assigned.clear();
    modified.clear();
  }

  /**
   * Adopts the attributes that a concurrent request wrote, except for this request's changes.
   *
   * @param untouched attributes whose stored bytes that request has kept. Their forms can still
   *     differ, for example in the order of a set
   */
  void merge(SessionAttributes theirs, Set<String> untouched) {
    // Modifying an object must not undo its removal, which may be a logout.
    modified.retainAll(theirs.forms.keySet());
    Set<String> names = new HashSet<>(session.getAttributeNames());
    names.addAll(theirs.forms.keySet());
    names.removeAll(assigned);
    names.removeAll(modified);
    names.removeAll(untouched);
    for (String name : names) {
      byte[] form = theirs.forms.get(name);
      if (form == null) {
        session.removeAttribute(name);
        forms.remove(name);
      } else if (form.length == 0 || !Arrays.equals(form, forms.get(name))) {
        // An equal object stays, because the request may still hold it and modify it.
        session.setAttribute(name, theirs.session.getAttribute(name));
        forms.put(name, form);
      }
    }
  }
}
