package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.ratis.Raft;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.Action;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import io.ratiskv.statemachine.core.decode.KeyAccess;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.OperationDecoder;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes the requests of one gRPC call against the principal's quota and the current access
 * rules. Each {@code check} method returns a refusal, or null if the request is allowed.
 */
final class Authorizer {
  private final Principal principal;
  private final Supplier<AccessRules> rules;
  private final Raft raft;
  private final Quotas quotas;
  private final Quotas.Kind kind;
  private final Client client;
  private final AtomicBoolean hasEnded = new AtomicBoolean();

  /** Null if the principal has too many open streams. */
  private final Quotas.@Nullable Use use;

  /** Counts the call against the principal's stream limit until {@link #end} is called. */
  Authorizer(
      Principal principal,
      Supplier<AccessRules> rules,
      Raft raft,
      Quotas quotas,
      Quotas.Kind kind,
      Client client) {
    this.client = client;
    this.kind = kind;
    this.principal = principal;
    this.rules = rules;
    this.raft = raft;
    this.quotas = quotas;
    this.use = quotas.begin(principal, kind);
  }

  /** Returns the client that the call is attributed to. */
  Client client() {
    return client;
  }

  void end() {
    if (use != null && !hasEnded.getAndSet(true)) {
      quotas.end(use, kind);
    }
  }

  /** Returns a refusal if this call exceeds the principal's limit on open streams. */
  Refusal.@Nullable Builder checkStreamLimit() {
    return use != null
        ? null
        : Refusals.of(
                Code.OVERLOADED,
                principal
                    + " has too many open streams; close some or raise max-clients-per-principal")
            .setActual(quotas.limit())
            .setLimit(quotas.limit());
  }

  /** Returns the principal's rate limit in operations per second; 0 if it has none. */
  int rateLimit() {
    return use == null ? 0 : use.perSecond;
  }

  /** Counts a request, and returns a refusal if it exceeds the rate limit or the stream limit. */
  Refusal.@Nullable Builder checkRateLimit() {
    return checkRateLimit(1, false);
  }

  /**
   * Like {@link #checkRateLimit()}, for a request of several operations; see {@link
   * Quotas.Use#tryAcquire}.
   */
  Refusal.@Nullable Builder checkRateLimit(int operations, boolean precedesRenewal) {
    return use == null || use.tryAcquire(operations, precedesRenewal)
        ? checkStreamLimit()
        : rateExceeded();
  }

  /** Like {@link #checkRateLimit()}, for a request that only keeps a session or leases. */
  Refusal.@Nullable Builder checkUpkeepRate() {
    return use == null || use.tryAcquireUpkeep() ? checkStreamLimit() : rateExceeded();
  }

  Refusal.Builder rateExceeded() {
    return Refusals.of(
            Code.OVERLOADED,
            principal
                + " exceeded the rate limit of "
                + rateLimit()
                + " requests per second; send fewer operations or raise max-requests-per-second")
        .setLimit(rateLimit());
  }

  /** Returns the current access rules. A reload replaces the object, so identity shows a change. */
  AccessRules rules() {
    return rules.get();
  }

  /** Returns a refusal if another principal opened the session. */
  Refusal.@Nullable Builder checkSessionOwner(long session) {
    return raft.state().isOwnedByOtherPrincipal(session, principal.id())
        ? Refusals.of(Code.DENIED, 0, 0)
        : null;
  }

  /** Returns the principal's id, which is recorded as the owner of the sessions that it opens. */
  String id() {
    return principal.id();
  }

  /**
   * Returns a refusal if the client may not open or use a session.
   *
   * <p>Opening a session requires write access to at least one key. A client that loses write
   * access keeps its session: its writes are denied individually, and it can still resolve earlier
   * writes. Only the read-only role can never use a session.
   */
  Refusal.@Nullable Builder checkWriteAccess(boolean isOpening) {
    boolean mayWrite =
        isOpening
            ? rules.get().allowsAny(principal, Action.WRITE)
            : principal.role() != Role.READ_ONLY;
    return mayWrite ? null : Refusals.of(Code.DENIED, principal + " is not permitted to write");
  }

  /** Returns the positions of the operations that the client may not execute. */
  List<Integer> deniedOperations(ByteString operations) throws MalformedException {
    AccessRules now = rules.get();
    return now.allowsAll(principal, Action.READ) && now.allowsAll(principal, Action.WRITE)
        ? List.of()
        : OperationDecoder.denied(operations, new Access(now, principal));
  }

  private record Access(AccessRules rules, Principal principal) implements KeyAccess {
    @Override
    public boolean mayRead(ByteString key) {
      return rules.allows(principal, Action.READ, key);
    }

    @Override
    public boolean mayWrite(ByteString key) {
      return rules.allows(principal, Action.WRITE, key);
    }

    @Override
    public boolean mayReadRange(ByteString from, ByteString end) {
      return rules.allowsRange(principal, Action.READ, from, end);
    }

    @Override
    public boolean mayWriteRange(ByteString from, ByteString end) {
      return rules.allowsRange(principal, Action.WRITE, from, end);
    }
  }

  /** Returns a refusal unless the client may read at least one key. */
  Refusal.@Nullable Builder checkReadAccess() {
    return rules.get().allowsAny(principal, Action.READ)
        ? null
        : Refusals.of(Code.DENIED, principal + " is not permitted to read");
  }

  /** Returns a refusal unless the client may read every key in the range. */
  Refusal.@Nullable Builder checkRangeAccess(ScanRequest scan) {
    return rules.get().allowsRange(principal, Action.READ, scan.getFrom(), scan.getEnd())
        ? null
        : Refusals.of(Code.DENIED, principal + " is not permitted to read the whole range");
  }

  /** Returns a refusal unless the client may read all that the conditions of a scan test. */
  Refusal.@Nullable Builder checkConditions(List<Condition> conditions) {
    return conditions.stream().allMatch(new Access(rules.get(), principal)::mayTest)
        ? null
        : Refusals.of(Code.DENIED, principal + " is not permitted to read a range of a condition");
  }

  /** Returns the positions of the keys that the client may not read. */
  Set<Integer> deniedReads(List<ByteString> keys) {
    AccessRules now = rules.get();
    return now.allowsAll(principal, Action.READ)
        ? Set.of()
        : IntStream.range(0, keys.size())
            .filter(i -> !now.allows(principal, Action.READ, keys.get(i)))
            .boxed()
            .collect(Collectors.toSet());
  }
}
