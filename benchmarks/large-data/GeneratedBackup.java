package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Writes a backup with the keys of {@code Driver} and incompressible values. Its arguments are the
 * file, the number of keys and the length of a value.
 */
public class GeneratedBackup {
  public static void main(String[] args) throws IOException {
    long keys = Long.parseLong(args[1]);
    int valueBytes = Integer.parseInt(args[2]);
    byte[] key = "key-000000000000".getBytes(StandardCharsets.US_ASCII);
    SnapshotView empty = KvState.empty(1, FeatureLevel.NEWEST).view(1, 1);
    SnapshotSummary summary = empty.summary().withCounts(keys, keys * (key.length + valueBytes));
    SnapshotView view =
        new SnapshotView(
            summary, empty.featureLevel(), empty.time(), 0, List.of(), List.of(), empty.values());
    SplittableRandom random = new SplittableRandom(1);
    byte[] value = new byte[valueBytes];
    try (OutputStream out =
        new BufferedOutputStream(Files.newOutputStream(Path.of(args[0])), 1 << 20)) {
      new SnapshotWriter(out)
          .write(
              view,
              visitor -> {
                for (long i = 0; i < keys; i++) {
                  random.nextBytes(value);
                  visitor.entry(Bytes.wrap(key), Value.of(Bytes.wrap(value), 0));
                  for (int at = key.length - 1; ++key[at] > '9'; at--) {
                    key[at] = '0';
                  }
                }
              });
    }
  }
}
