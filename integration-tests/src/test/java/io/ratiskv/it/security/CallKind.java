package io.ratiskv.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KeySelector;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvFuture;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.Resolution;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import io.ratiskv.internal.AdminConnection;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.protocol.Positions;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.ReadLogRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The rows of {@link CallMatrixIT}: each kind of call that a client can make, and the elements of
 * the protocol that it covers. Each row asserts the right result.
 */
enum CallKind {
  PUT(Needs.LEADER, "Connect HELLO OPEN BATCH CLOSE PUT") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().put(c.key(), c.value()).applied()).isTrue();
    }
  },
  PUT_KEEPING_EXPIRY(Needs.LEADER, "PUT_KEEPING_EXPIRY") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().put(c.key(), c.value(), Expiry.keep()).applied()).isTrue();
    }
  },
  APPEND(Needs.LEADER, "APPEND") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().append(c.key(), c.value()).length()).isEqualTo(c.value().length());
    }
  },
  TRANSACTION(Needs.LEADER, "TRANSACTION GET") {
    @Override
    void make(Caller c) {
      Transaction copy = new Transaction().get(SECRET).put(c.key(), c.value());
      assertThat(c.kv().commit(copy).applied()).isTrue();
    }
  },
  TRANSACT(Needs.LEADER, "") {
    @Override
    void make(Caller c) {
      c.kv()
          .transact(tx -> {
            assertThat(tx.get(SECRET).found()).isTrue();
            assertThat(tx.scan(KeyRange.prefix(c.key()))).isEmpty();
            tx.put(c.key(), c.value());
            return null;
          });
    }
  },
  PUT_NEXT(Needs.LEADER, "PUT_NEXT") {
    @Override
    void make(Caller c) {
      Transaction append = new Transaction().putNext(c.key(), c.value().getBytes(UTF_8));
      long position = c.kv().commit(append).number(0);
      assertThat(c.kv().get(c.key() + Positions.digits(position)).valueAsString())
          .isEqualTo(c.value());
    }
  },
  SELECT(Needs.LEADER, "SELECT") {
    @Override
    void make(Caller c) {
      Transaction suffixed = new Transaction().put(c.key(), c.value());
      Transaction mark = new Transaction().select(KeySelector.prefix("filler"), suffixed);
      assertThat(c.kv().commit(mark).applied()).isTrue();
    }
  },
  LEASE(Needs.LEADER, "OPEN_LEASE RENEW_LEASE CLOSE_LEASE EXPIRE") {
    @Override
    void make(Caller c) {
      try (Lease lease = c.kv().lease(Duration.ofMinutes(1))) {
        assertThat(c.kv().put(c.key(), c.value(), lease).applied()).isTrue();
      }
    }
  },
  INCREMENT(Needs.LEADER, "INCREMENT") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().increment(c.key(), 7)).isEqualTo(7);
    }
  },
  DELETE(Needs.LEADER, "DELETE") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().delete(c.key()).version()).isZero();
    }
  },
  DELETE_RANGE(Needs.LEADER, "DELETE_RANGE") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().deleteRange(KeyRange.prefix(c.key()))).isZero();
    }
  },
  RESOLVE(Needs.LEADER, "FENCE") {
    @Override
    void make(Caller c) {
      c.kv().put(c.key(), "first");
      KvFuture<?> put = c.kv().async().put(c.key(), "second");
      put.join();
      assertThat(c.kv().resolve(put.requestId().orElseThrow()))
          .isInstanceOf(Resolution.Applied.class);
    }
  },
  READ(Needs.LEADER, "READ") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().get(SECRET).valueAsString()).isEqualTo(PASSWORD);
    }
  },
  SCAN(Needs.LEADER, "Scan") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().scan(KeyRange.prefix(SECRET)).map(Entry::valueAsString).toList())
          .containsExactly(PASSWORD);
    }
  },
  VIEW_GET(Needs.LEADER, "") {
    @Override
    void make(Caller c) {
      String value = c.kv().read(view -> view.get(SECRET).valueAsString());
      assertThat(value).isEqualTo(PASSWORD);
    }
  },
  VIEW_SCAN(Needs.LEADER, "") {
    @Override
    void make(Caller c) {
      List<Entry> entries = c.kv().read(view -> view.scan(KeyRange.prefix(SECRET)));
      assertThat(entries).map(Entry::valueAsString).containsExactly(PASSWORD);
    }
  },
  WATCH(Needs.LEADER, "Watch PacedWatch") {
    @Override
    void make(Caller c) {
      try (Mirror mirror = c.kv().mirror(KeyRange.prefix(SECRET))) {
        assertThat(mirror.get(SECRET).valueAsString()).isEqualTo(PASSWORD);
      }
    }
  },
  STALE_READ(Needs.LOCAL_STATE, "STALE_READ") {
    @Override
    void make(Caller c) {
      assertThat(c.kv().stale().get(SECRET).value().valueAsString()).isEqualTo(PASSWORD);
    }
  },
  STALE_SCAN(Needs.LOCAL_STATE, "Scan.stale") {
    @Override
    void make(Caller c) {
      List<String> values = new ArrayList<>();
      c.kv().stale().scan(Scan.of(KeyRange.prefix(SECRET)), e -> values.add(e.valueAsString()));
      assertThat(values).containsExactly(PASSWORD);
    }
  },

  // The remaining constants are KvAdmin calls.

  BACKUP(Needs.LEADER, "Backup") {
    @Override
    void make(Caller c) throws IOException {
      assertThat(c.admin().backup(c.endpoint(), OutputStream.nullOutputStream()))
          .isGreaterThan(MatrixCluster.FILLER_BYTES);
    }
  },
  STALE_BACKUP(Needs.LOCAL_STATE, "Backup.stale") {
    @Override
    void make(Caller c) throws IOException {
      assertThat(c.admin().staleBackup(c.endpoint(), OutputStream.nullOutputStream()))
          .isGreaterThan(MatrixCluster.FILLER_BYTES);
    }
  },
  SNAPSHOT(Needs.ANY_STATE, "TakeSnapshot") {
    @Override
    void make(Caller c) {
      assertThat(c.admin().snapshot(c.endpoint())).isNotNegative();
    }
  },
  READ_LOG(Needs.ANY_STATE, "ReadLog") {
    @Override
    void make(Caller c) {
      try (AdminConnection log = OperatorCalls.get().connect(c.admin(), c.endpoint())) {
        assertThat(
                log.call(AdminGrpc.getReadLogMethod(), ReadLogRequest.getDefaultInstance())
                    .getEndpointsList())
            .isNotEmpty();
      }
    }
  },
  CHANGE_PARAMETERS(Needs.LEADER, "ChangeParameters") {
    @Override
    void make(Caller c) {
      assertThat(c.admin().changeSessionTtl(c.endpoint(), Duration.ofHours(1))).hasHours(1);
    }
  },
  LIST_MEMBERS(Needs.LEADER, "ListMembers") {
    @Override
    void make(Caller c) {
      assertThat(c.admin().members(c.endpoint()).members()).isNotEmpty();
    }
  },
  ADD_MEMBER(Needs.LEADER, "AddMember") {
    @Override
    void make(Caller c) {
      // The id is already taken, so the leader rejects it without connecting to these addresses.
      var twin = new ClusterMembers.Member("n1", "127.0.0.1:1", "127.0.0.1:2");
      isRejectedByTheLeader(() -> c.admin().addMember(c.endpoint(), twin));
    }
  },
  REMOVE_MEMBER(Needs.LEADER, "RemoveMember") {
    @Override
    void make(Caller c) {
      isRejectedByTheLeader(() -> c.admin().removeMember(c.endpoint(), "unknown"));
    }
  },
  TRANSFER_LEADERSHIP(Needs.LEADER, "TransferLeadership") {
    @Override
    void make(Caller c) {
      isRejectedByTheLeader(() -> c.admin().transferLeadership(c.endpoint(), "unknown"));
    }
  },
  STATUS(Needs.NOTHING, "GetStatus") {
    @Override
    void make(Caller c) {
      assertThat(c.admin().status(c.endpoint()).cluster()).isEqualTo(MatrixCluster.NAME);
    }
  },
  MEMBER_STATUSES(Needs.NOTHING, "GetMemberStatuses") {
    @Override
    void make(Caller c) {
      assertThat(c.admin().otherMembers(c.endpoint(), List.of("n1", "n2", "n3", "n4"))).isEmpty();
    }
  };

  static final String SECRET = "secret/password";
  static final String PASSWORD = "hunter2";

  /** What the called server must have, or reach, to serve a call. */
  enum Needs {
    LEADER,
    LOCAL_STATE,
    /** Any local state, even one that has not replayed the server's whole log. */
    ANY_STATE,
    /** The call is open to every role and accesses no data. */
    NOTHING
  }

  /**
   * One principal on one route.
   *
   * @param endpoint the target of {@code admin} calls
   * @param key a key under {@code secret/} that does not exist yet
   * @param value what the call writes, if it {@link #storesValue}
   */
  record Caller(KvClient kv, KvAdmin admin, String endpoint, String key, String value) {}

  final Needs needs;

  /** The covered gRPC methods, message kinds and operation kinds, separated by spaces. */
  final String covers;

  CallKind(Needs needs, String covers) {
    this.needs = needs;
    this.covers = covers;
  }

  /** Makes the call. Throws its {@link KvException}, or an assertion error for a wrong result. */
  abstract void make(Caller c) throws IOException;

  boolean storesValue() {
    return compareTo(LEASE) <= 0;
  }

  boolean isAdmin() {
    return compareTo(BACKUP) >= 0;
  }

  /**
   * Asserts that the leader rejects a call. Calls that would change the cluster are made with
   * invalid arguments.
   */
  private static void isRejectedByTheLeader(Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            KvException.class,
            e -> {
              if (!(e instanceof RefusedException)) {
                throw e;
              }
            });
  }
}
