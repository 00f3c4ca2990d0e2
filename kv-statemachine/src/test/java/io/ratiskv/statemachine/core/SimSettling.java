package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.TransactionResult;
import io.ratiskv.statemachine.core.SimClient.Kind;
import io.ratiskv.statemachine.core.SimCoverage.Event;
import io.ratiskv.statemachine.core.SimWrite.Outcome;
import java.util.Iterator;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Handles a client's response to a batch or its fence. Some responses must never reach a client
 * that follows the rules; they fail the run.
 */
final class SimSettling {
  private final SimRun run;
  private final SimClient client;
  private final SimHistory history;

  SimSettling(SimRun run, SimClient client, SimHistory history) {
    this.run = run;
    this.client = client;
    this.history = history;
  }

  void settle(SimBatch batch, SimMessage response) {
    switch (response.reply()) {
      case Reply.Applied applied -> acked(batch, applied);
      case Reply.Fenced _ -> never(batch);
      case Reply.Refused refused -> refused(batch, response, refused.code());
      case null, default -> {
        run.require(response.refusal() != null, () -> "an answer of the wrong kind: " + response);
        batch.stopped();
        client.retarget();
      }
    }
  }

  private void acked(SimBatch batch, Reply.Applied applied) {
    BatchResult result = parse(applied);
    run.require(
        result.getNumbersCount() == batch.writes.size(),
        () -> "a result that isn't one of the batch's: " + result);
    Iterator<TransactionResult> transactions = result.getTransactionsList().iterator();
    for (int i = 0; i < batch.writes.size(); i++) {
      SimWrite write = batch.writes.get(i);
      long number = result.getNumbers(i);
      if (isRefused(result, i)) {
        write.settled(Outcome.NEVER);
      } else if (write.operation.hasTransaction()) {
        acked(write, result.getVersion() + i, number == 1, transactions.next());
      } else {
        history.acked(write, result.getVersion() + i, (int) number);
      }
    }
    client.answered(batch);
  }

  private static boolean isRefused(BatchResult result, int position) {
    return result.getRefusalsList().stream().anyMatch(each -> each.getPosition() == position);
  }

  /**
   * Records the result of a conditional write, whose token was written only if the condition held.
   */
  private void acked(SimWrite write, long version, boolean held, TransactionResult result) {
    if (held) {
      history.acked(write, version, (int) result.getNumbers(0));
    } else {
      write.settled(Outcome.NEVER);
    }
    for (ReadResult read : result.getValuesList()) {
      String value = read.getValue().toStringUtf8();
      run.require(
          value.length() >= write.floor && value.endsWith(write.token) == held,
          () -> "read " + value + " in " + write);
    }
  }

  private static BatchResult parse(Reply.Applied applied) {
    try {
      return BatchResult.parseFrom(applied.result());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("a result that can't be read", e);
    }
  }

  private void never(SimBatch batch) {
    batch.settled(Outcome.NEVER);
    client.answered(batch);
  }

  private void refused(SimBatch batch, SimMessage response, Code code) {
    switch (code) {
      case OUT_OF_ORDER -> batch.stopped();
      case WINDOW_EXCEEDED -> windowExceeded(batch, response);
      case SESSION_EXPIRED -> {
        allow(client.hasExpired() || client.kind() == Kind.TWIN, response);
        expired();
      }
      case FENCED -> {
        allow(batch.wasEverFenced(), response);
        never(batch);
      }
      case SEQUENCE_REUSED -> {
        allow(client.kind() == Kind.TWIN, response);
        never(batch);
        client.abandon();
      }
      case STALE -> {
        allow(client.kind() == Kind.TWIN, response);
        client.abandon();
      }
      default -> allow(false, response);
    }
  }

  private void windowExceeded(SimBatch batch, SimMessage response) {
    allow(client.kind() != Kind.HONEST, response);
    batch.stopped();
  }

  private void expired() {
    if (client.inFlight() > 1) {
      run.count(Event.BATCHES_IN_FLIGHT_LOST);
    }
    client.loseSession();
  }

  private void allow(boolean allowed, SimMessage response) {
    run.require(allowed, () -> "must not happen to " + client.kind() + ": " + response);
  }
}
