package io.murmur.scenarios;

import static io.murmur.scenarios.PagedCluster.resultOf;
import static io.murmur.scenarios.TransactionCluster.keys;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.engine.EngineShard;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Expiration;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.World;
import io.murmur.spi.ExpiryEvents;
import io.murmur.spi.Publisher;
import io.murmur.spi.Requester;
import io.murmur.spi.Storage;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that an expiry is final and has one event, although clocks differ and clients renew at the last moment. */
class ExpiryTest {
    private static final int SEEDS = Integer.getInteger("seeds", 6);
    private static final Key KEY = TransactionCluster.A;
    private static final BinaryString FIELD = new BinaryString("lease".getBytes(UTF_8));
    private static final TypedValue VALUE = TypedValue.string(new byte[20]);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int TTL_MILLIS = 300;

    /** The thing that expires. */
    enum Item {
        KEY,
        FIELD,
        PAGED_FIELD
    }

    /** The way in which a request reaches a key. */
    enum Path {
        READ,
        PUT,
        ATOMIC,
        TRANSACTION
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void expiryIsFinalAndHasOneEvent(Item item) {
        for (int seed = 0; seed < SEEDS; seed++) {
            assertThat(violation(Mutant.NONE, item, seed)).as("seed %d", seed).isNull();
        }
    }

    @Test
    void mutantRevivesAField() {
        assertThat(IntStream.range(0, 16)
                        .mapToObj(seed -> violation(ExpiryMutants.FORGET_EXPIRED_FIELDS, Item.FIELD, seed)))
                .contains("an expired item has come back");
    }

    /** Reads and renews several leases through random nodes until they have expired. */
    private static @Nullable String violation(Mutant mutant, Item item, int seed) {
        Run run = new Run(mutant, seed, SimulationProfile.PAGED_WITHOUT_REPAIR);
        Random random = new Random(run.world.newRandom().nextLong());
        run.world.nodes().forEach(node -> run.world.skew(node, random.nextInt(200)));
        run.world.conditions(run.world.conditions().withDuplication(0.02));
        boolean[] hasComeBack = {false};
        List<Key> keys = keys(6);
        for (Key key : keys) {
            resultOf(run.cluster.change(run.node(0), key, pages -> create(item, pages)));
            Set<Key> seenExpired = new HashSet<>();
            for (int request = 0; request < 60; request++) {
                NodeId node = run.node(random.nextInt(3));
                Path path = List.of(Path.READ, Path.ATOMIC, Path.TRANSACTION)
                        .get(random.nextInt(item == Item.PAGED_FIELD ? 2 : 3));
                boolean renews = random.nextInt(12) == 0;
                run.world.after(Duration.ofMillis(TTL_MILLIS - 220 + random.nextInt(600)), () -> {
                    boolean wasExpired = seenExpired.contains(key);
                    run.start(node, key, path, pages -> check(item, renews, pages), exists -> {
                        hasComeBack[0] |= exists && wasExpired;
                        if (!exists) {
                            seenExpired.add(key);
                        }
                    });
                });
            }
        }
        run.cluster.run(25);
        assertThat(run.world.violations()).isEmpty();
        if (hasComeBack[0]) {
            return "an expired item has come back";
        }
        return run.events.stream()
                        .sorted()
                        .toList()
                        .equals(keys.stream().sorted().toList())
                ? null
                : "events: " + run.events;
    }

    private static UpdateFunction<Boolean> create(Item item, PageContext pages) {
        return (current, now) -> {
            if (item == Item.KEY) {
                return new Update.Put<>(VALUE, now + TTL_MILLIS, true);
            }
            HashFields hash = HashFields.empty(pages);
            for (int index = 0; index < (item == Item.FIELD ? 1 : 20); index++) {
                hash.put(new BinaryString(new byte[] {(byte) index}), new byte[0], Cell.NEVER);
            }
            hash.put(FIELD, new byte[0], now + TTL_MILLIS);
            TypedValue value = hash.encode();
            assertThat(value.isPaged()).isEqualTo(item == Item.PAGED_FIELD);
            return new Update.Put<>(value, Cell.NEVER, true);
        };
    }

