package io.ratiskv.redis.lua;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One run of a script: its globals, its call stack and its budget. Not thread-safe.
 *
 * <p>Each statement costs one step, as do every 64 bytes copied or compared. Steps are charged
 * before memory is allocated, so they also bound the memory. A time limit bounds all other work.
 */
public final class Lua {
  /** The type of {@link #NIL}. */
  public enum Nil {
    NIL
  }

  /** Lua's {@code nil}. */
  public static final Nil NIL = Nil.NIL;

  /**
   * The thread stack size needed for scripts at the nesting limits. Catching a stack overflow is
   * not enough: if it interrupts a class initializer, the class stays unusable in this JVM.
   */
  public static final long STACK_BYTES = 16 << 20;

  private static final int MAX_STEPS = 500_000;
  private static final int MAX_SECONDS = 5;
  private static final int BYTES_PER_STEP = 64;
  private static final int MAX_DEPTH = 400;

  /** The limit on nested blocks and expressions, summed over all running functions. */
  private static final int MAX_NESTING = 10_000;

  /** An entry of the call stack. */
  private static final class Activation {
    /** The line being executed; 0 for a library function. */
    private int line;

    /** Whether this function replaced its caller's frame through a tail call. */
    private boolean isTail;
  }

  private final long startNanos = System.nanoTime();
  private final List<Activation> stack = new ArrayList<>();
  private final LuaTable strings = StringLibrary.create();
  private final LuaTable globals = BaseLibrary.create().set("string", strings);
  private long steps;
  private int nesting;

  public LuaTable globals() {
    return globals;
  }

  LuaTable strings() {
    return strings;
  }

  /**
   * Runs a script, and returns its first result.
   *
   * @throws LuaError if it fails or exceeds its budget
   */
  public Object run(LuaScript script) {
    return nth(call(script.main(), List.of()), 0);
  }

  /** Charges steps to the budget, and throws if the step or time limit is exceeded. */
  public void take(long count) {
    steps += count;
    if (steps > MAX_STEPS
        || System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(MAX_SECONDS)) {
      throw exceeded();
    }
  }

  public void takeForBytes(long bytes) {
    take(bytes / BYTES_PER_STEP);
  }

  /** Returns how many bytes may still be copied. */
  public int bytesLeft() {
    return (int) (MAX_STEPS - steps) * BYTES_PER_STEP;
  }

  /** Returns the error for an exhausted budget. */
  public static LuaError exceeded() {
    return LuaError.fatal("the script exceeded " + MAX_STEPS + " steps or " + MAX_SECONDS + " s");
  }

  List<Object> call(Object callee, List<Object> arguments) {
    if (!(callee instanceof LuaFunction function)) {
      if (!(Operators.metamethod(callee, "__call") instanceof LuaFunction handler)) {
        throw error("attempt to call a " + type(callee) + " value");
      }
      List<Object> all = new ArrayList<>(arguments);
      all.add(0, callee);
      return call(handler, all);
    }
    if (stack.size() >= MAX_DEPTH) {
      throw LuaError.fatal(where(0) + "stack overflow: more than " + MAX_DEPTH + " nested calls");
    }
    take(1 + arguments.size() / 2);
    stack.add(new Activation());
    try {
      return function.call(this, new Arguments(this, arguments));
    } finally {
      stack.removeLast();
    }
  }

  /** Enters a block or an expression. Unless this throws, {@link #leave} must follow. */
  void enter() {
    if (nesting == MAX_NESTING) {
      throw LuaError.fatal(
          where(0) + "stack overflow: more than " + MAX_NESTING + " nested blocks and expressions");
    }
    nesting++;
  }

  void leave() {
    nesting--;
  }

  /** Records the line that the current function executes. */
  void at(int line) {
    stack.getLast().line = line;
  }

  void tailCalled() {
    stack.getLast().isTail = true;
  }

  /** Returns the source position {@code level} frames up the call stack, as a message prefix. */
  String where(long level) {
    long left = level;
    for (int i = stack.size() - 1; i >= 0 && left >= 0; i--) {
      Activation activation = stack.get(i);
      if (left == 0) {
        return activation.line == 0 ? "" : LuaScript.position(activation.line);
      }
      left -= activation.isTail ? 2 : 1;
    }
    return "";
  }

  LuaError error(String message) {
    return LuaError.of(where(0) + message);
  }

  /** Returns the error for a feature that Redis has and this interpreter lacks. */
  LuaError unsupported(int level, String what) {
    return LuaError.fatal(where(level) + what + " is not supported");
  }

  /** Returns the length of a table, and fails if it is undefined. */
  int length(LuaTable table, int level) {
    int length = table.length();
    if (length < 0) {
      throw unsupported(level, "the length of a table with nil between its elements");
    }
    return length;
  }

  /** Converts a number or a numeric string to a number; returns null for any other value. */
  @Nullable Double toNumber(Object value) {
    if (value instanceof String text) {
      takeForBytes(text.length());
      return LuaNumbers.parse(text);
    }
    return value instanceof Double number ? number : null;
  }

  static Object nth(List<Object> values, int index) {
    return index < values.size() ? values.get(index) : NIL;
  }

  static boolean isTrue(Object value) {
    return value != NIL && !value.equals(false);
  }

  static String type(Object value) {
    return switch (value) {
      case Double _ -> "number";
      case String _ -> "string";
      case Boolean _ -> "boolean";
      case LuaTable _ -> "table";
      default -> value == NIL ? "nil" : "function";
    };
  }
}
