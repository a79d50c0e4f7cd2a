package io.murmur.simulation;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Client that has nodes list the keys of a cache now and then, as SCAN and KEYS do, and keeps what they have told. */
final class Lister {

    private static final Duration PATIENCE = Duration.ofSeconds(3);
    private static final long MAX_PAUSE_MILLIS = 3_000;

    private final World world;
    private final List<String> caches;
    private final Supplier<List<NodeId>> coordinators;
    private final RandomGenerator random;
    private final List<Listing> listings = new ArrayList<>();
    private boolean isOver;

    /** @param coordinators who may be asked, at any time */
    Lister(World world, List<String> caches, Supplier<List<NodeId>> coordinators, RandomGenerator random) {
        this.world = world;
        this.caches = caches;
        this.coordinators = coordinators;
        this.random = random;
    }

    void start() {
        world.after(Duration.ofMillis(random.nextLong(MAX_PAUSE_MILLIS)), () -> {
            if (!isOver) {
                list();
                start();
            }
        });
    }

    private void list() {
        List<NodeId> askable = coordinators.get();
        NodeId node = askable.get(random.nextInt(askable.size()));
        String cache = caches.get(random.nextInt(caches.size()));
        long invokedNanos = world.nowNanos();
        world.look(
                node,
                process -> process.list(cache, PATIENCE, keys -> {
                    world.count(keys == null ? "listings failed" : "listings done");
                    if (keys != null) {
                        listings.add(new Listing(node, cache, Set.copyOf(keys), invokedNanos, world.nowNanos()));
                    }
                }));
    }

    void stop() {
        isOver = true;
    }

    List<Listing> listings() {
        return List.copyOf(listings);
    }
}
