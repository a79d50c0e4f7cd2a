package io.murmur.redis.script;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.model.Glob;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.LibraryPayload;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.ServerMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Implements {@code FCALL} and {@code FUNCTION}. Functions run like scripts, and their libraries are shared by the
 * whole cluster.
 */
final class FunctionCommands implements CommandGroup {

    private static final String ENGINE = "LUA";

    private final Keyspace keyspace;
    private final ScriptRunner runner;
    private final LibraryStore libraries;

    FunctionCommands(Keyspace keyspace, ScriptRunner runner, LibraryStore libraries) {
        this.keyspace = keyspace;
        this.runner = runner;
        this.libraries = libraries;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("fcall", this::call);
        handlers.add("fcall_ro", this::call);
        handlers.add("function|load", this::load);
        handlers.add("function|delete", this::delete);
        handlers.add("function|flush", this::flush);
        handlers.add("function|restore", this::restore);
        handlers.add("function|dump", this::dump);
        handlers.add("function|list", this::list);
        handlers.add("function|stats", this::count);
        handlers.add("function|kill", call -> call.fail("NOTBUSY No scripts in execution right now."));
    }

    private void call(CommandCall call) {
        libraries.get(call, current -> {
            LuaScript function = require(current.function(call.request().text(1)), "ERR Function not found");
            runner.run(call, function, "ERR Bad number of keys provided");
        });
    }

    // ---- commands that change libraries

    /**
     * Returns whether another node may already have made the command's change. A cluster client sends the command to
     * all masters, which share their libraries, and fails if one of them does.
     */
    private static boolean mayBeRepeated(CommandCall call) {
        return call.session().connection().mode() == ServerMode.CLUSTER;
    }

    private static boolean conflicts(CommandCall call, Libraries loaded, LuaLibrary library) {
        return loaded.has(library.name()) && !(mayBeRepeated(call) && loaded.hasIdentical(library));
    }

    private void load(CommandCall call) {
        CommandRequest request = call.request();
        int codeAt = request.size() - 1;
        for (int index = 2; index < codeAt; index++) {
            check(request.is(index, "replace"), "ERR Unknown option given: " + request.text(index));
        }
        boolean isReplacing = codeAt > 2;
        read(call, List.of(request.argument(codeAt)), read -> {
            LuaLibrary library = read.get(0);
            libraries.update(
                    call,
                    previous -> {
                        if (!isReplacing && conflicts(call, previous, library)) {
                            throw new CommandException("ERR Library '" + library.name() + "' already exists");
                        }
                        return previous.with(library);
                    },
                    () -> call.reply(Reply.bulk(library.name())));
        });
    }

    /** Runs the code of each library to discover its functions, and passes the libraries to the callback. */
    private void read(CommandCall call, List<byte[]> sources, Consumer<List<LuaLibrary>> callback) {
        keyspace.transact(
                call,
                List.of(),
                staged -> sources.stream().map(code -> read(code, staged)).toList(),
                callback);
    }

    private LuaLibrary read(byte[] code, StagedKeyspace staged) {
        LuaLibrary library = LuaLibrary.parse(code);
        List<LuaFunction> functions = ScriptRunner.withinLimit(
                staged, limit -> runner.machines().functionsOf(library.text(), limit, staged::reserve));
        check(!functions.isEmpty(), "ERR No functions registered");
        return library.with(functions);
    }

    private void delete(CommandCall call) {
        String name = call.request().text(2);
        libraries.update(
                call,
                previous -> {
                    check(previous.has(name) || mayBeRepeated(call), "ERR Library not found");
                    return previous.without(name);
                },
                () -> call.reply(Reply.OK));
    }

