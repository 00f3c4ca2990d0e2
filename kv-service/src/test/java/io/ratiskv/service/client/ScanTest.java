package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Entry;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests scans on a leader whose keys a, b/1, b/2, b/3 and c were written in this order. */
class ScanTest {
  private static final Principal BILLING = new Principal(Role.CLIENT, "billing");

  /** A value large enough to fill one reply. */
  private static final String LARGE = "x".repeat(300_000);

  private final FakeRaft raft = new FakeRaft();
  private final FakeClient client = new FakeClient();
  private final Committer committer = raft.committer();
  private final Scans scans = scans(committer, raft, 2);
  private final Authorizer fullAccess = authorizer(ClientLimits.DEFAULT, "client/billing read *");
  private long sequence;

  static Scans scans(Committer committer, FakeRaft raft, int limit) {
    return scans(committer, raft, limit, Scans.TIMEOUT);
  }

  private static Scans scans(Committer committer, FakeRaft raft, int limit, Duration timeout) {
    ServerIdentity identity = new ServerIdentity("c", "n1");
    return new Scans(
        identity,
        committer,
        raft,
        raft.clock(),
        new RequestMetrics(new PrometheusRegistry()),
        limit,
        timeout);
  }

  private static Authorizer authorizer(ClientLimits limits, String rule) {
    AccessRules rules = AccessRules.parse(List.of(rule));
    return new Authorizer(
        BILLING,
        () -> rules,
        new FakeRaft(),
        new Quotas(limits, () -> 0),
        Quotas.Kind.ORDINARY,
        Client.UNLISTED);
  }

  @BeforeEach
  void start() throws InterruptedException {
    raft.holdLeadershipChecks();
    committer.start(raft);
    committer.offer(client.open(1));
    raft.apply(raft.next());
    for (String key : List.of("a", "b/1", "b/2", "b/3", "c")) {
      put(key, "old" + LARGE);
    }
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
    scans.close();
  }

  private void put(String key, String value) throws InterruptedException {
    int responses = client.sent().size();
    committer.offer(client.put(1, ++sequence, key, value));
    raft.apply(raft.next());
    assertThat(client.sent()).hasSize(responses + 1);
  }

  private static ScanRequest.Builder range(String from, String end) {
    return ScanRequest.newBuilder()
        .setFrom(ByteString.copyFromUtf8(from))
        .setEnd(ByteString.copyFromUtf8(end));
  }

  private FakeCall<ScanReply> begin(ScanRequest.Builder request) throws InterruptedException {
    FakeCall<ScanReply> call = new FakeCall<>();
    begin(request, call);
    return call;
  }

  private void begin(ScanRequest.Builder request, FakeCall<ScanReply> call)
      throws InterruptedException {
    scans.begin(request.build(), fullAccess, call);
    raft.nextLeadershipCheck().accept(0);
  }

  private List<ScanReply> replies(ScanRequest.Builder request) throws InterruptedException {
    return completed(begin(request));
  }

  private static List<ScanReply> completed(FakeCall<ScanReply> call) {
    await().until(call::completed);
    return call.sent();
  }

  @Test
  void aScanThatHasOvertakenABatchOfItsSessionIsRejected() throws InterruptedException {
    var count = range("b", "c").setCountOnly(true).setSession(1).setAfterSequence(sequence + 1);
    assertThat(replies(count).get(0).getRefusal().getCode()).isEqualTo(Code.OUT_OF_ORDER);

    put("b/4", "new");

    assertThat(replies(count)).last().returns(4L, ScanReply::getCount);
  }

  private static List<String> keys(List<ScanReply> replies) {
    return entries(replies).stream().map(entry -> entry.getKey().toStringUtf8()).toList();
  }

  private static List<Entry> entries(List<ScanReply> replies) {
    return replies.stream().flatMap(reply -> reply.getEntriesList().stream()).toList();
  }

  private Refusal refusal(ScanRequest.Builder request, Authorizer access) {
    FakeCall<ScanReply> call = new FakeCall<>();
    scans.begin(request.build(), access, call);
    assertThat(completed(call)).hasSize(1);
    return call.sent().get(0).getRefusal();
  }

