package io.ratiskv.redis.lua;

import java.util.List;

/** A function value. Call it through {@link Lua}, which keeps the call stack. */
@FunctionalInterface
public interface LuaFunction {
  List<Object> call(Lua lua, Arguments arguments);
}
