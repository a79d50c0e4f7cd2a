package io.murmur.spi.atomic;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The keys as one run of a {@link TransactionFunction} sees them, including its own uncommitted writes. Not
 * thread-safe.
 *
 * <p>A function may use keys that its request did not declare. The view then guesses their values, so that one run can
 * discover many keys. Afterwards the coordinator locks them together, and repeats the run if a guess was wrong.
 */
public interface TransactionView {

    /** Returns the time of this run in milliseconds since the Unix epoch, from which TTLs are counted. */
    long wallMillis();

    /**
     * Returns the {@linkplain Cell#valueOrTombstone value or tombstone} of a key, without its tags. The {@link
     * Cell#lastChange} of an absent key is reliable only if the request declared the key.
     */
    Cell get(Key key);

    /**
     * Stores a value, or deletes the key if {@code cell} is a tombstone. Clients see this as a change even if the value
     * stays the same. The cell's version is ignored.
     */
    void put(Key key, Cell cell);

    /**
     * Returns whether an earlier request of the same transaction has changed a key. {@link #get} then returns a
     * temporary version, which may be higher than the version that the transaction commits.
     */
    boolean hasUncommittedChange(Key key);

    /** Returns whether a key that this run has {@linkplain #get read} had tags before the run. */
    boolean hasTags(Key key);

    /** Stores the value that this run has {@linkplain #put put} without the key's tags, which it otherwise keeps. */
    void dropTags(Key key);

    /** Returns whether the key is locked, so that {@link #get} does not guess its value. */
    boolean isLocked(Key key);

    /**
     * Locks keys whose values this run has not guessed. This takes a round trip, but avoids wrong guesses. Do not use
     * the view until the future completes, which it does on the coordinator's event loop. An {@linkplain
     * TransactionFunction#isInteractive interactive} run then continues at the current {@linkplain #wallMillis time}.
     *
     * @return a future that is cancelled if the transaction must restart; the run should then end
     */
    CompletableFuture<Void> lock(List<Key> keys);

    /** Returns how many earlier runs of this request were discarded because of a wrong guess. */
    int wrongRuns();

    /** Returns whether the request has already failed, so that this run is useless. */
    boolean hasFailed();
}
