package io.ratiskv.service.client;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * One read in a view: a page of gets, a page of a scan, or a count. It never waits for its client,
 * and the server keeps no position between two pages.
 */
final class ViewRead extends RangeCalls.Call<ScanReply> {
  /** Each get may wait for the disk, and all views share one thread. */
  private static final int GETS_PER_TURN = 64;

  private final Views views;
  private final long id;
  private final ScanReply.Builder results = ScanReply.newBuilder();
  private int resultBytes;

  /** Null unless a scan or a count is in progress. */
  private @Nullable ScanPages pages;

  /** Whether the read waits for memory for its reply. */
  private boolean isWaiting;

  ViewRead(Views views, ScanRequest request, ServerCallStreamObserver<ScanReply> out) {
    super(
        views,
        request.getInView().getKeysCount() > 0
            ? RequestMetrics.Kind.READ
            : RequestMetrics.Kind.SCAN,
        request,
        out);
    this.views = views;
    this.id = request.getInView().getId();
  }

  /** Does a bounded part of the work, and schedules the rest. */
  void takeTurn() {
    isWaiting = pages == null && !out.isReady();
    if (isWaiting) {
      return;
    }
    Views.View view = views.find(id, principal);
    ScanPages frozen = view == null ? null : view.frozen();
    if (frozen != null && range.getInView().getKeysCount() > 0) {
      get(frozen, range.getInView().getKeysList());
    } else if (frozen != null) {
      scan(frozen);
    } else if (view != null && !view.revocation().isEmpty()) {
      finish(ScanReply.newBuilder().setRevoked(view.revocation()));
    } else {
      complete(ScanReply.newBuilder().setDone(true).build());
    }
  }

  private void get(ScanPages frozen, List<ByteString> keys) {
    for (int i = 0; i < GETS_PER_TURN; i++) {
      Value value = frozen.get(Bytes.copyOf(keys.get(results.getResultsCount())));
      ReadResult.Builder result = ReadResult.newBuilder();
      if (value != null) {
        result.setFound(true).setValue(value.toByteString()).setVersion(value.version());
        resultBytes += value.length();
      }
      results.addResults(result);
      if (results.getResultsCount() == keys.size() || resultBytes >= Limits.READ_PAGE_BYTES) {
        views.requests.read(results.getResultsCount());
        finish(results);
        return;
      }
    }
    later(this::takeTurn);
  }

  private void scan(ScanPages frozen) {
    long begin = System.nanoTime();
    if (pages == null) {
      pages = frozen.scan(range);
    }
    ScanReply page = tryNext(pages);
    if (page == null) {
      later(this::takeTurn);
    } else if (page.getDone()) {
      finish(page.toBuilder());
    } else if (range.getCountOnly()) {
      if (out.isReady()) {
        send(page.toBuilder().setView(id).build());
      }
      throttle(begin, this::takeTurn);
    } else {
      throttle(begin, () -> finish(page.toBuilder().setMore(true)));
    }
  }

  private void throttle(long beginNanos, Runnable next) {
    long delayNanos =
        views.pace.delayNanos(System.nanoTime() - beginNanos, views.requests.writes().count());
    var _ = views.thread.schedule(() -> run(next), delayNanos, TimeUnit.NANOSECONDS);
  }

  private void finish(ScanReply.Builder last) {
    views.requests.scanned(last.getEntriesCount());
    complete(last.setView(id).setDone(true).build());
  }

  @Override
  public void serve(KvState state) {
    throw new IllegalStateException("a read in a view must not be offered to the committer");
  }

  @Override
  void proceed() {
    if (isWaiting) {
      takeTurn();
    }
  }

  @Override
  void check() {}

  @Override
  ScanReply reply(Refusal.Builder refusal) {
    return ScanReply.newBuilder().setView(id).setRefusal(refusal).build();
  }

  @Override
  void end() {
    if (pages != null) {
      pages.close();
      pages = null;
    }
    super.end();
  }
}
