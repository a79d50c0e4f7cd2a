package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.C;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.slowest;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ProgressMessage;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.scenarios.TransactionCluster.Sent;
import io.murmur.scenarios.redis.RedisSession;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.register.RegisterAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies which reads stay in their zone, and how long read leases delay other requests. */
class LocalReadsTest {

    /** The limit for a request that does not wait for the end of a term. */
    private static final Duration PROMPT = Duration.ofMillis(50);

    private static final Duration MAX_STALL = Duration.ofMillis(400);

    /** The interval at which a client keeps its leases in use. */
    private static final Duration READ_INTERVAL = Duration.ofMillis(30);

    @ParameterizedTest
    @ValueSource(ints = {3, 6})
    void repeatedReadsStayInTheirZone(int nodes) {
        TransactionCluster cluster = start(SimulationProfile.REDIS, nodes);
        assertThat(cluster.world.nodes())
                .anyMatch(node -> cluster.engine(node).shards().size() > 1);
        RedisSession writer = new RedisSession(cluster.world, SECOND, MurmurProcess::redisOf);
        send(cluster, writer, "MSET a 1 b 2 c 3 d 4");
        send(cluster, writer, "HSET small f 5");
        send(
                cluster,
                writer,
                "RPUSH paged "
                        + IntStream.range(0, 3_000)
                                .mapToObj(n -> "element-" + n)
                                .collect(joining(" ")));
        List<Sent> betweenZones = new ArrayList<>();
        cluster.observe(sent -> {
            if (!zoneOf(cluster, sent.from()).equals(zoneOf(cluster, sent.to())) && !isPeriodic(sent)) {
                betweenZones.add(sent);
            }
        });
        cluster.world.run(Duration.ofSeconds(3));

        for (NodeId node : cluster.world.nodes()) {
            RedisSession session = new RedisSession(cluster.world, node, MurmurProcess::redisOf);
            Runnable reads = () -> {
                assertThat(send(cluster, session, "GET a")).isEqualTo("1");
                assertThat(send(cluster, session, "GET absent")).isEqualTo("nil");
                assertThat(send(cluster, session, "MGET a b absent")).isEqualTo("[1, 2, nil]");
                assertThat(send(cluster, session, "GET c; GET d; GET a")).isEqualTo("1");
                assertThat(send(cluster, session, "HGETALL small")).isEqualTo("[f, 5]");
                assertThat(send(cluster, session, "LINDEX paged 1500")).isEqualTo("element-1500");
            };
            reads.run();
            reads.run();
            cluster.world.run(READ_INTERVAL);
            assertThat(betweenZones).isNotEmpty();
            betweenZones.clear();

            // Only renewals keep the terms running for this long.
            for (int round = 0; round < 8; round++) {
                reads.run();
                cluster.world.run(READ_INTERVAL);
            }

            assertThat(betweenZones).isEmpty();
        }
        assertThat(cluster.world.violations()).isEmpty();
    }

    private static String zoneOf(TransactionCluster cluster, NodeId node) {
        return Objects.requireNonNull(cluster.ring.member(node)).zone();
    }

    /** Returns whether a message is sent at intervals, and no read waits for it. */
    private static boolean isPeriodic(Sent sent) {
        return switch (sent.message()) {
            case ClockMessage _,
                    ProgressMessage _,
                    PubSubMessage.Heartbeat _,
                    PubSubMessage.Ack _,
                    SyncRequest _,
                    SyncReply _ -> true;
            default -> sent.is(LeaseMessage.Renew.class) || sent.is(LeaseMessage.Renewed.class);
        };
    }

    private static String send(TransactionCluster cluster, RedisSession session, String request) {
        List<String> replies = new ArrayList<>();
        session.send(request, replies::add);
        cluster.await(() -> !replies.isEmpty());
        return replies.getFirst();
    }

    @Test
    void serialReadUsesNoLease() {
        TransactionCluster cluster = start(3);
        cluster.put(FIRST, A, 1).result();
        cluster.lease(FIRST, A);
        long leased = cluster.total(QuorumCounter.READS_LEASED);
        List<Sent> sent = new ArrayList<>();
        cluster.observe(sent::add);

        for (Consistency level : List.of(Consistency.SERIAL, Consistency.LOCAL_SERIAL)) {
            sent.clear();
            assertThat(cluster.get(FIRST, A, level).result()).isEqualTo(1);
            assertThat(sent).anyMatch(it -> it.isFor(A)).noneMatch(LocalReadsTest::asksForLease);
        }

        assertThat(cluster.total(QuorumCounter.READS_LEASED)).isEqualTo(leased);
        assertThat(cluster.isReadLeased(FIRST, A)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 6})
    void keysThatAreNotReadRepeatedlyGetNoLease(int nodes) {
        TransactionCluster cluster = start(nodes);
        List<Sent> sent = new ArrayList<>();
        cluster.observe(sent::add);
        List<Key> keys = TransactionCluster.keys(40);

        // A scan.
        keys.subList(0, 20).forEach(key -> cluster.get(FIRST, key).result());
        // A miss before its put, and then sessions that are rewritten after each read.
        for (int round = 0; round < 4; round++) {
            for (Key key : keys.subList(20, 40)) {
                assertThat(cluster.get(FIRST, key).result()).isEqualTo(round);
                cluster.change(FIRST, key, write(round + 1)).result();
            }
        }

        assertThat(sent)
                .anyMatch(it -> it.request() instanceof PeerRequest.ReadDigest)
                .noneMatch(LocalReadsTest::asksForLease);
        cluster.lease(FIRST, A);
        assertThat(sent).anyMatch(LocalReadsTest::asksForLease);
    }