  @Test
  void aScanListsTheEntriesOfItsRangeInOrder() throws Exception {
    List<ScanReply> replies = replies(range("b/", "b0"));

    assertThat(keys(replies)).containsExactly("b/1", "b/2", "b/3");
    assertThat(entries(replies)).extracting(Entry::getVersion).containsExactly(2L, 3L, 4L);
    assertThat(entries(replies)).allMatch(entry -> entry.getValue().size() == 300_003);
    assertThat(replies.get(0).getVersion()).as("of the last operation").isEqualTo(5);
    assertThat(replies).extracting(ScanReply::getDone).containsExactly(false, false, false, true);
    assertThat(replies.get(3).getCount()).isEqualTo(3);
    assertThat(scans.entries()).isEqualTo(3);
    assertThat(scans.open()).isZero();
  }

  @Test
  void anOpenScanEndsOnceTheAccessRulesForbidItsRange() throws Exception {
    var rules = new AtomicReference<>(AccessRules.parse(List.of("client/billing read *")));
    Quotas quotas = new Quotas(ClientLimits.DEFAULT, () -> 0);
    FakeCall<ScanReply> call = new FakeCall<>();
    call.whenSent(() -> {
      String prefix = call.sent().size() == 1 ? "b/" : "c/";
      rules.set(AccessRules.parse(List.of("client/billing read " + prefix)));
    });

    scans.begin(
        range("b/", "b0").build(),
        new Authorizer(BILLING, rules::get, raft, quotas, Quotas.Kind.ORDINARY, Client.UNLISTED),
        call);
    raft.nextLeadershipCheck().accept(0);

    assertThat(keys(completed(call))).containsExactly("b/1", "b/2");
    assertThat(call.sent().get(2).getRefusal().getCode()).isEqualTo(Code.DENIED);
    assertThat(scans.open()).isZero();
  }

  @Test
  void aDescendingScanStartsWithTheLastKey() throws Exception {
    assertThat(keys(replies(range("b/", "c").setDescending(true))))
        .containsExactly("b/3", "b/2", "b/1");
    assertThat(keys(replies(ScanRequest.newBuilder().setDescending(true).setLimit(2))))
        .containsExactly("c", "b/3");
  }

  @Test
  void aScanEndsAtItsLimit() throws Exception {
    List<ScanReply> replies = replies(ScanRequest.newBuilder().setLimit(2));
    assertThat(keys(replies)).containsExactly("a", "b/1");
    assertThat(replies.getLast().getCount()).isEqualTo(2);
  }

  @Test
  void aKeysOnlyScanSendsNoValues() throws Exception {
    List<ScanReply> replies = replies(ScanRequest.newBuilder().setKeysOnly(true));
    assertThat(replies).hasSize(1);
    assertThat(keys(replies)).containsExactly("a", "b/1", "b/2", "b/3", "c");
    assertThat(entries(replies)).allMatch(entry -> entry.getValue().isEmpty());
  }

  @Test
  void aScanCanCountWithoutSendingEntries() throws Exception {
    assertThat(replies(range("b/", "").setCountOnly(true)))
        .containsExactly(ScanReply.newBuilder().setVersion(5).setCount(4).setDone(true).build());
  }

  /** Otherwise the client could conclude that the server is dead. */
  @Test
  void aLongCountSendsEmptyRepliesBeforeItsResult() throws Exception {
    Operations.Builder longKeys = Operations.newBuilder();
    for (int i = 100; i < 200; i++) {
      longKeys
          .addOperationBuilder()
          .setKind(Operation.Kind.PUT)
          .setKey(ByteString.copyFromUtf8("k".repeat(4000) + i));
    }
    committer.offer(client.batch(1, ++sequence, longKeys.build()));
    raft.apply(raft.next());

    assertThat(replies(range("k", "").setCountOnly(true)))
        .containsExactly(
            ScanReply.newBuilder().setVersion(105).build(),
            ScanReply.newBuilder().setCount(100).setDone(true).build());
  }

  @Test
  void aScanOfAnEmptyRangeReportsCompletion() throws Exception {
    assertThat(replies(range("x", "b")))
        .containsExactly(ScanReply.newBuilder().setVersion(5).setDone(true).build());
  }

  @Test
  void aStalledScanNeitherBlocksNorSeesLaterWrites() throws Exception {
    FakeCall<ScanReply> call = new FakeCall<>();
    call.whenSent(() -> call.setReady(false));
    begin(range("b/", ""), call);
    await().until(() -> call.sent().size() == 1);

    put("b/2", "new");
    put("b/4", "new");
    replies(range("", "a"));
    assertThat(call.sent()).hasSize(1);
    call.whenSent(() -> {});
    call.setReady(true);

    List<ScanReply> replies = completed(call);
    assertThat(keys(replies)).containsExactly("b/1", "b/2", "b/3", "c");
    assertThat(entries(replies)).allMatch(entry -> entry.getValue().toStringUtf8().startsWith("o"));
  }