    /** Returns a function whose result is whether the item exists. */
    private static UpdateFunction<Boolean> check(Item item, boolean renews, PageContext pages) {
        return (current, now) -> {
            if (item == Item.KEY) {
                return current != null && renews
                        ? new Update.Put<>(VALUE, now + TTL_MILLIS / 2, true)
                        : new Update.Keep<>(current != null);
            }
            HashFields hash = HashFields.of(current, now, pages);
            if (!hash.contains(FIELD) || !renews) {
                return new Update.Keep<>(hash.contains(FIELD));
            }
            hash.expireAt(FIELD, now + TTL_MILLIS / 2);
            return new Update.Put<>(ExpiringValue.of(hash.encode(), Cell.NEVER).value(), Cell.NEVER, true);
        };
    }

    @ParameterizedTest
    @EnumSource
    void firstRequestAfterAnExpiryPublishesIt(Path path) {
        assertThat(eventsWithoutSweepers(Mutant.NONE, path)).containsExactly(KEY);
    }

    @Test
    void readFollowsThePutThatHasFoundAnExpiry() {
        Run run = new Run(Mutant.NONE, 1, SimulationProfile.PAGED_WITHOUT_REPAIR);
        run.world
                .nodes()
                .forEach(node ->
                        run.onShards(node, shard -> shard.cache().expiries().stop()));
        NodeId first = run.cluster.replicasOf(KEY).getFirst();
        resultOf(run.cluster.put(first, KEY, VALUE, TTL_MILLIS));
        run.cluster.run(2);
        List<Boolean> exists = new ArrayList<>();
        Function<PageContext, UpdateFunction<Boolean>> read = pages -> check(Item.KEY, false, pages);

        run.start(first, KEY, Path.PUT, read, isWritten -> {});
        for (int micros = 0; micros < 20_000; micros += 200) {
            run.world.after(
                    Duration.ofNanos(1_000L * micros), () -> run.start(first, KEY, Path.READ, read, exists::add));
        }
        run.cluster.run(2);

        assertThat(exists).hasSize(100).containsOnly(true);
    }

    @Test
    void mutantOverwritesWithoutAnEvent() {
        assertThat(eventsWithoutSweepers(ExpiryMutants.OVERWRITE_EXPIRED_VALUE, Path.PUT))
                .isEmpty();
    }

    private static List<Key> eventsWithoutSweepers(Mutant mutant, Path path) {
        Run run = new Run(mutant, 1, SimulationProfile.PAGED_WITHOUT_REPAIR);
        run.world
                .nodes()
                .forEach(node ->
                        run.onShards(node, shard -> shard.cache().expiries().stop()));
        resultOf(run.cluster.put(run.node(0), KEY, VALUE, TTL_MILLIS));
        run.world.run(Duration.ofMillis(2 * TTL_MILLIS));
        List<Boolean> results = new ArrayList<>();
        for (NodeId node : run.world.nodes()) {
            run.start(
                    node,
                    KEY,
                    path,
                    pages -> (current, now) -> new Update.Put<>(VALUE, Cell.NEVER, true),
                    results::add);
            run.cluster.run(1);
        }
        assertThat(results).hasSize(3);
        return run.events;
    }

    @Test
    void publishesExpiryOfValueThatAPlainWriteReplaces() {
        Run run = new Run(Mutant.NONE, 1, SimulationProfile.PAGED_WITHOUT_REPAIR, Consistency.ONE);
        run.world
                .nodes()
                .forEach(node ->
                        run.onShards(node, shard -> shard.cache().expiries().stop()));
        for (long pauseMillis : List.of(TTL_MILLIS / 2L, 2L * TTL_MILLIS, 0L)) {
            assertThat(run.events).isEmpty();
            run.world.runInProcess(
                    run.node(0),
                    process -> ((MurmurProcess) process)
                            .call(
                                    new ClientRequest.Put(
                                            0,
                                            0,
                                            ((MurmurProcess) process).monotonicNanos() + TIMEOUT.toNanos(),
                                            KEY,
                                            VALUE,
                                            TTL_MILLIS,
                                            Consistency.ONE),
                                    Requester.UNKNOWN,
                                    reply -> {}));
            run.world.run(Duration.ofMillis(pauseMillis));
        }
        run.cluster.run(1);

        assertThat(run.events).containsOnly(KEY);
    }

