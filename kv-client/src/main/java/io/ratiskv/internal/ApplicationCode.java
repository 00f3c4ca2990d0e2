package io.ratiskv.internal;

import java.lang.reflect.UndeclaredThrowableException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Handles the checked exceptions that Kotlin, Scala and Lombok throw without declaring them. Code
 * that handles a failure of the application either catches {@link Throwable} or uses {@link #call}.
 */
public final class ApplicationCode {
  private ApplicationCode() {}

  /**
   * Returns the result of the code. An unchecked exception or an {@link Error} passes unchanged.
   *
   * @throws UndeclaredThrowableException if the code throws anything else, which is then the cause.
   *     An interrupt is {@linkplain #restoreInterrupt restored}
   */
  public static <T extends @Nullable Object> T call(Callable<T> code) {
    try {
      return code.call();
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      restoreInterrupt(e);
      throw new UndeclaredThrowableException(e, e.toString());
    }
  }

  /**
   * Sets the interrupt status if a failure that will not be rethrown has cleared it. Does nothing
   * on a network or timer thread, which is not the application's to interrupt.
   */
  public static void restoreInterrupt(Throwable failure) {
    if (failure instanceof InterruptedException && !CriticalThreads.isCurrent()) {
      Thread.currentThread().interrupt();
    }
  }
}
