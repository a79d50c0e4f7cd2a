package io.murmur.redis.command.data;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.ValueType;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** DEL, EXISTS, RENAME, COPY, OBJECT and the like: keys, whatever they hold. */
public final class KeyCommands implements CommandGroup {

    private static final int MAX_EMBEDDED_BYTES = 44;
    private static final String NO_SUCH_KEY = "ERR no such key";

    private final Keyspace keyspace;
    private final Databases databases;
    private final ToLongFunction<byte[]> accessCounts;

    /** @param accessCounts returns how often a key was accessed, or a negative number if that is not being counted */
    public KeyCommands(Keyspace keyspace, Databases databases, ToLongFunction<byte[]> accessCounts) {
        this.keyspace = keyspace;
        this.databases = databases;
        this.accessCounts = accessCounts;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.GENERIC;
    }

    @Override
    public List<Command> commands() {
        KeyPlaces one = KeyPlaces.ONE;
        KeyPlaces all = KeyPlaces.ALL;
        return List.of(
                Command.reading("exists", -2, all, "1.0.0", "Counts keys that exist.", this::count)
                        .with(Flag.FAST),
                Command.reading("touch", -2, all, "3.2.1", "Counts keys that exist.", this::count)
                        .with(Flag.FAST),
                Command.writing("del", -2, all, "1.0.0", "Deletes keys.", this::delete),
                Command.writing("unlink", -2, all, "4.0.0", "Deletes keys.", this::delete)
                        .with(Flag.FAST),
                Command.reading("type", 2, one, "1.0.0", "Returns the type of a key's value.", this::type)
                        .with(Flag.FAST),
                Command.changing("copy", -3, KeyPlaces.TWO, "6.2.0", "Copies a value to another key.", this::copy)
                        .with(Flag.DENYOOM)
                        .wrappedBy(keyspace::atomically),
                Command.changing("move", 3, one, "1.0.0", "Moves a key to another database.", this::moveToDatabase)
                        .with(Flag.FAST),
                Command.changing("rename", 3, KeyPlaces.TWO, "1.0.0", "Renames a key.", this::rename)
                        .wrappedBy(keyspace::atomically),
                Command.changing(
                                "renamenx",
                                3,
                                KeyPlaces.TWO,
                                "1.0.0",
                                "Renames a key unless there is one of the new name.",
                                this::renameIfAbsent)
                        .with(Flag.FAST)
                        .wrappedBy(keyspace::atomically),
                Command.holding(
                        "object",
                        "2.2.3",
                        "Tells about the value of a key.",
                        List.of(
                                about("encoding", "Returns how Redis would hold it.", (call, found) -> encoding(found)),
                                about("refcount", "Returns 1.", (call, found) -> Reply.ONE),
                                about(
                                        "idletime",
                                        "Returns how long it has not been written, in seconds.",
                                        (call, found) -> idle(found)),
                                about(
                                        "freq",
                                        "Returns how many commands have named it since HOTKEYS START, at this node.",
                                        (call, found) -> frequency(call)),
                                Command.plain(
                                        "object|help", 2, "6.2.0", "Tells of these.", call -> call.answer(HELP)))));
    }

    private void count(CommandCall call) {
        keyspace.count(call, call.request().words(1), count -> call.answer(Reply.number(count)));
    }

    private void delete(CommandCall call) {
        ChangeFunction<Boolean> removal =
                (current, now) -> current == null ? new Step.Keep<>(false) : new Step.Remove<>(true);
        keyspace.changeAll(
                call,
                call.request().words(1),
                removal,
                removed -> call.answer(
                        Reply.number(removed.stream().filter(one -> one).count())));
    }

    private void type(CommandCall call) {
        keyspace.get(call, call.request().word(1), found -> call.answer(new Reply.Simple(ValueType.name(found))));
    }

    // ---- from one to another

    private void copy(CommandCall call) {
        CommandRequest request = call.request();
        boolean replaces = false;
        CacheSettings destination = call.cache();
        for (int place = 3; place < request.size(); place++) {
            if (request.is(place, "REPLACE")) {
                replaces = true;
            } else if (request.is(place, "DB") && place + 1 < request.size()) {
                destination = databases.destination(call, request.integer(++place), request.word(2));
            } else {
                throw CommandRefusal.syntax();
            }
        }
        CommandCall target = target(call, destination, request.word(2));
        boolean always = replaces;
        held(call, source -> {
            if (source == null) {
                call.answer(Reply.ZERO);
            } else {
                keyspace.change(target, request.word(2), place(source, always), placed -> call.answer(truth(placed)));
            }
        });
    }

    /** Returns the part of a command that writes the destination key. */
    private static CommandCall target(CommandCall call, CacheSettings cache, byte[] key) {
        if (cache.name().equals(call.cache().name())
                && Arrays.equals(call.request().word(1), key)) {
            throw new CommandRefusal("ERR source and destination objects are the same");
        }
        return call.part(cache, call::answer);
    }

