package io.ratiskv.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.RemoveMemberRequest;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.InsecureServerCredentials;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderCallsTest {
  /** The leader's scripted responses, in order. After the last, it always responds with ABORTED. */
  private final BlockingQueue<Status> responses = new LinkedBlockingQueue<>();

  private Server server;
  private volatile long statusDelayMillis;
  private volatile long epoch;

  @BeforeEach
  void start() throws IOException {
    server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(new Leader())
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  @Test
  void anUnknownOutcomeStaysUnknownIfTheRetryIsRejected() {
    responses.addAll(List.of(Status.UNAVAILABLE, Status.ABORTED, Status.FAILED_PRECONDITION));
    assertUnknown();
  }

  private void assertUnknown() {
    assertThatThrownBy(this::remove)
        .isInstanceOfSatisfying(
            CommandException.class, e -> assertThat(e.exitCode()).isEqualTo(ExitCode.UNKNOWN));
  }

  @Test
  void aRejectionIsReportedIfNoEarlierAttemptHadAnUnknownOutcome() {
    responses.addAll(List.of(Status.ABORTED, Status.FAILED_PRECONDITION));
    assertThatThrownBy(this::remove).isInstanceOf(RefusedException.class);
  }

  @Test
  void aDeniedCallIsNotRetried() {
    responses.addAll(List.of(Status.PERMISSION_DENIED, Status.OK));
    assertThatThrownBy(this::remove).isInstanceOf(AccessDeniedException.class);
    assertThat(responses).containsExactly(Status.OK);
  }

  @Test
  void aSuccessfulRetryResolvesAnUnknownOutcome() {
    responses.addAll(List.of(Status.UNAVAILABLE, Status.OK));
    remove();
    assertThat(responses).isEmpty();
  }

  @Test
  void callOnceDoesNotRetry() {
    responses.addAll(List.of(Status.ABORTED, Status.OK));
    try (LeaderCalls calls = calls()) {
      assertThatThrownBy(() -> calls.callOnce((admin, leader) -> admin.removeMember(leader, "n1")))
          .isInstanceOf(UnavailableException.class);
    }
    assertThat(responses).containsExactly(Status.OK);
  }

  @Test
  void aMemberWhoseSnapshotKeepsStartingAgainDoesNotDelayTheTimeoutForEver() {
    responses.addAll(Collections.nCopies(20, Status.ABORTED));
    responses.add(Status.OK);
    String endpoint = "127.0.0.1:" + server.getPort();

    try (LeaderCalls calls = new LeaderCalls(List.of(endpoint), Duration.ofMillis(200), null)) {
      assertThatThrownBy(() ->
              calls.callWhileCatchingUp(
                  endpoint, (admin, leader) -> admin.removeMember(leader, "n1")))
          .isInstanceOfAny(KvException.class, CommandException.class);
    }
    assertThat(responses).contains(Status.OK);
  }

  /** The delay exceeds the time that the search for a leader gives a server. */
  @Slow
  @Test
  void aFirstServerThatIsOnlySlowStillGetsTheCall() {
    statusDelayMillis = 2500;
    String slow = "127.0.0.1:" + server.getPort();
    String other = "127.0.0.1:" + FreePorts.next();

    try (LeaderCalls calls = new LeaderCalls(List.of(slow, other), Duration.ofMinutes(1), null)) {
      String called = calls.callMostAdvanced((admin, endpoint) -> endpoint, note -> {});
      assertThat(called).isEqualTo(slow);
    }
  }

  @Test
  void endpointsOfTwoEpochsGetNoCallAlthoughOneIsNoLeader() throws IOException {
    Server former =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(
                new AdminGrpc.AdminImplBase() {
                  @Override
                  public void getStatus(
                      GetStatusRequest request, StreamObserver<ServerStatus> out) {
                    out.onNext(ServerStatus.newBuilder().setEpoch(7).build());
                    out.onCompleted();
                  }
                })
            .build()
            .start();
    epoch = 8;
    List<String> both = List.of("127.0.0.1:" + former.getPort(), "127.0.0.1:" + server.getPort());
    try (LeaderCalls calls = new LeaderCalls(both, Duration.ofMinutes(1), null)) {
      assertThatThrownBy(() -> calls.callMostAdvanced((admin, endpoint) -> endpoint, note -> {}))
          .hasMessageContaining("must belong to one cluster");
    } finally {
      former.shutdownNow();
    }
  }

  private void remove() {
    try (LeaderCalls calls = calls()) {
      calls.call((admin, endpoint) -> admin.removeMember(endpoint, "n1"));
    }
  }

  private LeaderCalls calls() {
    return new LeaderCalls(List.of("127.0.0.1:" + server.getPort()), Duration.ofSeconds(30), null);
  }

  private final class Leader extends AdminGrpc.AdminImplBase {
    /** Falls with each status, as if a transfer had started again. */
    private final AtomicLong receivedBytes = new AtomicLong(1_000);

    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> out) {
      out.onNext(
          ServerStatus.newBuilder()
              .setRole(ServerStatus.Role.LEADER)
              .setEpoch(epoch)
              .setStep("receiving a snapshot")
              .setStepDoneBytes(receivedBytes.decrementAndGet())
              .build());
      CompletableFuture.delayedExecutor(statusDelayMillis, TimeUnit.MILLISECONDS)
          .execute(out::onCompleted);
    }

    @Override
    public void removeMember(RemoveMemberRequest request, StreamObserver<MemberList> out) {
      Status response = responses.poll();
      if (response != null && response.isOk()) {
        out.onNext(MemberList.getDefaultInstance());
        out.onCompleted();
      } else {
        out.onError((response == null ? Status.ABORTED : response).asRuntimeException());
      }
    }
  }
}
