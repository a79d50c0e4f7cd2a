package io.murmur.redis.command.connection;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.cluster.atomic.KeySnapshot;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPositions;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.Transaction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Implements MULTI, EXEC, DISCARD, WATCH and UNWATCH.
 *
 * <p>Queued commands whose keys share a slot are atomic and isolated. A transaction that spans slots is split into
 * parts that run sequentially. With WATCH, all keys must be in one slot, as in Redis Cluster.
 */
public final class TransactionCommands implements CommandGroup {

    private static final String CROSS_SLOT = "CROSSSLOT Keys in request don't hash to the same slot";

    private final Keyspace keyspace;

    public TransactionCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.TRANSACTION;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                Command.keyless("multi", 1, "1.2.0", "Starts a transaction.", TransactionCommands::multi)
                        .with(Flag.NOSCRIPT, Flag.FAST),
                Command.keyless("exec", 1, "1.2.0", "Runs the queued commands, atomically per slot.", this::exec)
                        .with(Flag.NOSCRIPT, Flag.WRITE),
                Command.keyless("discard", 1, "2.0.0", "Discards the queued commands.", TransactionCommands::discard)
                        .with(Flag.NOSCRIPT, Flag.FAST),
                Command.reading(
                                "watch",
                                -2,
                                KeyPositions.ALL,
                                "2.2.0",
                                "Makes EXEC abort if any of the keys changes.",
                                this::watch)
                        .with(Flag.NOSCRIPT, Flag.FAST),
                Command.keyless("unwatch", 1, "2.2.0", "Stops watching all keys.", TransactionCommands::unwatch)
                        .with(Flag.NOSCRIPT, Flag.FAST));
    }

    private static void multi(CommandCall call) {
        Transaction transaction = call.session().transaction();
        if (transaction.isOpen()) {
            call.fail("ERR MULTI calls can not be nested");
            return;
        }
        transaction.open();
        call.reply(Reply.OK);
    }

    private static void discard(CommandCall call) {
        Transaction transaction = call.session().transaction();
        if (!transaction.isOpen()) {
            call.fail("ERR DISCARD without MULTI");
            return;
        }
        call.session().endTransaction();
        call.reply(Reply.OK);
    }

    private void watch(CommandCall call) {
        Transaction transaction = call.session().transaction();
        if (transaction.isOpen()) {
            call.fail("ERR WATCH inside MULTI is not allowed");
            return;
        }
        List<byte[]> keys = call.request().arguments(1);
        long startMillis = keyspace.wallMillis();
        ChangeFunction.OfCell<KeySnapshot> snapshot =
                (current, now) -> new Step.Keep<>(KeySnapshot.of(current, startMillis));
        keyspace.changeAll(call, keys, snapshot, snapshots -> {
            for (int index = 0; index < keys.size(); index++) {
                transaction.watch(call.cache(), new Key(call.cache().name(), keys.get(index)), snapshots.get(index));
            }
            call.reply(Reply.OK);
        });
    }

    private static void unwatch(CommandCall call) {
        call.session().transaction().unwatch();
        call.reply(Reply.OK);
    }

    // ---- EXEC

    private void exec(CommandCall call) {
        Transaction transaction = call.session().transaction();
        if (!transaction.isOpen()) {
            call.fail("ERR EXEC without MULTI");
            return;
        }
        boolean isAborted = transaction.isAborted();
        Map<Key, KeySnapshot> watched = transaction.watched();
        List<ResolvedCommand> commands = call.session().endTransaction();
        if (isAborted) {
            call.fail("EXECABORT Transaction discarded because of previous errors.");
            return;
        }
        List<Part> parts = parts(commands);
        if (!watched.isEmpty()) {
            Part all = new Part(
                    Objects.requireNonNullElse(transaction.watchedCache(), call.cache()),
                    slotOf(watched.keySet().stream().map(Key::bytes).toList()));
            watched.keySet().forEach(key -> all.keys.add(key.bytes()));
            parts.removeIf(all::tryMerge);
            if (watched.keySet().stream().anyMatch(key -> !key.cache().equals(all.cache.name()))
                    || parts.stream()
                            .anyMatch(
                                    part -> part.hasKeys() && !part.cache.name().equals(all.cache.name()))) {
                call.fail("ERR all keys of a transaction with WATCH must be in one database");
                return;
            }
            if (all.slot == NO_SLOT || parts.stream().anyMatch(part -> part.hasKeys())) {
                call.fail(CROSS_SLOT);
                return;
            }
            parts.add(0, all);
        }
        new Execution(call, commands, parts, watched).next();
    }

    private static final int NO_SLOT = -1;

    /** Queued commands that are executed as one unit. */
    private static final class Part {
        final CacheSettings cache;

        /**
         * The slot of this part's keys. It is {@link #NO_SLOT} for a command with no keys, or with keys in several
         * slots or databases; such a command runs as it would outside MULTI.
         */
        final int slot;

        final List<byte[]> keys = new ArrayList<>();

        /** The indexes of this part's commands in the transaction queue. */
        final List<Integer> indexes = new ArrayList<>();

        Part(CacheSettings cache, int slot) {
            this.cache = cache;
            this.slot = slot;
        }

        boolean hasKeys() {
            return !keys.isEmpty();
        }

        boolean isFor(CacheSettings keyCache, int keySlot) {
            return slot != NO_SLOT && slot == keySlot && cache.name().equals(keyCache.name());
        }

        /** Merges another part into this one if both have the same cache and slot, and returns whether it did. */
        boolean tryMerge(Part other) {
            if (!isFor(other.cache, other.slot)) {
                return false;
            }
            keys.addAll(other.keys);
            indexes.addAll(other.indexes);
            return true;
        }
    }

    /**
     * Groups commands by cache and slot. No command is moved ahead of a command that has no single slot, because that
     * command may affect any key.
     */
    private static List<Part> parts(List<ResolvedCommand> commands) {
        List<Part> parts = new ArrayList<>();
        int barrier = 0;
        for (int index = 0; index < commands.size(); index++) {
            ResolvedCommand command = commands.get(index);
            List<byte[]> keys = command.keyArguments();
            int slot = Databases.targetsOtherDatabase(command.cache(), command.request()) ? NO_SLOT : slotOf(keys);
            Part part = parts.subList(barrier, parts.size()).stream()
                    .filter(other -> other.isFor(command.cache(), slot))
                    .findFirst()
                    .orElse(null);
            if (part == null) {
                part = new Part(command.cache(), slot);
                parts.add(part);
                barrier = slot == NO_SLOT ? parts.size() : barrier;
            }
            part.keys.addAll(keys);
            part.indexes.add(index);
        }
        return parts;
    }

    private static int slotOf(List<byte[]> keys) {
        int slot = keys.isEmpty() ? NO_SLOT : Slots.of(keys.get(0));
        return keys.stream().allMatch(key -> Slots.of(key) == slot) ? slot : NO_SLOT;
    }

    /** Executes the parts of one transaction sequentially and collects their replies. */
    private final class Execution {
        private final CommandCall call;
        private final List<ResolvedCommand> commands;
        private final List<Part> parts;
        private final Map<Key, KeySnapshot> watched;
        private final Reply[] replies;
        private int next;

        Execution(CommandCall call, List<ResolvedCommand> commands, List<Part> parts, Map<Key, KeySnapshot> watched) {
            this.call = call;
            this.commands = commands;
            this.parts = parts;
            this.watched = watched;
            this.replies = new Reply[commands.size()];
        }

        void next() {
            if (next == parts.size()) {
                call.reply(new Reply.Array(Arrays.asList(replies)));
                return;
            }
            if (call.isAbandoned()) {
                call.fail(CommandCall.ABANDONED_ERROR);
                return;
            }
            Part part = parts.get(next++);
            if (part.slot == NO_SLOT) {
                int index = part.indexes.get(0);
                commands.get(index).run(call, reply -> {
                    replies[index] = reply;
                    next();
                });
                return;
            }
            // A command that was queued with MURMUR WITH must not lose its request for SERIAL.
            Levels levels = part.indexes.stream()
                    .map(index -> commands.get(index).levels())
                    .filter(Levels::requiresSerial)
                    .findAny()
                    .orElse(call.levels());
            CommandCall partCall = call.child(part.cache, levels, failed -> {
                if (parts.size() == 1) {
                    call.reply(failed);
                } else {
                    part.indexes.forEach(index -> replies[index] = failed);
                    next();
                }
            });
            partCall.runStep(() -> keyspace.transact(partCall, part.keys, staged -> replies(part, staged), results -> {
                if (results.isEmpty()) {
                    call.reply(Reply.NIL_ARRAY);
                    return;
                }
                for (int i = 0; i < results.get().size(); i++) {
                    replies[part.indexes.get(i)] = results.get().get(i);
                }
                next();
            }));
        }

        /** Runs a part's commands and returns their replies, or an empty result if a watched key has changed. */
        private Optional<List<Reply>> replies(Part part, StagedKeyspace staged) {
            boolean isUnchanged = watched.entrySet().stream()
                    .allMatch(each -> each.getValue().matches(staged.currentCell(each.getKey())));
            if (!isUnchanged) {
                return Optional.empty();
            }
            ClientSession session = call.session();
            return Optional.of(part.indexes.stream()
                    .map(index -> commands.get(index).runOn(staged, session, false))
                    .toList());
        }
    }
}
