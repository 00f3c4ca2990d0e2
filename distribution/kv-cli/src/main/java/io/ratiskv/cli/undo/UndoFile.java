package io.ratiskv.cli.undo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RequestId;
import io.ratiskv.client.Resolution;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an {@link UndoRecord} in a local file, which is locked while it is in use. A file cannot
 * change atomically with a commit. So it gets the commit's request ID first, and after a crash the
 * servers resolve that ID. A line feed marks a commit as applied. Not thread-safe.
 */
final class UndoFile {
  private final Shell shell;
  private final Path path;
  private @Nullable FileChannel file;
  private @Nullable RequestId nextId;
  private long appliedBytes;

  UndoFile(Shell shell, String id) {
    this.shell = shell;
    String home = shell.environment().getOrDefault("HOME", System.getProperty("user.home"));
    String temporary = System.getProperty("java.io.tmpdir");
    path = Path.of(Files.isWritable(Path.of(home)) ? home : temporary, ".kv_undo_" + id);
  }

  UndoPosition read(KvClient kv, int allKeys, IntConsumer earlyKeys) {
    UndoPosition position = UndoPosition.START;
    try {
      var all = Files.exists(path) ? Channels.newInputStream(open()).readAllBytes() : new byte[0];
      for (String line : new String(all, ISO_8859_1).split("(?<=\n)", -1)) {
        String[] fields = line.split(",", -1);
        int id = fields.length - 1;
        // A commit whose ID is incomplete was never sent.
        if (line.endsWith("\n") || (fields[id].matches("(.+-){3}0") && resolve(kv, fields[id]))) {
          position = UndoPosition.parse(fields[0], allKeys, path.toString());
          Arrays.stream(fields, 1, id).mapToInt(Integer::parseInt).forEach(earlyKeys);
          appliedBytes += line.strip().length() + 1;
        }
      }
    } catch (AccessDeniedException e) {
      shell.note("warning: the last commit was another caller's, so its keys may count as changed");
    } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
      throw failed(e);
    }
    return position;
  }

  private boolean resolve(KvClient kv, String id) throws IOException {
    return switch (kv.resolve(RequestId.parse(id))) {
      case Resolution.Applied _ -> {
        write(open().size(), "\n");
        yield true;
      }
      case Resolution.Lost _ -> {
        shell.note("warning: the last commit's outcome is lost, so its keys may count as changed");
        yield false;
      }
      case Resolution.NeverApplied _, Resolution.RefusedByLimit _ -> false;
    };
  }

  Path path() {
    return path;
  }

  boolean isEmpty() {
    return appliedBytes == 0;
  }

  /** Returns whether the conditions held. Between calls, the client must send no other write. */
  boolean commit(KvClient kv, Transaction transaction, UndoPosition after, int[] earlyKeys) {
    StringBuilder line = new StringBuilder(after.text()).append(',');
    Arrays.stream(earlyKeys).forEach(key -> line.append(key).append(','));
    try {
      if (file == null) {
        DurableFiles.forceParent(Files.createFile(path));
      }
      if (nextId == null) {
        var _ = send(kv, new Transaction(), "");
      }
      write(appliedBytes, line.toString() + nextId);
      open().force(true);
      boolean isApplied = send(kv, transaction, line.toString());
      if (isApplied && isEmpty()) {
        shell.note("the progress key was rejected, so the progress is recorded in " + path);
      }
      write(isApplied ? open().size() : appliedBytes, isApplied ? "\n" : "");
      appliedBytes = open().size();
      return isApplied;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private boolean send(KvClient kv, Transaction transaction, String line) throws IOException {
    nextId = null;
    KvFuture<TransactionResult> result = kv.async().commit(transaction);
    if (result.handle((reply, failure) -> failure).join() instanceof KvException e) {
      // The predicted ID is wrong if the client has just replaced its session.
      boolean isInDoubt = e.outcome() != Outcome.NOT_APPLIED && !line.isEmpty();
      write(appliedBytes, isInDoubt ? line + result.requestId().orElseThrow() : "");
      throw e;
    }
    RequestId id = result.requestId().orElseThrow();
    nextId = new RequestId(id.epoch(), id.session(), id.sequence() + 1, 0);
    return result.join().applied();
  }

  private FileChannel open() throws IOException {
    if (file == null) {
      var opened = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
      if (opened.tryLock() == null) {
        opened.close();
        throw new UndoStoppedException("another undo of these lines is running");
      }
      file = opened;
    }
    return file;
  }

  /** Replaces the rest of the file. */
  private void write(long offset, String text) throws IOException {
    Channels.newOutputStream(open().truncate(offset)).write(text.getBytes(ISO_8859_1));
  }

  private UndoStoppedException failed(Exception cause) {
    return new UndoStoppedException(
        "cannot keep the record of this undo in " + path + ": " + cause);
  }

  /** Unlocks the file, and deletes it if it is empty or the progress key has replaced it. */
  void close(boolean isReplaced) {
    try (FileChannel opened = file) {
      if (opened != null && opened.isOpen() && (isReplaced || opened.size() == 0)) {
        Files.delete(path);
      }
    } catch (IOException e) {
      shell.note("warning: " + failed(e).getMessage());
    }
  }
}
