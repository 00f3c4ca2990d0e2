package io.ratiskv.cli.transfer;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.transfer.UndoPass.Stopped;
import io.ratiskv.cli.transfer.UndoRecord.Position;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RequestId;
import io.ratiskv.client.Resolution;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.statemachine.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an {@link UndoRecord} in a local file, which is locked while it is in use. A file cannot
 * change atomically with a commit. So it gets the commit's request ID first, and after a crash the
 * servers resolve that ID. Not thread-safe.
 */
final class UndoFile {
  private final Shell shell;
  private final Path path;
  private @Nullable RandomAccessFile file;
  private @Nullable RequestId nextId;
  private Position position = Position.START;

  /** Whether the file may know more than {@link #position}. */
  private boolean isInDoubt = true;

  UndoFile(Shell shell, String id) {
    this.shell = shell;
    String home = shell.environment().getOrDefault("HOME", System.getProperty("user.home"));
    String temporary = System.getProperty("java.io.tmpdir");
    path = Path.of(Files.isWritable(Path.of(home)) ? home : temporary, ".kv_undo_" + id);
  }

  Position read(KvClient kv, int allKeys) {
    if (!Files.exists(path)) {
      return position;
    }
    try {
      String line = open().readLine();
      String[] fields = (line == null ? position.text() : line).split(",", 3);
      position = Position.parse(fields[0], allKeys, path.toString());
      Resolution last = fields.length < 3 ? null : kv.resolve(RequestId.parse(fields[2]));
      if (last instanceof Resolution.Applied) {
        position = Position.parse(fields[1], allKeys, path.toString());
      }
      isInDoubt = last instanceof Resolution.Lost;
    } catch (AccessDeniedException e) {
      // The commit was another principal's.
    } catch (IOException | IllegalArgumentException e) {
      throw failed(e);
    }
    if (isInDoubt) {
      shell.note("warning: the last commit's outcome is lost, so its keys may count as changed");
    }
    return position;
  }

  /** Returns whether the conditions held. Between calls, the client must send no other write. */
  boolean commit(KvClient kv, Transaction transaction, Position after) {
    if (nextId == null) {
      var unused = send(kv, new Transaction());
    }
    try {
      write(position.text() + "," + after.text() + "," + nextId);
    } catch (IOException e) {
      throw failed(e);
    }
    boolean isApplied = send(kv, transaction);
    if (isApplied && position.keys() == 0) {
      shell.note("the progress key was rejected, so the progress is recorded in " + path);
    }
    position = isApplied ? after : position;
    return isApplied;
  }

  private boolean send(KvClient kv, Transaction transaction) {
    isInDoubt = true;
    KvFuture<TransactionResult> result = kv.async().commit(transaction);
    try {
      boolean isApplied = result.join().applied();
      RequestId id = result.requestId().orElseThrow();
      nextId = new RequestId(id.epoch(), id.session(), id.sequence() + 1, 0);
      isInDoubt = false;
      return isApplied;
    } catch (CompletionException e) {
      if (e.getCause() instanceof KvException failure) {
        isInDoubt = failure.outcome() != Outcome.NOT_APPLIED;
        throw failure;
      }
      throw e;
    }
  }

  private RandomAccessFile open() throws IOException {
    file = new RandomAccessFile(path.toFile(), "rwd");
    if (file.getChannel().tryLock() == null) {
      isInDoubt = true;
      throw new Stopped("another undo of these lines is running");
    }
    return file;
  }

  /** Replaces the first line. That is atomic, because it is shorter than a sector. */
  private void write(String line) throws IOException {
    if (file == null) {
      DurableFiles.forceParent(Files.createFile(path));
      file = open();
    }
    file.seek(0);
    file.writeBytes(line + "\n");
  }

  private Stopped failed(Exception cause) {
    return new Stopped("cannot keep the record of this undo in " + path + ": " + cause);
  }

  /** Makes {@link #close} delete the file. */
  void clear() {
    position = Position.START;
    isInDoubt = false;
  }

  /** Stores a known outcome, which the servers would forget, and deletes an empty record. */
  void close() {
    try (RandomAccessFile opened = file) {
      if (opened != null && !isInDoubt) {
        write(position.text());
        if (position.keys() == 0) {
          Files.delete(path);
        }
      }
    } catch (IOException e) {
      shell.note("warning: " + failed(e).getMessage());
    }
  }
}
