package io.murmur.migration.psync;

import com.google.common.base.Splitter;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.psync.TargetSession.Committed;
import io.murmur.migration.psync.TargetSession.Rejected;
import io.murmur.migration.psync.TransactionReader.Position;
import io.murmur.migration.psync.TransactionReader.SourceTransaction;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.model.Database;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the logged commands to Murmur exactly once, in batches. Each batch is one Murmur transaction, which also
 * stores the offsets of all streams in the checkpoint. A source transaction is split only at a command without keys.
 *
 * <p>All methods block. Not thread-safe.
 */
final class StreamApplier {
    private static final Logger LOG = LoggerFactory.getLogger(StreamApplier.class);
    private static final int INITIAL_BATCH_BYTES = 16 << 10;
    private static final int MAX_BATCH_BYTES = 256 << 10;

    /** Batches shrink if they take longer, so that they stay far below Murmur's request timeout. */
    private static final Duration MAX_BATCH_TIME = Duration.ofSeconds(1);

    /** How often one source transaction is tried alone before its keys are copied instead. */
    private static final int MAX_SINGLE_ATTEMPTS = 3;

    /** How long {@link #advance} waits for bytes that the master has already sent. */
    private static final Duration RECEIVE_TIMEOUT = Duration.ofSeconds(5);

    private final SyncState state;
    private final TargetSession target;
    private final CommandKeys commandKeys;
    private final KeyFilter filter;
    private final Listener listener;
    private final Set<String> reportedCommands = new HashSet<>();
    private long batchBytes = INITIAL_BATCH_BYTES;
    private int singleAttempts;
    private boolean isInDoubt = true;

    /** Receives what the applier does not do itself. */
    interface Listener {
        /** Receives the keys of a command, even if it was ignored because its slot is moving. */
        void changed(List<DatabaseKey> keys);

        /** Returns whether a stream says how many entries each consumer group has read. */
        boolean sendsEntriesRead(ShardStream stream) throws IOException;

        /** Applies a command without keys. After a failure, it may receive the same command again. */
        void applyKeyless(ShardStream stream, SourceCommand command) throws IOException, InterruptedException;
    }

    /**
     * A command and its keys.
     *
     * @param keys all keys, including skipped ones
     */
    private record Change(SourceCommand command, List<DatabaseKey> keys) {
        List<DatabaseKey> writtenKeys() {
            return command.writtenKeys(keys);
        }
    }

    StreamApplier(SyncState state, TargetSession target, KeyFilter filter, Listener listener) {
        this.state = state;
        this.target = target;
        this.commandKeys = new CommandKeys(target);
        this.filter = filter;
        this.listener = listener;
    }

    /** Returns the checkpoint for the current positions, or with one stream at a later offset. */
    private String checkpoint(ShardStream advanced, long offset) {
        return state.startedStreams().stream()
                .map(stream -> stream.id() + "="
                        + (stream.equals(advanced) ? offset : stream.position().offset()))
                .collect(Collectors.joining(" ", state.id() + " ", ""));
    }

    /**
     * Moves the positions to the checkpoint, if this applier is new or has lost a reply. Call it before anything else.
     *
     * @return false if a full copy is needed, because the checkpoint or the commands before it are gone
     * @throws MigrationException if the checkpoint belongs to another migration
     */
    boolean recover() throws IOException {
        if (!isInDoubt) {
            return true;
        }
        String checkpoint = target.fence();
        if (checkpoint == null) {
            return false;
        }
        if (!checkpoint.startsWith(state.id())) {
            throw new MigrationException(
                    "another migration has written to this cache. Stop it, and start this one again"
                            + " with --replace");
        }
        Map<String, String> offsets = Splitter.on(' ')
                .omitEmptyStrings()
                .withKeyValueSeparator('=')
                .split(checkpoint.substring(state.id().length()));
        long nowMillis = target.nowMillis();
        for (ShardStream stream : state.startedStreams()) {
            long offset = Long.parseLong(offsets.getOrDefault(stream.id(), "0"));
            while (stream.position().offset() < offset) {
                List<SourceTransaction> batch = stream.peek(offset, MAX_BATCH_BYTES);
                if (batch.isEmpty()) {
                    return false;
                }
                changes(stream, batch).forEach(change -> record(change, nowMillis));
                singleAttempts = 0;
                stream.setPosition(batch.getLast().end());
            }
        }
        isInDoubt = false;
        return true;
    }

