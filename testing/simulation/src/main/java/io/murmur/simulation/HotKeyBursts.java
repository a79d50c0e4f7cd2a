package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.LevelMix.WriteLevel;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Put;
import io.murmur.simulation.Operation.Result;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The script of one of many clients that read and write the same key in simultaneous bursts, mostly through the same
 * coordinator. That node then handles many concurrent requests while the replicas disagree. Requests through other
 * coordinators expose replies that it sends too early.
 */
final class HotKeyBursts implements ClientScript<SimulatedCall, List<Result>> {

    private static final long BURST_INTERVAL_NANOS = 3_000_000_000L;
    private static final int BURSTS = 4;
    private static final int REQUESTS_PER_BURST = 6;
    private static final long MAX_PAUSE_NANOS = 3_000_000;
    private static final double WRITE_FRACTION = 0.3;
    /** One in this many requests uses a random coordinator. */
    private static final int RANDOM_COORDINATOR_ODDS = 4;

    private final String client;
    private final Key key;
    private final LevelMix levels;
    private final Supplier<List<NodeId>> coordinators;
    private final LongSupplier nowNanos;
    private final RandomGenerator random;
    private long burst = -1;
    private int bursts;
    private int calls;
    private int values;

    HotKeyBursts(
            String client,
            Key key,
            LevelMix levels,
            Supplier<List<NodeId>> coordinators,
            LongSupplier nowNanos,
            RandomGenerator random) {
        this.client = client;
        this.key = key;
        this.levels = levels;
        this.coordinators = coordinators;
        this.nowNanos = nowNanos;
        this.random = random;
    }

    @Override
    public @Nullable SimulatedCall next() {
        if (bursts > BURSTS) {
            return null;
        }
        List<NodeId> candidates = coordinators.get();
        long index = random.nextInt(RANDOM_COORDINATOR_ODDS) == 0 ? random.nextInt(candidates.size()) : burst;
        NodeId coordinator = candidates.get((int) (index % candidates.size()));
        if (random.nextDouble() >= WRITE_FRACTION) {
            return SimulatedCall.of(coordinator, levels.read(random), key, new Get());
        }
        return SimulatedCall.of(
                coordinator, strictWriteLevel(), key, new Put(client + "." + ++values, ClientRequest.TTL_NONE));
    }

    private Consistency strictWriteLevel() {
        WriteLevel level = levels.write(random);
        while (level.countsHints()) {
            level = levels.write(random);
        }
        return level.level();
    }

    @Override
    public long pauseNanos() {
        long now = nowNanos.getAsLong();
        if (bursts > 0 && calls < REQUESTS_PER_BURST && now / BURST_INTERVAL_NANOS <= burst) {
            return random.nextLong(MAX_PAUSE_NANOS);
        }
        burst = now / BURST_INTERVAL_NANOS + 1;
        bursts++;
        calls = 0;
        return burst * BURST_INTERVAL_NANOS - now + random.nextLong(MAX_PAUSE_NANOS);
    }

    @Override
    public void onComplete(SimulatedCall call, List<Result> results) {
        calls++;
    }
}
