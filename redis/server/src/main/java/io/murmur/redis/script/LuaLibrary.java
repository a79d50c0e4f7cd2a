package io.murmur.redis.script;

import io.murmur.redis.resp.CommandRefusal;
import java.util.List;
import java.util.Locale;

/**
 * Library of functions.
 *
 * @param sha1 of its code
 * @param text its code as a machine takes it
 */
record LuaLibrary(String name, String sha1, byte[] text, List<LuaFunction> functions) {

    private static final String NAME = "name=";

    /**
     * Returns the library that a code is, by its first line alone: its functions are not known yet.
     *
     * @throws CommandRefusal when that line does not say which engine runs it, and what it is called
     */
    static LuaLibrary named(byte[] code) {
        if (!Shebang.isIn(code)) {
            throw new CommandRefusal("ERR Missing library metadata");
        }
        Shebang shebang = Shebang.of(code);
        if (shebang == null || shebang.words().isEmpty()) {
            throw new CommandRefusal("ERR Invalid library metadata");
        }
        String name = null;
        for (String word : shebang.words().subList(1, shebang.words().size())) {
            if (!word.toLowerCase(Locale.ROOT).startsWith(NAME)) {
                throw new CommandRefusal("ERR Invalid metadata value given: " + word);
            }
            if (name != null) {
                throw new CommandRefusal("ERR Invalid metadata value, name argument was given multiple times");
            }
            name = word.substring(NAME.length());
        }
        if (name == null) {
            throw new CommandRefusal("ERR Library name was not given");
        }
        if (!name.matches("\\w+")) {
            throw new CommandRefusal(
                    "ERR Library names can only contain letters, numbers, or underscores(_) and must be"
                            + " at least one character long");
        }
        String engine = shebang.words().get(0).substring(2);
        if (!engine.equalsIgnoreCase("lua")) {
            throw new CommandRefusal("ERR Engine '" + engine + "' not found");
        }
        return new LuaLibrary(name, Scripts.sha1(code), shebang.text(), List.of());
    }

    /** Returns the same library with these functions. */
    LuaLibrary with(List<LuaFunction> registered) {
        return new LuaLibrary(name, sha1, text, registered);
    }

    /** Returns the code as it was loaded. */
    byte[] code() {
        return Shebang.original(text);
    }

    /** Returns what runs to call one of its functions. */
    LuaScript script(LuaFunction function) {
        boolean isReading = function.flags().contains(ScriptFlag.NO_WRITES);
        return new LuaScript(sha1, text, isReading ? LuaScript.Access.READ : LuaScript.Access.WRITE, function.name());
    }
}
