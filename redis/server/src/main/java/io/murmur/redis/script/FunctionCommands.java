package io.murmur.redis.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.lua.ScriptTimeoutException;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.LibraryPayload;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Glob;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** FCALL and FUNCTION. A function runs as a script does; libraries are those of the whole cluster. */
final class FunctionCommands {

    /** As long as Redis lets the text of a library run when it is loaded. */
    private static final long MOST_LOAD_NANOS = 500_000_000L;

    private static final String ENGINE = "LUA";

    private final Keyspace keyspace;
    private final ScriptRunner runner;
    private final SharedLibraries libraries;

    FunctionCommands(Keyspace keyspace, ScriptRunner runner, SharedLibraries libraries) {
        this.keyspace = keyspace;
        this.runner = runner;
        this.libraries = libraries;
    }

    List<Command> commands() {
        return List.of(
                ScriptRunner.command("fcall", "7.0.0", "Calls a function.", this::call),
                ScriptRunner.command("fcall_ro", "7.0.0", "Calls a function that writes nothing.", this::call),
                Command.holding(
                        "function",
                        "7.0.0",
                        "Is about libraries of functions.",
                        List.of(
                                writing("load", -3, "Loads a library, at all nodes.", this::load),
                                writing("delete", 3, "Deletes a library.", this::delete),
                                writing("flush", -2, "Deletes all libraries.", this::flush),
                                writing("restore", -3, "Loads what FUNCTION DUMP has told.", this::restore),
                                reading("dump", 2, "Returns all libraries as one payload.", this::dump),
                                reading("list", -2, "Tells which libraries there are.", this::list),
                                reading("stats", 2, "Counts libraries and functions.", this::count),
                                Command.plain(
                                                "function|kill",
                                                2,
                                                "7.0.0",
                                                "Is refused: none runs for long.",
                                                call -> call.refuse("NOTBUSY No scripts in execution right now."))
                                        .with(Flag.NOSCRIPT),
                                Command.help(
                                        "function",
                                        "7.0.0",
                                        "LOAD [REPLACE] <code>",
                                        "    Load a library, at all nodes.",
                                        "DELETE <library>",
                                        "    Delete a library.",
                                        "FLUSH [ASYNC|SYNC]",
                                        "    Delete all libraries.",
                                        "LIST [LIBRARYNAME <pattern>] [WITHCODE]",
                                        "    Return the libraries and their functions.",
                                        "STATS",
                                        "    Return how many libraries and functions there are.",
                                        "DUMP",
                                        "    Return all libraries as one payload, as Redis has it.",
                                        "RESTORE <payload> [FLUSH|APPEND|REPLACE]",
                                        "    Load the libraries of a payload. FLUSH deletes all others before; APPEND, the default, refuses those that",
                                        "    exist; REPLACE replaces them."))));
    }

    private static Command writing(String name, int arity, String summary, Command.Handler handler) {
        return Command.writing("function|" + name, arity, KeyPlaces.NONE, "7.0.0", summary, handler)
                .with(Flag.NOSCRIPT);
    }

    private static Command reading(String name, int arity, String summary, Command.Handler handler) {
        return Command.reading("function|" + name, arity, KeyPlaces.NONE, "7.0.0", summary, handler)
                .with(Flag.NOSCRIPT);
    }

    private void call(CommandCall call) {
        libraries.get(call, now -> {
            LuaScript function = now.function(call.request().text(1));
            if (function == null) {
                throw new CommandRefusal("ERR Function not found");
            }
            runner.run(call, function, "ERR Bad number of keys provided");
        });
    }

    // ---- changes

    private void load(CommandCall call) {
        CommandRequest request = call.request();
        int codeAt = request.size() - 1;
        for (int place = 2; place < codeAt; place++) {
            if (!request.is(place, "replace")) {
                throw new CommandRefusal("ERR Unknown option given: " + request.text(place));
            }
        }
        boolean isReplacing = codeAt > 2;
        read(call, List.of(request.word(codeAt)), read -> {
            LuaLibrary library = read.get(0);
            libraries.change(
                    call,
                    former -> {
                        if (!isReplacing && former.has(library.name())) {
                            throw new CommandRefusal("ERR Library '" + library.name() + "' already exists");
                        }
                        return former.with(library);
                    },
                    () -> call.answer(Reply.bulk(library.name())));
        });
    }

    /** Reads libraries from their codes, which run for that, and tells them. */
    private void read(CommandCall call, List<byte[]> codes, Consumer<List<LuaLibrary>> then) {
        keyspace.together(
                call,
                List.of(),
                staged -> codes.stream().map(code -> read(code, staged)).toList(),
                then);
    }

    private LuaLibrary read(byte[] code, StagedKeyspace staged) {
        LuaLibrary library = LuaLibrary.named(code);
        long mostNanos = Math.min(staged.mostNanos(), MOST_LOAD_NANOS);
        try {
            List<LuaFunction> functions = runner.machines().functionsOf(library.text(), mostNanos);
            if (functions.isEmpty()) {
                throw new CommandRefusal("ERR No functions registered");
            }
            return library.with(functions);
        } catch (ScriptTimeoutException e) {
            throw mostNanos < MOST_LOAD_NANOS
                    ? staged.tooLong()
                    : new CommandRefusal("ERR Error registering functions: ERR FUNCTION LOAD timeout");
        }
    }

