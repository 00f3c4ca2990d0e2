package io.ratiskv.service.client;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/** A fake gRPC call that records the messages sent on it. The test controls its readiness. */
final class FakeCall<M> extends ServerCallStreamObserver<M> {
  private final List<M> sent = new ArrayList<>();
  private Runnable onReady = () -> {};
  private Runnable onCancel = () -> {};
  private volatile Runnable onSent = () -> {};
  private volatile Runnable onRequest = () -> {};
  private boolean ready = true;
  private boolean broken;
  private volatile boolean completed;
  private int requested;
  private @Nullable Throwable failure;

  synchronized List<M> sent() {
    return List.copyOf(sent);
  }

  /** Returns how many messages the server has requested so far. */
  synchronized int requested() {
    return requested;
  }

  synchronized @Nullable Throwable failure() {
    return failure;
  }

  void setReady(boolean now) {
    synchronized (this) {
      ready = now;
    }
    if (now) {
      onReady.run();
    }
  }

  /** Runs the action after each message that is sent, on the sending thread. */
  void whenSent(Runnable action) {
    onSent = action;
  }

  @Override
  public void onNext(M message) {
    synchronized (this) {
      sent.add(message);
    }
    onSent.run();
  }

  /** Makes {@link #isReady} throw from now on. */
  synchronized void startFailing() {
    broken = true;
  }

  @Override
  public synchronized boolean isReady() {
    if (broken) {
      throw new IllegalStateException("broken");
    }
    return ready;
  }

  /** Runs the action whenever the server requests a message, on the requesting thread. */
  void whenRequested(Runnable action) {
    onRequest = action;
  }

  @Override
  public void request(int count) {
    synchronized (this) {
      requested += count;
    }
    onRequest.run();
  }

  @Override
  public void setOnReadyHandler(Runnable handler) {
    onReady = handler;
  }

  @Override
  public synchronized void onError(Throwable cause) {
    failure = cause;
  }

  @Override
  public void onCompleted() {
    completed = true;
  }

  /** Returns whether the server has closed the call without an error. */
  boolean completed() {
    return completed;
  }

  void cancel() {
    onCancel.run();
  }

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public void setOnCancelHandler(Runnable handler) {
    onCancel = handler;
  }

  @Override
  public void setCompression(String compression) {}

  @Override
  public void disableAutoInboundFlowControl() {}

  @Override
  public void disableAutoRequest() {}

  @Override
  public void setMessageCompression(boolean enable) {}
}
