package io.murmur.benchmarks.cost;

import com.google.common.base.Verify;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;

/** Sends writes of new keys, records their outcomes, and verifies that the stored data matches them. Thread-safe. */
final class WriteLog {
    private static final int READS_PER_PIPELINE = 200;

    private final List<Write> acknowledged = new ArrayList<>();

    /** Writes that may or may not have taken effect. */
    private final List<Write> failed = new ArrayList<>();

    private final List<String> errors = new ArrayList<>();

    /** Sends the writes as one pipeline, and returns how many succeeded. */
    int pipeline(Jedis redis, List<Write> writes) {
        Connection connection = redis.getConnection();
        writes.forEach(write -> write.send(connection));
        List<Object> replies = connection.getMany(writes.size());
        int succeeded = 0;
        for (int i = 0; i < writes.size(); i++) {
            succeeded += record(List.of(writes.get(i)), replies.get(i));
        }
        return succeeded;
    }

    /** Sends {@code MULTI}, the writes and {@code EXEC} as one pipeline, and returns 1 on success and 0 otherwise. */
    int multi(Jedis redis, List<Write> writes) {
        Connection connection = redis.getConnection();
        connection.sendCommand(Command.MULTI);
        writes.forEach(write -> write.send(connection));
        connection.sendCommand(Command.EXEC);
        return record(writes, connection.getMany(writes.size() + 2));
    }

    /** Sends {@code SET}s as one {@code MSET}, and returns 1 on success and 0 otherwise. */
    int mset(Jedis redis, List<Write> writes) {
        Connection connection = redis.getConnection();
        connection.sendCommand(
                Command.MSET,
                writes.stream()
                        .flatMap(write -> Stream.of(write.key(), write.value()))
                        .toArray(String[]::new));
        return record(writes, connection.getMany(1));
    }

    private synchronized int record(List<Write> writes, @Nullable Object reply) {
        Optional<String> error = firstError(reply);
        error.ifPresent(errors::add);
        (error.isPresent() ? failed : acknowledged).addAll(writes);
        return error.isPresent() ? 0 : 1;
    }

    private static Optional<String> firstError(@Nullable Object reply) {
        return switch (reply) {
            case null -> Optional.of("ABORTED with a null reply");
            case Exception error -> Optional.of(String.valueOf(error.getMessage()));
            case List<?> replies ->
                replies.stream().flatMap(each -> firstError(each).stream()).findFirst();
            default -> Optional.empty();
        };
    }

    /** Returns the message of each failed command or transaction. */
    synchronized List<String> errors() {
        return List.copyOf(errors);
    }

    /**
     * Reads every written key.
     *
     * @throws com.google.common.base.VerifyException if a write was lost or applied twice
     * @throws IOException if a read fails
     */
    synchronized void verify(Jedis redis) throws IOException {
        Connection connection = redis.getConnection();
        ListMultimap<String, Write> certain = Multimaps.index(acknowledged, Write::key);
        ListMultimap<String, Write> all = Multimaps.index(Iterables.concat(acknowledged, failed), Write::key);
        for (List<String> keys : Iterables.partition(all.keySet(), READS_PER_PIPELINE)) {
            keys.forEach(key -> all.get(key).getFirst().sendRead(connection));
            List<Object> replies = connection.getMany(keys.size());
            for (int i = 0; i < keys.size(); i++) {
                String key = keys.get(i);
                long stored = number(key, replies.get(i));
                Verify.verify(
                        isPossible(stored, certain.get(key).size(), all.get(key)),
                        "%s has the value or size %s after %s writes, of which %s were acknowledged",
                        key,
                        stored,
                        all.get(key).size(),
                        certain.get(key).size());
            }
        }
    }

    private static boolean isPossible(long stored, int acknowledged, List<Write> writes) {
        if (writes.getFirst().command() != Command.SET) {
            return stored >= acknowledged && stored <= writes.size();
        }
        return stored == 0 ? acknowledged == 0 : writes.stream().anyMatch(write -> write.id() == stored);
    }

    /** Returns 0 for an absent key. */
    private static long number(String key, @Nullable Object reply) throws IOException {
        return switch (reply) {
            case null -> 0;
            case Long size -> size;
            case byte[] value -> Long.parseLong(new String(value, StandardCharsets.US_ASCII).split(" ", 2)[0]);
            default -> throw new IOException("cannot read " + key + " to verify it: " + reply);
        };
    }
}
