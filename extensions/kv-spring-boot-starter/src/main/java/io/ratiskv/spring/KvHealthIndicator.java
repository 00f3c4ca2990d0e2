package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import io.ratiskv.embedded.KvMember;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.util.ClassUtils;

/**
 * The health of one client. It is up if a quorum serves its read, and its embedded member, if it
 * has one, is ready.
 */
record KvHealthIndicator(KvClient kv, KvProperties properties, ListableBeanFactory beans)
    implements HealthIndicator {
  @Override
  public Health health() {
    Health.Builder health = Health.up();
    boolean hasLibrary =
        ClassUtils.isPresent(KvMemberAutoConfiguration.MEMBER_CLASS, getClass().getClassLoader());
    if (hasLibrary && !Members.areReady(kv, beans, health)) {
      return health.down().build();
    }
    return properties.failure(kv).map(health::down).orElse(health).build();
  }

  /** A separate class, so that it is loaded only if the optional kv-embedded library is present. */
  private static final class Members {
    @SuppressWarnings("ReferenceEquality")
    static boolean areReady(KvClient kv, ListableBeanFactory beans, Health.Builder health) {
      for (KvMember member : beans.getBeansOfType(KvMember.class).values()) {
        if (member.client() == kv) {
          health.withDetail("member", member.id()).withDetail("memberStatus", member.status());
          return member.isRunning();
        }
      }
      return true;
    }
  }
}
