package io.murmur.redis.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.lua.LuaException;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * EVAL, EVALSHA and SCRIPT, and with them {@linkplain FunctionCommands those of functions}. All that a script does takes effect together or not at all. Its keys are of one slot; it may use keys of that slot that were not named,
 * but begins anew for each.
 */
public final class ScriptCommands implements CommandGroup {

    /** For how long a node goes by what it knows of libraries: each change of them waits for that. */
    private static final KnownLibraries.Times TIMES =
            new KnownLibraries.Times(Duration.ofMillis(20), Duration.ofMillis(25));

    private final ScriptRunner runner;
    private final Scripts scripts;
    private final FunctionCommands functions;

    public ScriptCommands(Keyspace keyspace) {
        this(keyspace, TIMES);
    }

    private ScriptCommands(Keyspace keyspace, KnownLibraries.Times times) {
        this.runner = new ScriptRunner(keyspace);
        this.scripts = new Scripts(keyspace);
        this.functions = new FunctionCommands(keyspace, runner, new SharedLibraries(keyspace, times));
    }

    /** Returns the commands of a node that looks for libraries each time, and so never waits. */
    public static ScriptCommands lookingAlways(Keyspace keyspace) {
        return new ScriptCommands(keyspace, new KnownLibraries.Times(Duration.ZERO, Duration.ZERO));
    }

    /** Runs a script for nobody: the first one takes half a second of processor time, which no client is to wait for. From any thread. */
    public void warmUp() {
        runner.machines()
                .run(
                        LuaScript.of("return redis.call('ping')".getBytes(StandardCharsets.US_ASCII)),
                        List.of(),
                        List.of(),
                        request -> Reply.OK,
                        TimeUnit.SECONDS.toNanos(5));
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SCRIPT;
    }

    @Override
    public List<Command> commands() {
        List<Command> commands = new ArrayList<>(functions.commands());
        commands.addAll(List.of(
                ScriptRunner.command("eval", "2.6.0", "Runs a Lua script.", this::eval),
                ScriptRunner.command("eval_ro", "7.0.0", "Runs a Lua script that writes nothing.", this::eval),
                ScriptRunner.command("evalsha", "2.6.0", "Runs a Lua script that is known.", this::evalKnown),
                ScriptRunner.command(
                        "evalsha_ro", "7.0.0", "Runs a Lua script that is known and writes nothing.", this::evalKnown),
                Command.holding(
                        "script",
                        "2.6.0",
                        "Is about Lua scripts that are known.",
                        List.of(
                                Command.writing(
                                                "script|load",
                                                3,
                                                KeyPlaces.NONE,
                                                "2.6.0",
                                                "Keeps a script.",
                                                this::load)
                                        .with(Flag.NOSCRIPT),
                                Command.reading(
                                                "script|exists",
                                                -3,
                                                KeyPlaces.NONE,
                                                "2.6.0",
                                                "Tells which scripts are known.",
                                                this::exist)
                                        .with(Flag.NOSCRIPT),
                                Command.reading(
                                                "script|show",
                                                3,
                                                KeyPlaces.NONE,
                                                "8.0.0",
                                                "Returns the text of a script.",
                                                this::show)
                                        .with(Flag.NOSCRIPT),
                                Command.writing(
                                                "script|flush",
                                                -2,
                                                KeyPlaces.NONE,
                                                "2.6.0",
                                                "Forgets all scripts.",
                                                this::flush)
                                        .with(Flag.NOSCRIPT),
                                Command.plain(
                                                "script|kill",
                                                2,
                                                "2.6.0",
                                                "Is refused: none runs for long.",
                                                call -> call.refuse("NOTBUSY No scripts in execution right now."))
                                        .with(Flag.NOSCRIPT),
                                Command.plain(
                                                "script|debug",
                                                3,
                                                "3.2.0",
                                                "Is refused.",
                                                call -> call.refuse("ERR scripts are not debugged here"))
                                        .with(Flag.NOSCRIPT)))));
        return commands;
    }

    private void eval(CommandCall call) {
        byte[] text = call.request().word(1);
        LuaScript script = LuaScript.of(text);
        if (scripts.known(script.sha1()) == null && !call.isStaged()) {
            // Others may be asked for it by its name next. Nobody waits for that, nor hears if it fails.
            scripts.keep(call.aside(), text, script, () -> {});
        }
        runner.run(call, script, CommandRefusal.NO_INTEGER);
    }

    private void evalKnown(CommandCall call) {
        String sha1 = call.request().text(1).toLowerCase(Locale.ROOT);
        scripts.find(call, sha1, script -> {
            if (script == null) {
                call.refuse("NOSCRIPT No matching script. Please use EVAL.");
            } else {
                runner.run(call, script, CommandRefusal.NO_INTEGER);
            }
        });
    }

    // ---- SCRIPT

    private void load(CommandCall call) {
        byte[] text = call.request().word(2);
        LuaScript script = LuaScript.of(text);
        try {
            runner.machines().check(script);
        } catch (LuaException e) {
            throw new CommandRefusal(LuaScript.COMPILE_ERROR + e.getMessage());
        }
        scripts.keep(
                call,
                text,
                script,
                () -> call.answer(new Reply.Bulk(script.sha1().getBytes(UTF_8))));
    }

    private void exist(CommandCall call) {
        existFrom(call, 2, new ArrayList<>(), found -> call.answer(new Reply.Items(found)));
    }

    private void existFrom(CommandCall call, int place, List<Reply> found, Consumer<List<Reply>> then) {
        if (place == call.request().size()) {
            then.accept(found);
            return;
        }
        scripts.find(call, call.request().text(place).toLowerCase(Locale.ROOT), script -> {
            found.add(script == null ? Reply.ZERO : Reply.ONE);
            existFrom(call, place + 1, found, then);
        });
    }

    private void show(CommandCall call) {
        scripts.text(call, call.request().text(2).toLowerCase(Locale.ROOT), text -> {
            if (text == null) {
                call.refuse("NOSCRIPT No matching script.");
            } else {
                call.answer(new Reply.Bulk(text));
            }
        });
    }

    private void flush(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3 || (request.size() == 3 && !request.is(2, "sync") && !request.is(2, "async"))) {
            throw new CommandRefusal("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        }
        scripts.forgetAll(call);
        call.answer(Reply.OK);
    }
}