    private void delete(CommandCall call) {
        String name = call.request().text(2);
        libraries.change(
                call,
                former -> {
                    if (!former.has(name)) {
                        throw new CommandRefusal("ERR Library not found");
                    }
                    return former.without(name);
                },
                () -> call.answer(Reply.OK));
    }

    private void flush(CommandCall call) {
        CommandRequest request = call.request();
        checkSize(request, 3);
        if (request.size() == 3 && !request.is(2, "sync") && !request.is(2, "async")) {
            throw new CommandRefusal("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
        }
        libraries.change(call, Libraries::withoutAll, () -> call.answer(Reply.OK));
    }

    private void restore(CommandCall call) {
        CommandRequest request = call.request();
        checkSize(request, 4);
        boolean isFlushing = request.size() == 4 && request.is(3, "flush");
        boolean isReplacing = request.size() == 4 && request.is(3, "replace");
        if (request.size() == 4 && !isFlushing && !isReplacing && !request.is(3, "append")) {
            throw new CommandRefusal(
                    "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
        }
        read(
                call,
                codes(request.word(2)),
                read -> libraries.change(
                        call,
                        former -> {
                            Libraries next = isFlushing ? former.withoutAll() : former;
                            for (LuaLibrary library : read) {
                                if (!isReplacing && next.has(library.name())) {
                                    throw new CommandRefusal("ERR Library " + library.name() + " already exists");
                                }
                                next = next.with(library);
                            }
                            return next;
                        },
                        () -> call.answer(Reply.OK)));
    }

    private static List<byte[]> codes(byte[] payload) {
        try {
            return LibraryPayload.read(payload, (int) Keyspace.MAX_VALUE_BYTES);
        } catch (DumpException e) {
            throw new CommandRefusal("ERR " + e.getMessage());
        }
    }

    private static void checkSize(CommandRequest request, int most) {
        if (request.size() > most) {
            throw new CommandRefusal("ERR unknown subcommand or wrong number of arguments for '" + request.text(1)
                    + "'. Try FUNCTION HELP.");
        }
    }

    // ---- what there is

    private void dump(CommandCall call) {
        libraries.get(
                call,
                now -> call.answer(new Reply.Bulk(LibraryPayload.write(
                        now.all().stream().map(LuaLibrary::code).toList()))));
    }

    private void count(CommandCall call) {
        libraries.get(
                call,
                now -> call.answer(pairs(
                        "running_script",
                        Reply.NIL,
                        "engines",
                        pairs(
                                ENGINE,
                                pairs(
                                        "libraries_count",
                                        Reply.number(now.all().size()),
                                        "functions_count",
                                        Reply.number(now.functionCount()))))));
    }

    private void list(CommandCall call) {
        CommandRequest request = call.request();
        Glob pattern = null;
        boolean hasCode = false;
        for (int place = 2; place < request.size(); place++) {
            if (!hasCode && request.is(place, "withcode")) {
                hasCode = true;
            } else if (pattern == null && request.is(place, "libraryname")) {
                if (++place == request.size()) {
                    throw new CommandRefusal("ERR library name argument was not given");
                }
                pattern = new Glob(inAnyCase(request.text(place)));
            } else {
                throw new CommandRefusal("ERR Unknown argument " + request.text(place));
            }
        }
        Glob wanted = pattern;
        boolean isWithCode = hasCode;
        libraries.get(
                call,
                now -> call.answer(new Reply.Items(now.all().stream()
                        .filter(library -> wanted == null || wanted.matches(inAnyCase(library.name())))
                        .map(library -> description(library, isWithCode))
                        .toList())));
    }

    private static byte[] inAnyCase(String name) {
        return name.toLowerCase(Locale.ROOT).getBytes(UTF_8);
    }

    private static Reply description(LuaLibrary library, boolean isWithCode) {
        Reply functions = new Reply.Items(library.functions().stream()
                .map(function -> pairs(
                        "name",
                        Reply.bulk(function.name()),
                        "description",
                        function.description() == null ? Reply.NIL : Reply.bulk(function.description()),
                        "flags",
                        new Reply.Distinct(function.flags().stream()
                                .map(flag -> new Reply.Simple(flag.text()))
                                .toList())))
                .toList());
        List<Object> parts = new ArrayList<>(List.of(
                "library_name", Reply.bulk(library.name()), "engine", Reply.bulk(ENGINE), "functions", functions));
        if (isWithCode) {
            parts.addAll(List.of("library_code", new Reply.Bulk(library.code())));
        }
        return pairs(parts.toArray());
    }

    /** @param parts names and their values in turn */
    private static Reply pairs(Object... parts) {
        List<Map.Entry<Reply, Reply>> pairs = new ArrayList<>();
        for (int i = 0; i < parts.length; i += 2) {
            pairs.add(Map.entry(Reply.bulk((String) parts[i]), (Reply) parts[i + 1]));
        }
        return new Reply.Pairs(pairs);
    }
}
