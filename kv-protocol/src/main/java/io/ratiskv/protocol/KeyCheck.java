package io.ratiskv.protocol;

import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.apache.ratis.thirdparty.io.grpc.util.AdvancedTlsX509KeyManager;
import org.apache.ratis.thirdparty.io.netty.buffer.UnpooledByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import org.apache.ratis.thirdparty.io.netty.util.ReferenceCountUtil;

/**
 * Finds out whether a TLS provider can use a key, by a handshake with itself in memory. The JDK
 * reads keys that the native provider does not accept, such as those on the curve P-521.
 * Thread-safe.
 */
public final class KeyCheck {
  /** Far more than a handshake takes. In one step, each side reads and writes about one record. */
  private static final int MAX_STEPS = 100;

  private static final int BUFFER_BYTES = 64 << 10;

  private final boolean prefersNative;

  /** The results so far, because a rejected certificate is checked again until it is replaced. */
  private final Map<X509Certificate, Optional<String>> results = new WeakHashMap<>();

  /** Creates a check of the native provider if it is preferred and available, else of the JDK's. */
  public KeyCheck(boolean prefersNative) {
    this.prefersNative = prefersNative;
  }

  /** Returns why the key is unusable, continuing "the certificate …"; empty if it is usable. */
  public synchronized Optional<String> problem(Pem.Identity identity) {
    return results.computeIfAbsent(identity.chain().get(0), own -> tryKey(identity));
  }

  private Optional<String> tryKey(Pem.Identity identity) {
    AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
    keys.updateIdentityCredentials(new X509Certificate[] {identity.chain().get(0)}, identity.key());
    // Only the key is on trial, so the client trusts any certificate. It still verifies the
    // signature.
    SslContextBuilder client =
        SslContextBuilder.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE);
    List<Object> resources = new ArrayList<>();
    try {
      handshake(engine(client, resources), engine(SslContextBuilder.forServer(keys), resources));
      return Optional.empty();
    } catch (SSLException e) {
      return Optional.of(
          "has a key that the TLS provider cannot use (%s); use P-256, P-384, or RSA with 2048 to 4096 bits"
              .formatted(e.getMessage()));
    } finally {
      resources.forEach(ReferenceCountUtil::release);
    }
  }

  /** Creates an engine, and adds the objects that hold native memory to {@code resources}. */
  private SSLEngine engine(SslContextBuilder builder, List<Object> resources) throws SSLException {
    SslProvider provider = prefersNative ? SslContext.defaultServerProvider() : SslProvider.JDK;
    SslContext context = builder.sslProvider(provider).build();
    resources.add(context);
    SSLEngine engine = context.newEngine(UnpooledByteBufAllocator.DEFAULT);
    resources.add(engine);
    return engine;
  }

  private static void handshake(SSLEngine client, SSLEngine server) throws SSLException {
    ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
    ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);
    client.beginHandshake();
    server.beginHandshake();
    for (int i = 0; i < MAX_STEPS; i++) {
      if (step(client, toClient, toServer) == HandshakeStatus.FINISHED) {
        return;
      }
      step(server, toServer, toClient);
    }
    throw new SSLException("the handshake did not finish");
  }

  private static HandshakeStatus step(SSLEngine engine, ByteBuffer in, ByteBuffer out)
      throws SSLException {
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
    HandshakeStatus status = engine.wrap(ByteBuffer.allocate(0), out).getHandshakeStatus();
    if (status == HandshakeStatus.NEED_UNWRAP) {
      status = engine.unwrap(in.flip(), ByteBuffer.allocate(BUFFER_BYTES)).getHandshakeStatus();
      in.compact();
    }
    return status;
  }
}
