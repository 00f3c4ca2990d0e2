package io.ratiskv.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.internal.MustStartInTime;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.service.security.Action;
import io.ratiskv.service.security.SharedLimit;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Serves the {@code /kv/} routes of a server's HTTP port, as a client of the cluster. */
public final class DataApi implements HttpData, AutoCloseable {
  private static final String VALUE = "application/octet-stream";

  private static final Duration READ_WAIT = Duration.ofSeconds(10);
  private static final int MAX_LISTED = 1000;

  /** A page of a listing ends with the entry that exceeds this many characters of JSON. */
  private static final long LISTING_BYTES = 1 << 20;

  /** The limit on open change streams. Each keeps one of the port's connections. */
  private static final int MAX_STREAMS = 64;

  private static final int RESERVED_STREAMS = 48;

  /** Runs the client's callbacks, which write to the event streams and may block. */
  private final ExecutorService writers =
      Executors.newThreadPerTaskExecutor(DaemonThreads.virtual("kv-http-stream"));

  /** Each holds a value or a page of keys, with its copies. */
  private final ReadMemory plainReads =
      new ReadMemory(MemoryShare.HTTP_READS.bytes(), 4 << 20, READ_WAIT);

  /** Each holds a page with its copies. JSON escapes can make a value six times as long. */
  private final ReadMemory valueListings =
      new ReadMemory(MemoryShare.HTTP_LISTINGS.bytes(), 32 << 20, READ_WAIT);

  private final SharedLimit streams = new SharedLimit(MAX_STREAMS, RESERVED_STREAMS);
  private final AtomicLong count = new AtomicLong();
  private final OperatorCalls<KvClient, ?> internals = OperatorCalls.get();
  private final KvClient kv;

  /**
   * Creates the handler and its client.
   *
   * @param cluster the builder of a client that may access all keys
   */
  public DataApi(KvClientBuilder cluster) {
    kv = cluster.callbackExecutor(writers).build();
  }

  /** Returns the number of requests received so far. */
  public long requests() {
    return count.get();
  }

  /** Returns the number of open change streams. */
  public int streams() {
    return (int) streams.used();
  }

  @Override
  public void handle(HttpCall call) {
    count.incrementAndGet();
    if (call.followsPendingWrites()) {
      internals.orderReads(kv);
    }
    try {
      DataRequest request = new DataRequest(call);
      if (request.key.length > 0 && request.isRead()) {
        plainReads.run(() -> call.answer(get(request)));
      } else if (request.key.length > 0) {
        call.answer(new HttpWrite(kv, request).execute());
      } else if (!request.isRead()) {
        call.answer(
            request.withMethods(
                Answer.text(405, "a write requires a key, as in PUT /kv/greeting")));
      } else if (!request.has("watch")) {
        ReadMemory memory = request.has("values") ? valueListings : plainReads;
        memory.run(() -> call.answer(list(request)));
      } else if (call.method().equals("GET")) {
        streamChanges(request);
      } else {
        call.answer(streamHeaders());
      }
    } catch (HttpError e) {
      call.answer(e.answer);
    } catch (KvException e) {
      call.answer(Answer.text(status(e), errorMessage(e)));
    }
  }

  private static int status(KvException e) {
    if (e instanceof LimitExceededException) {
      return 413;
    }
    if (e instanceof RefusedException) {
      return 409;
    }
    return e.outcome() == Outcome.UNKNOWN ? 504 : 503;
  }

  private static String errorMessage(KvException e) {
    return e.outcome() == Outcome.UNKNOWN
        ? "outcome unknown: the write may have been applied. If the request had an"
            + " Idempotency-Key, retry with the same key; it is applied at most once. "
            + e.getMessage()
        : "not applied: " + reason(e);
  }

  /** Returns the failure's message without its outcome suffix, such as {@code [NOT_APPLIED]}. */
  private static String reason(KvException failure) {
    return String.valueOf(failure.getMessage()).replaceFirst(" \\[" + failure.outcome() + "]$", "");
  }

  private Answer get(DataRequest request) {
    request.allow();
    request.require(Action.READ, request.key);
    GetResult found = kv.get(request.key);
    if (!found.found()) {
      return request.withMethods(Answer.text(404, "there is no such key"));
    }
    String etag = etag(found.version());
    List<String> match = request.etags("If-Match");
    List<String> known = request.etags("If-None-Match");
    Answer answer;
    if (!match.isEmpty() && !match.contains("*") && !match.contains(etag)) {
      answer = Answer.text(412, "the key's ETag does not match If-Match");
    } else if (known.contains("*") || known.contains(etag) || known.contains("W/" + etag)) {
      answer = new Answer(304, VALUE, new byte[0]);
    } else {
      answer = new Answer(200, VALUE, found.value());
    }
    return request.withMethods(answer).with("ETag", etag).with("Kv-Expiry", expiry(found));
  }

  /** Returns "lease", "never", or the remaining TTL in seconds, rounded up. */
  private static String expiry(GetResult key) {
    return key.leased()
        ? "lease"
        : key.expiresAfter()
            .map(ttl -> Long.toString(ttl.plusMillis(999).toSeconds()))
            .orElse("never");
  }

