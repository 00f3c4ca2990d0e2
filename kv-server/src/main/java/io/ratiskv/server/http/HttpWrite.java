package io.ratiskv.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.service.security.Action;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.com.google.common.hash.Hashing;

/**
 * Executes an HTTP write as a transaction. A write with an Idempotency-Key stores an idempotency
 * record in the same transaction, so that any server can recognize a retry.
 */
final class HttpWrite {
  /** The key prefix of the idempotency records. */
  private static final String RECORD_PREFIX = "~idempotency/";

  private static final String CREATED = "/created";
  private static final int MAX_ATTEMPTS = 16;
  private static final Expiry RECORD_TTL = Expiry.after(Duration.ofMinutes(10));
  private static final int MAX_SECONDS = 100_000_000;

  private static final Pattern VERSION = Pattern.compile("\"([1-9]\\d{0,17})\"");

  /** A version that no key ever has. */
  private static final long NO_VERSION = Long.MAX_VALUE;

  private final KvClient kv;
  private final DataRequest request;
  private final HttpCall call;
  private final byte[] key;
  private final boolean isConditional;
  private final boolean keepsTtl;

  /** The verb for the response body, such as "stored". */
  private String done = "";

  HttpWrite(KvClient kv, DataRequest request) {
    this.kv = kv;
    this.request = request;
    this.call = request.call;
    this.key = request.key;
    this.keepsTtl = new String(request.bytes("ttl"), UTF_8).equals("keep");
    this.isConditional =
        call.header("If-Match") != null
            || call.header("If-None-Match") != null
            || request.has("at-least")
            || request.has("at-most");
  }

