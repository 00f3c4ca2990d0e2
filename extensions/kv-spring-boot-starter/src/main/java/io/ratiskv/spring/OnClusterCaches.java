package io.ratiskv.spring;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches if a {@code ratiskv.cache} setting asks for caches, and no other provider is chosen. */
final class OnClusterCaches extends SpringBootCondition {
  @Override
  public ConditionOutcome getMatchOutcome(
      ConditionContext context, AnnotatedTypeMetadata metadata) {
    Environment environment = context.getEnvironment();
    if (!environment.getProperty("spring.cache.type", "").isEmpty()) {
      return ConditionOutcome.noMatch("spring.cache.type selects another provider");
    }
    Boolean enabled = environment.getProperty("ratiskv.cache.enabled", Boolean.class);
    if (enabled != null) {
      return new ConditionOutcome(enabled, "ratiskv.cache.enabled is " + enabled);
    }
    KvFrameworkProperties.Cache cache =
        Binder.get(environment).bindOrCreate("ratiskv.cache", KvFrameworkProperties.Cache.class);
    boolean isConfigured =
        cache.timeToLive() != null
            || cache.maxSize() != null
            || new CacheTtls(cache, environment).namesAnyCache();
    return new ConditionOutcome(
        isConfigured, "there is " + (isConfigured ? "a" : "no") + " ratiskv.cache setting");
  }
}
