package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.SignalHook;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A private directory that is deleted when it is closed, or when a signal stops the process. */
record TemporaryDirectory(Path path, SignalHook hook) implements Closeable {
  static TemporaryDirectory in(Path parent) throws IOException {
    DurableFiles.createDirectory(parent);
    Path path = Files.createTempDirectory(parent, "kv-replay-");
    return new TemporaryDirectory(path, new SignalHook("kv-discard", () -> discard(path)));
  }

  /** Renames the directory first, so that a running database cannot add files to it. */
  private static void discard(Path path) {
    try {
      DurableFiles.deleteTree(
          Files.move(path, path.resolveSibling(path.getFileName() + "-discarded")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    hook.remove();
    DurableFiles.deleteTree(path);
  }
}
