package io.ratiskv.cli.console;

import java.io.FileDescriptor;
import java.lang.ProcessBuilder.Redirect;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.Set;

/**
 * The caller's standard output. The launcher may have moved it to another file descriptor, so that
 * no log of the JVM or of a library can reach it.
 *
 * <p>Java has no API for an inherited descriptor, so this class uses reflection. Opening {@code
 * /dev/fd/N} would fail for a socket or another user's pipe, and would not share a file's offset.
 */
public final class StandardOutput {
  /** The system property with the descriptor's number. A child JVM must not inherit it. */
  public static final String PROPERTY = "kv.output";

  private static final Set<String> NAMES = Set.of("/dev/stdout", "/dev/fd/1", "/proc/self/fd/1");

  private StandardOutput() {}

  /** Returns whether the caller means its standard output, which this path may no longer open. */
  public static boolean isNamedBy(Path file) {
    return NAMES.contains(file.toString());
  }

  static FileDescriptor descriptor() {
    Integer number = Integer.getInteger(PROPERTY);
    if (number == null) {
      return FileDescriptor.out;
    }
    try {
      FileDescriptor moved = new FileDescriptor();
      descriptorField(FileDescriptor.class).setInt(moved, number);
      return moved;
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  /** Returns the redirect with which a child process writes to the caller's standard output. */
  public static Redirect ofChild() {
    Integer number = Integer.getInteger(PROPERTY);
    if (number == null) {
      return Redirect.INHERIT;
    }
    try {
      // ProcessBuilder.startPipeline passes descriptors to its processes with this class.
      Class<?> type = Class.forName("java.lang.ProcessBuilder$RedirectPipeImpl");
      Constructor<?> constructor = type.getDeclaredConstructor();
      constructor.setAccessible(true);
      Redirect redirect = (Redirect) constructor.newInstance();
      descriptorField(FileDescriptor.class).setInt(descriptorField(type).get(redirect), number);
      return redirect;
    } catch (ReflectiveOperationException e) {
      throw unsupported(e);
    }
  }

  private static Field descriptorField(Class<?> type) throws NoSuchFieldException {
    Field field = type.getDeclaredField("fd");
    field.setAccessible(true);
    return field;
  }

  private static IllegalStateException unsupported(Exception cause) {
    return new IllegalStateException(
        "Java "
            + Runtime.version()
            + " cannot separate its logs from standard output. Unset KV_JAVA_OPTS,"
            + " JAVA_TOOL_OPTIONS, JDK_JAVA_OPTIONS and _JAVA_OPTIONS",
        cause);
  }
}
