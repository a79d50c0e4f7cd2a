package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.NodeId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs reads at the end of a run, when all nodes are up. A read that keeps failing is a violation. */
final class FinalReads<C, R> implements ClientScript<C, R> {

    private static final long PAUSE_NANOS = 100_000_000;

    private final World world;
    private final List<NodeId> coordinators;
    private final Deque<Function<NodeId, C>> remaining = new ArrayDeque<>();
    private final int maxTries;
    private final Predicate<R> hasFailed;
    private final RandomGenerator random;
    private int tries;

    FinalReads(World world, List<NodeId> coordinators, int maxTries, Predicate<R> hasFailed) {
        this.world = world;
        this.coordinators = coordinators;
        this.maxTries = maxTries;
        this.hasFailed = hasFailed;
        this.random = world.newRandom();
    }

    /** Adds a read, given as a function of its coordinator. */
    void add(Function<NodeId, C> read) {
        remaining.add(read);
    }

    @Override
    public @Nullable C next() {
        return remaining.isEmpty() ? null : remaining.getFirst().apply(pick(random, coordinators));
    }

    @Override
    public long pauseNanos() {
        return tries == 0 ? 0 : PAUSE_NANOS;
    }

    @Override
    public void onComplete(C call, R result) {
        if (hasFailed.test(result)) {
            if (++tries < maxTries) {
                return;
            }
            world.violation(new Violation("after faults end, reads succeed", call + ": " + result));
        }
        remaining.removeFirst();
        tries = 0;
    }
}