    private static boolean asksForLease(Sent sent) {
        return sent.request() instanceof PeerRequest.ReadDigest read && read.lease() != null;
    }

    enum Outage {
        CRASH,
        CUT,
        /** The zone can still renew its terms, but receives no recall. */
        INBOUND_CUT
    }

    @ParameterizedTest
    @CsvSource({"CRASH, 3", "CRASH, 6", "CUT, 3", "CUT, 6", "INBOUND_CUT, 3"})
    void lossOfHoldersZoneDelaysOnlyLeasedKeysOnce(Outage outage, int nodes) {
        TransactionCluster cluster = start(nodes);
        List<NodeId> zone = cluster.world.nodes().stream()
                .filter(node -> zoneOf(cluster, node).equals(zoneOf(cluster, FIRST)))
                .toList();
        List<NodeId> survivors = cluster.world.nodes().stream()
                .filter(node -> !zone.contains(node))
                .toList();
        List<Key> keys = TransactionCluster.keys(8);
        keys.forEach(key -> cluster.put(SECOND, key, 0).result());
        cluster.world.run(PROMPT);
        List<Key> leased = keys.subList(0, 4);
        zone.forEach(node -> leased.forEach(key -> cluster.lease(node, key)));

        switch (outage) {
            case CRASH -> zone.forEach(cluster.world::crash);
            case CUT -> zone.forEach(node -> cluster.separate(node, survivors.toArray(NodeId[]::new)));
            case INBOUND_CUT -> {
                cluster.world.cut(Set.copyOf(survivors), Set.copyOf(zone));
                every(cluster, () -> cluster.get(FIRST, leased.getFirst()));
            }
        }
        List<List<Pending<Integer>>> writes = List.of(
                oneByOne(cluster, () -> cluster.change(SECOND, keys.get(0), write(1))),
                oneByOne(cluster, () -> cluster.incrementOne(THIRD, keys.get(1))),
                oneByOne(cluster, () -> cluster.put(SECOND, keys.get(2), 1)));
        List<Pending<List<Integer>>> transactions =
                oneByOne(cluster, () -> cluster.increment(THIRD, List.of(keys.get(3))));
        List<List<Pending<Integer>>> others = List.of(
                oneByOne(cluster, () -> cluster.change(SECOND, keys.get(4), write(1))),
                oneByOne(cluster, () -> cluster.incrementOne(THIRD, keys.get(5))),
                oneByOne(cluster, () -> cluster.put(SECOND, keys.get(6), 1)),
                oneByOne(cluster, () -> cluster.get(THIRD, keys.get(7))));
        cluster.world.run(Duration.ofSeconds(1));

        writes.forEach(LocalReadsTest::assertOnlyFirstWaits);
        assertOnlyFirstWaits(transactions);
        others.forEach(history -> assertThat(slowest(List.copyOf(history))).isLessThan(Duration.ofMillis(150)));
        assertThat(cluster.total(QuorumCounter.LEASE_TIMEOUTS)).isPositive();
        assertThat(cluster.world.violations()).isEmpty();
    }

    private static void assertOnlyFirstWaits(List<? extends Pending<?>> history) {
        assertThat(history.getFirst().latency()).isBetween(Duration.ofMillis(150), MAX_STALL);
        assertThat(slowest(List.copyOf(history.subList(1, history.size())))).isLessThan(PROMPT);
    }

    /** The holder's pauses are shorter than a term, so it answers each recall, but late. */
    @Test
    void slowHolderLosesItsLeases() {
        TransactionCluster cluster = startWithOneGrantor();
        int delayedWrites = 0;

        for (int round = 0; round < 10; round++) {
            readUntilLeased(cluster);
            cluster.world.stall(FIRST, Duration.ofMillis(100));
            delayedWrites += isDelayed(cluster.put(THIRD, A, round)) ? 1 : 0;
        }

        assertThat(delayedWrites).isBetween(2, 4);
        assertThat(cluster.total(QuorumCounter.LEASE_TIMEOUTS)).isZero();
        cluster.world.run(Duration.ofSeconds(2));
        cluster.lease(FIRST, A);
    }

