package io.ratiskv.statemachine.core.decode;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.barrier;
import static io.ratiskv.statemachine.core.Entries.batch;
import static io.ratiskv.statemachine.core.Entries.close;
import static io.ratiskv.statemachine.core.Entries.denying;
import static io.ratiskv.statemachine.core.Entries.entry;
import static io.ratiskv.statemachine.core.Entries.open;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Entries.varint;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static io.ratiskv.statemachine.core.Transactions.get;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static io.ratiskv.statemachine.core.Transactions.transaction;
import static io.ratiskv.statemachine.core.Transactions.valueIs;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static io.ratiskv.statemachine.core.decode.EntryDecoderTest.ALL_KINDS;
import static io.ratiskv.statemachine.core.snapshot.Sections.concat;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.statemachine.core.Entries;
import io.ratiskv.statemachine.core.Leases;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.Seeds;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes the decoder with random and corrupt bytes: every entry must be decoded or rejected,
 * identically on all replicas.
 */
class EntryDecoderFuzzTest {
  private static final List<byte[]> VALID =
      List.of(
          barrier(),
          barrier(9, -1),
          entry(open("", "n")),
          entry(batch(ALICE, 1, 1, 1, put("k", "v"))),
          entry(close(ALICE, 1)),
          entry(denying(batch(ALICE, 1, 2, 1, put("k", "v"), put("l", "w")), 1)),
          entry(
              batch(
                  ALICE,
                  1,
                  2,
                  1,
                  transaction(
                      List.of(versionIs("k", 1), valueIs("k", "v")),
                      List.of(get("k"), increment("n", 1)),
                      List.of(delete("k"), deleteRange("k", "l"), get("k"))))),
          Entries.at(
              5,
              batch(
                  ALICE,
                  1,
                  2,
                  1,
                  Leases.open(7, 10),
                  Leases.attach("k", 7),
                  Leases.expire("l", 3),
                  Leases.renew(7, 2),
                  Leases.close(7))),
          ALL_KINDS);

  @Test
  void randomBytesAreDecodedOrRejected() {
    Seeds.each(
        100,
        random -> {
          Twins twins = new Twins();
          for (int i = 0; i < 100; i++) {
            twins.apply(Seeds.bytes(random, random.nextInt(80)));
          }
          twins.assertEqual();
        });
  }

  @Test
  void randomBytesThatLookLikeAnEntryAreDecodedOrRejected() {
    Seeds.each(
        100,
        random -> {
          Twins twins = new Twins();
          for (int i = 0; i < 100; i++) {
            twins.apply(concat(barrier(), wild(random, 4)));
          }
          twins.assertEqual();
        });
  }

  @Test
  void anEntryTruncatedAnywhereIsDecodedOrRejected() throws Exception {
    Twins twins = new Twins();
    for (byte[] entry : VALID) {
      for (int length = 0; length < entry.length; length++) {
        twins.apply(Arrays.copyOf(entry, length));
      }
    }
    twins.assertEqual();
  }

  @Slow
  @Test
  void anEntryWithOneChangedByteIsDecodedOrRejected() throws Exception {
    Twins twins = new Twins();
    for (byte[] entry : VALID) {
      for (int at = 0; at < entry.length; at++) {
        for (int flip = 1; flip < 256; flip++) {
          byte[] changed = entry.clone();
          changed[at] ^= (byte) flip;
          twins.apply(changed);
        }
      }
    }
    twins.assertEqual();
  }

  @Test
  void joinedAndSplicedEntriesAreDecodedOrRejected() {
    Seeds.each(
        100,
        random -> {
          Twins twins = new Twins();
          for (int i = 0; i < 100; i++) {
            byte[] one = VALID.get(random.nextInt(VALID.size()));
            byte[] other = VALID.get(random.nextInt(VALID.size()));
            int from = random.nextInt(other.length + 1);
            twins.apply(
                concat(
                    Arrays.copyOf(one, random.nextInt(one.length + 1)),
                    Arrays.copyOfRange(other, from, other.length)));
          }
          twins.assertEqual();
        });
  }

  /** Two replicas that apply the same bytes and must behave identically. */
  private static final class Twins {
    private final Replica one = Replica.empty();
    private final Replica other = Replica.empty();

    Twins() {
      for (Replica replica : List.of(one, other)) {
        replica.apply(open(ALICE, "nonce"));
        replica.apply(batch(ALICE, 1, 1, 1, put("k", "v")));
      }
    }

    void apply(byte[] entry) throws Exception {
      try {
        EntryDecoder.decode(entry, FeatureLevel.NEWEST);
      } catch (MalformedException e) {
        assertThat(e.code()).isNotEqualTo(Code.CODE_UNSPECIFIED);
      } catch (IllegalStateException newer) {
        assertThat(newer).hasMessageContaining("feature level");
      }
      assertThat(outcome(other, entry.clone())).isEqualTo(outcome(one, entry));
    }

    /** Applies an entry and returns the replies, or the error that stops the replica. */
    private static List<?> outcome(Replica replica, byte[] entry) {
      try {
        return replica.apply(entry);
      } catch (IllegalStateException stops) {
        return List.of(String.valueOf(stops.getMessage()));
      }
    }

    void assertEqual() throws IOException {
      assertThat(other.state().digest()).isEqualTo(one.state().digest());
      assertThat(Arrays.equals(other.snapshot(), one.snapshot())).isTrue();
    }
  }

  /** Generates random nested protobuf fields with realistic field numbers and any wire type. */
  private static byte[] wild(RandomGenerator random, int depth) {
    ByteArrayOutputStream fields = new ByteArrayOutputStream();
    for (int i = random.nextInt(4); i >= 0; i--) {
      int number = random.nextInt(8) == 0 ? random.nextInt(20) : 1 + random.nextInt(4);
      int type = random.nextInt(3) == 0 ? random.nextInt(8) : 2;
      fields.write(number << 3 | type);
      byte[] content =
          depth == 0 || random.nextInt(3) == 0
              ? Seeds.bytes(random, random.nextInt(20))
              : wild(random, depth - 1);
      if (type == 2) {
        fields.writeBytes(varint(content.length + (random.nextInt(30) == 0 ? 1 : 0)));
      }
      fields.writeBytes(type == 0 ? varint(random.nextInt(4)) : content);
    }
    return fields.toByteArray();
  }
}
