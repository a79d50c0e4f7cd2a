package io.murmur.redis.command.connection;

import com.google.common.collect.Lists;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Units;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandRetry;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.QueuedTransaction;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.spi.atomic.KeySnapshot;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements MULTI, EXEC, DISCARD, WATCH and UNWATCH.
 *
 * <p>The queued commands that access keys run as one transaction. Other commands, such as PING and INFO, run after it,
 * because they cannot be retried on another thread.
 */
public final class TransactionCommands implements CommandGroup {

    /** A transaction is aborted if its replies occupy more memory than this before its last command. */
    private static final long MAX_REPLY_BYTES = 2 * Keyspace.MAX_VALUE_BYTES;

    /** A transaction with larger replies reserves their memory before it commits, while it can still be rejected. */
    private static final long MAX_UNRESERVED_REPLY_BYTES = 1 << 20;

    private final Keyspace keyspace;
    private final Duration minTombstoneLifetime;

    public TransactionCommands(Keyspace keyspace, Duration minTombstoneLifetime) {
        this.keyspace = keyspace;
        this.minTombstoneLifetime = minTombstoneLifetime;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("multi", TransactionCommands::multi);
        handlers.add("exec", this::exec);
        handlers.add("discard", TransactionCommands::discard);
        handlers.add("watch", this::watch);
        handlers.add("unwatch", TransactionCommands::unwatch);
    }

    private static void multi(CommandCall call) {
        QueuedTransaction transaction = call.session().transaction();
        if (transaction.isOpen()) {
            call.fail("ERR MULTI calls can not be nested");
            return;
        }
        transaction.open(call.session().user());
        call.reply(Reply.OK);
    }

    private static void discard(CommandCall call) {
        QueuedTransaction transaction = call.session().transaction();
        if (!transaction.isOpen()) {
            call.fail("ERR DISCARD without MULTI");
            return;
        }
        call.session().endTransaction();
        call.reply(Reply.OK);
    }

    private void watch(CommandCall call) {
        QueuedTransaction transaction = call.session().transaction();
        if (transaction.isOpen()) {
            call.fail("ERR WATCH inside MULTI is not allowed");
            return;
        }
        List<byte[]> keys = call.request().arguments(1);
        long startMillis = keyspace.wallMillis(call);
        UpdateFunction.OfCell<KeySnapshot> snapshot =
                (current, now) -> new Update.Keep<>(KeySnapshot.of(Keyspace.withoutInlinePages(current), startMillis));
        transaction.beginWatch();
        keyspace.updateEach(call, keys, snapshot, snapshots -> {
            for (int index = 0; index < keys.size(); index++) {
                transaction.watch(call.cache(), new Key(call.cache().name(), keys.get(index)), snapshots.get(index));
            }
            transaction.endWatch();
            call.reply(Reply.OK);
        });
    }

    private static void unwatch(CommandCall call) {
        call.session().transaction().unwatch();
        call.reply(Reply.OK);
    }

    // ---- EXEC

    private void exec(CommandCall call) {
        QueuedTransaction transaction = call.session().transaction();
        if (!transaction.isOpen()) {
            call.fail("ERR EXEC without MULTI");
            return;
        }
        transaction.recheckPermissions(call.session());
        boolean isAborted = transaction.isAborted();
        Map<Key, KeySnapshot> watched = transaction.watched();
        List<ResolvedCommand> commands = call.session().endTransaction();
        if (isAborted) {
            call.fail("EXECABORT Transaction discarded because of previous errors.");
            return;
        }
        new Execution(call, commands, watched).start(watched.isEmpty() ? null : transaction.watchedCache());
    }

    private static boolean isInCommit(Command command) {
        // Messages must stay in order with keyspace notifications and with those of scripts.
        return command.keys().hasKeys()
                || command.has(Command.Flag.IN_COMMIT)
                || command.name().endsWith("publish")
                || command.name().equals("time");
    }

    /** Executes the transaction of a queue and then its other commands, and collects their replies. */
    private final class Execution {
        private final CommandCall call;
        private final List<ResolvedCommand> commands;
        private final Map<Key, KeySnapshot> watched;
        private final List<Integer> committed = new ArrayList<>();
        private final @Nullable Reply[] replies;
        private int next;
        private int requestedSteps;

        Execution(CommandCall call, List<ResolvedCommand> commands, Map<Key, KeySnapshot> watched) {
            this.call = call;
            this.commands = commands;
            this.watched = watched;
            this.replies = new Reply[commands.size()];
        }

        /** @param watchedCache null unless keys are watched */
        void start(@Nullable CacheSettings watchedCache) {
            for (int index = 0; index < commands.size(); index++) {
                if (isInCommit(commands.get(index).command())) {
                    committed.add(index);
                }
            }
            if (watchedCache != null) {
                runTransaction(watchedCache, call.session().nanoTime());
            } else if (needsTransaction()) {
                runTransaction(
                        commands.get(committed.getFirst()).cache(),
                        call.session().nanoTime());
            } else {
                next();
            }
        }

