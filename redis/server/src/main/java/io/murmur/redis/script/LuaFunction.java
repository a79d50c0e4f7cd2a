package io.murmur.redis.script;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The metadata that a library passes to {@code redis.register_function}. */
record LuaFunction(String name, @Nullable String description, Set<ScriptFlag> flags) {}
