package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of all commands that replay a continuous backup. */
public final class ReplayOptions {
  @Option(
      names = "--engine",
      paramLabel = "ENGINE",
      description =
          "Where a continuous backup is replayed: memory, or rocksdb in a temporary directory."
              + " Default: in memory, until the data takes a third of the heap.")
  private @Nullable String engine;

  /** Returns where to keep a replayed state, with a temporary database in java.io.tmpdir. */
  public ReplayState.Storage storage() {
    return storage(Path.of(System.getProperty("java.io.tmpdir")));
  }

  /** Returns where to keep a replayed state, with a temporary database in {@code scratch}. */
  public ReplayState.Storage storage(Path scratch) {
    long maxHeapBytes =
        switch (engine == null ? "" : engine.toLowerCase(Locale.ROOT)) {
          case "" -> Runtime.getRuntime().maxMemory() / 3;
          case "memory" -> Long.MAX_VALUE;
          case "rocksdb" -> -1;
          default ->
              throw new CommandException(
                  ExitCode.USAGE, "--engine must be memory or rocksdb, got '" + engine + "'");
        };
    return new ReplayState.Storage(maxHeapBytes, scratch);
  }
}
