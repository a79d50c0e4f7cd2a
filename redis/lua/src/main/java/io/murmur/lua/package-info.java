/**
 * A sandboxed Lua 5.1 interpreter in pure Java: {@link io.murmur.lua.LuaMachine}. It is Valkey's interpreter, compiled
 * to WebAssembly ({@code src/main/wasm}) and translated to Java classes during the build.
 */
@NullMarked
package io.murmur.lua;

import org.jspecify.annotations.NullMarked;
