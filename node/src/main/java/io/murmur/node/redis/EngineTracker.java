package io.murmur.node.redis;

import io.murmur.cache.feed.ChangeTracker;
import io.murmur.engine.Engine;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Tracker of changes that this node's engine has; all of it runs on the engine's control thread.
 *
 * @param endIfIdle forgets all keys if no client keeps any, and returns whether it has
 */
record EngineTracker(Engine engine, BooleanSupplier endIfIdle) implements KeyTracking.Tracker {

    @Override
    public void track(String cache, Runnable then) {
        engine.withChangeTracker(tracker -> tracker.track(cache, then));
    }

    @Override
    public void end() {
        engine.withChangeTracker(tracker -> {
            if (endIfIdle.getAsBoolean()) {
                tracker.end();
            }
        });
    }

    @Override
    public void written(List<ChangeTracker.Written> writes, Runnable then) {
        engine.withChangeTracker(tracker -> {
            try {
                tracker.written(writes);
            } finally {
                then.run();
            }
        });
    }
}
