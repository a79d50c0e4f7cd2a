package io.murmur.redis.command.data;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPositions;
import io.murmur.redis.value.ValueType;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Implements commands that apply to keys of any type, such as DEL, EXISTS, RENAME, COPY and OBJECT. */
public final class KeyCommands implements CommandGroup {

    private static final int MAX_EMBEDDED_BYTES = 44;
    private static final String NO_SUCH_KEY = "ERR no such key";

    private final Keyspace keyspace;
    private final Databases databases;
    private final ToLongFunction<byte[]> accessCounts;

    /**
     * Creates the key commands.
     *
     * @param accessCounts returns how often a key was accessed, or a negative number if that is not being counted
     */
    public KeyCommands(Keyspace keyspace, Databases databases, ToLongFunction<byte[]> accessCounts) {
        this.keyspace = keyspace;
        this.databases = databases;
        this.accessCounts = accessCounts;
    }

    @Override
    public List<Command> commands() {
        KeyPositions one = KeyPositions.ONE;
        KeyPositions all = KeyPositions.ALL;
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
                Command.readWrite("copy", -3, KeyPositions.TWO, "6.2.0", "Copies a value to another key.", this::copy)
                        .with(Flag.DENYOOM)
                        .wrappedBy(keyspace::atomically),
                Command.readWrite("move", 3, one, "1.0.0", "Moves a key to another database.", this::moveToDatabase)
                        .with(Flag.FAST)
                        .wrappedBy(keyspace::atomically),
                Command.readWrite("rename", 3, KeyPositions.TWO, "1.0.0", "Renames a key.", this::rename)
                        .wrappedBy(keyspace::atomically),
                Command.readWrite(
                                "renamenx",
                                3,
                                KeyPositions.TWO,
                                "1.0.0",
                                "Renames a key unless the new name exists.",
                                this::renameIfAbsent)
                        .with(Flag.FAST)
                        .wrappedBy(keyspace::atomically),
                Command.container(
                        "object",
                        "2.2.3",
                        "Inspects a key's value.",
                        objectSubcommand("encoding", "Returns the encoding that Redis would use.", this::encoding),
                        objectSubcommand("refcount", "Returns 1.", (call, found) -> Reply.ONE),
                        objectSubcommand(
                                "idletime",
                                "Returns the seconds since the key was last written.",
                                (call, found) -> idle(found)),
                        objectSubcommand(
                                "freq",
                                "Returns the key's access count on this node since HOTKEYS START.",
                                (call, found) -> frequency(call)),
                        Command.help(
                                "object",
                                "6.2.0",
                                "ENCODING <key>",
                                "    Return the encoding that Redis would use for the key's value.",
                                "FREQ <key>",
                                "    Return the key's access count on this node since HOTKEYS START.",
                                "IDLETIME <key>",
                                "    Return how many seconds ago the key was written; reads are not tracked.",
                                "REFCOUNT <key>",
                                "    Return 1.")));
    }

    private void count(CommandCall call) {
        keyspace.count(call, call.request().arguments(1), count -> call.reply(Reply.number(count)));
    }

    /** Deletes a key, and returns whether it existed. */
    private record Deletion() implements UpdateFunction<Boolean> {

        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return current == null ? new Update.Keep<>(false) : new Update.Remove<>(true);
        }

        @Override
        public boolean isDeletion() {
            return true;
        }
    }

    private void delete(CommandCall call) {
        keyspace.updateEach(
                call,
                call.request().arguments(1),
                new Deletion(),
                removed -> call.reply(Reply.number(Collections.frequency(removed, true))));
    }

    private void type(CommandCall call) {
        keyspace.get(call, call.request().argument(1), found -> call.reply(new Reply.Simple(ValueType.name(found))));
    }

    // ---- COPY, MOVE and RENAME, which run as transactions

    private void copy(CommandCall call) {
        CommandRequest request = call.request();
        boolean replaces = false;
        CacheSettings destination = call.cache();
        for (int index = 3; index < request.size(); index++) {
            if (request.is(index, "REPLACE")) {
                replaces = true;
            } else if (request.is(index, "DB") && index + 1 < request.size()) {
                destination = databases.destination(call, request.integer(++index), request.argument(2));
            } else {
                throw CommandException.syntax();
            }
        }
        CommandCall target = target(call, destination, request.argument(2));
        boolean overwrite = replaces;
        keyspace.get(call, request.argument(1), source -> {
            if (source == null) {
                call.reply(Reply.ZERO);
            } else {
                keyspace.update(
                        target,
                        request.argument(2),
                        store(source, overwrite, () -> copyOf(source, call, target, request.argument(2))),
                        isWritten -> call.reply(booleanReply(isWritten)));
            }
        });
    }

    /**
     * Creates the child execution that writes the destination key of COPY or MOVE. Rejects a destination that is the
     * same as the source.
     */
    private static CommandCall target(CommandCall call, CacheSettings cache, byte[] key) {
        if (cache.name().equals(call.cache().name())
                && Arrays.equals(call.request().argument(1), key)) {
            throw new CommandException("ERR source and destination objects are the same");
        }
        return call.child(cache, call::reply);
    }

    /** Handles MOVE. Copies the key to the other database unless it exists there, and then deletes the source. */
    private void moveToDatabase(CommandCall call) {
        byte[] key = call.request().argument(1);
        CommandCall target =
                target(call, databases.destination(call, call.request().integer(2), key), key);
        keyspace.get(call, key, source -> {
            if (source == null) {
                call.reply(Reply.ZERO);
                return;
            }
            keyspace.update(target, key, store(source, false, () -> copyOf(source, call, target, key)), isWritten -> {
                if (isWritten) {
                    keyspace.update(call, key, new Deletion(), removed -> call.reply(Reply.ONE));
                } else {
                    call.reply(Reply.ZERO);
                }
            });
        });
    }

    private void rename(CommandCall call) {
        move(call, true, moved -> call.reply(Reply.OK));
    }

    private void renameIfAbsent(CommandCall call) {
        move(call, false, moved -> call.reply(booleanReply(moved)));
    }

    private static Reply booleanReply(boolean value) {
        return value ? Reply.ONE : Reply.ZERO;
    }

    private void move(CommandCall call, boolean overwrite, Consumer<Boolean> callback) {
        CommandRequest request = call.request();
        keyspace.get(call, request.argument(1), source -> {
            if (source == null) {
                call.fail(NO_SUCH_KEY);
            } else if (Arrays.equals(request.argument(1), request.argument(2))) {
                callback.accept(false);
            } else {
                keyspace.update(call, request.argument(2), store(source, overwrite, source::value), isWritten -> {
                    if (isWritten) {
                        keyspace.update(call, request.argument(1), new Deletion(), removed -> callback.accept(true));
                    } else {
                        callback.accept(false);
                    }
                });
            }
        });
    }

    /** Returns a function that writes a value and the source's expiry time to the destination key. */
    private static UpdateFunction<Boolean> store(Cell.Live source, boolean overwrite, Supplier<TypedValue> value) {
        return (current, now) -> !overwrite && current != null
                ? new Update.Keep<>(false)
                : StringUpdates.put(value.get(), source.expiresAtMillis(), now, true);
    }

    /** Returns a copy of the value of the command's first key, which shares no pages with it. */
    private static TypedValue copyOf(Cell.Live source, CommandCall call, CommandCall target, byte[] targetKey) {
        if (!source.value().isPaged()) {
            return source.value();
        }
        StagedKeyspace staged = (StagedKeyspace) Objects.requireNonNull(call.stagingArea());
        return staged.copyOf(
                StoredRoot.of(source.value()),
                new Key(call.cache().name(), call.request().argument(1)),
                new Key(target.cache().name(), targetKey));
    }

    // ---- OBJECT

    private static final String NO_FREQUENCY =
            "ERR access frequency not tracked: run HOTKEYS START METRICS 1 CPU on this"
                    + " node, and retry after it has served some traffic";

    private Command objectSubcommand(String name, String summary, BiFunction<CommandCall, Cell.Live, Reply> reply) {
        return Command.reading(
                "object|" + name,
                3,
                KeyPositions.AFTER_SUBCOMMAND,
                "2.2.3",
                summary,
                call -> keyspace.read(
                        call,
                        call.request().argument(2),
                        found -> found == null ? Reply.NIL : reply.apply(call, found),
                        call::reply));
    }

    private Reply encoding(CommandCall call, Cell.Live found) {
        String collectionEncoding =
                ValueType.encoding(found, keyspace.pages(call, call.request().argument(2)));
        if (collectionEncoding != null) {
            return Reply.bulk(collectionEncoding);
        }
        return Reply.bulk(
                isNumber(found.bytes()) ? "int" : found.value().length() <= MAX_EMBEDDED_BYTES ? "embstr" : "raw");
    }

    private static boolean isNumber(byte[] value) {
        try {
            CommandRequest.integer(value, CommandException.NOT_AN_INTEGER);
            return true;
        } catch (CommandException none) {
            return false;
        }
    }

    private Reply frequency(CommandCall call) {
        long calls = accessCounts.applyAsLong(call.request().argument(2));
        return calls < 0 ? Reply.error(NO_FREQUENCY) : Reply.number(calls);
    }

    private Reply idle(Cell.Live found) {
        if (found.version().equals(Version.ZERO)) {
            // The enclosing transaction has just written the key.
            return Reply.ZERO;
        }
        return Reply.number(
                Math.max(0, keyspace.wallMillis() - found.lastChange().wallMillis()) / 1000);
    }
}
