package io.ratiskv.redis.lua;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** Lua's {@code math} library. */
final class MathLibrary {
  private MathLibrary() {}

  static LuaTable create() {
    return new Library("math.")
        .addSimple("abs", in -> Math.abs(in.number(1)))
        .addSimple("ceil", in -> Math.ceil(in.number(1)))
        .addSimple("floor", in -> Math.floor(in.number(1)))
        .addSimple("exp", in -> Math.exp(in.number(1)))
        .addSimple("log", in -> Math.log(in.number(1)))
        .addSimple("sqrt", in -> Math.sqrt(in.number(1)))
        .addSimple("fmod", in -> in.number(1) % in.number(2))
        .addSimple("pow", in -> Operators.power(in.number(1), in.number(2)))
        .addSimple("max", in -> extreme(in, 1))
        .addSimple("min", in -> extreme(in, -1))
        .addSimple("random", MathLibrary::random)
        .add("modf", (lua, in) -> parts(in.number(1)))
        .unsupported(
            "acos asin atan atan2 cos cosh deg frexp ldexp log10 mod rad randomseed sin sinh tan tanh")
        .table()
        .set("huge", Double.POSITIVE_INFINITY)
        .set("pi", Math.PI);
  }

  /** Returns the maximum or minimum. As in C, the result is NaN only if the first argument is. */
  private static double extreme(Arguments in, int sign) {
    double best = in.number(1);
    for (int i = 2; i <= in.size(); i++) {
      best = sign * in.number(i) > sign * best ? in.number(i) : best;
    }
    return best;
  }

  private static List<Object> parts(double number) {
    double whole = number < 0 ? Math.ceil(number) : Math.floor(number);
    return List.of(whole, Math.copySign(Double.isInfinite(number) ? 0 : number - whole, number));
  }

  private static double random(Arguments in) {
    if (in.size() == 0) {
      return ThreadLocalRandom.current().nextDouble();
    }
    long low = in.size() == 1 ? 1 : (int) in.integer(1);
    long high = (int) in.integer(in.size());
    if (low > high || in.size() > 2) {
      throw in.bad(in.size(), low > high ? "interval is empty" : "too many arguments");
    }
    return (double) ThreadLocalRandom.current().nextLong(low, high + 1);
  }
}
