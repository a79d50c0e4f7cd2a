package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AncestryLink;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests up to which version a replica's evidence must reach if a cell's parent is only a bound. */
class KeyHistoryTest {

    private static final Version BOUND = Version.before(1_000);

    private static @Nullable Version lastPlainWrite(Version held) {
        KeyHistory history = new KeyHistory(
                held,
                new RecentWrites.Arrivals(Set.of(), Set.of(), Set.of(), Set.of()),
                List.of(new AncestryLink(held, BOUND)));
        return history.report(List.of(), held.later(1), null).lastPlainWrite();
    }

    @Test
    void singleWriteHidesOnlyCellsBelowItsBound() {
        assertThat(lastPlainWrite(version(11_000, SECOND))).isEqualTo(BOUND);
    }

    @Test
    void blindVoteHidesAllCellsBelowItsVersion() {
        Version transaction = version(11_000, NodeId.ofTransactions(1));

        assertThat(lastPlainWrite(transaction)).isEqualTo(transaction);
    }
}
