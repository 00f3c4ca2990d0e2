package io.ratiskv.statemachine;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the progress of a long conversion, each time that another 256 MiB were read in bulk. */
final class ProgressStream extends FilterInputStream {
  private static final Logger LOG = LoggerFactory.getLogger(ProgressStream.class);
  private static final long STEP_BYTES = 256 << 20;

  private final String action;
  private final long totalBytes;
  private long bytes;

  /**
   * Wraps a stream.
   *
   * @param action a verb in the past tense, such as "imported"
   * @param totalBytes the expected length, which may be an estimate
   */
  ProgressStream(InputStream in, String action, long totalBytes) {
    super(in);
    this.action = action;
    this.totalBytes = totalBytes;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    int count = in.read(into, offset, length);
    if (count > 0) {
      bytes += count;
      if (bytes % STEP_BYTES < count) {
        LOG.info("{} {} of about {} MiB", action, bytes >> 20, totalBytes >> 20);
      }
    }
    return count;
  }
}
