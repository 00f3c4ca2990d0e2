package io.ratiskv.protocol;

import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.Nullable;

/**
 * Explains a lack of direct memory, in which gRPC buffers all messages. An open scan holds about
 * 3.5 MB of it, and Java buildpacks allow only 10 MiB. Thread-safe.
 */
public final class DirectMemory {
  private static final long ADVISED_BYTES = 64 << 20;
  private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

  private DirectMemory() {}

  /** Logs a warning if the limit is low, once for all clients and servers of this process. */
  public static void warnIfLow(Consumer<String> log) {
    if (isLow() && !HAS_WARNED.getAndSet(true)) {
      log.accept("Concurrent scans and large values may fail, because " + advice());
    }
  }

  /** Returns whether a flag has set a low limit. Without one, the limit is the size of the heap. */
  public static boolean isLow() {
    return PlatformDependent.maxDirectMemory()
        < Math.min(ADVISED_BYTES, Runtime.getRuntime().maxMemory());
  }

  /** Returns whether a failure, or one of its causes, reports that direct memory ran out. */
  public static boolean isExhausted(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      // The JDK has no error class for it.
      if (cause instanceof OutOfMemoryError
          && String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT).contains("direct")) {
        return true;
      }
    }
    return false;
  }

  /** Returns a clause that names the limit, and the flag that raises it. */
  public static String advice() {
    long limit = PlatformDependent.maxDirectMemory();
    return "this JVM's direct memory is limited to "
        + (limit >> 20)
        + " MiB; start it with -XX:MaxDirectMemorySize="
        + (Math.max(ADVISED_BYTES, 2 * limit) >> 20)
        + "m or more";
  }
}
