package io.ratiskv.spring;

import io.ratiskv.client.Expiry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * The TTL of each cache. It reads the names in {@code ratiskv.cache.times-to-live} from the
 * property sources, because Spring's binder drops a name with a dot, removes most other
 * punctuation, and confuses names that differ only in case or dashes. Immutable.
 */
final class CacheTtls {
  private static final Duration DEFAULT = Duration.ofMinutes(10);

  private static final Pattern PROPERTY =
      Pattern.compile("(?i)ratiskv\\.cache\\.times[-_]?to[-_]?live(?:\\.?\\[(.+)]|\\.(.+))?");
  private static final Pattern VARIABLE = Pattern.compile("(?i)RATISKV_CACHE_TIMES_?TO_?LIVE_(.+)");

  private record Setting(Predicate<String> appliesTo, Duration ttl) {}

  /** In order of precedence. The last setting applies to every cache. */
  private final List<Setting> settings = new ArrayList<>();

  /**
   * Reads the settings.
   *
   * @throws IllegalArgumentException if a TTL is invalid
   */
  CacheTtls(KvFrameworkProperties.Cache bound, Environment environment) {
    for (PropertySource<?> source : ((ConfigurableEnvironment) environment).getPropertySources()) {
      if (source instanceof EnumerablePropertySource<?> listed) {
        for (String property : listed.getPropertyNames()) {
          read(source, property, environment);
        }
      }
    }
    // The binder knows further spellings, such as variables with an application's own prefix.
    Binder.get(environment)
        .bind(
            "ratiskv.cache.times-to-live",
            Bindable.mapOf(String.class, Duration.class),
            new IgnoreErrorsBindHandler())
        .orElse(Map.of())
        .forEach((name, ttl) ->
            add("ratiskv.cache.times-to-live." + name, name::equals, ttl.toString()));
    Duration others = bound.timeToLive() == null ? DEFAULT : bound.timeToLive();
    add("ratiskv.cache.time-to-live", name -> true, others.toString());
  }

  private void read(PropertySource<?> source, String property, Environment environment) {
    Matcher exact = PROPERTY.matcher(property);
    Matcher variable = VARIABLE.matcher(property);
    boolean isVariable = source instanceof SystemEnvironmentPropertySource && variable.matches();
    Object value = isVariable || exact.matches() ? source.getProperty(property) : null;
    String ttl = value == null ? "" : environment.resolvePlaceholders(value.toString()).strip();
    if (ttl.isEmpty()) {
      return;
    }
    if (isVariable) {
      String name = alphanumeric(variable.group(1));
      add(property, cache -> alphanumeric(cache).equalsIgnoreCase(name), ttl);
      return;
    }
    String name = exact.group(1) != null ? exact.group(1) : exact.group(2);
    if (name == null) {
      throw new IllegalArgumentException(
          property + " must be followed by a cache's name; for all caches, set time-to-live");
    }
    // An overridden value does not have to be valid.
    if (settings.stream().noneMatch(earlier -> earlier.appliesTo.test(name))) {
      add(property, name::equals, ttl);
    }
  }

  private static String alphanumeric(String name) {
    return name.replaceAll("[^\\p{L}\\p{N}]", "");
  }

  private void add(String property, Predicate<String> appliesTo, String text) {
    try {
      Duration ttl = DurationStyle.detectAndParse(text);
      var _ = Expiry.after(ttl);
      settings.add(new Setting(appliesTo, ttl));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "%s must be a duration from 1 ms to 100 years, such as 10m, got %s"
              .formatted(property, text),
          e);
    }
  }

  /** Returns whether any cache has a separate TTL. */
  boolean namesAnyCache() {
    return settings.size() > 1;
  }

  Duration of(String cache) {
    return settings.stream().filter(it -> it.appliesTo.test(cache)).findFirst().orElseThrow().ttl;
  }
}
