package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.ratis.Raft;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.Action;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import io.ratiskv.statemachine.core.KeyAccess;
import io.ratiskv.statemachine.core.MalformedException;
import io.ratiskv.statemachine.core.OperationDecoder;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Decides what one client may do in one call, by its quota and the current access rules. The
 * methods that return a refusal return null if it may.
 */
final class Authorizer {
  private final Principal principal;
  private final Supplier<AccessRules> rules;
  private final Raft raft;
  private final Quotas quotas;

  /** Null if the client has too many calls. */
  private final Quotas.@Nullable Use use;

  /** Counts a call of the client until its {@link #end}. */
  Authorizer(Principal principal, Supplier<AccessRules> rules, Raft raft, Quotas quotas) {
    this.principal = principal;
    this.rules = rules;
    this.raft = raft;
    this.quotas = quotas;
    this.use = quotas.begin(principal);
  }

  void end() {
    if (use != null) {
      quotas.end(use);
    }
  }

  /** Whether the client may have one more call. */
  Refusal.@Nullable Builder toCall() {
    return use != null
        ? null
        : Refusals.of(
                Code.OVERLOADED,
                principal
                    + " has too many open streams; close some or raise max-clients-per-principal")
            .setActual(quotas.limit())
            .setLimit(quotas.limit());
  }

  /** Counts a request. */
  Refusal.@Nullable Builder toAsk() {
    return use == null || use.takesRequest()
        ? toCall()
        : Refusals.of(
                Code.OVERLOADED,
                principal + " exceeded the rate limit of " + use.perSecond + " requests per second")
            .setLimit(use.perSecond);
  }

  /** The rules in force. A change replaces the object. */
  AccessRules rules() {
    return rules.get();
  }

  /** Whether the client may name the session, which another principal may have opened. */
  Refusal.@Nullable Builder toUse(long session) {
    return raft.state().isAnothers(session, principal.id()) ? Refusals.of(Code.DENIED, 0, 0) : null;
  }

  /** The owner of the sessions that this client opens. */
  String id() {
    return principal.id();
  }

  /**
   * Whether the client may open a session, or use one. It needs none if it may write no key at all.
   * If the access rules change, it keeps its session: its writes are denied one by one, and it can
   * still find out the outcome of earlier writes. Only a role that never writes has none.
   */
  Refusal.@Nullable Builder toWrite(boolean isOpening) {
    boolean mayWrite =
        isOpening
            ? rules.get().allowsAny(principal, Action.WRITE)
            : principal.role() != Role.READ_ONLY;
    return mayWrite ? null : Refusals.of(Code.DENIED, principal + " is not permitted to write");
  }

  /** The positions of the operations that the client may not execute. */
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
    public boolean mayWriteRange(ByteString from, ByteString end) {
      return rules.allowsRange(principal, Action.WRITE, from, end);
    }
  }

  /** Whether the client may read all keys of the range. */
  Refusal.@Nullable Builder toScan(ScanRequest scan) {
    return rules.get().allowsRange(principal, Action.READ, scan.getFrom(), scan.getEnd())
        ? null
        : Refusals.of(Code.DENIED, principal + " is not permitted to read the whole range");
  }

  /** The positions of the keys that the client may not read. */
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
