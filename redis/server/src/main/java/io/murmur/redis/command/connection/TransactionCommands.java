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
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.Transaction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * MULTI, EXEC, DISCARD, WATCH and UNWATCH.
 *
 * <p>Queued commands whose keys are in one slot take effect together or not at all, and nobody sees a part of them. Those of several slots are parts of their own, done one
 * after another; but when keys are watched, all must be of one slot, as in Redis Cluster.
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
                Command.plain("multi", 1, "1.2.0", "Queues the commands that follow.", TransactionCommands::multi)
                        .with(Flag.NOSCRIPT, Flag.FAST),
                Command.plain("exec", 1, "1.2.0", "Does what was queued, all or nothing of each slot.", this::exec)
                        .with(Flag.NOSCRIPT, Flag.WRITE),
                Command.plain("discard", 1, "2.0.0", "Forgets what was queued.", TransactionCommands::discard)
                        .with(Flag.NOSCRIPT, Flag.FAST),
                Command.reading(
                                "watch",
                                -2,
                                KeyPlaces.ALL,
                                "2.2.0",
                                "Has EXEC do nothing if one of these keys has changed by then.",
                                this::watch)
                        .with(Flag.NOSCRIPT, Flag.FAST),
                Command.plain("unwatch", 1, "2.2.0", "Watches no key any more.", TransactionCommands::unwatch)
                        .with(Flag.NOSCRIPT, Flag.FAST));
    }

    private static void multi(CommandCall call) {
        Transaction transaction = call.session().transaction();
        if (transaction.isOpen()) {
            call.refuse("ERR MULTI calls can not be nested");
            return;
        }
        transaction.open();
        call.answer(Reply.OK);
    }

    private static void discard(CommandCall call) {
        Transaction transaction = call.session().transaction();
        if (!transaction.isOpen()) {
            call.refuse("ERR DISCARD without MULTI");
            return;
        }
        call.session().endTransaction();
        call.answer(Reply.OK);
    }

    private void watch(CommandCall call) {
        Transaction transaction = call.session().transaction();
        if (transaction.isOpen()) {
            call.refuse("ERR WATCH inside MULTI is not allowed");
            return;
        }
        List<byte[]> keys = call.request().words(1);
        long beganMillis = keyspace.wallMillis();
        ChangeFunction.OfCell<KeySnapshot> snapshot =
                (current, now) -> new Step.Keep<>(KeySnapshot.of(current, beganMillis));
        keyspace.changeAll(call, keys, snapshot, seen -> {
            for (int place = 0; place < keys.size(); place++) {
                transaction.watch(call.cache(), new Key(call.cache().name(), keys.get(place)), seen.get(place));
            }
            call.answer(Reply.OK);
        });
    }

    private static void unwatch(CommandCall call) {
        call.session().transaction().unwatch();
        call.answer(Reply.OK);
    }

    // ---- EXEC

    private void exec(CommandCall call) {
        Transaction transaction = call.session().transaction();
        if (!transaction.isOpen()) {
            call.refuse("ERR EXEC without MULTI");
            return;
        }
        boolean isSpoiled = transaction.isSpoiled();
        Map<Key, KeySnapshot> watched = transaction.watched();
        List<ResolvedCommand> commands = call.session().endTransaction();
        if (isSpoiled) {
            call.refuse("EXECABORT Transaction discarded because of previous errors.");
            return;
        }
        List<Part> parts = parts(commands);
        if (!watched.isEmpty()) {
            Part all = new Part(
                    Objects.requireNonNullElse(transaction.cacheOfWatched(), call.cache()),
                    slotOf(watched.keySet().stream().map(Key::bytes).toList()));
            watched.keySet().forEach(key -> all.keys.add(key.bytes()));
            parts.removeIf(all::takes);
            if (watched.keySet().stream().anyMatch(key -> !key.cache().equals(all.cache.name()))
                    || parts.stream()
                            .anyMatch(part ->
                                    part.isAboutKeys() && !part.cache.name().equals(all.cache.name()))) {
                call.refuse("ERR all keys of a transaction with WATCH must be in one database");
                return;
            }
            if (all.slot == NO_SLOT || parts.stream().anyMatch(part -> part.isAboutKeys())) {
                call.refuse(CROSS_SLOT);
                return;
            }
            parts.add(0, all);
        }
        new Execution(call, commands, parts, watched).next();
    }

    private static final int NO_SLOT = -1;

    /** Commands that are done together. */
    private static final class Part {
        final CacheSettings cache;

        /** {@link #NO_SLOT} for a command without keys, or with keys of several slots, which is done as it would be without MULTI. */
        final int slot;

        final List<byte[]> keys = new ArrayList<>();

        /** Their places among all. */
        final List<Integer> places = new ArrayList<>();

        Part(CacheSettings cache, int slot) {
            this.cache = cache;
            this.slot = slot;
        }

        boolean isAboutKeys() {
            return !keys.isEmpty();
        }

        boolean isFor(CacheSettings ofKeys, int slotOfKeys) {
            return slot != NO_SLOT && slot == slotOfKeys && cache.name().equals(ofKeys.name());
        }

        /** Takes over what another one does, if it is about the same slot. */
        boolean takes(Part other) {
            if (!isFor(other.cache, other.slot)) {
                return false;
            }
            keys.addAll(other.keys);
            places.addAll(other.places);
            return true;
        }
    }

    /** Those of one slot are one part, unless something that may be about all keys comes between them. */
    private static List<Part> parts(List<ResolvedCommand> commands) {
        List<Part> parts = new ArrayList<>();
        int since = 0;
        for (int place = 0; place < commands.size(); place++) {
            ResolvedCommand command = commands.get(place);
            List<byte[]> keys = command.keyWords();
            int slot = Databases.leaves(command.cache(), command.request()) ? NO_SLOT : slotOf(keys);
            Part part = parts.subList(since, parts.size()).stream()
                    .filter(other -> other.isFor(command.cache(), slot))
                    .findFirst()
                    .orElse(null);
            if (part == null) {
                part = new Part(command.cache(), slot);
                parts.add(part);
                since = slot == NO_SLOT ? parts.size() : since;
            }
            part.keys.addAll(keys);
            part.places.add(place);
        }
        return parts;
    }

    private static int slotOf(List<byte[]> keys) {
        int slot = keys.isEmpty() ? NO_SLOT : Slots.of(keys.get(0));
        return keys.stream().allMatch(key -> Slots.of(key) == slot) ? slot : NO_SLOT;
    }

    /** What was queued on its way: one part after another. */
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
                call.answer(new Reply.Items(Arrays.asList(replies)));
                return;
            }
            if (call.isGivenUp()) {
                call.refuse(CommandCall.GIVEN_UP);
                return;
            }
            Part part = parts.get(next++);
            if (part.slot == NO_SLOT) {
                int place = part.places.get(0);
                commands.get(place).run(call, reply -> {
                    replies[place] = reply;
                    next();
                });
                return;
            }
            CommandCall ofPart = call.part(part.cache, failed -> {
                if (parts.size() == 1) {
                    call.answer(failed);
                } else {
                    part.places.forEach(place -> replies[place] = failed);
                    next();
                }
            });
            ofPart.goOn(() -> keyspace.together(ofPart, part.keys, staged -> replies(part, staged), told -> {
                if (told.isEmpty()) {
                    call.answer(Reply.NIL_ITEMS);
                    return;
                }
                for (int i = 0; i < told.get().size(); i++) {
                    replies[part.places.get(i)] = told.get().get(i);
                }
                next();
            }));
        }

        /** Returns nothing when a watched key has changed. */
        private Optional<List<Reply>> replies(Part part, StagedKeyspace staged) {
            boolean isAsSeen =
                    watched.entrySet().stream().allMatch(each -> each.getValue().matches(staged.found(each.getKey())));
            if (!isAsSeen) {
                return Optional.empty();
            }
            ClientSession session = call.session();
            return Optional.of(part.places.stream()
                    .map(place -> commands.get(place).runOn(staged, session, false))
                    .toList());
        }
    }
}
