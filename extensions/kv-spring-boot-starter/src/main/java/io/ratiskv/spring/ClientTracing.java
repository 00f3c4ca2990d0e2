package io.ratiskv.spring;

import io.micrometer.observation.ObservationRegistry;
import io.ratiskv.client.CallListener;
import io.ratiskv.client.CallTracer;
import io.ratiskv.client.CallTracer.Span;
import io.ratiskv.micrometer.MicrometerCallTracer;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Connects clients to the application's {@link ObservationRegistry}, whose predicates and handlers
 * may themselves use a client. So a client never causes the creation of the registry, which would
 * be a bean cycle. Nor does tracing a call trace further calls, which would never end.
 */
final class ClientTracing implements SmartInitializingSingleton {
  private static final ThreadLocal<Boolean> IS_TRACING = new ThreadLocal<>();

  private final ConfigurableListableBeanFactory beans;
  private final List<String> registries;
  private volatile @Nullable CallTracer target;

  ClientTracing(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
    registries = List.of(beans.getBeanNamesForType(ObservationRegistry.class, false, false));
  }

  @Override
  public void afterSingletonsInstantiated() {
    beans
        .getBeanProvider(ObservationRegistry.class)
        .ifUnique(registry -> target = new MicrometerCallTracer(registry));
  }

  /** Returns the tracer. It is no bean, so that it cannot conflict with the application's own. */
  CallTracer tracer() {
    return new CallTracer() {
      @Override
      public @Nullable Span start(CallListener.Kind kind) {
        return trace(tracer -> tracer.start(kind));
      }

      @Override
      public @Nullable Span startTransact() {
        return trace(CallTracer::startTransact);
      }
    };
  }

  /** During startup, uses the registry as soon as it exists. */
  private @Nullable CallTracer target() {
    if (target == null
        && registries.size() == 1
        && beans.containsSingleton(registries.get(0))
        && beans.getSingleton(registries.get(0)) instanceof ObservationRegistry registry) {
      target = new MicrometerCallTracer(registry);
    }
    return target;
  }

  private @Nullable Span trace(Function<CallTracer, @Nullable Span> start) {
    CallTracer tracer = target();
    if (tracer == null || Boolean.TRUE.equals(IS_TRACING.get())) {
      return null;
    }
    IS_TRACING.set(true);
    try {
      Span span = start.apply(tracer);
      return span == null ? null : end -> stop(span, end);
    } finally {
      IS_TRACING.set(false);
    }
  }

  private static void stop(Span span, CallListener.End end) {
    Boolean before = IS_TRACING.get();
    IS_TRACING.set(true);
    try {
      span.end(end);
    } finally {
      IS_TRACING.set(before);
    }
  }
}
