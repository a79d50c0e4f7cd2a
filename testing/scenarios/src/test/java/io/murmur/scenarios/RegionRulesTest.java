package io.murmur.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies LOCAL_SERIAL and invalidation in two simulated regions of three nodes, 50 ms apart. */
@Tag("slow")
class RegionRulesTest {

    private static final List<Member> MEMBERS = IntStream.rangeClosed(1, 6)
            .mapToObj(n ->
                    new Member(new NodeId(n, n), "n" + n, "host" + n, 7000, n <= 3 ? "east" : "west", "zone" + n, 1))
            .toList();
    private static final Ring RING = RingPlanner.first(4, 3, MEMBERS);
    private static final List<NodeId> NODES = MEMBERS.stream().map(Member::id).toList();
    private static final NodeId EAST = NODES.get(0);
    private static final NodeId EAST_2 = NODES.get(1);
    private static final NodeId WEST = NODES.get(3);
    private static final String CACHE = ClusterScenario.CACHE.name();
    private static final Key KEY = Key.of(CACHE, "{k}1");
    private static final Key OTHER = Key.of(CACHE, "{k}2");
    private static final String TAG = "tag";
    private static final Duration DISTANCE = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Test
    void localRequestsNeverWaitForTheOtherRegion() {
        for (boolean isCut : List.of(false, true)) {
            Cluster cluster = new Cluster(Mutant.NONE);
            if (isCut) {
                cluster.cut();
            }
            List<Runnable> requests = List.of(
                    () -> assertThat(cluster.increment(EAST, KEY)).isEqualTo("1"),
                    () -> assertThat(cluster.increment(EAST_2, KEY)).isEqualTo("2"),
                    () -> assertThat(cluster.get(EAST, KEY, Consistency.LOCAL_SERIAL))
                            .isEqualTo("2"),
                    () -> cluster.incrementBoth(Consistency.LOCAL_SERIAL),
                    () -> assertThat(cluster.get(EAST_2, KEY, null)).isEqualTo("3"),
                    () -> cluster.putTagged(EAST),
                    () -> assertThat(cluster.increment(EAST, KEY)).isEqualTo("8"),
                    () -> cluster.delete(EAST, TagRecord.key(CACHE, TAG), null),
                    () -> assertThat(cluster.get(EAST, KEY, null)).isNull(),
                    () -> cluster.call(EAST, deadline -> new ClientRequest.Clear(0, 0, deadline, CACHE, null, null)),
                    () -> assertThat(cluster.get(EAST, OTHER, null)).isNull());
            for (Runnable request : requests) {
                long startNanos = cluster.world.nowNanos();
                request.run();
                assertThat(Duration.ofNanos(cluster.world.nowNanos() - startNanos))
                        .as("request %d", requests.indexOf(request))
                        .isLessThan(DISTANCE);
            }
            assertThat(cluster.betweenRegions)
                    .noneMatch(message -> message instanceof PeerRequest.Prepare
                            || message instanceof PeerRequest.Accept
                            || message instanceof TransactionMessage);
        }
    }

    @Test
    void localTransactionAcrossSlotsNeedsOnlyItsRegion() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Key far = Key.of(CACHE, "far");
        cluster.cut();
        cluster.startIncrement(Stream.of(KEY, far).sorted().toList(), Consistency.LOCAL_SERIAL);
        cluster.world.run(DISTANCE);
        assertThat(cluster.get(EAST_2, KEY, null)).isEqualTo("1");
        cluster.heal();

