package io.ratiskv.redis.lua;

import io.ratiskv.redis.lua.Code.Cell;
import io.ratiskv.redis.lua.Code.Expression;
import io.ratiskv.redis.lua.Code.Flow;
import io.ratiskv.redis.lua.Code.Frame;
import io.ratiskv.redis.lua.Code.Index;
import io.ratiskv.redis.lua.Code.Local;
import io.ratiskv.redis.lua.Code.Statement;
import java.util.List;

/**
 * Evaluates the targets and the values from left to right, and assigns from right to left.
 *
 * @param targets each is a {@link Local} or an {@link Index}
 */
record Assignment(List<Expression> targets, List<Expression> sources) implements Statement {
  @Override
  public Flow run(Frame frame) {
    frame.lua.take(targets.size() - 1L);
    Cell[] tables = new Cell[targets.size()];
    Cell[] keys = new Cell[targets.size()];
    for (int i = 0; i < targets.size(); i++) {
      if (targets.get(i) instanceof Index index) {
        tables[i] = frame.operand(index.container());
        keys[i] = frame.operand(index.key());
      } else {
        Cell variable = variable(frame, i);
        detach(variable, tables, i);
        detach(variable, keys, i);
      }
    }
    List<Object> values = Code.evaluate(frame, sources);
    for (int i = targets.size() - 1; i >= 0; i--) {
      if (targets.get(i) instanceof Index index) {
        frame.lua.at(index.line());
        Operators.assign(frame.lua, tables[i].value, keys[i].value, Lua.nth(values, i));
      } else {
        variable(frame, i).value = Lua.nth(values, i);
      }
    }
    return Flow.NEXT;
  }

  private Cell variable(Frame frame, int target) {
    return frame.slots[((Local) targets.get(target)).slot()];
  }

  /**
   * Copies a variable's current value into the earlier targets that use it as a table or key,
   * because this statement assigns the variable before it assigns those targets.
   */
  private static void detach(Cell variable, Cell[] operands, int count) {
    for (int i = 0; i < count; i++) {
      if (variable.equals(operands[i])) {
        operands[i] = new Cell(variable.value);
      }
    }
  }
}
