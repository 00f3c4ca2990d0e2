package io.ratiskv.protocol;

import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolver.ResolutionResult;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC name resolver for server addresses. gRPC's default resolver rejects names with an
 * underscore, caches addresses for 30 seconds, logs a stack trace for each failure, and connects
 * through the JVM's HTTP proxy.
 */
public final class ServerNames {
  /** An optional argument of a channel, which orders the addresses of its host name. */
  public static final NameResolver.Args.Key<UnaryOperator<List<InetSocketAddress>>> ORDER =
      NameResolver.Args.Key.create("order");

  private static final String SCHEME = "ratiskv";
  private static final Pattern ENDPOINT = Pattern.compile(".+:\\d{1,5}");

  static {
    register(SCHEME, args -> ResolutionResult.newBuilder().build());
  }

  private ServerNames() {}

  /**
   * Registers this resolver for another scheme. Targets without that scheme are not affected.
   *
   * @param template returns a channel's resolution result, apart from the addresses
   */
  public static void register(
      String scheme, Function<NameResolver.Args, ResolutionResult> template) {
    NameResolverRegistry.getDefaultRegistry().register(new Provider(scheme, template));
  }

  /**
   * Returns the gRPC target string for an endpoint.
   *
   * @param endpoint {@code host:port}; an IPv6 address must be in brackets
   * @throws IllegalArgumentException if the endpoint has another form
   */
  public static String target(String endpoint) {
    return target(SCHEME, endpoint);
  }

  /**
   * Returns the gRPC target string for an endpoint and a {@linkplain #register registered} scheme.
   */
  public static String target(String scheme, String endpoint) {
    try {
      if (!ENDPOINT.matcher(endpoint).matches()) {
        throw new IllegalArgumentException("not host:port: " + endpoint);
      }
      return new URI(scheme, "", "/" + endpoint, null).toString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("not host:port: " + endpoint, e);
    }
  }

  private static final class Provider extends NameResolverProvider {
    private final String scheme;
    private final Function<NameResolver.Args, ResolutionResult> template;

    Provider(String scheme, Function<NameResolver.Args, ResolutionResult> template) {
      this.scheme = scheme;
      this.template = template;
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      // The provider with the highest priority also gets the targets without a scheme.
      return 0;
    }

    @Override
    public String getDefaultScheme() {
      return scheme;
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      Executor executor = Objects.requireNonNull(args.getOffloadExecutor(), "no executor");
      UnaryOperator<List<InetSocketAddress>> order =
          Objects.requireNonNullElse(args.getArg(ORDER), UnaryOperator.identity());
      return new Resolver(target.getPath().substring(1), order, executor, template.apply(args));
    }
  }

  private static final class Resolver extends NameResolver {
    private final String endpoint;
    private final UnaryOperator<List<InetSocketAddress>> order;
    private final Executor executor;
    private final ResolutionResult result;
    private final AtomicBoolean isResolving = new AtomicBoolean();
    private @Nullable Listener2 listener;

    /**
     * Creates a resolver for one endpoint.
     *
     * @param result the resolution result, apart from the addresses
     */
    Resolver(
        String endpoint,
        UnaryOperator<List<InetSocketAddress>> order,
        Executor executor,
        ResolutionResult result) {
      this.endpoint = endpoint;
      this.order = order;
      this.executor = executor;
      this.result = result;
    }

    @Override
    public String getServiceAuthority() {
      return endpoint;
    }

    @Override
    public void start(Listener2 out) {
      listener = out;
      refresh();
    }

    @Override
    public void refresh() {
      Listener2 out = Objects.requireNonNull(listener, "not started");
      if (isResolving.compareAndSet(false, true)) {
        executor.execute(() -> {
          StatusOr<List<EquivalentAddressGroup>> found = find();
          isResolving.set(false);
          out.onResult(result.toBuilder().setAddressesOrError(found).build());
        });
      }
    }

    private StatusOr<List<EquivalentAddressGroup>> find() {
      try {
        return StatusOr.fromValue(
            order.apply(HostNames.addresses(endpoint)).stream()
                .map(EquivalentAddressGroup::new)
                .toList());
      } catch (UnknownHostException e) {
        return StatusOr.fromStatus(Status.UNAVAILABLE.withDescription(e.getMessage()));
      }
    }

    @Override
    public void shutdown() {}
  }
}
