package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Simulates clients with client-side caches. Each cache hit is recorded as a read that started {@link #MAX_STALENESS}
 * ago, so the history checks detect values that stay stale for longer.
 */
final class CachingClients {

    /** The staleness bound under any message loss: 4 s, plus the maximum simulated message delay of 2 s. */
    static final Duration MAX_STALENESS = Duration.ofSeconds(6);

    /** The client name of the recorded cache hits. */
    static final String NAME = "caching client";

    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final long MAX_PAUSE_MILLIS = 100;

    private static final int KEYS_PER_SAMPLE = 5;

    private final World world;
    private final List<Key> keys;
    private final Supplier<List<NodeId>> nodes;
    private final History history;
    private final RandomGenerator random;
    private boolean isStopped;

    /**
     * Creates clients that cache {@code keys} through random nodes.
     *
     * @param history receives a read operation for each cache hit
     */
    CachingClients(World world, List<Key> keys, Supplier<List<NodeId>> nodes, History history, RandomGenerator random) {
        this.world = world;
        this.keys = keys;
        this.nodes = nodes;
        this.history = history;
        this.random = random;
    }

    void start() {
        world.after(Duration.ofMillis(random.nextLong(MAX_PAUSE_MILLIS)), () -> {
            if (!isStopped) {
                NodeId node = pick(random, nodes.get());
                int first = random.nextInt(keys.size());
                world.runInProcess(node, process -> {
                    for (int i = 0; i < KEYS_PER_SAMPLE; i++) {
                        Key key = keys.get((first + i) % keys.size());
                        recordCacheHit(node, key, process);
                        process.loadIntoClientCache(key, TIMEOUT);
                    }
                });
                start();
            }
        });
    }

    private void recordCacheHit(NodeId node, Key key, SimulatedProcess process) {
        Operation.Read cached = process.clientCachedValue(key);
        if (cached != null) {
            world.count("client cache hits");
            history.add(new Operation(
                    NAME,
                    node,
                    key,
                    Objects.requireNonNull(ClusterScenario.CACHES.get(key.cache()))
                            .readLevel(),
                    false,
                    new Operation.Get(),
                    Math.max(0, world.nowNanos() - MAX_STALENESS.toNanos()),
                    world.nowNanos(),
                    cached));
        }
    }

    /** Stops the clients, waits for pending invalidations, and records all values that are still cached. */
    void end() {
        isStopped = true;
        world.run(MAX_STALENESS.multipliedBy(2));
        for (NodeId node : nodes.get()) {
            world.runInProcess(node, process -> keys.forEach(key -> recordCacheHit(node, key, process)));
        }
        world.run(Duration.ofSeconds(1));
    }
}
