package io.ratiskv.redis;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.netty.channel.EventLoopGroup;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.TransactionResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands on the keys that they name. They take effect once and as a whole.
 *
 * <p>Most writes are one transaction that needs no read before it; see {@link UnreadKeys}. The
 * others take rounds. In a round the keys are read, the commands are executed here on what was
 * read, and the changes are committed if nobody else has written the keys since. If somebody has,
 * the round begins again.
 *
 * <p>Commands of this port on the same keys don't get in each other's way: what comes during a
 * round waits for its end, and all that have waited are the next one together. So nobody waits for
 * longer than two rounds, however many clients there are.
 *
 * <p>Used by the event loop alone.
 */
final class Executor {
  private static final long MAX_SECONDS = 10;

  private final AsyncKvClient kv;
  private final EventLoopGroup loop;
  private final ReplyBudget budget;

  /** The round that comes last for each key. */
  private final Map<ByteBuffer, Round> last = new HashMap<>();

  /**
   * Commands that take effect together.
   *
   * @param watched the versions that keys must still have
   * @param isMulti whether they are those of a MULTI; otherwise there is one
   */
  record Work(List<Call> calls, Map<ByteBuffer, Long> watched, boolean isMulti) {
    boolean writes() {
      return calls.stream().anyMatch(call -> call.command().writes());
    }

    Set<ByteBuffer> keys() {
      Set<ByteBuffer> keys = new LinkedHashSet<>(watched.keySet());
      calls.forEach(call -> keys.addAll(call.keys()));
      return keys;
    }

    Reply run(Keys keys) {
      return run(keys, reply -> {});
    }

    /**
     * @param check receives each reply, and can throw to stop the commands
     */
    Reply run(Keys keys, Consumer<Reply> check) {
      List<Reply> answers = new ArrayList<>(calls.size());
      for (Call call : calls) {
        Reply answer = run(call, keys);
        check.accept(answer);
        answers.add(answer);
      }
      return isMulti ? Reply.array(answers) : answers.get(0);
    }

    /** A command that can't be executed doesn't stop the others. */
    private static Reply run(Call call, Keys keys) {
      try {
        return requireNonNull(call.command().body()).run(keys, call);
      } catch (CommandError e) {
        return Reply.error(e);
      }
    }
  }

  private record Member(Work work, CompletableFuture<Reply> answer) {}

  /** Completed when all members have their answers. */
  private static final class Round extends CompletableFuture<Void> {
    private final Set<ByteBuffer> keys;
    private final List<Member> members = new ArrayList<>();
    private boolean hasBegun;

    Round(Set<ByteBuffer> keys) {
      this.keys = keys;
    }
  }

  Executor(AsyncKvClient kv, EventLoopGroup loop, long maxReplyBytes) {
    this.budget = new ReplyBudget(maxReplyBytes);
    this.kv = kv;
    this.loop = loop;
  }

  /** Executes commands. If a watched key has another version, the answer is that of EXEC then. */
  CompletableFuture<Reply> execute(Work work) {
    CompletableFuture<Reply> answer = executeNow(work);
    return answer == null ? executeInRound(work) : answer;
  }

  /**
   * Executes commands without a round, so that what is called later takes effect later. Null if
   * they need one, or if their keys have one, in whose way a write would get.
   */
  @Nullable CompletableFuture<Reply> executeNow(Work work) {
    if (!work.writes()) {
      return read(List.copyOf(work.keys()))
          .thenApply(
              keys -> {
                ReplyBudget.Share share = budget.share();
                try {
                  return keys.run(work, share);
                } finally {
                  share.release();
                }
              });
    }
    if (!last.isEmpty() && work.keys().stream().anyMatch(last::containsKey)) {
      return null;
    }
    UnreadKeys keys = UnreadKeys.execute(work);
    if (keys == null) {
      return null;
    }
    return kv.commit(keys.transaction())
        .thenApply(keys::committed)
        .exceptionallyCompose(
            failure -> {
              if (isRefused(failure) && work.isMulti()) {
                // The other commands have to be executed nevertheless.
                return executeInRound(work);
              }
              return isRefusedIncrement(failure)
                  ? completedFuture(refusedIncrement(failure))
                  : failedFuture(failure);
            });
  }

  /** Returns Redis's error for an increment that the servers rejected. */
  private static Reply refusedIncrement(Throwable failure) {
    boolean isOverflow = hasCode(failure, RefusedException.Code.OVERFLOW);
    return Reply.error(isOverflow ? CommandError.OVERFLOW : CommandError.NOT_A_NUMBER);
  }

  private static boolean isRefusedIncrement(Throwable failure) {
    return hasCode(failure, RefusedException.Code.OVERFLOW)
        || hasCode(failure, RefusedException.Code.NOT_A_NUMBER);
  }

