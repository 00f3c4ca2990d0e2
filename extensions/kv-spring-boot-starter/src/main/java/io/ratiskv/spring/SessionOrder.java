package io.ratiskv.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Runs the saves of each session object, and the deletions of its ids, one at a time in the order
 * of their subscription. An operation runs to its end even if its subscriber cancels, because the
 * session must learn what was stored. Only operations in progress take memory. Thread-safe.
 */
final class SessionOrder {
  /**
   * The saves of one session object that are in progress.
   *
   * @param last completes normally when all have ended
   * @param ids the ids that the session has had since the first of them began
   */
  private record Saves(CompletableFuture<Void> last, Set<String> ids) {}

  /** Guarded by {@code this}, as is the next field. */
  private final Map<KvSession, Saves> saves = new HashMap<>();

  /** The last deletion in progress of each id. */
  private final Map<String, CompletableFuture<Void>> deletions = new HashMap<>();

  Mono<Void> save(KvSession session, Supplier<Mono<Void>> save) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    List<CompletableFuture<Void>> earlier = new ArrayList<>();
    Set<String> ids = new HashSet<>(session.storedIds());
    ids.add(session.getId());
    Saves own = new Saves(ended, ids);
    synchronized (this) {
      Saves before = saves.put(session, own);
      if (before != null) {
        earlier.add(before.last);
        ids.addAll(before.ids);
      }
      ids.stream().filter(deletions::containsKey).map(deletions::get).forEach(earlier::add);
    }
    return run(earlier, save, ended, () -> saves.remove(session, own));
  }

  /** Deletes an id, and the ids to which saves in progress move its session. */
  @SuppressWarnings("ReferenceEquality") // Each call has its own future.
  Mono<Void> delete(String id, Function<String, Mono<Void>> delete) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    List<CompletableFuture<Void>> earlier = new ArrayList<>();
    List<KvSession> saving = new ArrayList<>();
    synchronized (this) {
      saves.forEach((session, its) -> {
        if (its.ids.contains(id) || session.getId().equals(id)) {
          saving.add(session);
          earlier.add(its.last);
        }
      });
      // Later saves of these sessions wait too, whatever their ids are by then.
      saving.forEach(
          session -> saves.computeIfPresent(session, (s, its) -> new Saves(ended, its.ids)));
      deletions.put(id, ended);
    }
    Supplier<Mono<Void>> deleteAll =
        () ->
            Flux.fromIterable(saving)
                .concatMapIterable(KvSession::storedIds)
                .startWith(id)
                .distinct()
                .concatMap(delete)
                .then();
    return run(
        earlier,
        deleteAll,
        ended,
        () -> {
          deletions.remove(id, ended);
          saving.forEach(session ->
              saves.computeIfPresent(session, (s, its) -> its.last == ended ? null : its));
        });
  }

  private Mono<Void> run(
      List<CompletableFuture<Void>> earlier,
      Supplier<Mono<Void>> operation,
      CompletableFuture<Void> ended,
      Runnable forget) {
    return Mono.fromFuture(
        CompletableFuture.allOf(earlier.toArray(CompletableFuture<?>[]::new))
            .thenCompose(turn -> operation.get().toFuture())
            .whenComplete((result, failure) -> {
              synchronized (this) {
                forget.run();
              }
              // Not on this stack, which a long queue of saves would overflow.
              var _ = Schedulers.parallel().schedule(() -> ended.complete(null));
            }),
        true);
  }
}
