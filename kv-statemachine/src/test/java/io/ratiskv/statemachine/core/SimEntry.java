package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Command;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An entry of the log, with its effects once it is committed. */
final class SimEntry {
  final long index;
  final long term;

  /** The encoded entry; null for an internal Raft entry, which the state machine never sees. */
  final byte @Nullable [] bytes;

  final List<SimMessage> requests;
  final List<Command> commands;

  /** The term in which the leader's clock was read; 0 if it was not. */
  final long readingTerm;

  final long reading;

  /** The simulated time at which the entry was created. */
  final long madeMillis;

  /** The leader that replies to the requests; null if none does. */
  final @Nullable SimLeader origin;

  private @Nullable Effect effect;
  private boolean digested;
  private long digest;

  /** The model's replies, and its state after the entry. */
  record Effect(List<SimResponse> responses, int sessions, int keys, long bytes) {}

  SimEntry(
      long index,
      long term,
      byte @Nullable [] bytes,
      List<SimMessage> requests,
      @Nullable SimLeader origin,
      long readingTerm,
      long reading,
      long madeMillis) {
    this.index = index;
    this.term = term;
    this.bytes = bytes;
    this.requests = requests;
    this.commands = requests.stream().map(SimMessage::command).toList();
    this.origin = origin;
    this.readingTerm = readingTerm;
    this.reading = reading;
    this.madeMillis = madeMillis;
  }

  void committed(Effect does) {
    effect = does;
  }

  Effect effect() {
    if (effect == null) {
      throw new AssertionError("entry " + index + " is not committed");
    }
    return effect;
  }

  /** Returns whether the digest equals that of the replica that applied the entry first. */
  boolean hasDigest(long other) {
    if (!digested) {
      digested = true;
      digest = other;
    }
    return digest == other;
  }
}
