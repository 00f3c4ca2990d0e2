package io.ratiskv.cli.backup;

import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/**
 * Writes a backup to standard output, and verifies it on the way, without a temporary file. Not
 * thread-safe.
 */
final class BackupStream {
  private final PrintStream out;
  private long writtenBytes;

  BackupStream(PrintStream out) {
    this.out = out;
  }

  /** Returns the number of bytes written. Once there are any, a backup cannot start again. */
  long writtenBytes() {
    return writtenBytes;
  }

  /**
   * Writes and verifies a backup.
   *
   * @throws IOException if the content is not an intact snapshot, or the output does not accept all
   *     of it, even because its reader has exited
   */
  SnapshotSummary write(DurableFiles.Content content) throws IOException {
    Pipe pipe = Pipe.open();
    FutureTask<SnapshotSummary> check = new FutureTask<>(() -> verify(pipe));
    DaemonThreads.named("kv-verify").newThread(check).start();
    try (OutputStream verifier = Channels.newOutputStream(pipe.sink())) {
      content.writeTo(copyingTo(verifier));
    } catch (IOException e) {
      if (!out.checkError()) {
        // The verifier closes the pipe when it finds corruption, and has the better message.
        var _ = await(check);
      }
      throw e;
    }
    return await(check);
  }

  private static SnapshotSummary verify(Pipe pipe) throws IOException {
    try (InputStream in = new BufferedInputStream(Channels.newInputStream(pipe.source()))) {
      return SnapshotReader.check("on standard output", in);
    }
  }

  private OutputStream copyingTo(OutputStream verifier) {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        verifier.write(bytes, offset, length);
        out.write(bytes, offset, length);
        writtenBytes += length;
        if (out.checkError()) {
          throw new IOException("cannot write to standard output");
        }
      }
    };
  }

  private static SnapshotSummary await(Future<SnapshotSummary> check) throws IOException {
    try {
      return check.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException known ? known : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }
}
