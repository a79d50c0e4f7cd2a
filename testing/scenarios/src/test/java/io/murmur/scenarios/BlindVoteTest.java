package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.B;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.TIMEOUT;
import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionCluster.counter;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.quorum.common.ParentBound;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.simulation.World;
import io.murmur.simulation.register.LinearizabilityCheck;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.Verdict;
import io.murmur.spi.VotedKey;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.TransactionView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies transactions that overwrite their keys without reading them. */
class BlindVoteTest {

    private static final List<Key> BOTH = List.of(A, B);
    private static final Duration MOMENT = Duration.ofMillis(200);
    private static final Duration QUIET_TIME = Duration.ofMillis(ParentBound.MAX_NAMED_AGE_MILLIS + 2_000);

    /** The keys that a vote has overwritten blindly, whatever its outcome. */
    private final Set<Key> blindKeys = new HashSet<>();

    private TransactionCluster quietCluster(Mutant mutant, int nodes, long seed) {
        TransactionCluster cluster = new TransactionCluster(mutant, nodes, seed);
        cluster.observe(sent -> {
            if (sent.message() instanceof Vote vote) {
                vote.keys().stream().filter(VotedKey::isBlind).forEach(key -> blindKeys.add(key.key()));
            }
        });
        cluster.world.run(QUIET_TIME);
        return cluster;
    }

    /** Starts a transaction that claims to be blind. It sets A and B to a value, and returns that. */
    private static Pending<Integer> overwrite(TransactionCluster cluster, ToIntFunction<TransactionView> value) {
        return cluster.transactAsync(FIRST, BOTH, new TransactionFunction<Integer>() {
            @Override
            public boolean isBlind() {
                return true;
            }

            @Override
            public CompletableFuture<Integer> run(TransactionView view) {
                int count = value.applyAsInt(view);
                for (Key key : BOTH) {
                    view.put(key, counter(count, Version.ZERO));
                    view.dropTags(key);
                }
                return CompletableFuture.completedFuture(count);
            }
        });
    }

    @Test
    void overwritesRecentTransactionWithoutReading() {
        TransactionCluster cluster = quietCluster(Mutant.NONE, 3, 1);
        cluster.increment(SECOND, BOTH).result();
        cluster.world.run(MOMENT);

        overwrite(cluster, _ -> 7).result();

        assertThat(blindKeys).containsExactlyInAnyOrder(A, B);
        assertThat(cluster.read(BOTH)).containsExactly(7, 7);
        cluster.finish();
    }

    /** The parent proves the open votes committed, so that the peers need not say no. */
    @Test
    void readsKeysWhoseVotesMayStillBeOpen() {
        TransactionCluster cluster = quietCluster(Mutant.NONE, 3, 1);
        cluster.hold(sent -> sent.is(TransactionStage.RESOLVE) && !sent.to().equals(FIRST));
        cluster.increment(FIRST, BOTH).result();
        Hold refusals = cluster.hold(sent -> sent.is(TransactionMessage.Verdict.NO));

        overwrite(cluster, _ -> 7).result();

        assertThat(refusals.size()).isZero();
        cluster.finish();
    }

    @Test
    void readsOnlyTheKeyOfARecentOperation() {
        TransactionCluster cluster = quietCluster(Mutant.NONE, 3, 1);
        cluster.incrementOne(FIRST, A).result();
        cluster.world.run(MOMENT);

        overwrite(cluster, _ -> 7).result();

        assertThat(blindKeys).containsExactly(B);
        assertThat(cluster.read(BOTH)).containsExactly(7, 7);
        cluster.finish();
    }

    @Test
    void functionThatReadsAfterAllGetsTheStoredValue() {
        TransactionCluster cluster = quietCluster(Mutant.NONE, 3, 1);
        overwrite(cluster, _ -> 7).result();
        cluster.world.run(MOMENT);

        assertThat(overwrite(cluster, view -> count(view.get(A)) + 1).result()).isEqualTo(8);

        assertThat(cluster.read(BOTH)).containsExactly(8, 8);
        cluster.finish();
    }

