package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Receives the requests of a paced watch: the first starts it, the others grant credit, and their
 * end closes it. Called by one thread at a time, on a gRPC event loop.
 */
final class WatchRequests implements StreamObserver<WatchRequest> {
  private final Watches watches;
  private final Authorizer access;
  private final ServerCallStreamObserver<WatchReply> out;
  private @Nullable Watch watch;

  /** Must run inside the gRPC method handler, because gRPC accepts callbacks only there. */
  WatchRequests(Watches watches, Authorizer access, ServerCallStreamObserver<WatchReply> out) {
    this.watches = watches;
    this.access = access;
    this.out = out;
    out.setOnReadyHandler(() -> later(Watch::proceed));
    out.setOnCancelHandler(() -> later(Watch::end));
  }

  private void later(Consumer<Watch> task) {
    Watch started = watch;
    if (started != null) {
      started.later(() -> task.accept(started));
    }
  }

  @Override
  public void onNext(WatchRequest request) {
    if (watch == null) {
      watch = new Watch(watches, request, true, access, out);
      watches.admit(watch, access);
    } else {
      watch.grant(request);
    }
  }

  @Override
  public void onError(Throwable cause) {
    later(Watch::end);
  }

  @Override
  public void onCompleted() {
    if (watch == null) {
      out.onCompleted();
    }
    later(Watch::finish);
  }
}
