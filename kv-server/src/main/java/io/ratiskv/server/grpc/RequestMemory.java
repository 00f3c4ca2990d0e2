package io.ratiskv.server.grpc;

import io.ratiskv.protocol.Limits;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the direct memory of the large requests that a port has not yet passed on, by deciding
 * which connections are read. Within a budget, all are. Beyond it, connections take turns, and the
 * bytes of the others wait in the network.
 *
 * <p>A turn lasts until the request is passed on. If others wait, it ends after a second, or sooner
 * if nothing arrives. The connection then queues again among the slow ones, which have turns of
 * their own, so slow clients hold up only each other. A slow connection is dropped if it stalls
 * while others wait. Waiting connections are dropped, slow ones first, at five times the budget.
 *
 * <p>Thread-safe.
 */
final class RequestMemory {
  /** A connection that holds no more than this is not counted, and never waits. */
  static final int SMALL_BYTES = 16 << 10;

  /** The unit of time. Counting ticks keeps a pause of the server from being blamed on a client. */
  static final Duration TICK = Duration.ofMillis(100);

  static final int TURN_TICKS = 10;
  static final int SILENT_TICKS = 3;

  /** A slow connection stalls if it needs this many ticks for {@link #STALL_BYTES}. */
  static final int STALL_TICKS = 30;

  private static final int STALL_BYTES = 32 << 10;

  /** The most of its next request that a connection delivers together with the end of one. */
  private static final int REMAINDER_BYTES = 128 << 10;

  /** More than one stream can hold: a request, and a flow control window of further ones. */
  private static final long CONNECTION_BYTES = 3L * Limits.MAX_MESSAGE_BYTES;

  /** What a connection must do. */
  enum State {
    READING,
    WAITING,
    DROPPED
  }

  private final long budgetBytes;
  private final long maxBytes;

  /** Guarded by this, as are the next fields and those of the lanes and the accounts. */
  private final Lane fast;

  private final Lane slow;
  private long usedBytes;

  /** Allows this many bytes without a turn, and about as many for the turns of each lane. */
  RequestMemory(long budgetBytes) {
    long turns = Math.max(2, budgetBytes / Limits.MAX_BATCH_BYTES);
    this.budgetBytes = budgetBytes;
    this.maxBytes = Math.max(5 * budgetBytes, 2 * CONNECTION_BYTES);
    this.fast = new Lane(turns);
    this.slow = new Lane(turns);
  }

  synchronized long usedBytes() {
    return usedBytes;
  }

  /** A number of turns, and the connections that wait for one. */
  private static final class Lane {
    private final Deque<Account> waiting = new ArrayDeque<>();
    private long freeTurns;
    private boolean prefersNewest;

    Lane(long turns) {
      freeTurns = turns;
    }

    void enter(Account account) {
      account.lane = this;
      if (freeTurns > 0) {
        freeTurns--;
        account.startTurn();
      } else {
        waiting.add(account);
        account.become(State.WAITING);
      }
    }

    void leave(Account account) {
      account.lane = null;
      if (account.state == State.WAITING) {
        waiting.remove(account);
      } else if (waiting.isEmpty()) {
        freeTurns++;
      } else {
        // Every other turn goes to the newest, which would else wait for a crowd of dead clients.
        prefersNewest = !prefersNewest;
        (prefersNewest ? waiting.removeLast() : waiting.removeFirst()).startTurn();
      }
    }
  }

  /** The memory of one connection. */
  final class Account {
    private final Runnable onChange;
    private volatile State state = State.READING;

    /** The lane in which the connection waits or has a turn; null if it needs none. */
    private @Nullable Lane lane;

    private long bytes;
    private int turnTicks;

    /** The time and the bytes since the connection last made enough progress for its lane. */
    private int quietTicks;

    private long quietBytes;

    /** Takes a listener of the {@link #state}, which any thread may call. It must not block. */
    Account(Runnable onChange) {
      this.onChange = onChange;
    }

    State state() {
      return state;
    }

    /** Records the bytes that the connection holds: more than {@link #SMALL_BYTES}, or 0. */
    void resize(long held) {
      synchronized (RequestMemory.this) {
        if (state == State.DROPPED) {
          return;
        }
        boolean isPassedOn = held < bytes && held <= REMAINDER_BYTES;
        usedBytes += held - bytes;
        bytes = held;
        if (lane != null && isPassedOn) {
          lane.leave(this);
          become(State.READING);
        }
        if (lane == null && held > 0 && usedBytes > budgetBytes) {
          fast.enter(this);
        }
        if (usedBytes > maxBytes && held > CONNECTION_BYTES) {
          drop();
        }
        dropWhileOverfull(slow);
        dropWhileOverfull(fast);
      }
    }

    /**
     * Ends a turn that is over. Call it at each {@link #TICK}, with the bytes read since the last.
     */
    void tick(long arrivedBytes) {
      synchronized (RequestMemory.this) {
        Lane own = lane;
        if (own == null || state != State.READING) {
          return;
        }
        turnTicks++;
        quietTicks++;
        quietBytes += arrivedBytes;
        if (quietBytes >= (own == fast ? 1 : STALL_BYTES)) {
          quietTicks = 0;
          quietBytes = 0;
        }
        if (own.waiting.isEmpty()) {
          return;
        }
        if (own == fast && (turnTicks >= TURN_TICKS || quietTicks >= SILENT_TICKS)) {
          fast.leave(this);
          slow.enter(this);
        } else if (own == slow && quietTicks >= STALL_TICKS) {
          drop();
        }
      }
    }

    private void dropWhileOverfull(Lane from) {
      while (usedBytes > maxBytes && !from.waiting.isEmpty()) {
        from.waiting.getLast().drop();
      }
    }

    private void drop() {
      if (lane != null) {
        lane.leave(this);
      }
      usedBytes -= bytes;
      bytes = 0;
      become(State.DROPPED);
    }

    private void startTurn() {
      turnTicks = 0;
      quietTicks = 0;
      quietBytes = 0;
      become(State.READING);
    }

    private void become(State next) {
      if (state != next) {
        state = next;
        onChange.run();
      }
    }
  }
}
