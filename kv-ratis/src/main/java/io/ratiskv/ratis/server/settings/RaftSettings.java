package io.ratiskv.ratis.server.settings;

import io.ratiskv.protocol.Limits;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.snapshot.LogMemory;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Overrides every Ratis setting whose default is unsuitable, each with its reason. {@code
 * RaftSettingsTest} checks the defaults that we rely on.
 */
public final class RaftSettings {
  /**
   * The limit of unacknowledged bytes per follower, which one message may exceed. 16 MiB fill a
   * link of 1 Gbit/s at a round-trip time of 130 ms.
   */
  public static final long WINDOW_BYTES = MemoryShare.REPLICATION_WINDOW.bytes();

  /**
   * Ratis's limit for a log entry, including Ratis's overhead: twice our largest entry. A larger
   * entry costs the leader its leadership, and makes a log unreadable.
   */
  public static final int MAX_LOG_ENTRY_BYTES = 2 * Limits.MAX_ENTRY_BYTES;

  /** The lowest bandwidth that is not mistaken for a dead connection: 0.5 Mbit/s. */
  public static final long MIN_BYTES_PER_SECOND = 62_500;

  /**
   * A leader sends no heartbeats during a transfer, so the chunks and their responses replace them.
   * One chunk takes half a second on the slowest supported link.
   */
  public static final int SNAPSHOT_CHUNK_BYTES = 32 << 10;

  /** The maximum requests of a transfer in flight: one less than the limit that Ratis gets. */
  public static final int SNAPSHOT_WINDOW = 56;

  /**
   * The maximum chunks in those requests: 3.5 MiB, or half of that with a small heap. Only a fast
   * link gets several chunks in a request. The timeout of a request grows with this window, and
   * Ratis keeps each request on the heap for that long, although without its data.
   */
  public static final int SNAPSHOT_WINDOW_CHUNKS =
      SNAPSHOT_WINDOW * (MemoryShare.HEAP_BYTES < (768L << 20) ? 1 : 2);

  /** The most entries in a message. A follower allows 4 KiB for each until it is applied. */
  private static final int MAX_MESSAGE_ENTRIES = (int) (WINDOW_BYTES / (4 << 10));

  /** A century, which still fits in a {@code long} of nanoseconds. */
  private static final TimeDuration NEVER = TimeDuration.valueOf(36_500, TimeUnit.DAYS);

  private RaftSettings() {}

  /**
   * Applies all settings but the {@linkplain #withStorage storage}, with the default election
   * timeout.
   *
   * @param segmentBytes size of a log segment; at most the size of the log between two snapshots,
   *     because Ratis purges whole segments. A small heap lowers it
   */
  public static void apply(RaftProperties properties, long segmentBytes) {
    electionTimeout(properties, RaftConfig.DEFAULT_ELECTION_TIMEOUT);
    log(properties, segmentBytes);
    snapshots(properties);
    bounds(properties);
    // By default Ratis closes a server whose process has paused for a minute, as at a breakpoint.
    // Safety does not depend on that: we use no leader lease, and a paused leader still steps down.
    properties.setTimeDuration(RaftServerConfigKeys.CLOSE_THRESHOLD_KEY, NEVER);
  }

  /**
   * Returns new properties with Ratis's storage directory. The path is not stored as a setting,
   * because Ratis would split it at each comma, and replace each {@code ${name}} in it.
   */
  public static RaftProperties withStorage(Path directory) {
    return new RaftProperties() {
      @Override
      public List<File> getFiles(String name, List<File> defaults) {
        return name.equals(RaftServerConfigKeys.STORAGE_DIR_KEY)
            ? List.of(directory.toFile())
            : super.getFiles(name, defaults);
      }
    };
  }

