package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Operation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Applies random commands to the state and to the {@link Model}, and compares their replies. The
 * commands come from four clients that resend and reorder batches, reuse sequence numbers and guess
 * session ids.
 */
class ModelTest {
  private static final int SEQUENCES = 1_000;
  private static final int COMMANDS = 200;
  private static final String[] PRINCIPALS = {"alice", "alice", "bob", ""};

  @Test
  void theStateRepliesAsTheModelDoes() {
    Seeds.each(SEQUENCES, random -> new Sequence(random).run());
  }

  /** A client that sends some of the commands. */
  private static final class Client {
    final String principal;
    String nonce;
    long session;
    final Map<Long, List<Operation>> sent = new TreeMap<>();

    Client(String principal, String nonce) {
      this.principal = principal;
      this.nonce = nonce;
    }
  }

  /**
   * One random command sequence, applied to the model and to two replicas, of which one is
   * sometimes restored from a snapshot.
   */
  private static final class Sequence {
    private final RandomGenerator random;
    private final Model model = new Model();
    private final RandomOperations operations;
    private final Replica steady = Replica.empty();
    private Replica restored = Replica.empty();
    private final List<Client> clients = new ArrayList<>();
    private int nonces;

    /** The leader's clock. */
    private long millis;

    /** A view of {@link #restored} that is written later, and the expected bytes. */
    private @Nullable SnapshotView late;

    private byte[] due = {};

    // The entry under construction.
    private final List<io.ratiskv.protocol.v1.Command> commands = new ArrayList<>();
    private final List<String> expected = new ArrayList<>();

    Sequence(RandomGenerator random) {
      this.random = random;
      this.operations = new RandomOperations(random, model);
      for (String principal : PRINCIPALS) {
        clients.add(new Client(principal, "nonce " + nonces++));
      }
    }

    void run() throws IOException {
      for (int done = 0; done < COMMANDS; done += 1 + commands.size()) {
        commands.clear();
        expected.clear();
        millis += random.nextInt(10);
        long shown = oneIn(10) ? Math.max(0, millis - random.nextInt(50)) : millis;
        boolean counts = !oneIn(10);
        if (oneIn(15)) {
          model.store().maxData = oneIn(2) ? 0 : 100 + random.nextInt(1_000);
        }
        if (oneIn(50)) {
          unreadable();
        } else {
          model.store().advance(Replica.TERM, counts ? Replica.TERM : 2, shown);
          long index = steady.index() + 1;
          for (int i = random.nextInt(5); i > 0 && oneMoreFits(); i--) {
            makeCommand(index);
          }
        }
        apply(
            Entries.limited(
                model.store().maxData,
                Entries.at(
                    counts ? Replica.TERM : 2,
                    shown,
                    commands.toArray(new io.ratiskv.protocol.v1.Command[0]))));
        snapshots();
      }
      finish();
    }

    private void apply(byte[] entry) {
      assertThat(words(steady.apply(entry))).isEqualTo(expected);
      assertThat(words(restored.apply(entry))).isEqualTo(expected);
    }

    /** Adds a malformed command. Such an entry changes nothing, so the model does not apply it. */
    private void unreadable() {
      Client client = any();
      commands.add(Entries.batch(client.principal, client.session, 1, 1, put("a", "no")));
      commands.add(Entries.batch(client.principal, client.session, 1, 2, put("a", "no")));
      expected.add("refused MALFORMED 0 0");
    }

    /** Returns whether a batch of maximum size still fits in the entry. */
    private boolean oneMoreFits() {
      int bytes = commands.stream().mapToInt(command -> command.getSerializedSize()).sum();
      return bytes < Limits.MAX_ENTRY_BYTES - Limits.MAX_BATCH_BYTES - 1_000;
    }

    /** Adds a command of a random client. */
    private void makeCommand(long index) {
      Client client = any();
      if (client.session == 0 || oneIn(25)) {
        open(index, client);
      } else if (oneIn(12)) {
        fence(index, client);
      } else if (oneIn(60)) {
        expire(client);
      } else if (oneIn(40)) {
        String principal = oneIn(3) ? any().principal : client.principal;
        long session = oneIn(5) ? random.nextInt(30) : client.session;
        commands.add(Entries.close(principal, session));
        expected.add(model.close(principal, session));
        if (random.nextBoolean()) {
          client.nonce = "nonce " + nonces++;
        }
      } else {
        batch(index, client);
      }
    }

    private void open(long index, Client client) {
      commands.add(Entries.open(client.principal, client.nonce));
      String reply = model.open(index, client.principal, client.nonce);
      expected.add(reply);
      long session = Long.parseLong(reply.substring("opened ".length()));
      if (session != client.session) {
        client.session = session;
        client.sent.clear();
      }
    }

