package io.murmur.migration.redis;

import static io.murmur.migration.redis.RedisConnection.checked;
import static io.murmur.migration.redis.RedisConnection.command;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Lists;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Chars;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.model.Slots;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RdbDialect;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Writes a collection that is too large for one {@code RESTORE}. Builds it under a temporary key in the same slot, and
 * then renames that key. Not thread-safe.
 */
final class StepwiseRestore {
    private static final int MAX_COMMAND_ELEMENTS = 100;
    private static final int MAX_PIPELINED_COMMANDS = 100;

    /** Removes the temporary key after a crash. */
    private static final Duration TEMPORARY_TTL = Duration.ofHours(1);

    private final RedisConnection connection;
    private final RedisKeyState state;
    private final byte[] temporary;
    private final List<byte[][]> unsent = new ArrayList<>();

    StepwiseRestore(RedisConnection connection, RedisKeyState state) {
        this.connection = connection;
        this.state = state;
        this.temporary = Bytes.concat(
                "murmur:restore:{".getBytes(US_ASCII),
                Chars.toByteArray(Slots.tag(state.key().slot())),
                "}".getBytes(US_ASCII));
    }

    /** Returns whether commands can build the value. */
    static boolean supports(RedisKeyState state, RdbDialect dialect) {
        return switch (state.value()) {
            case null -> false;
            case RedisValue.Text ignored -> false;
            case RedisValue.Members set ->
                set.members().stream().allMatch(member -> member.expiresAtMillis() == RedisValue.Field.NEVER);
            case RedisValue.Fields hash ->
                dialect.hasFieldExpiry()
                        || hash.fields().stream().allMatch(field -> field.expiresAtMillis() == RedisValue.Field.NEVER);
            default -> true;
        };
    }

    void run(RdbDialect dialect) throws IOException {
        add("DEL", temporary);
        switch (state.value()) {
            case RedisValue.Elements list -> addAll("RPUSH", list.elements(), List::of);
            case RedisValue.Members set -> addAll("SADD", set.members(), member -> List.of(member.member()));
            case RedisValue.SortedMembers set ->
                addAll("ZADD", set.members(), member -> List.of(member.score(), member.member()));
            case RedisValue.Fields hash -> addHash(hash);
            case RedisValue.Stream stream -> addStream(stream, dialect);
            case null, default -> throw new IllegalArgumentException(state.key() + " is not a collection");
        }
        flush();
        byte[] name = state.key().name();
        unsent.add(command("MULTI"));
        unsent.add(command("RENAME", temporary, name));
        unsent.add(
                state.expiresAtMillis() == RedisValue.Field.NEVER
                        ? command("PERSIST", name)
                        : command("PEXPIREAT", name, RedisValue.Field.unixMillisOf(state.expiresAtMillis())));
        unsent.add(command("EXEC"));
        if (RedisDataset.outcome(connection.pipeline(unsent)) instanceof ErrorReplyException error) {
            // All fields may have expired, or the server may have evicted the temporary key. A retry can succeed.
            throw error.explain(connection.address());
        }
    }

    private void addHash(RedisValue.Fields hash) throws IOException {
        addAll("HSET", hash.fields(), field -> List.of(field.name(), field.value()));
        for (RedisValue.Field field : hash.fields()) {
            if (field.expiresAtMillis() != RedisValue.Field.NEVER) {
                add(
                        "HPEXPIREAT",
                        temporary,
                        RedisValue.Field.unixMillisOf(field.expiresAtMillis()),
                        "FIELDS",
                        1,
                        field.name());
            }
        }
    }

    /** Restores the consumer groups first, because no command can make a deleted entry pending. */
    private void addStream(RedisValue.Stream stream, RdbDialect dialect) throws IOException {
        StreamHistory history = stream.history();
        RedisValue empty = new RedisValue.Stream(
                List.of(), new StreamHistory(StreamId.MIN, StreamId.MIN, history.entriesAdded()), stream.groups());
        add("RESTORE", temporary, 0, DumpPayload.write(empty, dialect));
        for (StreamEntry entry : stream.entries()) {
            List<Object> arguments = new ArrayList<>(List.of("XADD", temporary, entry.id()));
            arguments.addAll(entry.fields());
            add(arguments.toArray());
        }
        add(
                "XSETID",
                temporary,
                history.lastId(),
                "ENTRIESADDED",
                history.entriesAdded(),
                "MAXDELETEDID",
                history.maxDeletedId());
    }

    private <T> void addAll(String name, List<T> elements, Function<T, List<?>> toArguments) throws IOException {
        for (List<T> part : Lists.partition(elements, MAX_COMMAND_ELEMENTS)) {
            List<Object> arguments = new ArrayList<>(List.of(name, temporary));
            part.forEach(element -> arguments.addAll(toArguments.apply(element)));
            add(arguments.toArray());
        }
    }

    private void add(Object... arguments) throws IOException {
        unsent.add(command(arguments));
        if (unsent.size() == MAX_PIPELINED_COMMANDS) {
            flush();
        }
    }

    private void flush() throws IOException {
        unsent.add(command("PEXPIRE", temporary, TEMPORARY_TTL.toMillis()));
        for (Object reply : connection.pipeline(unsent)) {
            checked(reply);
        }
        unsent.clear();
    }
}
