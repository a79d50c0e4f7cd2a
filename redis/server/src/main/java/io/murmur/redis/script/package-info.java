/**
 * Lua scripts of Redis' clients: {@link io.murmur.redis.script.ScriptCommands} has them run by a {@link io.murmur.redis.script.ScriptMachine}, whose values
 * {@link io.murmur.redis.script.LuaReplies} are answers and back; {@link io.murmur.redis.script.Scripts} keeps their texts.
 *
 * <p>Functions run the same way: {@link io.murmur.redis.script.FunctionCommands} finds them in the {@link io.murmur.redis.script.Libraries} that all nodes share by way of
 * {@link io.murmur.redis.script.SharedLibraries}.
 */
@NullMarked
package io.murmur.redis.script;

import org.jspecify.annotations.NullMarked;
