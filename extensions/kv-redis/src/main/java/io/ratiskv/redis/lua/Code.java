package io.ratiskv.redis.lua;

import static io.ratiskv.redis.lua.Lua.NIL;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The nodes that a script is compiled to. They are immutable, so all runs share them. */
final class Code {
  /** A local variable. Closures share it. */
  static final class Cell {
    Object value;

    Cell(Object value) {
      this.value = value;
    }
  }

  /** One call of a function. Its first slots are the variables that it has captured. */
  static final class Frame {
    final Lua lua;
    final Cell[] slots;
    final List<Object> varargs;

    /** The function's return values, or the arguments of its tail call. */
    List<Object> results = List.of();

    @Nullable Closure tailCall;

    Frame(Lua lua, Cell[] slots, List<Object> varargs) {
      this.lua = lua;
      this.slots = slots;
      this.varargs = varargs;
    }

    /** Evaluates a subexpression, enforcing the nesting limit. */
    Object value(Expression part) {
      lua.enter();
      try {
        return part.value(this);
      } finally {
        lua.leave();
      }
    }

    private List<Object> values(Multiple part) {
      lua.enter();
      try {
        return part.values(this);
      } finally {
        lua.leave();
      }
    }

    /**
     * Evaluates an operand that is used after other expressions have run. Lua does not copy a local
     * variable of the running function, so the operation sees what they assign to it.
     */
    Cell operand(Expression part) {
      Expression inner = part instanceof Parenthesized outer ? outer.inner() : part;
      return inner instanceof Local local && local.isOwn()
          ? slots[local.slot()]
          : new Cell(value(part));
    }

    /** Creates {@code count} variables, starting at slot {@code first}. */
    void declare(int first, int count, List<Object> values) {
      for (int i = 0; i < count; i++) {
        slots[first + i] = new Cell(Lua.nth(values, i));
      }
    }
  }

  enum Flow {
    NEXT,
    BREAK,
    RETURN
  }

  @FunctionalInterface
  interface Statement {
    Flow run(Frame frame);
  }

  @FunctionalInterface
  interface Expression {
    Object value(Frame frame);
  }

  /** An expression that expands to all its values if it is the last in a list. */
  interface Multiple extends Expression {
    List<Object> values(Frame frame);

    @Override
    default Object value(Frame frame) {
      return Lua.nth(values(frame), 0);
    }
  }

  record Varargs() implements Multiple {
    @Override
    public List<Object> values(Frame frame) {
      return frame.varargs;
    }
  }

  /** A parenthesized expression. It yields exactly one value and is not assignable. */
  record Parenthesized(Expression inner) implements Expression {
    @Override
    public Object value(Frame frame) {
      return frame.value(inner);
    }
  }

  /**
   * A reference to a local variable.
   *
   * @param isOwn false if the variable belongs to an enclosing function
   */
  record Local(int slot, boolean isOwn) implements Expression {
    @Override
    public Object value(Frame frame) {
      return frame.slots[slot].value;
    }
  }

  record Index(Expression container, Expression key, int line) implements Expression {
    @Override
    public Object value(Frame frame) {
      Cell table = frame.operand(container);
      Object name = frame.value(key);
      frame.lua.at(line);
      return Operators.index(frame.lua, table.value, name);
    }
  }

  /**
   * A function or method call.
   *
   * @param method null unless the call has the form {@code target:method(…)}
   */
  record Call(Expression target, @Nullable String method, List<Expression> arguments, int line)
      implements Multiple {
    @Override
    public List<Object> values(Frame frame) {
      List<Object> values = new ArrayList<>();
      Object function = prepare(frame, values);
      return frame.lua.call(function, values);
    }

    /** Adds the arguments to a list, and returns the function. */
    Object prepare(Frame frame, List<Object> values) {
      Object function = frame.value(target);
      if (method != null) {
        values.add(function);
        frame.lua.at(line);
        function = Operators.index(frame.lua, function, method);
      }
      values.addAll(evaluate(frame, arguments));
      frame.lua.at(line);
      return function;
    }
  }

