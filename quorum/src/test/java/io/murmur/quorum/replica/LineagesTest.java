package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.bytes;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerReply.AppliedOperation;
import io.murmur.cluster.message.PeerReply.Link;
import io.murmur.model.Key;
import io.murmur.model.Version;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests which proposals a replica discards at its memory limits. */
class LineagesTest {

    private static final byte[] RESULT = new byte[256];

    /** More proposals than fit in the memory limit. */
    private static final int PROPOSALS = 2 * Lineages.MAX_BYTES / RESULT.length;

    private final Lineages lineages = new Lineages();

    @Test
    void keepsOnlyTheNewestProposalsOfManyBusyKeys() {
        List<Version> kept = addProposals(2000);

        assertThat(kept.size()).isBetween(PROPOSALS / 8, PROPOSALS / 2);
        assertThat(kept.getFirst()).isEqualTo(link(PROPOSALS - kept.size()).version());
    }

    @Test
    void limitsTheProposalsOfOneKey() {
        assertThat(addProposals(1).size()).isEqualTo(Lineages.MAX_LENGTH);
    }

    @Test
    void limitsTheNumberOfKeys() {
        assertThat(addProposals(PROPOSALS).size()).isEqualTo(Lineages.MAX_KEYS);
    }

    @Test
    void repeatedProposalCountsOnceAndRemainsAccepted() {
        for (int i = 0; i < PROPOSALS; i++) {
            lineages.add(key(0), link(0), i == 0);
        }
        assertThat(lineages.of(key(0)).values()).singleElement().matches(Lineages.Proposal::isAccepted);
    }

    /** Adds proposals to the keys in turn, and returns the versions that were kept, oldest first. */
    private List<Version> addProposals(int keys) {
        for (int i = 0; i < PROPOSALS; i++) {
            lineages.add(key(i % keys), link(i), true);
        }
        return IntStream.range(0, keys)
                .boxed()
                .flatMap(i -> lineages.of(key(i)).keySet().stream())
                .sorted()
                .toList();
    }

    private static Key key(int number) {
        return new Key("default", bytes("key-" + number));
    }

    private static Link link(int number) {
        Version version = version(WALL_MILLIS + number, SECOND);
        return new Link(version, null, List.of(new AppliedOperation(version, true, RESULT)));
    }
}
