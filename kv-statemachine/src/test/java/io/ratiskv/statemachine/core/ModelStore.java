package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operation.Kind;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.protocol.v1.TransactionResult;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A minimal reference implementation of the operations on keys and values. It shares no code with
 * the implementation under test, copies all keys for each operation, and has no limit for range
 * deletions.
 */
final class ModelStore {
  private static final int MAX_VALUE = 1 << 20;
  private static final int MAX_READ = 1 << 16;
  private static final int RESERVE = 1 << 17;
  private static final Pattern NUMBER = Pattern.compile("0|-?[1-9][0-9]*");
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /**
   * A value with the version of the operation that wrote it.
   *
   * @param expiry the operation that set its TTL or lease; null if it never expires
   * @param deadline the expiry time, unless the key has a lease
   */
  record Versioned(ByteString value, long version, @Nullable Operation expiry, long deadline) {}

  /** A lease with the operation that opened or renewed it last. */
  private record Lease(String principal, Operation last, long deadline) {}

  private static final Versioned MISSING = new Versioned(ByteString.EMPTY, 0, null, 0);

  /** Thrown to reject an operation. */
  private static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final OperationRefusal refusal;

    Refused(Code code, long actual, long limit, ByteString found) {
      super(code.toString());
      refusal =
          OperationRefusal.newBuilder()
              .setCode(code)
              .setActual(actual)
              .setLimit(limit)
              .setFound(found)
              .build();
    }

