package io.ratiskv.statemachine;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.watch.HistoryFormat;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the change history while its server is stopped, so that watches can resume from before the
 * snapshot. A failure costs only that, so it is logged and never stops the server. No entry may be
 * applied during a call.
 */
final class HistoryFile {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryFile.class);

  private static final String COST = "watches cannot resume here from before the latest snapshot";

  private final Path file;

  HistoryFile(Path directory) {
    file = directory.resolve("watch-history");
  }

  void save(KvState state) {
    try {
      DurableFiles.write(
          file, out -> HistoryFormat.write(state.history(), state.clusterEpoch(), out));
      DurableFiles.forceParent(file);
    } catch (IOException | RuntimeException e) {
      LOG.warn("Could not write {}, so {}: {}", file, COST, e.toString());
      delete();
    }
  }

  /** Extends the history of the snapshot that the server starts from, and deletes the file. */
  void restore(KvState state) {
    if (!Files.exists(file)) {
      return;
    }
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      // First, so that a file that exhausts a smaller heap does not fail every start.
      delete();
      if (!HistoryFormat.read(in, state.clusterEpoch(), state.history())) {
        LOG.info("{} belongs to another state, so {}", file, COST);
      }
    } catch (IOException e) {
      LOG.warn("Could not read {}, so {}: {}", file, COST, e.toString());
    }
  }

  private void delete() {
    try {
      if (Files.deleteIfExists(file)) {
        DurableFiles.forceParent(file);
      }
    } catch (IOException e) {
      LOG.warn("Could not delete {}: {}", file, e.toString());
    }
  }
}