  /**
   * A function definition.
   *
   * @param captured the number of variables in scope at the definition
   * @param slots the captured variables plus the maximum number of its own locals in scope
   */
  record Definition(int captured, int parameters, int slots, Statement body) implements Expression {
    private static final int SLOTS_PER_STEP = 4;

    @Override
    public Object value(Frame frame) {
      frame.lua.take(1 + captured / SLOTS_PER_STEP);
      return new Closure(this, Arrays.copyOf(frame.slots, captured));
    }
  }

  static final class Closure implements LuaFunction {
    private final Definition definition;
    private final Cell[] captured;

    Closure(Definition definition, Cell[] captured) {
      this.definition = definition;
      this.captured = captured;
    }

    @Override
    public List<Object> call(Lua lua, Arguments arguments) {
      Frame frame = run(lua, arguments);
      while (frame.tailCall != null) {
        lua.tailCalled();
        frame = frame.tailCall.run(lua, new Arguments(lua, frame.results));
      }
      return frame.results;
    }

    private Frame run(Lua lua, Arguments arguments) {
      int parameters = definition.parameters();
      Frame frame =
          new Frame(
              lua, Arrays.copyOf(captured, definition.slots()), arguments.from(parameters + 1));
      frame.declare(definition.captured(), parameters, arguments.from(1));
      definition.body().run(frame);
      return frame;
    }
  }

  /** A field of a table constructor; the key is null for a positional element. */
  record Field(@Nullable Expression key, Expression value) {}

  /** Lua stores the list elements of a constructor in groups of this size. */
  private static final int ELEMENTS_PER_STORE = 50;

  private Code() {}

  static List<Object> evaluate(Frame frame, List<Expression> expressions) {
    List<Object> values = new ArrayList<>();
    for (int i = 0; i < expressions.size(); i++) {
      add(frame, expressions.get(i), i == expressions.size() - 1, values);
    }
    return values;
  }

  private static void add(Frame frame, Expression expression, boolean isLast, List<Object> to) {
    if (isLast && expression instanceof Multiple multiple) {
      List<Object> values = frame.values(multiple);
      frame.lua.take(values.size() / 2);
      to.addAll(values);
    } else {
      to.add(frame.value(expression));
    }
  }

  static LuaTable construct(Frame frame, List<Field> fields) {
    frame.lua.take(1 + fields.size());
    LuaTable table = new LuaTable();
    List<Object> list = new ArrayList<>();
    int stored = 0;
    int reserved = 0;
    for (int i = 0; i < fields.size(); i++) {
      if (list.size() - stored == ELEMENTS_PER_STORE) {
        table.setList(list, stored);
        stored = list.size();
      }
      Field field = fields.get(i);
      boolean isLast = i == fields.size() - 1;
      if (field.key() == null) {
        add(frame, field.value(), isLast, list);
        reserved += isLast && field.value() instanceof Multiple ? 0 : 1;
      } else {
        Cell key = frame.operand(field.key());
        Object value = frame.value(field.value());
        Operators.assign(frame.lua, table, key.value, value);
      }
    }
    table.setList(list, stored);
    return table.withCapacity(Math.max(list.size(), roundedSize(reserved)));
  }

  /** Lua's compiler rounds the size of a constructor's list up to four significant bits. */
  private static int roundedSize(int size) {
    int unit = Math.max(1, Integer.highestOneBit(size) / 8);
    return Math.ceilDiv(size, unit) * unit;
  }

  /** Returns the table {@code arg} of a function with variable arguments. */
  static LuaTable argTable(Frame frame) {
    int count = frame.varargs.size();
    frame.lua.take(1L + count);
    return LuaTable.of(frame.varargs).set("n", (double) count).withCapacity(count);
  }

  static Expression constant(Object value) {
    return frame -> value;
  }

  static Expression nil() {
    return constant(NIL);
  }
}
