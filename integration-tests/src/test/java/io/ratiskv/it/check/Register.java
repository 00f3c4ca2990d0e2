package io.ratiskv.it.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.it.check.Operation.Kind;
import java.util.List;

/**
 * The sequential model of one key, against which histories are checked. Its states are {@link
 * Values}.
 */
final class Register {
  /** Returned instead of a state if the operation's result is impossible in the current state. */
  static final int REFUSED = -1;

  private final Values values = new Values();
  private final Kind[] kinds;
  private final byte[][] inputs;
  private final int[] lengths;

  /** The value that a get read or a put wrote; {@link Values#ABSENT} for a delete. */
  private final int[] whole;

  /** Whether each operation succeeded. Only then is {@code met} (the key existed) known. */
  private final boolean[] answered;

  private final boolean[] met;

  Register(List<Operation> operations) {
    int count = operations.size();
    kinds = new Kind[count];
    inputs = new byte[count][];
    lengths = new int[count];
    whole = new int[count];
    answered = new boolean[count];
    met = new boolean[count];
    for (int i = 0; i < count; i++) {
      Operation operation = operations.get(i);
      Output output = operation.output();
      kinds[i] = operation.kind();
      inputs[i] = operation.input().getBytes(UTF_8);
      lengths[i] = output.length();
      answered[i] = operation.isOk();
      met[i] = output.found();
      whole[i] =
          switch (operation.kind()) {
            case GET -> output.found() ? values.of(output.value().getBytes(UTF_8)) : Values.ABSENT;
            case PUT, PUT_IF_ABSENT -> values.of(inputs[i]);
            case APPEND, DELETE -> Values.ABSENT;
          };
    }
  }

  /** Returns the state after the operation, or {@link #REFUSED}. */
  int step(int state, int operation) {
    return switch (kinds[operation]) {
      case GET -> state == whole[operation] ? state : REFUSED;
      case PUT -> whole[operation];
      case APPEND -> append(state, operation);
      case DELETE -> mayMeet(state, operation) ? Values.ABSENT : REFUSED;
      case PUT_IF_ABSENT ->
          !mayMeet(state, operation) ? REFUSED : state == Values.ABSENT ? whole[operation] : state;
    };
  }

  private boolean mayMeet(int state, int operation) {
    return !answered[operation] || met[operation] == (state != Values.ABSENT);
  }

  private int append(int state, int operation) {
    byte[] tail = inputs[operation];
    int length = lengths[operation];
    if (length != Output.UNSAID && length != values.length(state) + tail.length) {
      return REFUSED;
    }
    return values.append(state, tail);
  }

  /** Returns false if no appends can lead from the state to one in which {@code goal} is valid. */
  boolean mayLeadTo(int state, int goal) {
    return switch (kinds[goal]) {
      case GET -> values.isPrefix(state, whole[goal]);
      case PUT -> true;
      case APPEND ->
          lengths[goal] == Output.UNSAID
              || values.length(state) <= lengths[goal] - inputs[goal].length;
      case DELETE, PUT_IF_ABSENT -> met[goal] || state == Values.ABSENT;
    };
  }

  /** Returns whether the operation replaces the value with one that may lead to {@code goal}. */
  boolean replacesAndMayLeadTo(int operation, int goal) {
    return switch (kinds[operation]) {
      case GET, APPEND -> false;
      case PUT, PUT_IF_ABSENT, DELETE -> mayLeadTo(whole[operation], goal);
    };
  }

  String describe(int state) {
    return values.describe(state);
  }
}
