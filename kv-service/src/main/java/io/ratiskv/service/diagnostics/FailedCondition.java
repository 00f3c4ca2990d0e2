package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.protocol.v1.TransactionResult;
import io.ratiskv.statemachine.core.Reply;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.OperationDecoder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** A transaction, and the first of its conditions that did not hold. */
public record FailedCondition(Transaction transaction, Condition condition) {
  /**
   * Returns the failed conditions of a batch.
   *
   * @param operations the batch's encoded operations, which are decoded only if a condition failed
   */
  public static List<FailedCondition> of(ByteString operations, Reply reply) {
    if (!(reply instanceof Reply.Applied applied)) {
      return List.of();
    }
    try {
      BatchResult result = BatchResult.parseFrom(applied.result());
      List<FailedCondition> failed = new ArrayList<>();
      List<Operation> batch = null;
      for (TransactionResult each : result.getTransactionsList()) {
        if (result.getNumbers(each.getPosition()) == 0) {
          batch = batch == null ? OperationDecoder.decode(operations, FeatureLevel.NEWEST) : batch;
          Transaction transaction = batch.get(each.getPosition()).getTransaction();
          failed.add(new FailedCondition(transaction, transaction.getWhen(each.getFailed())));
        }
      }
      return Collections.unmodifiableList(failed);
    } catch (InvalidProtocolBufferException | MalformedException e) {
      throw new IllegalStateException("bug: an applied batch cannot be decoded", e);
    }
  }
}
