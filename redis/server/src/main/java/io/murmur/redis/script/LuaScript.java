package io.murmur.redis.script;

import io.murmur.redis.resp.CommandRefusal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Text that runs for a client: a script of its own, or a library of which a function is called.
 *
 * @param sha1 of all of the text, in hexadecimal digits: the name by which clients call a script
 * @param function null for a script of its own
 */
record LuaScript(
        String sha1, byte[] text, Access access, @Nullable String function) {

    /** What libraries are called in errors. */
    static final String LIBRARY = "user_function";

    static final String COMPILE_ERROR = "ERR Error compiling script (new function): ";

    /** What a script says that it does. */
    enum Access {
        /** Nothing is said: what it may do is up to the command that runs it. */
        UNKNOWN,
        READ,
        WRITE
    }

    /** @throws CommandRefusal when the first line says what there is not */
    static LuaScript of(byte[] text) {
        String sha1 = Scripts.sha1(text);
        if (!Shebang.isIn(text)) {
            return new LuaScript(sha1, text, Access.UNKNOWN, null);
        }
        Shebang shebang = Shebang.of(text);
        if (shebang == null) {
            throw new CommandRefusal("ERR Invalid script shebang");
        }
        List<String> words = shebang.words();
        if (words.isEmpty()) {
            throw new CommandRefusal("ERR Invalid engine in script shebang");
        }
        if (!words.get(0).equals("#!lua")) {
            throw new CommandRefusal("ERR Unexpected engine in script shebang: " + words.get(0));
        }
        Access access = Access.WRITE;
        for (String word : words.subList(1, words.size())) {
            if (!word.startsWith("flags=")) {
                throw new CommandRefusal("ERR Unknown lua shebang option: " + word);
            }
            for (String name : word.substring("flags=".length()).split(",")) {
                ScriptFlag flag = ScriptFlag.of(name);
                if (flag == null && !name.isEmpty()) {
                    throw new CommandRefusal("ERR Unexpected flag in script shebang: " + name);
                }
                access = flag == ScriptFlag.NO_WRITES ? Access.READ : access;
            }
        }
        return new LuaScript(sha1, shebang.text(), access, null);
    }

    /** Returns what the text is called in errors. */
    String source() {
        return function == null ? "user_script" : LIBRARY;
    }

    /** Appends the script's name and the line, which is 0 if unknown, to an error message. */
    String errorIn(String message, int line) {
        String location = " script: " + (function == null ? sha1 : function) + ", on @" + source();
        return line == 0 ? withCode(message) + location : message + location + ":" + line + ".";
    }

    /** Returns an error with a code before it, if it has none. A single letter, as in "C stack overflow", is none. */
    static String withCode(String message) {
        return message.matches("(?s)\\p{Upper}[\\p{Upper}\\d_]+ .*") ? message : "ERR " + message;
    }
}
