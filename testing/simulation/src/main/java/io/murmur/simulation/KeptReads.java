package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Clients that keep what they have read until they hear that it has changed. What they still keep is checked as if they had read it within the last {@link #OLDEST}: so nothing
 * that was overwritten before that may be among it.
 */
final class KeptReads {

    /** Nobody keeps an old value for longer, whatever is lost: 4 s, and messages of this world may take 2 s. */
    static final Duration OLDEST = Duration.ofSeconds(6);

    private static final Duration PATIENCE = Duration.ofSeconds(1);
    private static final long MAX_PAUSE_MILLIS = 100;

    /** So many at a time. */
    private static final int KEYS = 5;

    private final World world;
    private final List<Key> keys;
    private final Supplier<List<NodeId>> nodes;
    private final History history;
    private final RandomGenerator random;
    private boolean isOver;

    /** @param history is told what is kept */
    KeptReads(World world, List<Key> keys, Supplier<List<NodeId>> nodes, History history, RandomGenerator random) {
        this.world = world;
        this.keys = keys;
        this.nodes = nodes;
        this.history = history;
        this.random = random;
    }

    void start() {
        world.after(Duration.ofMillis(random.nextLong(MAX_PAUSE_MILLIS)), () -> {
            if (!isOver) {
                List<NodeId> all = nodes.get();
                NodeId node = all.get(random.nextInt(all.size()));
                int first = random.nextInt(keys.size());
                world.look(node, process -> {
                    for (int i = 0; i < KEYS; i++) {
                        Key key = keys.get((first + i) % keys.size());
                        look(node, key, process);
                        process.keep(key, PATIENCE);
                    }
                });
                start();
            }
        });
    }

    private void look(NodeId node, Key key, SimulatedProcess process) {
        Operation.Read kept = process.kept(key);
        if (kept != null) {
            world.count("values kept");
            history.add(new Operation(
                    "who keeps",
                    node,
                    key,
                    Objects.requireNonNull(ClusterScenario.CACHES.get(key.cache()))
                            .readLevel(),
                    false,
                    new Operation.Get(),
                    Math.max(0, world.nowNanos() - OLDEST.toNanos()),
                    world.nowNanos(),
                    kept));
        }
    }

    /** Looks at all that anybody keeps, once faults have ended for long enough. */
    void end() {
        isOver = true;
        world.run(OLDEST.multipliedBy(2));
        for (NodeId node : nodes.get()) {
            world.look(node, process -> keys.forEach(key -> look(node, key, process)));
        }
        world.run(Duration.ofSeconds(1));
    }
}
