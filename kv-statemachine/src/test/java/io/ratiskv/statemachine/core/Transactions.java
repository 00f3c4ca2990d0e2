package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operation.Kind;
import io.ratiskv.protocol.v1.Transaction;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Builds transactions, and the operations that read, delete and increment. */
public final class Transactions {
  private Transactions() {}

  public static Operation delete(String key) {
    return of(Kind.DELETE, key).build();
  }

  public static Operation deleteRange(String from, String end) {
    return of(Kind.DELETE_RANGE, from).setEnd(ByteString.copyFromUtf8(end)).build();
  }

  public static Operation increment(String key, long delta) {
    return of(Kind.INCREMENT, key).setDelta(delta).build();
  }

  public static Operation putNext(String counter, String value) {
    return of(Kind.PUT_NEXT, counter).setValue(ByteString.copyFromUtf8(value)).build();
  }

  public static Operation get(String key) {
    return of(Kind.GET, key).build();
  }

  private static Operation.Builder of(Kind kind, String key) {
    return Operation.newBuilder().setKind(kind).setKey(ByteString.copyFromUtf8(key));
  }

  public static Operation transaction(
      List<Condition> when, List<Operation> then, List<Operation> otherwise) {
    return Operation.newBuilder()
        .setKind(Kind.TRANSACTION)
        .setTransaction(
            Transaction.newBuilder().addAllWhen(when).addAllThen(then).addAllOtherwise(otherwise))
        .build();
  }

  /** Returns a transaction without conditions, which applies the operations atomically. */
  public static Operation all(Operation... operations) {
    return transaction(List.of(), List.of(operations), List.of());
  }

  /** Returns a conditional write. */
  public static Operation when(Condition condition, Operation write) {
    return transaction(List.of(condition), List.of(write), List.of());
  }

  public static Condition versionIs(String key, long version) {
    return condition(Condition.Kind.VERSION_IS, key).setNumber(version).build();
  }

  public static Condition versionIsNot(String key, long version) {
    return condition(Condition.Kind.VERSION_IS_NOT, key).setNumber(version).build();
  }

  public static Condition valueIs(String key, String value) {
    return condition(Condition.Kind.VALUE_IS, key).setValue(ByteString.copyFromUtf8(value)).build();
  }

  public static Condition lengthIs(String key, long length) {
    return condition(Condition.Kind.LENGTH_IS, key).setNumber(length).build();
  }

  public static Condition unchanged(String from, String end, int count, long version) {
    return condition(Condition.Kind.RANGE_UNCHANGED, from)
        .setEnd(ByteString.copyFromUtf8(end))
        .setCount(count)
        .setNumber(version)
        .build();
  }

  static Condition atLeast(String key, long number) {
    return condition(Condition.Kind.AT_LEAST, key).setNumber(number).build();
  }

  static Condition atMost(String key, long number) {
    return condition(Condition.Kind.AT_MOST, key).setNumber(number).build();
  }

  private static Condition.Builder condition(Condition.Kind kind, String key) {
    return Condition.newBuilder().setKind(kind).setKey(ByteString.copyFromUtf8(key));
  }
}