    private void fence(long index, Client client) {
      String principal = oneIn(20) ? any().principal : client.principal;
      long sequence = sequence(model.next(client.session));
      long first = Math.max(0, sequence - random.nextInt(12));
      commands.add(Entries.fence(principal, client.session, sequence, first));
      expected.add(model.fence(index, principal, client.session, sequence, first));
    }

    /** Adds a session expiry, sometimes from a leader that missed the session's last use. */
    private void expire(Client client) {
      long lastIndex = model.lastIndex(client.session) - random.nextInt(2);
      commands.add(Entries.expire(client.session, lastIndex));
      expected.add(model.expire(client.session, lastIndex));
    }

    private void batch(long index, Client client) {
      String principal = oneIn(40) ? any().principal : client.principal;
      long session = oneIn(60) ? any().session : client.session;
      long next = model.next(session);
      long sequence = sequence(next);
      List<Operation> writes = client.sent.get(sequence);
      if (writes == null || sequence == next || oneIn(6)) {
        writes = operations.batch();
      }
      if (sequence == next) {
        client.sent.put(sequence, writes);
      }
      long first = Math.max(1, sequence - random.nextInt(oneIn(3) ? 12 : 6));
      Set<Integer> denied = oneIn(5) ? Set.of(random.nextInt(writes.size())) : Set.of();
      commands.add(
          Entries.denying(
              Entries.batch(principal, session, sequence, first, Entries.operations(writes)),
              denied.toArray(new Integer[0])));
      expected.add(model.batch(index, principal, session, sequence, first, writes, denied));
    }

    /** Usually returns the next sequence number; sometimes a used one, or one that is too high. */
    private long sequence(long next) {
      return switch (random.nextInt(10)) {
        case 0, 1, 2 -> Math.max(1, next - 1 - random.nextInt(4));
        case 3 -> Math.max(1, next - 1 - random.nextInt(12));
        case 4 -> next + 1 + random.nextInt(3);
        default -> next;
      };
    }

    private void snapshots() throws IOException {
      if (late != null && oneIn(3)) {
        writeLate();
      }
      if (late == null && oneIn(20)) {
        restored = Replica.restored(restored.snapshot());
      }
      if (late == null && oneIn(20)) {
        due = steady.snapshot();
        late = restored.state().view(Replica.TERM, restored.index());
      }
    }

    /**
     * Writes the pending view, which must show the state as of its creation despite later entries.
     */
    private void writeLate() {
      if (late != null) {
        assertThat(Arrays.equals(Replica.write(late), due)).as("a late snapshot").isTrue();
        late = null;
      }
    }

    private void finish() throws IOException {
      writeLate();
      assertThat(restored.state().digest()).isEqualTo(steady.state().digest());
      byte[] last = steady.snapshot();
      assertThat(Arrays.equals(restored.snapshot(), last)).as("the last snapshot").isTrue();
      assertThat(steady.state().sessions()).isEqualTo(model.sessions());
      assertThat(steady.entries()).isEqualTo(model.entries());
      assertThat(steady.state().leases()).isEqualTo(model.store().leases());
      assertThat(steady.state().expiringKeys()).isEqualTo(model.store().expiringKeys());
      assertThat(Replica.restored(last).entries()).isEqualTo(model.entries());
    }

    private Client any() {
      return clients.get(random.nextInt(clients.size()));
    }

    private boolean oneIn(int many) {
      return random.nextInt(many) == 0;
    }
  }

  private static List<String> words(List<Reply> replies) {
    return replies.stream().map(ModelTest::words).toList();
  }

  private static String words(Reply reply) {
    if (reply instanceof Reply.Opened opened) {
      return "opened " + opened.session();
    } else if (reply instanceof Reply.Applied applied) {
      return "applied "
          + applied.session()
          + " "
          + applied.sequence()
          + (applied.duplicate() ? " again: " : " now: ")
          + result(applied.result());
    } else if (reply instanceof Reply.Closed closed) {
      return "closed " + closed.session();
    } else if (reply instanceof Reply.Fenced fenced) {
      return "fenced " + fenced.session() + " " + fenced.sequence();
    } else if (reply instanceof Reply.Expired expired) {
      return "expired " + expired.session() + " " + expired.removed();
    } else if (reply instanceof Reply.Configured configured) {
      return "configured " + configured.parameters().sessionTtlMillis();
    }
    Reply.Refused refused = (Reply.Refused) reply;
    return "refused " + refused.code() + " " + refused.actual() + " " + refused.limit();
  }

  private static String result(ByteString encoded) {
    try {
      return Model.words(BatchResult.parseFrom(encoded));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
