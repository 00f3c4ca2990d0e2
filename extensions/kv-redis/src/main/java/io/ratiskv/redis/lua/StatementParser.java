package io.ratiskv.redis.lua;

import io.ratiskv.redis.lua.Code.Call;
import io.ratiskv.redis.lua.Code.Closure;
import io.ratiskv.redis.lua.Code.Definition;
import io.ratiskv.redis.lua.Code.Expression;
import io.ratiskv.redis.lua.Code.Flow;
import io.ratiskv.redis.lua.Code.Frame;
import io.ratiskv.redis.lua.Code.Index;
import io.ratiskv.redis.lua.Code.Local;
import io.ratiskv.redis.lua.Code.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Compiles the statements of one function, by recursive descent. */
final class StatementParser {
  private static final Set<String> BLOCK_ENDS = Set.of("end", "else", "elseif", "until", Lexer.END);

  private final Lexer in;
  private final Scope scope;
  private final ExpressionParser expressions;

  private StatementParser(Lexer in, Scope scope) {
    this.in = in;
    this.scope = scope;
    this.expressions = new ExpressionParser(in, scope);
  }

  /** Compiles a whole script. */
  static Definition chunk(Lexer in) {
    Scope scope = new Scope(List.of());
    scope.hasVarargs = true;
    Statement body = new StatementParser(in, scope).block();
    in.expect(Lexer.END);
    return new Definition(0, 0, scope.slots(), body);
  }

  /**
   * Compiles the parameters and the body of a function.
   *
   * @param implicit parameters that precede the written ones
   */
  static Definition function(Lexer in, Scope outer, List<String> implicit) {
    Scope scope = outer.nested();
    List<String> parameters = new ArrayList<>(implicit);
    in.expect("(");
    if (!in.isAt(")")) {
      do {
        scope.hasVarargs = in.accept("...");
        if (!scope.hasVarargs) {
          parameters.add(in.name());
        }
      } while (!scope.hasVarargs && in.accept(","));
    }
    in.expect(")");
    scope.declare(parameters);
    StatementParser parser = new StatementParser(in, scope);
    Statement body = scope.hasVarargs ? parser.blockWithArg() : parser.block();
    in.expect("end");
    return new Definition(scope.captured(), parameters.size(), scope.slots(), body);
  }

  /**
   * Compiles the body of a vararg function. The local {@code arg} holds the variable arguments, or
   * nil if the body uses {@code ...}.
   */
  private Statement blockWithArg() {
    int slot = scope.declare(List.of("arg"));
    Statement block = block();
    boolean isNil = scope.usesVarargs;
    return frame -> {
      frame.declare(slot, 1, isNil ? List.of() : List.of(Code.argTable(frame)));
      return block.run(frame);
    };
  }

  private Statement block() {
    int outer = scope.size();
    Statement block = statements();
    scope.truncate(outer);
    return block;
  }

  private Statement statements() {
    in.enter();
    List<Statement> statements = new ArrayList<>();
    for (boolean isLast = false;
        !isLast && !BLOCK_ENDS.contains(in.peek().kind());
        in.accept(";")) {
      isLast = in.isAt("return") || in.isAt("break");
      statements.add(statement());
    }
    in.leave();
    return frame -> {
      frame.lua.enter();
      try {
        for (Statement statement : statements) {
          frame.lua.take(1);
          Flow flow = statement.run(frame);
          if (flow != Flow.NEXT) {
            return flow;
          }
        }
        return Flow.NEXT;
      } finally {
        frame.lua.leave();
      }
    };
  }

  private Statement statement() {
    if (in.accept("if")) {
      return conditional();
    } else if (in.accept("while")) {
      return whileLoop();
    } else if (in.accept("repeat")) {
      return repeatLoop();
    } else if (in.accept("for")) {
      return in.isAt(Lexer.NAME, "=") ? numericLoop() : genericLoop();
    } else if (in.accept("function")) {
      return functionStatement();
    } else if (in.accept("local")) {
      return in.accept("function") ? localFunction() : locals();
    } else if (in.accept("return")) {
      return returnStatement();
    } else if (scope.loops > 0 && in.accept("break")) {
      return frame -> Flow.BREAK;
    } else if (in.accept("do")) {
      Statement block = block();
      in.expect("end");
      return block;
    }
    return callOrAssignment();
  }

  private Statement conditional() {
    List<Expression> conditions = new ArrayList<>();
    List<Statement> blocks = new ArrayList<>();
    do {
      conditions.add(expressions.expression());
      in.expect("then");
      blocks.add(block());
    } while (in.accept("elseif"));
    Statement otherwise = in.accept("else") ? block() : frame -> Flow.NEXT;
    in.expect("end");
    return frame -> {
      for (int i = 0; i < conditions.size(); i++) {
        if (Lua.isTrue(conditions.get(i).value(frame))) {
          return blocks.get(i).run(frame);
        }
      }
      return otherwise.run(frame);
    };
  }

  /** Compiles {@code do … end}, in which these variables take the next slots. */
  private Statement loopBody(List<String> variables) {
    int outer = scope.declare(variables);
    in.expect("do");
    scope.loops++;
    Statement body = block();
    scope.loops--;
    in.expect("end");
    scope.truncate(outer);
    return body;
  }

