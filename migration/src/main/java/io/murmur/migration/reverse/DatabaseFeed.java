package io.murmur.migration.reverse;

import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.MurmurException;
import io.murmur.migration.load.MurmurFailures;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ChangePosition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The change feed of one database. Not thread-safe. */
final class DatabaseFeed implements AutoCloseable {
    private final ChangeFeed<byte[], TypedValue> feed;
    private long caughtUpToMillis;

    DatabaseFeed(Cache<byte[], TypedValue> cache, ChangePosition position) {
        this.feed = cache.changesAfter(position.toString());
    }

    /** Returns the next changes without waiting for one. */
    List<ChangeEvent<byte[], TypedValue>> poll() throws IOException {
        try {
            List<ChangeEvent<byte[], TypedValue>> changes = feed.poll(Duration.ZERO);
            ChangePosition position = position();
            // The watermark of a position that was saved at a cut-over does not come from a journal.
            if (position.journal() != 0 && !position.isScanning()) {
                caughtUpToMillis = position.caughtUpToMillis();
            }
            return changes;
        } catch (MurmurException e) {
            throw MurmurFailures.toIoException(e);
        }
    }

    /** Returns the position after the returned changes. */
    ChangePosition position() {
        return ChangePosition.parse(feed.position());
    }

    /** Returns whether the feed has yet to deliver a snapshot, or a part of it. */
    boolean isInSnapshot() {
        return position().caughtUpToMillis() == 0;
    }

    /** Returns the time on the cluster's clock before which all changes have been returned, or 0 if it is unknown. */
    long caughtUpToMillis() {
        return caughtUpToMillis;
    }

    @Override
    public void close() {
        feed.close();
    }
}
