package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.InView;
import io.ratiskv.protocol.v1.OpenView;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import io.ratiskv.statemachine.core.disk.DiskState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a leader that allows one open view, and whose key "a" has the value "old". */
class ViewsTest {
  private static final Principal BILLING = new Principal(Role.CLIENT, "billing");

  private final FakeRaft raft = new FakeRaft();
  private final FakeClient client = new FakeClient();
  private final Committer committer = raft.committer();
  private final Scans scans = ScanTest.scans(committer, raft, 1);
  private final Views views = scans.sharedViews;
  private final DiskState disk = new PointDatabase().emptyState();
  private Quotas quotas = new Quotas(ClientLimits.DEFAULT, () -> 0);
  private AccessRules rules = AccessRules.OPEN;
  private Principal caller = BILLING;
  private long sequence;

  ViewsTest() throws IOException {}

  @BeforeEach
  void start() throws InterruptedException {
    raft.install(disk.loaded().state());
    views.keepaliveNanos = Long.MAX_VALUE;
    raft.holdLeadershipChecks();
    committer.start(raft);
    committer.offer(client.open(1));
    raft.apply(raft.next());
    put("old");
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
    scans.close();
  }

  private void put(String value) throws InterruptedException {
    committer.offer(client.put(1, ++sequence, "a", value));
    raft.apply(raft.next());
  }

  private void seal() throws IOException {
    DiskState.Seal seal = disk.seal(1, sequence + 1);
    seal.write();
    seal.finish();
  }

  private Authorizer access(Quotas.Kind kind) {
    return new Authorizer(caller, () -> rules, raft, quotas, kind, Client.UNLISTED);
  }

  private FakeCall<ScanReply> request(long timeoutMillis) {
    return request(OpenView.newBuilder().setTimeoutMillis(timeoutMillis));
  }

  private FakeCall<ScanReply> request(OpenView.Builder open) {
    FakeCall<ScanReply> call = new FakeCall<>();
    views.openView(
        ScanRequest.newBuilder().setOpenView(open).build(), access(Quotas.Kind.VIEW), call);
    return call;
  }

  private FakeCall<ScanReply> requestAfter(long batch) {
    var request = ScanRequest.newBuilder().setSession(1).setAfterSequence(batch);
    request.getOpenViewBuilder().setTimeoutMillis(Long.MAX_VALUE);
    FakeCall<ScanReply> call = new FakeCall<>();
    views.openView(request.build(), access(Quotas.Kind.VIEW), call);
    return call;
  }

  private FakeCall<ScanReply> request() {
    return request(Long.MAX_VALUE);
  }

  private static ScanReply reply(FakeCall<ScanReply> call, int position) {
    await().pollInterval(Duration.ofMillis(2)).until(() -> call.sent().size() > position);
    return call.sent().get(position);
  }

  /** Lets the leadership check succeed, and returns the ID in one of the call's replies. */
  private long confirm(FakeCall<ScanReply> call, int position) throws InterruptedException {
    raft.nextLeadershipCheck().accept(0);
    return reply(call, position).getView();
  }

  /** Gets the keys, or scans everything if there are none. */
  private ScanReply read(long id, String... keys) {
    InView.Builder where = InView.newBuilder().setId(id);
    List.of(keys).forEach(key -> where.addKeys(ByteString.copyFromUtf8(key)));
    FakeCall<ScanReply> call = new FakeCall<>();
    views.read(
        ScanRequest.newBuilder().setInView(where).build(), access(Quotas.Kind.VIEW_READ), call);
    return reply(call, 0);
  }

  private String value(long id) {
    return read(id, "a").getResults(0).getValue().toStringUtf8();
  }

