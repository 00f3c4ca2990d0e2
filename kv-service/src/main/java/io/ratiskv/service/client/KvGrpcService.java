package io.ratiskv.service.client;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Fence;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.protocol.v1.Welcome;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.commit.Request;
import io.ratiskv.service.grpc.Authentication;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Security;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.decode.EntryDecoder;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.OperationDecoder;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/** The gRPC service for client streams, scans and watches. */
public final class KvGrpcService extends KvGrpc.KvImplBase {
  /** The only protocol version that exists. */
  private static final int PROTOCOL_VERSION = 1;

  private final ServerIdentity identity;
  private final LongSupplier epoch;
  private final Committer committer;
  private final OpenSessions sessions;
  private final Scans scans;
  private final Watches watches;
  private final ExpectedWatches expectedWatches;
  private final Supplier<AccessRules> rules;
  private final Quotas quotas;

  /** The open streams that have asked for announcements. */
  private final Set<ClientStream> subscribers = ConcurrentHashMap.newKeySet();

  /** Creates a service that reports the epoch of its state. */
  KvGrpcService(
      ServerIdentity identity,
      Committer committer,
      OpenSessions sessions,
      Scans scans,
      Watches watches,
      @Nullable Security security) {
    this(
        identity,
        () -> committer.raft().state().clusterEpoch(),
        committer,
        sessions,
        scans,
        watches,
        security);
  }

  /**
   * Creates the service of one port. If {@code security} is null, no access rules apply.
   *
   * @param epoch supplies the epoch of the server's cluster, also while the server joins it
   */
  public KvGrpcService(
      ServerIdentity identity,
      LongSupplier epoch,
      Committer committer,
      OpenSessions sessions,
      Scans scans,
      Watches watches,
      @Nullable Security security) {
    this.identity = identity;
    this.epoch = epoch;
    this.committer = committer;
    this.sessions = sessions;
    this.scans = scans;
    this.watches = watches;
    this.expectedWatches = new ExpectedWatches(watches);
    this.rules = security == null ? () -> AccessRules.OPEN : security::rules;
    this.quotas =
        new Quotas(
            security == null ? ClientLimits.DEFAULT : security.config().limits(), System::nanoTime);
  }

  /** Sends the current leader to each subscribed client that was last sent another. */
  public void announceLeader() {
    Leader leader = leader();
    if (leader != null) {
      subscribers.forEach(stream -> stream.announce(leader));
    }
  }

  /** Returns the leader to report; null if there is none, or if this one cannot serve yet. */
  private @Nullable Leader leader() {
    Leader leader = committer.raft().leader();
    boolean isSelf = leader != null && leader.getServer().equals(identity.server());
    return isSelf && committer.checkLeader() != null ? null : leader;
  }

  /** Identifies the caller, and counts the current call against its quota until the call closes. */
  private Authorizer begin() {
    return begin(Quotas.Kind.ORDINARY);
  }

  private Authorizer begin(Quotas.Kind kind) {
    Authorizer access =
        new Authorizer(Authentication.caller(), rules, committer.raft(), quotas, kind);
    // gRPC cancels a call's context whenever the call closes, even on success.
    Context.current().addListener(ended -> access.end(), Runnable::run);
    return access;
  }

  @Override
  public StreamObserver<ClientMessage> connect(StreamObserver<ServerMessage> out) {
    return connect(begin(), (ServerCallStreamObserver<ServerMessage>) out);
  }

  StreamObserver<ClientMessage> connect(
      Authorizer access, ServerCallStreamObserver<ServerMessage> out) {
    return new ConnectHandler(access, sessions.stream(out, access.id()));
  }

  @Override
  public void scan(ScanRequest request, StreamObserver<ScanReply> out) {
    var replies = (ServerCallStreamObserver<ScanReply>) out;
    switch (request.getViewCase()) {
      case OPEN_VIEW -> scans.sharedViews.openView(request, begin(Quotas.Kind.VIEW), replies);
      case IN_VIEW -> scans.sharedViews.read(request, begin(Quotas.Kind.VIEW_READ), replies);
      case VIEW_NOT_SET -> scans.begin(request, begin(), replies);
    }
  }

