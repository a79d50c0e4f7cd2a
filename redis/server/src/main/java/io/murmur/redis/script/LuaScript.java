package io.murmur.redis.script;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.require;

import io.murmur.redis.resp.CommandException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executable Lua code: either an {@code EVAL} script, or a library and the function to call in it.
 *
 * @param sha1 the hexadecimal digest of the source code, as used by {@code EVALSHA}
 * @param function the function name, or null for an {@code EVAL} script
 */
record LuaScript(
        String sha1, byte[] text, Access access, @Nullable String function) {

    /** The chunk name of libraries in error messages. */
    static final String LIBRARY = "user_function";

    static final String COMPILE_ERROR = "ERR Error compiling script (new function): ";

    /** The access mode that a script declares through its flags. */
    enum Access {
        /**
         * The script has no shebang, so the command ({@code EVAL} or {@code EVAL_RO}) determines whether it may write.
         */
        UNKNOWN,
        READ,
        WRITE
    }

    /**
     * Creates a script from its source code.
     *
     * @throws CommandException if the shebang is malformed or has an unknown engine, option or flag
     */
    static LuaScript of(byte[] text) {
        String sha1 = ScriptStore.sha1(text);
        if (!Shebang.isPresent(text)) {
            return new LuaScript(sha1, text, Access.UNKNOWN, null);
        }
        Shebang shebang = require(Shebang.of(text), "ERR Invalid script shebang");
        List<String> words = shebang.tokens();
        check(!words.isEmpty(), "ERR Invalid engine in script shebang");
        if (!words.get(0).equals("#!lua")) {
            throw new CommandException("ERR Unexpected engine in script shebang: " + words.get(0));
        }
        Access access = Access.WRITE;
        for (String word : words.subList(1, words.size())) {
            if (!word.startsWith("flags=")) {
                throw new CommandException("ERR Unknown lua shebang option: " + word);
            }
            for (String name : word.substring("flags=".length()).split(",")) {
                ScriptFlag flag = ScriptFlag.of(name);
                if (flag == null && !name.isEmpty()) {
                    throw new CommandException("ERR Unexpected flag in script shebang: " + name);
                }
                access = flag == ScriptFlag.NO_WRITES ? Access.READ : access;
            }
        }
        return new LuaScript(sha1, shebang.text(), access, null);
    }

    /** Returns the chunk name used in error messages. */
    String chunkName() {
        return function == null ? "user_script" : LIBRARY;
    }

    /** Appends the script's name and the line, which is 0 if unknown, to an error message. */
    String withLocation(String message, int line) {
        String location = " script: " + (function == null ? sha1 : function) + ", on @" + chunkName();
        return line == 0 ? withCode(message) + location : message + location + ":" + line + ".";
    }

    /**
     * Prepends {@code ERR} unless the message starts with an error code. A single letter, as in "C stack overflow", is
     * not a code.
     */
    static String withCode(String message) {
        return message.matches("(?s)\\p{Upper}[\\p{Upper}\\d_]+ .*") ? message : "ERR " + message;
    }
}
