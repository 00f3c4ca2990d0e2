package io.ratiskv.spring;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectStreamClass;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ConfigurableObjectInputStream;
import org.springframework.util.ClassUtils;

/**
 * Reads the objects that another version of Spring or Hibernate has serialized. Neither keeps the
 * {@code serialVersionUID} of its data classes and exceptions stable, so they are accepted as long
 * as their fields are the same, apart from the {@link ChangedFields}. Not thread-safe.
 */
final class SpringObjectInput extends ConfigurableObjectInputStream {
  /** Only these packages, because the comparison initializes a class before the filter sees it. */
  private static final List<String> DATA_PACKAGES =
      List.of(
          "org.hibernate.collection.",
          "org.springframework.cache.",
          "org.springframework.data.domain.",
          "org.springframework.data.geo.",
          "org.springframework.http.",
          "org.springframework.ui.",
          "org.springframework.util.",
          "org.springframework.validation.");

  private final @Nullable ClassLoader loader;
  private final ChangedFields changedFields = new ChangedFields();

  private boolean isInDescriptor;
  private String lastText = "";

  /** The local class of the current descriptor; null unless its version replaced the stored one. */
  private @Nullable ObjectStreamClass otherVersion;

  SpringObjectInput(byte[] bytes, @Nullable ClassLoader loader) throws IOException {
    super(new ByteArrayInputStream(bytes), loader);
    this.loader = loader;
    enableResolveObject(true);
  }

  /**
   * Returns the stored fields with the local version. A descriptor cannot be built or changed, but
   * Java reads its name with {@link #readUTF}, and then its version with {@link #readLong}.
   */
  @Override
  protected ObjectStreamClass readClassDescriptor() throws IOException, ClassNotFoundException {
    otherVersion = null;
    isInDescriptor = true;
    ObjectStreamClass stored = super.readClassDescriptor();
    isInDescriptor = false;
    if (otherVersion != null) {
      changedFields.compare(stored, otherVersion);
    }
    return stored;
  }

  @Override
  public String readUTF() throws IOException {
    lastText = super.readUTF();
    return lastText;
  }

  @Override
  public long readLong() throws IOException {
    long stored = super.readLong();
    ObjectStreamClass local = isInDescriptor ? dataClass(lastText) : null;
    if (local == null || local.getSerialVersionUID() == stored) {
      return stored;
    }
    otherVersion = local;
    return local.getSerialVersionUID();
  }

  @Override
  protected Object resolveObject(Object object) {
    changedFields.complete(object);
    return object;
  }

  /** Returns the local descriptor of a data class or exception; null for any other class. */
  private @Nullable ObjectStreamClass dataClass(String name) {
    if (!name.startsWith("org.springframework.") && !name.startsWith("org.hibernate.")) {
      return null;
    }
    try {
      Class<?> type = ClassUtils.forName(name, loader);
      boolean isData =
          Throwable.class.isAssignableFrom(type)
              || DATA_PACKAGES.stream().anyMatch(name::startsWith);
      return isData ? ObjectStreamClass.lookup(type) : null;
    } catch (ClassNotFoundException _) {
      // Java tolerates a missing class if it is only the value of a removed field.
      return null;
    }
  }
}
