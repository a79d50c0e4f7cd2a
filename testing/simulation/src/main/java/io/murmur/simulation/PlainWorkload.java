package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.protocol.Failure;
import io.murmur.simulation.Operation.Result;
import io.murmur.simulation.register.LinearizabilityCheck;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A workload of non-atomic reads and writes at various consistency levels. Checks the history for invariants 1, 2, 3, 5
 * and 6, for lost acknowledged writes, and for values that were never written or were resurrected.
 */
public final class PlainWorkload implements Workload {

    /** One in this many seeds adds bursts of requests for a hot key. */
    private static final int BURST_SEED_INTERVAL = 4;

    private static final int BURST_SEED_OFFSET = 2;
    private static final int BURST_CLIENTS = 12;

    /** One in this many seeds includes cache clears. */
    private static final int CLEAR_SEED_INTERVAL = 3;

    private static final double CLEAR_FRACTION = 0.02;

    /** Rarely written keys for runs with client-side caching. Frequent writes would mask a missed invalidation. */
    private static final int QUIET_KEYS = 20;

    /** One in this many seeds with client-side caching also has a near cache. */
    private static final int NEAR_SEED_INTERVAL = 2;

    private static final int MAX_TRIES = 20;

    private final Context context;
    private final RequestGenerator workload;
    private final History history = new History();
    private final List<SimulatedClient> clients = new ArrayList<>();
    private final KeyListingClient lister;
    private final List<SimulatedFeedConsumer> consumers = new ArrayList<>();
    private @Nullable CachingClients cachingClients;
    private final NearCacheClient.Factory nearCaches;
    private @Nullable NearCacheClient nearCache;

    public PlainWorkload(Context context, NearCacheClient.Factory nearCaches) {
        this.context = context;
        this.nearCaches = nearCaches;
        this.workload = context.settings().isContended()
                ? RequestGenerator.contended(
                        context.coordinators(), ClusterScenario.CACHE.name(), hasOneRegion(context))
                : RequestGenerator.draw(
                        context.random(),
                        context.coordinators(),
                        context.levels().get(),
                        ClusterScenario.CACHE.name(),
                        ClusterScenario.coldCache(context.seed()),
                        context.settings().hasClientCaching() ? QUIET_KEYS : 0,
                        context.settings().areCachesCleared() && context.seed() % CLEAR_SEED_INTERVAL == 1
                                ? CLEAR_FRACTION
                                : 0);
        this.lister = new KeyListingClient(
                context.world(),
                workload.keys().stream().map(Key::cache).distinct().toList(),
                context.coordinators(),
                context.world().newRandom());
    }

    private static boolean hasOneRegion(Context context) {
        return !context.isRingFixed()
                || context.world().ring().members().stream()
                                .map(Member::region)
                                .distinct()
                                .count()
                        == 1;
    }

    @Override
    public void start() {
        lister.start();
        for (int number = 1; number <= workload.clients(); number++) {
            String name = "client-" + number;
            start(name, workload.script(name, context.world().newRandom()));
        }
        if (context.seed() % BURST_SEED_INTERVAL == BURST_SEED_OFFSET
                && !context.settings().isContended()) {
            startBurstClients();
        }
        if (context.settings().hasClientCaching()) {
            World world = context.world();
            cachingClients =
                    new CachingClients(world, workload.keys(), context.coordinators(), history, world.newRandom());
            cachingClients.start();
            if (context.seed() % NEAR_SEED_INTERVAL == 0) {
                startNearCache();
            }
        }
        consumers.addAll(SimulatedFeedConsumer.startAll(context, workload.keys(), history::add));
    }

    private void startNearCache() {
        RandomGenerator random = context.world().newRandom();
        Supplier<NodeId> anyNode = () -> pick(random, context.coordinators().get());
        String cache = pick(random, workload.keys()).cache();
        List<Key> keys = workload.keys().stream()
                .filter(key -> key.cache().equals(cache))
                .toList();
        nearCache = nearCaches.start(context.world(), keys, anyNode, anyNode);
    }

