package io.ratiskv.testing;

import java.time.Duration;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/** Raises Awaitility's default timeout of ten seconds, which a loaded machine can exceed. */
public final class PatientWaits implements TestExecutionListener {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Called by JUnit. */
  public PatientWaits() {}

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    try {
      Class.forName("org.awaitility.Awaitility")
          .getMethod("setDefaultTimeout", Duration.class)
          .invoke(null, TIMEOUT);
    } catch (ClassNotFoundException e) {
      // This module's tests do not use Awaitility.
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot set Awaitility's default timeout", e);
    }
  }
}