    /** The holder reads for a moment, and then pauses for longer than a term. Each ban is twice as long as the last. */
    @Test
    void flappingHolderDelaysWritesLessAndLessOften() {
        TransactionCluster cluster = startWithOneGrantor();
        List<Integer> delayedRounds = new ArrayList<>();

        for (int round = 0; round < 30; round++) {
            readUntilLeased(cluster);
            cluster.world.stall(FIRST, Duration.ofMillis(500));
            if (isDelayed(cluster.put(THIRD, A, round))) {
                delayedRounds.add(round);
            }
        }

        // Bans of 1, 2, 4 and 8 seconds, in rounds of half a second.
        assertThat(delayedRounds).hasSizeBetween(4, 5).startsWith(0);
        assertThat(delayedRounds.get(3) - delayedRounds.get(2)).isGreaterThan(2 * delayedRounds.get(1));
    }

    /** Starts three nodes, of which the first can get leases only from the second. The third needs the second too. */
    private static TransactionCluster startWithOneGrantor() {
        TransactionCluster cluster = start(3);
        cluster.separate(FIRST, THIRD);
        cluster.world.run(MAX_STALL);
        return cluster;
    }

    /** Reads A on the first node often enough to get a lease, unless the grantor denies it. */
    private static void readUntilLeased(TransactionCluster cluster) {
        for (int reads = 0; reads < 10; reads++) {
            cluster.get(FIRST, A).result();
        }
    }

    private static boolean isDelayed(Pending<Integer> write) {
        assertThat(write.latency()).isLessThan(MAX_STALL);
        return write.latency().compareTo(PROMPT) > 0;
    }

    @Test
    void gracefulRollingRestartDelaysNoWrite() {
        TransactionCluster cluster = start(3);
        List<NodeId> nodes = cluster.world.nodes();
        List<Key> keys = List.of(A, B, C);

        for (NodeId restarted : nodes) {
            NodeId writer = nodes.get((nodes.indexOf(restarted) + 1) % nodes.size());
            nodes.forEach(node -> keys.forEach(key -> cluster.lease(node, key)));
            cluster.world.stop(restarted);
            cluster.await(() -> !cluster.world.isUp(restarted));
            assertThat(cluster.incrementOne(writer, A).latency()).isLessThan(PROMPT);
            assertThat(cluster.put(writer, B, 1).latency()).isLessThan(PROMPT);

            cluster.world.start(restarted);
            assertThat(cluster.incrementOne(writer, C).latency()).isLessThan(PROMPT);
            cluster.world.run(Duration.ofSeconds(1));
        }

        assertThat(cluster.total(QuorumCounter.LEASE_TIMEOUTS)).isZero();
        cluster.finish();
    }

    @Test
    void evictionByAgeKeepsLeasesOnNewerValues() {
        TransactionCluster cluster = start(3);
        Key older = TransactionCluster.key("{slot}older");
        Key newer = TransactionCluster.key("{slot}newer");
        cluster.put(SECOND, older, 1).result();
        cluster.put(SECOND, newer, 2).result();
        cluster.world.run(PROMPT);
        cluster.lease(FIRST, older);
        cluster.lease(FIRST, newer);
        Cell eviction = RangeTombstone.evicting(
                Objects.requireNonNull(cluster.stored(SECOND, older)).version().timestamp());

        for (NodeId node : List.of(SECOND, THIRD)) {
            cluster.store(node, ReadLeaseRulesTest.rangeTombstoneOf(cluster.ring, older), eviction);
        }

        assertThat(cluster.total(QuorumCounter.LEASE_WAITS)).isEqualTo(1);
        assertThat(cluster.isReadLeased(FIRST, newer)).isTrue();
        assertThat(cluster.get(FIRST, older).result()).isZero();
    }

    private static TransactionCluster start(int nodes) {
        return start(SimulationProfile.FULL_SIZE, nodes);
    }

    /** Starts nodes in three zones. No message takes longer than a millisecond. */
    private static TransactionCluster start(SimulationProfile profile, int nodes) {
        TransactionCluster cluster =
                new TransactionCluster(Mutant.NONE, profile, nodes, 16, number -> "zone" + number % 3, 1);
        cluster.world.conditions(new NetworkConditions(0, 0, 400, 600, 0, 600));
        return cluster;
    }

    private static RegisterAction write(int count) {
        return new RegisterAction.Write(Integer.toString(count), RegisterAction.FOREVER, false);
    }

    /** Runs a task now and at each {@link #READ_INTERVAL}. */
    private static void every(TransactionCluster cluster, Runnable task) {
        task.run();
        cluster.world.after(READ_INTERVAL, () -> every(cluster, task));
    }

    /** Starts a client that sends its next request at the first interval after the end of the previous one. */
    private static <R> List<Pending<R>> oneByOne(TransactionCluster cluster, Supplier<Pending<R>> request) {
        List<Pending<R>> history = new ArrayList<>();
        every(cluster, () -> {
            if (history.isEmpty() || history.getLast().hasEnded()) {
                history.add(request.get());
            }
        });
        return history;
    }
}
