package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Operation;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** A test client with a session on a {@link Replica}, which sends its batches one at a time. */
public final class ClientSession {
  private final Replica replica;
  private final String principal;
  private final long id;
  private long sequence;

  public ClientSession(Replica replica, String principal) {
    this.replica = replica;
    this.principal = principal;
    this.id = replica.openSession(principal, "nonce");
  }

  /** Returns the next batch without applying it, so that it can share an entry with others. */
  public Command batch(Operation... operations) {
    sequence++;
    return Entries.batch(principal, id, sequence, sequence, operations);
  }

  /** Applies an entry with the next batch, and returns its result. */
  public BatchResult send(Operation... operations) {
    return result(replica.applyOne(batch(operations)));
  }

  /** Applies a batch of one operation, and returns its numeric result. */
  public long number(Operation operation) {
    BatchResult result = send(operation);
    if (result.getRefusalsCount() > 0) {
      throw new AssertionError("refused: " + result);
    }
    return result.getNumbers(0);
  }

  static BatchResult result(Reply reply) {
    if (!(reply instanceof Reply.Applied applied)) {
      throw new AssertionError("not applied: " + reply);
    }
    try {
      return BatchResult.parseFrom(applied.result());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
