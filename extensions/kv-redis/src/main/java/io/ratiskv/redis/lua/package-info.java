/**
 * A sandboxed interpreter for Lua 5.1, the language of Redis scripts. Internal to the Redis port.
 *
 * <p>{@link io.ratiskv.redis.lua.LuaScript} compiles source to a tree of lambdas, and {@link
 * io.ratiskv.redis.lua.Lua} runs it within bounds on steps, time and memory. Values are {@link
 * io.ratiskv.redis.lua.Lua#NIL}, {@code Boolean}, {@code Double}, {@code String}, {@link
 * io.ratiskv.redis.lua.LuaTable} and {@link io.ratiskv.redis.lua.LuaFunction}. A string holds one
 * byte in each char (ISO 8859-1), so it is binary-safe and compares as unsigned bytes.
 */
@NullMarked
package io.ratiskv.redis.lua;

import org.jspecify.annotations.NullMarked;