        assertThat(cluster.get(WEST, far, null)).isEqualTo("1");
    }

    @Test
    void resultReachesTheOtherRegionInOneTrip() {
        assertThat(readRemotelyAfterIncrement(Mutant.NONE)).isEqualTo("1");
        assertThat(readRemotelyAfterIncrement(RegionMutants.KEEP_RESULTS_IN_REGION))
                .isNull();
    }

    private static @Nullable String readRemotelyAfterIncrement(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.increment(EAST, KEY);
        cluster.world.run(DISTANCE.plusMillis(20));
        return cluster.get(WEST, KEY, null);
    }

    @Test
    void hintsMakeTheLastWriteOfEitherRegionWin() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.cut();
        cluster.increment(EAST, KEY);
        cluster.increment(EAST, KEY);
        cluster.increment(WEST, KEY);
        cluster.increment(WEST, OTHER);
        // The key is absent in this region.
        cluster.delete(EAST, OTHER, Consistency.LOCAL_SERIAL);
        cluster.heal();

        for (NodeId node : NODES) {
            assertThat(cluster.get(node, KEY, Consistency.ONE)).isEqualTo("1");
            assertThat(cluster.get(node, OTHER, Consistency.ONE)).isNull();
        }
    }

    @Test
    void resultIsHintedIfItsMessagesAreLost() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.isLost = (from, to) -> !Objects.equals(RING.regionOf(from), RING.regionOf(to));
        cluster.increment(EAST, KEY);
        cluster.heal();

        assertThat(cluster.get(WEST, KEY, null)).isEqualTo("1");
    }

    @Test
    void serialOperationDoesNotShareALocalBatch() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.cut();
        List<ClientReply> local = cluster.send(EAST, increment(KEY, Consistency.LOCAL_SERIAL));

        assertThat(cluster.attempt(EAST, increment(KEY, Consistency.SERIAL)))
                .isEqualTo(new ClientReply.Failed(new Failure.Unavailable(3, 4)));
        cluster.world.runUntil(() -> !local.isEmpty(), TIMEOUT);
        assertThat(cluster.increment(EAST, KEY)).isEqualTo("2");
    }

    @Test
    void serialOperationDoesNotUseALocallyPreparedBallot() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.increment(EAST, KEY);
        cluster.increment(EAST, KEY);
        cluster.call(EAST, increment(KEY, Consistency.SERIAL));

        assertThat(cluster.betweenRegions).anyMatch(PeerRequest.Prepare.class::isInstance);
    }

    @Test
    void extendingATagDuringACutDoesNotUndoItsInvalidation() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.putTagged(EAST);
        cluster.world.run(TIMEOUT);
        cluster.cut();
        cluster.delete(EAST, TagRecord.key(CACHE, TAG), null);
        cluster.call(WEST, acquireTag(ClientRequest.TTL_NONE));
        cluster.heal();

        assertThat(cluster.get(EAST, KEY, null)).isNull();
        assertThat(cluster.get(WEST, KEY, null)).isNull();
    }

    @Test
    void readOfExpiredValueDoesNotDeleteWriteBehindACut() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.call(EAST, put("old", TIMEOUT.plusSeconds(2).toMillis()));
        cluster.world.run(Duration.ofSeconds(1));
        cluster.cutAfter(2);
        cluster.call(EAST, put("new", ClientRequest.TTL_NONE));
        cluster.world.run(Duration.ofSeconds(1));

        assertThat(cluster.get(WEST, KEY, Consistency.QUORUM)).isNull();
        cluster.heal();
        assertThat(cluster.get(WEST, KEY, Consistency.QUORUM)).isEqualTo("new");
    }

    private static LongFunction<ClientRequest> put(String value, long ttlMillis) {
        return deadline ->
                new ClientRequest.Put(0, 0, deadline, KEY, TypedValue.string(value.getBytes(UTF_8)), ttlMillis, null);
    }

    @Test
    void rewriteUsesAMajorityOfEachRegion() {
        assertThat(readAfterRemoteExtension(Mutant.NONE)).isNull();
        assertThat(readAfterRemoteExtension(RegionMutants.IGNORE_REGIONS)).isEqualTo("7");
    }

    /** Invalidates a tag on two replicas, while the other four form a majority that has not seen the invalidation. */
    private static @Nullable String readAfterRemoteExtension(Mutant inWest) {
        Cluster cluster = new Cluster(RING, SimulationProfile.HINTS_ALONE, Mutant.NONE, inWest);
        cluster.putTagged(EAST);
        cluster.world.run(TIMEOUT);
        cluster.isLost = (from, to) -> NODES.indexOf(from) < 2 && NODES.indexOf(to) >= 2;
        cluster.delete(EAST, TagRecord.key(CACHE, TAG), null);
        for (int attempt = 0; attempt < 3; attempt++) {
            cluster.attempt(WEST, acquireTag(ClientRequest.TTL_NONE));
        }
        cluster.heal();
        return cluster.get(EAST, KEY, null);
    }

    @Test
    void transactionIsAtomicWheneverItsCoordinatorCrashes() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.cut();
        int count = 0;
        for (int millis = 0; millis < 30; millis++) {
            List<CasOutcome<Boolean>> outcomes = cluster.startIncrementBoth(Consistency.LOCAL_SERIAL);
            cluster.world.run(Duration.ofMillis(millis));
            cluster.world.crash(EAST);
            cluster.world.run(Duration.ofMillis(400));

            String next = cluster.increment(EAST_2, KEY);
            assertThat(cluster.increment(EAST_2, OTHER)).isEqualTo(next);
            assertThat(Integer.parseInt(next) - count).isBetween(outcomes.isEmpty() ? 1 : 2, 2);
            count = Integer.parseInt(next);
            cluster.world.start(EAST);
            cluster.world.run(Duration.ofSeconds(3));
        }
        assertThat(count).as("some transactions commit, and some abort").isStrictlyBetween(30, 60);
    }

    @Test
    void recoveredCommitReachesTheOtherRegion() {
        Cluster cluster = withAbandonedVotes(Consistency.LOCAL_SERIAL);
        cluster.world.run(Duration.ofSeconds(30));

        assertThat(cluster.increment(WEST, KEY)).isEqualTo("3");
    }

    @Test
    void regionFinishesItsOwnTransactionDuringACut() {
        Cluster cluster = withAbandonedVotes(Consistency.LOCAL_SERIAL);
        cluster.cut();

        assertThat(cluster.increment(EAST_2, KEY)).isEqualTo("3");
    }

    @Test
    void regionDoesNotAbortTheTransactionOfAnUnreachableRegion() {
        Cluster cluster = withAbandonedVotes(Consistency.SERIAL);
        cluster.cut();

        assertThat(cluster.get(WEST, KEY, null)).isEqualTo("1");
        cluster.heal();
        assertThat(cluster.get(WEST, KEY, null)).isEqualTo("2");
        assertThat(cluster.get(EAST_2, KEY, null)).isEqualTo("2");
    }

    @Test
    void deleteOverwritesAVoteThatItsRegionCannotRecover() {
        for (Consistency level : List.of(Consistency.SERIAL, Consistency.LOCAL_SERIAL)) {
            Cluster cluster = withAbandonedVotes(level);
            cluster.cut();
            cluster.delete(WEST, KEY, Consistency.LOCAL_SERIAL);

            assertThat(cluster.get(WEST, KEY, null)).isNull();
        }
    }

    /** The delete waits for its turn, but not for a transaction that cannot reach the other region. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deleteAndSerialTransactionDoNotBlockEachOther(boolean isCut) {
        Cluster cluster = new Cluster(Mutant.NONE);
        for (int millis = 0; millis < 700; millis += 50) {
            List<CasOutcome<Boolean>> outcomes = cluster.startIncrementBoth(Consistency.SERIAL);
            cluster.world.run(Duration.ofMillis(millis));
            cluster.isLost = (from, to) -> isCut && (NODES.indexOf(from) < 3) != (NODES.indexOf(to) < 3);
            long startNanos = cluster.world.nowNanos();
            cluster.delete(EAST_2, KEY, Consistency.LOCAL_SERIAL);

            assertThat(Duration.ofNanos(cluster.world.nowNanos() - startNanos))
                    .as("after %d ms", millis)
                    .isLessThan(Duration.ofMillis(900));
            cluster.isLost = (from, to) -> false;
            cluster.world.run(Duration.ofSeconds(6));
            assertThat(outcomes).singleElement().matches(outcome -> isCut || outcome instanceof CasOutcome.Done);
        }
    }

    /** Commits a transaction from 1 to 2 in the east, and loses its coordinator before any replica knows the outcome. */
    private static Cluster withAbandonedVotes(Consistency level) {
        Cluster cluster = new Cluster(RING, SimulationProfile.LONG, Mutant.NONE, Mutant.NONE);
        cluster.increment(EAST, KEY);
        cluster.world.run(TIMEOUT);
        cluster.areOutcomesLost = true;
        cluster.incrementBoth(level);
        cluster.world.lose(EAST);
        cluster.areOutcomesLost = false;
        return cluster;
    }

    private static LongFunction<ClientRequest> increment(Key key, Consistency level) {
        return deadline -> new ClientRequest.AtomicUpdate(
                0, 0, deadline, key, new AtomicOperation.Increment(1, 0), false, null, List.of(), level);
    }

    private static LongFunction<ClientRequest> acquireTag(long ttlMillis) {
        return deadline -> new ClientRequest.AcquireTag(0, 0, deadline, CACHE, TAG, ttlMillis, null);
    }

    private static Cell incremented(Cell cell) {
        int count = cell instanceof Cell.Live live ? Integer.parseInt(new String(live.bytes(), UTF_8)) : 0;
        return new Cell.Live(
                cell.version(),
                Cell.NEVER,
                TypedValue.string(Integer.toString(count + 1).getBytes(UTF_8)));
    }

    private static final class Cluster {

        private final List<Message> betweenRegions = new ArrayList<>();
        private final World world;

        /** Drops messages without notifying the failure detector. */
        private BiPredicate<NodeId, NodeId> isLost = (from, to) -> false;

        private boolean areOutcomesLost;

        Cluster(Mutant mutant) {
            this(RING, SimulationProfile.HINTS_ALONE, mutant, mutant);
        }

        Cluster(Ring ring, SimulationProfile profile, Mutant inEast, Mutant inWest) {
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    node -> new MurmurProcess(
                            node.withNetwork((to, message) -> send(node, to, message)),
                            NODES.indexOf(node.id()) < 3 ? inEast : inWest,
                            profile,
                            null,
                            ClusterScenario.CACHES),
                    Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(ring);
            world.startAll();
            world.run(TIMEOUT);
        }

        private void send(NodeEnvironment node, NodeId to, Message message) {
            if (areOutcomesLost
                    && (message instanceof Resolve
                            || Envelopes.parts(message).getFirst() instanceof PeerRequest.Write)) {
                return;
            }
            if (isLost.test(node.id(), to)) {
                return;
            }
            if (Objects.equals(RING.regionOf(node.id()), RING.regionOf(to))) {
                node.network().send(to, message);
            } else {
                betweenRegions.addAll(Envelopes.parts(message));
                node.shard().timers().after(DISTANCE, () -> node.network().send(to, message));
            }
        }

        /** Sends a request, and returns the list that will receive the reply. */
        List<ClientReply> send(NodeId coordinator, LongFunction<ClientRequest> request) {
            List<ClientReply> replies = new ArrayList<>();
            world.runInProcess(coordinator, process -> {
                MurmurProcess node = (MurmurProcess) process;
                long now = node.monotonicNanos();
                node.engine().call(request.apply(now + TIMEOUT.toNanos()), now, Runnable::run, replies::add);
            });
            return replies;
        }

        ClientReply.Result attempt(NodeId coordinator, LongFunction<ClientRequest> request) {
            List<ClientReply> replies = send(coordinator, request);
            world.runUntil(() -> !replies.isEmpty(), TIMEOUT.multipliedBy(2));
            assertThat(replies).as("%s", world.violations()).isNotEmpty();
            return ((ClientReply.One) replies.getFirst()).result();
        }

        ClientReply.Result call(NodeId coordinator, LongFunction<ClientRequest> request) {
            ClientReply.Result result = attempt(coordinator, request);
            assertThat(result).isNotInstanceOf(ClientReply.Failed.class);
            return result;
        }

        void cut() {
            cutAfter(3);
        }

        void cutAfter(int nodes) {
            LinkedHashSet<NodeId> first = new LinkedHashSet<>(NODES.subList(0, nodes));
            LinkedHashSet<NodeId> rest = new LinkedHashSet<>(NODES.subList(nodes, 6));
            world.cut(first, rest);
            world.cut(rest, first);
            world.run(TIMEOUT);
        }

        void heal() {
            isLost = (from, to) -> false;
            world.heal();
            world.run(Duration.ofSeconds(15));
        }

        String increment(NodeId coordinator, Key key) {
            ClientReply.Changed sum =
                    (ClientReply.Changed) call(coordinator, RegionRulesTest.increment(key, Consistency.LOCAL_SERIAL));
            return new String(Objects.requireNonNull(sum.value()).bytes(), UTF_8);
        }

        @Nullable
        String get(NodeId coordinator, Key key, @Nullable Consistency level) {
            Cell.Live cell = ((ClientReply.Value)
                            call(coordinator, deadline -> new ClientRequest.Get(0, 0, deadline, key, level)))
                    .cell();
            return cell == null ? null : new String(cell.bytes(), UTF_8);
        }

        void delete(NodeId coordinator, Key key, @Nullable Consistency level) {
            call(coordinator, deadline -> new ClientRequest.Delete(0, 0, deadline, key, level));
        }

        void putTagged(NodeId coordinator) {
            long ttlMillis = Duration.ofHours(1).toMillis();
            ClientReply.Changed record = (ClientReply.Changed) call(coordinator, acquireTag(ttlMillis));
            List<TagGeneration> tags =
                    List.of(new TagGeneration(TAG, TagRecord.generation(Objects.requireNonNull(record.value()))));
            call(
                    coordinator,
                    deadline -> new ClientRequest.Put(
                            0,
                            0,
                            deadline,
                            KEY,
                            TypedValue.string("7".getBytes(UTF_8)),
                            ttlMillis,
                            null,
                            false,
                            false,
                            null,
                            tags));
        }

        List<CasOutcome<Boolean>> startIncrementBoth(Consistency level) {
            return startIncrement(List.of(KEY, OTHER), level);
        }

        List<CasOutcome<Boolean>> startIncrement(List<Key> keys, Consistency level) {
            return start(EAST, keys, level, view -> {
                keys.forEach(key -> view.put(key, incremented(view.get(key))));
                return CompletableFuture.completedFuture(true);
            });
        }

        List<CasOutcome<Boolean>> start(
                NodeId coordinator, List<Key> keys, Consistency level, TransactionFunction<Boolean> function) {
            List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
            world.runInProcess(coordinator, process -> {
                MurmurProcess node = (MurmurProcess) process;
                long now = node.monotonicNanos();
                node.engine()
                        .shardOf(keys.getFirst())
                        .submit(
                                new AtomicRequest.Transaction<>(
                                        keys, level, now, now + TIMEOUT.toNanos(), Requester.UNKNOWN, function),
                                Runnable::run,
                                outcomes::add);
            });
            return outcomes;
        }

        void incrementBoth(Consistency level) {
            List<CasOutcome<Boolean>> outcomes = startIncrementBoth(level);
            world.runUntil(() -> !outcomes.isEmpty(), TIMEOUT);
            assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
        }
    }
}