        /** A command such as FLUSHDB needs no transaction if it is the only one, and then has no limit on its keys. */
        private boolean needsTransaction() {
            return committed.size() > 1
                    || (committed.size() == 1
                            && !commands.get(committed.getFirst()).command().has(Command.Flag.IN_COMMIT));
        }

        /** Runs the next command that has no reply. Loops, because recursion would overflow the stack. */
        private void next() {
            if (requestedSteps++ == 0) {
                do {
                    runNextCommand();
                } while (--requestedSteps > 0);
            }
        }

        private void runNextCommand() {
            while (next < replies.length && replies[next] != null) {
                next++;
            }
            if (next == replies.length) {
                call.reply(new Reply.Array(
                        Stream.of(replies).map(Objects::requireNonNull).toList()));
            } else if (call.isAbandoned()) {
                call.fail(CommandCall.ABANDONED_ERROR);
            } else {
                commands.get(next).run(call, reply -> {
                    replies[next] = reply;
                    next();
                });
            }
        }

        /** Declares the keys in {@code cache}. The transaction discovers those of other caches. */
        private void runTransaction(CacheSettings cache, long startNanos) {
            List<ResolvedCommand> included = Lists.transform(committed, commands::get);
            List<byte[]> keys = new ArrayList<>();
            Levels levels = call.levels();
            for (ResolvedCommand command : included) {
                if (command.cache().name().equals(cache.name())) {
                    keys.addAll(command.keyArguments());
                }
                if (!levels.requiresSerial() && requiresSerial(command)) {
                    levels =
                            new Levels(command.levels().read(), command.levels().write(), Consistency.SERIAL);
                }
            }
            CommandCall part = call.child(cache, levels, failed -> {
                if (CommandRetry.shouldRetry(call.session(), failed, startNanos)) {
                    // A connection that holds memory while it waits could block the one that it waits for.
                    call.session().connection().tryReserveReply(0);
                    CommandRetry.schedule(
                            call.session(),
                            call.waits(),
                            () -> runTransaction(cache, startNanos),
                            () -> call.reply(failed));
                } else {
                    call.reply(failed);
                }
            });
            part.runStep(() ->
                    keyspace.transact(part, keys, new Body(included, watched, minTombstoneLifetime, call), results -> {
                        if (results.isEmpty()) {
                            call.reply(Reply.NIL_ARRAY);
                            return;
                        }
                        for (int i = 0; i < results.get().size(); i++) {
                            replies[committed.get(i)] = results.get().get(i);
                        }
                        next();
                    }));
        }
    }

    /** Returns whether a command was queued with MURMUR WITH SERIAL, or changes the libraries of all regions. */
    private static boolean requiresSerial(ResolvedCommand command) {
        return command.levels().requiresSerial()
                || (command.command().name().startsWith("function|")
                        && command.command().has(Command.Flag.WRITE));
    }

    /** Runs commands and returns their replies, or an empty result if a watched key has changed. */
    private record Body(
            List<ResolvedCommand> commands,
            Map<Key, KeySnapshot> watched,
            Duration minTombstoneLifetime,
            CommandCall exec)
            implements Keyspace.TransactionBody<Optional<List<Reply>>> {

        @Override
        public Set<Key> watchedKeys() {
            return watched.keySet();
        }

        @Override
        public Optional<List<Reply>> run(StagedKeyspace staged) {
            ClientSession session = exec.session();
            for (Map.Entry<Key, KeySnapshot> each : watched.entrySet()) {
                KeySnapshot snapshot = each.getValue();
                if (snapshot.isOutdated(staged.wallMillis(exec), minTombstoneLifetime)
                        || !snapshot.matches(Keyspace.withoutInlinePages(staged.currentCell(each.getKey())))) {
                    staged.afterCommit(
                            () -> session.connection().hotKeys().onConflict(each.getKey(), session.nanoTime()));
                    return Optional.empty();
                }
            }
            List<Reply> replies = new ArrayList<>(commands.size());
            long bytes = 0;
            for (ResolvedCommand command : commands) {
                if (bytes > MAX_REPLY_BYTES) {
                    throw new CommandException("ERR the replies of the transaction exceed "
                            + Units.bytes(MAX_REPLY_BYTES) + "; it had no effect, so split it into smaller steps");
                }
                replies.add(command.runOn(staged, session, false));
                bytes += ReplyWriter.bytesOf(replies.getLast());
                if (bytes > MAX_UNRESERVED_REPLY_BYTES && !session.connection().tryReserveReply(bytes)) {
                    throw new CommandException(SessionErrors.REPLY_BUDGET_EXCEEDED);
                }
            }
            return Optional.of(replies);
        }
    }
}
