package io.ratiskv.redis.lua;

import io.ratiskv.redis.lua.Code.Call;
import io.ratiskv.redis.lua.Code.Cell;
import io.ratiskv.redis.lua.Code.Expression;
import io.ratiskv.redis.lua.Code.Field;
import io.ratiskv.redis.lua.Code.Index;
import io.ratiskv.redis.lua.Code.Local;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Compiles the expressions of one function, by precedence climbing. */
final class ExpressionParser {
  private static final int UNARY = 7;

  private final Lexer in;
  private final Scope scope;

  ExpressionParser(Lexer in, Scope scope) {
    this.in = in;
    this.scope = scope;
  }

  Expression expression() {
    return above(0);
  }

  List<Expression> list() {
    List<Expression> list = new ArrayList<>();
    do {
      list.add(expression());
    } while (in.accept(","));
    return list;
  }

  /** Returns the precedence of a binary operator, or 0 for any other token. */
  private static int precedence(String symbol) {
    return switch (symbol) {
      case "or" -> 1;
      case "and" -> 2;
      case "<", ">", "<=", ">=", "~=", "==" -> 3;
      case ".." -> 4;
      case "+", "-" -> 5;
      case "*", "/", "%" -> 6;
      case "^" -> 8;
      default -> 0;
    };
  }

  private Expression above(int limit) {
    in.enter();
    Expression left = in.isAt("not") || in.isAt("-") || in.isAt("#") ? unary() : simple();
    while (precedence(in.peek().kind()) > limit) {
      String symbol = in.take().kind();
      boolean isRightAssociative = symbol.equals("..") || symbol.equals("^");
      left = binary(symbol, left, above(precedence(symbol) - (isRightAssociative ? 1 : 0)));
    }
    in.leave();
    return left;
  }

  private Expression unary() {
    String symbol = in.take().kind();
    Expression operand = above(UNARY);
    int line = in.lastLine();
    return frame -> {
      Object value = frame.value(operand);
      frame.lua.at(line);
      return Operators.unary(frame.lua, symbol, value);
    };
  }

  private Expression binary(String symbol, Expression left, Expression right) {
    if (symbol.equals("and") || symbol.equals("or")) {
      boolean continuesIf = symbol.equals("and");
      return frame -> {
        Object first = frame.value(left);
        return Lua.isTrue(first) == continuesIf ? frame.value(right) : first;
      };
    }
    Operators.Binary operator = Operators.binary(symbol);
    int line = in.lastLine();
    // Only a concatenation copies its operands.
    boolean copies = symbol.equals("..");
    return frame -> {
      Cell first = copies ? new Cell(frame.value(left)) : frame.operand(left);
      Object second = frame.value(right);
      frame.lua.at(line);
      return operator.apply(frame.lua, first.value, second);
    };
  }

  private Expression simple() {
    if (in.isAt(Lexer.LITERAL)) {
      return Code.constant(in.take().value());
    } else if (in.isAt("true") || in.isAt("false")) {
      return Code.constant(in.take().kind().equals("true"));
    } else if (in.accept("nil")) {
      return Code.nil();
    } else if (in.accept("function")) {
      return StatementParser.function(in, scope, List.of());
    } else if (in.isAt("{")) {
      return table();
    } else if (scope.hasVarargs && in.accept("...")) {
      scope.usesVarargs = true;
      return new Code.Varargs();
    }
    return suffixed();
  }

  /** Compiles a variable or a parenthesized expression, with its indices and calls. */
  Expression suffixed() {
    Expression value = primary();
    while (true) {
      if (in.accept(".")) {
        value = field(value);
      } else if (in.accept("[")) {
        Expression key = expression();
        value = new Index(value, key, in.expect("]").line());
      } else if (in.accept(":")) {
        value = call(value, in.name());
      } else if (in.isAt("(") || in.isAt("{") || isAtString()) {
        value = call(value, null);
      } else {
        return value;
      }
    }
  }

  private Expression primary() {
    if (in.isAt(Lexer.NAME)) {
      return variable();
    }
    if (!in.accept("(")) {
      throw in.error("unexpected symbol");
    }
    Expression inner = expression();
    in.expect(")");
    return inner instanceof Code.Parenthesized ? inner : new Code.Parenthesized(inner);
  }

  Expression variable() {
    int slot = scope.slot(String.valueOf(in.peek().value()));
    if (slot < 0) {
      return field(frame -> frame.lua.globals());
    }
    in.expect(Lexer.NAME);
    return new Local(slot, slot >= scope.captured());
  }

  /** Compiles a field access, taking the next token as the field name. */
  Expression field(Expression table) {
    return new Index(table, Code.constant(in.name()), in.lastLine());
  }

  private boolean isAtString() {
    return in.isAt(Lexer.LITERAL) && in.peek().value() instanceof String;
  }

  private Expression call(Expression target, @Nullable String method) {
    int line = in.peek().line();
    if (in.isAt("{") || isAtString()) {
      return new Call(target, method, List.of(simple()), line);
    }
    in.expect("(");
    List<Expression> arguments = in.isAt(")") ? List.of() : list();
    in.expect(")");
    return new Call(target, method, arguments, line);
  }

  private Expression table() {
    List<Field> fields = new ArrayList<>();
    in.expect("{");
    while (!in.isAt("}")) {
      Expression key = null;
      if (in.isAt(Lexer.NAME, "=")) {
        key = Code.constant(in.name());
        in.expect("=");
      } else if (in.accept("[")) {
        key = expression();
        in.expect("]");
        in.expect("=");
      }
      fields.add(new Field(key, expression()));
      if (!in.accept(",") && !in.accept(";")) {
        break;
      }
    }
    in.expect("}");
    return frame -> Code.construct(frame, fields);
  }
}