    Refused(Code code, long actual, long limit) {
      this(code, actual, limit, ByteString.EMPTY);
    }
  }

  private TreeMap<ByteString, Versioned> values = new TreeMap<>(ORDER);
  private final Map<Long, Lease> leases = new HashMap<>();
  private long version;
  private long time;
  private long entryTerm;
  private long lost;
  private boolean lostUnknown;
  private String principal = "";

  /** The data limit; 0 for none. */
  long maxData;

  /** The changes of the current operation: the length of each new value, or 0 for a deletion. */
  private final List<Integer> changes = new ArrayList<>();

  /**
   * Starts an entry: advances the cluster time from the leader's clock reading, and deletes expired
   * keys and leases. Time that elapses around an entry with a reading from another term is not
   * counted.
   *
   * @return for each deleted key, the operation that set its TTL or last renewed its lease
   */
  List<Operation> advance(long term, long readingTerm, long reading) {
    if (term > entryTerm) {
      entryTerm = term;
      lost = 0;
      lostUnknown = false;
    }
    if (readingTerm == term) {
      if (lostUnknown) {
        lost = Math.max(0, reading - time);
        lostUnknown = false;
      }
      time = Math.max(time, reading - lost);
    } else if (readingTerm != 0) {
      lostUnknown = true;
    }
    List<Operation> causes = new ArrayList<>();
    values
        .values()
        .removeIf(each -> {
          if (each.expiry == null) {
            return false;
          }
          Lease lease = leases.get(each.expiry.getLease());
          boolean due = (lease == null ? each.deadline : lease.deadline) <= time;
          if (due) {
            causes.add(lease == null ? each.expiry : lease.last);
          }
          return due;
        });
    leases.values().removeIf(lease -> lease.deadline <= time);
    version += causes.isEmpty() ? 0 : 1;
    return causes;
  }

  /** Executes a client's batch, rejecting the operations at the denied positions. */
  BatchResult execute(List<Operation> operations, Collection<Integer> denied, String of) {
    principal = of;
    BatchResult.Builder result = BatchResult.newBuilder().setVersion(version + 1);
    for (int i = 0; i < operations.size(); i++) {
      version++;
      TreeMap<ByteString, Versioned> before = new TreeMap<>(values);
      try {
        if (denied.contains(i)) {
          throw new Refused(Code.DENIED, 0, 0);
        }
        changes.clear();
        BatchResult.Builder attempt = result.clone();
        attempt.addNumbers(execute(operations.get(i), attempt));
        if (maxData > 0 && !fits(before)) {
          throw new Refused(Code.DATA_TOO_LARGE, size(values, any -> true), maxData);
        }
        result = attempt;
      } catch (Refused e) {
        values = before;
        boolean tooLong =
            operations.get(i).getKind() == Kind.APPEND
                && e.refusal.getCode() == Code.VALUE_TOO_LARGE;
        result.addNumbers(tooLong ? get(operations.get(i).getKey()).value.size() : 0);
        result.addRefusals(e.refusal.toBuilder().setPosition(i));
      }
    }
    return result.build();
  }

  /** Returns whether the data limit allows the change from {@code before} to the current values. */
  private boolean fits(Map<ByteString, Versioned> before) {
    Predicate<Versioned> permanent = each -> each.expiry == null;
    Predicate<Versioned> leased = each -> each.expiry != null && each.expiry.getLease() != 0;
    Predicate<Predicate<Versioned>> grows = part -> size(values, part) > size(before, part);
    long total = size(values, any -> true);
    long unleased = size(values, leased.negate());
    if (total > maxData + RESERVE) {
      return !grows.test(any -> true);
    }
    boolean isLock =
        grows.test(leased)
            && !grows.test(permanent)
            && changes.size() <= 8
            && changes.stream().allMatch(length -> length <= 512);
    return (total <= maxData || !grows.test(any -> true) || isLock)
        && (unleased <= maxData || !grows.test(permanent))
        && (unleased <= maxData + RESERVE / 2 || !grows.test(leased.negate()));
  }

  private static long size(Map<ByteString, Versioned> of, Predicate<Versioned> part) {
    long size = 0;
    for (Map.Entry<ByteString, Versioned> each : of.entrySet()) {
      int key = each.getKey().size();
      Versioned value = each.getValue();
      if (part.test(value)) {
        size += 100 + key + value.value.size() + (value.expiry == null ? 0 : 110 + key);
      }
    }
    return size;
  }

  private long deleted(long keys) {
    changes.addAll(Collections.nCopies((int) keys, 0));
    return keys;
  }

  private long execute(Operation operation, BatchResult.Builder result) {
    if (operation.getKind() != Kind.TRANSACTION) {
      return write(operation);
    }
    Transaction transaction = operation.getTransaction();
    TransactionResult.Builder inner = TransactionResult.newBuilder();
    boolean holds = true;
    for (int i = 0; holds && i < transaction.getWhenCount(); i++) {
      holds = holds(transaction.getWhen(i));
      if (!holds) {
        inner.setFailed(i).setFailedVersion(get(transaction.getWhen(i).getKey()).version);
      }
    }
    long read = 0;
    for (Operation each : holds ? transaction.getThenList() : transaction.getOtherwiseList()) {
      if (each.getKind() == Kind.GET) {
        Versioned found = get(each.getKey());
        read += found.value.size();
        if (read > MAX_READ) {
          throw new Refused(Code.ANSWER_TOO_LARGE, read, MAX_READ);
        }
        inner.addNumbers(found.version);
        inner.addValues(
            ReadResult.newBuilder()
                .setFound(found.version > 0)
                .setValue(found.value)
                .setVersion(found.version));
      } else {
        inner.addNumbers(write(each));
      }
    }
    result.addTransactions(inner.setPosition(result.getNumbersCount()));
    return holds ? 1 : 0;
  }

  private boolean holds(Condition condition) {
    Versioned found = get(condition.getKey());
    return switch (condition.getKind()) {
      case VERSION_IS -> found.version == condition.getNumber();
      case VERSION_IS_NOT -> found.version != condition.getNumber();
      case VALUE_IS -> found.version > 0 && found.value.equals(condition.getValue());
      case LENGTH_IS -> found.value.size() == condition.getNumber();
      case AT_LEAST -> isNumber(found) && number(found).compareTo(bound(condition)) >= 0;
      case AT_MOST -> isNumber(found) && number(found).compareTo(bound(condition)) <= 0;
      default -> throw new AssertionError("no condition: " + condition);
    };
  }

  private static BigInteger bound(Condition condition) {
    return BigInteger.valueOf(condition.getNumber());
  }

  private static boolean isNumber(Versioned value) {
    String text = text(value);
    return text.length() <= 20 && NUMBER.matcher(text).matches() && fits(new BigInteger(text));
  }

  private static BigInteger number(Versioned value) {
    return new BigInteger(text(value));
  }

  private static String text(Versioned value) {
    return value.version == 0 ? "0" : value.value.toStringUtf8();
  }

  private long write(Operation write) {
    ByteString key = write.getKey();
    return switch (write.getKind()) {
      case PUT -> put(key, write.getValue(), MISSING);
      case PUT_KEEPING_EXPIRY -> put(key, write.getValue(), get(key));
      case APPEND -> put(key, get(key).value.concat(write.getValue()), get(key));
      case DELETE -> deleted(values.remove(key) == null ? 0 : 1);
      case DELETE_RANGE -> deleted(deleteRange(key, write.getEnd()));
      case INCREMENT -> increment(key, BigInteger.valueOf(write.getDelta()));
      case PUT_NEXT -> putNext(key, write.getValue());
      case EXPIRE -> expire(write, get(key));
      case OPEN_LEASE -> hold(write, leases.containsKey(write.getLease()));
      case RENEW_LEASE -> hold(write, true);
      case CLOSE_LEASE -> leases.containsKey(write.getLease()) ? close(write.getLease()) : 0;
      default -> throw new AssertionError("no write: " + write);
    };
  }

  private long expire(Operation expire, Versioned old) {
    if (expire.getLease() != 0) {
      checkOwn(expire.getLease());
    }
    if (old.version == 0) {
      return 0;
    }
    boolean stays = expire.getLease() == 0 && expire.getMillis() == 0;
    long deadline = time + expire.getMillis();
    changes.add(old.value.size());
    values.put(
        expire.getKey(), new Versioned(old.value, old.version, stays ? null : expire, deadline));
    return 1;
  }

  private void checkOwn(long lease) {
    if (!leases.containsKey(lease) || !leases.get(lease).principal.equals(principal)) {
      throw new Refused(Code.LEASE_ENDED, 0, 0);
    }
  }

  private long hold(Operation operation, boolean mustBeOwn) {
    if (mustBeOwn) {
      checkOwn(operation.getLease());
    }
    leases.put(operation.getLease(), new Lease(principal, operation, time + operation.getMillis()));
    return 0;
  }

  private long close(long lease) {
    checkOwn(lease);
    long before = values.size();
    values.values().removeIf(each -> each.expiry != null && each.expiry.getLease() == lease);
    leases.remove(lease);
    return before - values.size();
  }

  /** Puts a value, keeping the TTL or lease of the old value. */
  private long put(ByteString key, ByteString value, Versioned old) {
    if (value.size() > MAX_VALUE) {
      throw new Refused(Code.VALUE_TOO_LARGE, value.size(), MAX_VALUE);
    }
    changes.add(value.size());
    values.put(key, new Versioned(value, version, old.expiry, old.deadline));
    return value.size();
  }

  private long deleteRange(ByteString from, ByteString end) {
    long before = values.size();
    values
        .keySet()
        .removeIf(
            key -> ORDER.compare(key, from) >= 0 && (end.isEmpty() || ORDER.compare(key, end) < 0));
    return before - values.size();
  }

  private long putNext(ByteString counter, ByteString value) {
    Versioned old = get(counter);
    boolean isBehind = isNumber(old) && number(old).longValue() < version;
    BigInteger delta =
        isBehind ? BigInteger.valueOf(version).subtract(number(old)) : BigInteger.ONE;
    long position = increment(counter, delta);
    String digits = String.format(Locale.ROOT, "%019d", position);
    put(counter.concat(ByteString.copyFromUtf8(digits)), value, MISSING);
    return position;
  }

  private long increment(ByteString key, BigInteger delta) {
    Versioned old = get(key);
    if (!isNumber(old)) {
      ByteString found = old.value.substring(0, Math.min(32, old.value.size()));
      throw new Refused(Code.NOT_A_NUMBER, old.value.size(), 20, found);
    }
    BigInteger number = number(old);
    BigInteger sum = number.add(delta);
    if (!fits(sum)) {
      throw new Refused(Code.NUMBER_OVERFLOW, number.longValue(), delta.longValue());
    }
    put(key, ByteString.copyFromUtf8(sum.toString()), old);
    return sum.longValue();
  }

  private static boolean fits(BigInteger number) {
    return number.bitLength() < Long.SIZE;
  }

  /** Returns the value of a key; empty, with version 0, if there is no such key. */
  Versioned get(ByteString key) {
    return values.getOrDefault(key, MISSING);
  }

  int leases() {
    return leases.size();
  }

  long expiringKeys() {
    return values.values().stream().filter(each -> each.expiry != null).count();
  }

  /** Returns all keys with their values, in order. */
  Map<ByteString, Versioned> values() {
    return values;
  }

  /** Returns the part of a result that the session retains after the client has acknowledged it. */
  static BatchResult shortened(BatchResult result) {
    BatchResult.Builder left = BatchResult.newBuilder().setShortened(true);
    for (int i = 0; i < result.getNumbersCount(); i++) {
      if (!hadEffect(result, i)) {
        left.addWithoutEffect(i);
      }
    }
    return left.build();
  }

  private static boolean hadEffect(BatchResult result, int position) {
    for (OperationRefusal refusal : result.getRefusalsList()) {
      if (refusal.getPosition() == position) {
        return false;
      }
    }
    for (TransactionResult transaction : result.getTransactionsList()) {
      if (transaction.getPosition() == position && transaction.getNumbersCount() == 0) {
        return result.getNumbers(position) == 1;
      }
    }
    return true;
  }
}
