package io.murmur.redis.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.lua.LuaException;
import io.murmur.lua.LuaMachine;
import io.murmur.lua.ScriptTimeoutException;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Machine that runs scripts one after another, each as if it were the first: without a way to leave anything behind. */
final class ScriptMachine {

    private static final Logger LOG = LoggerFactory.getLogger(ScriptMachine.class);

    /** For what is no script of a client. */
    private static final long MOST_NANOS = 1_000_000_000L;

    /** A machine that has grown beyond this is not used again. */
    private static final int MOST_KEPT_BYTES = 8 << 20;

    private static final int MOST_TEXTS = 1000;

    /** Place of the functions that the prelude returns. */
    private static final int PRELUDE = 1;

    private static final int LOAD_LIBRARY = 1;
    private static final int CALL_FUNCTION = 2;
    private static final int SEED = 3;

    /** Stack index of the prelude's error handler. */
    private static final int ERROR_HANDLER = 2;

    /** Place of the texts that have been compiled, by their digests. */
    private static final int TEXTS = 3;

    /** Runs a script's command. */
    interface Caller {

        /** What is thrown ends the script, and is thrown once more when it has ended. */
        Reply call(CommandRequest request);
    }

    /** Machines that nobody uses just now; as many as there have been at once. */
    static final class Pool {
        private final ConcurrentLinkedDeque<ScriptMachine> idle = new ConcurrentLinkedDeque<>();

        /**
         * Runs a script. From any thread.
         *
         * @throws ScriptTimeoutException when it has run for so many nanoseconds
         */
        Reply run(LuaScript script, List<byte[]> keys, List<byte[]> arguments, Caller caller, long mostNanos) {
            return use(machine -> machine.run(script, keys, arguments, caller, mostNanos));
        }

        /**
         * Compiles a script. From any thread.
         *
         * @throws LuaException when it is no Lua
         */
        void check(LuaScript script) {
            use(machine -> machine.check(script));
        }

        /**
         * Returns the functions that a library's text registers. From any thread.
         *
         * @throws CommandRefusal when it fails, or registers none
         * @throws ScriptTimeoutException when it has run for so many nanoseconds
         */
        List<LuaFunction> functionsOf(byte[] library, long mostNanos) {
            return use(machine -> machine.functionsOf(library, mostNanos));
        }

        private <R> R use(Function<ScriptMachine, R> work) {
            ScriptMachine machine = idle.poll();
            if (machine == null) {
                machine = new ScriptMachine();
            }
            machine.isGood = false;
            try {
                return work.apply(machine);
            } finally {
                if (machine.isGood) {
                    idle.push(machine);
                }
            }
        }
    }

    private final LuaMachine lua = new LuaMachine();
    private int texts;
    private int protocol = 2;
    private int failedLine;
    private boolean isGood;
    private @Nullable Caller caller;
    private @Nullable RuntimeException thrown;

    private ScriptMachine() {
        lua.load(prelude(), "=prelude");
        lua.push(machine -> call(machine, true));
        lua.push(machine -> call(machine, false));
        lua.push(machine -> {
            machine.push(Scripts.sha1(Objects.requireNonNull(machine.text(1))));
            return 1;
        });
        lua.push(machine -> {
            LOG.info("a script says: {}", new String(Objects.requireNonNull(machine.text(2)), UTF_8));
            return 0;
        });
        lua.push(machine -> {
            machine.push(System.nanoTime() / 1e9);
            return 1;
        });
        lua.push(machine -> {
            protocol = (int) machine.number(1);
            return 0;
        });
        lua.push(machine -> {
            machine.protect(1, true);
            return 0;
        });
        lua.push(machine -> {
            failedLine = (int) machine.number(1);
            return 0;
        });
        lua.call(8, 2, MOST_NANOS);
        lua.pushTable(0);
    }

