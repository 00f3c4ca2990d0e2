package io.ratiskv.spring;

import static java.util.Objects.requireNonNull;
import static org.springframework.beans.ConfigurablePropertyAccessor.DEFAULT_MAX_NESTED_PATH_DEPTH;

import java.io.InvalidClassException;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * The fields that only some versions of Spring's and Hibernate's data classes have. Java leaves a
 * field that was not stored at 0 or null. Validation errors would then reject each nested property,
 * and an entity's list would have no elements. So only a change that is listed here is accepted.
 *
 * <p>An instance serves one stream, and is not thread-safe.
 */
final class ChangedFields {
  /** Computes a field's value for an object that was stored without it. */
  private interface Initializer extends Function<Object, @Nullable Object> {}

  private static final Map<String, Initializer> KNOWN =
      Map.of(
          "BeanPropertyBindingResult.maxNestedPathDepth",
          _ -> DEFAULT_MAX_NESTED_PATH_DEPTH,
          "DirectFieldBindingResult.maxNestedPathDepth",
          _ -> DEFAULT_MAX_NESTED_PATH_DEPTH,
          "DirectFieldBindingResult.autoGrowCollectionLimit",
          _ -> Integer.MAX_VALUE,
          "AbstractPersistentCollection.temporalIdentifier",
          _ -> null,
          "PersistentBag.collection",
          copyOf("bag"),
          "PersistentBag.providedCollection",
          copyOf("bag"),
          "PersistentIdentifierBag.collection",
          copyOf("values"),
          "PersistentIdentifierBag.providedValues",
          copyOf("values"));

  private final Map<Field, Initializer> missing = new HashMap<>();

  /**
   * Notes the fields that the stored version of a class lacks.
   *
   * @throws InvalidClassException if the versions differ in a field that is not listed
   */
  void compare(ObjectStreamClass stored, ObjectStreamClass local) throws InvalidClassException {
    Class<?> type = local.forClass();
    for (String name : fieldsOnlyIn(stored, local)) {
      var _ = initializer(type, name);
    }
    for (String name : fieldsOnlyIn(local, stored)) {
      Initializer initializer = initializer(type, name);
      missing.put(field(type, name), initializer);
    }
  }

  /** Initializes the missing fields of an object that has just been read. */
  void complete(Object object) {
    missing.forEach((field, initializer) -> {
      if (field.getDeclaringClass().isInstance(object)) {
        Object value = ReflectionUtils.getField(field, object);
        // The attributes of one session can come from both versions.
        if (value == null || Integer.valueOf(0).equals(value)) {
          ReflectionUtils.setField(field, object, initializer.apply(object));
        }
      }
    });
  }

  /** Returns the names of the fields that the other class lacks, or has with another type. */
  private static List<String> fieldsOnlyIn(ObjectStreamClass type, ObjectStreamClass other) {
    return Arrays.stream(type.getFields())
        .filter(field -> !field.toString().equals(String.valueOf(other.getField(field.getName()))))
        .map(ObjectStreamField::getName)
        .toList();
  }

  private static Initializer initializer(Class<?> type, String field) throws InvalidClassException {
    Initializer initializer = KNOWN.get(type.getSimpleName() + "." + field);
    if (initializer == null) {
      throw new InvalidClassException(type.getName(), "the stored version has other fields");
    }
    return initializer;
  }

  private static Initializer copyOf(String name) {
    return object -> ReflectionUtils.getField(field(object.getClass(), name), object);
  }

  private static Field field(Class<?> type, String name) {
    Field field = requireNonNull(ReflectionUtils.findField(type, name), name);
    ReflectionUtils.makeAccessible(field);
    return field;
  }
}