    private void flush(CommandCall call) {
        CommandRequest request = call.request();
        checkSize(request, 3);
        if (request.size() == 3 && !request.is(2, "sync") && !request.is(2, "async")) {
            throw new CommandException("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
        }
        libraries.update(call, Libraries::withoutAll, () -> call.reply(Reply.OK));
    }

    private void restore(CommandCall call) {
        CommandRequest request = call.request();
        checkSize(request, 4);
        boolean isFlushing = request.size() == 4 && request.is(3, "flush");
        boolean isReplacing = request.size() == 4 && request.is(3, "replace");
        check(
                request.size() != 4 || isFlushing || isReplacing || request.is(3, "append"),
                "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
        read(
                call,
                sources(request.argument(2)),
                read -> libraries.update(
                        call,
                        previous -> {
                            Libraries next = isFlushing ? previous.withoutAll() : previous;
                            for (LuaLibrary library : read) {
                                if (!isReplacing && conflicts(call, next, library)) {
                                    throw new CommandException("ERR Library " + library.name() + " already exists");
                                }
                                next = next.with(library);
                            }
                            return next;
                        },
                        () -> call.reply(Reply.OK)));
    }

    private static List<byte[]> sources(byte[] payload) {
        try {
            return LibraryPayload.read(payload, (int) Keyspace.MAX_VALUE_BYTES);
        } catch (DumpException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private static void checkSize(CommandRequest request, int limit) {
        if (request.size() > limit) {
            throw CommandException.subcommandSyntax(request);
        }
    }

    // ---- commands that inspect libraries

    private void dump(CommandCall call) {
        libraries.get(
                call,
                current -> call.reply(new Reply.Bulk(LibraryPayload.write(
                        current.all().stream().map(LuaLibrary::code).toList()))));
    }

    private void count(CommandCall call) {
        libraries.get(
                call,
                current -> call.reply(pairs(
                        "running_script",
                        Reply.NIL,
                        "engines",
                        pairs(
                                ENGINE,
                                pairs(
                                        "libraries_count",
                                        Reply.number(current.all().size()),
                                        "functions_count",
                                        Reply.number(current.functionCount()))))));
    }

    private void list(CommandCall call) {
        CommandRequest request = call.request();
        Glob pattern = null;
        boolean hasCode = false;
        for (int index = 2; index < request.size(); index++) {
            if (!hasCode && request.is(index, "withcode")) {
                hasCode = true;
            } else if (pattern == null && request.is(index, "libraryname")) {
                check(++index != request.size(), "ERR library name argument was not given");
                pattern = CommandRequest.glob(lowerCaseBytes(request.text(index)));
            } else {
                throw new CommandException("ERR Unknown argument " + request.text(index));
            }
        }
        Glob filter = pattern;
        boolean isWithCode = hasCode;
        libraries.get(
                call,
                current -> call.reply(new Reply.Array(current.all().stream()
                        .filter(library -> filter == null || filter.matches(lowerCaseBytes(library.name())))
                        .map(library -> description(library, isWithCode))
                        .toList())));
    }

    private static byte[] lowerCaseBytes(String name) {
        return name.toLowerCase(Locale.ROOT).getBytes(UTF_8);
    }

    private static Reply description(LuaLibrary library, boolean isWithCode) {
        Reply functions = Reply.arrayOf(
                library.functions(),
                function -> pairs(
                        "name",
                        Reply.bulk(function.name()),
                        "description",
                        function.description() == null ? Reply.NIL : Reply.bulk(function.description()),
                        "flags",
                        new Reply.Distinct(function.flags().stream()
                                .map(flag -> new Reply.Simple(flag.text()))
                                .toList())));
        List<Object> parts = new ArrayList<>(List.of(
                "library_name", Reply.bulk(library.name()), "engine", Reply.bulk(ENGINE), "functions", functions));
        if (isWithCode) {
            parts.addAll(List.of("library_code", new Reply.Bulk(library.code())));
        }
        return pairs(parts.toArray());
    }

    /** Builds a map reply from alternating names and values. */
    private static Reply pairs(Object... parts) {
        List<Map.Entry<Reply, Reply>> pairs = new ArrayList<>();
        for (int i = 0; i < parts.length; i += 2) {
            pairs.add(Map.entry(Reply.bulk((String) parts[i]), (Reply) parts[i + 1]));
        }
        return new Reply.Pairs(pairs);
    }
}
