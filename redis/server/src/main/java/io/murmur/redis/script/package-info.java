/**
 * Lua scripts of Redis' clients: {@link io.murmur.node.redis.script.ScriptCommands} has them run by a {@link io.murmur.node.redis.script.ScriptMachine}, whose values
 * {@link io.murmur.node.redis.script.LuaReplies} are answers and back; {@link io.murmur.node.redis.script.Scripts} keeps their texts.
 *
 * <p>Functions run the same way: {@link io.murmur.node.redis.script.FunctionCommands} finds them in the {@link io.murmur.node.redis.script.Libraries} that all nodes share by way of
 * {@link io.murmur.node.redis.script.SharedLibraries}.
 */
@NullMarked
package io.murmur.node.redis.script;

import org.jspecify.annotations.NullMarked;
