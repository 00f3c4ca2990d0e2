/**
 * The Java client for a Ratis KV cluster.
 *
 * <h2>Getting started</h2>
 *
 * <p>Create one client with the addresses of some servers, and use it for the lifetime of the
 * application:
 *
 * <pre>{@code
 * try (KvClient kv = KvClient.builder().endpoints("kv1:7001", "kv2:7001", "kv3:7001").build()) {
 *   kv.put("greeting", "hello");
 *   kv.append("greeting", " world");
 *   kv.get("greeting").valueAsString();  // "hello world"
 *   kv.get("missing").found();           // false
 * }
 * }</pre>
 *
 * <p>The client finds the leader and fails over automatically. Keys are 1 to 4,096 bytes. Values
 * are at most 1 MiB, including values built by appends.
 *
 * <p>Writes can be conditional, and a transaction applies several writes atomically:
 *
 * <pre>{@code
 * kv.put("leader", "me", If.absent()).applied();  // true if the key did not exist
 * kv.increment("views", 1);
 * kv.commit(
 *     new Transaction()
 *         .when("cart/9", If.version(12))
 *         .increment("stock/apples", -1)
 *         .append("cart/9", "apple;"));
 * }</pre>
 *
 * <p>A key range can be scanned from a consistent snapshot, counted or deleted:
 *
 * <pre>{@code
 * try (Stream<Entry> users = kv.scan(KeyRange.prefix("user/"))) {
 *   users.forEach(user -> print(user.keyAsString()));
 * }
 * kv.deleteRange(KeyRange.prefix("user/7/"));
 * }</pre>
 *
 * <p>A {@link io.ratiskv.client.Watch} reports every change in a range. A mirror keeps an in-memory
 * copy of a range up to date, for example for configuration:
 *
 * <pre>{@code
 * Mirror config = kv.mirror(KeyRange.prefix("config/"));
 * config.onChange(() -> reload(config.entries()));
 * }</pre>
 *
 * <p>A key can expire after a TTL, or when the client that holds its {@link
 * io.ratiskv.client.Lease} closes the lease or crashes:
 *
 * <pre>{@code
 * kv.put("token/4711", "anna", Expiry.after(Duration.ofMinutes(30)));
 * Lease lease = kv.lease(Duration.ofSeconds(10));
 * kv.put("workers/host-7", "10.0.0.7", lease);
 * }</pre>
 *
 * <p>The asynchronous client lets one thread keep thousands of calls in flight:
 *
 * <pre>{@code
 * AsyncKvClient async = kv.async();
 * async.append("log", "a");
 * async.append("log", "b")                            // after "a"
 *     .thenAccept(result -> print(result.length()));  // on the callback executor
 * }</pre>
 *
 * <p>The default timeout is 10 seconds. To override it for some calls:
 *
 * <pre>{@code
 * KvClient impatient = kv.withTimeout(Duration.ofMillis(200));
 * }</pre>
 *
 * <h2>Guarantees</h2>
 *
 * <ul>
 *   <li>A write is applied at most once. The client retries it until it is acknowledged, and the
 *       servers deduplicate the retries.
 *   <li>A client's writes are applied in call order. A get or scan sees the same client's earlier
 *       writes and every write that was acknowledged to any client.
 *   <li>Every request completes or fails by its deadline, regardless of what the servers do.
 * </ul>
 *
 * <h2>Error handling</h2>
 *
 * <p>Every failure is an unchecked {@link io.ratiskv.client.KvException}. The blocking client
 * throws it; the asynchronous client completes the future with it, unwrapped. {@link
 * io.ratiskv.client.KvException#outcome()} reports whether the write may have been applied:
 *
 * <pre>{@code
 * try {
 *   kv.append("log", "c");
 * } catch (KvException e) {
 *   switch (e.outcome()) {
 *     case NOT_APPLIED -> retry();    // safe: it cannot be applied twice
 *     case UNKNOWN ->                 // it may have been applied, or may be later
 *         e.requestId().ifPresent(id -> log(id));
 *   }
 * }
 * }</pre>
 *
 * <p>An unknown outcome can be resolved by this client, or later by another client with the same
 * principal:
 *
 * <pre>{@code
 * Resolution resolution = kv.resolve(RequestId.parse("0-17-4-2"));
 * }</pre>
 *
 * <p>The resolution is that the write was {@linkplain io.ratiskv.client.Resolution.Applied
 * applied}, that it will {@linkplain io.ratiskv.client.Resolution.NeverApplied never be applied},
 * or, if its session has expired, that the outcome is {@linkplain io.ratiskv.client.Resolution.Lost
 * no longer known}.
 *
 * <p>The exception type identifies the cause:
 *
 * <ul>
 *   <li>{@link io.ratiskv.client.DeadlineExceededException}: the call timed out.
 *   <li>{@link io.ratiskv.client.OverloadedException}: too many asynchronous calls are pending.
 *   <li>{@link io.ratiskv.client.LimitExceededException}: a key, value or transaction violates a
 *       size limit, or the store is full.
 *   <li>{@link io.ratiskv.client.RefusedException}: an increment found a non-numeric value, or a
 *       server is too old for this library.
 *   <li>{@link io.ratiskv.client.ConflictException}: what an open transaction read has changed.
 *   <li>{@link io.ratiskv.client.LeaseEndedException}: a write used an expired or closed lease.
 *   <li>{@link io.ratiskv.client.UnavailableException}: a scan lost its server, or a mirror has
 *       stopped.
 *   <li>{@link io.ratiskv.client.ListenerFailedException}: a watch listener threw an exception.
 *   <li>{@link io.ratiskv.client.AccessDeniedException}: the access rules forbid the call.
 *   <li>{@link io.ratiskv.client.SessionExpiredException}: the client was out of contact for too
 *       long.
 *   <li>{@link io.ratiskv.client.FencedException}: another client resolved the write.
 *   <li>{@link io.ratiskv.client.ClientClosedException}, {@link
 *       io.ratiskv.client.KvInterruptedException}: the application aborted the call.
 *   <li>{@link io.ratiskv.client.WrongClusterException}, {@link
 *       io.ratiskv.client.ProtocolException}: the server belongs to another cluster or runs an
 *       incompatible version.
 * </ul>
 *
 * <p>Kotlin, Scala and Lombok can throw a checked exception without declaring it. In a listener,
 * codec, executor or function, it has the same effect as an unchecked exception. An {@link
 * java.lang.InterruptedException} from a decoder, cache serializer, tracer, call listener or
 * executor also leaves the thread interrupted, so a blocking call that follows on that thread
 * fails.
 *
 * <h2>Logging</h2>
 *
 * <p>Slow appenders do not hold up the client: the thread {@code ratiskv-log} writes the lines of
 * its background work. If 1,024 lines are waiting, it drops further ones and later logs their
 * number.
 *
 * <p>An exit of the JVM waits up to 2 s for those lines. A logging library that closes itself at
 * exit, as {@code java.util.logging} does, can still lose them. In that case, close the client
 * before you exit.
 */
@NullMarked
package io.ratiskv.client;

import org.jspecify.annotations.NullMarked;
