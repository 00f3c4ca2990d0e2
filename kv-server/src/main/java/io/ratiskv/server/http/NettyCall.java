package io.ratiskv.server.http;

import io.ratiskv.service.security.Action;
import io.ratiskv.service.security.Principal;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFutureListener;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.DefaultHttpContent;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpRequest;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.LastHttpContent;
import org.jspecify.annotations.Nullable;

/** A request on an {@link HttpConnection}. Thread-safe. */
final class NettyCall extends HttpCall {
  /** The path prefix of the data API. */
  private static final String DATA = "/kv/";

  private final HttpConnection connection;
  private final HttpRequest request;
  private final String target;
  private final byte[] body;
  private final Principal caller;
  private final boolean followsPendingWrites;

  /** Creates a call. Must run on the connection's event loop. */
  NettyCall(HttpConnection connection, HttpRequest request, byte[] body, Principal caller) {
    this.connection = connection;
    this.request = request;
    this.target = target(request);
    this.body = body;
    this.caller = caller;
    this.followsPendingWrites = connection.server.writers.hasAnyContinued();
  }

  private static String target(HttpRequest request) {
    // A client may send an absolute URL; strip its scheme and host.
    return request.uri().replaceFirst("^(?i:https?)://[^/?]*(?=/)", "");
  }

  static boolean isForData(HttpRequest request) {
    return target(request).startsWith(DATA);
  }

  boolean isForData() {
    return target.startsWith(DATA);
  }

  boolean isWrite() {
    return isForData() && !List.of("GET", "HEAD").contains(method());
  }

  @Override
  public boolean followsPendingWrites() {
    return followsPendingWrites;
  }

  @Override
  public String method() {
    return request.method().name();
  }

  @Override
  public String target() {
    return target;
  }

  @Override
  public String path() {
    int end = target.indexOf('?');
    return end < 0 ? target : target.substring(0, end);
  }

  @Override
  public @Nullable String header(String name) {
    List<String> lines = request.headers().getAll(name);
    return lines.isEmpty() ? null : String.join(", ", lines);
  }

  @Override
  public byte[] body() {
    return body.clone();
  }

  @Override
  public Principal caller() {
    return caller;
  }

  @Override
  public boolean may(Action action, byte[] key) {
    return connection.server.security.rules().allows(caller, action, ByteString.copyFrom(key));
  }

  @Override
  public void answer(Answer answer) {
    String accepted = header("Accept");
    // A browser's EventSource gives up after an error status, but reconnects after an empty stream.
    boolean shouldReconnect =
        answer.status() == 503 && accepted != null && accepted.contains(Answer.EVENTS);
    connection.answer(shouldReconnect ? new Answer(200, Answer.EVENTS, new byte[0]) : answer);
  }

  @Override
  public void begin(Answer beginning, Runnable gone) {
    connection.begin(beginning, gone);
  }

  @Override
  public boolean send(byte[] part) {
    return connection
        .channel
        .writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(part)))
        .awaitUninterruptibly()
        .isSuccess();
  }

  @Override
  public void end() {
    var _ =
        connection
            .channel
            .writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT)
            .addListener(ChannelFutureListener.CLOSE);
  }
}
