package io.murmur.scenarios;

import io.murmur.cache.feed.ChangeTracker;
import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.engine.Engine;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Operation;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Values that clients of a simulated node keep until they are told that they have changed. */
final class KeptValues implements ChangeTracker.Listener {

    private static final Duration READ_AGAIN = Duration.ofSeconds(1);

    private final Engine engine;
    private final NodeEnvironment environment;
    private final Set<String> asked = new HashSet<>();
    private final Set<String> tracked = new HashSet<>();
    private final Map<Key, ClientReply.Value> values = new HashMap<>();

    /** Reads under way; those that are behind a change are not kept. */
    private final Map<Key, Boolean> areOld = new HashMap<>();

    KeptValues(Engine engine, NodeEnvironment environment) {
        this.engine = engine;
        this.environment = environment;
    }

    void keep(Key key, Duration timeout) {
        if (asked.add(key.cache())) {
            engine.withChangeTracker(tracker -> {
                tracker.listen(this);
                tracker.track(key.cache(), () -> tracked.add(key.cache()));
            });
        }
        if (!tracked.contains(key.cache()) || areOld.containsKey(key) || of(key) != null) {
            return;
        }
        areOld.put(key, false);
        long now = environment.clock().monotonicNanos();
        engine.call(
                new ClientRequest.Get(0, 0, now + timeout.toNanos(), key, null), now, environment.shard(), reply -> {
                    boolean isOld = areOld.remove(key);
                    if (!isOld && ((ClientReply.One) reply).result() instanceof ClientReply.Value value) {
                        values.put(key, value);
                    }
                });
    }

    /** What has expired is kept no longer: a client knows the time to live of what it has read. */
    Operation.@Nullable Read of(Key key) {
        ClientReply.Value value = values.get(key);
        if (value == null) {
            return null;
        }
        Cell.Live cell = value.cell();
        if (cell != null && cell.expiresAtMillis() <= environment.clock().wallMillis()) {
            return null;
        }
        return new Operation.Read(cell == null ? null : new String(cell.value(), StandardCharsets.UTF_8), value.seen());
    }

    /** Who used a value needs the new one: a read that comes that early is the one that might miss it. */
    @Override
    public void changed(List<Change> changes) {
        for (Change change : changes) {
            Key key = change.key();
            areOld.computeIfPresent(key, (ignored, isOld) -> true);
            if (values.remove(key) != null) {
                environment.shard().execute(() -> keep(key, READ_AGAIN));
            }
        }
    }

    @Override
    public void cleared(String cache) {
        values.keySet().removeIf(key -> key.cache().equals(cache));
        areOld.replaceAll((key, isOld) -> isOld || key.cache().equals(cache));
    }

    @Override
    public void lost() {
        values.clear();
        areOld.replaceAll((key, isOld) -> true);
    }
}