  @Test
  void aLongScanDoesNotDelayAShortOne() throws Exception {
    FakeCall<ScanReply> large = new FakeCall<>();
    FakeCall<ScanReply> small = new FakeCall<>();
    large.whenSent(() -> {
      if (large.sent().size() == 1) {
        scans.begin(range("x", "").build(), fullAccess, small);
        nextLeadershipCheck();
      }
      assertThat(small.completed()).isEqualTo(large.sent().size() > 1);
    });
    begin(ScanRequest.newBuilder(), large);

    assertThat(keys(completed(large))).hasSize(5);
  }

  @Test
  void aReadyClientGetsTheNextPageOnlyAfterTheThrottlingDelay() throws Exception {
    try (Scans throttled = scans(committer, raft, 2)) {
      throttled.pace = (workNanos, writes) -> Duration.ofHours(1).toNanos();
      FakeCall<ScanReply> large = new FakeCall<>();
      throttled.begin(ScanRequest.getDefaultInstance(), fullAccess, large);
      raft.nextLeadershipCheck().accept(0);
      await().until(() -> large.sent().size() == 1);

      large.setReady(true);

      FakeCall<ScanReply> later = new FakeCall<>();
      throttled.begin(range("x", "").build(), fullAccess, later);
      raft.nextLeadershipCheck().accept(0);
      completed(later);
      assertThat(large.sent()).hasSize(1);
    }
  }

