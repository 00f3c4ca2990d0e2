package io.ratiskv.spring;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Identifies equal cache keys across JVMs. Neither {@code toString()} nor {@code hashCode()} can:
 * sets print in any order, and the hash code of an enum differs between JVMs. Unequal keys may have
 * the same fingerprint.
 *
 * <p>The fields that a custom {@code equals()} compares are unknown, so a fingerprint has two
 * texts. Equal keys share at least one, unless their class both ignores fields and hashes an enum.
 *
 * @param byFields describes an object with a custom {@code equals()} by its fields
 * @param byHash describes such an object by its hash code
 * @param printsAlike whether equal keys are known to have the same {@code toString()}
 */
record KeyFingerprint(String byFields, String byHash, boolean printsAlike) {
  /** Bounds the traversal of a cyclic or huge object graph. */
  private static final int MAX_OBJECT_DEPTH = 3;

  private static final Set<Class<?>> VALUE_TYPES =
      Set.of(String.class, BigDecimal.class, BigInteger.class, Locale.class, UUID.class);

  /** Returns the distinct texts; none if the key's {@code toString()} is enough. */
  List<String> texts() {
    return printsAlike ? List.of() : Stream.of(byFields, byHash).distinct().toList();
  }

  static KeyFingerprint of(Object key) {
    return of(key, 0);
  }

  private static KeyFingerprint of(@Nullable Object key, int depth) {
    return switch (key) {
      case null -> new KeyFingerprint("null", "null", true);
      case Enum<?> constant -> of(constant.name());
      case Class<?> type -> of(type.getName());
      case Object _ when isValue(key.getClass()) ->
          new KeyFingerprint(String.valueOf(key), String.valueOf(key), true);
      case Object _ when key.getClass().isArray() -> {
        IntStream positions = IntStream.range(0, Array.getLength(key));
        yield join(positions.mapToObj(i -> of(Array.get(key, i), depth)).toList(), true);
      }
      // Inside an object, a collection of another library may be lazy, and must not be loaded.
      case Object _ when depth > 0 && !key.getClass().getName().startsWith("java.") ->
          ofObject(key, depth);
      case Map<?, ?> map -> unordered(map.entrySet(), depth);
      case Map.Entry<?, ?> entry ->
          join(List.of(of(entry.getKey(), depth), of(entry.getValue(), depth)), false);
      case List<?> list -> join(each(list, depth), true);
      case Collection<?> collection -> unordered(collection, depth);
      default -> ofObject(key, depth);
    };
  }

  private static boolean isValue(Class<?> type) {
    return ClassUtils.isPrimitiveWrapper(type)
        || VALUE_TYPES.contains(type)
        || type.getPackageName().equals("java.time");
  }

  private static KeyFingerprint ofObject(Object key, int depth) {
    Class<?> type = key.getClass();
    boolean comparesAllFields =
        type == SimpleKey.class || isGenerated(type, "equals", Object.class);
    if (comparesAllFields) {
      boolean printsAllFields = type == SimpleKey.class || isGenerated(type, "toString");
      return join(each(fields(key), depth), printsAllFields);
    }
    if (depth == MAX_OBJECT_DEPTH) {
      return new KeyFingerprint("", "", false);
    }
    List<@Nullable Object> fields = fields(key);
    // The fields of the JDK's classes are closed to reflection.
    boolean isOpaque = fields.isEmpty() && declaringClass(type, "hashCode") != Object.class;
    String hash = depth == 0 || isOpaque ? "#" + key.hashCode() : "";
    return new KeyFingerprint(
        isOpaque ? hash : join(each(fields, depth + 1), false).byFields, hash, false);
  }

  /** Returns whether the compiler generated this record method; it declares such methods final. */
  private static boolean isGenerated(Class<?> type, String method, Class<?>... parameters) {
    return type.isRecord()
        && Modifier.isFinal(ClassUtils.getMethod(type, method, parameters).getModifiers());
  }

  private static Class<?> declaringClass(Class<?> type, String method) {
    return ClassUtils.getMethod(type, method).getDeclaringClass();
  }

  /** Returns the values of the serializable fields; none for the classes of the JDK. */
  private static List<@Nullable Object> fields(Object key) {
    List<Field> fields = new ArrayList<>();
    ReflectionUtils.doWithFields(
        key.getClass(),
        fields::add,
        field ->
            (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                && field.trySetAccessible());
    fields.sort(Comparator.comparing(Field::getName));
    List<@Nullable Object> values = new ArrayList<>();
    fields.forEach(field -> values.add(ReflectionUtils.getField(field, key)));
    return values;
  }

  private static List<KeyFingerprint> each(Collection<?> parts, int depth) {
    return parts.stream().map(part -> of(part, depth)).toList();
  }

  private static KeyFingerprint unordered(Collection<?> elements, int depth) {
    List<KeyFingerprint> parts = each(elements, depth);
    return new KeyFingerprint(
        list(parts.stream().map(KeyFingerprint::byFields).sorted()),
        list(parts.stream().map(KeyFingerprint::byHash).sorted()),
        false);
  }

  private static KeyFingerprint join(List<KeyFingerprint> parts, boolean printsInOrder) {
    return new KeyFingerprint(
        list(parts.stream().map(KeyFingerprint::byFields)),
        list(parts.stream().map(KeyFingerprint::byHash)),
        printsInOrder && parts.stream().allMatch(KeyFingerprint::printsAlike));
  }

  private static String list(Stream<String> texts) {
    return texts.collect(joining(",", "[", "]"));
  }
}
