package io.ratiskv.cli.console;

import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import org.jspecify.annotations.Nullable;

/** Aborts a command with a message for the user and an exit code. */
public final class CommandException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final ExitCode exitCode;

  public CommandException(ExitCode exitCode, String message) {
    this(exitCode, message, null);
  }

  public CommandException(ExitCode exitCode, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  /** Converts a failed call to an exception whose message ends with the outcome in plain words. */
  public static CommandException of(KvException failure) {
    return failure.outcome() == Outcome.UNKNOWN
        ? new CommandException(
            ExitCode.UNKNOWN, reason(failure) + " (unknown whether it was applied)", failure)
        : new CommandException(ExitCode.NOT_APPLIED, reason(failure) + " (not applied)", failure);
  }

  /** Returns the failure's message without its outcome suffix, such as {@code [NOT_APPLIED]}. */
  public static String reason(KvException failure) {
    return String.valueOf(failure.getMessage()).replaceFirst(" \\[" + failure.outcome() + "]$", "");
  }

  public ExitCode exitCode() {
    return exitCode;
  }
}
