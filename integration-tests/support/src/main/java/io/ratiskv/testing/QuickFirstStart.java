package io.ratiskv.testing;

import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Saves three seconds for each single server that a test bootstraps in its own JVM, by setting a
 * property of the service's {@code TestHooks}. Servers in other processes are not affected.
 */
public final class QuickFirstStart implements TestExecutionListener {
  /** Called by JUnit. */
  public QuickFirstStart() {}

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    System.setProperty("kv.test.skip.former.cluster.check", "true");
  }
}
