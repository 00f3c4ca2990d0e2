package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.commit.FleetLimits;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.service.metrics.Metrics;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import io.ratiskv.statemachine.core.KvState;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the leader handles requests for keys that the access rules forbid. */
class AccessTest {
  private static final Principal BILLING = new Principal(Role.CLIENT, "billing");

  private final FakeRaft raft = new FakeRaft();
  private final FakeCall<ServerMessage> call = new FakeCall<>();
  private final Committer committer = raft.committer();
  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final Hello.Builder hello = Hello.newBuilder().setProtocolVersion(1);
  private ClientLimits limits = ClientLimits.DEFAULT;

  @BeforeEach
  void start() {
    raft.holdLeadershipChecks();
    committer.start(raft);
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
  }

  private StreamObserver<ClientMessage> greeted(String... rules) {
    return greeted(BILLING, rules);
  }

  private StreamObserver<ClientMessage> greeted(Principal client, String... rules) {
    AccessRules access = AccessRules.parse(List.of(rules));
    Quotas quotas = new Quotas(limits, () -> 0);
    RequestMetrics metrics = new RequestMetrics(registry);
    KvGrpcService service =
        new KvGrpcService(
            new ServerIdentity("c", "n1"),
            () -> raft.state().clusterEpoch(),
            committer,
            raft,
            raft.clock(),
            new OpenSessions(
                committer,
                raft,
                FleetLimits.of(ClientLimits.DEFAULT),
                metrics,
                100,
                System::nanoTime),
            ScanTest.scans(committer, raft, 1),
            WatchTest.watches(committer, raft, 1),
            null);
    StreamObserver<ClientMessage> handler =
        service.connect(
            new Authorizer(
                client, () -> access, raft, quotas, Quotas.Kind.ORDINARY, Client.UNLISTED),
            call);
    handler.onNext(ClientMessage.newBuilder().setHello(hello).build());
    return handler;
  }

  private static ClientMessage puts(String... keys) {
    Operations.Builder operations = Operations.newBuilder();
    for (String key : keys) {
      operations.addOperation(
          Operation.newBuilder().setKind(Operation.Kind.PUT).setKey(ByteString.copyFromUtf8(key)));
    }
    return batch(operations.build());
  }

  private static ClientMessage batch(Operations operations) {
    return ClientMessage.newBuilder()
        .setBatch(
            Batch.newBuilder()
                .setSession(1)
                .setSequence(1)
                .setFirstUnanswered(1)
                .setOperations(operations.toByteString()))
        .build();
  }

  @Test
  void theLogEntryNamesForbiddenOperationsAndKeepsTheBatchUnchanged() throws Exception {
    ClientMessage batch = puts("billing/1", "other", "billing/2", "billing");
    greeted("client/billing write billing/").onNext(batch);
    var command = raft.next().entry().getCommands(0);
    assertThat(command.getDeniedList()).containsExactly(1, 3);
    assertThat(command.getBatch()).isEqualTo(batch.getBatch());
  }

  private static Operation.Builder operation(Operation.Kind kind, String key) {
    return Operation.newBuilder().setKind(kind).setKey(ByteString.copyFromUtf8(key));
  }

  private static Operation.Builder transaction(String condition, Operation.Builder... then) {
    Transaction.Builder transaction =
        Transaction.newBuilder()
            .addWhen(
                Condition.newBuilder()
                    .setKind(Condition.Kind.VERSION_IS)
                    .setKey(ByteString.copyFromUtf8(condition)));
    for (Operation.Builder each : then) {
      transaction.addThen(each);
    }
    return Operation.newBuilder().setKind(Operation.Kind.TRANSACTION).setTransaction(transaction);
  }

  /** Returns the denied positions for a client that may use billing/ but only write log/. */
  private List<Integer> denied(Operation.Builder... operations) throws Exception {
    Operations.Builder all = Operations.newBuilder();
    for (Operation.Builder each : operations) {
      all.addOperation(each);
    }
    greeted("client/billing read,write billing/", "client/billing write log/")
        .onNext(batch(all.build()));
    return raft.next().entry().getCommands(0).getDeniedList();
  }

  /** Conditions need read access too, because their result reveals something about the key. */
  @Test
  void aTransactionIsForbiddenIfAnyOfItsKeysIsForbidden() throws Exception {
    Operation.Builder allowed = operation(Operation.Kind.PUT, "billing/1");
    assertThat(
            denied(
                transaction("billing/1", allowed),
                transaction("other", allowed),
                transaction("log/1", allowed),
                transaction("billing/1", allowed, operation(Operation.Kind.DELETE, "other")),
                transaction("billing/1", operation(Operation.Kind.PUT, "log/1"))))
        .containsExactly(1, 2, 3);
  }

  @Test
  void aTransactionIsForbiddenIfItReadsAForbiddenKey() throws Exception {
    assertThat(denied(transaction("billing/1", operation(Operation.Kind.GET, "log/1"))))
        .containsExactly(0);
  }

  @Test
  void anIncrementAlsoRequiresReadPermission() throws Exception {
    assertThat(
            denied(
                operation(Operation.Kind.INCREMENT, "billing/1"),
                operation(Operation.Kind.INCREMENT, "log/1"),
                operation(Operation.Kind.APPEND, "log/1")))
        .containsExactly(1);
  }

  @Test
  void aPutUnderTheNextPositionRequiresReadAndWritePermission() throws Exception {
    raft.install(KvState.empty(0, FeatureLevel.NEWEST));
    assertThat(
            denied(
                transaction("billing/1", operation(Operation.Kind.PUT_NEXT, "billing/")),
                transaction("billing/1", operation(Operation.Kind.PUT_NEXT, "log/")),
                transaction("billing/1", operation(Operation.Kind.PUT_NEXT, "billing"))))
        .containsExactly(1, 2);
  }

