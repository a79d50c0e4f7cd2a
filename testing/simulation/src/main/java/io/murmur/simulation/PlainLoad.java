package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes at levels. The history is checked for invariants 1, 2, 3, 5 and 6, that all that was acknowledged is there, and that no
 * value was invented or came back.
 */
final class PlainLoad implements Load {

    /** One seed in so many has a crowd besides. */
    private static final int CROWD_EVERY = 4;

    private static final int CROWD_AT = 2;
    private static final int CROWD = 12;

    /** One seed in so many has caches cleared now and then. */
    private static final int CLEARS_EVERY = 3;

    private static final double CLEARS = 0.02;

    /** For clients that keep what they have read: what is written often is not old for long. */
    private static final int QUIET_KEYS = 20;

    private final Place place;
    private final Workload workload;
    private final History history = new History();
    private final List<SimulatedClient> clients = new ArrayList<>();
    private final Lister lister;
    private final List<Follower> followers = new ArrayList<>();
    private @Nullable KeptReads keptReads;

    PlainLoad(Place place) {
        this.place = place;
        this.workload = Workload.draw(
                place.random(),
                place.coordinators(),
                place.levels().get(),
                ClusterScenario.CACHE.name(),
                ClusterScenario.coldCache(place.seed()),
                place.settings().areReadsKept() ? QUIET_KEYS : 0,
                place.settings().areCachesCleared() && place.seed() % CLEARS_EVERY == 1 ? CLEARS : 0);
        this.lister = new Lister(
                place.world(),
                workload.keys().stream().map(Key::cache).distinct().toList(),
                place.coordinators(),
                place.world().stream());
    }

    @Override
    public void start() {
        lister.start();
        for (int number = 1; number <= workload.clients(); number++) {
            String name = "client-" + number;
            start(name, workload.script(name, place.world().stream()));
        }
        if (place.seed() % CROWD_EVERY == CROWD_AT) {
            startCrowd();
        }
        if (place.settings().areReadsKept()) {
            World world = place.world();
            keptReads = new KeptReads(world, workload.keys(), place.coordinators(), history, world.stream());
            keptReads.start();
        }
        followers.addAll(Follower.startAll(place, workload.keys(), history::add));
    }

    private void startCrowd() {
        World world = place.world();
        for (int number = 1; number <= CROWD; number++) {
            String name = "crowd-" + number;
            start(
                    name,
                    new Crowd(
                            name,
                            workload.hotKeys().get(0),
                            workload.levels(),
                            place.coordinators(),
                            world::nowNanos,
                            world.stream()));
        }
    }

    @Override
    public void startAudit(List<NodeId> coordinators) {
        lister.stop();
        World world = place.world();
        world.countOfProcesses();
        start("auditor", new Audit(world, coordinators, workload.keys(), world.stream()));
    }

    private void start(String name, Script script) {
        SimulatedClient client = new SimulatedClient(
                place.world(),
                Topology.idOf("~", clients.size() + 1),
                name,
                history,
                script,
                ClusterScenario.CLIENT_PATIENCE,
                place.coordinators(),
                place.settings().isSentAgain());
        clients.add(client);
        client.start();
    }

    @Override
    public boolean isDone() {
        return clients.stream().allMatch(SimulatedClient::isDone);
    }

    @Override
    public List<Violation> check(long healedNanos) {
        if (keptReads != null) {
            keptReads.end();
        }
        Function<Operation, String> words = place.world().names()::of;
        Duration purgeAfter = place.settings().purgeAfter();
        boolean areEvicted = place.settings().areValuesEvicted();
        List<Violation> violations = new ArrayList<>();
        violations.addAll(new OrderCheck(place.quorums(), purgeAfter, areEvicted, words).check(history));
        violations.addAll(new ValueCheck(
                        ClusterScenario.MAX_CLOCK_DRIFT,
                        Duration.ofNanos(1_000 * FaultSchedule.MAX_STRAGGLER_MICROS),
                        areEvicted,
                        words)
                .check(history));
        followers.forEach(follower -> violations.addAll(follower.end()));
        violations.addAll(new ListingCheck(history, areEvicted).check(lister.listings()));
        if (place.ringRests()) {
            violations.addAll(new PresenceCheck(healedNanos, purgeAfter, areEvicted, words).check(history));
        }
        return violations;
    }

    @Override
    public String toString() {
        return workload.toString();
    }
}