  static String etag(long version) {
    return '"' + Long.toString(version) + '"';
  }

  private Answer list(DataRequest request) {
    request.allow("prefix", "after", "limit", "values", "watch");
    byte[] prefix = request.bytes("prefix");
    byte[] after = request.bytes("after");
    request.require(Action.READ, prefix);
    long limit = request.has("limit") ? request.number("limit", 1, MAX_LISTED) : 100;
    // One extra entry shows whether there is another page.
    Scan scan = Scan.of(range(prefix)).after(after).limit(limit + 1);
    List<String> entries = new ArrayList<>();
    long bytes = 0;
    byte[] last = after;
    boolean isComplete = true;
    try (Stream<Entry> found = kv.scan(request.has("values") ? scan : scan.keysOnly())) {
      for (Iterator<Entry> each = found.iterator(); isComplete && each.hasNext(); ) {
        Entry entry = each.next();
        if (entries.size() == limit || bytes > LISTING_BYTES) {
          isComplete = false;
        } else {
          last = entry.key();
          Json json = new Json().put("key", last).put("version", entry.version());
          String text =
              (request.has("values") ? json.put("value", entry.value()) : json).toString();
          entries.add(text);
          bytes += text.length();
        }
      }
    }
    Json answer = new Json().put("entries", entries);
    if (!isComplete) {
      answer.put("next", next(request, prefix, last, limit));
    }
    return Answer.json(answer.toString());
  }

  /** Returns the URL of the listing's next page. */
  private static String next(DataRequest request, byte[] prefix, byte[] last, long limit) {
    return DataRequest.PATH
        + "?prefix="
        + DataRequest.encode(prefix)
        + "&after="
        + DataRequest.encode(last)
        + "&limit="
        + limit
        + (request.has("values") ? "&values" : "");
  }

  private void streamChanges(DataRequest request) {
    request.allow("watch", "prefix");
    byte[] prefix = request.bytes("prefix");
    request.require(Action.READ, prefix);
    String last = request.call.header("Last-Event-ID");
    KeyRange range = range(prefix);
    ChangeStream stream = new ChangeStream(request.call, prefix);
    if (!streams.tryAcquire(request.call.caller(), 1)) {
      throw new HttpError(503, "too many open streams: the limit is " + MAX_STREAMS);
    }
    try {
      stream.watch.complete(kv.watchChanges(range, last == null ? "" : last, stream));
    } catch (IllegalArgumentException e) {
      throw new HttpError(400, "Last-Event-ID: " + e.getMessage());
    } finally {
      // A watch that has started returns the permit when it ends.
      if (!stream.watch.isDone()) {
        streams.release(request.call.caller(), 1);
      }
    }
  }

  private static KeyRange range(byte[] prefix) {
    return prefix.length == 0 ? KeyRange.all() : KeyRange.prefix(prefix);
  }

  /** Returns the status and headers that start an event stream. */
  private static Answer streamHeaders() {
    return new Answer(200, Answer.EVENTS, new byte[0])
        // Otherwise nginx would buffer the events until it has several kilobytes.
        .with("X-Accel-Buffering", "no");
  }

  /**
   * Sends changes as server-sent events. An event holds the changes that took effect atomically,
   * one per line. Its id is the position from which a new stream can resume without a gap.
   */
  private final class ChangeStream implements WatchListener, MustStartInTime {
    private final HttpCall call;
    private final byte[] prefix;
    private final CompletableFuture<Watch> watch = new CompletableFuture<>();

    /** This field and the next are accessed by one thread at a time. */
    private final StringBuilder lines = new StringBuilder();

    private boolean isOpen;

    ChangeStream(HttpCall call, byte[] prefix) {
      this.call = call;
      this.prefix = prefix;
    }

    @Override
    public void state(List<Entry> entries) {
      throw new IllegalStateException("a changes-only watch received a state");
    }

    @Override
    public void changed(List<Change> changes) {
      for (Change change : changes) {
        Json json = new Json().put("key", change.key()).put("version", change.version());
        if (!change.deleted()) {
          json.put("value", change.value());
        }
        lines.append("data: ").append(json).append('\n');
      }
    }

    /** Sends the buffered changes. Also called every 15 seconds when idle, as a heartbeat. */
    @Override
    public void reached(long version) {
      Watch watching = watch.join();
      if (!call.may(Action.READ, prefix)) {
        watching.close();
        return;
      }
      if (!isOpen) {
        call.begin(streamHeaders(), watching::close);
        isOpen = true;
      }
      String event = "id: " + watching.position() + "\n" + lines + "\n";
      lines.setLength(0);
      if (!call.send(event.getBytes(UTF_8))) {
        watching.close();
      }
    }

    @Override
    public void ended(KvException why) {
      streams.release(call.caller(), 1);
      if (isOpen) {
        call.end();
      } else if (why instanceof RefusedException) {
        call.answer(
            Answer.text(
                410,
                "the change history no longer reaches back to this event ID: list the keys again"
                    + " and start a stream without Last-Event-ID"));
      } else {
        call.answer(Answer.text(503, "cannot open the stream: " + reason(why)));
      }
    }
  }

  @Override
  public void close() {
    kv.close();
    writers.shutdown();
  }
}
