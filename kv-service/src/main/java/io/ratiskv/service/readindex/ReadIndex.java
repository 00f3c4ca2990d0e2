package io.ratiskv.service.readindex;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.ServerNames;
import io.ratiskv.protocol.v1.PeerGrpc;
import io.ratiskv.protocol.v1.TermAnswer;
import io.ratiskv.protocol.v1.TermQuestion;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.RatisRaft.Lead;
import io.ratiskv.ratis.server.RatisRaft.Voter;
import io.ratiskv.service.commit.LeadershipCheck;
import io.ratiskv.service.security.Credentials;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ReadIndex of Ongaro's thesis (section 6.4): the leader checks without a log entry that no
 * other server has led, by asking the others for their term. Ratis's own heartbeats can't be used:
 * {@code ReadIndexHeartbeats} counts the answer to an earlier heartbeat for a later read.
 *
 * <p>Why it is correct: the leader asks after the reads came. A majority of the voters, including
 * the leader, answers that its term is no later than the leader's. So none of this majority had
 * voted in a later term when the reads came, and no other server could have been elected without
 * one of their votes. Every write acknowledged by then was therefore committed in the leader's term
 * or before. The leader's commit index covers these writes, because the leader has committed an
 * entry of its own term. No clock is involved. While the voters are being changed, the check fails.
 * If too few answer, it never ends; the committer doesn't wait for long.
 *
 * <p>The connection to each voter is opened for its first question, and kept. Any thread may call.
 */
public final class ReadIndex implements LeadershipCheck, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReadIndex.class);

  /** The limit of unanswered questions. A server that hangs gets no more. */
  private static final int MAX_UNANSWERED = 64;

  /** How long a server is not asked again after its stream failed. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final RatisRaft raft;
  private final @Nullable SslContext tls;
  private final PeerGate gate;

  /** This field and the one below are guarded by this. */
  private final Map<Voter, PeerStream> streams = new HashMap<>();

  private boolean closed;

  /**
   * Creates an object without connections.
   *
   * @param credentials of this server; null for plain text
   */
  public ReadIndex(RatisRaft raft, @Nullable Credentials credentials, PeerGate gate) {
    this.raft = raft;
    this.tls = credentials == null ? null : credentials.asking();
    this.gate = gate;
  }

  @Override
  public void begin(LongConsumer done) {
    Lead lead = raft.lead();
    if (lead == null) {
      done.accept(FAILED);
    } else {
      ask(lead.others(), proof(lead, done));
    }
  }

  /** Gets the terms of the other voters, and tells {@code done} once they prove that nobody led. */
  static LongConsumer proof(Lead lead, LongConsumer done) {
    List<Voter> others = lead.others();
    if (others.isEmpty()) {
      done.accept(lead.committed());
    }
    // Together with this server, a majority.
    AtomicInteger missing = new AtomicInteger((others.size() + 1) / 2);
    return answer -> {
      if (answer <= lead.term() && missing.decrementAndGet() == 0) {
        done.accept(lead.committed());
      }
    };
  }

  /**
   * Asks each of these voters, and closes the connections to all others.
   *
   * @param answers gets the terms in which they were after they were asked: at most one from each,
   *     by any thread. Those that don't answer, or are lost, are not reported
   */
  synchronized void ask(List<Voter> voters, LongConsumer answers) {
    if (closed) {
      return;
    }
    for (Voter voter : voters) {
      try {
        PeerStream stream = streams.get(voter);
        if (stream == null || stream.mayOpenAgain()) {
          stream = open(voter, stream == null ? connect(voter) : stream.channel);
          streams.put(voter, stream);
        }
        stream.ask(answers);
      } catch (RuntimeException e) {
        LOG.debug("cannot query the term of {}", voter, e);
      }
    }
    if (!voters.containsAll(streams.keySet())) {
      streams.forEach(
          (voter, stream) -> {
            if (!voters.contains(voter)) {
              stream.channel.shutdownNow();
            }
          });
      streams.keySet().retainAll(voters);
    }
  }

  private ManagedChannel connect(Voter voter) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(ServerNames.target(voter.endpoint()))
            // Saves a change of thread for each answer.
            .directExecutor()
            // With a fixed window, gRPC sends no pings to find a good one.
            .flowControlWindow(Limits.MAX_MESSAGE_BYTES)
            .keepAliveTime(10, TimeUnit.SECONDS)
            .keepAliveTimeout(5, TimeUnit.SECONDS);
    return (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).build();
  }

  PeerStream open(Voter voter, ManagedChannel channel) {
    TermQuestion question =
        TermQuestion.newBuilder()
            .setServer(voter.id())
            .setFrom(raft.id())
            .setGroup(raft.group())
            .build();
    return new PeerStream(question, channel, gate);
  }

  @Override
  public synchronized void close() {
    closed = true;
    streams.values().forEach(stream -> stream.channel.shutdownNow());
    streams.clear();
  }

  /** One gRPC stream, until it ends. The answers that it owes then are lost. */
  static final class PeerStream implements StreamObserver<TermAnswer> {
    private final TermQuestion question;
    private final ManagedChannel channel;
    private final PeerGate gate;
    private final StreamObserver<TermQuestion> questions;

    /**
     * In the order of the questions. One that may not have been sent stays here: no answer counts
     * for a question that came after it. Guarded by this.
     */
    private final Queue<LongConsumer> unanswered = new ArrayDeque<>();

    private volatile boolean hasEnded;
    private volatile long endNanos;

    private PeerStream(TermQuestion question, ManagedChannel channel, PeerGate gate) {
      this.question = question;
      this.channel = channel;
      this.gate = gate;
      // This may fail at once, and call onError before it returns.
      this.questions = PeerGrpc.newStub(channel).askTerm(this);
    }

    boolean mayOpenAgain() {
      return hasEnded && System.nanoTime() - endNanos > PAUSE_NANOS;
    }

    /** Asks for the term, if that is possible now. */
    synchronized void ask(LongConsumer answer) {
      if (!hasEnded && unanswered.size() < MAX_UNANSWERED) {
        unanswered.add(answer);
        questions.onNext(question);
      }
    }

    @Override
    public void onNext(TermAnswer answer) {
      LongConsumer first;
      synchronized (this) {
        first = unanswered.poll();
      }
      if (first != null && gate.allows(question.getServer())) {
        first.accept(answer.getTerm());
      }
    }

    @Override
    public void onError(Throwable cause) {
      LOG.debug("cannot query the term of {}", question.getServer(), cause);
      onCompleted();
    }

    @Override
    public void onCompleted() {
      endNanos = System.nanoTime();
      hasEnded = true;
    }
  }
}