    private void startBurstClients() {
        World world = context.world();
        for (int number = 1; number <= BURST_CLIENTS; number++) {
            String name = "crowd-" + number;
            start(
                    name,
                    new HotKeyBursts(
                            name,
                            workload.hotKeys().get(0),
                            workload.levels(),
                            context.coordinators(),
                            world::nowNanos,
                            world.newRandom()));
        }
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        lister.stop();
        World world = context.world();
        world.collectProcessCounters();
        FinalReads<SimulatedCall, List<Result>> reads =
                new FinalReads<>(world, coordinators, MAX_TRIES, read -> read.getFirst() instanceof Operation.Failed);
        for (Key key : workload.keys()) {
            // A read at ALL intersects every write quorum, so it must reflect every acknowledged write.
            for (Consistency level : List.of(Consistency.QUORUM, Consistency.ALL)) {
                reads.add(node -> SimulatedCall.of(node, level, key, new Operation.Get()));
            }
        }
        start("auditor", reads);
    }

    private void start(String name, ClientScript<SimulatedCall, List<Result>> script) {
        SimulatedClient client = new SimulatedClient(
                context.world(),
                Topology.idOf("~", clients.size() + 1),
                name,
                history,
                script,
                context.settings().javaClient());
        clients.add(client);
        client.start();
    }

    @Override
    public boolean isDone() {
        // Runs after every event, so it avoids a stream.
        for (SimulatedClient client : clients) {
            if (!client.isDone()) {
                return false;
            }
        }
        return true;
    }

    @Override
    public List<Violation> check(long healedNanos) {
        if (cachingClients != null) {
            cachingClients.end();
        }
        if (nearCache != null) {
            nearCache.hits().forEach(history::add);
        }
        Function<Operation, String> formatter = context.world().formatter()::of;
        Duration purgeAfter = context.settings().purgeAfter();
        boolean areEvicted = context.settings().areValuesEvicted();
        List<Violation> violations = new ArrayList<>();
        FeedOrderCheck feedOrder = new FeedOrderCheck(history, purgeAfter);
        // Consumers finish first, because they add reads to the history.
        consumers.forEach(consumer -> violations.addAll(consumer.finishAndCheck(feedOrder)));
        violations.addAll(new OrderCheck(context.quorums(), purgeAfter, areEvicted, formatter).check(history));
        violations.addAll(new ValueCheck(
                        ClusterScenario.MAX_CLOCK_DRIFT,
                        Duration.ofNanos(1_000 * FaultSchedule.MAX_STRAGGLER_MICROS),
                        areEvicted,
                        formatter)
                .check(history));
        violations.addAll(new ListingCheck(history, areEvicted).check(lister.listings()));
        if (context.isRingFixed()) {
            violations.addAll(new LostWriteCheck(healedNanos, purgeAfter, areEvicted, formatter).check(history));
        }
        if (context.settings().isContended()) {
            for (List<Operation> operations : history.byKey()) {
                Verdict verdict = new LinearizabilityCheck(Duration.ZERO)
                        .check(operations.stream()
                                .map(this::toRegisterOperation)
                                .toList());
                if (!(verdict instanceof Verdict.Linearizable)) {
                    violations.add(new Violation("majority reads and writes are linearizable", verdict.toString()));
                }
            }
        }
        return violations;
    }

    private RegisterOperation toRegisterOperation(Operation operation) {
        RegisterAction action = switch (operation.action()) {
            case Operation.Get ignored -> new RegisterAction.Read(false);
            case Operation.Put put -> new RegisterAction.Write(put.value(), RegisterAction.FOREVER, false);
            case Operation.Delete ignored -> new RegisterAction.Delete(false);
        };
        RegisterOperation.Result result = switch (operation.result()) {
            case Operation.Read read -> new RegisterOperation.Done(read.value());
            case Operation.Written ignored -> new RegisterOperation.Done(null);
            case Operation.Failed failed ->
                failed.effect() == Failure.Effect.NONE
                        ? new RegisterOperation.NotDone(failed.reason())
                        : new RegisterOperation.Unknown(failed.reason());
        };
        return new RegisterOperation(
                operation.client() + " at " + operation.level(),
                action,
                operation.invokedNanos(),
                operation.completedNanos(),
                result);
    }

    @Override
    public String toString() {
        return workload.toString();
    }
}
