package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A simulated client that lists the keys of a cache at random intervals, like SCAN or KEYS, and records the results.
 */
final class KeyListingClient {

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final long MAX_PAUSE_MILLIS = 3_000;

    private final World world;
    private final List<String> caches;
    private final Supplier<List<NodeId>> coordinators;
    private final RandomGenerator random;
    private final List<Listing> listings = new ArrayList<>();
    private boolean isStopped;

    /**
     * Creates a client that lists the keys of {@code caches}.
     *
     * @param coordinators supplies the nodes that may currently receive requests
     */
    KeyListingClient(World world, List<String> caches, Supplier<List<NodeId>> coordinators, RandomGenerator random) {
        this.world = world;
        this.caches = caches;
        this.coordinators = coordinators;
        this.random = random;
    }

    void start() {
        world.after(Duration.ofMillis(random.nextLong(MAX_PAUSE_MILLIS)), () -> {
            if (!isStopped) {
                list();
                start();
            }
        });
    }

    private void list() {
        NodeId node = pick(random, coordinators.get());
        String cache = pick(random, caches);
        long invokedNanos = world.nowNanos();
        // From now on, the replicas update their counts incrementally. KeyCountCheck verifies them at the end.
        world.runInProcess(node, process -> process.countInCluster(cache, TIMEOUT, ignored -> {}));
        world.runInProcess(
                node,
                process -> process.list(cache, TIMEOUT, keys -> {
                    world.count(keys == null ? "listings failed" : "listings done");
                    if (keys != null) {
                        listings.add(new Listing(node, cache, Set.copyOf(keys), invokedNanos, world.nowNanos()));
                    }
                }));
    }

    void stop() {
        isStopped = true;
    }

    List<Listing> listings() {
        return List.copyOf(listings);
    }
}
