package io.ratiskv.server.http;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.apache.ratis.thirdparty.io.netty.handler.timeout.IdleState.ALL_IDLE;

import io.ratiskv.protocol.Limits;
import io.ratiskv.service.security.Principal;
import java.io.ByteArrayOutputStream;
import java.util.Date;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBufUtil;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.SimpleChannelInboundHandler;
import org.apache.ratis.thirdparty.io.netty.handler.codec.DateFormatter;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.DefaultFullHttpResponse;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.DefaultHttpResponse;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpContent;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpObject;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpRequest;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpResponse;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpResponseStatus;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpUtil;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpVersion;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.LastHttpContent;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.TooLongHttpHeaderException;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.TooLongHttpLineException;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.handler.timeout.IdleStateEvent;
import org.apache.ratis.thirdparty.io.netty.handler.timeout.IdleStateHandler;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Reads the requests of one connection sequentially, and sends the responses. The mutable fields
 * are confined to the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A write that fails closes the connection.
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
  /** The timeout for receiving a whole request. */
  private static final int REQUEST_SECONDS = 300;

  /** Delays the close after an error: a client that is still sending would lose the response. */
  private static final int LINGER_SECONDS = 2;

  /** A response up to this size never depends on the memory that other clients use. */
  private static final int SMALL_BYTES = 64 << 10;

  private enum State {
    READING,
    RESPONDING,
    /** The last response is being sent; further input is discarded. */
    CLOSING
  }

  final HttpServer server;
  final Channel channel;
  private ByteArrayOutputStream body = new ByteArrayOutputStream(0);
  private State state = State.READING;

  /** The current request; null until its headers are read. */
  private @Nullable HttpRequest request;

  /** The principal that makes the current request, and holds its permit and memory. */
  private Principal caller = Principal.NOBODY;

  private @Nullable Future<?> deadline;
  private boolean hasPermit;

  /**
   * Whether other requests may use the permit, because this one waits for memory. A connection that
   * is not read cannot notice that its client has gone.
   */
  private boolean hasLentPermit;

  /** The memory for the request's body, if that is large; released with the permit. */
  private UploadMemory.@Nullable Reservation upload;

  HttpConnection(HttpServer server, Channel channel) {
    this.server = server;
    this.channel = channel;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    expectRequest();
  }

  private void expectRequest() {
    state = State.READING;
    request = null;
    // Allocate a new buffer: after reset(), an idle connection would retain its largest body.
    body = new ByteArrayOutputStream(0);
    deadline = channel.eventLoop().schedule(this::onTimeout, REQUEST_SECONDS, SECONDS);
    channel.config().setAutoRead(true);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
    if (state != State.READING) {
      return;
    }
    Answer refusal = read(part);
    if (refusal != null) {
      refuse(refusal);
    } else if (part instanceof LastHttpContent && request != null) {
      // Do this before the state changes: if it throws, closing the connection releases the permit.
      NettyCall call = new NettyCall(this, request, body.toByteArray(), caller);
      body = new ByteArrayOutputStream(0);
      state = State.RESPONDING;
      cancelDeadline();
      // Stop reading until the response is sent.
      channel.config().setAutoRead(false);
      if (call.isWrite()) {
        server.writers.add(channel);
      }
      server.handle(call);
    }
  }

  /** Consumes part of a request. Returns an error response if it is rejected, otherwise null. */
  private @Nullable Answer read(HttpObject part) {
    Throwable failure = part.decoderResult().cause();
    if (failure instanceof TooLongHttpLineException) {
      return Answer.text(414, "the URL is too long");
    }
    if (failure instanceof TooLongHttpHeaderException) {
      return Answer.text(431, "the headers are too long");
    }
    if (failure != null) {
      return Answer.text(400, "the request is not valid HTTP/1.1");
    }
    if (part instanceof HttpRequest head) {
      request = head;
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      caller =
          Principal.ofSession(tls == null ? null : tls.engine().getSession())
              .orElse(Principal.NOBODY);
      server.connections.used(channel);
      return begin(head);
    }
    return part instanceof HttpContent content ? receive(content) : null;
  }

  private @Nullable Answer begin(HttpRequest head) {
    int hosts = head.headers().getAll("Host").size();
    if (hosts > 1 || (hosts == 0 && isVersion11(head))) {
      return Answer.text(400, "a request must have exactly one Host header, got " + hosts);
    }
    if (!head.headers().get("Transfer-Encoding", "chunked").equalsIgnoreCase("chunked")) {
      return Answer.text(501, "the only supported Transfer-Encoding is chunked");
    }
    long length = HttpUtil.getContentLength(head, 0L);
    if (length > Limits.MAX_VALUE_BYTES) {
      return tooLarge(Long.toString(length));
    }
    if (NettyCall.isForData(head)) {
      hasPermit = server.permits.tryAcquire(caller, 1);
      if (!hasPermit) {
        return tooManyRequests();
      }
      server.connections.pin(channel);
    }
    if (HttpUtil.is100ContinueExpected(head)) {
      channel.writeAndFlush(
          new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
    return null;
  }

  private static boolean isVersion11(HttpRequest head) {
    return head.protocolVersion().equals(HttpVersion.HTTP_1_1);
  }

  private static Answer tooManyRequests() {
    return Answer.text(503, "not applied: too many requests are in progress; retry later");
  }

  private static Answer tooLarge(String bytes) {
    return Answer.text(
        413, "the value has " + bytes + " bytes, the limit is " + Limits.MAX_VALUE_BYTES);
  }

  private @Nullable Answer receive(HttpContent content) {
    ByteBuf part = content.content();
    if (body.size() + part.readableBytes() > Limits.MAX_VALUE_BYTES) {
      return tooLarge("more");
    }
    if (hasPermit) {
      body.writeBytes(ByteBufUtil.getBytes(part));
    }
    if (body.size() > server.uploads.unreservedBytes && upload == null && request != null) {
      long length = HttpUtil.getContentLength(request, (long) Limits.MAX_VALUE_BYTES);
      upload = server.uploads.reserve(caller, length, this::resume);
      if (!upload.isGranted() && !(content instanceof LastHttpContent)) {
        if (server.uploads.isOverfull()) {
          return Answer.text(503, "not applied: too many uploads wait for memory; retry later");
        }
        hasLentPermit = true;
        server.permits.release(caller, 1);
        // The timeout of the request limits the wait.
        channel.config().setAutoRead(false);
      }
    }
    return null;
  }

  /** Continues with a body that has waited for memory. The wait does not count as idle time. */
  private void resume() {
    IdleStateHandler idle = channel.pipeline().get(IdleStateHandler.class);
    if (idle != null) {
      idle.resetReadTimeout();
    }
    hasLentPermit = hasLentPermit && !server.permits.tryAcquire(caller, 1);
    // Later, because another connection is releasing its memory.
    channel
        .eventLoop()
        .execute(() -> {
          if (state == State.READING && !waitsForMemory()) {
            if (hasLentPermit) {
              refuse(tooManyRequests());
            }
            channel.config().setAutoRead(true);
          }
        });
  }

  private boolean waitsForMemory() {
    return upload != null && !upload.isGranted();
  }

  private void onTimeout() {
    if (request == null) {
      channel.close();
    } else {
      refuse(Answer.text(408, "the request timed out before it was complete; nothing was changed"));
      // Discard the rest of a body that was waiting for memory.
      channel.config().setAutoRead(true);
    }
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel(false);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (state == State.READING
        && !waitsForMemory()
        && event instanceof IdleStateEvent idle
        && idle.state() == ALL_IDLE) {
      onTimeout();
    } else if (event.equals(IdleStateEvent.WRITER_IDLE_STATE_EVENT) && hasUnsent()) {
      // The client has stopped reading. The first idle event is ignored, because the pending output
      // may have been written just before it.
      channel.close();
    }
  }

  private boolean hasUnsent() {
    var unsent = channel.unsafe().outboundBuffer();
    return unsent != null && !unsent.isEmpty();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    cancelDeadline();
    if (state == State.READING) {
      releasePermit();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    // The client disconnected, or the TLS handshake failed.
    channel.close();
  }

  private void releasePermit() {
    if (hasPermit) {
      hasPermit = false;
      if (!hasLentPermit) {
        server.permits.release(caller, 1);
      }
      hasLentPermit = false;
      if (upload != null) {
        upload.release();
        upload = null;
      }
      server.connections.used(channel);
    }
  }

  /** Sends an error response before the request is fully read, then closes the connection. */
  private void refuse(Answer answer) {
    state = State.CLOSING;
    cancelDeadline();
    write(answer);
  }

  /** Sends a response. A large one, which only reads have, becomes an error if memory is short. */
  void answer(Answer answer) {
    if (!channel.eventLoop().isShuttingDown()) {
      channel.eventLoop().execute(() -> write(fits(answer) ? answer : tooMuchUnsent()));
    }
  }

  private boolean fits(Answer answer) {
    return countedBytes(answer) == 0 || server.unsentAllowance.get() > 0;
  }

  private long countedBytes(Answer answer) {
    return hasPermit && answer.body().length > SMALL_BYTES ? answer.body().length : 0;
  }

  private static Answer tooMuchUnsent() {
    return Answer.text(
        503,
        "not applied: responses that clients have not read take a quarter of the direct memory,"
            + " which is the limit; retry later");
  }

  private void write(Answer answer) {
    server.writers.remove(channel);
    long bytes = countedBytes(answer);
    server.unsentAllowance.addAndGet(-bytes);
    boolean keepAlive =
        state == State.RESPONDING && request != null && HttpUtil.isKeepAlive(request);
    HttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(answer.status()),
            Unpooled.wrappedBuffer(answer.body()));
    setHeaders(response, answer, keepAlive);
    if (answer.status() != HttpResponseStatus.NOT_MODIFIED.code()) {
      response.headers().set("Content-length", answer.body().length);
    }
    channel
        .writeAndFlush(response)
        .addListener(sent -> {
          server.unsentAllowance.addAndGet(bytes);
          releasePermit();
          if (state == State.CLOSING) {
            channel.eventLoop().schedule(() -> channel.close(), LINGER_SECONDS, SECONDS);
          } else if (keepAlive && sent.isSuccess()) {
            expectRequest();
          } else {
            channel.close();
          }
        });
  }

  @SuppressWarnings("JavaUtilDate") // Netty's formatter only takes a Date.
  private void setHeaders(HttpResponse response, Answer answer, boolean keepAlive) {
    response.headers().set(answer.headers());
    response.headers().set("Date", DateFormatter.format(new Date(System.currentTimeMillis())));
    HttpVersion version = request == null ? HttpVersion.HTTP_1_1 : request.protocolVersion();
    HttpUtil.setKeepAlive(response.headers(), version, keepAlive);
  }

  void begin(Answer beginning, Runnable gone) {
    channel.closeFuture().addListener(closed -> gone.run());
    channel.eventLoop().execute(() -> beginNow(beginning));
  }

  private void beginNow(Answer beginning) {
    state = State.CLOSING;
    releasePermit();
    server.connections.pin(channel);
    HttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    setHeaders(response, beginning, false);
    HttpUtil.setTransferEncodingChunked(response, request != null && isVersion11(request));
    channel.writeAndFlush(response);
    // A disconnect is only detected while reading.
    channel.config().setAutoRead(true);
  }
}
