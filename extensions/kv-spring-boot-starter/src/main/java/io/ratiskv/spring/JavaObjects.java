package io.ratiskv.spring;

import static java.util.Objects.requireNonNull;

import io.ratiskv.internal.ApplicationCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.NotSerializableException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Serializes cache entries and sessions with filtered Java serialization. If the application has a
 * {@link KvSerializer}, the application's values inside them are in its format. Thread-safe.
 *
 * <p>Java serialization is the default because JSON needs mapping rules for every session class.
 */
final class JavaObjects {
  private static final Logger LOG = LoggerFactory.getLogger(JavaObjects.class);

  private final TrustedClasses trusted;
  private final @Nullable ClassLoader loader;
  private final @Nullable KvSerializer custom;

  /**
   * Suppresses repeats: after a deployment, thousands of entries can be unreadable for one reason.
   */
  private volatile String lastWarning = "";

  JavaObjects(List<String> packages, @Nullable ClassLoader loader) {
    this(packages, loader, null);
  }

  /**
   * Creates a serializer.
   *
   * @param packages additional trusted packages, including their subpackages
   */
  JavaObjects(List<String> packages, @Nullable ClassLoader loader, @Nullable KvSerializer custom) {
    this.trusted = new TrustedClasses(packages);
    this.loader = loader;
    this.custom = custom;
  }

  /** A value in the custom serializer's format. This class name is part of the stored format. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Custom(byte[] bytes) implements Serializable {}

  /** Returns the object that represents an application's value inside a cache entry or session. */
  Object wrap(Object value) {
    return custom == null ? value : new Custom(custom.serialize(value));
  }

  /** Reverses {@link #wrap}; returns null if the value cannot be read. */
  @Nullable Object unwrap(@Nullable Object stored) {
    if (!(stored instanceof Custom value)) {
      return stored;
    }
    if (custom == null) {
      warnUnreadable("it was written by a KvSerializer bean, and this application has none");
      return null;
    }
    try {
      return ApplicationCode.call(() -> custom.deserialize(value.bytes()));
    } catch (RuntimeException | LinkageError e) {
      warnUnreadable(describe(e));
      LOG.debug("Deserialization failed", e);
      return null;
    }
  }

  /**
   * Serializes an object.
   *
   * @throws IllegalArgumentException if it cannot be serialized, or could not be read back
   */
  byte[] write(Object object) {
    return write(object, copy -> {});
  }

  /** Serializes an object, and passes a deserialized copy to a check that may throw. */
  byte[] write(Object object, Consumer<Object> check) {
    return write(object, UnaryOperator.identity(), check);
  }

  /** Like {@link #write(Object)}, but returns an amended form of the bytes if that can be read. */
  byte[] writeAmended(Object object, UnaryOperator<byte[]> amend) {
    return write(object, amend, copy -> {});
  }

  private byte[] write(Object object, UnaryOperator<byte[]> amend, Consumer<Object> check) {
    try {
      byte[] bytes = serialize(object);
      byte[] amended = amend.apply(bytes);
      if (!Arrays.equals(amended, bytes) && read(amended) != null) {
        return amended;
      }
      check.accept(deserialize(bytes));
      return bytes;
    } catch (Exception | StackOverflowError e) {
      ApplicationCode.restoreInterrupt(e);
      String remedy =
          e instanceof NotSerializableException
              ? ". Make that class Serializable, or the field that refers to it transient"
              : "";
      throw new IllegalArgumentException("Cannot store the object: " + describe(e) + remedy, e);
    }
  }

  /** Returns bytes that change when an application's value does; none if it is not serializable. */
  byte[] form(Object value) {
    return serializeOrEmpty(() -> wrap(value));
  }

  /**
   * Returns whether two {@linkplain #form forms} restore values with the same Java serialization;
   * false if the values have none.
   */
  boolean haveSameContent(byte[] form, byte[] other) {
    byte[] content = serializeOrEmpty(() -> requireNonNull(unwrap(deserialize(form))));
    return content.length > 0
        && Arrays.equals(content, serializeOrEmpty(() -> unwrap(deserialize(other))));
  }

  private static byte[] serializeOrEmpty(Callable<@Nullable Object> object) {
    try {
      return serialize(object.call());
    } catch (Exception | StackOverflowError e) {
      ApplicationCode.restoreInterrupt(e);
      return new byte[0];
    }
  }

  private static byte[] serialize(@Nullable Object object) throws IOException {
    ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(buffer)) {
      out.writeObject(object);
    }
    return buffer.toByteArray();
  }

  /** Deserializes an object; returns null if that fails, for example because its class changed. */
  @Nullable Object read(byte[] bytes) {
    try {
      return ApplicationCode.call(() -> deserialize(bytes));
    } catch (RuntimeException | LinkageError | StackOverflowError e) {
      warnUnreadable(describe(e));
      LOG.debug("Deserialization failed", e);
      return null;
    }
  }

  private void warnUnreadable(String reason) {
    if (!reason.equals(lastWarning)) {
      lastWarning = reason;
      LOG.warn("An unreadable cache entry or session is treated as absent: {}", reason);
    }
  }

  private Object deserialize(byte[] bytes) throws IOException, ClassNotFoundException {
    try (ObjectInputStream in = new SpringObjectInput(bytes, loader)) {
      in.setObjectInputFilter(trusted.forStream(in.getObjectInputFilter()));
      return in.readObject();
    }
  }

  /** Describes a failure. Includes its message only if that cannot contain stored data. */
  static String describe(Throwable failure) {
    Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
    if (cause instanceof TrustedClasses.Rejection) {
      return String.valueOf(cause.getMessage());
    }
    boolean namesOnlyClasses =
        Stream.of(
                ClassCastException.class,
                ClassNotFoundException.class,
                InvalidClassException.class,
                LinkageError.class,
                NotSerializableException.class)
            .anyMatch(type -> type.isInstance(cause));
    return namesOnlyClasses ? cause.toString() : cause.getClass().getName();
  }
}
