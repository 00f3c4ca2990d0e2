package io.ratiskv.client;

import io.ratiskv.internal.ClientLog;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Checks one attempt against the rule for plain calls, which {@link Tx} states. Used only by the
 * function's thread.
 */
final class PlainCallRule {
  private static final ClientLog LOG = ClientLog.of(Tx.class);

  /** A plain read that is outdated this often will probably be outdated in every attempt. */
  static final int MAX_OUTDATED_ATTEMPTS = 100;

  private static final int MAX_WARNINGS_PER_CLASS = 1_000;
  private static final List<String> LIBRARIES =
      List.of(Tx.class.getPackageName() + ".", "java.", "jdk.");

  /**
   * The {@linkplain #callPath call paths} that were logged. They live in the function's class and
   * consist of JDK types, so they keep no class loader alive.
   */
  private static final ClassValue<Set<Integer>> WARNED =
      new ClassValue<>() {
        @Override
        protected Set<Integer> computeValue(Class<?> function) {
          return ConcurrentHashMap.newKeySet();
        }
      };

  private final ReadSet reads;
  private final Class<?> function;
  private final boolean isStrict;

  /** The keys that the transaction has overwritten or deleted, except in {@link #outside}. */
  private final Set<ByteString> overwritten = new HashSet<>();

  /** Null until the first plain read. */
  private @Nullable PlainReads plainReads;

  /** An overwritten key that a plain call has read at another version; null if there is none. */
  private @Nullable ByteString outdated;

  /** How many attempts of this transaction have failed because of an outdated plain read. */
  private int outdatedAttempts;

  private boolean isOutside;
  private boolean hasViolation;

  PlainCallRule(
      ReadSet reads, Class<?> function, boolean isStrict, @Nullable PlainCallRule previous) {
    this.outdatedAttempts = previous == null ? 0 : previous.outdatedAttempts;
    this.reads = reads;
    this.function = function;
    this.isStrict = isStrict;
  }

  /** Runs calls without checking or recording them. */
  <R extends @Nullable Object> R outside(Supplier<? extends R> calls) {
    boolean wasOutside = isOutside;
    isOutside = true;
    try {
      return calls.get();
    } finally {
      isOutside = wasOutside;
    }
  }

  /** Returns where to record the keys of a plain read that starts now. */
  PlainReads plainReads() {
    if (isOutside) {
      return PlainReads.UNCHECKED;
    }
    if (plainReads == null) {
      plainReads = new PlainReads();
    }
    return plainReads;
  }

  /** Checks a plain write before it is sent, regardless of its conditions. */
  void checkPlainWrite(Tx tx, Operation operation) {
    if (plainReads != null) {
      plainReads.forgetVersions(operation);
    }
    if (!isOutside) {
      checkPart(tx, operation);
    }
  }

  private void checkPart(Tx tx, Operation operation) {
    ByteString key = operation.getKey();
    switch (operation.getKind()) {
      case TRANSACTION -> {
        Transaction parts = operation.getTransaction();
        parts.getThenList().forEach(part -> checkPart(tx, part));
        parts.getOtherwiseList().forEach(part -> checkPart(tx, part));
      }
      case PUT, PUT_KEEPING_EXPIRY, APPEND, INCREMENT, DELETE -> {
        // After a selector, only the key's prefix is known.
        if (operation.getSuffix().isEmpty() ? isRead(key) : reads.scanOf(key) != null) {
          reportPlainWrite(tx, key);
        }
      }
      case DELETE_RANGE ->
          reads
              .existingIn(new KeyRange(key, operation.getEnd()))
              .findFirst()
              .ifPresent(found -> reportPlainWrite(tx, found));
      case GET -> plainReads().addKeys(List.of(key));
      // The other operations change nothing that a transaction can read, or name no key.
      default -> {}
    }
  }

  /** Checks a write of the transaction before it is buffered. */
  void checkOwnWrite(Tx tx, Operation operation) {
    boolean overwrites =
        switch (operation.getKind()) {
          case PUT, PUT_KEEPING_EXPIRY, DELETE -> true;
          default -> false;
        };
    if (overwrites && !isOutside) {
      overwritten.add(operation.getKey());
      checkOverwrite(tx, operation.getKey());
    }
  }

  /**
   * Checks the plain reads that came after a buffered write, once the function has returned.
   *
   * @throws TxConflict in strict mode, if a write may rest on an outdated plain read
   * @throws IllegalStateException instead, if that has happened in too many attempts
   */
  void checkCommit(Tx tx) {
    overwritten.forEach(key -> checkOverwrite(tx, key));
    if (isStrict && outdated != null) {
      if (++outdatedAttempts == MAX_OUTDATED_ATTEMPTS) {
        String clause =
            "which a plain call has read at another version in " + outdatedAttempts + " attempts";
        report(tx, describeOverwrite(outdated, clause));
      }
      throw tx.fail(
          new TxConflict(TxConflict.describe(outdated) + ", which a plain call has read"));
    }
  }

  private void checkOverwrite(Tx tx, ByteString key) {
    if (plainReads == null || !plainReads.contains(key)) {
      return;
    }
    if (!isRead(key)) {
      report(tx, describeOverwrite(key, "which only a plain call has read"));
    } else if (plainReads.disagreesWith(key, reads.versionOf(key))) {
      // The plain read may be a harmless check, which must not fail because of another writer.
      outdated = key;
      warn(describeOverwrite(key, "which a plain call has read at another version"));
    }
  }

  private static String describeOverwrite(ByteString key, String clause) {
    return "the transaction overwrites or deletes %s, %s, so a concurrent update can be lost"
        .formatted(TxConflict.describe(key), clause);
  }

  private boolean isRead(ByteString key) {
    return reads.keys().contains(key) || reads.scanOf(key) != null;
  }

  private void reportPlainWrite(Tx tx, ByteString key) {
    report(
        tx,
        "a plain call writes "
            + TxConflict.describe(key)
            + ", which the transaction has read, so the function can conflict with itself");
  }

  private void report(Tx tx, String violation) {
    if (isStrict) {
      throw tx.fail(new IllegalStateException(message(violation)));
    }
    warn(violation);
  }

  private static String message(String violation) {
    return "transact: "
        + violation
        + ". Use tx or tx.map(map) instead of the plain call, or wrap it in tx.outside(...) if"
        + " it is intended";
  }

  private void warn(String violation) {
    if (hasViolation) {
      return;
    }
    hasViolation = true;
    Set<Integer> warned = WARNED.get(function);
    if (warned.size() < MAX_WARNINGS_PER_CLASS && warned.add(callPath())) {
      LOG.warn(
          "{}. This is logged once for each function",
          message(violation),
          new IllegalStateException("a plain call in the function of transact"));
    }
  }

  /**
   * Returns a hash of the application's methods that are running inside the attempt. The function's
   * class is not enough, because an application may pass all its functions through one wrapper.
   */
  private static int callPath() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .map(frame -> frame.getClassName() + "." + frame.getMethodName())
                    .takeWhile(method -> !method.equals(TxRunner.class.getName() + ".transact"))
                    .filter(method -> LIBRARIES.stream().noneMatch(method::startsWith))
                    .distinct()
                    .toList()
                    .hashCode());
  }
}
