package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.simulation.register.LinearizabilityCheck;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.Verdict;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Atomic operations on few keys, with linearizable reads and, in every other run, plain writes and deletes at a majority, by way of any
 * node. In the end every key is read by way of some. The history of each key must be linearizable: so nothing acknowledged is lost, and
 * nothing is done twice.
 */
final class AtomicLoad implements Load {

    /** How far expiry may be off: clocks differ, and are rounded to milliseconds. */
    private static final Duration DRIFT = ClusterScenario.MAX_CLOCK_DRIFT.plusMillis(2);

    private static final int LAST_READS = 2;

    /** More, since a value that one read has found evicted might come back with a later one. */
    private static final int LAST_READS_WITH_EVICTION = 6;

    private static final int MAX_TRIES = 40;
    private static final long PAUSE_MILLIS = 100;

    /** In one seed of so many, one call of so many clears a cache. */
    private static final int CLEARS_EVERY = 3;

    private static final int CLEARS = 25;

    /** Where values are evicted there are so many keys more, and all clients stay with one for so long: each lies idle, and then calls meet at it. */
    private static final int IDLE_KEYS = 19;

    private static final long STAY_NANOS = 150_000_000;

    private final Place place;
    private final List<Key> keys;
    private final int clientCount;
    private final int calls;
    private final long pauseNanos;
    private final AtomicMix mix;
    private final Map<Key, List<RegisterOperation>> history = new LinkedHashMap<>();
    private final List<AtomicClient> clients = new ArrayList<>();
    private final List<Follower> followers = new ArrayList<>();

    AtomicLoad(Place place) {
        this.place = place;
        RandomGenerator random = place.random();
        this.keys = keys(place.seed(), random.nextInt(1, 4) + (place.settings().areValuesEvicted() ? IDLE_KEYS : 0));
        this.clientCount = random.nextInt(2, 6);
        this.calls = random.nextInt(150, 400);
        this.pauseNanos = random.nextLong(5, 25) * 1_000_000_000 * clientCount / calls;
        this.mix = AtomicMix.draw(random);
        keys.forEach(key -> history.put(key, new ArrayList<>()));
    }

    private static List<Key> keys(long seed, int count) {
        List<Key> keys = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            keys.add(Key.of(i == 2 ? ClusterScenario.coldCache(seed) : ClusterScenario.CACHE.name(), "hot-" + i));
        }
        return keys;
    }

    @Override
    public void start() {
        for (int number = 1; number <= clientCount; number++) {
            start("client-" + number, new Calls(number, calls / clientCount, place.world().stream()));
        }
        followers.addAll(Follower.startAll(place, keys, read -> {}));
    }

    @Override
    public void startAudit(List<NodeId> coordinators) {
        place.world().countOfProcesses();
        start("auditor", new Audit(coordinators, place.world().stream()));
    }

    private void start(String name, AtomicClient.Script script) {
        AtomicClient client = new AtomicClient(
                place.world(),
                name,
                script,
                place.coordinators(),
                place.settings().isSentAgain(),
                place.world().stream());
        clients.add(client);
        client.start();
    }

    @Override
    public boolean isDone() {
        return clients.stream().allMatch(AtomicClient::isDone);
    }

    @Override
    public List<Violation> check(long healedNanos) {
        LinearizabilityCheck check =
                new LinearizabilityCheck(DRIFT, place.settings().eviction());
        List<Violation> violations = new ArrayList<>();
        history.forEach((key, operations) -> {
            Verdict verdict = check.check(operations);
            if (!(verdict instanceof Verdict.Linearizable)) {
                violations.add(new Violation("atomic operations are linearizable", Names.text(key) + ": " + verdict));
            }
        });
        followers.forEach(follower -> violations.addAll(follower.end()));
        return violations;
    }

    private void add(Key key, RegisterOperation operation) {
        boolean isClear = operation.action() instanceof RegisterAction.Clear;
        history.forEach((other, operations) -> {
            if (other.equals(key) || (isClear && other.cache().equals(key.cache()))) {
                operations.add(operation);
            }
        });
    }

    private RegisterAction action(AtomicMix.Values values, @Nullable String lastSeen, RandomGenerator random) {
        return place.settings().areCachesCleared() && place.seed() % CLEARS_EVERY == 1 && random.nextInt(CLEARS) == 0
                ? new RegisterAction.Clear()
                : mix.action(values, lastSeen, random);
    }

    @Override
    public String toString() {
        return clientCount + " clients, " + calls + " atomic calls of " + keys.size() + " keys, " + mix;
    }

    private final class Calls implements AtomicClient.Script {
        private final RandomGenerator random;
        private final AtomicMix.Values values;
        private final Map<Key, @Nullable String> lastSeen = new LinkedHashMap<>();
        private int left;

        Calls(int number, int calls, RandomGenerator random) {
            this.random = random;
            this.values = mix.values(number, random);
            this.left = calls;
        }

        @Override
        public AtomicClient.@Nullable Call next() {
            if (left == 0) {
                return null;
            }
            List<NodeId> askable = place.coordinators().get();
            Key key = keys.get(
                    place.settings().areValuesEvicted()
                            ? (int) (place.world().nowNanos() / STAY_NANOS % keys.size())
                            : random.nextInt(keys.size()));
            return new AtomicClient.Call(
                    askable.get(random.nextInt(askable.size())), key, action(values, lastSeen.get(key), random));
        }

        /** Mostly none to speak of, so that calls meet; now and then a long one. */
        @Override
        public long pauseNanos() {
            return random.nextInt(8) == 0 ? random.nextLong(16 * pauseNanos) : random.nextLong(2_000_000);
        }

        @Override
        public void ended(AtomicClient.Call call, RegisterOperation operation) {
            left--;
            add(call.key(), operation);
            if (operation.result() instanceof RegisterOperation.Done done && !isBlind(operation.action())) {
                lastSeen.put(call.key(), done.answer());
            }
        }

        private boolean isBlind(RegisterAction action) {
            return action instanceof RegisterAction.Write
                    || action instanceof RegisterAction.Delete
                    || action instanceof RegisterAction.Clear;
        }
    }

    /** Reads each key a few times, until it has answered. */
    private final class Audit implements AtomicClient.Script {
        private final List<NodeId> coordinators;
        private final RandomGenerator random;
        private final Deque<Key> left = new ArrayDeque<>();
        private int tries;

        Audit(List<NodeId> coordinators, RandomGenerator random) {
            this.coordinators = coordinators;
            this.random = random;
            int reads = place.settings().areValuesEvicted() ? LAST_READS_WITH_EVICTION : LAST_READS;
            for (int i = 0; i < reads; i++) {
                left.addAll(keys);
            }
        }

        @Override
        public AtomicClient.@Nullable Call next() {
            Key key = left.peek();
            return key == null
                    ? null
                    : new AtomicClient.Call(coordinators.get(random.nextInt(coordinators.size())), key, new Read());
        }

        @Override
        public long pauseNanos() {
            return tries == 0 ? 0 : PAUSE_MILLIS * 1_000_000;
        }

        @Override
        public void ended(AtomicClient.Call call, RegisterOperation operation) {
            add(call.key(), operation);
            boolean isRead = operation.result() instanceof RegisterOperation.Done;
            tries = isRead ? 0 : tries + 1;
            if (tries >= MAX_TRIES) {
                place.world().violation(new Violation("after faults end, reads succeed", operation.toString()));
            }
            if (isRead || tries >= MAX_TRIES) {
                left.poll();
                tries = 0;
            }
        }
    }
}