  @Test
  void aViewNeedsOneLeadershipCheckAndNoLogEntry() throws Exception {
    long id = confirm(request(), 0);
    put("new");

    assertThat(value(id)).isEqualTo("old");
    assertThat(read(id).getEntries(0).getValue().toStringUtf8()).isEqualTo("old");
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  @Test
  void aViewThatHasOvertakenABatchOfItsSessionIsRejectedAndFreesItsPlace() throws Exception {
    caller = Principal.NOBODY;
    FakeCall<ScanReply> early = requestAfter(sequence + 1);
    confirm(early, 0);
    assertThat(reply(early, 0).getRefusal().getCode()).isEqualTo(Code.OUT_OF_ORDER);

    put("new");

    assertThat(value(confirm(requestAfter(sequence), 0))).isEqualTo("new");
  }

  @Test
  void neitherAViewNorAScanMayNameTheSessionOfAnotherPrincipal() {
    FakeCall<ScanReply> scan = new FakeCall<>();
    scans.begin(ScanRequest.newBuilder().setSession(1).build(), access(Quotas.Kind.VIEW), scan);

    assertThat(reply(scan, 0).getRefusal().getCode()).isEqualTo(Code.DENIED);
    assertThat(reply(requestAfter(sequence), 0).getRefusal().getCode()).isEqualTo(Code.DENIED);
  }

  @Test
  void waitingViewsOpenInArrivalOrderAndSkipThoseThatGaveUp() throws Exception {
    FakeCall<ScanReply> first = request();
    long id = confirm(first, 0);
    FakeCall<ScanReply> cancelled = request();
    FakeCall<ScanReply> second = request();
    FakeCall<ScanReply> third = request();
    assertThat(reply(third, 0)).isEqualTo(ScanReply.getDefaultInstance());

    assertThat(views.waiting()).isEqualTo(3);
    cancelled.cancel();
    first.cancel();

    assertThat(value(confirm(second, 1))).isEqualTo("old");
    assertThat(third.sent()).hasSize(1);
    assertThat(views.waiting()).isOne();
    assertThat(read(id, "a").getView()).isZero();
  }

  @Test
  void everyPrincipalHasItsOwnPlaceWhichItsNextViewGetsAheadOfTheQueue() throws Exception {
    confirm(request(), 0);
    FakeCall<ScanReply> queued = request();
    for (int i = 0; i < 5; i++) {
      caller = new Principal(Role.CLIENT, "tenant" + i);
      FakeCall<ScanReply> first = request();
      assertThat(value(confirm(first, 0))).isEqualTo("old");
      FakeCall<ScanReply> second = request();
      assertThat(reply(second, 0)).isEqualTo(ScanReply.getDefaultInstance());

      first.cancel();

      assertThat(value(confirm(second, 1))).isEqualTo("old");
    }
    assertThat(queued.sent()).containsExactly(ScanReply.getDefaultInstance());
  }

  @Test
  void nestedViewsSkipTheQueueUpToFiveTimesTheLimit() throws Exception {
    confirm(request(), 0);
    FakeCall<ScanReply> queued = request();
    var nested = OpenView.newBuilder().setTimeoutMillis(Long.MAX_VALUE).setNested(true);

    for (int i = 0; i < 4; i++) {
      assertThat(value(confirm(request(nested), 0))).isEqualTo("old");
    }

    assertThat(reply(request(nested), 0).getRefusal().getMessage()).contains("limit of 5");
    assertThat(queued.sent()).containsExactly(ScanReply.getDefaultInstance());
  }

  @Test
  void anOpenViewSendsKeepalivesSoThatNoProxyEndsItsCall() throws Exception {
    FakeCall<ScanReply> call = request();
    long id = confirm(call, 0);

    views.keepaliveNanos = 0;

    assertThat(reply(call, 1)).isEqualTo(ScanReply.getDefaultInstance());
    assertThat(value(id)).isEqualTo("old");
  }

  @Test
  void aReadWaitsForTheMemoryOfItsReply() throws Exception {
    long id = confirm(request(), 0);
    FakeCall<ScanReply> call = new FakeCall<>();
    call.setReady(false);
    ScanRequest.Builder all = ScanRequest.newBuilder();
    all.getInViewBuilder().setId(id);
    views.read(all.build(), access(Quotas.Kind.ORDINARY), call);

    assertThat(value(id)).isEqualTo("old");
    assertThat(call.sent()).isEmpty();

    call.setReady(true);
    assertThat(reply(call, 0).getEntriesCount()).isEqualTo(1);
  }

  @Test
  void aViewEndsAtItsTimeoutWithoutItsClient() throws Exception {
    FakeCall<ScanReply> call = request(1);
    raft.nextLeadershipCheck().accept(0);

    await().until(call::completed);
    assertThat(views.open()).isZero();
  }

  @Test
  void openAndWaitingViewsEndWithTheLeadership() throws Exception {
    FakeCall<ScanReply> first = request();
    confirm(first, 0);
    FakeCall<ScanReply> second = request();
    reply(second, 0);

    raft.loseLeadership();

    assertThat(reply(first, 1).getRefusal().getCode()).isEqualTo(Code.NOT_LEADER);
    assertThat(reply(second, 1).getRefusal().getCode()).isEqualTo(Code.NOT_LEADER);
  }

  @Test
  void aViewThatRetainsTooMuchHeapIsRevokedAndGivesUpItsPlace() throws Exception {
    long id = confirm(request(), 0);
    views.heapBudget = 6;
    put("new");

    await().until(() -> views.open() == 0);
    assertThat(read(id, "a").getRevoked()).contains("heap, the limit is 1.");
  }

  @Test
  void aViewThatRetainsTooMuchDiskSpaceIsRevoked() throws Exception {
    seal();
    long id = confirm(request(), 0);
    put("new");
    seal();
    disk.releasePrevious();
    assertThat(read(id, "a").getRevoked()).isEmpty();

    disk.limitPinned(0);

    assertThat(read(id, "a").getRevoked()).contains("limit on the server's disk");
  }

  @Test
  void eachReadIsCheckedAgainstTheCurrentRulesAndTheViewsOwner() throws Exception {
    long id = confirm(request(), 0);
    rules = AccessRules.parse(List.of("client/billing read a open-ended", "client/other read *"));

    assertThat(value(id)).isEqualTo("old");
    assertThat(read(id, "a", "b").getRefusal().getCode()).isEqualTo(Code.DENIED);
    assertThat(read(id).getRefusal().getCode()).isEqualTo(Code.DENIED);
    assertThat(read(id, "").getRefusal().getCode()).isEqualTo(Code.KEY_EMPTY);

    caller = new Principal(Role.CLIENT, "other");
    assertThat(read(id, "a").getView()).isZero();
    caller = new Principal(Role.CLIENT, "stranger");
    assertThat(reply(request(), 0).getRefusal().getCode()).isEqualTo(Code.DENIED);
  }

  @Test
  void viewsShareTheRateLimitButNotTheStreamsOfTheirPrincipal() throws Exception {
    quotas = new Quotas(new ClientLimits(1, 1, 2), () -> 0);
    long id = confirm(request(), 0);

    assertThat(reply(request(), 0).getRefusal().getCode()).isEqualTo(Code.OVERLOADED);
    assertThat(value(id)).isEqualTo("old");
    Authorizer scan = access(Quotas.Kind.ORDINARY);
    assertThat(scan.checkStreamLimit()).isNull();
    assertThat(scan.checkRateLimit().getMessage()).contains("rate limit");
  }
}
