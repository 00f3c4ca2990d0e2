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
 * Reads the objects that another version of Spring has serialized. Many of Spring's data classes
 * declare no {@code serialVersionUID}, so Java would reject them after any change of a method. They
 * are accepted as long as their fields are the same.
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
    ObjectStreamClass local = ObjectStreamClass.lookup(resolveClass(stored));
    boolean differsOnlyInMethods =
        local != null
            && local.getSerialVersionUID() != stored.getSerialVersionUID()
            && !declaresVersion(local.forClass())
            && fields(local).equals(fields(stored));
    return differsOnlyInMethods ? local : stored;
  }

  private static boolean declaresVersion(Class<?> type) {
    return Arrays.stream(type.getDeclaredFields())
        .anyMatch(field -> field.getName().equals("serialVersionUID"));
  }

  /** Returns the type and name of each field, in the order of the stream. */
  private static List<String> fields(ObjectStreamClass type) {
    return Arrays.stream(type.getFields()).map(String::valueOf).toList();
  }
}
