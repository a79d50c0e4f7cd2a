package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.simulation.Operation.Failed;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Result;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Reads every key at QUORUM and at ALL at the end of a run, when all nodes are up. A read at ALL intersects every write
 * quorum, so it must reflect every acknowledged write. A read that keeps failing is also a violation.
 */
final class FinalReads implements ClientScript {

    private static final List<Consistency> LEVELS = List.of(Consistency.QUORUM, Consistency.ALL);
    private static final int MAX_TRIES = 20;
    private static final long PAUSE_NANOS = 100_000_000;

    private final World world;
    private final List<NodeId> coordinators;
    private final List<Key> keys;
    private final RandomGenerator random;
    private int reads;
    private int tries;

    FinalReads(World world, List<NodeId> coordinators, List<Key> keys, RandomGenerator random) {
        this.world = world;
        this.coordinators = coordinators;
        this.keys = keys;
        this.random = random;
    }

    @Override
    public @Nullable SimulatedCall next() {
        if (reads == keys.size() * LEVELS.size()) {
            return null;
        }
        NodeId coordinator = coordinators.get(random.nextInt(coordinators.size()));
        return SimulatedCall.of(
                coordinator, LEVELS.get(reads % LEVELS.size()), keys.get(reads / LEVELS.size()), new Get());
    }

    @Override
    public long pauseNanos() {
        return tries == 0 ? 0 : PAUSE_NANOS;
    }

    @Override
    public void onComplete(SimulatedCall call, List<Result> results) {
        tries++;
        boolean failed = results.get(0) instanceof Failed;
        if (failed && tries >= MAX_TRIES) {
            world.violation(new Violation(
                    "after faults end, reads succeed",
                    call.targets().get(0).key() + " at " + call.level() + ": " + results));
        }
        if (!failed || tries >= MAX_TRIES) {
            reads++;
            tries = 0;
        }
    }
}
