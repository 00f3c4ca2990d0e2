package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import io.ratiskv.recipes.LeaderElection;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
    Candidate candidate = new Candidate(role);
    LeaderElection election = LeaderElection.join(kv, prefix + role, name, TTL, candidate);
    candidate.election.complete(election);
    return election;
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

    /** A future, because the first event can arrive before {@code join} has returned. */
    private final CompletableFuture<LeaderElection> election = new CompletableFuture<>();

    private volatile boolean isLeader;

    Candidate(String role) {
      this.role = role;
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
      return isLeader && election.join().isLeader();
    }

    @Override
    public void yield() {
      election.join().resign();
    }

    @Override
    public String getRole() {
      return role;
    }
  }
}