  @Test
  void aRangeDeletionIsForbiddenIfNoRuleCoversItsWholeRange() throws Exception {
    ByteString end = ByteString.copyFromUtf8("billing0");
    assertThat(
            denied(
                operation(Operation.Kind.DELETE_RANGE, "billing/").setEnd(end),
                operation(Operation.Kind.DELETE_RANGE, "billing/"),
                operation(Operation.Kind.DELETE_RANGE, "").setEnd(end)))
        .containsExactly(1, 2);
  }

  /** The client needs its session to resolve writes that it sent before the rules changed. */
  @Test
  void aClientThatMayNoLongerWriteKeepsItsSession() throws Exception {
    greeted("client/billing read *").onNext(puts("billing/1"));
    assertThat(raft.next().entry().getCommands(0).getDeniedList()).containsExactly(0);
  }

  @Test
  void aReadOnlyClientCausesNoLogEntry() {
    greeted(new Principal(Role.READ_ONLY, "dashboard"), "read-only/dashboard read *")
        .onNext(puts("billing/1"));
    assertThat(raft.nothingSubmitted()).isTrue();
    assertThat(call.sent().get(1).getRefusal().getCode()).isEqualTo(Code.DENIED);
  }

  @Test
  void aReadReturnsAllowedKeysAndNothingAboutForbiddenOnes() throws Exception {
    greeted("client/billing read billing/")
        .onNext(
            ClientMessage.newBuilder()
                .setRead(
                    Read.newBuilder()
                        .setId(1)
                        .addKeys(ByteString.copyFromUtf8("other"))
                        .addKeys(ByteString.copyFromUtf8("billing/1")))
                .build());
    raft.nextLeadershipCheck().accept(0);
    assertThat(call.sent().get(1).getRead().getResultsList())
        .containsExactly(
            ReadResult.newBuilder().setDenied(true).build(), ReadResult.getDefaultInstance());
  }

  /** Returns a read of the key 0x00. Without an ID, it is the ping of releases since 0.4.0. */
  private static ClientMessage zeroKey(long id) {
    return ClientMessage.newBuilder()
        .setRead(Read.newBuilder().setId(id).addKeys(ByteString.copyFrom(new byte[1])))
        .build();
  }

  @Test
  void aPingReadsNothingAndCountsNeitherAgainstTheRateLimitNorAsDenied() throws Exception {
    limits = new ClientLimits(1, 1, 1);
    hello.setWantsProgress(true);
    StreamObserver<ClientMessage> handler = greeted("client/billing read billing/");

    handler.onNext(zeroKey(0));
    handler.onNext(zeroKey(1));
    raft.nextLeadershipCheck().accept(0);

    assertThat(call.sent().subList(1, 3)).allMatch(ServerMessage::hasRead);
    assertThat(call.sent().get(1).getRead().getAllFields()).isEmpty();
    assertThat(Metrics.text(registry))
        .contains("{kind=\"read\",outcome=\"denied\"} 1.0", "{kind=\"read\",outcome=\"done\"} 0.0");
  }

  @Test
  void eachKeyOfAReadCountsAgainstTheRateLimitThatTheWelcomeNames() {
    limits = new ClientLimits(1, 1, 10);
    StreamObserver<ClientMessage> handler = greeted("client/billing read *");
    Read read =
        Read.newBuilder().addAllKeys(Collections.nCopies(10, ByteString.copyFromUtf8("k"))).build();

    handler.onNext(ClientMessage.newBuilder().setStaleRead(read).build());
    handler.onNext(ClientMessage.newBuilder().setStaleRead(read).build());

    assertThat(call.sent().get(0).getWelcome().getOperationsPerSecond()).isEqualTo(10);
    assertThat(call.sent().get(1).getRead().getResultsCount()).isEqualTo(10);
    assertThat(call.sent().get(2).getRefusal().getCode()).isEqualTo(Code.OVERLOADED);
  }

  @Test
  void aFloodOfPingsMeetsTheRateLimit() {
    limits = new ClientLimits(1, 1, 1);
    hello.setWantsProgress(true);
    StreamObserver<ClientMessage> handler = greeted("client/billing read billing/");

    for (int i = 0; i < 50; i++) {
      handler.onNext(zeroKey(0));
    }

    assertThat(call.sent()).anyMatch(sent -> sent.getRefusal().getCode() == Code.OVERLOADED);
  }

  @Test
  void aClientThatSendsNoPingsCanReadTheirKeyWithoutAnId() throws Exception {
    greeted("client/billing read *").onNext(zeroKey(0));
    raft.nextLeadershipCheck().accept(0);

    assertThat(call.sent().get(1).getRead().getResultsCount()).isEqualTo(1);
  }

  @Test
  void aStaleReadObeysTheAccessRulesAndTheRateLimit() {
    limits = new ClientLimits(1, 1, 1);
    StreamObserver<ClientMessage> handler = greeted("client/billing read billing/");
    Read.Builder read =
        Read.newBuilder()
            .addKeys(ByteString.copyFromUtf8("other"))
            .addKeys(ByteString.copyFromUtf8("billing/1"));

    handler.onNext(ClientMessage.newBuilder().setStaleRead(read).build());
    handler.onNext(ClientMessage.newBuilder().setStaleRead(read).build());

    assertThat(call.sent().get(1).getRead().getResultsList())
        .containsExactly(
            ReadResult.newBuilder().setDenied(true).build(), ReadResult.getDefaultInstance());
    assertThat(call.sent().get(2).getRefusal().getCode()).isEqualTo(Code.OVERLOADED);
  }
}