    /** Takes the same steps as a {@linkplain #move rename} between slots. */
    private void moveToDatabase(CommandCall call) {
        byte[] key = call.request().word(1);
        CommandCall target =
                target(call, databases.destination(call, call.request().integer(2), key), key);
        held(call, source -> {
            if (source == null) {
                call.answer(Reply.ZERO);
                return;
            }
            keyspace.change(target, key, place(source, false), placed -> {
                if (placed) {
                    keyspace.change(call, key, removeIfStill(source), removed -> call.answer(Reply.ONE));
                } else {
                    call.answer(Reply.ZERO);
                }
            });
        });
    }

    private void rename(CommandCall call) {
        move(call, true, moved -> call.answer(Reply.OK));
    }

    private void renameIfAbsent(CommandCall call) {
        move(call, false, moved -> call.answer(truth(moved)));
    }

    private static Reply truth(boolean value) {
        return value ? Reply.ONE : Reply.ZERO;
    }

    /**
     * Writes the destination first, so that the value is under one name or both at any time; then removes the source, if it is still what
     * was moved. If it is not, it has been written since, and stays: nothing that somebody wrote is lost.
     */
    private void move(CommandCall call, boolean always, Consumer<Boolean> then) {
        CommandRequest request = call.request();
        held(call, source -> {
            if (source == null) {
                call.refuse(NO_SUCH_KEY);
            } else if (Arrays.equals(request.word(1), request.word(2))) {
                then.accept(false);
            } else {
                keyspace.change(call, request.word(2), place(source, always), placed -> {
                    if (placed) {
                        keyspace.change(call, request.word(1), removeIfStill(source), removed -> then.accept(true));
                    } else {
                        then.accept(false);
                    }
                });
            }
        });
    }

    /** What the first key holds, read atomically. */
    private void held(CommandCall call, Consumer<Cell.@Nullable Live> then) {
        ChangeFunction<Optional<Cell.Live>> reading = StringChanges.reading(Optional::ofNullable);
        keyspace.change(call, call.request().word(1), reading, found -> then.accept(found.orElse(null)));
    }

    /** Puts what another key held, with the expiry it had there. */
    private static ChangeFunction<Boolean> place(Cell.Live source, boolean always) {
        return (current, now) -> !always && current != null
                ? new Step.Keep<>(false)
                : StringChanges.put(source.value(), source.expiresAtMillis(), now, true);
    }

    private static ChangeFunction<Boolean> removeIfStill(Cell.Live source) {
        return (current, now) -> Keyspace.isSame(current, source) ? new Step.Remove<>(true) : new Step.Keep<>(false);
    }

    // ---- OBJECT

    private static final String NO_FREQUENCY =
            "ERR access frequency not tracked: say HOTKEYS START METRICS 1 CPU to this"
                    + " node, and ask again when its clients have been at work for a while";

    private static final Reply HELP = new Reply.Items(List.of(
                    "OBJECT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
                    "ENCODING <key>",
                    "    Return how Redis would hold the value of the key: int, embstr or raw.",
                    "FREQ <key>",
                    "    Return how many commands have named the key since HOTKEYS START, at this node.",
                    "IDLETIME <key>",
                    "    Return how many seconds ago the key was written; reads are not tracked.",
                    "REFCOUNT <key>",
                    "    Return 1.",
                    "HELP",
                    "    Prints this help.")
            .stream()
            .map(Reply.Simple::new)
            .toList());

    private Command about(String name, String summary, BiFunction<CommandCall, Cell.Live, Reply> answer) {
        return Command.reading(
                "object|" + name,
                3,
                KeyPlaces.OF_SUBCOMMAND,
                "2.2.3",
                summary,
                call -> keyspace.get(
                        call,
                        call.request().word(2),
                        found -> call.answer(found == null ? Reply.NIL : answer.apply(call, found))));
    }

    private static Reply encoding(Cell.Live found) {
        String ofCollection = ValueType.encoding(found);
        if (ofCollection != null) {
            return Reply.bulk(ofCollection);
        }
        return Reply.bulk(
                isNumber(found.value()) ? "int" : found.value().length <= MAX_EMBEDDED_BYTES ? "embstr" : "raw");
    }

    private static boolean isNumber(byte[] value) {
        try {
            CommandRequest.integer(value, CommandRefusal.NO_INTEGER);
            return true;
        } catch (CommandRefusal none) {
            return false;
        }
    }

    private Reply frequency(CommandCall call) {
        long calls = accessCounts.applyAsLong(call.request().word(2));
        return calls < 0 ? Reply.error(NO_FREQUENCY) : Reply.number(calls);
    }

    private Reply idle(Cell.Live found) {
        return Reply.number(Math.max(0, keyspace.wallMillis() - found.version().wallMillis()) / 1000);
    }
}
