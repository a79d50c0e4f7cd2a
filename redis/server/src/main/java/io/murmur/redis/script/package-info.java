/**
 * Lua scripts and functions.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.script.ScriptCommands} runs scripts in a {@link io.murmur.redis.script.ScriptMachine}.
 *       {@link io.murmur.redis.script.ScriptStore} stores their source, and {@link io.murmur.redis.script.LuaReplies}
 *       converts between Lua values and replies.
 *   <li>{@link io.murmur.redis.script.FunctionCommands} runs functions from the
 *       {@link io.murmur.redis.script.Libraries} that all nodes share through
 *       {@link io.murmur.redis.script.LibraryStore}.
 * </ul>
 */
@NullMarked
package io.murmur.redis.script;

import org.jspecify.annotations.NullMarked;
