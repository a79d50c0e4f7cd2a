package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.LEASE;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.counter;
import static io.murmur.scenarios.TransactionCluster.increment;
import static io.murmur.scenarios.TransactionStage.CHECK;
import static io.murmur.scenarios.TransactionStage.DECIDE;
import static io.murmur.scenarios.TransactionStage.LOCK;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.TransactionMessage.Resolve;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.peer.TransactionMessage.Voted;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.simulation.register.RegisterAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the rules under which a transaction locks only near replicas, and commits with its votes. */
class OneRoundTripTest {

    private static final List<Key> BOTH = List.of(A, B);

    /** Longer than a commit, and much shorter than the lease of a vote. */
    private static final Duration MOMENT = Duration.ofMillis(30);

    private static TransactionCluster cluster(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.world.conditions(cluster.world.conditions().withDelays(700, 0, 800));
        return cluster;
    }

    @Test
    void takesOneRoundTripBetweenZonesIfAllKeysShareTheirReplicas() {
        TransactionCluster cluster = new TransactionCluster(Mutant.NONE, 3, 16, number -> "zone" + number, 1);
        List<Class<?>> crossing = new ArrayList<>();
        cluster.observe(sent -> {
            if (!sent.from().equals(sent.to()) && (sent.isOfTransaction() || sent.request() != null)) {
                crossing.add(sent.message().getClass());
            }
        });
        List<Key> keys = List.of(A, TransactionCluster.key("{a} on the same shard"));

        cluster.increment(FIRST, keys).result();

        assertThat(crossing)
                .containsExactlyInAnyOrder(
                        Vote.class, Vote.class, Voted.class, Voted.class, Resolve.class, Resolve.class);
        cluster.finish();
        assertThat(cluster.decisionCells(FIRST)).isEmpty();
    }

    @Test
    void takesOneFsyncOnEachReplica() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        cluster.increment(FIRST, List.of(A)).result();
        cluster.finish();
        List<NodeId> replicas = cluster.replicasOf(A);
        List<Long> before = replicas.stream().map(node -> fsyncs(cluster, node)).toList();

        cluster.increment(FIRST, List.of(A, TransactionCluster.key("{a} on the same shard")))
                .result();

        assertThat(replicas)
                .map(node -> fsyncs(cluster, node) - before.get(replicas.indexOf(node)))
                .containsOnly(1L);
    }

    private static long fsyncs(TransactionCluster cluster, NodeId node) {
        return cluster.engine(node).store().counters().logSyncs().count();
    }

    @Test
    void clearDoesNotWaitForTheExpiryOfLeases() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        cluster.repeat(() -> cluster.increment(FIRST, BOTH));
        cluster.world.run(MOMENT);

        assertThat(cluster.change(SECOND, A, new RegisterAction.Clear()).latency())
                .isLessThan(Duration.ofMillis(100));
        cluster.finish();
    }

    @Test
    void consecutiveTransactionsNeedOnlyVotesFromPeers() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        Hold extra = cluster.hold(sent -> sent.is(CHECK)
                || sent.is(DECIDE)
                || (sent.is(LOCK) && !sent.to().equals(FIRST)));

        for (int count = 0; count < 20; count++) {
            assertThat(cluster.increment(FIRST, BOTH).result()).containsExactly(count, count);
        }

        assertThat(extra.size()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 7", "SKIP_WRITE_VALIDATION, 0"})
    void rerunsIfNearReplicaIsStale(Mutant mutant, int expected) {
        TransactionCluster cluster = cluster(mutant);
        Hold missed = cluster.hold(sent -> sent.to().equals(FIRST));
        cluster.put(SECOND, B, 7).result();
        missed.drop();

        assertThat(cluster.increment(FIRST, BOTH).result()).containsExactly(0, expected);
        cluster.finish();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_CONFIRMATION"})
    void valueOfNearReplicaStaysOnceItWasRead(Mutant mutant) {
        TransactionCluster cluster = cluster(mutant);
        cluster.put(FIRST, A, 0).result();
        cluster.world.run(MOMENT);
        Version version = Objects.requireNonNull(cluster.stored(FIRST, A)).version();
        assertThat(cluster.store(FIRST, A, counter(7, version.later(1)))).isTrue();
        cluster.hold(sent -> sent.is(LOCK) && sent.to().equals(THIRD));

        assertThat(cluster.transact(FIRST, BOTH, view -> increment(view, BOTH, List.of(B)))
                        .result())
                .containsExactly(7, 0);
        cluster.world.run(LEASE);
        cluster.lose(FIRST);
        cluster.finish();

        assertThat(cluster.get(SECOND, A).result()).isEqualTo(mutant == Mutant.NONE ? 7 : 0);
    }

    @Test
    void contendedKeysAreLockedOnAMajority() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        for (NodeId node : List.of(FIRST, SECOND, THIRD)) {
            cluster.repeat(() -> cluster.increment(node, BOTH));
        }
        cluster.world.run(Duration.ofMillis(200));

        List<Vote> votes = new ArrayList<>();
        cluster.hold(sent -> {
            if (sent.message() instanceof Vote vote) {
                votes.add(vote);
            }
            return false;
        });
        cluster.world.run(Duration.ofMillis(500));

        assertThat(votes).isNotEmpty().noneMatch(Vote::isOptimistic);
        cluster.finish();
    }

    @Test
    void silentNearReplicaDelaysOneTransaction() {
        TransactionCluster cluster = cluster(Mutant.NONE);
        cluster.hold(sent -> sent.is(LOCK) && sent.to().equals(FIRST));

        assertThat(cluster.increment(FIRST, BOTH).latency()).isLessThan(Duration.ofMillis(150));
        assertThat(cluster.increment(FIRST, List.of(TransactionCluster.key("{a} on the same shard")))
                        .latency())
                .isLessThan(MOMENT);
    }
}
