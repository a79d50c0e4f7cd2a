package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.value.ValueType;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.Arrays;
import java.util.Collections;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Implements commands that apply to keys of any type, such as DEL, EXISTS, RENAME, COPY and OBJECT. */
public final class KeyCommands implements CommandGroup {

    private static final int MAX_EMBEDDED_BYTES = 44;
    private static final String NO_SUCH_KEY = "ERR no such key";

    private final Keyspace keyspace;
    private final Databases databases;

    /** Returns how often a key was accessed, or a negative number if that is not being counted. */
    private final ToLongFunction<byte[]> accessCounts;

    public KeyCommands(Keyspace keyspace, Databases databases, ToLongFunction<byte[]> accessCounts) {
        this.keyspace = keyspace;
        this.databases = databases;
        this.accessCounts = accessCounts;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("exists", this::count);
        handlers.add("touch", this::count);
        handlers.add("del", this::delete);
        handlers.add("unlink", this::delete);
        handlers.add("type", this::type);
        handlers.add("copy", this::copy, keyspace::atomically);
        handlers.add("move", this::moveToDatabase, keyspace::atomically);
        handlers.add("rename", call -> rename(call, true, moved -> Reply.OK), keyspace::atomically);
        handlers.add("renamenx", call -> rename(call, false, KeyCommands::booleanReply), keyspace::atomically);
        handlers.add("object|encoding", inspecting(this::encoding));
        handlers.add("object|refcount", inspecting((call, found) -> Reply.ONE));
        handlers.add("object|idletime", inspecting((call, found) -> idle(call, found)));
        handlers.add("object|freq", inspecting((call, found) -> frequency(call)));
    }

    private Command.Handler inspecting(BiFunction<CommandCall, Cell.Live, Reply> reply) {
        return call -> keyspace.read(
                call,
                call.request().argument(2),
                found -> found == null ? Reply.NIL : reply.apply(call, found),
                call::reply);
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
            } else {
                checkSyntax(request.is(index, "DB") && index + 1 < request.size());
                destination = databases.destination(call, request.integer(++index), request.argument(2));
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
        check(
                !(cache.name().equals(call.cache().name())
                        && Arrays.equals(call.request().argument(1), key)),
                "ERR source and destination objects are the same");
        return call.child(cache, call::reply);
    }

    /** Handles MOVE. Deletes the source before it writes the copy, which is the order of the events in Redis. */
    private void moveToDatabase(CommandCall call) {
        byte[] key = call.request().argument(1);
        CommandCall target =
                target(call, databases.destination(call, call.request().integer(2), key), key);
        keyspace.get(call, key, source -> {
            if (source == null) {
                call.reply(Reply.ZERO);
                return;
            }
            keyspace.get(target, key, existing -> {
                if (existing == null) {
                    keyspace.update(call, key, new Deletion(), removed -> {});
                    UpdateFunction<Boolean> copy = store(source, true, () -> copyOf(source, call, target, key));
                    keyspace.update(target, key, copy, isWritten -> call.reply(Reply.ONE));
                } else {
                    call.reply(Reply.ZERO);
                }
            });
        });
    }

    private static Reply booleanReply(boolean value) {
        return value ? Reply.ONE : Reply.ZERO;
    }

    private void rename(CommandCall call, boolean overwrite, Function<Boolean, Reply> toReply) {
        CommandRequest request = call.request();
        Consumer<Boolean> callback = moved -> call.reply(toReply.apply(moved));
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

    private Reply idle(CommandCall call, Cell.Live found) {
        if (found.version().equals(Version.ZERO)) {
            // The enclosing transaction has just written the key.
            return Reply.ZERO;
        }
        return Reply.number(
                Math.max(0, keyspace.wallMillis(call) - found.lastChange().wallMillis()) / 1000);
    }
}
