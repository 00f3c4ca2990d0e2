package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Change;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import io.ratiskv.statemachine.core.KvState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests watches of the prefix b/ on a leader where a, b/1 and b/2 were written in this order. */
class WatchTest {
  private static final Principal BILLING = new Principal(Role.CLIENT, "billing");

  private final FakeRaft raft = new FakeRaft();
  private final FakeClient client = new FakeClient();
  private final Committer committer = raft.committer();
  private volatile AccessRules rules = AccessRules.parse(List.of("client/billing read b/"));
  private Watches watches = watches(committer, raft, 2, Duration.ofSeconds(1));
  private long sequence;

  static Watches watches(Committer committer, FakeRaft raft, int limit) {
    return watches(committer, raft, limit, Duration.ofSeconds(1));
  }

  private static Watches watches(Committer committer, FakeRaft raft, int limit, Duration progress) {
    return watches(committer, raft, limit, 1 << 30, progress);
  }

  private static Watches watches(
      Committer committer, FakeRaft raft, int limit, long maxBytes, Duration progress) {
    ServerIdentity identity = new ServerIdentity("c", "n1");
    return new Watches(
        identity,
        committer,
        raft,
        new RequestMetrics(new PrometheusRegistry()),
        limit,
        maxBytes,
        progress);
  }

  @BeforeEach
  void start() throws InterruptedException {
    raft.holdLeadershipChecks();
    committer.start(raft);
    committer.offer(client.open(1));
    raft.apply(raft.next());
    write(put("a", "1"), put("b/1", "2"), put("b/2", "3"));
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
    watches.close();
  }

