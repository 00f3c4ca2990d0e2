package io.ratiskv.cli.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.service.monitor.Answer;
import io.ratiskv.service.monitor.HttpCall;
import io.ratiskv.service.security.Action;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.com.google.common.hash.Hashing;

/**
 * A write, which becomes a transaction. One with an Idempotency-Key leaves a record in the store,
 * in the same transaction. So any server recognizes it when it comes again.
 */
final class HttpWrite {
  /** The keys of the records begin with it. */
  private static final String RECORDS = "~idempotency/";

  private static final String CREATED = "/created";
  private static final int MAX_ATTEMPTS = 16;
  private static final Expiry KEPT = Expiry.after(Duration.ofMinutes(10));
  private static final int MAX_SECONDS = 100_000_000;

  private static final Pattern VERSION = Pattern.compile("\"([1-9]\\d{0,17})\"");

  /** No key ever has it. */
  private static final long NO_VERSION = Long.MAX_VALUE;

  private final KvClient kv;
  private final DataRequest request;
  private final HttpCall call;
  private final byte[] key;
  private final boolean isConditional;

  /** What the answer says. */
  private String done = "";

  HttpWrite(KvClient kv, DataRequest request) {
    this.kv = kv;
    this.request = request;
    this.call = request.call;
    this.key = request.key;
    this.isConditional =
        call.header("If-Match") != null
            || call.header("If-None-Match") != null
            || request.has("at-least")
            || request.has("at-most");
  }

  /**
   * Executes it, unless that was done before.
   *
   * @throws HttpError if the request is wrong, a condition doesn't hold, or the Idempotency-Key is
   *     another request's
   */
  Answer execute() {
    Transaction write = prepare();
    checkWhole();
    request.require(Action.WRITE, key);
    if (isConditional || request.has("increment")) {
      request.require(Action.READ, key);
    }
    String id = call.header("Idempotency-Key");
    boolean isPut = call.method().equals("PUT");
    // The status says whether the key was created. The result of an append cannot tell, and that of
    // a put comes too late for the record. These writes predict it, and retry if they were wrong.
    boolean predicts = request.has("append") || (isPut && id != null);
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
      // Without a condition, the caller may have no permission to read.
      long version = isConditional ? kv.get(key).version() : 0;
      if (!predicts || (isConditional && creates == (version == 0))) {
        throw conditionFailed(version);
      }
      creates = !creates;
      write = prepare();
    }
    throw new HttpError(
        503, "not applied: other clients keep creating and deleting this key; retry");
  }

  /** The second key marks a creation. It is separate because older servers compare the first. */
  private void addRecord(Transaction write, String record, boolean creates) {
    write.when(record, If.absent()).put(record, content(), KEPT);
    if (creates) {
      write.put(record + CREATED, "", KEPT);
    }
    write.otherwise().get(record).get(record + CREATED);
  }

  /** Returns the response that the request got the first time. */
  private Answer repeat(GetResult record, boolean hasCreated) {
    if (!Arrays.equals(record.value(), content())) {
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
        // Says whether the key exists, and otherwise does what the put does anyway.
        write.expire(key, Expiry.never());

        if (request.has("ttl")) {
          Duration life = Duration.ofSeconds(request.number("ttl", 1, MAX_SECONDS));
          write.put(key, request.body, Expiry.after(life));
        } else {
          write.put(key, request.body);
        }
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

  private long signed(String parameter) {
    return request.number(parameter, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /** The body has to be what a reader gets: values have no headers of their own. */
  private void checkWhole() {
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

  /** A condition names one version: here the one of these that the key can still have. */
  private long oneOf(List<String> etags) {
    if (etags.size() == 1) {
      return version(etags.get(0));
    }
    String present = DataApi.etag(kv.get(key).version());
    return etags.contains(present) ? version(present) : NO_VERSION;
  }

  /** The version that an ETag of ours names. */
  private static long version(String etag) {
    Matcher ours = VERSION.matcher(etag);
    return ours.matches() ? Long.parseLong(ours.group(1)) : NO_VERSION;
  }

  private String record(String id) {
    return RECORDS + Hashing.sha256().hashString(call.caller() + "\n" + id, UTF_8);
  }

  /** Equal for the same request, if it comes again. */
  private byte[] content() {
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
