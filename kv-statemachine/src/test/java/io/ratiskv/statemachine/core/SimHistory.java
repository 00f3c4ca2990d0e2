package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Transactions.lengthIs;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static io.ratiskv.statemachine.core.Transactions.when;

import io.ratiskv.protocol.v1.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * All writes of the clients, and the replies to them.
 *
 * <p>Keys that start with {@link #APPENDED} get only appends, so each token stays where it was
 * written. {@link #COUNTER} is only incremented. Keys that start with {@link #EXPIRING} expire. The
 * others get writes of all kinds.
 */
final class SimHistory {
  static final String APPENDED = "appended-";
  static final String COUNTER = "counter";
  static final String EXPIRING = "fleeting-";

  /** The placeholder key of operations that write no value. */
  static final String NONE = "none";

  static final char END_OF_TOKEN = ';';

  private static final String[] KEYS = {
    APPENDED + "0",
    APPENDED + "0",
    APPENDED + "1",
    APPENDED + "2",
    "mixed-0",
    "mixed-1",
    EXPIRING + "0",
    EXPIRING + "1",
    COUNTER
  };
  private static final int LEASES = 2;
  private static final int LONGEST_MILLIS = 2_000;
  private static final int LONG_TOKEN = 60;

  private final SimRun run;
  private final List<SimWrite> writes = new ArrayList<>();

  /** The minimum length of each value, according to the replies so far. */
  private final Map<String, Integer> known = new HashMap<>();

  /** The newest version of each key, according to the replies so far. */
  private final Map<String, Long> versions = new HashMap<>();

  private int nonces;

  SimHistory(SimRun run) {
    this.run = run;
  }

  /** Creates a write with a new token. */
  SimWrite make(int client, int session) {
    String key = KEYS[run.below(KEYS.length)];
    String token = newToken();
    int floor = known.getOrDefault(key, 0);
    if (key.equals(COUNTER)) {
      // Without the token, two processes on one session could send the same bytes.
      Operation increment =
          Transactions.increment(key, 1).toBuilder()
              .setValue(ByteString.copyFromUtf8(token))
              .build();
      return add(client, session, increment, key, token, 0);
    }
    if (key.startsWith(EXPIRING)) {
      return expiring(client, session, key, token);
    }
    if (!key.startsWith(APPENDED)) {
      return add(client, session, mixed(key, token), key, token, 0);
    }
    Operation append = Entries.append(key, token);
    Operation write = run.oneIn(3) ? when(lengthIs(key, floor), append) : append;
    return add(client, session, write, key, token, floor);
  }

  /** Creates a write that also reads the value, which must be alone in its batch. */
  SimWrite makeReading(int client, int session) {
    String key = APPENDED + run.below(2);
    String token = newToken();
    int floor = known.getOrDefault(key, 0);
    Operation read = Transactions.get(key);
    Operation write =
        Transactions.transaction(
            List.of(lengthIs(key, floor)),
            List.of(Entries.append(key, token), read),
            List.of(read));
    return add(client, session, write, key, token, floor);
  }

  private String newToken() {
    String filler = run.oneIn(4) ? "_".repeat(run.below(LONG_TOKEN)) : "";
    return "t" + writes.size() + filler + END_OF_TOKEN;
  }

  private SimWrite expiring(int client, int session, String key, String token) {
    long millis = 1L + run.below(LONGEST_MILLIS);
    long lease = 1L + run.below(LEASES);
    Operation operation =
        switch (run.below(10)) {
          case 0, 1 -> Leases.expire(key, millis);
          case 2 -> Leases.open(lease, millis);
          case 3 -> Leases.renew(lease, millis);
          case 4 -> Leases.close(lease);
          case 5, 6 -> Leases.attach(key, lease);
          default -> Entries.put(key, token);
        };
    // Without the token, two processes on one session could send the same bytes.
    Operation unique = made(operation).setValue(ByteString.copyFromUtf8(token)).build();
    if (operation.getKind() != Operation.Kind.PUT) {
      return add(client, session, unique, NONE, token, 0);
    }
    Operation expire = made(Leases.expire(key, millis)).build();
    Operation put = run.oneIn(3) ? unique : Transactions.all(unique, expire);
    return add(client, session, put, key, token, 0);
  }

  /** Records the current time in an operation, in a field that its kind does not use. */
  private Operation.Builder made(Operation operation) {
    return operation.toBuilder().setDelta(run.millis());
  }

  /** Returns the simulated time at which an operation on an expiring key or a lease was created. */
  static long madeMillis(Operation operation) {
    return operation.getDelta();
  }

  private Operation mixed(String key, String token) {
    return switch (run.below(10)) {
      case 0 -> Transactions.delete(key);
      case 1 -> Transactions.deleteRange(key, key + "~");
      case 2, 3 -> when(versionIs(key, versions.getOrDefault(key, 0L)), Entries.put(key, token));
      case 4, 5 -> Entries.put(key, token);
      default -> Entries.append(key, token);
    };
  }

  private SimWrite add(
      int client, int session, Operation operation, String key, String token, int floor) {
    SimWrite write = new SimWrite(writes.size(), client, session, operation, key, token, floor);
    writes.add(write);
    return write;
  }

  void acked(SimWrite write, long version, int length) {
    write.acked(version, length);
    known.merge(write.key, length, Math::max);
    versions.merge(write.key, version, Math::max);
  }

  String newNonce() {
    return "n" + nonces++;
  }

  List<SimWrite> writes() {
    return writes;
  }
}