  @Override
  public void watch(WatchRequest request, StreamObserver<WatchReply> out) {
    watches.begin(request, begin(), (ServerCallStreamObserver<WatchReply>) out);
  }

  @Override
  public StreamObserver<WatchRequest> pacedWatch(StreamObserver<WatchReply> out) {
    return new WatchRequests(watches, begin(), (ServerCallStreamObserver<WatchReply>) out);
  }

  /**
   * Receives the messages of one client, validates each, and passes it to the committer or rejects
   * it. Validation uses the state machine's own decoders, so one malformed command cannot cause a
   * whole log entry to be rejected.
   *
   * <p>Called by one thread at a time, on a gRPC event loop. It blocks only on Raft's lock: usually
   * while an entry is appended, and for at most a few seconds while the leader steps down.
   */
  private final class ConnectHandler implements StreamObserver<ClientMessage> {
    private final Authorizer access;
    private final ClientStream stream;
    private final IdleTraffic idle = new IdleTraffic(committer, System.nanoTime());
    private boolean greeted;

    /** Whether {@link ClientPing#READ} is a ping. Every client that pings asks for progress too. */
    private boolean sendsPings;

    private boolean isSubscriber;

    /** Starts the stream, or fails it if the principal has too many open streams. */
    private ConnectHandler(Authorizer access, ClientStream stream) {
      this.access = access;
      this.stream = stream;
      Refusal.Builder tooMany = access.checkStreamLimit();
      if (tooMany == null) {
        stream.start();
      } else {
        stream.fail(Status.RESOURCE_EXHAUSTED.withDescription(tooMany.getMessage()));
      }
    }

    @Override
    public void onNext(ClientMessage message) {
      if (!stream.received()) {
        return;
      }
      if (greeted != (message.getKindCase() != ClientMessage.KindCase.HELLO)) {
        stream.fail(
            Status.INVALID_ARGUMENT.withDescription(
                "a stream must start with Hello and must not repeat it, got "
                    + message.getKindCase()));
        return;
      }
      if (isSubscriber) {
        stream.fail(
            Status.INVALID_ARGUMENT.withDescription(
                "a stream for announcements carries no requests, got " + message.getKindCase()));
        return;
      }
      switch (message.getKindCase()) {
        case HELLO -> handleHello(message.getHello());
        case OPEN -> write(Command.newBuilder().setOpen(withoutUnknownFields(message.getOpen())));
        case BATCH -> {
          stream.uses(message.getBatch().getSession());
          expectedWatches.announce(message.getStartingWatchesList(), access);
          write(Command.newBuilder().setBatch(withoutUnknownFields(message.getBatch())));
        }
        case CLOSE ->
            write(Command.newBuilder().setClose(withoutUnknownFields(message.getClose())));
        case FENCE ->
            write(Command.newBuilder().setFence(withoutUnknownFields(message.getFence())));
        case READ -> read(withoutUnknownFields(message.getRead()));
        case STALE_READ -> readStale(withoutUnknownFields(message.getStaleRead()));
        default -> stream.fail(Status.UNIMPLEMENTED.withDescription("unknown message type"));
      }
    }

    /**
     * Drops the fields that this version does not know, which a newer client may send. They are not
     * validated, so they must not enter the log, where they would count against an entry's size.
     */
    @SuppressWarnings("unchecked") // The builder of a message builds the same type.
    private static <M extends Message> M withoutUnknownFields(M message) {
      return message.getUnknownFields().asMap().isEmpty()
          ? message
          : (M) message.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()).build();
    }