  private static Operation put(String key, String value) {
    return Operation.newBuilder()
        .setKind(Operation.Kind.PUT)
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  private static Operation append(String key, String tail) {
    return put(key, tail).toBuilder().setKind(Operation.Kind.APPEND).build();
  }

  private static Operation all(Operation... operations) {
    return Operation.newBuilder()
        .setKind(Operation.Kind.TRANSACTION)
        .setTransaction(Transaction.newBuilder().addAllThen(List.of(operations)))
        .build();
  }

  /** Executes operations in one batch. */
  private void write(Operation... operations) throws InterruptedException {
    Batch.Builder batch =
        Batch.newBuilder()
            .setSession(1)
            .setSequence(++sequence)
            .setFirstUnanswered(sequence)
            .setOperations(
                Operations.newBuilder()
                    .addAllOperation(List.of(operations))
                    .build()
                    .toByteString());
    committer.offer(
        FakeClient.write(client.stream(), Command.newBuilder().setBatch(batch).build()));
    raft.apply(raft.next());
  }

  private static WatchRequest.Builder range() {
    return WatchRequest.newBuilder()
        .setFrom(ByteString.copyFromUtf8("b/"))
        .setEnd(ByteString.copyFromUtf8("b0"));
  }

  private FakeCall<WatchReply> call(WatchRequest.Builder request) {
    FakeCall<WatchReply> call = new FakeCall<>();
    begin(request, call);
    return call;
  }

  private void begin(WatchRequest.Builder request, FakeCall<WatchReply> call) {
    Quotas quotas = new Quotas(ClientLimits.DEFAULT, () -> 0);
    watches.begin(
        request.build(),
        new Authorizer(BILLING, () -> rules, raft, quotas, Quotas.Kind.ORDINARY, Client.UNLISTED),
        call);
  }

  /** Starts a watch, and waits until it has caught up. */
  private FakeCall<WatchReply> begin(WatchRequest.Builder request) throws InterruptedException {
    FakeCall<WatchReply> call = call(request);
    raft.nextLeadershipCheck().accept(0);
    await().until(() -> isCurrent(call));
    return call;
  }

  private boolean isCurrent(FakeCall<WatchReply> call) {
    return call.sent().stream()
        .anyMatch(reply -> !reply.getIsState() && reply.getVersion() == raft.state().version());
  }

  /** Returns the events received, such as "state b/1=2", "4 b/1=x" (put) and "5 b/1" (delete). */
  private static List<String> events(FakeCall<WatchReply> call) {
    List<String> events = new ArrayList<>();
    for (WatchReply reply : call.sent()) {
      reply
          .getStateList()
          .forEach(
              each -> events.add("state " + text(each.getKey()) + "=" + text(each.getValue())));
      reply
          .getChangesList()
          .forEach(each ->
              events.add(
                  each.getVersion()
                      + " "
                      + text(each.getKey())
                      + (each.getDeleted() ? "" : "=" + extended(each) + text(each.getValue()))));
    }
    return events;
  }

  private static String extended(Change change) {
    Change.AppendedTo old = change.getAppendedTo();
    return change.hasAppendedTo() ? "(" + old.getLength() + " of " + old.getVersion() + ")" : "";
  }

  private static String text(ByteString bytes) {
    return bytes.size() > 100 ? "large" : bytes.toStringUtf8();
  }

  private static void awaitEvents(FakeCall<WatchReply> call, String... expected) {
    await().untilAsserted(() -> assertThat(events(call)).containsExactly(expected));
  }

  private static Refusal refusal(FakeCall<WatchReply> call) {
    await().until(call::completed);
    return call.sent().get(call.sent().size() - 1).getRefusal();
  }

  @Test
  void aWatchGetsTheStateAndThenEachChangeToItsRangeInOrder() throws Exception {
    FakeCall<WatchReply> call = begin(range());
    assertThat(call.sent().get(0).getIsState()).isTrue();
    assertThat(call.sent().get(0).getVersion()).isEqualTo(3);

    Operation delete =
        Operation.newBuilder()
            .setKind(Operation.Kind.DELETE)
            .setKey(ByteString.copyFromUtf8("b/1"))
            .build();
    write(put("b/3", "x"), put("c", "y"));
    write(delete, put("b/3", "z"));

    awaitEvents(call, "state b/1=2", "state b/2=3", "4 b/3=x", "6 b/1", "7 b/3=z");
    assertThat(call.sent().get(call.sent().size() - 1).getVersion()).isEqualTo(7);
    assertThat(watches.changes()).isEqualTo(3);
  }

  /** The watch thread polls after a large entry, and waits to be woken after a small one. */
  @Test
  void changesInEntriesOfAnySizeArriveWithoutThePeriodicCheck() throws Exception {
    watches.close();
    watches = watches(committer, raft, 2, Duration.ofHours(1));
    FakeCall<WatchReply> call = begin(range().setAfterVersion(3));
    List<String> expected = new ArrayList<>();
    for (int size : new int[] {1, 15, 16, 1, 100, 100, 15}) {
      Operation[] puts = new Operation[size];
      for (int i = 0; i < size; i++) {
        puts[i] = put("b/1", "x");
        expected.add((4 + expected.size()) + " b/1=x");
      }
      write(puts);
      awaitEvents(call, expected.toArray(String[]::new));
    }
  }

  @Test
  void aWatchReceivesPreviousValuesOnRequest() throws Exception {
    FakeCall<WatchReply> without = begin(range().setAfterVersion(3));
    FakeCall<WatchReply> with = begin(range().setAfterVersion(3).setWithPrevious(true));
    write(put("b/2", "x"), put("b/new", "y"));
    awaitEvents(without, "4 b/2=x", "5 b/new=y");
    awaitEvents(with, "4 b/2=x", "5 b/new=y");
    assertThat(previous(without)).containsExactly("0 ", "0 ");
    assertThat(previous(with)).containsExactly("3 3", "0 ");
  }

  @Test
  void aChangeWithTwoMaximumSizeValuesFitsIntoAMessage() throws Exception {
    FakeCall<WatchReply> call = begin(range().setAfterVersion(3).setWithPrevious(true));
    write(put("b/2", "x".repeat(Limits.MAX_VALUE_BYTES)));
    write(put("b/2", "y".repeat(Limits.MAX_VALUE_BYTES)));
    awaitEvents(call, "4 b/2=large", "5 b/2=large");
    assertThat(call.sent())
        .allMatch(reply -> reply.getSerializedSize() <= Limits.MAX_MESSAGE_BYTES);
  }

  private static List<String> previous(FakeCall<WatchReply> call) {
    return call.sent().stream()
        .flatMap(reply -> reply.getChangesList().stream())
        .map(each -> each.getPreviousVersion() + " " + text(each.getPreviousValue()))
        .toList();
  }

  @Test
  void aSlowClientGetsEachChangeOnceWhenItIsReady() throws Exception {
    FakeCall<WatchReply> slow = begin(range().setAfterVersion(3));
    FakeCall<WatchReply> quick = begin(range().setAfterVersion(3));
    slow.setReady(false);
    write(put("b/1", "x"), put("b/1", "y"));
    awaitEvents(quick, "4 b/1=x", "5 b/1=y");
    write(put("b/1", "z"));
    awaitEvents(quick, "4 b/1=x", "5 b/1=y", "6 b/1=z");
    assertThat(events(slow)).isEmpty();

    slow.setReady(true);
    awaitEvents(slow, "4 b/1=x", "5 b/1=y", "6 b/1=z");
    write(put("b/2", "!"));
    awaitEvents(slow, "4 b/1=x", "5 b/1=y", "6 b/1=z", "7 b/2=!");
  }

  @Test
  void aWatchResumesAfterTheVersionThatItsClientKnows() throws Exception {
    awaitEvents(begin(range().setAfterVersion(2)), "3 b/2=3");
    assertThat(watches.restarts()).isZero();
  }

  @Test
  void aChangesOnlyWatchSkipsTheStateAndFailsIfItWouldMissChanges() throws Exception {
    WatchRequest.Builder changes = range().setStart(WatchRequest.Start.CHANGES);
    FakeCall<WatchReply> next = begin(range().setStart(WatchRequest.Start.NEXT_CHANGE));
    assertThat(next.sent()).containsExactly(WatchReply.newBuilder().setVersion(3).build());
    write(put("b/1", "x"));
    awaitEvents(next, "4 b/1=x");
    next.cancel();
    await().until(() -> watches.open() == 0);

    awaitEvents(begin(changes.clone().setAfterVersion(0)), "2 b/1=2", "3 b/2=3", "4 b/1=x");
    FakeCall<WatchReply> other = call(changes.clone().setAfterVersion(3).setEpoch(9));
    raft.nextLeadershipCheck().accept(0);
    assertThat(refusal(other).getCode()).isEqualTo(Code.CHANGES_FORGOTTEN);
    assertThat(events(other)).isEmpty();
  }

  @Test
  void aWatchDoesNotResumeFromAVersionOfAnotherEpoch() throws Exception {
    awaitEvents(begin(range().setAfterVersion(2).setEpoch(9)), "state b/1=2", "state b/2=3");
  }

  @Test
  void aClientThatFallsTooFarBehindReceivesTheFullStateAgain() throws Exception {
    keepChangesIndefinitely();
    FakeCall<WatchReply> slow = begin(range().setAfterVersion(3));
    slow.setReady(false);
    write(put("b/1", "missed"));
    for (int i = 0; i < 64; i++) {
      write(put("b/2", "x".repeat(1 << 20)));
    }
    write(put("b/2", "last"));
    awaitDispatch();

    slow.setReady(true);
    raft.nextLeadershipCheck().accept(0);
    awaitEvents(slow, "state b/1=missed", "state b/2=last");
    assertThat(watches.restarts()).isEqualTo(1);
    write(put("b/2", "next"));
    awaitEvents(slow, "state b/1=missed", "state b/2=last", "70 b/2=next");

    awaitEvents(begin(range().setAfterVersion(3)), "state b/1=missed", "state b/2=next");
  }

  private void keepChangesIndefinitely() {
    watches.close();
    watches = watches(committer, raft, 2, Duration.ofHours(1));
  }

  private void awaitDispatch() throws Exception {
    watches.thread.submit(watches::check).get();
  }

  /** Writes more than the change history holds. */
  private void flood(String prefix) throws InterruptedException {
    for (int i = 0; i < 6; i++) {
      write(put(prefix + i, "x".repeat(1 << 20)));
    }
  }

  private static Operation deleteRange(String from, String end) {
    return Operation.newBuilder()
        .setKind(Operation.Kind.DELETE_RANGE)
        .setKey(ByteString.copyFromUtf8(from))
        .setEnd(ByteString.copyFromUtf8(end))
        .build();
  }

  private static WatchRequest.Builder changesAfter(long version) {
    return range().setStart(WatchRequest.Start.CHANGES).setAfterVersion(version);
  }

  @Test
  void aWatchReceivesAnEntryThatIsLargerThanTheHistory() throws Exception {
    flood("b/large");
    FakeCall<WatchReply> call = begin(changesAfter(9).setWithPrevious(true));

    write(deleteRange("b/", "b0"));

    await()
        .untilAsserted(() -> assertThat(previous(call)).hasSize(8).contains("4 large", "9 large"));
  }

  @Test
  void changesOutsideItsRangeDoNotCountAgainstASlowWatch() throws Exception {
    keepChangesIndefinitely();
    FakeCall<WatchReply> slow = begin(changesAfter(3));
    slow.setReady(false);
    write(put("b/1", "x"));
    flood("a");
    write(deleteRange("a", "b"));
    awaitDispatch();

    slow.setReady(true);

    awaitEvents(slow, "4 b/1=x");
  }

  @Test
  void aWatchThatItsClientSuspendsResumesBeyondTheHistory() throws Exception {
    keepChangesIndefinitely();
    FakeCall<WatchReply> quick = begin(changesAfter(3));
    FakeCall<WatchReply> suspended = begin(changesAfter(3));
    write(put("b/1", "x".repeat(1 << 20)));
    awaitEvents(suspended, "4 b/1=large");
    suspended.cancel();
    await().until(() -> watches.open() == 1);
    flood("b/large");
    await().until(() -> events(quick).size() == 7);

    FakeCall<WatchReply> resumed = call(changesAfter(3));
    raft.nextLeadershipCheck().accept(0);

    awaitEvents(resumed, events(quick).toArray(String[]::new));
  }

  private WatchRequests beginPaced(FakeCall<WatchReply> call, int credit)
      throws InterruptedException {
    Quotas quotas = new Quotas(ClientLimits.DEFAULT, () -> 0);
    WatchRequests requests =
        new WatchRequests(
            watches,
            new Authorizer(
                BILLING, () -> rules, raft, quotas, Quotas.Kind.ORDINARY, Client.UNLISTED),
            call);
    requests.onNext(changesAfter(3).setCreditBytes(credit).build());
    raft.nextLeadershipCheck().accept(0);
    await().until(() -> isCurrent(call));
    return requests;
  }

  @Test
  void aPacedWatchSendsOnlyWhileItHasCreditAndCanResumeOnceItIsClosed() throws Exception {
    keepChangesIndefinitely();
    FakeCall<WatchReply> call = new FakeCall<>();
    WatchRequests requests = beginPaced(call, 1_000);
    flood("b/");
    awaitDispatch();
    assertThat(events(call)).containsExactly("4 b/0=large");

    requests.onNext(WatchRequest.newBuilder().setCreditBytes(1 << 20).build());
    awaitDispatch();
    assertThat(events(call)).containsExactly("4 b/0=large", "5 b/1=large");

    requests.onCompleted();
    awaitDispatch();
    assertThat(call.completed()).isTrue();
    assertResumesWithTheFlood();
  }

  private void assertResumesWithTheFlood() throws InterruptedException {
    FakeCall<WatchReply> resumed = call(changesAfter(3));
    raft.nextLeadershipCheck().accept(0);
    await().until(() -> events(resumed).size() == 6);
  }

  @Test
  void anUnpacedWatchThatEndsBeforeItsFirstChangeResumesBeyondTheHistory() throws Exception {
    keepChangesIndefinitely();
    begin(changesAfter(3)).cancel();
    awaitDispatch();
    flood("b/");

    assertResumesWithTheFlood();
  }

  private void announce(WatchRequest.Builder request) throws Exception {
    Quotas quotas = new Quotas(ClientLimits.DEFAULT, () -> 0);
    new ExpectedWatches(watches)
        .announce(
            List.of(request.build()),
            new Authorizer(
                BILLING, () -> rules, raft, quotas, Quotas.Kind.ORDINARY, Client.UNLISTED));
    awaitDispatch();
  }

  @Test
  void anAnnouncedWatchStartsBeyondTheHistory() throws Exception {
    keepChangesIndefinitely();
    announce(range());
    flood("b/");

    assertResumesWithTheFlood();
  }

  @Test
  void nothingIsKeptForAnAnnouncedWatchThatWouldBeRejected() throws Exception {
    announce(range().clearEnd());
    announce(range().setFrom(ByteString.copyFromUtf8("b/" + "k".repeat(4096))));

    assertThat(raft.state().history().watched().isActive()).isFalse();
  }

  @Test
  void aServerThatSharesItsHeapHasAsMuchMemoryForWatchesAsAnyOther() {
    assertThat(ServiceLimits.forEachOf(4).watchBytes())
        .isEqualTo(ServiceLimits.DEFAULT.watchBytes());
  }

  @Test
  void aPacedWatchWhoseStreamBreaksResumesBeyondTheHistory() throws Exception {
    keepChangesIndefinitely();
    FakeCall<WatchReply> broken = new FakeCall<>();
    beginPaced(broken, 1_000);
    flood("b/");
    awaitDispatch();
    broken.cancel();
    awaitDispatch();

    FakeCall<WatchReply> resumed = call(changesAfter(3));
    raft.nextLeadershipCheck().accept(0);

    await().until(() -> events(resumed).size() == 6);
  }

  @Test
  void anIdleWatchReceivesTheVersionOnRequestAndBeforeItsServerStops() throws Exception {
    keepChangesIndefinitely();
    FakeCall<WatchReply> call = new FakeCall<>();
    WatchRequests requests = beginPaced(call, 10_000);

    write(deleteRange("x", "y"));
    requests.onNext(WatchRequest.newBuilder().setWantsVersion(true).build());
    await().until(() -> isCurrent(call));

    write(put("a", "x"));
    watches.reportVersion();
    await().until(() -> isCurrent(call));
  }

  @Test
  void aWatchResumesOnAServerThatHasEvictedOnlyChangesOfOtherPrefixes() throws Exception {
    flood("a");
    write(put("b/1", "x"));
    FakeCall<WatchReply> resumed = call(changesAfter(3));
    raft.nextLeadershipCheck().accept(0);

    awaitEvents(resumed, "10 b/1=x");
  }

  @Test
  void aChangesOnlyWatchFailsIfItsBacklogExceedsTheServersLimit() throws Exception {
    watches.close();
    watches = watches(committer, raft, 2, 5 << 20, Duration.ofHours(1));
    FakeCall<WatchReply> slow = begin(changesAfter(3));
    slow.setReady(false);
    flood("b/large");
    awaitDispatch();

    slow.setReady(true);
    raft.nextLeadershipCheck().accept(0);

    assertThat(refusal(slow).getCode()).isEqualTo(Code.CHANGES_FORGOTTEN);
    assertThat(events(slow)).isEmpty();
  }

  @Test
  void aTransactionSplitAcrossRepliesReportsItsVersionOnlyInTheLast() throws Exception {
    FakeCall<WatchReply> call = begin(range().setAfterVersion(3));
    int before = call.sent().size();
    write(all(put("b/1", "x"), put("b/2", "y")));
    String large = "x".repeat(100_000);
    awaitEvents(call, "4 b/1=x", "4 b/2=y");
    write(all(put("b/1", large), put("b/2", large)), put("b/3", ""));
    awaitEvents(call, "4 b/1=x", "4 b/2=y", "5 b/1=large", "5 b/2=large", "6 b/3=");
    assertThat(call.sent().subList(before, call.sent().size()))
        .extracting(WatchReply::getVersion)
        .containsExactly(4L, 0L, 5L, 6L);
  }

  @Test
  void anIdleWatchReceivesTheServersCurrentVersion() throws Exception {
    watches.close();
    watches = watches(committer, raft, 2, Duration.ofMillis(20));
    FakeCall<WatchReply> call = begin(range().setAfterVersion(3));
    write(put("a", "x"));
    await().until(() -> call.sent().contains(WatchReply.newBuilder().setVersion(4).build()));
    assertThat(events(call)).isEmpty();
  }

  @Test
  void aWatchIsClosedIfItsClientDoesNotReadTheInitialState() throws Exception {
    watches.close();
    watches = watches(committer, raft, 2, Duration.ofMillis(2));
    FakeCall<WatchReply> call = new FakeCall<>();
    call.setReady(false);
    begin(range(), call);
    raft.nextLeadershipCheck().accept(0);
    assertThat(refusal(call).getCode()).isEqualTo(Code.UNAVAILABLE);
    await().until(() -> watches.open() == 0);
  }

  @Test
  void aWatchIsClosedWhenItsServerLosesLeadership() throws Exception {
    FakeCall<WatchReply> call = begin(range());
    raft.loseLeadership();
    assertThat(refusal(call).getCode()).isEqualTo(Code.NOT_LEADER);
    assertThat(refusal(call).getLeader().getServer()).isEqualTo("n2");
    assertThat(refusal(call(range())).getCode()).isEqualTo(Code.NOT_LEADER);
    await().until(() -> watches.open() == 0);
  }

  @Test
  void aWatchReleasesItsViewOnceItHasSentTheState() throws Exception {
    begin(range());

    assertThat(watches.thread.submit(() -> watches.views).get()).isZero();
  }

  @Test
  void aWatchOfADiskEngineThatRetainsTooMuchWhileItSendsTheStateIsClosed() throws Exception {
    raft.install(new PointDatabase().emptyState().loaded().state());
    committer.offer(client.open(1));
    raft.apply(raft.next());
    sequence = 0;
    write(put("b/1", "2"));
    FakeCall<WatchReply> call = new FakeCall<>();
    call.setReady(false);
    begin(range(), call);
    raft.nextLeadershipCheck().accept(0);
    await().until(() -> watches.open() == 1);
    watches.heapBudget = 0;

    write(put("b/1", "x"));

    assertThat(refusal(call).getMessage()).contains("no heap left");
  }

  @Test
  void aWatchIsClosedWhenItsServerInstallsASnapshot() throws Exception {
    FakeCall<WatchReply> call = begin(range());
    raft.install(KvState.empty());
    assertThat(refusal(call).getCode()).isEqualTo(Code.NOT_LEADER);
  }

  @Test
  void aRevokedClientGetsNoFurtherValueEvenWithoutThePeriodicCheck() throws Exception {
    watches.close();
    watches = watches(committer, raft, 2, Duration.ofDays(1));
    FakeCall<WatchReply> call = begin(range().setAfterVersion(3));
    rules = AccessRules.parse(List.of("client/billing read b/1 open-ended"));
    write(put("b/2", "secret"));
    assertThat(refusal(call).getCode()).isEqualTo(Code.DENIED);
    assertThat(call.sent()).allMatch(reply -> reply.getChangesCount() == 0);
  }

  @Test
  void aWatchIsClosedWhenItsClientLosesReadAccess() throws Exception {
    FakeCall<WatchReply> call = begin(range());
    rules = AccessRules.parse(List.of("client/billing read b/1 open-ended"));
    assertThat(refusal(call).getCode()).isEqualTo(Code.DENIED);
    assertThat(refusal(call(range())).getCode()).isEqualTo(Code.DENIED);
  }

  @Test
  void aWatchThatFailsUnexpectedlyDoesNotAffectOtherWatches() throws Exception {
    FakeCall<WatchReply> broken = begin(range().setAfterVersion(3));
    FakeCall<WatchReply> other = begin(range().setAfterVersion(3));
    broken.startFailing();

    write(put("b/1", "x"));
    await().until(() -> broken.failure() != null);
    write(put("b/1", "y"));

    awaitEvents(other, "4 b/1=x", "5 b/1=y");
    assertThat(watches.open()).isEqualTo(1);
  }

  @Test
  void watchesOverTheLimitAreRejectedUntilOneCloses() throws Exception {
    FakeCall<WatchReply> first = begin(range());
    begin(range());
    Refusal refusal = refusal(call(range()));
    assertThat(refusal.getCode()).isEqualTo(Code.OVERLOADED);
    assertThat(refusal.getMessage()).isEqualTo("3 watches are open, the limit is 2");
    assertThat(refusal.getActual()).isEqualTo(3);
    assertThat(refusal.getLimit()).isEqualTo(2);
    FakeCall<WatchReply> next = call(range().setStart(WatchRequest.Start.NEXT_CHANGE));
    assertThat(refusal(next).getCode()).isEqualTo(Code.OVERLOADED);
    assertThat(next.sent().get(0).getVersion()).as("where its retry starts").isEqualTo(3);

    first.cancel();
    await().until(() -> watches.open() == 1);
    begin(range());
  }

  @Test
  void aWatchOfAnotherClusterOrWithATooLongKeyIsRejected() {
    assertThat(refusal(call(range().setCluster("d"))).getCode()).isEqualTo(Code.WRONG_CLUSTER);
    ByteString tooLong = ByteString.copyFromUtf8("k".repeat(4097));
    assertThat(refusal(call(range().setEnd(tooLong))).getCode()).isEqualTo(Code.KEY_TOO_LARGE);
  }

  @Test
  void onlyAWatchThatAcceptsAppendsGetsTheAppendedBytesAndWhatTheyExtend() throws Exception {
    watches.close();
    watches = watches(committer, raft, 3);
    FakeCall<WatchReply> plain = begin(range().setAfterVersion(3));
    FakeCall<WatchReply> mirror = begin(range().setAfterVersion(3).setAcceptsAppends(true));

    write(append("b/1", "a"), put("b/1", "2bc"), append("b/3", "x".repeat(2_000)));
    write(all(append("b/3", "y"), append("b/3", "z")));

    awaitEvents(plain, "4 b/1=2a", "5 b/1=2bc", "6 b/3=large", "7 b/3=large", "7 b/3=large");
    String[] partial = {
      "4 b/1=(1 of 2)a", "5 b/1=2bc", "6 b/3=large", "7 b/3=(2000 of 6)y", "7 b/3=(2001 of 7)z"
    };
    awaitEvents(mirror, partial);
    awaitEvents(
        begin(
            range()
                .setFrom(ByteString.copyFromUtf8("b/1"))
                .setAfterVersion(3)
                .setAcceptsAppends(true)),
        partial);
  }
}
