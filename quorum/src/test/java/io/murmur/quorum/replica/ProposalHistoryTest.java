package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.bytes;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.AppliedOperation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which proposals a replica discards at its memory limits. */
class ProposalHistoryTest {

    private static final byte[] RESULT = new byte[1024];

    /** More proposals than fit in the memory limit. */
    private static final int MAX_BYTES = 24 << 20;

    private static final int PROPOSALS = 2 * MAX_BYTES / RESULT.length;

    private final ProposalHistory proposalHistory = new ProposalHistory(MAX_BYTES);

    @Test
    void keepsOnlyTheNewestProposalsOfManyBusyKeys() {
        List<Version> kept = addProposals(2000);

        assertThat(kept.size()).isBetween(PROPOSALS / 8, PROPOSALS / 2);
        assertThat(kept.getFirst()).isEqualTo(link(PROPOSALS - kept.size()).version());
    }

    @Test
    void retainsFewerProposalsWithoutOperationIds() {
        for (int i = 0; i < PROPOSALS; i++) {
            proposalHistory.add(key(0), new AncestryLink(link(i).version(), null), true);
        }
        assertThat(proposalHistory.since(key(0), 0, PROPOSALS).size()).isEqualTo(ProposalHistory.CAPACITY_WITHOUT_IDS);
    }

    @Test
    void retainsRecentProposalsAfterAConflict() {
        assertThat(retainedAfterConflict(0)).isEqualTo(ProposalHistory.CAPACITY_WITHOUT_IDS + 1);
    }

    @Test
    void discardsOldProposalsAfterAConflict() {
        assertThat(retainedAfterConflict(ProposalHistory.MAX_DOUBT_MILLIS))
                .isEqualTo(ProposalHistory.CAPACITY_WITHOUT_IDS);
    }

    /** Fills the history after a conflict, adds a later proposal, and returns how many proposals remain. */
    private int retainedAfterConflict(long laterMillis) {
        proposalHistory.recordConflict();
        for (int i = 0; i < ProposalHistory.CAPACITY_WITHOUT_IDS; i++) {
            proposalHistory.add(key(i), new AncestryLink(link(0).version(), null), true);
        }
        proposalHistory.add(key(-1), new AncestryLink(link(0).version().later(laterMillis), null), true);
        return (int) IntStream.range(-1, ProposalHistory.CAPACITY_WITHOUT_IDS)
                .filter(i -> !proposalHistory.since(key(i), 0, 1).isEmpty())
                .count();
    }

    @Test
    void findsProposalsThatArrivedInAnyOrder() {
        List<Integer> numbers = new ArrayList<>(IntStream.range(0, 1000).boxed().toList());
        Collections.shuffle(numbers, new Random(1));
        numbers.forEach(i -> proposalHistory.add(key(i % 100), link(i), i % 3 == 0));

        for (int i : numbers) {
            assertThat(proposalHistory.since(key(i % 100), 0, 1000).get(link(i).version()))
                    .isEqualTo(link(i));
            assertThat(proposalHistory.isAccepted(key(i % 100), link(i).version()))
                    .isEqualTo(i % 3 == 0);
            assertThat(proposalHistory.since(key((i + 1) % 100), 0, 1000).get(link(i).version()))
                    .isNull();
        }
        for (int i = 0; i < 100; i++) {
            assertThat(proposalHistory.since(key(i), 0, 2).values()).containsExactly(link(900 + i), link(800 + i));
            assertThat(proposalHistory.since(key(i), link(700 + i).version().timestamp(), 10))
                    .hasSize(3);
        }
    }

    @Test
    void repeatedProposalCountsOnceAndRemainsAccepted() {
        for (int i = 0; i < PROPOSALS; i++) {
            proposalHistory.add(key(0), link(0), i == 0);
        }
        assertThat(proposalHistory.since(key(0), 0, 2)).hasSize(1);
        assertThat(proposalHistory.isAccepted(key(0), link(0).version())).isTrue();
    }

    /** Adds proposals to the keys in turn, and returns the versions that were kept, oldest first. */
    private List<Version> addProposals(int keys) {
        for (int i = 0; i < PROPOSALS; i++) {
            proposalHistory.add(key(i % keys), link(i), true);
        }
        return IntStream.range(0, keys)
                .boxed()
                .flatMap(i -> proposalHistory.since(key(i), 0, PROPOSALS).keySet().stream())
                .sorted()
                .toList();
    }

    private static Key key(int number) {
        return new Key("default", bytes("key-" + number));
    }

    private static AncestryLink link(int number) {
        Version version = version(WALL_MILLIS + number, SECOND);
        return new AncestryLink(
                version,
                number % 2 == 0 ? null : version(number, SECOND),
                List.of(new AppliedOperation(version, true, RESULT)));
    }
}