  /** Sets the election timeout, and the timeouts that derive from it; see {@link Timeouts}. */
  public static void electionTimeout(RaftProperties properties, Duration electionTimeout) {
    Timeouts timeouts = new Timeouts(electionTimeout);
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, time(timeouts.election()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, time(timeouts.maxElection()));
    // The first election can start sooner, because there is no leader to disturb.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        properties, time(electionTimeout.dividedBy(10)));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        properties, time(electionTimeout.dividedBy(3)));
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, time(timeouts.request()));
    // The default, 10 s, is too long: once the network heals, the former leader may be the only
    // server that is up to date.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, time(timeouts.stepDown()));
    RaftServerConfigKeys.setStagingTimeout(properties, time(timeouts.staging()));
    // After thirty errors the default backs off for 5 s, which delays a follower that has
    // recovered.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(
        properties, "10ms,10, " + timeouts.backoff().toMillis() + "ms,1000000000");
  }

  /**
   * Replaces the short first election timeout of a running server with the regular one. Ratis also
   * uses it as the deadline for votes, so a new candidate would start one term after another if its
   * voters take longer to connect and to write their votes. Idempotent and thread-safe.
   */
  public static void endFirstElectionTimeout(RaftProperties properties) {
    // The maximum is raised first, because Ratis may read both meanwhile.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        properties, RaftServerConfigKeys.Rpc.timeoutMax(properties));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        properties, RaftServerConfigKeys.Rpc.timeoutMin(properties));
  }

  private static void log(RaftProperties properties, long segmentBytes) {
    // The default sleeps for a millisecond between two messages to a follower.
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
    // The default writes a metadata entry for each commit: twice the entries and twice the fsyncs.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    // With the default, if entries are resent while an append with the same first index is pending,
    // a follower mistakes them for that append (NavigableIndices.alreadyExists). If the resent
    // request is longer, it acknowledges the extra entries without ever writing them.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    RaftServerConfigKeys.Log.setSegmentSizeMax(
        properties, SizeInBytes.valueOf(Math.min(segmentBytes, LogMemory.MAX_SEGMENT_BYTES)));
    // Ratis extends a segment by writing zeros, and commits wait for them to reach the disk. All
    // servers do so at the same entry, so the default of 4 MiB stalls the cluster for tens of ms.
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(Math.min(segmentBytes, 256L << 10)));
    // The default keeps six segments on the heap. At 32 MiB each, that is more than the data of
    // most clusters. With one, a slow follower's older entries are read from disk.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 1);
    // A segment that was written with a larger heap is evicted before the next one is read.
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(
        properties, SizeInBytes.valueOf(2 * LogMemory.MAX_SEGMENT_BYTES));
    // Otherwise one dead follower would prevent every purge. When it comes back, it gets a
    // snapshot.
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
  }

  private static void snapshots(RaftProperties properties) {
    // KvStateMachine decides when to take a snapshot. With a threshold of one entry, Ratis asks it
    // after each run of applies.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
    RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, 1);
    RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
    // Skipping the snapshot keeps a shutdown fast; the next start replays the log.
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(properties, false);
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
        properties, SizeInBytes.valueOf(SNAPSHOT_CHUNK_BYTES));
    // A chunk times out after the product of these two. It waits behind a full window, which takes
    // half that time on the slowest supported link, even if the link was fast until now.
    long requestBytes = (long) SNAPSHOT_CHUNK_BYTES * SNAPSHOT_WINDOW_CHUNKS / SNAPSHOT_WINDOW;
    GrpcConfigKeys.Server.setInstallSnapshotRequestElementLimit(properties, SNAPSHOT_WINDOW + 1);
    GrpcConfigKeys.Server.setInstallSnapshotRequestTimeout(
        properties, time(Duration.ofSeconds(2 * requestBytes).dividedBy(MIN_BYTES_PER_SECOND)));
  }

  private static void bounds(RaftProperties properties) {
    // The defaults, 8 messages and 1 MiB, limit the throughput between distant servers.
    GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, 64);
    GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf(WINDOW_BYTES));
    // More entries than we ever have in flight, so Ratis never rejects one. A rejection would close
    // streams.
    RaftServerConfigKeys.Write.setElementLimit(properties, 64);
    RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf(128L << 20));
    // If this queue were full, the submitting thread, often an event loop, would wait for the disk.
    RaftServerConfigKeys.Log.setQueueByteLimit(properties, SizeInBytes.valueOf(128L << 20));
    // A follower queues a message's entries under the server's lock, which heartbeats need too. The
    // default limit, 4096 entries, is less than a few messages can have.
    RaftServerConfigKeys.Log.setQueueElementLimit(properties, Integer.MAX_VALUE);
    SizeInBytes appender = SizeInBytes.valueOf(MAX_LOG_ENTRY_BYTES);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, appender);
    // Unlimited by default. A message of 50,000 small entries would fill a follower's small heap.
    RaftServerConfigKeys.Log.Appender.setBufferElementLimit(properties, MAX_MESSAGE_ENTRIES);
    // The write buffer must hold the largest entry and its framing.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(appender.getSize() + 64));
    // Ratis requires at least a megabyte more than the appender's limit.
    GrpcConfigKeys.setMessageSizeMax(
        properties, SizeInBytes.valueOf(appender.getSize() + (2L << 20)));
    // Our session table recognizes duplicates. Ratis's cache would keep each reply for a minute.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, time(Duration.ofSeconds(1)));
    // Cached pools have no bound. One thread submits; peers send few requests at a time.
    RaftServerConfigKeys.ThreadPool.setClientCached(properties, false);
    RaftServerConfigKeys.ThreadPool.setClientSize(properties, 4);
    RaftServerConfigKeys.ThreadPool.setServerCached(properties, false);
    RaftServerConfigKeys.ThreadPool.setServerSize(properties, 8);
    RaftServerConfigKeys.ThreadPool.setProxyCached(properties, false);
    RaftServerConfigKeys.ThreadPool.setProxySize(properties, 4);
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
