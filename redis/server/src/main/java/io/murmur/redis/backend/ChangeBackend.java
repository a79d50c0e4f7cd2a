package io.murmur.redis.backend;

import io.murmur.model.Key;
import io.murmur.model.Version;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Reports changes to keys made through any node, for {@code CLIENT TRACKING}. All methods are thread-safe and do not
 * block. The listener and all callbacks run on one thread, in order.
 */
public interface ChangeBackend {

    /** Sets the listener. Called once, before any cache is tracked. */
    void listen(Listener listener);

    /** Starts to report the changes of a cache, and runs {@code callback} once no change can be missed. */
    void track(String cache, Runnable callback);

    /** Stops tracking all caches if {@code isIdle}, which is evaluated on the listener's thread, returns true. */
    void stopIf(BooleanSupplier isIdle);

    /**
     * Passes writes coordinated by this node to the change tracker without waiting for the replicas to report them, and
     * then runs {@code callback}.
     */
    void written(List<Write> writes, Runnable callback);

    /** Receives notifications of changed keys and cleared caches. */
    interface Listener {

        /** Called when keys have been written or deleted. */
        void changed(List<Change> changes);

        /** Called when a cache has been cleared. */
        void cleared(String cache);

        /** Called when reports may have been lost, so that any key may have changed. */
        void lost();
    }

    /** A change to a key that is visible to all later reads. */
    record Change(Key key, Version version) {}

    /**
     * A write that this node has coordinated.
     *
     * @param acks how many replicas are known to hold it
     */
    record Write(Key key, Version version, int acks) {}
}
