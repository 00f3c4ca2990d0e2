package io.ratiskv.statemachine.core.decode;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.barrier;
import static io.ratiskv.statemachine.core.Entries.batch;
import static io.ratiskv.statemachine.core.Entries.close;
import static io.ratiskv.statemachine.core.Entries.entry;
import static io.ratiskv.statemachine.core.Entries.open;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Entries.refused;
import static io.ratiskv.statemachine.core.Entries.varint;
import static io.ratiskv.statemachine.core.snapshot.Sections.concat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.statemachine.core.Allocation;
import io.ratiskv.statemachine.core.Entries;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.Reply;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class EntryDecoderTest {
  /** An entry with commands of several kinds. */
  static final byte[] ALL_KINDS =
      LogEntry.newBuilder()
          .setFeatureLevel(1)
          .addCommands(open(ALICE, "nonce"))
          .addCommands(batch(ALICE, 1, 1, 1, put("key", "value"), append("k", "")))
          .addCommands(batch("", 300, 70_000, 69_999, append("k", "tail")))
          .addCommands(close("prïncipal", 1))
          .build()
          .toByteArray();

  @Test
  void anEntryIsDecodedAsItWasEncoded() throws Exception {
    EntryDecoder.Decoded decoded = EntryDecoder.decode(ALL_KINDS, 1);
    assertThat(decoded.entry()).isEqualTo(LogEntry.parseFrom(ALL_KINDS));
    assertThat(decoded.requests())
        .extracting(EntryDecoder.Request::command)
        .isEqualTo(decoded.entry().getCommandsList());
    assertThat(decoded.requests())
        .extracting(EntryDecoder.Request::operations)
        .containsExactly(
            List.of(),
            List.of(put("key", "value"), append("k", "")),
            List.of(append("k", "tail")),
            List.of());
  }

  @Test
  void theFingerprintOfABatchDependsOnlyOnItsOperations() {
    long fingerprint = fingerprint(batch(ALICE, 1, 1, 1, put("k", "v")));
    assertThat(fingerprint(batch("", 8, 9, 2, put("k", "v")))).isEqualTo(fingerprint);
    assertThat(fingerprint(batch(ALICE, 1, 1, 1, put("k", "w")))).isNotEqualTo(fingerprint);
    assertThat(fingerprint(batch(ALICE, 1, 1, 1, put("l", "v")))).isNotEqualTo(fingerprint);
    assertThat(fingerprint(batch(ALICE, 1, 1, 1, append("k", "v")))).isNotEqualTo(fingerprint);
    assertThat(fingerprint(batch(ALICE, 1, 1, 1, put("k", "v"), put("k", "v"))))
        .isNotEqualTo(fingerprint);
    // Fingerprints are in snapshots and determine replies, so they must be the same in all
    // versions.
    assertThat(String.format("%016x", fingerprint)).isEqualTo("2c7f24691477736a");
  }

  private static long fingerprint(io.ratiskv.protocol.v1.Command command) {
    return Fingerprint.of(command.getBatch().getOperations().asReadOnlyByteBuffer());
  }

  // Feature levels

  @Test
  void anEntryOfAnUnknownFeatureLevelStopsTheReplica() {
    for (int level : new int[] {FeatureLevel.NEWEST + 1, Integer.MAX_VALUE, -1}) {
      byte[] newer = LogEntry.newBuilder().setFeatureLevel(level).build().toByteArray();
      assertThatThrownBy(() -> Replica.empty().apply(newer))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("requires feature level " + Integer.toUnsignedString(level));
    }
  }

  @Test
  void anEntryOfAnUnknownFeatureLevelIsRecognizedWhateverItContains() {
    byte[] newer =
        LogEntry.newBuilder()
            .setFeatureLevel(FeatureLevel.NEWEST + 1)
            .addCommands(io.ratiskv.protocol.v1.Command.getDefaultInstance())
            .build()
            .toByteArray();
    assertThatThrownBy(() -> Replica.empty().apply(newer))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void anEntryWithoutAFeatureLevelIsRejected() {
    assertMalformed(new byte[0]);
    assertMalformed(LogEntry.newBuilder().addCommands(open(ALICE, "n")).build().toByteArray());
    assertMalformed(LogEntry.newBuilder().setFeatureLevel(0).build().toByteArray());
  }

  // Malformed commands

  @Test
  void aCommandOfUnknownKindIsRejected() {
    assertMalformed(entry(io.ratiskv.protocol.v1.Command.getDefaultInstance()));
    assertMalformed(entry(io.ratiskv.protocol.v1.Command.newBuilder().setPrincipal(ALICE).build()));
    assertMalformed(commands(field(5, "reserved")));
  }

  @Test
  void aPrincipalThatIsNotUtf8IsRejected() {
    byte[] open = field(2, OpenSession.newBuilder().setNonce(Entries.nonce("n")).build());
    assertMalformed(commands(concat(field(1, ByteString.copyFrom(new byte[] {'a', -1})), open)));
    // An unpaired surrogate, in Java's modified UTF-8.
    assertMalformed(
        commands(concat(field(1, ByteString.copyFrom(new byte[] {-19, -96, -128})), open)));
  }

  @Test
  void aMalformedEntryChangesNothing() {
    Replica replica = Replica.empty();
    replica.apply(open(ALICE, "n"));
    io.ratiskv.protocol.v1.Command good = batch(ALICE, 1, 1, 1, put("k", "v"));
    assertThat(replica.apply(good, batch(ALICE, 1, 0, 0, put("k", "v"))))
        .containsExactly(refused(Code.MALFORMED, 0, 0));
    assertThat(replica.value("k")).isEqualTo("absent");
    assertThat(replica.state().lastSequence(1)).isZero();
    assertThat(replica.apply(good)).hasSize(1);
    assertThat(replica.value("k")).isEqualTo("v");
  }

  @Test
  void unknownFieldsOfAnEntryAreSkipped() {
    byte[] unknown = concat(field(900, "x"), field(901, "y"));
    assertThat(Replica.empty().apply(concat(unknown, entry(open(ALICE, "n")), unknown)))
        .containsExactly(new Reply.Opened(1));
  }

  // Limits

  @Test
  void aPrincipalMayBe256BytesLong() {
    assertThat(Replica.empty().apply(open("p".repeat(256), "n")))
        .containsExactly(new Reply.Opened(1));
    assertThat(Replica.empty().apply(open("é".repeat(128), "n")))
        .containsExactly(new Reply.Opened(1));
    assertMalformed(entry(open("p".repeat(257), "n")));
    assertMalformed(entry(open("é".repeat(128) + "p", "n")));
    assertMalformed(entry(open("p".repeat(25_600), "n")));
    assertMalformed(entry(batch("p".repeat(257), 1, 1, 1, put("k", "v"))));
    assertMalformed(entry(close("p".repeat(257), 1)));
  }

  @Test
  void aNonceIs16BytesLong() {
    for (int length : new int[] {0, 1, 15, 17, 1_600}) {
      byte[] open = field(2, OpenSession.newBuilder().setNonce(Entries.zeros(length)).build());
      assertMalformed(commands(open));
    }
    byte[] open = field(2, OpenSession.newBuilder().setNonce(Entries.zeros(16)).build());
    assertThat(Replica.empty().apply(commands(open))).containsExactly(new Reply.Opened(1));
  }

  @Test
  void aBatchWithoutOperationsIsRejected() {
    assertMalformed(entry(batch(ALICE, 1, 1, 1)));
    assertMalformed(entry(batch(ALICE, 1, 1, 1, ByteString.EMPTY)));
  }

  @Test
  void theErrorOfAMalformedEntryNamesTheSizeAndTheLimit() {
    Replica replica = Replica.empty();
    assertThat(replica.apply(batch(ALICE, 1, 1, 1, put("", "v"))))
        .containsExactly(refused(Code.KEY_EMPTY, 0, 1));
    assertThat(replica.apply(batch(ALICE, 1, 1, 1, put("k".repeat(4097), "v"))))
        .containsExactly(refused(Code.KEY_TOO_LARGE, 4097, Limits.MAX_KEY_BYTES));
    assertThat(replica.apply(batch(ALICE, 1, 1, 1, append("k", "v".repeat((1 << 20) + 1)))))
        .containsExactly(refused(Code.VALUE_TOO_LARGE, (1 << 20) + 1, Limits.MAX_VALUE_BYTES));
  }

  @Test
  void anEntryOverTheLimitIsRejected() {
    byte[] over = new byte[Limits.MAX_ENTRY_BYTES + 1];
    assertThat(Replica.empty().apply(over))
        .containsExactly(refused(Code.MALFORMED, over.length, Limits.MAX_ENTRY_BYTES));
  }

  @Test
  void deeplyNestedGroupsAreRejected() {
    byte[] groups = new byte[Limits.MAX_ENTRY_BYTES - 100];
    Arrays.fill(groups, (byte) (10 << 3 | 3));
    assertMalformed(concat(barrier(), groups));
    assertMalformed(commands(groups));
    assertMalformed(commands(field(2, ByteString.copyFrom(groups))));
    assertMalformed(commands(field(3, ByteString.copyFrom(groups))));
    assertMalformed(commands(field(4, ByteString.copyFrom(groups))));
    assertMalformed(
        entry(batch("", 1, 1, 1, ByteString.copyFrom(groups, 0, Limits.MAX_BATCH_BYTES))));
  }

  @Test
  void aLengthBeyondTheEndIsRejectedWithoutAllocatingIt() throws Exception {
    for (int length : new int[] {1 << 20, 1 << 24, Integer.MAX_VALUE, -1, Integer.MIN_VALUE}) {
      byte[] claim = varint(length);
      List<byte[]> liars =
          List.of(
              concat(barrier(), new byte[] {2 << 3 | 2}, claim),
              concat(barrier(), new byte[] {3 << 3 | 2}, claim),
              concat(barrier(), new byte[] {15 << 3 | 2}, claim),
              commands(concat(new byte[] {1 << 3 | 2}, claim)),
              commands(concat(new byte[] {2 << 3 | 2}, claim)),
              commands(concat(new byte[] {3 << 3 | 2}, claim)),
              commands(concat(new byte[] {4 << 3 | 2}, claim)),
              commands(field(3, ByteString.copyFrom(concat(new byte[] {4 << 3 | 2}, claim)))));
      for (byte[] liar : liars) {
        assertThatThrownBy(() -> EntryDecoder.decode(liar, 1))
            .isInstanceOf(MalformedException.class);
        long allocated =
            Allocation.of(() -> {
              try {
                EntryDecoder.decode(liar, 1);
              } catch (MalformedException expected) {
                // Only the allocation matters.
              }
            });
        assertThat(allocated).isLessThan(64 << 10);
      }
    }
  }

  @Test
  void anEntryOfUnknownFieldsAllocatesLittleMoreThanItsLength() throws Exception {
    ByteArrayOutputStream fields = new ByteArrayOutputStream();
    for (int number = 16; fields.size() < Limits.MAX_ENTRY_BYTES - 100; number++) {
      fields.writeBytes(varint(number << 3));
      fields.write(1);
    }
    ByteString unknown = ByteString.copyFrom(fields.toByteArray());
    byte[] nonce = field(1, Entries.nonce("n"));
    List<byte[]> entries =
        List.of(
            concat(barrier(), unknown.toByteArray()),
            concat(barrier(), field(3, unknown)),
            commands(unknown.toByteArray()),
            commands(field(2, unknown.concat(ByteString.copyFrom(nonce)))),
            commands(field(3, unknown)),
            commands(field(4, unknown)));
    List<Long> allocated = new ArrayList<>();
    for (byte[] entry : entries) {
      allocated.add(
          Allocation.of(() -> {
            try {
              EntryDecoder.decode(entry, 1);
            } catch (MalformedException expected) {
              // Only the allocation matters.
            }
          }));
    }
    assertThat(allocated).allMatch(bytes -> bytes < 4L * Limits.MAX_ENTRY_BYTES);
  }

  private static void assertMalformed(byte[] entry) {
    assertThat(Replica.empty().apply(entry)).containsExactly(refused(Code.MALFORMED, 0, 0));
  }

  /** Encodes an entry with one command. */
  private static byte[] commands(byte[] command) {
    return concat(barrier(), field(2, ByteString.copyFrom(command)));
  }

  private static byte[] field(int number, String text) {
    return field(number, ByteString.copyFromUtf8(text));
  }

  private static byte[] field(int number, OpenSession message) {
    return field(number, message.toByteString());
  }

  private static byte[] field(int number, ByteString content) {
    return concat(varint(number << 3 | 2), varint(content.size()), content.toByteArray());
  }
}
