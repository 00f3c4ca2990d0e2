package io.ratiskv.spring;

import static java.util.stream.Collectors.joining;

import java.io.ObjectInputFilter;
import java.io.ObjectInputFilter.FilterInfo;
import java.io.ObjectInputFilter.Status;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The deserialization filter for caches and sessions. Anyone who can write to the cluster could
 * otherwise run code in the application, so the filter allows data classes only. In particular it
 * allows no proxies, no reflection types, and nothing of Spring's AOP or Hibernate's engine.
 */
final class TrustedClasses {
  private static final int MAX_DEPTH = 400;

  /** The limit on all arrays and hash tables together, which are allocated before they are read. */
  private static final long MAX_ARRAY_ELEMENTS = 4 << 20;

  /** The trusted classes, in the syntax of {@link ObjectInputFilter.Config#createFilter}. */
  private static final List<String> PATTERNS =
      List.of(
          "io.ratiskv.spring.JavaObjects$Custom",
          "java.lang.*",
          "java.math.*",
          "java.net.Inet*",
          "java.net.URI",
          "java.net.URL",
          "java.security.cert.*",
          "java.sql.*",
          "java.time.**",
          "java.util.**",
          "javax.security.auth.x500.X500Principal",
          "sun.security.x509.X509CertImpl",
          "sun.util.BuddhistCalendar",
          "sun.util.calendar.ZoneInfo",
          "kotlin.Pair",
          "kotlin.Triple",
          "kotlin.collections.**",
          // The arguments of validation errors, and the claims of OpenID Connect tokens.
          "jakarta.validation.constraints.*",
          "com.nimbusds.jose.shaded.gson.internal.LinkedTreeMap",
          "net.minidev.json.JSONArray",
          "net.minidev.json.JSONObject",
          "org.hibernate.collection.**",
          "org.hibernate.proxy.**",
          // The destruction callbacks of session-scoped beans.
          "org.springframework.beans.factory.support.DisposableBeanAdapter",
          "org.springframework.beans.factory.annotation.InitDestroyAnnotationBeanPostProcessor",
          "org.springframework.context.annotation.CommonAnnotationBeanPostProcessor",
          "org.springframework.web.context.request.DestructionCallbackBindingListener",
          "jakarta.annotation.*",
          "org.springframework.beans.support.MutableSortDefinition",
          "org.springframework.beans.support.PagedListHolder",
          "org.springframework.cache.**",
          "org.springframework.context.support.DefaultMessageSourceResolvable",
          "org.springframework.data.domain.*",
          "org.springframework.data.geo.*",
          "org.springframework.data.jpa.domain.JpaSort*",
          "org.springframework.http.*",
          "org.springframework.security.**",
          "org.springframework.session.*",
          "org.springframework.ui.*",
          "org.springframework.util.*",
          "org.springframework.util.unit.*",
          "org.springframework.validation.**",
          "org.springframework.web.servlet.FlashMap",
          "org.springframework.web.util.HttpSessionMutexListener$Mutex");

  /**
   * The packages of trusted exceptions. Spring Security stores the exception of a failed login,
   * with its causes, in the session.
   */
  private static final List<String> EXCEPTION_PACKAGES =
      List.of(
          "java.",
          "javax.net.",
          "jakarta.",
          "com.nimbusds.",
          "org.hibernate.",
          "org.springframework.");

  private final ObjectInputFilter classes;

  /**
   * Creates the filter.
   *
   * @param packages additional trusted packages, including their subpackages
   */
  TrustedClasses(List<String> packages) {
    classes =
        ObjectInputFilter.Config.createFilter(
            Stream.concat(PATTERNS.stream(), packages.stream().map(name -> name + ".**"))
                .collect(joining(";", "", ";!*")));
  }

  /** Thrown when an object is rejected. The message never contains stored data. */
  static final class Rejection extends RuntimeException {
    private static final long serialVersionUID = 1;

    Rejection(String message) {
      super(message);
    }
  }

  /**
   * Returns the filter for one stream.
   *
   * @param jvmFilter the JVM-wide filter, whose rejections also apply; null if there is none
   */
  ObjectInputFilter forStream(@Nullable ObjectInputFilter jvmFilter) {
    long[] elements = {0};
    return info -> {
      elements[0] += Math.max(0, info.arrayLength());
      checkLimit("array elements", elements[0], MAX_ARRAY_ELEMENTS);
      checkLimit("levels of nesting", info.depth(), MAX_DEPTH);
      if (jvmFilter != null && jvmFilter.checkInput(info) == Status.REJECTED) {
        throw new Rejection("the JVM's filter (jdk.serialFilter) rejects " + info.serialClass());
      }
      return checkClass(info);
    };
  }

  private static void checkLimit(String what, long actual, long limit) {
    if (actual > limit) {
      throw new Rejection("the object has %d %s, limit %d".formatted(actual, what, limit));
    }
  }

  private Status checkClass(FilterInfo info) {
    Class<?> type = info.serialClass();
    if (type != null
        && Throwable.class.isAssignableFrom(type)
        && EXCEPTION_PACKAGES.stream().anyMatch(type.getName()::startsWith)) {
      return Status.ALLOWED;
    }
    Status status = classes.checkInput(info);
    if (status == Status.REJECTED) {
      throw new Rejection(type + " is not trusted; add its package to ratiskv.trusted-packages");
    }
    return status;
  }
}
