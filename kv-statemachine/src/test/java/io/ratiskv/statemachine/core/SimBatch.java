package io.ratiskv.statemachine.core;

import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A client's batch. It always has the same bytes and the same sequence number. */
final class SimBatch {
  final long sequence;
  final List<SimWrite> writes;
  final ByteString operations;

  private int sends;

  /** Whether the batch is in flight: sent, and not rejected since. */
  private boolean inFlight;

  /** Whether the client wants to fence the batch. */
  private boolean fenced;

  private boolean everFenced;

  SimBatch(long sequence, List<SimWrite> writes) {
    this.sequence = sequence;
    this.writes = writes;
    this.operations = Entries.operations(writes.stream().map(write -> write.operation).toList());
  }

  void sent() {
    sends++;
    inFlight = true;
  }

  void stopped() {
    inFlight = false;
  }

  boolean isInFlight() {
    return inFlight;
  }

  boolean wasSent() {
    return sends > 0;
  }

  void fence(boolean wanted) {
    fenced = wanted;
    everFenced |= wanted;
  }

  boolean wasEverFenced() {
    return everFenced;
  }

  boolean isFenced() {
    return fenced;
  }

  void settled(SimWrite.Outcome outcome) {
    writes.forEach(write -> write.settled(outcome));
  }
}