  private void nextLeadershipCheck() {
    try {
      raft.nextLeadershipCheck().accept(0);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void aScanContinuesAfterItsServerLosesLeadership() throws Exception {
    FakeCall<ScanReply> call = new FakeCall<>();
    call.whenSent(raft::loseLeadership);
    begin(ScanRequest.newBuilder(), call);
    assertThat(keys(completed(call))).hasSize(5);
  }

  @Test
  void aScanIsRejectedIfItsClientMayNotReadTheWholeRange() {
    Authorizer some = authorizer(ClientLimits.DEFAULT, "client/billing read b/");
    Refusal refusal = refusal(range("b/", "b1"), some);
    assertThat(refusal.getCode()).isEqualTo(Code.DENIED);
    assertThat(refusal.getMessage())
        .isEqualTo("client/billing is not permitted to read the whole range");
    assertThat(some.checkRangeAccess(range("b/", "b0").build())).isNull();
  }

  @Test
  void theConditionsOfAScanNeedReadPermissionForTheirWholeRange() {
    Authorizer some = authorizer(new ClientLimits(10, 10, 10), "client/billing read b/");
    Transaction.Builder unbounded = Transaction.newBuilder();
    unbounded
        .addWhenBuilder()
        .setKind(Condition.Kind.RANGE_UNCHANGED)
        .setKey(ByteString.copyFromUtf8("b/"));

    Refusal refusal =
        refusal(range("b/", "b0").setConditions(unbounded.build().toByteString()), some);

    assertThat(refusal.getCode()).isEqualTo(Code.DENIED);
  }

  @Test
  void aScanCountsAgainstItsClientsRateLimit() {
    Authorizer onePerSecond = authorizer(new ClientLimits(10, 10, 1), "client/billing read *");
    assertThat(onePerSecond.checkRateLimit()).isNull();
    Refusal refusal = refusal(ScanRequest.newBuilder(), onePerSecond);
    assertThat(refusal.getCode()).isEqualTo(Code.OVERLOADED);
    assertThat(refusal.getLimit()).isEqualTo(1);
  }

  @Test
  void aScanWithATooLongKeyIsRejectedWithItsLengthAndTheLimit() {
    Refusal refusal = refusal(range("", "k".repeat(4097)), fullAccess);
    assertThat(refusal.getCode()).isEqualTo(Code.KEY_TOO_LARGE);
    assertThat(refusal.getActual()).isEqualTo(4097);
    assertThat(refusal.getLimit()).isEqualTo(4096);
    assertThat(refusal(range("k".repeat(4097), ""), fullAccess).getCode())
        .isEqualTo(Code.KEY_TOO_LARGE);
  }

  @Test
  void aScanOfAnotherClusterIsRejected() {
    Refusal refusal = refusal(ScanRequest.newBuilder().setCluster("d"), fullAccess);
    assertThat(refusal.getCode()).isEqualTo(Code.WRONG_CLUSTER);
    assertThat(refusal.getMessage()).isEqualTo("this is cluster 'c', the client expects 'd'");
  }

  @Test
  void aFollowerRejectsAScanAndNamesTheLeader() {
    raft.loseLeadership();
    Refusal refusal = refusal(ScanRequest.newBuilder(), fullAccess);
    assertThat(refusal.getCode()).isEqualTo(Code.NOT_LEADER);
    assertThat(refusal.getLeader().getServer()).isEqualTo("n2");
    assertThat(scans.open()).isZero();
  }

  @Test
  void scansOverTheLimitAreRejectedUntilOneCloses() throws Exception {
    FakeCall<ScanReply> slow = new FakeCall<>();
    slow.setReady(false);
    begin(ScanRequest.newBuilder(), slow);
    FakeCall<ScanReply> waiting = new FakeCall<>();
    waiting.setReady(false);
    begin(ScanRequest.newBuilder(), waiting);
    await().until(() -> scans.open() == 2);

    assertThat(keys(replies(range("x", "")))).as("it ends with its first reply").isEmpty();
    Refusal refusal = replies(ScanRequest.newBuilder()).get(0).getRefusal();
    assertThat(refusal.getCode()).isEqualTo(Code.OVERLOADED);
    assertThat(refusal.getMessage()).isEqualTo("3 scans are open, the limit is 2");
    assertThat(refusal.getActual()).isEqualTo(3);
    assertThat(refusal.getLimit()).isEqualTo(2);

    waiting.cancel();
    await().until(() -> scans.open() == 1);
    assertThat(keys(replies(ScanRequest.newBuilder()))).hasSize(5);
    assertThat(waiting.sent()).as("after its end").isEmpty();
  }

  @Test
  void aPrincipalCanOpenScansWhileAnotherHasUsedUpTheLimit() throws Exception {
    for (int i = 0; i < 2; i++) {
      FakeCall<ScanReply> slow = new FakeCall<>();
      slow.setReady(false);
      begin(ScanRequest.newBuilder(), slow);
    }
    await().until(() -> scans.open() == 2);
    Quotas quotas = new Quotas(ClientLimits.DEFAULT, () -> 0);
    Principal other = new Principal(Role.CLIENT, "other");
    FakeCall<ScanReply> call = new FakeCall<>();

    scans.begin(
        ScanRequest.getDefaultInstance(),
        new Authorizer(
            other, () -> AccessRules.OPEN, raft, quotas, Quotas.Kind.ORDINARY, Client.UNLISTED),
        call);
    raft.nextLeadershipCheck().accept(0);

    assertThat(keys(completed(call))).hasSize(5);
  }

  @Test
  void aScanTimesOutIfItsClientStopsReading() throws Exception {
    try (Scans shortTimeout = scans(committer, raft, 1, Duration.ofMillis(1))) {
      FakeCall<ScanReply> call = new FakeCall<>();
      call.setReady(false);
      shortTimeout.begin(ScanRequest.getDefaultInstance(), fullAccess, call);
      raft.nextLeadershipCheck().accept(0);

      await().until(() -> call.failure() != null);
      assertThat(Status.fromThrowable(call.failure()).getCode()).isEqualTo(Status.Code.ABORTED);
      assertThat(call.failure()).hasMessageContaining("read too slowly");
      assertThat(shortTimeout.timeouts()).isEqualTo(1);
      assertThat(shortTimeout.open()).isZero();
    }
  }

  @Test
  void aScanFailsOnceTheOldValuesThatItRetainsExceedTheHeapBudget() throws Exception {
    scans.heapBudget = raft.state().dataBytes() + 2L * LARGE.length();
    FakeCall<ScanReply> call = new FakeCall<>();
    call.setReady(false);
    begin(range("", ""), call);
    await().until(() -> scans.open() == 1);

    for (String key : List.of("a", "b/1", "b/2")) {
      put(key, "new" + LARGE);
    }

    await().until(() -> call.failure() != null);
    assertThat(call.failure()).hasMessageContaining("no heap left");
    assertThat(scans.open()).isZero();
  }
}
