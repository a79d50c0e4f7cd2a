package io.murmur.migration.data;

import java.io.IOException;
import java.util.List;

/**
 * The keys on one side of a migration, without those that the {@link KeyFilter} skips. All methods block. They throw
 * {@link MigrationException} for a value that cannot be converted or stored, and {@link IOException} if a retry may
 * succeed. Not thread-safe.
 */
public interface Dataset extends AutoCloseable {
    /** Receives some of the keys of a scan. */
    interface KeyHandler {
        void accept(List<DatabaseKey> keys) throws IOException, InterruptedException;
    }

    /**
     * Lists the keys of all databases, 1 to about 1,000 at a time. Each key that exists throughout the scan is listed
     * at least once. The handler may use this dataset.
     */
    void scan(KeyHandler handler) throws IOException, InterruptedException;

    /** Returns the current states of keys, in the same order. Each key is read atomically. */
    List<RedisKeyState> read(List<DatabaseKey> keys) throws IOException, InterruptedException;

    /** Like {@link #read}, but passes the states on in batches that fit in memory. */
    void readInBatches(List<DatabaseKey> keys, Follower.Inspector handler) throws IOException, InterruptedException;

    /** Replaces or deletes distinct keys, each atomically, and waits for the acknowledgements. */
    void write(List<RedisKeyState> states) throws IOException, InterruptedException;

    @Override
    void close();
}
