package io.ratiskv.spring;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;
import org.springframework.session.ReactiveSessionRepository;
import reactor.adapter.JdkFlowAdapter;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The web sessions of a WebFlux application, in the same format as those of {@link
 * KvSessionRepository}. No method blocks; results arrive on Reactor's parallel scheduler.
 * Thread-safe.
 */
record KvReactiveSessionRepository(AsyncKvClient kv, SessionFormat format, SessionOrder order)
    implements ReactiveSessionRepository<KvSession>,
        ReactiveFindByIndexNameSessionRepository<KvSession> {
  /**
   * How long saves of a session fail fast after one has failed. WebFlux saves the session again for
   * the error response, which would otherwise wait for a second timeout.
   */
  private static final Duration OUTAGE_MEMORY = Duration.ofSeconds(1);

  KvReactiveSessionRepository(KvClient kv, SessionFormat format) {
    this(Unchecked.view(kv).async(), format, new SessionOrder());
  }

  @Override
  public Mono<KvSession> createSession() {
    return Mono.fromSupplier(format::create);
  }

  @Override
  public Mono<KvSession> findById(String id) {
    return format.isPossibleId(id) ? get(id).flatMap(found -> live(id, found)) : Mono.empty();
  }

  private Mono<KvSession> live(String id, GetResult found) {
    KvSession session = format.read(found);
    if (session == null || !session.isExpired()) {
      return Mono.justOrEmpty(session);
    }
    return SessionFormat.expiresOnTime(session, found)
        ? Mono.empty()
        : call(() -> kv.delete(format.key(id), If.version(found.version()))).then(Mono.empty());
  }

  @Override
  public Mono<Void> save(KvSession session) {
    return Mono.defer(() -> order.save(session, () -> saveNow(session)));
  }

  private Mono<Void> saveNow(KvSession session) {
    Throwable outage = session.outageWithin(OUTAGE_MEMORY);
    if (outage != null) {
      return Mono.error(outage);
    }
    session.detectModifications();
    Mono<Void> saving =
        session.needsWrite()
            ? write(session)
            : session.needsRenewal() ? renew(session) : Mono.empty();
    return saving.doOnError(SessionFormat::isOutage, session::recordOutage);
  }

  private Mono<Void> write(KvSession session) {
    SessionFormat.Write write = format.write(session);
    return commit(write.transaction())
        .filter(result -> !write.complete(result))
        .flatMapIterable(conflict -> session.storedIds())
        .concatMap(this::get)
        .mapNotNull(format::read)
        .next()
        .flatMap(theirs -> {
          session.merge(theirs);
          return write(session);
        });
  }

  private Mono<Void> renew(KvSession session) {
    return commit(format.renewal(session))
        .doOnNext(result -> session.renewed())
        .mapNotNull(result -> format.indexRepair(session, result))
        .flatMap(repair -> commit(repair).onErrorComplete(LimitExceededException.class))
        .then();
  }

  @Override
  public Mono<Void> deleteById(String id) {
    return format.isPossibleId(id)
        ? Mono.defer(() -> order.delete(id, this::deleteNow))
        : Mono.empty();
  }

  private Mono<Void> deleteNow(String id) {
    return get(id).flatMap(found -> commit(format.deletion(id, found))).then();
  }

  @Override
  public Mono<Map<String, KvSession>> findByIndexNameAndIndexValue(String indexName, String user) {
    if (!PRINCIPAL_NAME_INDEX_NAME.equals(indexName)) {
      return Mono.just(Map.of());
    }
    String keys = format.indexPrefix(user);
    return JdkFlowAdapter.flowPublisherToFlux(kv.scan(KeyRange.prefix(keys)))
        .flatMap(entry -> findById(entry.keyAsString().substring(keys.length())))
        .filter(session -> format.belongsTo(user, session))
        .collectMap(KvSession::getId)
        .publishOn(Schedulers.parallel());
  }

  private Mono<GetResult> get(String id) {
    return call(() -> kv.get(format.key(id)));
  }

  private Mono<TransactionResult> commit(Transaction transaction) {
    return call(() -> kv.commit(transaction));
  }

  /** Wraps a call. Cancelling the subscription does not cancel the call, which may be a logout. */
  private static <T> Mono<T> call(Supplier<CompletableFuture<T>> call) {
    return Mono.fromFuture(call, true).publishOn(Schedulers.parallel());
  }
}