  /** Repeats an iteration until it breaks or returns. */
  private static Flow loop(Frame frame, Statement iteration) {
    Flow flow;
    do {
      frame.lua.take(1);
      flow = iteration.run(frame);
    } while (flow == Flow.NEXT);
    return flow == Flow.RETURN ? flow : Flow.NEXT;
  }

  private Statement whileLoop() {
    Expression condition = expressions.expression();
    Statement body = loopBody(List.of());
    return frame -> loop(frame, f -> Lua.isTrue(condition.value(f)) ? body.run(f) : Flow.BREAK);
  }

  private Statement repeatLoop() {
    int outer = scope.size();
    scope.loops++;
    Statement body = statements();
    scope.loops--;
    in.expect("until");
    // The condition sees the variables of the body.
    Expression condition = expressions.expression();
    scope.truncate(outer);
    Statement iteration =
        frame -> {
          Flow flow = body.run(frame);
          return flow == Flow.NEXT && Lua.isTrue(condition.value(frame)) ? Flow.BREAK : flow;
        };
    return frame -> loop(frame, iteration);
  }

  private Statement numericLoop() {
    String name = in.name();
    int line = in.expect("=").line();
    Expression start = expressions.expression();
    in.expect(",");
    Expression end = expressions.expression();
    Expression increment = in.accept(",") ? expressions.expression() : Code.constant(1.0);
    int slot = scope.size();
    Statement body = loopBody(List.of(name));
    return frame -> {
      double first = bound(frame, start, "initial value", line);
      double limit = bound(frame, end, "limit", line);
      double step = bound(frame, increment, "step", line);
      // Lua subtracts the step first, which affects the rounding of fractions.
      double[] counter = {first - step};
      return loop(
          frame,
          f -> {
            counter[0] += step;
            f.declare(slot, 1, List.of(counter[0]));
            return (step > 0 ? counter[0] <= limit : limit <= counter[0])
                ? body.run(f)
                : Flow.BREAK;
          });
    };
  }

  private static double bound(Frame frame, Expression expression, String what, int line) {
    Double number = frame.lua.toNumber(expression.value(frame));
    if (number == null) {
      frame.lua.at(line);
      throw frame.lua.error("'for' " + what + " must be a number");
    }
    return number;
  }

  private Statement genericLoop() {
    List<String> names = names();
    int line = in.expect("in").line();
    List<Expression> source = expressions.list();
    int slot = scope.size();
    Statement body = loopBody(names);
    return frame -> {
      List<Object> start = Code.evaluate(frame, source);
      Object[] control = {Lua.nth(start, 2)};
      return loop(
          frame,
          f -> {
            f.lua.at(line);
            List<Object> next =
                f.lua.call(Lua.nth(start, 0), List.of(Lua.nth(start, 1), control[0]));
            control[0] = Lua.nth(next, 0);
            f.declare(slot, names.size(), next);
            return control[0] == Lua.NIL ? Flow.BREAK : body.run(f);
          });
    };
  }

  private List<String> names() {
    List<String> names = new ArrayList<>();
    do {
      names.add(in.name());
    } while (in.accept(","));
    return names;
  }

  private Statement functionStatement() {
    Expression target = expressions.variable();
    while (in.accept(".")) {
      target = expressions.field(target);
    }
    List<String> implicit = List.of();
    if (in.accept(":")) {
      target = expressions.field(target);
      implicit = List.of("self");
    }
    return new Assignment(List.of(target), List.of(function(in, scope, implicit)));
  }

  private Statement localFunction() {
    int slot = scope.declare(List.of(in.name()));
    Definition function = function(in, scope, List.of());
    return frame -> {
      frame.declare(slot, 1, List.of());
      frame.slots[slot].value = function.value(frame);
      return Flow.NEXT;
    };
  }

  private Statement locals() {
    List<String> names = names();
    List<Expression> values = in.accept("=") ? expressions.list() : List.of();
    int slot = scope.declare(names);
    return frame -> {
      frame.lua.take(names.size() / 2);
      frame.declare(slot, names.size(), Code.evaluate(frame, values));
      return Flow.NEXT;
    };
  }

  private Statement returnStatement() {
    boolean isEmpty = BLOCK_ENDS.contains(in.peek().kind()) || in.isAt(";");
    List<Expression> values = isEmpty ? List.of() : expressions.list();
    if (values.size() == 1 && values.get(0) instanceof Call call) {
      return frame -> {
        List<Object> arguments = new ArrayList<>();
        Object function = call.prepare(frame, arguments);
        frame.tailCall = function instanceof Closure closure ? closure : null;
        frame.results = frame.tailCall == null ? frame.lua.call(function, arguments) : arguments;
        return Flow.RETURN;
      };
    }
    return frame -> {
      frame.results = Code.evaluate(frame, values);
      return Flow.RETURN;
    };
  }

  private Statement callOrAssignment() {
    List<Expression> targets = new ArrayList<>(List.of(expressions.suffixed()));
    if (targets.get(0) instanceof Call call) {
      return frame -> {
        var _ = call.values(frame);
        return Flow.NEXT;
      };
    }
    while (in.accept(",")) {
      targets.add(expressions.suffixed());
    }
    if (!targets.stream().allMatch(target -> target instanceof Local || target instanceof Index)) {
      throw in.error("syntax error");
    }
    in.expect("=");
    return new Assignment(targets, expressions.list());
  }
}
