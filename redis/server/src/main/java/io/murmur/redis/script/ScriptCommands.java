package io.murmur.redis.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.redis.backend.Backend;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.spi.HeapShare;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Implements {@code EVAL}, {@code EVALSHA} and {@code SCRIPT}, and includes the
 * {@linkplain FunctionCommands function commands}. A script's writes are committed atomically, and it may access keys
 * that it does not declare.
 */
public final class ScriptCommands implements CommandGroup {

    /** The lease on a node's cached libraries. Every change to the libraries waits for the lease to expire. */
    private static final CachedLibraries.Times LIBRARY_LEASE =
            new CachedLibraries.Times(Duration.ofMillis(20), Duration.ofMillis(25));

    private static final AtomicBoolean IS_WARM = new AtomicBoolean();

    private final Keyspace keyspace;
    private final ScriptRunner runner;
    private final ScriptStore scripts;
    private final FunctionCommands functions;

    public ScriptCommands(Keyspace keyspace, Backend backend, long heapBytes) {
        this(keyspace, LIBRARY_LEASE, new ScriptPeers(backend), heapBytes);
    }

    ScriptCommands(Keyspace keyspace, CachedLibraries.Times times, ScriptStore.Peers peers, long heapBytes) {
        this.keyspace = keyspace;
        this.runner = new ScriptRunner(keyspace, HeapShare.SCRIPTS.of(heapBytes));
        this.scripts = new ScriptStore(keyspace, peers, HeapShare.SCRIPTS.of(heapBytes));
        this.functions = new FunctionCommands(keyspace, runner, new LibraryStore(keyspace, times));
    }

    /**
     * Runs a dummy script, so that no client waits for the half second of CPU time that the first script of a process
     * takes. Only the first call in a process has an effect. Thread-safe.
     */
    public void warmUp() {
        if (IS_WARM.getAndSet(true)) {
            return;
        }
        runner.machines()
                .run(
                        LuaScript.of("return redis.call('ping')".getBytes(StandardCharsets.US_ASCII)),
                        List.of(),
                        List.of(),
                        request -> Reply.OK,
                        TimeUnit.SECONDS.toNanos(5),
                        bytes -> {});
    }

    @Override
    public void register(CommandHandlers handlers) {
        functions.register(handlers);
        handlers.add("eval", this::eval);
        handlers.add("eval_ro", this::eval);
        handlers.add("evalsha", this::evalSha);
        handlers.add("evalsha_ro", this::evalSha);
        handlers.add("script|load", this::load);
        handlers.add("script|exists", this::exist);
        handlers.add("script|show", this::show);
        handlers.add("script|flush", this::flush);
        handlers.add("script|kill", call -> call.fail("NOTBUSY No scripts in execution right now."));
        handlers.add("script|debug", call -> call.fail("ERR SCRIPT DEBUG is not supported"));
    }

    private void eval(CommandCall call) {
        byte[] text = call.request().argument(1);
        LuaScript script = LuaScript.of(text);
        scripts.remember(call, text, script);
        runner.run(call, script, CommandException.NOT_AN_INTEGER);
    }

    private void evalSha(CommandCall call) {
        String sha1 = call.request().text(1).toLowerCase(Locale.ROOT);
        scripts.find(call, sha1, script -> {
            if (script == null) {
                call.fail("NOSCRIPT No matching script. Please use EVAL.");
            } else {
                runner.run(call, script, CommandException.NOT_AN_INTEGER);
            }
        });
    }

    // ---- SCRIPT

    private void load(CommandCall call) {
        byte[] text = call.request().argument(2);
        LuaScript script = LuaScript.of(text);
        Reply digest = new Reply.Bulk(script.sha1().getBytes(UTF_8));
        keyspace.transact(
                call,
                List.of(),
                staged -> ScriptRunner.withinLimit(
                        staged, limit -> runner.machines().check(script, limit, staged::reserve)),
                checked -> scripts.load(call, text, checked, () -> call.reply(digest)));
    }

    private void exist(CommandCall call) {
        existFrom(call, 2, new ArrayList<>(), found -> call.reply(new Reply.Array(found)));
    }

    private void existFrom(CommandCall call, int index, List<Reply> found, Consumer<List<Reply>> callback) {
        if (index == call.request().size()) {
            callback.accept(found);
            return;
        }
        scripts.find(call, call.request().text(index).toLowerCase(Locale.ROOT), script -> {
            found.add(script == null ? Reply.ZERO : Reply.ONE);
            existFrom(call, index + 1, found, callback);
        });
    }

    private void show(CommandCall call) {
        scripts.read(call, call.request().text(2).toLowerCase(Locale.ROOT), stored -> {
            if (stored == null) {
                call.fail("NOSCRIPT No matching script.");
            } else {
                call.reply(new Reply.Bulk(stored.bytes()));
            }
        });
    }

    private void flush(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() > 3 || (request.size() == 3 && !request.is(2, "sync") && !request.is(2, "async"))) {
            throw new CommandException("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        }
        scripts.flush(call, () -> call.reply(Reply.OK));
    }
}
