package io.ratiskv.statemachine.runtime;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the file descriptors of a process between storage and connections. A server that cannot
 * open a file must stop, whereas a refused client can retry or use another server. Thread-safe.
 *
 * <p>A database, if there is one, gets a quarter of the limit, and all other files another, each up
 * to a maximum. Each port has a few descriptors of its own, so that the clients of one port cannot
 * lock out the peers or a probe. The ports share the rest.
 */
public final class FileDescriptors {
  private static final Logger LOG = LoggerFactory.getLogger(FileDescriptors.class);
  private static final int MAX_DATABASE_FILES = 2048;
  private static final int MAX_OTHER_FILES = 1024;
  private static final int MAX_OWN_CONNECTIONS = 32;

  /** The client, peer, Ratis admin, HTTP and Redis ports, and the relay. */
  private static final int QUOTAS = 6;

  /** The descriptors of this process, for all its servers. */
  public static final FileDescriptors PROCESS = new FileDescriptors(processLimit());

  private final long limit;
  private final long ownConnections;

  /** The shared descriptors that no connection uses. Guarded by this, as is the next field. */
  private long free;

  private boolean hasDatabase;

  /** Divides {@code limit} descriptors. */
  public FileDescriptors(long limit) {
    this.limit = limit;
    this.ownConnections = Math.min(MAX_OWN_CONNECTIONS, limit / 32);
    this.free = limit - Math.min(MAX_OTHER_FILES, limit / 4) - QUOTAS * ownConnections;
  }

  private static long processLimit() {
    try {
      if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
          && unix.getMaxFileDescriptorCount() > 0) {
        return unix.getMaxFileDescriptorCount();
      }
    } catch (LinkageError e) {
      LOG.debug("this Java runtime does not report the limit on open files", e);
    }
    return Integer.MAX_VALUE;
  }

  /** Returns how many table files a database may keep open. The first call reserves them. */
  public synchronized int databaseFiles() {
    int files = (int) Math.min(MAX_DATABASE_FILES, limit / 4);
    free -= hasDatabase ? 0 : files;
    hasDatabase = true;
    return files;
  }

  /** Returns how many purged log segments a server may keep open: an eighth of the other files. */
  public int purgedSegments() {
    return (int) Math.min(MAX_OTHER_FILES, limit / 4) / 8;
  }

  /**
   * Creates the quota of one port.
   *
   * @param name the subject of its warning, such as "the HTTP port"
   */
  public Quota quota(String name) {
    return new Quota(name);
  }

  /** Counts the connections of one port. Its fields are guarded by the enclosing object. */
  public final class Quota {
    private final String name;
    private long open;
    private long nextWarningNanos = System.nanoTime();

    private Quota(String name) {
      this.name = name;
    }

    /**
     * Counts a new connection until {@link #release}. Returns false if it must be refused, and logs
     * that at most once a minute.
     */
    public boolean tryAcquire() {
      long count;
      synchronized (FileDescriptors.this) {
        if (open < ownConnections || free > 0) {
          free -= open < ownConnections ? 0 : 1;
          open++;
          return true;
        }
        long now = System.nanoTime();
        if (now - nextWarningNanos < 0) {
          return false;
        }
        nextWarningNanos = now + TimeUnit.MINUTES.toNanos(1);
        count = open;
      }
      LOG.warn(
          "{} accepts no more than its {} connections: the process may open {} files, and the rest"
              + " are in use or reserved for storage. Raise the limit (ulimit -n, LimitNOFILE)",
          name,
          count,
          limit);
      return false;
    }

    /** Must be called once for each successful {@link #tryAcquire}, when its connection closes. */
    public void release() {
      synchronized (FileDescriptors.this) {
        open--;
        free += open < ownConnections ? 0 : 1;
      }
    }
  }
}
