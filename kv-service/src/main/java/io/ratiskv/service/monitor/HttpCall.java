package io.ratiskv.service.monitor;

import io.ratiskv.service.security.Action;
import io.ratiskv.service.security.Principal;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFutureListener;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.DefaultHttpContent;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpRequest;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.LastHttpContent;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.jspecify.annotations.Nullable;

/** A request by HTTP, completely read, and the way back to its client. Any thread may call. */
public final class HttpCall {
  /** The paths of the data begin with it. */
  private static final String DATA = "/kv/";

  private final HttpConnection connection;
  private final HttpRequest request;
  private final String target;
  private final byte[] body;
  private final Principal caller;

  /** To be made on the thread of the connection. */
  HttpCall(HttpConnection connection, HttpRequest request, byte[] body) {
    this.connection = connection;
    this.request = request;
    this.target = target(request);
    this.body = body;
    SslHandler tls = connection.channel.pipeline().get(SslHandler.class);
    this.caller =
        Principal.ofSession(tls == null ? null : tls.engine().getSession())
            .orElse(Principal.NOBODY);
  }

  private static String target(HttpRequest request) {
    // A client may put the address of the server before it.
    return request.uri().replaceFirst("^(?i:https?)://[^/?]*(?=/)", "");
  }

  static boolean isForData(HttpRequest request) {
    return target(request).startsWith(DATA);
  }

  boolean isForData() {
    return target.startsWith(DATA);
  }

  public String method() {
    return request.method().name();
  }

  /** Path and query as they were sent, with a character for each byte. */
  public String target() {
    return target;
  }

  /** The part of the target before the query. */
  public String path() {
    int end = target.indexOf('?');
    return end < 0 ? target : target.substring(0, end);
  }

  /** All lines of a header in one, separated by commas; null if there is none. */
  public @Nullable String header(String name) {
    List<String> lines = request.headers().getAll(name);
    return lines.isEmpty() ? null : String.join(", ", lines);
  }

  public byte[] body() {
    return body.clone();
  }

  /** Who has the certificate of the connection; {@link Principal#NOBODY} if there is none. */
  public Principal caller() {
    return caller;
  }

  /**
   * Whether the present access rules allow this to the caller.
   *
   * @param key a key, or the beginning of all the keys that it is about
   */
  public boolean may(Action action, byte[] key) {
    return connection.server.security.rules().allows(caller, action, ByteString.copyFrom(key));
  }

  /** Answers the request. Nothing happens if the client is gone. */
  public void answer(Answer answer) {
    String accepted = header("Accept");
    // A browser that follows events gives up for ever after an error, and comes again after an end.
    boolean comesAgain =
        answer.status() == 503 && accepted != null && accepted.contains(Answer.EVENTS);
    connection.answer(comesAgain ? new Answer(200, Answer.EVENTS, new byte[0]) : answer);
  }

  /**
   * Begins an answer, in place of {@link #answer}. {@link #send} goes on with it, {@link #end} ends
   * it.
   *
   * @param gone called when the client is gone, or the answer has ended
   */
  public void begin(Answer beginning, Runnable gone) {
    connection.begin(beginning, gone);
  }

  /**
   * Sends a part of the answer, and waits until it is on its way.
   *
   * @return false if the client is gone, or has read nothing for a minute
   */
  public boolean send(byte[] part) {
    return connection
        .channel
        .writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(part)))
        .awaitUninterruptibly()
        .isSuccess();
  }

  public void end() {
    var unused =
        connection
            .channel
            .writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT)
            .addListener(ChannelFutureListener.CLOSE);
  }
}
