package io.ratiskv.testing;

import static io.ratiskv.testing.Undeclared.raise;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.provider.Arguments;
import org.slf4j.LoggerFactory;

/**
 * A fixture for tests that throw from every place where a library calls application code. Each
 * place is tried with each kind of failure.
 */
@Timeout(value = 4 * CallbackFailures.WAIT_SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
public abstract class CallbackFailures {
  protected static final int WAIT_SECONDS = 15;

  private static final List<String> RESOURCES =
      List.of("ratiskv_leases", "ratiskv_read_views", "ratiskv_scans", "ratiskv_watches");

  private static final List<Named<Supplier<Throwable>>> FAILURES =
      List.of(
          named("an unchecked exception", IllegalStateException::new),
          named("a checked exception", IOException::new),
          named("an InterruptedException", InterruptedException::new),
          named("a plain Throwable", Throwable::new),
          named("an Error", Error::new));

  private final Reports reports = new Reports();

  /** What {@link #fail} throws in the current row. */
  protected Throwable failure = new AssertionError("no row has begun");

  /** Makes a library call {@link #fail}, and checks what the application then sees. */
  public interface Place<T> {
    void check(T test) throws Exception;
  }

  /** Returns each pair of a place and a {@code Supplier<Throwable>}. */
  protected static <T> Stream<Arguments> withEachFailure(List<Named<Place<T>>> places) {
    return places.stream().flatMap(place -> FAILURES.stream().map(kind -> arguments(place, kind)));
  }

  @BeforeEach
  final void collectReports() {
    reports.start();
  }

  @AfterEach
  final void restoreReporting() {
    reports.stop();
  }

  /** Runs one row, which must leave no interrupt behind. */
  protected final void run(Supplier<Throwable> kind, Executable row) throws Throwable {
    failure = kind.get();
    row.execute();
    assertThat(Thread.interrupted()).as("an unexpected interrupt").isFalse();
  }

  /** Runs one row, which must also leave nothing open on the server that has these gauges. */
  protected final void run(Supplier<Throwable> kind, Executable row, ToDoubleFunction<String> gauge)
      throws Throwable {
    // Not zero if an earlier row has failed.
    double heldBefore = RESOURCES.stream().mapToDouble(gauge).sum();
    run(kind, row);
    await("nothing is held", () -> RESOURCES.stream().mapToDouble(gauge).sum() <= heldBefore);
  }

  protected final boolean isLogged() {
    return reports.logged.contains(failure);
  }

  /** Plays the application's code. */
  @SuppressWarnings("TypeParameterUnusedInFormals") // It never returns.
  protected final <T> T fail() {
    throw raise(failure);
  }

  protected final void assertPassedOn(ThrowingCallable call) {
    assertThatThrownBy(call).isSameAs(failure);
  }

  /** Checks and clears the interrupt status, after a failure that was not passed on. */
  protected final void assertInterruptRestored() {
    assertThat(Thread.interrupted()).isEqualTo(failure instanceof InterruptedException);
  }

  protected final void awaitReport() {
    await("the failure is reported", () -> isLogged() || reports.uncaught.contains(failure));
  }

  protected static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .dontCatchUncaughtExceptions()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(5))
        .atMost(WAIT_SECONDS, SECONDS)
        .until(condition);
  }

  protected static <T> T result(CompletableFuture<T> future) throws Exception {
    return future.get(WAIT_SECONDS, SECONDS);
  }

  protected static List<Throwable> causes(Throwable thrown) {
    return Stream.iterate(thrown, each -> each != null, Throwable::getCause).toList();
  }

  /** Collects the exceptions that the libraries log or leave uncaught, and their causes. */
  private static final class Reports extends AppenderBase<ILoggingEvent> {
    final Queue<Throwable> logged = new ConcurrentLinkedQueue<>();
    final Queue<Throwable> uncaught = new ConcurrentLinkedQueue<>();

    private final Logger libraries = (Logger) LoggerFactory.getLogger("io.ratiskv");
    private final @Nullable Level level = libraries.getLevel();
    private final Thread.@Nullable UncaughtExceptionHandler handler =
        Thread.getDefaultUncaughtExceptionHandler();

    @Override
    public void start() {
      super.start();
      libraries.setLevel(Level.WARN);
      libraries.setAdditive(false);
      libraries.addAppender(this);
      Thread.setDefaultUncaughtExceptionHandler((thread, e) -> uncaught.add(e));
    }

    @Override
    protected void append(ILoggingEvent event) {
      if (event.getThrowableProxy() instanceof ThrowableProxy proxy) {
        logged.addAll(causes(proxy.getThrowable()));
      }
    }

    @Override
    public void stop() {
      Thread.setDefaultUncaughtExceptionHandler(handler);
      libraries.detachAppender(this);
      libraries.setAdditive(true);
      libraries.setLevel(level);
      super.stop();
    }
  }
}