  /**
   * Executes the write, or repeats the original response if the request is a retry.
   *
   * @throws HttpError if the request is invalid, a precondition fails, or the Idempotency-Key was
   *     used for a different request
   */
  Answer execute() {
    Transaction write = prepare();
    checkBodyHeaders();
    request.require(Action.WRITE, key);
    if (isConditional || request.has("increment")) {
      request.require(Action.READ, key);
    }
    String id = call.header("Idempotency-Key");
    boolean isPut = call.method().equals("PUT");
    // The status (201 or 200) reports whether the key was created. An append's result does not show
    // that, and a put's result comes too late for the idempotency record. So these writes guess,
    // make the guess a condition, and retry if it was wrong.
    boolean predicts = request.has("append") || (isPut && id != null) || keepsTtl;
    boolean creates =
        predicts && ("*".equals(call.header("If-None-Match")) || (isPut && !isConditional));
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      addConditions(write);
      if (predicts) {
        write.when(key, creates ? If.absent() : If.exists());
      }
      if (id != null) {
        addRecord(write, record(id), creates);
      }
      TransactionResult result = kv.commit(write);
      if (result.applied()) {
        return answer(result.version(), predicts ? creates : isPut && result.number(0) == 0);
      }
      if (id != null && result.value(0).found()) {
        return repeat(result.value(0), result.value(1).found());
      }
      if (keepsTtl && kv.get(key).leased()) {
        throw new HttpError(409, "nothing was changed: the key has a lease, and may be a lock");
      }
      // An unconditional write does not require read permission, so it must not reveal the version.
      // A get here could hide from the leader that the caller reads at another server.
      long version = isConditional ? OperatorCalls.get().failedVersion(result) : 0;
      if (!predicts || (isConditional && creates == (version == 0))) {
        throw conditionFailed(version);
      }
      creates = !creates;
      write = prepare();
    }
    throw new HttpError(
        503, "not applied: other clients keep creating and deleting this key; retry");
  }

  /**
   * Adds the idempotency record to the transaction. A second key marks that the write created its
   * key, because the whole value of the record is compared with the request's hash.
   */
  private void addRecord(Transaction write, String record, boolean creates) {
    write.when(record, If.absent()).put(record, requestHash(), RECORD_TTL);
    if (creates) {
      write.put(record + CREATED, "", RECORD_TTL);
    }
    write.otherwise().get(record).get(record + CREATED);
  }

  /** Returns the response that the request got the first time. */
  private Answer repeat(GetResult record, boolean hasCreated) {
    if (!Arrays.equals(record.value(), requestHash())) {
      throw new HttpError(
          422,
          "this Idempotency-Key was already used for a different request; nothing was changed");
    }
    return answer(record.version(), hasCreated || "*".equals(call.header("If-None-Match")));
  }

  /** Returns the operations of the request, without its conditions. */
  private Transaction prepare() {
    Transaction write = new Transaction();
    switch (call.method()) {
      case "PUT" -> {
        request.allow("ttl");
        done = "stored";
        addPut(write);
      }
      case "POST" -> {
        if (request.has("increment")) {
          request.allow("increment", "at-least", "at-most");
          done = "incremented";
          write.increment(key, signed("increment"));
        } else if (request.has("append")) {
          request.allow("append");
          done = "appended";
          write.append(key, request.body);
        } else {
          throw new HttpError(
              400, "POST needs ?append or ?increment=NUMBER, as in POST /kv/greeting?append");
        }
      }
      case "DELETE" -> {
        request.allow();
        done = "deleted";
        write.when(key, If.exists()).delete(key);
      }
      default ->
          throw new HttpError(
              request.withMethods(
                  Answer.text(405, "supported methods: GET, HEAD, PUT, POST, DELETE")));
    }
    return write;
  }

  private void addPut(Transaction write) {
    if (keepsTtl) {
      if (request.etags("If-Match").isEmpty()) {
        throw new HttpError(400, "ttl=keep requires If-Match, with the key's ETag or *");
      }
      // Keeping a lease is not enough: a new version moves a lock's holder behind its waiters.
      write.when(key, If.notLeased()).put(key, request.body, Expiry.keep());
      return;
    }
    // Reports whether the key existed (200 or 201) in the same log entry; a prior read would cost a
    // round trip and could be stale. It has no other effect, as the put replaces the expiry.
    write.expire(key, Expiry.never());
    if (request.has("ttl")) {
      Duration life = Duration.ofSeconds(request.number("ttl", 1, MAX_SECONDS));
      write.put(key, request.body, Expiry.after(life));
    } else {
      write.put(key, request.body);
    }
  }

  private long signed(String parameter) {
    return request.number(parameter, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /** Rejects partial and encoded bodies, because values are stored without their headers. */
  private void checkBodyHeaders() {
    if (call.header("Content-Range") != null) {
      throw new HttpError(400, "partial writes are not supported: remove Content-Range");
    }
    String encoding = call.header("Content-Encoding");
    if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
      throw new HttpError(
          Answer.text(
                  415,
                  "values are stored as sent and are not decoded: send the value without"
                      + " Content-Encoding")
              .with("Accept-Encoding", "identity"));
    }
  }

  private void addConditions(Transaction write) {
    List<String> match = request.etags("If-Match");
    if (match.contains("*")) {
      write.when(key, If.exists());
    } else if (!match.isEmpty()) {
      write.when(key, If.version(oneOf(match)));
    }
    List<String> other = request.etags("If-None-Match");
    if (other.contains("*")) {
      write.when(key, If.absent());
    } else {
      other.forEach(etag -> write.when(key, If.notVersion(version(etag.replaceFirst("^W/", "")))));
    }
    if (request.has("at-least")) {
      write.when(key, If.atLeast(signed("at-least")));
    }
    if (request.has("at-most")) {
      write.when(key, If.atMost(signed("at-most")));
    }
  }

  /** Picks the listed version that can still match, because a condition takes only one version. */
  private long oneOf(List<String> etags) {
    if (etags.size() == 1) {
      return version(etags.get(0));
    }
    String present = DataApi.etag(kv.get(key).version());
    return etags.contains(present) ? version(present) : NO_VERSION;
  }

  /** Returns the version in an ETag, or {@link #NO_VERSION} if this API did not issue it. */
  private static long version(String etag) {
    Matcher ours = VERSION.matcher(etag);
    return ours.matches() ? Long.parseLong(ours.group(1)) : NO_VERSION;
  }

  private String record(String id) {
    return RECORD_PREFIX + Hashing.sha256().hashString(call.caller() + "\n" + id, UTF_8);
  }

  /** Returns a hash of the request that is the same for each retry. */
  private byte[] requestHash() {
    return Hashing.sha256()
        .newHasher()
        .putString(call.method() + "\n" + call.target() + "\n", UTF_8)
        .putString(call.header("If-Match") + "\n" + call.header("If-None-Match") + "\n", UTF_8)
        .putBytes(request.body)
        .hash()
        .asBytes();
  }

  private Answer answer(long version, boolean created) {
    Answer answer = Answer.text(created ? 201 : 200, done + ", version " + version);
    return done.equals("deleted") ? answer : answer.with("ETag", DataApi.etag(version));
  }

  private HttpError conditionFailed(long version) {
    if (version == 0 && done.equals("deleted")) {
      return new HttpError(404, "there is no such key");
    }
    String begin = "the precondition failed and nothing was changed; ";
    return version == 0
        ? new HttpError(412, begin + "there is no such key")
        : new HttpError(
            Answer.text(412, begin + "the key has ETag " + DataApi.etag(version))
                .with("ETag", DataApi.etag(version)));
  }
}