    private void handleHello(Hello hello) {
      greeted = true;
      sendsPings = hello.getWantsProgress();
      Refusal.Builder refusal =
          hello.getProtocolVersion() < PROTOCOL_VERSION
              ? Refusals.of(
                  Code.UNSUPPORTED_VERSION,
                  "protocol version "
                      + hello.getProtocolVersion()
                      + " is not supported; the minimum is 1")
              : Refusals.wrongCluster(hello.getCluster(), identity);
      if (refusal != null) {
        stream.respond(ServerMessage.newBuilder().setRefusal(refusal).build());
        stream.complete();
        return;
      }
      // Check leadership before reading the feature level: a serving leader's level is current.
      Leader leader = leader();
      int featureLevel = committer.raft().state().featureLevel();
      stream.recordHandshake(featureLevel, hello.getWantsProgress());
      Welcome.Builder welcome =
          Welcome.newBuilder()
              .setProtocolVersion(PROTOCOL_VERSION)
              .setCluster(identity.cluster())
              .setServer(identity.server())
              .setEpoch(epoch.getAsLong())
              .setMembers(committer.raft().size())
              .setFeatureLevel(featureLevel)
              .setKeepsStartingWatches(true)
              .setServesStaleReads(true);
      if (leader != null) {
        welcome.setLeader(leader);
      }
      if (hello.getWantsEndpoints()) {
        welcome.addAllEndpoints(committer.raft().endpoints().values());
      }
      if (hello.getWantsAnnouncements()) {
        subscribe(welcome, hello.getWantsEndpoints());
      } else {
        stream.welcome(welcome.build(), hello.getWantsEndpoints());
      }
    }

    /** Moves the stream to a separate quota, so that it displaces no client or watch. */
    private void subscribe(Welcome.Builder welcome, boolean wantsEndpoints) {
      isSubscriber = true;
      access.end();
      Refusal.Builder tooMany = begin(Quotas.Kind.ANNOUNCEMENTS).checkStreamLimit();
      if (tooMany != null) {
        stream.fail(Status.RESOURCE_EXHAUSTED.withDescription(tooMany.getMessage()));
        return;
      }
      subscribers.add(stream);
      Context.current().addListener(ended -> subscribers.remove(stream), Runnable::run);
      stream.welcome(welcome.setAnnouncesLeaders(true).build(), wantsEndpoints);
    }

    private void write(Command.Builder command) {
      Refusal.Builder refusal = committer.checkLeader();
      int steps = 0;
      long lingerNanos = 0;
      try {
        if (refusal == null) {
          steps = check(command);
          refusal = refusal(command);
        }
        if (refusal == null && command.hasBatch()) {
          lingerNanos = idle.lingerNanos(command.getBatch().getOperations(), System.nanoTime());
        }
      } catch (MalformedException e) {
        refusal = Refusals.of(e);
      }
      Command built = command.setPrincipal(access.id()).build();
      enqueue(new ClientWrite(stream, built, steps, lingerNanos, committer.dataLimit()), refusal);
    }

    /** Validates a command, and returns its {@link Request#steps}. */
    private int check(Command.Builder command) throws MalformedException {
      if (command.hasBatch()) {
        Batch batch = command.getBatch();
        EntryDecoder.checkSequenceNumbers(batch.getSequence(), batch.getFirstUnanswered());
        KvState state = committer.raft().state();
        return OperationDecoder.check(
            batch.getOperations(), state.featureLevel(), state.isOnDisk());
      } else if (command.hasOpen()) {
        EntryDecoder.checkNonce(command.getOpen().getNonce().size());
      } else if (command.hasFence()) {
        Fence fence = command.getFence();
        EntryDecoder.checkFence(fence.getSequence(), fence.getFirstUnanswered());
      }
      return 0;
    }

    /**
     * Authorizes a well-formed write, and returns a refusal or null. Forbidden operations stay in
     * the batch, because a retry is recognized by the batch's bytes. The command lists their
     * positions instead, so that every replica follows this leader's decision.
     */
    private Refusal.@Nullable Builder refusal(Command.Builder command) throws MalformedException {
      Refusal.Builder refusal = access.checkRateLimit();
      if (refusal == null) {
        refusal = access.checkWriteAccess(command.hasOpen());
      }
      if (refusal == null && command.hasBatch()) {
        command.addAllDenied(access.deniedOperations(command.getBatch().getOperations()));
      }
      return refusal;
    }