    /** The deadlines are in SSTables, and far exceed the buffers. */
    @ParameterizedTest
    @CsvSource({"0, 0", "1, 0", "3, 0", "3, 90"})
    @Tag("slow")
    void publishesAllEventsAfterRestarts(int restartedNodes, int downSeconds) {
        Run run = new Run(Mutant.NONE, 1, SimulationProfile.PAGED_WITHOUT_REPAIR);
        List<Key> keys = keys(400);
        keys.forEach(key -> resultOf(run.cluster.put(run.node(0), key, VALUE, 60_000)));
        List<NodeId> restarted = run.world.nodes().subList(0, restartedNodes);
        restarted.forEach(run.world::crash);
        run.cluster.run(downSeconds);
        restarted.forEach(run::restart);
        assertThat(run.events).isEmpty();

        run.cluster.run(90);

        assertThat(run.events).containsExactlyInAnyOrderElementsOf(keys);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRUST_WRITER_OF_EXPIRY"})
    void repeatsEventsOfAFailedNode(Mutant mutant) {
        Run run = new Run(mutant, 1, SimulationProfile.PAGED_WITHOUT_REPAIR);
        NodeId first = run.cluster.replicasOf(KEY).getFirst();
        run.onShards(first, shard -> shard.quorum().expiries().setEvents(ExpiryEvents.NONE));
        resultOf(run.cluster.put(first, KEY, VALUE, TTL_MILLIS));
        run.cluster.run(1);
        assertThat(run.events).isEmpty();

        run.world.kill(first);
        run.cluster.run(25);

        assertThat(run.events.contains(KEY)).isEqualTo(mutant == Mutant.NONE);
    }

    @Test
    void otherReplicaPublishesIfTheFirstHasMissedTheKey() {
        Run run = new Run(Mutant.NONE, 1, SimulationProfile.PAGED_WITHOUT_REPAIR);
        run.onShards(
                run.cluster.replicasOf(KEY).getFirst(),
                shard -> shard.cache().expiries().stop());
        resultOf(run.cluster.put(run.node(0), KEY, VALUE, TTL_MILLIS));
        run.cluster.run(9);
        assertThat(run.events).isEmpty();

        run.cluster.run(9);

        assertThat(run.events).containsExactly(KEY);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "PURGE_BEFORE_EVENT"})
    void keepsExpiredValuesUntilTheirEvents(Mutant mutant) {
        Run run = new Run(mutant, 1, SimulationProfile.PAGED);
        resultOf(run.cluster.put(run.node(0), KEY, VALUE, 2_000));
        run.cluster.run(1);
        run.cluster.drop((to, message) -> message instanceof PeerRequest);
        run.cluster.run(30);
        int partition = Objects.requireNonNull(run.world.newestRing()).partitionOf(KEY.slot());
        Storage.ReadOutcome afterRepair =
                run.cluster.inProcess(run.cluster.replicasOf(KEY).getFirst(), (process, callback) -> {
                    EngineShard shard = process.engine().shardOf(KEY);
                    shard.sync()
                            .repair(
                                    List.of(partition),
                                    false,
                                    outcome -> process.engine()
                                            .store()
                                            .shard(shard.index())
                                            .read(KEY, callback));
                });
        assertThat(run.events).isEmpty();
        assertThat(((Storage.ReadOutcome.Found) afterRepair).cell() instanceof Cell.Live)
                .isEqualTo(mutant == Mutant.NONE);

        run.cluster.drop((to, message) -> false);
        run.cluster.run(30);
        assertThat(run.events).contains(KEY);
    }

    @ParameterizedTest
    @EnumSource(names = {"KEY", "FIELD"})
    void readsExpiredItemWhileAllDisksAreFull(Item item) {
        Run run = new Run(Mutant.NONE, 1, SimulationProfile.PAGED_WITHOUT_REPAIR);
        resultOf(run.cluster.change(run.node(0), KEY, pages -> create(item, pages)));
        run.world.run(Duration.ofMillis(TTL_MILLIS / 2));
        run.world.nodes().forEach(node -> run.world.disk(node).setFull(true));
        run.world.run(Duration.ofMillis(TTL_MILLIS));
        List<Boolean> results = new ArrayList<>();

        for (NodeId node : run.world.nodes()) {
            run.start(node, KEY, Path.READ, pages -> check(item, false, pages), results::add);
        }
        run.cluster.run(5);

        assertThat(results).containsExactly(false, false, false);
        assertThat(run.events).isEmpty();
    }

