package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.count;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Failure;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.spi.Storage.KeyedCell;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies the outcome of an increment whose proposal only the second replica has accepted. Anti-entropy copies the
 * proposal to the third replica, and a plain write replaces it before its coordinator has any reply.
 */
class CopiedProposalTest {

    private static final int PLAIN_VALUE = 10;

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_OUTCOME_OF_COPY"})
    void incrementCopiedBeforeThePlainWriteHasTakenEffect(Mutant mutant) {
        Race race = new Race(mutant);

        race.copy();
        race.overwrite();
        race.reconnect();

        if (mutant == Mutant.NONE) {
            assertThat(race.increment.result()).isOne();
        } else {
            assertThat(race.increment.failure().effect()).isEqualTo(Failure.Effect.UNKNOWN);
        }
        assertThat(race.cluster.get(THIRD, A).result()).isEqualTo(PLAIN_VALUE);
    }

    @Test
    void incrementCopiedAfterThePlainWriteRunsAgain() {
        Race race = new Race(Mutant.NONE);

        race.overwrite();
        race.copy();
        race.reconnect();

        assertThat(race.increment.result()).isEqualTo(PLAIN_VALUE + 1);
        assertThat(race.cluster.get(THIRD, A).result()).isEqualTo(PLAIN_VALUE + 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "COUNT_SUPERSEDED_COPY"})
    void twoIncrementsNeverReturnTheSameCount(Mutant mutant) {
        Race race = new Race(mutant);
        Hold toSecond = race.cluster.hold(sent -> sent.to().equals(SECOND) && sent.isFor(A));
        assertThat(race.cluster.incrementOne(THIRD, A).result()).isOne();
        toSecond.drop();

        race.overwrite();
        race.copy();
        race.reconnect();

        assertThat(race.increment.result()).isEqualTo(mutant == Mutant.NONE ? PLAIN_VALUE + 1 : 1);
    }

    private static final class Race {
        private final TransactionCluster cluster;
        private final Hold fromCoordinator;
        private final Pending<Integer> increment;
        private final Cell proposal;

        Race(Mutant mutant) {
            cluster = new TransactionCluster(mutant);
            fromCoordinator = cluster.hold(sent -> sent.from().equals(FIRST)
                    && sent.isFor(A)
                    && !(sent.message() instanceof PeerRequest.Accept
                            && sent.to().equals(SECOND)));
            Hold accepted = cluster.hold(sent -> sent.message() instanceof PeerReply.Accepted);
            increment = cluster.incrementOne(FIRST, A);
            accepted.await();
            accepted.drop();
            proposal = Objects.requireNonNull(cluster.stored(SECOND, A));
            assertThat(count(proposal)).isOne();
        }

        void copy() {
            Hold reply = cluster.hold(sent -> sent.message() instanceof SyncReply);
            cluster.world.runInProcess(THIRD, process -> {
                long deadlineNanos = ((MurmurProcess) process).monotonicNanos() + TransactionCluster.TIMEOUT.toNanos();
                int partition = cluster.ring.partitionOf(A.slot());
                List<KeyedCell> cells = List.of(new KeyedCell(A, proposal));
                process.receive(SECOND, new SyncRequest.Push(1, cluster.ring.epoch(), deadlineNanos, partition, cells));
            });
            assertThat(reply.await().message()).isInstanceOf(SyncReply.PushAck.class);
            reply.drop();
        }

        void overwrite() {
            cluster.put(SECOND, A, PLAIN_VALUE).result();
        }

        void reconnect() {
            assertThat(increment.hasEnded()).isFalse();
            fromCoordinator.drop();
        }
    }
}
