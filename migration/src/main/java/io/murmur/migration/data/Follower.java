package io.murmur.migration.data;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

/**
 * Keeps a replica equal to its origin: first with a full copy, then by applying changes. The origin is Redis and the
 * replica is Murmur, or the reverse.
 *
 * <p>Only {@link #progress} is thread-safe. The other methods block. After an {@link IOException} other than a
 * {@link MigrationException}, any of them may be called again.
 */
public interface Follower extends AutoCloseable {
    /** Receives the origin's states of some keys. */
    interface Inspector {
        void accept(List<RedisKeyState> states) throws IOException, InterruptedException;
    }

    /**
     * Applies one batch of changes, or waits up to about 100 ms for one. Makes a whole full copy if that is needed.
     */
    void step() throws IOException, InterruptedException;

    /** Applies every change that the origin has acknowledged before this call. */
    void drain() throws IOException, InterruptedException;

    /**
     * Reads keys from the origin, and passes them to an inspector at a moment when the replica should have exactly
     * these states, apart from expiry since then. Omits the keys for which there is no such moment now, for example
     * because they keep changing.
     */
    void inspect(Collection<DatabaseKey> keys, Inspector inspector) throws IOException, InterruptedException;

    /** Sets the listener that receives each key which this follower changes in the replica, on the changing thread. */
    void onChange(Consumer<DatabaseKey> listener);

    /**
     * Ends the migration after the last {@link #drain}, and removes its records from the replica. Later calls of
     * {@link #step} change nothing, and throw {@link MigrationException} if the origin still changes.
     */
    void finish() throws IOException, InterruptedException;

    Progress progress();

    @Override
    void close();
}
