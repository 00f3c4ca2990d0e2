package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.operations;
import static io.ratiskv.statemachine.core.Entries.put;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Generates encoded batches of plain puts, and batches that are nearly that. */
final class RandomPuts {
  private final RandomGenerator random;

  RandomPuts(RandomGenerator random) {
    this.random = random;
  }

  ByteString batch() {
    return switch (random.nextInt(12)) {
      case 0 -> operations(atALimit());
      case 1 -> operations(among(puts(), unusualPut()));
      case 2 -> operations(among(puts(), otherWrite()));
      case 3 -> damaged(operations(puts()));
      case 4 -> operations(puts()).concat(paddedPut());
      case 5 -> operations(Leases.open(1, 500), otherWrite(), otherWrite(), otherWrite());
      default -> operations(puts());
    };
  }

  private List<Operation> puts() {
    return puts(1 + random.nextInt(random.nextInt(4) == 0 ? 80 : 4));
  }

  private List<Operation> puts(int count) {
    return Stream.generate(() -> putOf(valueBytes())).limit(count).toList();
  }

  /** Some values are split into chunks, and exceed the margin that the data limit leaves a key. */
  private int valueBytes() {
    return 1 + random.nextInt(random.nextInt(30) == 0 ? 70_000 : 300);
  }

  private Operation putOf(int valueBytes) {
    return put(key(), "").toBuilder().setValue(bytes(valueBytes)).build();
  }

  /** Few keys, which are prefixes of each other. */
  private String key() {
    return Integer.toString(random.nextInt(40), 3);
  }

  private ByteString bytes(int length) {
    return ByteString.copyFrom(Seeds.bytes(random, length));
  }

  /** Returns puts that reach a limit exactly, or exceed it by one. */
  private List<Operation> atALimit() {
    int excess = random.nextInt(2);
    return switch (random.nextInt(8)) {
      case 0 -> List.of(putOf(Limits.MAX_VALUE_BYTES + excess));
      case 1 -> filling(Limits.MAX_BATCH_BYTES + excess);
      case 2, 3 ->
          Stream.generate(() -> putOf(1)).limit(Limits.MAX_BATCH_OPERATIONS + excess).toList();
      default -> among(puts(), put("k".repeat(Limits.MAX_KEY_BYTES + excess), "v"));
    };
  }

  private List<Operation> filling(int batchBytes) {
    Operation first = putOf(batchBytes / 2);
    Operation second = first.toBuilder().setValue(bytes(batchBytes / 2)).build();
    int surplus = operations(first, second).size() - batchBytes;
    return List.of(first, second.toBuilder().setValue(bytes(batchBytes / 2 - surplus)).build());
  }

  private Operation unusualPut() {
    Operation.Builder put = putOf(valueBytes()).toBuilder();
    return (switch (random.nextInt(6)) {
          case 0 -> put.clearKey();
          case 1 -> put.clearValue();
          case 2 -> put.setMillis(100);
          case 3 -> put.setSuffix(bytes(1));
          case 4 -> put.setEnd(bytes(Limits.MAX_KEY_BYTES + 1));
          default -> put.setKindValue(random.nextInt(-1, 20));
        })
        .build();
  }

  /** Gives the keys the kinds of values that a later put replaces. */
  private Operation otherWrite() {
    return switch (random.nextInt(5)) {
      case 0 -> Transactions.delete(key());
      case 1 -> append(key(), "a".repeat(random.nextInt(2_000)));
      case 2 -> Leases.expire(key(), 1 + random.nextInt(200));
      case 3 -> Leases.attach(key(), 1);
      default -> Transactions.all(Transactions.deleteRange(key(), key()), putOf(5));
    };
  }

  private List<Operation> among(List<Operation> puts, Operation other) {
    List<Operation> all = new ArrayList<>(puts);
    all.add(random.nextInt(all.size() + 1), other);
    return all;
  }

  /** Encodes a put whose varints may be longer than they need to be, which protobuf allows. */
  private ByteString paddedPut() {
    ByteString fields =
        varint(Operation.KIND_FIELD_NUMBER << 3)
            .concat(varint(Operation.Kind.PUT_VALUE))
            .concat(field(Operation.KEY_FIELD_NUMBER, ByteString.copyFromUtf8(key())))
            .concat(field(Operation.VALUE_FIELD_NUMBER, bytes(random.nextInt(20))));
    return field(1, fields);
  }

  private ByteString field(int number, ByteString content) {
    return varint(number << 3 | 2).concat(varint(content.size())).concat(content);
  }

  /** Encodes a number below 128 in up to eleven bytes, which is one more than is valid. */
  private ByteString varint(int number) {
    byte[] bytes = new byte[random.nextInt(3) == 0 ? 1 + random.nextInt(11) : 1];
    bytes[0] = (byte) number;
    for (int i = 0; i < bytes.length - 1; i++) {
      bytes[i] |= (byte) 0x80;
    }
    return ByteString.copyFrom(bytes);
  }

  private ByteString damaged(ByteString batch) {
    // The tags and lengths of the first put are within its first bytes.
    int at = random.nextInt(random.nextBoolean() ? Math.min(16, batch.size()) : batch.size());
    return switch (random.nextInt(4)) {
      case 0 -> batch.substring(0, at);
      case 1 -> batch.concat(bytes(1 + random.nextInt(3)));
      case 2 -> batch.substring(0, at).concat(batch.substring(at + 1));
      default -> batch.substring(0, at).concat(bytes(1)).concat(batch.substring(at + 1));
    };
  }
}
