package io.murmur.node.redis;

import io.murmur.engine.Engine;
import io.murmur.engine.feed.ChangeTracker;
import io.murmur.peer.TrackingMessage;
import io.murmur.redis.backend.ChangeBackend;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Connects {@code CLIENT TRACKING} to the engine's change tracker, which runs on the control thread. */
public final class ChangeAdapter implements ChangeBackend {

    private final Engine engine;

    public ChangeAdapter(Engine engine) {
        this.engine = engine;
    }

    @Override
    public void listen(Listener listener) {
        engine.withChangeTracker(tracker -> tracker.setListener(new ChangeTracker.Listener() {
            @Override
            public void changed(List<TrackingMessage.Change> changes) {
                listener.changed(changes.stream()
                        .map(change -> new Change(change.key(), change.version()))
                        .toList());
            }

            @Override
            public void cleared(String cache) {
                listener.cleared(cache);
            }

            @Override
            public void lost() {
                listener.lost();
            }
        }));
    }

    @Override
    public void track(String cache, Runnable callback) {
        engine.withChangeTracker(tracker -> tracker.track(cache, callback));
    }

    @Override
    public void stopIf(BooleanSupplier isIdle) {
        engine.withChangeTracker(tracker -> {
            if (isIdle.getAsBoolean()) {
                tracker.stop();
            }
        });
    }

    @Override
    public void written(List<Write> writes, Runnable callback) {
        engine.withChangeTracker(tracker -> {
            try {
                tracker.written(writes.stream()
                        .map(write -> new ChangeTracker.Written(write.key(), write.version(), write.acks()))
                        .toList());
            } finally {
                callback.run();
            }
        });
    }
}
