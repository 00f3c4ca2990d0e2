package io.ratiskv.spring;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectStreamClass;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ConfigurableObjectInputStream;

/**
 * Reads the objects that another version of Spring has serialized. Spring does not keep the {@code
 * serialVersionUID} of its data classes stable, so they are accepted as long as their fields are
 * the same.
 */
final class SpringObjectInput extends ConfigurableObjectInputStream {
  /** Only these packages, because the comparison initializes a class before the filter sees it. */
  private static final List<String> DATA_PACKAGES =
      Stream.of("cache", "data.domain", "data.geo", "http", "ui", "util", "validation")
          .map(name -> "org.springframework." + name + ".")
          .toList();

  SpringObjectInput(byte[] bytes, @Nullable ClassLoader loader) throws IOException {
    super(new ByteArrayInputStream(bytes), loader);
  }

  @Override
  protected ObjectStreamClass readClassDescriptor() throws IOException, ClassNotFoundException {
    ObjectStreamClass stored = super.readClassDescriptor();
    if (DATA_PACKAGES.stream().noneMatch(stored.getName()::startsWith)) {
      return stored;
    }
    ObjectStreamClass local;
    try {
      local = ObjectStreamClass.lookup(resolveClass(stored));
    } catch (ClassNotFoundException _) {
      // Java tolerates a missing class if it is only the value of a removed field.
      return stored;
    }
    boolean differsOnlyInVersion =
        local != null
            && local.getSerialVersionUID() != stored.getSerialVersionUID()
            && fields(local).equals(fields(stored));
    return differsOnlyInVersion ? local : stored;
  }

  /** Returns the type and name of each field, in the order of the stream. */
  private static List<String> fields(ObjectStreamClass type) {
    return Arrays.stream(type.getFields()).map(String::valueOf).toList();
  }
}
