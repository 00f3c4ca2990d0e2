package io.ratiskv.server.grpc;

import static io.ratiskv.server.grpc.RequestMemory.State.DROPPED;
import static io.ratiskv.server.grpc.RequestMemory.State.READING;
import static io.ratiskv.server.grpc.RequestMemory.State.WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.server.grpc.RequestMemory.Account;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a port with two turns in each lane, whose budget one connection has used up. */
class RequestMemoryTest {
  private static final int MIB = 1 << 20;
  private static final int PART = 64 << 10;

  private final RequestMemory memory = new RequestMemory(3 * MIB);

  @BeforeEach
  void useTheBudget() {
    holding(3 * MIB);
  }

  private Account holding(long bytes) {
    Account account = memory.new Account(() -> {});
    account.resize(bytes);
    return account;
  }

  private List<Account> uploads(int count) {
    return Stream.generate(() -> holding(PART)).limit(count).toList();
  }

  private static void tick(int ticks, long bytesEach, List<Account> accounts) {
    for (int i = 0; i < ticks; i++) {
      accounts.forEach(account -> account.tick(bytesEach));
    }
  }

  @Test
  void beyondTheBudgetTheTurnsGoToTheNewestAndTheOldestInAlternation() {
    List<Account> all = uploads(5);
    assertThat(all)
        .map(Account::state)
        .containsExactly(READING, READING, WAITING, WAITING, WAITING);

    all.get(0).resize(0);
    assertThat(all.subList(2, 5)).map(Account::state).containsExactly(WAITING, WAITING, READING);

    all.get(1).resize(MIB);
    all.get(1).resize(PART);
    assertThat(all.subList(1, 4)).map(Account::state).containsExactly(WAITING, READING, WAITING);
  }

  @Test
  void slowClientsGoOnButLeaveTheirTurnsToOthers() {
    List<Account> slow = uploads(2);
    List<Account> next = uploads(2);

    tick(RequestMemory.TURN_TICKS - 1, 2_000, slow);
    assertThat(next).map(Account::state).containsOnly(WAITING);
    tick(1, 2_000, slow);
    assertThat(next).map(Account::state).containsOnly(READING);

    List<Account> last = uploads(2);
    tick(RequestMemory.TURN_TICKS, 2_000, next);
    tick(10 * RequestMemory.STALL_TICKS, 2_000, slow);
    assertThat(slow).map(Account::state).containsOnly(READING);
    assertThat(next).map(Account::state).containsOnly(WAITING);
    assertThat(last).map(Account::state).containsOnly(READING);
  }

  @Test
  void aDeadClientIsDroppedOnlyIfAnotherSlowOneNeedsItsTurn() {
    List<Account> dead = uploads(2);
    List<Account> next = uploads(2);
    tick(10 * RequestMemory.STALL_TICKS, 0, dead);
    assertThat(dead).map(Account::state).containsOnly(READING);

    uploads(2);
    tick(RequestMemory.SILENT_TICKS, 0, next);
    tick(1, 0, dead);

    assertThat(dead).map(Account::state).containsOnly(DROPPED);
    assertThat(next).map(Account::state).containsOnly(READING);
  }

  @Test
  void waitingConnectionsAreDroppedAtFiveTimesTheBudget() {
    List<Account> all = uploads(1_000);

    assertThat(memory.usedBytes()).isEqualTo(15 * MIB);
    assertThat(all).filteredOn(each -> each.state() != DROPPED).hasSize(12 * MIB / PART);
  }

  @Test
  void aConnectionWithManyLargeRequestsIsDroppedBeforeOthers() {
    List<Account> all = uploads(3);

    all.get(0).resize(20 * MIB);

    assertThat(all).map(Account::state).containsExactly(DROPPED, READING, READING);
  }
}