    /** Three nodes whose cache has the events of expiry, which this class records. */
    private static final class Run implements ExpiryEvents {
        final PagedCluster cluster;
        final World world;
        final List<Key> events = new ArrayList<>();

        Run(Mutant mutant, int seed, SimulationProfile profile) {
            this(mutant, seed, profile, Consistency.QUORUM);
        }

        Run(Mutant mutant, int seed, SimulationProfile profile, Consistency writeLevel) {
            CacheSettings base = ClusterScenario.CACHE;
            CacheSettings cache = new CacheSettings(
                    base.name(),
                    3,
                    Consistency.QUORUM,
                    writeLevel,
                    base.durability(),
                    null,
                    base.sizeLimit(),
                    KeyEvent.parse("Ex"),
                    true,
                    true,
                    0);
            cluster = new PagedCluster(seed, mutant, 1, cache, false, profile);
            world = cluster.world();
            world.nodes().forEach(this::listenTo);
        }

        NodeId node(int index) {
            return world.nodes().get(index);
        }

        void restart(NodeId node) {
            world.start(node);
            listenTo(node);
        }

        private void listenTo(NodeId node) {
            onShards(node, shard -> shard.quorum().expiries().setEvents(this));
        }

        void onShards(NodeId node, Consumer<EngineShard> action) {
            world.runInProcess(
                    node, process -> ((MurmurProcess) process).engine().shards().forEach(action));
        }

        @Override
        public Publisher ofKey(Key key, Expiration expiration, Cell.@Nullable Live value) {
            return (first, replaced) -> new Publisher.Reservation(first, () -> events.add(key));
        }

        @Override
        public Publisher ofElements(Key key, boolean isHash, List<byte[]> names) {
            return ofKey(key, new Expiration(0, Expiration.Cause.KEY), null);
        }

        /** Starts a request, and passes the function's result to the callback unless the request fails. */
        void start(
                NodeId node,
                Key key,
                Path path,
                Function<PageContext, UpdateFunction<Boolean>> function,
                Consumer<Boolean> callback) {
            Consumer<CasOutcome<Boolean>> onDone = outcome -> {
                if (outcome instanceof CasOutcome.Done<Boolean> done) {
                    callback.accept(done.result());
                }
            };
            world.runInProcess(node, simulated -> {
                MurmurProcess process = (MurmurProcess) simulated;
                long now = process.monotonicNanos();
                long deadline = now + TIMEOUT.toNanos();
                AtomicExecutor operation = process.newPageOperation();
                UpdateFunction<Boolean> change = function.apply(operation.pages(key));
                switch (path) {
                    case READ ->
                        process.call(
                                new ClientRequest.Get(0, 0, deadline, key, Consistency.QUORUM),
                                Requester.UNKNOWN,
                                reply -> {
                                    if (((ClientReply.One) reply).result() instanceof ClientReply.Value value) {
                                        // A reader may decode the value much later.
                                        long lateMillis =
                                                process.engine().clock().wallMillis() + TTL_MILLIS;
                                        operation.read(
                                                key,
                                                value.cell(),
                                                deadline,
                                                cell -> change.apply(cell, lateMillis)
                                                        .result(),
                                                onDone);
                                    }
                                });
                    case PUT ->
                        process.call(
                                new ClientRequest.Put(0, 0, deadline, key, VALUE, 0, Consistency.QUORUM),
                                Requester.UNKNOWN,
                                reply -> callback.accept(
                                        ((ClientReply.One) reply).result() instanceof ClientReply.Written));
                    case ATOMIC -> operation.update(key, Consistency.SERIAL, now, deadline, null, change, onDone);
                    case TRANSACTION ->
                        process.transact(
                                List.of(key),
                                TIMEOUT,
                                view -> {
                                    Update<Boolean> step = function.apply(MemoryPages.none())
                                            .applyToCell(view.get(key), view.wallMillis());
                                    if (step instanceof Update.Put<Boolean> put) {
                                        view.put(key, new Cell.Live(Version.ZERO, put.expiresAtMillis(), put.value()));
                                    }
                                    return CompletableFuture.completedFuture(step.result());
                                },
                                onDone);
                }
            });
        }
    }
}