    /** Only a ping that follows another too closely counts against the rate limit. */
    private void ping() {
      if (idle.tryPing(System.nanoTime())) {
        enqueue(new ClientPing(stream, IdleTraffic.MAX_LINGER_NANOS), null);
      } else {
        enqueue(new ClientPing(stream, 0), access.checkRateLimit());
      }
    }

    private void read(Read read) {
      if (sendsPings && read.equals(ClientPing.READ)) {
        ping();
        return;
      }
      if (read.getSession() != 0) {
        stream.uses(read.getSession());
      }
      Refusal.Builder refusal = admit(read);
      if (refusal == null) {
        refusal = committer.checkLeader();
      }
      if (refusal == null) {
        refusal = access.checkSessionOwner(read.getSession());
      }
      if (read.getSkipsQuorumCheck()) {
        serveLocally(request(read, false, refusal), refusal);
      } else {
        enqueue(request(read, false, refusal), refusal);
      }
    }

    private void readStale(Read read) {
      Refusal.Builder refusal =
          read.getSession() == 0 && read.getAfterSequence() == 0
              ? admit(read)
              : Refusals.of(Code.MALFORMED, "a stale read cannot wait for a session's writes");
      serveLocally(request(read, true, refusal), refusal);
    }

    /** Serves a read from the applied state, or rejects it if {@code refusal} is not null. */
    private void serveLocally(ClientRead request, Refusal.@Nullable Builder refusal) {
      if (refusal == null) {
        // As in enqueue, a thread that is still responding holds locks.
        refusal =
            stream.isHeldByThisThread()
                ? committer.staleReads().offer(request)
                : committer.staleReads().offerAndServe(request);
      }
      if (refusal != null) {
        request.refused(refusal);
      }
    }

    /** Validates a read and counts it against the quota. Returns a refusal or null. */
    private Refusal.@Nullable Builder admit(Read read) {
      try {
        check(read);
        return access.checkRateLimit();
      } catch (MalformedException e) {
        return Refusals.of(e);
      }
    }

    /** Creates the request for a read, and applies the access rules unless it is rejected. */
    private ClientRead request(Read read, boolean isStale, Refusal.@Nullable Builder refusal) {
      Set<Integer> denied = refusal == null ? access.deniedReads(read.getKeysList()) : Set.of();
      return new ClientRead(stream, read, isStale, denied, committer.clock()::millis);
    }

    private static void check(Read read) throws MalformedException {
      int keys = read.getKeysCount();
      if (keys == 0) {
        throw new MalformedException(Code.MALFORMED, "number of keys in a read", 0, 1);
      }
      if (keys > Limits.MAX_BATCH_OPERATIONS) {
        throw new MalformedException(
            Code.TOO_MANY_OPERATIONS,
            "number of keys in a read",
            keys,
            Limits.MAX_BATCH_OPERATIONS);
      }
      int versions = read.getKnownVersionsCount();
      if (versions != 0 && versions != keys) {
        throw new MalformedException(Code.MALFORMED, "number of known versions", versions, keys);
      }
      for (ByteString key : read.getKeysList()) {
        OperationDecoder.checkKey(key.size());
      }
    }

    /**
     * Passes a request to the committer, or rejects it if {@code refusal} is not null.
     *
     * <p>Sending a response requests the next message, so gRPC may deliver one while this thread is
     * still responding. The thread then holds locks that a holder of Raft's lock may need, so it
     * must not submit an entry itself.
     */
    private void enqueue(Request request, Refusal.@Nullable Builder refusal) {
      Refusal.Builder why = refusal;
      if (why == null) {
        why =
            stream.isHeldByThisThread()
                ? committer.offer(request)
                : committer.offerAndSubmit(request);
      }
      if (why != null) {
        request.refused(why);
      }
    }

    @Override
    public void onError(Throwable cause) {
      // The client has disconnected; the stream's cancel handler cleans up.
    }

    @Override
    public void onCompleted() {
      stream.complete();
    }
  }
}
