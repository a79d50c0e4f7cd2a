package io.murmur.redis.script;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Function of a library, as the library has registered it. */
record LuaFunction(String name, @Nullable String description, Set<ScriptFlag> flags) {}
