package io.murmur.redis.script;

import io.murmur.lua.ScriptTimeoutException;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.session.ResolvedCommand;
import java.util.List;

/** Runner of scripts and functions, which work on keys of one slot: all that one does takes effect together or not at all. */
final class ScriptRunner {

    private static final int KEY_COUNT = 2;

    private final Keyspace keyspace;
    private final ScriptMachine.Pool machines = new ScriptMachine.Pool();
    private final UsedKeys usedKeys = new UsedKeys();

    ScriptRunner(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    ScriptMachine.Pool machines() {
        return machines;
    }

    /** Returns a command that runs scripts: behind its name stands what is to run, then the number of keys, the keys, and arguments. */
    static Command command(String name, String since, String summary, Command.Handler handler) {
        KeyPlaces keys = KeyPlaces.counted(KEY_COUNT);
        Command command = name.endsWith("_ro")
                ? Command.reading(name, -3, keys, since, summary, handler)
                : Command.changing(name, -3, keys, since, summary, handler);
        return command.with(Flag.NOSCRIPT, Flag.MOVABLEKEYS);
    }

    /**
     * Runs a script, and answers what it returns.
     *
     * @param noNumber the error when the number of keys is none
     */
    void run(CommandCall call, LuaScript script, String noNumber) {
        CommandRequest request = call.request();
        boolean isReading = request.name().endsWith("_ro");
        long count = CommandRequest.integer(request.word(KEY_COUNT), noNumber);
        if (count > request.size() - 1 - KEY_COUNT) {
            throw new CommandRefusal("ERR Number of keys can't be greater than number of args");
        }
        if (count < 0) {
            throw new CommandRefusal("ERR Number of keys can't be negative");
        }
        if (isReading && script.access() == LuaScript.Access.WRITE) {
            throw new CommandRefusal("ERR Can not execute a script with write flag using *_ro command.");
        }
        List<byte[]> keys = request.words(KEY_COUNT + 1).subList(0, (int) count);
        List<byte[]> arguments = request.words(KEY_COUNT + 1 + (int) count);
        boolean isWriting = !isReading && script.access() != LuaScript.Access.READ;
        UsedKeys.OfScript used = usedKeys.of(script);
        keyspace.together(
                call,
                keys,
                new Keyspace.Work<Reply>() {
                    @Override
                    public Reply on(StagedKeyspace staged) {
                        Reply reply = answer(
                                script, keys, arguments, inner -> command(call, inner, staged, isWriting), staged);
                        used.add(call.cache().name(), keys, staged);
                        return reply;
                    }

                    @Override
                    public boolean isLikelyToNeed(int place) {
                        return used.isLikely(place);
                    }
                },
                call::answer);
    }

    private Reply answer(
            LuaScript script,
            List<byte[]> keys,
            List<byte[]> arguments,
            ScriptMachine.Caller caller,
            StagedKeyspace staged) {
        try {
            return machines.run(script, keys, arguments, caller, staged.mostNanos());
        } catch (ScriptTimeoutException e) {
            throw staged.tooLong();
        }
    }

    /** What a script's command answers. */
    private static Reply command(CommandCall call, CommandRequest request, StagedKeyspace staged, boolean isWriting) {
        ClientSession session = call.session();
        ResolvedCommand command;
        try {
            command = session.line().resolve(request, call.cache());
        } catch (CommandRefusal e) {
            String text = String.valueOf(e.getMessage());
            return text.startsWith("ERR unknown command")
                    ? Reply.error("ERR Unknown Redis command called from script")
                    : text.startsWith("ERR wrong number of arguments")
                            ? Reply.error("ERR Wrong number of args calling Redis command from script")
                            : e.reply();
        }
        if (command.command().flags().contains(Flag.NOSCRIPT)) {
            return Reply.error("ERR This Redis command is not allowed from script");
        }
        if (!isWriting && !command.command().isReadOnly()) {
            return Reply.error("ERR Write commands are not allowed from read-only scripts.");
        }
        return command.runOn(staged, session, true);
    }
}
