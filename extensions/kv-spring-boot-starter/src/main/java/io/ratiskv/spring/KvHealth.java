package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.embedded.KvMember;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * The result of a health check, independent of the version of Spring Boot. A client is up if a
 * quorum serves its read, and its embedded member, if it has one, is ready.
 */
record KvHealth(boolean isUp, Map<String, Object> details, @Nullable KvException failure) {
  static KvHealth check(KvClient kv, KvProperties properties, ListableBeanFactory beans) {
    Map<String, Object> details = new LinkedHashMap<>();
    boolean hasLibrary =
        ClassUtils.isPresent("io.ratiskv.embedded.KvMember", KvHealth.class.getClassLoader());
    if (hasLibrary && !Members.areReady(kv, beans, details)) {
      return new KvHealth(false, details, null);
    }
    KvException failure = properties.failure(kv).orElse(null);
    return new KvHealth(failure == null, details, failure);
  }

  /** A separate class, so that it is loaded only if the optional kv-embedded library is present. */
  private static final class Members {
    @SuppressWarnings("ReferenceEquality")
    static boolean areReady(KvClient kv, ListableBeanFactory beans, Map<String, Object> details) {
      for (KvMember member : beans.getBeansOfType(KvMember.class).values()) {
        if (member.client() == kv) {
          details.put("member", member.id());
          details.put("memberStatus", member.status());
          return member.isRunning();
        }
      }
      return true;
    }
  }
}