    private static byte[] prelude() {
        try (InputStream in = Objects.requireNonNull(ScriptMachine.class.getResourceAsStream("prelude.lua"))) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Implements {@code redis.call}, which raises the error of a command, and {@code redis.pcall}, which returns it. */
    private int call(LuaMachine machine, boolean raisesError) {
        Reply reply = execute(machine);
        LuaReplies.push(machine, reply, protocol);
        return raisesError && reply instanceof Reply.Failed ? LuaMachine.RAISE : 1;
    }

    private Reply execute(LuaMachine machine) {
        byte[][] words = new byte[machine.size()][];
        if (words.length == 0) {
            return Reply.error("ERR Please specify at least one argument for this redis lib call");
        }
        for (int i = 0; i < words.length; i++) {
            // Adding zero turns -0 into 0.
            byte[] word = machine.type(i + 1) == LuaMachine.Type.NUMBER
                    ? Reply.Real.text(machine.number(i + 1) + 0.0).getBytes(UTF_8)
                    : machine.text(i + 1);
            if (word == null) {
                return Reply.error("ERR Lua redis lib command arguments must be strings or integers");
            }
            words[i] = word;
        }
        if (thrown != null) {
            throw new LuaException("the script has ended");
        }
        try {
            return Objects.requireNonNull(caller).call(new CommandRequest(words));
        } catch (RuntimeException e) {
            thrown = e;
            throw new LuaException("the script has ended");
        }
    }

    private Reply run(LuaScript script, List<byte[]> keys, List<byte[]> arguments, Caller itsCaller, long mostNanos) {
        caller = itsCaller;
        thrown = null;
        failedLine = 0;
        protocol = 2;
        boolean isCompiled = script.function() != null;
        try {
            lua.get(PRELUDE, SEED);
            lua.push((double) ThreadLocalRandom.current().nextInt());
            lua.call(1, 0, MOST_NANOS);
            String function = script.function();
            lua.protect(LuaMachine.GLOBALS, false);
            set("KEYS", function == null ? keys : null);
            set("ARGV", function == null ? arguments : null);
            lua.protect(LuaMachine.GLOBALS, true);
            if (function != null) {
                lua.get(PRELUDE, CALL_FUNCTION);
                pushText(script);
                lua.push(function);
                push(keys);
                push(arguments);
                lua.call(4, 1, ERROR_HANDLER, mostNanos);
            } else {
                pushText(script);
                isCompiled = true;
                lua.call(0, 1, ERROR_HANDLER, mostNanos);
            }
            Reply reply = LuaReplies.pop(lua, protocol);
            cleanUp();
            rethrow();
            return reply;
        } catch (LuaException e) {
            cleanUp();
            rethrow();
            String message = String.valueOf(e.getMessage());
            return Reply.error(isCompiled ? script.errorIn(message, failedLine) : LuaScript.COMPILE_ERROR + message);
        } finally {
            caller = null;
        }
    }

    /** Makes it ready for the next, after what has ended by itself. */
    private void cleanUp() {
        if (!lua.isUsable()) {
            return;
        }
        isGood = lua.bytes() < MOST_KEPT_BYTES;
        if (texts < MOST_TEXTS) {
            lua.keep(TEXTS);
        } else {
            lua.keep(ERROR_HANDLER);
            lua.pushTable(0);
            texts = 0;
        }
    }

    private void rethrow() {
        RuntimeException first = thrown;
        if (first != null) {
            throw first;
        }
    }

    private void set(String name, @Nullable List<byte[]> values) {
        if (values == null) {
            lua.pushNil();
        } else {
            push(values);
        }
        lua.set(LuaMachine.GLOBALS, name);
    }

    private void push(List<byte[]> values) {
        lua.pushTable(values.size());
        for (int i = 0; i < values.size(); i++) {
            lua.push(values.get(i));
            lua.set(-2, i + 1);
        }
    }

    private boolean check(LuaScript script) {
        try {
            pushText(script);
            cleanUp();
            return true;
        } catch (LuaException e) {
            cleanUp();
            throw e;
        }
    }

    private void pushText(LuaScript script) {
        lua.get(TEXTS, script.sha1());
        if (lua.type(-1) == LuaMachine.Type.FUNCTION) {
            return;
        }
        lua.pop(1);
        texts++;
        lua.load(script.text(), "@" + script.source());
        lua.set(TEXTS, script.sha1());
        lua.get(TEXTS, script.sha1());
    }

    // ---- libraries

    private List<LuaFunction> functionsOf(byte[] library, long mostNanos) {
        lua.get(PRELUDE, LOAD_LIBRARY);
        try {
            lua.load(library, "@" + LuaScript.LIBRARY);
        } catch (LuaException e) {
            cleanUp();
            throw new CommandRefusal("ERR Error compiling function: " + e.getMessage());
        }
        try {
            lua.call(1, 1, mostNanos);
            List<LuaFunction> functions = new ArrayList<>();
            for (int place = 1; place <= lua.length(-1); place++) {
                lua.get(-1, place);
                functions.add(new LuaFunction(Objects.requireNonNull(text("name")), text("description"), flags()));
                lua.pop(1);
            }
            cleanUp();
            return functions;
        } catch (LuaException e) {
            cleanUp();
            throw new CommandRefusal(
                    "ERR Error registering functions: " + LuaScript.withCode(String.valueOf(e.getMessage())));
        }
    }

    /** Returns a text of the table on top; null when there is none of this name. */
    private @Nullable String text(String name) {
        lua.get(-1, name);
        byte[] text = lua.text(-1);
        lua.pop(1);
        return text == null ? null : new String(text, UTF_8);
    }

    private Set<ScriptFlag> flags() {
        Set<ScriptFlag> flags = EnumSet.noneOf(ScriptFlag.class);
        lua.get(-1, "flags");
        for (int place = 1; place <= lua.length(-1); place++) {
            lua.get(-1, place);
            byte[] text = lua.text(-1);
            ScriptFlag flag = text == null ? null : ScriptFlag.of(new String(text, UTF_8).toLowerCase(Locale.ROOT));
            if (flag == null) {
                throw new LuaException("ERR unknown flag given");
            }
            flags.add(flag);
            lua.pop(1);
        }
        lua.pop(1);
        return flags;
    }
}