    /** A read has returned the increment, whose coordinator must look for it behind the transaction's cell. */
    @ParameterizedTest
    @CsvSource({"NONE, true", "ALLOW_EVERY_BLIND_KEY, false"})
    void operationThatTheNearReplicaMissedKeepsItsOutcome(Mutant mutant, boolean isKept) {
        TransactionCluster cluster = quietCluster(mutant, 3, 1);
        Hold missed = cluster.hold(sent -> sent.to().equals(FIRST) && sent.isFor(A));
        Hold accepted = cluster.hold(sent ->
                sent.message() instanceof PeerReply.Accepted && sent.to().equals(SECOND));
        Pending<Integer> increment = cluster.incrementOne(SECOND, A);
        accepted.await();
        assertThat(cluster.get(THIRD, A).result()).isEqualTo(1);
        assertThat(increment.hasEnded()).isFalse();
        missed.drop();

        Pending<Integer> transaction = overwrite(cluster, _ -> 7);
        cluster.world.run(Duration.ofMillis(100));
        accepted.drop();
        transaction.result();

        assertThat(increment.outcome() instanceof CasOutcome.Done<Integer> done && done.result() == 1)
                .as("%s", increment)
                .isEqualTo(isKept);
        assertThat(cluster.read(BOTH)).containsExactly(7, 7);
        cluster.finish();
    }

    @Test
    void winsAgainstTransactionFromAFasterClockThatTheNearReplicaMissed() {
        TransactionCluster cluster = quietCluster(Mutant.NONE, 3, 1);
        Version ahead = new Version(
                Version.before(cluster.engine(FIRST).clock().wallMillis() + 300).timestamp(), NodeId.ofTransactions(1));
        assertThat(cluster.store(SECOND, A, counter(5, ahead))).isTrue();
        assertThat(cluster.store(THIRD, A, counter(5, ahead))).isTrue();

        overwrite(cluster, _ -> 7).result();

        assertThat(cluster.read(BOTH)).containsExactly(7, 7);
        cluster.finish();
    }

    /** Each key is new, so that its first operations race with a blind vote. */
    @ParameterizedTest
    @CsvSource({"3, 2", "3, 3", "5, 3"})
    void racesWithSingleOperationsAreLinearizable(int nodes, long seed) {
        TransactionCluster cluster = quietCluster(Mutant.NONE, nodes, seed);
        World world = cluster.world;
        RandomGenerator random = world.newRandom();
        world.conditions(world.conditions().withLoss(0.02).withDuplication(0.05));
        world.nodes().forEach(node -> world.skew(node, random.nextInt(-20, 20)));
        List<Key> keys = TransactionCluster.keys(100);
        for (Key key : keys) {
            List<RegisterOperation> history = new ArrayList<>();
            for (int index = 0; index < 6; index++) {
                String word = "<" + index + ">";
                RegisterAction action = switch (random.nextInt(4)) {
                    case 0 -> new RegisterAction.Append(word);
                    case 1 -> new RegisterAction.Read(false);
                    default -> new RegisterAction.Write(word, RegisterAction.FOREVER, true);
                };
                start(world, world.nodes().get(random.nextInt(nodes)), key, action, history);
                world.run(Duration.ofNanos(random.nextLong(3_000_000)));
            }
            cluster.await(() -> history.size() == 6);
            start(world, FIRST, key, new RegisterAction.Read(false), history);
            cluster.await(() -> history.size() == 7);

            assertThat(new LinearizabilityCheck(Duration.ZERO).check(history))
                    .as("%s", history)
                    .isInstanceOf(Verdict.Linearizable.class);
        }
        assertThat(blindKeys).hasSizeGreaterThan(keys.size() / 2);
        assertThat(world.violations()).isEmpty();
    }

    private static void start(
            World world, NodeId node, Key key, RegisterAction action, List<RegisterOperation> history) {
        long invokedNanos = world.nowNanos();
        Consumer<RegisterOperation.Result> callback =
                result -> history.add(new RegisterOperation("client", action, invokedNanos, world.nowNanos(), result));
        world.runInProcess(node, process -> {
            if (action instanceof RegisterAction.Write) {
                process.changeInTransaction(key, action, TIMEOUT, callback);
            } else {
                process.change(key, action, TIMEOUT, null, callback);
            }
        });
    }
}