  private static boolean hasCode(Throwable failure, RefusedException.Code code) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof RefusedException refused && refused.code() == code;
  }

  /** As {@link #execute}. The next commands of the client have to wait for the answers. */
  CompletableFuture<Reply> executeInRound(Work work) {
    Member member = new Member(work, new CompletableFuture<>());
    Set<ByteBuffer> keys = work.keys();
    Set<Round> before =
        keys.stream().map(last::get).filter(Objects::nonNull).collect(Collectors.toSet());
    for (Round round : before) {
      if (!round.hasBegun && round.keys.equals(keys)) {
        round.members.add(member);
        return member.answer;
      }
    }
    Round round = new Round(keys);
    round.members.add(member);
    keys.forEach(key -> last.put(key, round));
    var unused =
        CompletableFuture.allOf(before.toArray(CompletableFuture<?>[]::new))
            .thenRun(() -> begin(round));
    return member.answer;
  }

  private void begin(Round round) {
    round.hasBegun = true;
    var unused =
        answer(round.members, List.copyOf(round.keys), System.nanoTime())
            .whenComplete(
                (done, failure) -> {
                  round.keys.forEach(key -> last.remove(key, round));
                  round.complete(null);
                });
  }

  /** Done when all have their answers. */
  private CompletableFuture<Void> answer(
      List<Member> members, List<ByteBuffer> names, long startNanos) {
    long readNanos = System.nanoTime();
    List<ReplyBudget.Share> shares = members.stream().map(member -> budget.share()).toList();
    return read(names)
        .thenCompose(keys -> attempt(members, keys, shares))
        .whenComplete((applied, failure) -> shares.forEach(ReplyBudget.Share::release))
        .thenCompose(
            applied ->
                applied
                    ? CompletableFuture.<Void>completedFuture(null)
                    : pause(startNanos, readNanos)
                        .thenCompose(unused -> answer(members, names, startNanos)))
        .exceptionallyCompose(
            failure -> {
              if (members.size() > 1 && isRefused(failure)) {
                // One of them was, and the others must not suffer from it.
                int half = members.size() / 2;
                List<Member> others = members.subList(half, members.size());
                return answer(members.subList(0, half), names, System.nanoTime())
                    .thenCompose(unused -> answer(others, names, System.nanoTime()));
              }
              members.forEach(member -> member.answer.completeExceptionally(failure));
              return completedFuture(null);
            });
  }

  /** Executes the commands on what was read, and answers them if their changes are committed. */
  private CompletableFuture<Boolean> attempt(
      List<Member> members, ReadKeys keys, List<ReplyBudget.Share> shares) {
    List<Reply> answers = new ArrayList<>();
    for (int i = 0; i < members.size(); i++) {
      answers.add(keys.run(members.get(i).work, shares.get(i)));
    }
    return commit(keys)
        .thenApply(
            applied -> {
              for (int i = 0; applied && i < members.size(); i++) {
                // The reply passes to its connection, which may start further commands.
                shares.get(i).release();
                members.get(i).answer.complete(answers.get(i));
              }
              return applied;
            });
  }

  /** Below feature level 5 the client rejects the first transaction without sending it. */
  private CompletableFuture<Boolean> commit(ReadKeys keys) {
    if (!keys.areChanged()) {
      return completedFuture(true);
    }
    return kv.commit(keys.transaction(true))
        .exceptionallyCompose(
            failure ->
                hasCode(failure, RefusedException.Code.UNSUPPORTED)
                    ? kv.commit(keys.transaction(false))
                    : failedFuture(failure))
        .thenApply(TransactionResult::applied);
  }

  /**
   * Waits before the keys are read again. A port whose rounds are as long would be faster each
   * time, and comes behind this one after half of a round.
   */
  private CompletableFuture<Void> pause(long startNanos, long readNanos) {
    long now = System.nanoTime();
    if (now - startNanos > TimeUnit.SECONDS.toNanos(MAX_SECONDS)) {
      throw new CommandError(
          "ERR concurrent writes to the same keys prevented the command for "
              + MAX_SECONDS
              + " s; retry it [NOT_APPLIED]");
    }
    long half = (now - readNanos) / 2;
    long nanos = half + ThreadLocalRandom.current().nextLong(half + 1);
    return CompletableFuture.runAsync(
        () -> {}, CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, loop));
  }

  private CompletableFuture<ReadKeys> read(List<ByteBuffer> names) {
    return (names.isEmpty()
            ? completedFuture(List.<GetResult>of())
            : kv.getAll(names.stream().map(Call::bytesOf).toArray(byte[][]::new)))
        .thenApply(values -> new ReadKeys(names, values, System.currentTimeMillis()));
  }

  /** Whether the servers, or the client, won't take a write as it is. */
  private static boolean isRefused(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof RefusedException || cause instanceof LimitExceededException;
  }
}
