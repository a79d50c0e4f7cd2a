package io.murmur.scenarios;

import io.murmur.engine.Engine;
import io.murmur.engine.feed.ChangeTracker;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.peer.TrackingMessage.Change;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Operation;
import io.murmur.simulation.PaddedText;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A client-side cache attached to a simulated node. Holds values until the node invalidates them. */
final class SimulatedClientCache implements ChangeTracker.Listener {

    private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(1);

    private final Engine engine;
    private final NodeEnvironment environment;
    private final Set<String> requestedCaches = new HashSet<>();
    private final Set<String> trackedCaches = new HashSet<>();
    private final Map<Key, ClientReply.Value> values = new HashMap<>();

    /** For each read in flight, whether its key was invalidated meanwhile. If so, the result is not cached. */
    private final Map<Key, Boolean> inFlightReads = new HashMap<>();

    SimulatedClientCache(Engine engine, NodeEnvironment environment) {
        this.engine = engine;
        this.environment = environment;
    }

    void load(Key key, Duration timeout) {
        if (requestedCaches.add(key.cache())) {
            engine.withChangeTracker(tracker -> {
                tracker.setListener(this);
                tracker.track(key.cache(), () -> trackedCaches.add(key.cache()));
            });
        }
        if (!trackedCaches.contains(key.cache()) || inFlightReads.containsKey(key) || get(key) != null) {
            return;
        }
        inFlightReads.put(key, false);
        long now = environment.clock().monotonicNanos();
        engine.call(
                new ClientRequest.Get(0, 0, now + timeout.toNanos(), key, null), now, environment.shard(), reply -> {
                    boolean isInvalidated = inFlightReads.remove(key);
                    if (!isInvalidated && ((ClientReply.One) reply).result() instanceof ClientReply.Value value) {
                        values.put(key, value);
                    }
                });
    }

    /** Returns the cached result for {@code key}, or null if there is none or its TTL has elapsed. */
    Operation.@Nullable Read get(Key key) {
        ClientReply.Value value = values.get(key);
        if (value == null) {
            return null;
        }
        Cell.Live cell = value.cell();
        if (cell != null && cell.expiresAtMillis() <= environment.clock().wallMillis()) {
            return null;
        }
        return new Operation.Read(cell == null ? null : PaddedText.decode(cell.bytes()), value.seen());
    }

    /** Invalidates the keys and reloads them immediately, because an early read is the most likely to be stale. */
    @Override
    public void changed(List<Change> changes) {
        for (Change change : changes) {
            Key key = change.key();
            inFlightReads.computeIfPresent(key, (ignored, isInvalidated) -> true);
            if (values.remove(key) != null) {
                environment.shard().execute(() -> load(key, RELOAD_TIMEOUT));
            }
        }
    }

    @Override
    public void cleared(String cache) {
        values.keySet().removeIf(key -> key.cache().equals(cache));
        inFlightReads.replaceAll(
                (key, isInvalidated) -> isInvalidated || key.cache().equals(cache));
    }

    @Override
    public void lost() {
        values.clear();
        inFlightReads.replaceAll((key, isInvalidated) -> true);
    }
}
