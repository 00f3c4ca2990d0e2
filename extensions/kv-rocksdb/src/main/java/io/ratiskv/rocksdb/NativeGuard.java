package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.core.database.StorageException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Keeps native calls apart from the closing of their database, since a call on a freed object would
 * crash the JVM. It also converts RocksDB's exceptions. Thread-safe.
 */
final class NativeGuard {
  private final ReadWriteLock lock = new ReentrantReadWriteLock();
  private final Path directory;
  private final Consumer<StorageException> onFailure;

  /** How to free each native object that must not outlive the database. */
  private final Map<Object, Runnable> dependents = new ConcurrentHashMap<>();

  /** Guarded by {@link #lock}. */
  private boolean isClosed;

  interface Call<T extends @Nullable Object> {
    T call() throws RocksDBException;
  }

  interface Action {
    void run() throws RocksDBException;
  }

  NativeGuard(Path directory, Consumer<StorageException> onFailure) {
    this.directory = directory;
    this.onFailure = onFailure;
  }

  /**
   * Makes native calls while the database is open.
   *
   * @throws StorageException if they fail, or the database is closed
   */
  <T extends @Nullable Object> T call(Call<T> call) {
    RocksDBException failure;
    lock.readLock().lock();
    try {
      if (isClosed) {
        throw new StorageException("the database " + directory + " is closed", false, null);
      }
      return call.call();
    } catch (RocksDBException e) {
      failure = e;
    } finally {
      lock.readLock().unlock();
    }
    throw report(failure);
  }

  /** Converts a failure of the open database, and reports it. Must not be called inside a call. */
  StorageException report(RocksDBException e) {
    StorageException failure = convert(e);
    onFailure.accept(failure);
    return failure;
  }

  void run(Action action) {
    var _ =
        call(() -> {
          action.run();
          return true;
        });
  }

  StorageException convert(RocksDBException e) {
    Status status = e.getStatus();
    boolean isCorruption = status != null && status.getCode() == Status.Code.Corruption;
    return new StorageException("RocksDB in " + directory + ": " + e.getMessage(), isCorruption, e);
  }

  /** Registers how to free the native objects of an owner. Must be called inside {@link #call}. */
  void register(Object owner, Runnable free) {
    dependents.put(owner, free);
  }

  /** Frees the native objects of an owner, unless that has happened. */
  void free(Object owner) {
    lock.readLock().lock();
    try {
      Runnable free = dependents.remove(owner);
      if (free != null) {
        free.run();
      }
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Waits for the calls in progress, frees all dependents, and runs {@code last}, only once. */
  void close(Runnable last) {
    lock.writeLock().lock();
    try {
      if (!isClosed) {
        isClosed = true;
        dependents.values().forEach(Runnable::run);
        dependents.clear();
        last.run();
      }
    } finally {
      lock.writeLock().unlock();
    }
  }
}
