package io.ratiskv.it;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.jspecify.annotations.Nullable;

/**
 * The network between the servers of this JVM: the only place where their messages are held back or
 * dropped. Ratis's injection points are static, so there is one per JVM; call {@link #heal} before
 * the next test.
 *
 * <p>On a cut link, a Ratis message waits and is delivered once the link heals, while a message
 * between the services is dropped ({@link #isWhole}). Client connections are unaffected, so a
 * client still reaches a partitioned server.
 */
public final class Links implements ServerInterceptor {
  private static final String REQUEST_VOTE = "RaftServerImpl.requestVote";
  private static final String START_ELECTION = "RaftServerImpl.startLeaderElection";

  private record Link(String from, String to) {}

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /** This field and the following ones are guarded by {@link #lock}. */
  private final Set<Link> cut = new HashSet<>();

  private final Map<String, Long> slowLogNanos = new HashMap<>();
  private final Map<String, Integer> installs = new HashMap<>();
  private final Map<String, Long> sentSnapshots = new HashMap<>();
  private long held;
  private @Nullable String onlyCandidate;
  private boolean servicesPass;

  /** Takes over Ratis's injection points from the previous cluster. */
  void install() {
    CodeInjectionForTesting.put(START_ELECTION, this::carry);
    CodeInjectionForTesting.put(
        REQUEST_VOTE,
        (to, from, args) -> {
          refuseOtherCandidates(from);
          return carry(to, from);
        });
  }

  /**
   * Holds back entries, snapshots and acknowledgements on a peer port. Ratis's injection points for
   * them are passed with the server's lock held.
   */
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ServerCall<Q, A> slow =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(A message) {
            if (message instanceof AppendEntriesReplyProto reply && !reply.getIsHearbeat()) {
              syncLog(reply.getServerReply().getReplyId().toStringUtf8());
            }
            super.sendMessage(message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(slow, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto append) {
          carry(append.getServerRequest());
        } else if (message instanceof InstallSnapshotRequestProto install) {
          carry(install.getServerRequest());
          count(install.getServerRequest().getReplyId().toStringUtf8(), install);
        }
        super.onMessage(message);
      }
    };
  }

  void uninstall() {
    heal();
    CodeInjectionForTesting.remove(START_ELECTION);
    CodeInjectionForTesting.remove(REQUEST_VOTE);
  }

  /** Cuts the links of one server to all others, both ways. */
  void isolate(String id, Iterable<String> others) {
    lock.lock();
    try {
      for (String other : others) {
        cut.add(new Link(id, other));
        cut.add(new Link(other, id));
      }
    } finally {
      lock.unlock();
    }
  }

  /** Cuts the links from one server to the others; it still receives their messages. */
  void silence(String id, Iterable<String> others) {
    lock.lock();
    try {
      others.forEach(other -> cut.add(new Link(id, other)));
    } finally {
      lock.unlock();
    }
  }

  /** Delays each log write of a server while it is a follower. */
  public void slowLog(String id, Duration delay) {
    lock.lock();
    try {
      slowLogNanos.put(id, delay.toNanos());
    } finally {
      lock.unlock();
    }
  }

  /** Drops the vote requests of all servers except this one. */
  void onlyCandidate(String id) {
    lock.lock();
    try {
      onlyCandidate = id;
    } finally {
      lock.unlock();
    }
  }

  /** Heals all links; messages that were held back arrive. */
  void heal() {
    lock.lock();
    try {
      cut.clear();
      slowLogNanos.clear();
      onlyCandidate = null;
      servicesPass = false;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Returns how many snapshot chunks a server was sent. */
  public int installs(String id) {
    lock.lock();
    try {
      return installs.getOrDefault(id, 0);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the index of the last snapshot that was completely sent to a server, or -1. */
  public long sentSnapshot(String id) {
    lock.lock();
    try {
      return sentSnapshots.getOrDefault(id, -1L);
    } finally {
      lock.unlock();
    }
  }

  /** Lets messages between the services pass over links that are cut for Ratis. */
  void letServicesPass() {
    lock.lock();
    try {
      servicesPass = true;
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether messages from one service reach another. */
  boolean isWhole(String from, String to) {
    lock.lock();
    try {
      return servicesPass || !cut.contains(new Link(from, to));
    } finally {
      lock.unlock();
    }
  }

  /** Returns how many messages were held back so far. */
  public long held() {
    lock.lock();
    try {
      return held;
    } finally {
      lock.unlock();
    }
  }

  private void syncLog(Object id) {
    lock.lock();
    try {
      long nanos = slowLogNanos.getOrDefault(id.toString(), 0L);
      held += nanos > 0 ? 1 : 0;
      while (nanos > 0 && slowLogNanos.containsKey(id.toString())) {
        nanos = changed.awaitNanos(nanos);
      }
    } catch (InterruptedException e) {
      // The server is being closed.
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
  }

  private void count(Object to, InstallSnapshotRequestProto request) {
    lock.lock();
    try {
      installs.merge(to.toString(), 1, Integer::sum);
      if (request.getSnapshotChunk().getDone()) {
        sentSnapshots.put(to.toString(), request.getSnapshotChunk().getTermIndex().getIndex());
      }
    } finally {
      lock.unlock();
    }
  }

  private void refuseOtherCandidates(Object from) {
    lock.lock();
    try {
      if (onlyCandidate != null && !onlyCandidate.equals(from.toString())) {
        throw new IllegalStateException("the test lost the request for a vote of " + from);
      }
    } finally {
      lock.unlock();
    }
  }

  private void carry(RaftRpcRequestProto parties) {
    var _ = carry(parties.getReplyId().toStringUtf8(), parties.getRequestorId().toStringUtf8());
  }

  private boolean carry(Object to, Object from, Object... args) {
    Link link = new Link(from.toString(), to.toString());
    lock.lock();
    try {
      boolean waited = false;
      held += cut.contains(link) ? 1 : 0;
      while (cut.contains(link)) {
        waited = true;
        changed.await();
      }
      return waited;
    } catch (InterruptedException e) {
      // The server is being closed.
      Thread.currentThread().interrupt();
      return true;
    } finally {
      lock.unlock();
    }
  }
}
