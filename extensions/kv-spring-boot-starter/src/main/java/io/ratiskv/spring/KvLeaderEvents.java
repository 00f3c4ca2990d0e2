package io.ratiskv.spring;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.KvClient;
import io.ratiskv.recipes.LeaderElection;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

/**
 * Runs a leader election for each configured role while the application is running, and publishes
 * Spring Integration's leadership events. These also start and stop the role's endpoints.
 */
final class KvLeaderEvents implements SmartLifecycle {
  private static final Duration TTL = Duration.ofSeconds(10);

  private final KvClient kv;
  private final String prefix;
  private final List<String> roles;
  private final ApplicationEventPublisher events;
  private volatile List<LeaderElection> elections = List.of();

  KvLeaderEvents(KvClient kv, String prefix, List<String> roles, ApplicationEventPublisher events) {
    this.kv = kv;
    this.prefix = prefix;
    this.roles = roles;
    this.events = events;
  }

  @Override
  public void start() {
    elections = roles.stream().map(this::join).toList();
  }

  private LeaderElection join(String role) {
    String name = ManagementFactory.getRuntimeMXBean().getName();
    return new Candidate(role).join(name);
  }

  @Override
  public void stop() {
    elections.forEach(LeaderElection::close);
    elections = List.of();
  }

  @Override
  public boolean isRunning() {
    return !elections.isEmpty();
  }

  private final class Candidate implements LeaderElection.Listener, Context {
    private final String role;

    /** Guarded by {@code this}, because the first event can arrive before it is assigned. */
    private @Nullable LeaderElection election;

    private volatile boolean isLeader;

    Candidate(String role) {
      this.role = role;
    }

    synchronized LeaderElection join(String name) {
      election = LeaderElection.join(kv, prefix + role, name, TTL, this);
      return election;
    }

    private synchronized LeaderElection election() {
      return requireNonNull(election);
    }

    @Override
    public void elected(String key, long token) {
      isLeader = true;
      events.publishEvent(new OnGrantedEvent(KvLeaderEvents.this, this, role));
    }

    @Override
    public void ended() {
      isLeader = false;
      events.publishEvent(new OnRevokedEvent(KvLeaderEvents.this, this, role));
    }

    @Override
    public boolean isLeader() {
      return isLeader && election().isLeader();
    }

    @Override
    public void yield() {
      election().resign();
    }

    @Override
    public String getRole() {
      return role;
    }
  }
}
