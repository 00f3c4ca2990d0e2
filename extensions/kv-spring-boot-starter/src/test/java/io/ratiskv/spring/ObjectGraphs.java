package io.ratiskv.spring;

import static java.util.stream.Collectors.joining;

import java.io.Externalizable;
import java.io.IOException;
import java.io.ObjectInput;
import java.io.ObjectInputStream;
import java.io.ObjectOutput;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Generates serializable objects that share parts and contain cycles, and describes them. */
final class ObjectGraphs {
  /** A mutable object of an application. */
  static class Bean implements Serializable {
    private static final long serialVersionUID = 1;
    long number;

    @SuppressWarnings("serial") // Always serializable here.
    @Nullable Object part;

    List<@Nullable Object> content() {
      return Arrays.asList(number, part);
    }
  }

  /** Follows the specification, with further data after its fields. */
  static final class Custom extends Bean {
    private static final long serialVersionUID = 1;
    long own;
    transient @Nullable Object extra;

    private void writeObject(ObjectOutputStream out) throws IOException {
      out.defaultWriteObject();
      out.write(new byte[(int) (own & 0x7ff)]);
      out.writeObject(extra);
      out.writeUnshared("unshared");
    }

    private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
      in.defaultReadObject();
      in.readFully(new byte[(int) (own & 0x7ff)]);
      extra = in.readObject();
    }

    @Override
    List<@Nullable Object> content() {
      return Arrays.asList(number, part, own, extra);
    }
  }

  /** Writes an object before its fields, or instead of them, against the specification. */
  static final class Irregular extends Bean {
    private static final long serialVersionUID = 1;
    long own;
    transient @Nullable Object extra;

    private void writeObject(ObjectOutputStream out) throws IOException {
      out.writeObject(extra);
      if (number % 2 == 0) {
        out.defaultWriteObject();
      }
    }

    private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
      extra = in.readObject();
      if (number % 2 == 0) {
        in.defaultReadObject();
      }
    }

    @Override
    List<@Nullable Object> content() {
      return Arrays.asList(number, part, own, extra);
    }
  }

  public static final class External extends Bean implements Externalizable {
    private static final long serialVersionUID = 1;

    public External() {}

    @Override
    public void writeExternal(ObjectOutput out) throws IOException {
      out.writeLong(number);
      out.writeObject(part);
    }

    @Override
    public void readExternal(ObjectInput in) throws IOException, ClassNotFoundException {
      number = in.readLong();
      part = in.readObject();
    }
  }

  @SuppressWarnings("serial") // Always serializable here.
  record ItemV1(char unit, Object part) implements Serializable {}

  @SuppressWarnings("serial") // Always serializable here.
  record ItemV2(char unit, Object part, long added) implements Serializable {}

  private final Random random;
  private final boolean hasIrregular;
  private final List<Object> earlier = new ArrayList<>();

  ObjectGraphs(Random random, boolean hasIrregular) {
    this.random = random;
    this.hasIrregular = hasIrregular;
  }

  /** Returns an object that may be or contain earlier ones. */
  Object next(int depth) {
    if (!earlier.isEmpty() && random.nextInt(8) == 0) {
      return earlier.get(random.nextInt(earlier.size()));
    }
    Object object = depth == 0 || random.nextInt(4) == 0 ? leaf() : container(depth - 1);
    earlier.add(object);
    return object;
  }

  private Object leaf() {
    DayOfWeek day = DayOfWeek.of(1 + random.nextInt(2));
    return switch (random.nextInt(14)) {
      case 0, 1 -> day;
      case 2, 3 -> day.name();
      case 4 -> EnumSet.of(day);
      case 5 -> number();
      case 6 -> BigDecimal.valueOf(number(), 2);
      case 7 -> Instant.ofEpochSecond(random.nextInt()).atZone(ZoneId.of("Europe/Paris"));
      case 8 -> new long[] {number(), number()};
      case 9 -> new HashSet<>(List.of("a", "b" + random.nextInt(9)));
      case 10 -> pick(Locale.UK, String.class, long[].class, List.of(), Collections.emptyMap());
      case 11 -> random.nextInt(40) == 0 ? "long".repeat(17_000) : "\0é€";
      default -> pick("", "a", "tea", "Ljava/lang/Object;");
    };
  }

  private Object container(int depth) {
    List<Object> parts = Stream.generate(() -> next(depth)).limit(1 + random.nextInt(3)).toList();
    Map<String, Object> named = new HashMap<>();
    parts.forEach(part -> named.put("key" + random.nextInt(9), part));
    return switch (random.nextInt(hasIrregular ? 13 : 12)) {
      case 0 -> new ArrayList<>(parts);
      case 1 -> Collections.unmodifiableList(new CopyOnWriteArrayList<>(parts));
      case 2 -> List.copyOf(parts);
      case 3 -> Arrays.copyOf(parts.toArray(), 4);
      case 4 -> pick(named, new TreeMap<>(named), new ConcurrentHashMap<>(named));
      case 5, 6, 7 -> new ItemV2((char) number(), parts.get(0), 1 + random.nextInt(9));
      case 8 -> fill(new Bean(), parts.get(0));
      case 9 -> fill(new External(), parts.get(0));
      case 10 -> {
        Bean cyclic = new Bean();
        yield fill(cyclic, new ArrayList<>(List.of(parts.get(0), cyclic)));
      }
      case 11 -> {
        Custom custom = new Custom();
        custom.own = number();
        custom.extra = next(depth);
        yield fill(custom, parts.get(0));
      }
      default -> {
        Irregular irregular = new Irregular();
        irregular.own = number();
        irregular.extra = next(0);
        yield fill(irregular, parts.get(0));
      }
    };
  }

  private Bean fill(Bean bean, Object part) {
    bean.number = number();
    bean.part = part;
    return bean;
  }

  /** Returns a number whose bytes often look like the type codes and lengths of a stream. */
  private long number() {
    long number = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      number = number << 8 | pick(0, 0, 1, 2, 3, 0x70, 0x70, 0x77, 0x70 + random.nextInt(15));
    }
    return number;
  }

  @SafeVarargs
  private <T> T pick(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Returns a text with the object's whole content, which shows the beans and lists it shares. */
  static String describe(@Nullable Object object) {
    return describe(object, new IdentityHashMap<>());
  }

  private static String describe(@Nullable Object object, Map<Object, Integer> seen) {
    if (object instanceof Bean || object instanceof ArrayList) {
      Integer position = seen.putIfAbsent(object, seen.size());
      if (position != null) {
        return "#" + position;
      }
    }
    Collection<?> parts = partsOf(object);
    String type = object == null ? "" : object.getClass().getSimpleName();
    return parts == null
        ? type + ":" + object
        : parts.stream().map(part -> describe(part, seen)).collect(joining(",", type + "(", ")"));
  }

  private static @Nullable Collection<?> partsOf(@Nullable Object object) {
    return switch (object) {
      case Bean bean -> bean.content();
      case ItemV2 item -> List.of(item.unit(), item.part(), item.added());
      case Map<?, ?> map ->
          new TreeMap<Object, Object>(map)
              .entrySet().stream().flatMap(it -> Stream.of(it.getKey(), it.getValue())).toList();
      case Object[] array -> Arrays.asList(array);
      case long[] array -> Arrays.stream(array).boxed().toList();
      case HashSet<?> set -> set.stream().sorted().toList();
      case Collection<?> collection -> collection;
      case null, default -> null;
    };
  }
}
