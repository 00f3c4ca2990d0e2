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

    /** What it returns, or the arguments of its tail call. */
    List<Object> results = List.of();

    @Nullable Closure tailCall;

    Frame(Lua lua, Cell[] slots, List<Object> varargs) {
      this.lua = lua;
      this.slots = slots;
      this.varargs = varargs;
    }

    /** Creates the variables from a slot on. */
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

  /** An expression that gives all its values if it is the last in a list. */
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

  /** Parentheses leave one value, which cannot be assigned to. */
  record Parenthesized(Expression inner) implements Expression {
    @Override
    public Object value(Frame frame) {
      return inner.value(frame);
    }
  }

  /**
   * @param isOwn false if it belongs to an enclosing function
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
      Object table = container.value(frame);
      Object name = key.value(frame);
      frame.lua.at(line);
      return Operators.index(frame.lua, table, name);
    }
  }

  /**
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
      Object function = target.value(frame);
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
   * @param captured the variables that are in scope where it is defined
   * @param slots those, and the most variables that it has itself at one time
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

  /** A field of a table constructor; the key is null for an element of its list. */
  record Field(@Nullable Expression key, Expression value) {}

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
      List<Object> values = multiple.values(frame);
      frame.lua.take(values.size() / 2);
      to.addAll(values);
    } else {
      to.add(expression.value(frame));
    }
  }

  static LuaTable construct(Frame frame, List<Field> fields) {
    frame.lua.take(1 + fields.size());
    LuaTable table = new LuaTable();
    List<Object> list = new ArrayList<>();
    for (int i = 0; i < fields.size(); i++) {
      Field field = fields.get(i);
      if (field.key() == null) {
        add(frame, field.value(), i == fields.size() - 1, list);
      } else {
        Object key = field.key().value(frame);
        Operators.assign(frame.lua, table, key, field.value().value(frame));
      }
    }
    table.setList(list);
    return table;
  }

  static Expression constant(Object value) {
    return frame -> value;
  }

  static Expression nil() {
    return constant(NIL);
  }
}
