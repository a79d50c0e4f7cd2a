package io.murmur.redis.script;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.require;

import io.murmur.redis.resp.CommandException;
import java.util.List;
import java.util.Locale;

/**
 * A Lua function library, as loaded by {@code FUNCTION LOAD}.
 *
 * @param sha1 the digest of the original source code
 * @param text the source code with the shebang line commented out
 */
record LuaLibrary(String name, String sha1, byte[] text, List<LuaFunction> functions) {

    private static final String NAME = "name=";

    /**
     * Creates a library from its shebang line. The functions are unknown until the code has run.
     *
     * @throws CommandException if the shebang lacks a valid engine or library name
     */
    static LuaLibrary parse(byte[] code) {
        check(Shebang.isPresent(code), "ERR Missing library metadata");
        Shebang shebang = require(Shebang.of(code), "ERR Invalid library metadata");
        check(!shebang.tokens().isEmpty(), "ERR Invalid library metadata");
        String name = null;
        for (String word : shebang.tokens().subList(1, shebang.tokens().size())) {
            check(word.toLowerCase(Locale.ROOT).startsWith(NAME), "ERR Invalid metadata value given: " + word);
            check(name == null, "ERR Invalid metadata value, name argument was given multiple times");
            name = word.substring(NAME.length());
        }
        name = require(name, "ERR Library name was not given");
        if (!name.matches("\\w+")) {
            throw new CommandException(
                    "ERR Library names can only contain letters, numbers, or underscores(_) and must be"
                            + " at least one character long");
        }
        String engine = shebang.tokens().get(0).substring(2);
        check(engine.equalsIgnoreCase("lua"), "ERR Engine '" + engine + "' not found");
        return new LuaLibrary(name, ScriptStore.sha1(code), shebang.text(), List.of());
    }

    /** Returns the same library with these functions. */
    LuaLibrary with(List<LuaFunction> registered) {
        return new LuaLibrary(name, sha1, text, registered);
    }

    /** Returns the code as it was loaded. */
    byte[] code() {
        return Shebang.original(text);
    }

    /** Returns the script that calls a function of this library. */
    LuaScript script(LuaFunction function) {
        boolean isReadOnly = function.flags().contains(ScriptFlag.NO_WRITES);
        return new LuaScript(sha1, text, isReadOnly ? LuaScript.Access.READ : LuaScript.Access.WRITE, function.name());
    }
}
