package io.ratiskv.it.process;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;

/**
 * Adds the state of the server processes to the message of a failed test, so that a build's summary
 * shows it, and their output to the stack trace.
 */
final class ServerDiagnostics implements TestExecutionExceptionHandler {
  private static final Set<KvProcesses> RUNNING = ConcurrentHashMap.newKeySet();

  static void add(KvProcesses processes) {
    RUNNING.add(processes);
  }

  static void remove(KvProcesses processes) {
    RUNNING.remove(processes);
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    if (failure instanceof TestAbortedException) {
      throw failure;
    }
    String servers =
        RUNNING.stream()
            .flatMap(processes -> processes.all().stream())
            .map(ServerProcess::describe)
            .collect(Collectors.joining("; "));
    AssertionError told = new AssertionError(failure.getMessage() + " [" + servers + "]", failure);
    RUNNING.stream()
        .flatMap(processes -> processes.all().stream())
        .forEach(
            server -> told.addSuppressed(new AssertionError(server + ": " + server.lastOutput())));
    throw told;
  }
}