    /** Applies a stream up to the offset in its master's reply to {@code INFO replication}. */
    void advance(ShardStream stream, @Nullable Object info) throws IOException, InterruptedException {
        Map<String, String> fields = RedisConnection.fields(info);
        if (!"master".equals(fields.get("role"))) {
            throw new IOException(stream.master() + " is no longer a master");
        }
        advance(
                stream,
                fields.getOrDefault("master_replid", ""),
                Long.parseLong(fields.getOrDefault("master_repl_offset", "")));
    }

    /**
     * Applies a stream up to an offset that its master has reported.
     *
     * @throws IOException if the stream does not get there, or the offset belongs to another history
     */
    void advance(ShardStream stream, String replicationId, long offset) throws IOException, InterruptedException {
        long progressNanos = System.nanoTime();
        while (stream.position().offset() < offset
                && replicationId.equals(stream.receiver().replicationId())) {
            if (applyBatch(stream, offset)) {
                progressNanos = System.nanoTime();
            } else if (System.nanoTime() - progressNanos > RECEIVE_TIMEOUT.toNanos()
                    || stream.receiver().hasLostHistory()) {
                throw new IOException("the replication stream of " + stream.master() + " has stopped");
            } else {
                stream.receiver().checkLink();
                Thread.sleep(1);
            }
        }
        if (!replicationId.equals(stream.receiver().replicationId())
                || stream.position().offset() != offset) {
            throw new IOException("the replication stream of " + stream.master() + " is changing to a new master");
        }
    }

    /**
     * Tries to apply the next batch of a stream.
     *
     * @return false if no complete transaction has arrived before the end offset
     */
    boolean applyBatch(ShardStream stream, long endOffset) throws IOException, InterruptedException {
        List<SourceTransaction> batch = stream.peek(endOffset, batchBytes);
        if (batch.isEmpty()) {
            return false;
        }
        List<Change> changes = changes(stream, batch);
        Position end = batch.getLast().end();
        if (changes.isEmpty() && !batch.getFirst().isKeyless()) {
            stream.setPosition(end);
            return true;
        }
        boolean isSingle = batch.stream()
                        .filter(transaction -> !transaction.commands().isEmpty())
                        .count()
                == 1;
        // Unless the batch commits in time, the next one is smaller, because its size may be the cause.
        long bytes = end.offset() - stream.position().offset();
        long grownBytes = Math.min(Math.max(batchBytes, 2 * bytes), MAX_BATCH_BYTES);
        batchBytes = Math.max(1, Math.min(batchBytes, bytes) / 2);
        long startNanos = System.nanoTime();
        isInDoubt = true;
        if (batch.getFirst().isKeyless()) {
            listener.applyKeyless(stream, batch.getFirst().commands().getFirst());
        }
        List<Change> sent = new ArrayList<>(changes);
        sent.removeIf(change -> !change.keys().stream().allMatch(filter::includes));
        if (isSingle && ++singleAttempts > MAX_SINGLE_ATTEMPTS && !sent.isEmpty()) {
            copyInstead(sent, new Rejected(Map.of(), "its transaction has failed " + MAX_SINGLE_ATTEMPTS + " times"));
        }
        while (true) {
            List<SourceCommand> commands = sent.stream().map(Change::command).toList();
            switch (target.commit(commands, checkpoint(stream, end.offset()))) {
                case Committed committed -> {
                    isInDoubt = false;
                    boolean isQuick = System.nanoTime() - startNanos < MAX_BATCH_TIME.toNanos();
                    batchBytes = Math.max(isQuick ? grownBytes : batchBytes, INITIAL_BATCH_BYTES);
                    singleAttempts = 0;
                    finish(stream, batch, changes, sent, committed);
                    return true;
                }
                case Rejected rejected
                when rejected.errors().isEmpty() && !isSingle -> {
                    isInDoubt = false;
                    return true;
                }
                case Rejected rejected -> copyInstead(sent, rejected);
            }
        }
    }

