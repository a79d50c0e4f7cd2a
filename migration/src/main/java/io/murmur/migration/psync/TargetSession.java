package io.murmur.migration.psync;

import static io.murmur.migration.redis.RedisConnection.command;
import static io.murmur.migration.redis.RedisConnection.list;
import static io.murmur.migration.redis.RedisConnection.text;

import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.ErrorReplyException;
import io.murmur.migration.redis.RedisConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands on Murmur's Redis port, and moves to another node after a failure.
 *
 * <p>Each transaction also replaces the {@linkplain DatabaseKey#CHECKPOINT checkpoint}, on the condition that nothing
 * else has. So the checkpoint says whether a transaction with a lost reply has committed, and a late transaction cannot
 * commit after its successor. All methods block. Not thread-safe.
 */
final class TargetSession implements AutoCloseable {
    private static final byte[] CHECKPOINT = DatabaseKey.CHECKPOINT.name();

    private final MurmurTarget target;
    private @Nullable RedisConnection connection;
    private @Nullable String checkpoint;

    /** The result of a transaction. */
    sealed interface Outcome {}

    /**
     * The transaction has committed.
     *
     * @param errors the errors of the commands that failed in it, by index
     * @param nowMillis a time that no node's clock had passed at the commit
     */
    record Committed(Map<Integer, String> errors, long nowMillis) implements Outcome {}

    /**
     * The transaction had no effect, because of these commands.
     *
     * @param errors by index; empty if it was rejected as a whole, for example for its size
     */
    record Rejected(Map<Integer, String> errors, String reason) implements Outcome {}

    TargetSession(MurmurTarget target) {
        this.target = target;
    }

    /** Sends commands together, and returns their replies. They start in database 0. */
    private List<@Nullable Object> pipeline(List<byte[][]> commands) throws IOException {
        if (connection == null || !connection.isOpen()) {
            connection = target.connect();
        }
        List<byte[][]> all = new ArrayList<>(commands);
        all.addFirst(command("SELECT", 0));
        return connection.pipeline(all).subList(1, all.size());
    }

    /** Runs a command in database 0, and throws an error reply. */
    @Nullable
    Object call(Object... arguments) throws IOException {
        return succeeded(pipeline(List.<byte[][]>of(command(arguments))).getFirst());
    }

    /** Throws an error reply, and then uses another node, because this one may be cut off. */
    private @Nullable Object succeeded(@Nullable Object reply) throws IOException {
        if (reply instanceof ErrorReplyException error) {
            close();
            throw error.hasCode("NOPERM")
                    ? new MigrationException("Murmur denied a command: " + error.getMessage())
                    : new IOException("Murmur answered: " + error.getMessage(), error);
        }
        return reply;
    }

    /** Deletes the keys of some databases. The checkpoint is in database 0. */
    void flush(List<Integer> databases) throws IOException {
        for (int database : databases) {
            for (Object reply : pipeline(List.of(command("SELECT", database), command("FLUSHDB")))) {
                succeeded(reply);
            }
            checkpoint = database == 0 ? null : checkpoint;
        }
    }

    /** Returns the checkpoint, or null if there is none. No transaction that was sent earlier commits afterwards. */
    @Nullable
    String fence() throws IOException {
        Object stored = call("GET", CHECKPOINT);
        checkpoint = stored == null ? null : text(stored);
        if (checkpoint != null) {
            setCheckpoint(checkpoint);
        }
        return checkpoint;
    }

    /** Replaces the checkpoint, and changes nothing else. */
    void setCheckpoint(String next) throws IOException {
        if (commit(List.of(), next) instanceof Rejected rejected) {
            throw new IOException("Murmur rejected the checkpoint: " + rejected.reason());
        }
    }

    /**
     * Applies commands and replaces the checkpoint, atomically.
     *
     * @throws IOException if the outcome is unknown; call {@link #fence} next
     */
    Outcome commit(List<SourceCommand> commands, String next) throws IOException {
        watchCheckpoint();
        List<byte[][]> queued = new ArrayList<>();
        int[] positions = new int[commands.size()];
        int database = 0;
        queued.add(command("SET", CHECKPOINT, next));
        for (int i = 0; i < commands.size(); i++) {
            if (commands.get(i).database() != database) {
                database = commands.get(i).database();
                queued.add(command("SELECT", database));
            }
            positions[i] = queued.size();
            queued.add(commands.get(i).arguments());
        }
        List<byte[][]> request = new ArrayList<>(queued);
        request.addFirst(command("MULTI"));
        request.addAll(List.of(command("EXEC"), command("TIME")));
        // On another connection, the checkpoint would not be watched.
        List<@Nullable Object> replies = Objects.requireNonNull(connection).pipeline(request);
        Object result = replies.get(replies.size() - 2);
        if (result instanceof ErrorReplyException error && error.hasCode("EXECABORT", "ERR")) {
            List<@Nullable Object> queueReplies = replies.subList(1, replies.size() - 2);
            for (Object reply : queueReplies) {
                if (reply instanceof ErrorReplyException cause && !cause.hasCode("ERR")) {
                    succeeded(cause);
                }
            }
            return new Rejected(errors(queueReplies, positions), String.valueOf(error.getMessage()));
        }
        if (succeeded(result) == null) {
            throw new IOException("the checkpoint has changed during a transaction");
        }
        succeeded(list(result).getFirst());
        checkpoint = next;
        return new Committed(errors(list(result), positions), latestMillis(replies.getLast()));
    }

    private void watchCheckpoint() throws IOException {
        List<@Nullable Object> replies = pipeline(List.of(command("WATCH", CHECKPOINT), command("GET", CHECKPOINT)));
        succeeded(replies.getFirst());
        Object stored = succeeded(replies.getLast());
        if (!Objects.equals(checkpoint, stored == null ? null : text(stored))) {
            close();
            throw new IOException("the checkpoint has changed since the last transaction");
        }
    }

    private static Map<Integer, String> errors(List<?> replies, int[] positions) {
        Map<Integer, String> errors = new HashMap<>();
        for (int i = 0; i < positions.length; i++) {
            if (replies.get(positions[i]) instanceof ErrorReplyException error) {
                errors.put(i, String.valueOf(error.getMessage()));
            }
        }
        return errors;
    }

    /** Returns a time that no node's clock has passed. */
    long nowMillis() throws IOException {
        return latestMillis(call("TIME"));
    }

    private static long latestMillis(@Nullable Object reply) throws IOException {
        List<?> time = list(reply);
        return Long.parseLong(text(time.get(0))) * 1000
                + Long.parseLong(text(time.get(1))) / 1000
                + MurmurTarget.CLOCK_DRIFT_MILLIS;
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.close();
        }
    }
}
