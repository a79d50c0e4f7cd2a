package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure.Effect;
import io.murmur.simulation.LevelMix.WriteLevel;
import io.murmur.simulation.Operation.Action;
import io.murmur.simulation.Operation.Delete;
import io.murmur.simulation.Operation.Failed;
import io.murmur.simulation.Operation.Get;
import io.murmur.simulation.Operation.Put;
import io.murmur.simulation.Operation.Result;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Generates random client requests for a few contended hot keys and some cold keys. Each run omits some kinds of
 * requests, because one kind can mask bugs in another (swarm testing, Groce et al. 2012). For example, deletes mask
 * lost values.
 *
 * @param sloppyKeys the keys for sloppy writes. There are many, because an overwrite would mask a lost hint
 * @param requests the total number of requests of all clients
 * @param pauseNanos the mean time between two requests of one client
 * @param clears the fraction of requests that clear a cache
 */
record RequestGenerator(
        Supplier<List<NodeId>> coordinators,
        LevelMix levels,
        List<Key> hotKeys,
        List<Key> coldKeys,
        List<Key> sloppyKeys,
        int clients,
        int requests,
        long pauseNanos,
        double writes,
        double deletes,
        double expiring,
        double batches,
        double clears) {

    private static final double HOT_KEY_FRACTION = 0.8;
    private static final int SLOPPY_KEYS = 24;

    /** The number of reads after a write with an unknown outcome. Once a read sees the write, later reads must too. */
    private static final int READS_AFTER_UNKNOWN_WRITE = 3;

    /**
     * Generates a random workload.
     *
     * @param coordinators supplies the nodes that may currently receive requests
     * @param coldCache the cache of every second cold key. All other keys are in {@code cache}
     * @param quietKeys the number of additional, rarely written cold keys
     * @param clears the fraction of requests that clear a cache
     */
    static RequestGenerator draw(
            RandomGenerator random,
            Supplier<List<NodeId>> coordinators,
            LevelMix levels,
            String cache,
            String coldCache,
            int quietKeys,
            double clears) {
        int clients = random.nextInt(2, 6);
        int requests = random.nextInt(200, 601);
        long durationNanos = random.nextLong(8, 50) * 1_000_000_000;
        return new RequestGenerator(
                coordinators,
                levels,
                keys(cache, cache, "hot", random.nextInt(1, 4)),
                keys(cache, coldCache, "cold", random.nextInt(2, 7) + quietKeys),
                keys(cache, cache, "loose", levels.sloppyFraction() > 0 ? SLOPPY_KEYS : 0),
                clients,
                requests,
                durationNanos * clients / requests,
                random.nextDouble(0.3, 0.7),
                random.nextBoolean() ? 0.2 : 0,
                random.nextBoolean() ? 0.2 : 0,
                random.nextBoolean() ? 0.1 : 0,
                clears);
    }

    /** Returns a workload of all kinds of requests at majority levels on two keys, with few pauses. */
    static RequestGenerator contended(Supplier<List<NodeId>> coordinators, String cache, boolean hasOneRegion) {
        List<Consistency> levels = hasOneRegion
                ? List.of(
                        Consistency.QUORUM,
                        Consistency.LOCAL_QUORUM,
                        Consistency.EACH_QUORUM,
                        Consistency.ALL,
                        Consistency.SERIAL)
                : List.of(Consistency.QUORUM, Consistency.SERIAL);
        return new RequestGenerator(
                coordinators,
                new LevelMix(levels, levels, 0, 0),
                keys(cache, cache, "hot", 1),
                keys(cache, cache, "cold", 1),
                List.of(),
                6,
                900,
                20_000_000,
                0.5,
                0.2,
                0,
                0.2,
                0);
    }

    private static List<Key> keys(String cache, String alternateCache, String name, int count) {
        List<Key> keys = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            keys.add(Key.of(i % 2 == 0 ? alternateCache : cache, name + "-" + i));
        }
        return keys;
    }

    List<Key> keys() {
        List<Key> keys = new ArrayList<>(hotKeys);
        keys.addAll(coldKeys);
        keys.addAll(sloppyKeys);
        return keys;
    }

    ClientScript<SimulatedCall, List<Result>> script(String client, RandomGenerator random) {
        return new Calls(client, random, requests / clients);
    }

    @Override
    public String toString() {
        return clients + " clients, " + requests + " requests, " + levels;
    }

    private final class Calls implements ClientScript<SimulatedCall, List<Result>> {
        private final String client;
        private final RandomGenerator random;
        private final Deque<Key> inDoubt = new ArrayDeque<>();
        private int remaining;
        private int values;

        Calls(String client, RandomGenerator random, int remaining) {
            this.client = client;
            this.random = random;
            this.remaining = remaining;
        }

        @Override
        public @Nullable SimulatedCall next() {
            if (remaining-- == 0) {
                return null;
            }
            NodeId coordinator = pick(random, coordinators.get());
            Key doubtful = inDoubt.poll();
            if (doubtful != null) {
                return SimulatedCall.of(coordinator, levels.read(random), doubtful, new Get());
            }
            if (clears > 0 && random.nextDouble() < clears) {
                String cache = key().cache();
                return SimulatedCall.clear(
                        coordinator,
                        keys().stream().filter(key -> key.cache().equals(cache)).toList());
            }
            if (random.nextDouble() >= writes) {
                Consistency level = levels.read(random);
                return random.nextDouble() < batches
                        ? batch(coordinator, new WriteLevel(level, false), Get::new)
                        : SimulatedCall.of(coordinator, level, key(), new Get());
            }
            WriteLevel level = levels.write(random);
            if (random.nextDouble() < deletes) {
                return SimulatedCall.of(coordinator, level.level(), level.sloppy(), keyFor(level), new Delete());
            }
            long timeToLiveMillis =
                    random.nextDouble() < expiring ? random.nextLong(200, 5_000) : ClientRequest.TTL_NONE;
            return random.nextDouble() < batches
                    ? batch(coordinator, level, () -> put(timeToLiveMillis))
                    : SimulatedCall.of(
                            coordinator, level.level(), level.sloppy(), keyFor(level), put(timeToLiveMillis));
        }

        private SimulatedCall batch(NodeId coordinator, WriteLevel level, Supplier<Action> action) {
            List<Key> batchKeys = keys();
            while (batchKeys.size() > 4 || (batchKeys.size() > 1 && random.nextBoolean())) {
                batchKeys.remove(random.nextInt(batchKeys.size()));
            }
            List<SimulatedCall.Target> targets = batchKeys.stream()
                    .map(key -> new SimulatedCall.Target(key, action.get()))
                    .toList();
            return new SimulatedCall(coordinator, level.level(), level.sloppy(), true, targets);
        }

        private Put put(long timeToLiveMillis) {
            values++;
            // Runs with sloppy writes have no size limit that one large value would exceed.
            boolean isLarge = values % 4 == 0 && !sloppyKeys.isEmpty();
            return new Put(client + "." + values + (isLarge ? PaddedText.LARGE_SUFFIX : ""), timeToLiveMillis);
        }

        private Key keyFor(WriteLevel level) {
            return level.countsHints() ? pick(random, sloppyKeys) : key();
        }

        private Key key() {
            if (!sloppyKeys.isEmpty() && random.nextDouble() < levels.sloppyFraction()) {
                return pick(random, sloppyKeys);
            }
            List<Key> from = random.nextDouble() < HOT_KEY_FRACTION ? hotKeys : coldKeys;
            return pick(random, from);
        }

        /** Returns a delay that is usually very short, so that requests overlap, and occasionally long. */
        @Override
        public long pauseNanos() {
            return random.nextInt(4) == 0 ? random.nextLong(8 * pauseNanos) : random.nextLong(2_000_000);
        }

        @Override
        public void onComplete(SimulatedCall call, List<Result> results) {
            for (int i = 0; i < results.size(); i++) {
                SimulatedCall.Target target = call.targets().get(i);
                if (results.get(i) instanceof Failed failed
                        && failed.effect() == Effect.UNKNOWN
                        && !(target.action() instanceof Get)) {
                    inDoubt.addAll(Collections.nCopies(READS_AFTER_UNKNOWN_WRITE, target.key()));
                }
            }
        }
    }
}
