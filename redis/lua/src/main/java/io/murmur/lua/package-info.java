/**
 * Lua 5.1 in a sandbox, in pure Java: {@link io.murmur.lua.LuaMachine}. The interpreter is the one that Valkey has, as a WebAssembly module
 * ({@code src/main/wasm}) of which the build makes Java classes.
 */
@NullMarked
package io.murmur.lua;

import org.jspecify.annotations.NullMarked;
