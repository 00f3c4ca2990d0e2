package io.ratiskv.client;

import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.reactivestreams.tck.TestEnvironment;
import org.reactivestreams.tck.flow.FlowPublisherVerification;
import org.testng.SkipException;

/** Runs the Reactive Streams TCK against the publisher of a scan. */
class ScanPublisherConformanceTest {
  /** Enough keys for several pages. */
  private static final int KEYS = 3 * ServedState.PAGE;

  private static final long SIGNAL_TIMEOUT_MILLIS = 30_000;
  private static final long NO_SIGNAL_MILLIS = 20;

  @AutoClose private static final FakeCluster CLUSTER = new FakeCluster(1);

  @AutoClose
  private final KvClient kv =
      KvClient.builder().endpoints(CLUSTER.endpoints()).timeout(Duration.ofMinutes(1)).build();

  @TestFactory
  Stream<DynamicTest> aScanPublisherConformsToReactiveStreams() {
    Transaction fill = new Transaction();
    for (int i = 0; i < KEYS; i++) {
      fill.put("key/" + i, "value");
    }
    kv.commit(fill);
    return Stream.of(Verification.class.getMethods())
        .filter(method -> method.isAnnotationPresent(org.testng.annotations.Test.class))
        .filter(ScanPublisherConformanceTest::applies)
        .sorted(Comparator.comparing(Method::getName))
        .map(method -> dynamicTest(method.getName(), () -> run(method)));
  }

  /** Excludes the TCK's placeholder tests, and the test that needs 2^31 elements. */
  private static boolean applies(Method rule) {
    return !rule.getName().startsWith("untested_")
        && !rule.getName().endsWith("WhenPendingAboveLongMaxValue");
  }

  private void run(Method rule) throws Throwable {
    try {
      rule.invoke(new Verification());
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof SkipException skipped) {
        abort(skipped.getMessage());
      }
      throw e.getCause();
    }
  }

  private final class Verification extends FlowPublisherVerification<Entry> {
    Verification() {
      super(new TestEnvironment(SIGNAL_TIMEOUT_MILLIS, NO_SIGNAL_MILLIS, NO_SIGNAL_MILLIS), 1_000);
    }

    @Override
    public Flow.Publisher<Entry> createFlowPublisher(long elements) {
      return elements == 0
          ? kv.async().scan(KeyRange.prefix("nothing/"))
          : kv.async().scan(Scan.of(KeyRange.prefix("key/")).limit(elements));
    }

    @Override
    public Flow.Publisher<Entry> createFailedFlowPublisher() {
      KvClient closed = KvClient.builder().endpoints(CLUSTER.endpoints()).build();
      closed.close();
      return closed.async().scan(KeyRange.all());
    }

    @Override
    public long maxElementsFromPublisher() {
      return KEYS;
    }
  }
}