    /** Returns the commands of a batch that affect migrated keys in the stream's slots. */
    private List<Change> changes(ShardStream stream, List<SourceTransaction> batch) throws IOException {
        List<Change> changes = new ArrayList<>();
        for (SourceTransaction transaction : batch) {
            for (SourceCommand command : transaction.isKeyless() ? List.<SourceCommand>of() : transaction.commands()) {
                List<DatabaseKey> keys = commandKeys.of(command);
                if (keys.isEmpty()) {
                    checkSkipped(command);
                    continue;
                }
                List<DatabaseKey> included = included(keys);
                for (DatabaseKey key : included) {
                    checkDatabase(key);
                }
                if (!stream.slots().get(keys.getFirst().slot())) {
                    listener.changed(included);
                } else if (!included.isEmpty()) {
                    changes.add(new Change(command, keys));
                    SourceCommand reset = command.entriesReadReset();
                    if (reset != null && !listener.sendsEntriesRead(stream)) {
                        changes.add(new Change(reset, keys));
                    }
                }
            }
        }
        return changes;
    }

    private List<DatabaseKey> included(List<DatabaseKey> keys) {
        return keys.stream().filter(filter::includes).toList();
    }

    /** Stops at an unknown command, unless its first argument is a skipped key. */
    private void checkSkipped(SourceCommand command) throws MigrationException {
        DatabaseKey key = command.key(Math.min(1, command.size() - 1));
        if (filter.includes(key)) {
            throw MigrationException.forKey(
                    key, "Murmur does not support the command " + command.name().toUpperCase(Locale.ROOT));
        }
    }

    /** Stops at a key in a database that Murmur does not have. */
    static void checkDatabase(DatabaseKey key) throws MigrationException {
        if (key.database() >= Database.COUNT) {
            throw new MigrationException("key " + key + " cannot be migrated: Murmur has databases 0 to "
                    + (Database.COUNT - 1) + ". To migrate without it, add --skip-database " + key.database());
        }
    }

    /** Removes the rejected commands from a list, and marks their keys as stale. */
    private void copyInstead(List<Change> sent, Rejected rejected) throws IOException {
        if (sent.isEmpty()) {
            throw new IOException("Murmur rejected the checkpoint: " + rejected.reason());
        }
        List<Change> kept = new ArrayList<>();
        for (int i = 0; i < sent.size(); i++) {
            String error = rejected.errors().isEmpty()
                    ? rejected.reason()
                    : rejected.errors().get(i);
            if (error == null) {
                kept.add(sent.get(i));
            } else {
                markFailed(sent.get(i), error);
            }
        }
        // Recovery could not derive these keys from the log.
        state.save();
        sent.clear();
        sent.addAll(kept);
    }

    private void finish(
            ShardStream stream,
            List<SourceTransaction> batch,
            List<Change> changes,
            List<Change> sent,
            Committed committed)
            throws IOException {
        IdentityHashMap<Change, String> errors = new IdentityHashMap<>();
        committed.errors().forEach((index, error) -> errors.put(sent.get(index), error));
        boolean hasFailed = false;
        for (Change change : changes) {
            record(change, committed.nowMillis());
            String error = errors.get(change);
            if (error != null && !change.writtenKeys().stream().allMatch(state.staleKeys()::contains)) {
                markFailed(change, error);
                hasFailed = true;
            }
        }
        stream.setPosition(batch.getLast().end());
        if (hasFailed) {
            state.save();
        }
    }

    private void markFailed(Change change, String error) {
        state.staleKeys().addAll(change.writtenKeys());
        String name = change.command().name().toUpperCase(Locale.ROOT);
        if (reportedCommands.add(name)) {
            LOG.warn(
                    "Murmur cannot replay {} of key {}: {}. The keys of such commands are copied instead.",
                    name,
                    change.keys().getFirst(),
                    error);
        }
    }

    private void record(Change change, long nowMillis) {
        List<DatabaseKey> included = included(change.keys());
        state.staleKeys().applied(change.command(), change.keys(), nowMillis);
        if (included.size() < change.keys().size() || change.command().mayDiverge()) {
            state.staleKeys().addAll(change.writtenKeys());
        }
        listener.changed(included(change.writtenKeys()));
    }
}
