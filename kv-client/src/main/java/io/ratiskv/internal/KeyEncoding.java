package io.ratiskv.internal;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells a JSON codec that it is encoding a map's key, whose bytes must never change. A thread-local
 * flag also reaches a codec that the application has wrapped in its own.
 */
public final class KeyEncoding {
  private static final ThreadLocal<Boolean> ACTIVE = ThreadLocal.withInitial(() -> false);

  private KeyEncoding() {}

  /** Returns the result of a function that calls the codec of a key on this thread. */
  public static <T extends @Nullable Object> T run(Supplier<T> encoder) {
    boolean wasActive = isActive();
    ACTIVE.set(true);
    try {
      return encoder.get();
    } finally {
      ACTIVE.set(wasActive);
    }
  }

  /** Returns whether the current thread is inside {@link #run}. */
  public static boolean isActive() {
    return ACTIVE.get();
  }
}
