package io.ratiskv.service.client;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Progress;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import io.ratiskv.service.config.ServiceLimits;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends answers to one client, with back-pressure: no message is read from the client while {@link
 * ServiceLimits#streamRequests} requests are unanswered, or while it doesn't take its answers.
 * Pages of a read are made when they can be sent. So a slow client can use only a bounded amount of
 * memory.
 *
 * <p>Thread-safe. No method throws because a client is gone.
 */
final class ClientStream {
  private static final Logger LOG = LoggerFactory.getLogger(ClientStream.class);
  private static final ServerMessage WORKING =
      ServerMessage.newBuilder().setProgress(Progress.getDefaultInstance()).build();

  private final ServerCallStreamObserver<ServerMessage> out;
  final String principal;
  private final int maxUnanswered;
  private final Set<ClientStream> open;
  final RequestMetrics metrics;

  /** The session that the client uses here; 0: none. */
  private volatile long session;

  /** The cluster's feature level, as the client knows it. Guarded by this, as all below. */
  private int featureLevel = FeatureLevel.NEWEST;

  /** Reads with pages that aren't sent yet. */
  private final Queue<Iterator<ServerMessage>> pages = new ArrayDeque<>();

  private int unanswered;
  private boolean awaitingMessage;
  private boolean ended;
  private boolean wantsProgress;

  /** Null unless the client wants the members' addresses. */
  private @Nullable Welcome lastWelcome;

  /** Whether requests were pending at the last progress check, and nothing was sent since. */
  private boolean isQuiet;

  /** Makes a stream that hasn't started. While it is open, {@code open} has it. */
  ClientStream(
      ServerCallStreamObserver<ServerMessage> out,
      String principal,
      int maxUnanswered,
      Set<ClientStream> open,
      RequestMetrics metrics) {
    this.out = out;
    this.principal = principal;
    this.maxUnanswered = maxUnanswered;
    this.open = open;
    this.metrics = metrics;
    out.disableAutoRequest();
    out.setOnReadyHandler(this::proceed);
    out.setOnCancelHandler(this::end);
  }

  /** Asks for the first message. */
  synchronized void start() {
    open.add(this);
    awaitNext();
  }

  /**
   * Counts a received message, which has to be answered by one of the methods below.
   *
   * @return false if the stream has ended, so that the message has to be dropped
   */
  synchronized boolean received() {
    awaitingMessage = false;
    unanswered++;
    awaitNext();
    return !ended;
  }

  /** Whether the calling thread is inside one of these methods, for example sending an answer. */
  boolean isHeldByThisThread() {
    return Thread.holdsLock(this);
  }

  long session() {
    return session;
  }

  /** The client uses the session on this stream, which keeps it alive. */
  void uses(long used) {
    session = used;
  }

  /** The client was told the cluster's feature level. */
  synchronized void welcomed(int told, boolean asksForProgress) {
    featureLevel = told;
    wantsProgress = asksForProgress;
  }

  /** Answers the client's Hello. */
  synchronized void welcome(Welcome welcome, boolean wantsEndpoints) {
    lastWelcome = wantsEndpoints ? welcome : null;
    answer(ServerMessage.newBuilder().setWelcome(welcome).build());
  }

  /** Repeats the Welcome with these member addresses, if the client wants them and has others. */
  synchronized void reportEndpoints(List<String> endpoints) {
    if (lastWelcome != null && !endpoints.equals(lastWelcome.getEndpointsList()) && out.isReady()) {
      lastWelcome = lastWelcome.toBuilder().clearEndpoints().addAllEndpoints(endpoints).build();
      send(ServerMessage.newBuilder().setWelcome(lastWelcome).build());
    }
  }

  /** Sends a sign of life if a request has been waiting since the previous call of this method. */
  synchronized void reportProgress() {
    if (wantsProgress && isQuiet && unanswered > 0 && out.isReady()) {
      send(WORKING);
    }
    isQuiet = unanswered > 0;
  }

  /**
   * Sends a message that answers no request, if the client uses a session here though another
   * server leads, or was told a lower feature level. It gets it once.
   */
  synchronized void dismiss(boolean isLeader, int level, ServerMessage message) {
    if ((!isLeader && session != 0) || featureLevel < level) {
      if (!isLeader) {
        session = 0;
      }
      featureLevel = Math.max(featureLevel, level);
      send(message);
    }
  }

  /** Answers a request with one message. */
  synchronized void answer(ServerMessage message) {
    send(message);
    unanswered--;
    awaitNext();
  }

  /** Answers a request with several messages, each made when it can be sent. */
  synchronized void answer(Iterator<ServerMessage> messages) {
    pages.add(messages);
    proceed();
  }

  /** Answers a request with a refusal. */
  void refuse(RequestMetrics.Kind kind, Refusal.Builder refusal, long arrivedNanos) {
    try {
      metrics.ended(kind, RequestMetrics.Outcome.of(refusal), arrivedNanos);
      answer(ServerMessage.newBuilder().setRefusal(refusal).build());
    } catch (RuntimeException e) {
      failUnexpectedly(e);
    }
  }

  private synchronized void proceed() {
    while (!ended && out.isReady() && !pages.isEmpty()) {
      Iterator<ServerMessage> first = pages.element();
      if (first.hasNext()) {
        send(first.next());
      } else {
        pages.remove();
        unanswered--;
      }
    }
    awaitNext();
  }

  private void awaitNext() {
    if (!ended && !awaitingMessage && unanswered < maxUnanswered && out.isReady()) {
      awaitingMessage = true;
      out.request(1);
    }
  }

  private void send(ServerMessage message) {
    isQuiet = false;
    if (!ended) {
      out.onNext(message);
    }
  }

  /** Ends the stream with an error, because of what the client sent. */
  synchronized void fail(Status status) {
    if (!ended) {
      end();
      out.onError(status.asRuntimeException());
    }
  }

  /** Ends the stream because of an unexpected failure to answer a request. */
  void failUnexpectedly(RuntimeException cause) {
    LOG.error("Failed to handle a request; closing its stream", cause);
    try {
      fail(Status.INTERNAL.withDescription("internal error while handling a request"));
    } catch (RuntimeException e) {
      LOG.error("Failed to close a stream", e);
    }
  }

  /** Ends the stream without an error. Unanswered requests stay unanswered. */
  synchronized void complete() {
    if (!ended) {
      end();
      out.onCompleted();
    }
  }

  private synchronized void end() {
    ended = true;
    pages.clear();
    open.remove(this);
  }
}
