package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/**
 * Implements {@link Codec#ordered}: flattens a key into components, and joins their {@linkplain
 * OrderedText texts} with a separator that sorts before all of their characters. Immutable.
 */
final class OrderedCodec<T> implements Codec<T> {
  static final char SEPARATOR = '#';

  private final Shape shape;

  /** For each component, the component itself and then the records that start with it. */
  private final List<List<Shape>> startingAt = new ArrayList<>();

  OrderedCodec(Class<T> type) {
    shape = analyze(type, type.getSimpleName(), new HashSet<>());
  }

  private Shape analyze(Class<?> type, String name, Set<Class<?>> enclosing) {
    OrderedText<?> text = OrderedText.of(MethodType.methodType(type).wrap().returnType());
    if (text != null) {
      Shape component = new Component(name, text);
      startingAt.add(new ArrayList<>(List.of(component)));
      return component;
    }
    if (!type.isRecord() || type.getRecordComponents().length == 0 || !enclosing.add(type)) {
      throw new IllegalArgumentException(
          ("%s has the type %s, but an ordered key must be a number, String, Instant, LocalDate,"
                  + " UUID or boolean, or a non-empty, non-recursive record of those")
              .formatted(name, type.getTypeName()));
    }
    int start = startingAt.size();
    List<Method> accessors = new ArrayList<>();
    List<Shape> fields = new ArrayList<>();
    for (RecordComponent field : type.getRecordComponents()) {
      accessors.add(accessible(field.getAccessor()));
      fields.add(analyze(field.getType(), name + "." + field.getName(), enclosing));
    }
    enclosing.remove(type);
    Shape tuple = new Tuple(name, constructor(type, accessors), accessors, fields);
    startingAt.get(start).add(tuple);
    return tuple;
  }

  private static Constructor<?> constructor(Class<?> type, List<Method> accessors) {
    try {
      return accessible(
          type.getDeclaredConstructor(
              accessors.stream().map(Method::getReturnType).toArray(Class<?>[]::new)));
    } catch (NoSuchMethodException e) {
      throw new IllegalArgumentException(type.getName() + " has no canonical constructor", e);
    }
  }

  private static <M extends Executable> M accessible(M member) {
    if (!member.trySetAccessible()) {
      throw new IllegalArgumentException(
          "Cannot access %s; open its package in module-info.java"
              .formatted(member.getDeclaringClass().getName()));
    }
    return member;
  }

  @Override
  public byte[] encode(T value) {
    List<String> texts = new ArrayList<>();
    shape.print(shape.type().cast(requireNonNull(value, "value")), texts);
    return join(texts);
  }

  /** Encodes the first components of a key. A record stands for all of its components. */
  byte[] encodeLeading(List<Object> values) {
    return join(printLeading(values));
  }

  /** Returns whether a key has further components after these first ones. */
  boolean continuesAfter(List<Object> values) {
    return printLeading(values).size() < startingAt.size();
  }

  private List<String> printLeading(List<Object> values) {
    List<String> texts = new ArrayList<>();
    for (Object value : values) {
      if (texts.size() == startingAt.size()) {
        throw new IllegalArgumentException(
            "too many components: a key of " + typeName() + " has " + startingAt.size());
      }
      printAsOneOf(startingAt.get(texts.size()), value, texts);
    }
    return texts;
  }

  private static void printAsOneOf(List<Shape> shapes, Object value, List<String> texts) {
    for (Shape each : shapes) {
      if (each.type().isInstance(value)) {
        each.print(value, texts);
        return;
      }
    }
    Shape component = shapes.get(0);
    // All numbers share one format, so the literal 7 can stand for 7L or 7.0.
    boolean isInteger = value instanceof Integer || value instanceof Long;
    if (!isInteger || !Number.class.isAssignableFrom(component.type())) {
      throw new IllegalArgumentException(
          "the key component %s must be a %s, got a %s"
              .formatted(component.name(), component.type().getName(), value.getClass().getName()));
    }
    texts.add(OrderedText.number(value.toString()));
  }

  private static byte[] join(List<String> texts) {
    return Calls.utf8(String.join(String.valueOf(SEPARATOR), texts), "key");
  }

  @Override
  public T decode(byte[] bytes) {
    List<String> texts = List.of(new String(bytes, UTF_8).split(String.valueOf(SEPARATOR), -1));
    if (texts.size() != startingAt.size()) {
      throw new IllegalArgumentException(
          "the key must have " + startingAt.size() + " components, but has " + texts.size());
    }
    @SuppressWarnings("unchecked") // The shape is that of T.
    T key = (T) shape.parse(texts.iterator());
    // Any other spelling would sort in the wrong place, and get() would not find it.
    if (!Arrays.equals(encode(key), bytes)) {
      throw new IllegalArgumentException("the key is not in the format of Codec.ordered");
    }
    return key;
  }

  @Override
  public String typeName() {
    return shape.type().getTypeName();
  }

  /** A key, or a field of it at any depth. */
  private sealed interface Shape {
    String name();

    Class<?> type();

    void print(Object value, List<String> texts);

    Object parse(Iterator<String> texts);
  }

  private record Component(String name, OrderedText<?> text) implements Shape {
    @Override
    public Class<?> type() {
      return text.type();
    }

    @Override
    public void print(Object value, List<String> texts) {
      texts.add(text.print(value));
    }

    @Override
    public Object parse(Iterator<String> texts) {
      return text.parser().apply(texts.next());
    }
  }

  private record Tuple(
      String name, Constructor<?> constructor, List<Method> accessors, List<Shape> fields)
      implements Shape {
    @Override
    public Class<?> type() {
      return constructor.getDeclaringClass();
    }

    @Override
    public void print(Object value, List<String> texts) {
      try {
        for (int i = 0; i < fields.size(); i++) {
          Object field = accessors.get(i).invoke(value);
          if (field == null) {
            throw new IllegalArgumentException(
                "the key component " + fields.get(i).name() + " must not be null");
          }
          fields.get(i).print(field, texts);
        }
      } catch (ReflectiveOperationException e) {
        throw new IllegalArgumentException("an accessor of " + name + " failed", e);
      }
    }

    @Override
    public Object parse(Iterator<String> texts) {
      Object[] values = new Object[fields.size()];
      Arrays.setAll(values, i -> fields.get(i).parse(texts));
      try {
        return constructor.newInstance(values);
      } catch (ReflectiveOperationException e) {
        throw new IllegalArgumentException("the constructor of " + name + " failed", e);
      }
    }
  }
}
