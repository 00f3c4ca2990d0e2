package io.ratiskv.it.chaos;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.check.History;
import io.ratiskv.it.check.HistoryReport;
import io.ratiskv.it.check.Operation;
import io.ratiskv.it.check.Output;
import io.ratiskv.it.check.Token;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/** Checks a healed cluster, and the history of its clients. */
final class Judgement {
  private static final int CLIENT = 1_000;
  private static final String PROGRESS = "appends-progress";

  /** How long a write through each server may take after the last fault is healed. */
  private static final Duration PROGRESS_TIME = Duration.ofSeconds(15);

  private static final double MAX_FAILED_RESOLVES = 0.02;

  private final ChaosCluster cluster;
  private final History history;
  private final List<String> problems = new ArrayList<>();
  private final List<String> gaps = new ArrayList<>();
  private String evidence = "";

  Judgement(ChaosCluster cluster, History history) {
    this.cluster = cluster;
    this.history = history;
  }

  /** Checks that a write succeeds through each server, either directly or through the leader. */
  void requireProgress() {
    int number = 0;
    for (String id : cluster.ids()) {
      String token = Token.of(CLIENT, ++number);
      try (AsyncKvClient kv =
          ChaosLoad.builder(cluster, List.of(id)).timeout(PROGRESS_TIME).buildAsync()) {
        var _ =
            history
                .append(CLIENT, PROGRESS, token)
                .async(
                    () -> kv.append(PROGRESS, token), r -> Output.appended(r.version(), r.length()))
                .join();
      } catch (CompletionException e) {
        problems.add("no progress by way of " + id + " within " + PROGRESS_TIME + ": " + e);
      }
    }
  }

  /** Records a final read of every key that the clients used. */
  void readAll(Set<String> keys) {
    try (AsyncKvClient kv =
        ChaosLoad.builder(cluster, cluster.ids()).timeout(Eventually.TIMEOUT).buildAsync()) {
      List<CompletableFuture<?>> reads = new ArrayList<>();
      reads.add(read(kv, PROGRESS));
      keys.forEach(key -> reads.add(read(kv, key)));
      CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new)).join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof KvException)) {
        throw e;
      }
      problems.add("a final read failed: " + e.getCause());
    }
  }

  private CompletableFuture<?> read(AsyncKvClient kv, String key) {
    return history
        .get(CLIENT, key)
        .async(
            () -> kv.get(key),
            r -> Output.read(r.found(), r.found() ? r.valueAsString() : "", r.version()));
  }

  /**
   * Checks that the history is linearizable, and that few resolves have failed. The writes that the
   * clients leave unresolved on purpose do not count, because they only show how long outages were.
   */
  void judgeHistory(long failedResolves) {
    List<Operation> all = history.operations();
    HistoryReport report = HistoryReport.of(all, ChaosKeys::isAppendOnly);
    // First, because a failure lists only some of the problems.
    problems.addAll(0, report.problems());
    evidence = report.evidence();
    if (failedResolves > MAX_FAILED_RESOLVES * all.size()) {
      addGap(
          failedResolves + " resolves failed in " + all.size() + " operations, which is too many");
    }
  }

  /** Records a violation, a stall or another fault. */
  void add(String problem) {
    problems.add(problem);
  }

  /** Records that the run has tested too little, which is no evidence of a fault. */
  void addGap(String gap) {
    gaps.add("inconclusive: " + gap);
  }

  /** Returns whether the run has tested too little, and has found no fault. */
  boolean isInconclusive() {
    return problems.isEmpty() && !gaps.isEmpty();
  }

  /** Returns the {@linkplain HistoryReport#evidence evidence} against the history, if any. */
  String evidence() {
    return evidence;
  }

  /** Returns the faults and then the gaps; empty if the run passed. */
  List<String> problems() {
    return Stream.concat(problems.stream(), gaps.stream()).toList();
  }
}
