package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.TransactionResult;
import io.ratiskv.statemachine.core.SimCoverage.Event;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** Counts the effects that committed entries have in the model. */
final class SimEffects {
  private final SimRun run;
  private final SimLog log;
  private final SimModel model;

  /** For each session, whether its last use was a batch rather than an open request. */
  private final Map<Long, Boolean> lastWasBatch = new HashMap<>();

  /** How many keys there were after the last batch. */
  private int keys;

  private final Set<Long> opened = new HashSet<>();
  private final Set<List<Long>> fences = new HashSet<>();

  SimEffects(SimRun run, SimLog log, SimModel model) {
    this.run = run;
    this.log = log;
    this.model = model;
  }

  void count(SimEntry entry, List<SimResponse> responses) {
    for (int i = 0; i < responses.size(); i++) {
      count(entry, entry.commands.get(i), responses.get(i));
    }
    countKinds(entry);
  }

  private void countKinds(SimEntry entry) {
    int opens = 0;
    int fences = 0;
    int batches = 0;
    Set<Integer> clients = new HashSet<>();
    for (SimMessage request : entry.requests) {
      clients.add(request.client());
      opens += request.command().hasOpen() ? 1 : 0;
      fences += request.command().hasFence() ? 1 : 0;
      batches += request.command().hasBatch() ? 1 : 0;
    }
    countIf(opens > 1, Event.ENTRY_OF_SEVERAL_OPENS);
    countIf(fences > 0 && batches > 0, Event.ENTRY_OF_BATCH_AND_FENCE);
    countIf(clients.size() > 1, Event.ENTRY_OF_SEVERAL_CLIENTS);
    countIf(entry.bytes != null && entry.commands.isEmpty(), Event.BARRIER);
  }

  private void count(SimEntry entry, Command command, SimResponse response) {
    switch (response.kind()) {
      case OPENED -> {
        lastWasBatch.put(response.first(), false);
        countIf(!opened.add(response.first()), Event.SESSION_REOPENED);
      }
      case APPLIED -> {
        lastWasBatch.put(response.first(), true);
        run.count(Event.BATCH_APPLIED);
        countIf(command.getDeniedCount() > 0, Event.OPERATION_DENIED);
        countIf(model.kept(response.first()) == Limits.SESSION_WINDOW, Event.WINDOW_FULL);
        countTransactions(result(response));
        countIf(refusals(result(response), Code.LEASE_ENDED) > 0, Event.LEASE_REFUSED);
      }
      case DUPLICATE -> {
        lastWasBatch.put(response.first(), true);
        countDuplicate(entry, command, response);
      }
      case FENCED -> fenced(command);
      case CLOSED -> run.count(Event.SESSION_CLOSED);
      case EXPIRED -> run.count(Event.SESSION_EXPIRED);
      case NOT_EXPIRED -> countSurvivor(response.first());
      case CONFIGURED -> run.count(Event.PARAMETERS_CHANGED);
      case REFUSED -> countRefusal(command, response.code());
    }
  }

  private static long refusals(BatchResult result, Code code) {
    return result.getRefusalsList().stream().filter(each -> each.getCode() == code).count();
  }

  private void countTransactions(BatchResult result) {
    for (TransactionResult transaction : result.getTransactionsList()) {
      run.count(transaction.getFailedVersion() > 0 ? Event.CONDITION_FAILED : Event.CONDITION_HELD);
    }
    countIf(model.values().size() < keys, Event.KEY_DELETED);
    keys = model.values().size();
  }

  private void fenced(Command command) {
    List<Long> number = List.of(command.getFence().getSession(), command.getFence().getSequence());
    run.count(fences.add(number) ? Event.FENCE_BEFORE_BATCH : Event.FENCE_TWICE);
  }

  private void countDuplicate(SimEntry entry, Command command, SimResponse response) {
    if (command.hasFence()) {
      run.count(
          result(response).getShortened() ? Event.FENCE_AFTER_REPLY : Event.FENCE_AFTER_BATCH);
      return;
    }
    BatchResult result = result(response);
    long executed = model.executedAt(result.getVersion());
    run.count(Event.DUPLICATE);
    countIf(result.getTransactionsCount() > 0, Event.DUPLICATE_OF_TRANSACTION);
    countIf(
        refusals(result, Code.DENIED) != command.getDeniedCount(),
        Event.DUPLICATE_UNDER_OTHER_RULES);
    countIf(executed == entry.index, Event.DUPLICATE_IN_SAME_ENTRY);
    countIf(log.entry(executed).term < entry.term, Event.DUPLICATE_TO_LATER_TERM);
  }

  /** Returns the version of the first operation of the batch. */
  static long version(SimResponse response) {
    return result(response).getVersion();
  }

  private static BatchResult result(SimResponse response) {
    try {
      return BatchResult.parseFrom(response.result());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("a result that can't be read", e);
    }
  }

  private void countSurvivor(long session) {
    if (model.isOpen(session)) {
      boolean batch = lastWasBatch.getOrDefault(session, false);
      run.count(batch ? Event.WRITE_BEFORE_EXPIRY : Event.OPEN_BEFORE_EXPIRY);
    }
  }

  private void countRefusal(Command command, Code code) {
    boolean fence = command.hasFence();
    switch (code) {
      case STALE -> run.count(Event.STALE);
      case OUT_OF_ORDER -> run.count(fence ? Event.FENCE_OUT_OF_ORDER : Event.OUT_OF_ORDER);
      case WINDOW_EXCEEDED -> countIf(!fence, Event.BATCH_WINDOW_EXCEEDED);
      case SEQUENCE_REUSED -> run.count(Event.SEQUENCE_REUSED);
      case DENIED -> run.count(Event.DENIED);
      case FENCED -> run.count(Event.FENCED_BATCH_REFUSED);
      case SESSION_EXPIRED ->
          countIf(model.hasExpired(command.getBatch().getSession()), Event.EXPIRY_BEFORE_WRITE);
      default -> throw new AssertionError("the model refuses nothing with " + code);
    }
  }

  private void countIf(boolean happened, Event event) {
    if (happened) {
      run.count(event);
    }
  }
}
