package io.murmur.quorum.paxos;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.Promised;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Accept;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests puts at majority levels, which run through Paxos without reading the old value. */
class BlindWriteTest {
    private static final Version BOUND = Version.before(WALL_MILLIS - 2_000);

    private final ShardTestBench bench =
            new ShardTestBench(Layouts.owning(1, Layouts.members(3), Layouts.nodes(1, 2, 3))).warmUp();

    private Accept accept() {
        return bench.lastTo(SECOND, Accept.class);
    }

    private Version condition() {
        return Objects.requireNonNull(accept().condition()).version();
    }

    private void storeOnDisk(long ageMillis, long tableAgeMillis) {
        bench.storage.held.put(KEY, live(WALL_MILLIS - ageMillis, "old"));
        bench.storage.versionBound = Version.before(WALL_MILLIS - tableAgeMillis);
    }

    @Test
    void namesRecentCellAsBasis() {
        Cell recent = live(WALL_MILLIS - 9, "recent");
        bench.storage.held.put(KEY, recent);

        bench.put("new", Consistency.QUORUM);

        assertThat(condition()).isEqualTo(recent.version());
        assertThat(accept().links().getFirst().parent()).isEqualTo(recent.version());
    }

    @Test
    void doesNotReadOldCellFromDisk() {
        storeOnDisk(60_000, 5_000);

        bench.put("new", Consistency.QUORUM);
        bench.acknowledge(SECOND);

        assertThat(condition()).isEqualTo(BOUND);
        assertThat(bench.result(Written.class).version())
                .isEqualTo(accept().cell().version());
        assertThat(bench.storage.reads).isZero();
    }

    @Test
    void readsCellThatMayBeRecentFromDisk() {
        storeOnDisk(200, 100);
        bench.storage.isSlow = true;
        bench.put("new", Consistency.QUORUM);
        assertThat(bench.sent).isEmpty();

        bench.storage.isInMemory = true;
        bench.storage.catchUp();
        bench.advance(Duration.ZERO);

        assertThat(condition()).isEqualTo(version(WALL_MILLIS - 200, SECOND));
    }

    @ParameterizedTest
    @CsvSource({"60000, 5000, 0, true", "60000, 100, 1, true", "200, 100, 1, false"})
    void peerReadsOnlyIfItsBoundExceedsTheBasis(long ageMillis, long tableAgeMillis, int reads, boolean isAccepted) {
        storeOnDisk(ageMillis, tableAgeMillis);
        Cell cell = live(WALL_MILLIS, "new");

        bench.receive(
                SECOND,
                new Accept(
                        7,
                        1,
                        bench.inFiveSeconds(),
                        KEY,
                        cell,
                        List.of(new AncestryLink(cell.version(), BOUND)),
                        null,
                        Digest.of(new Cell.Tombstone(BOUND)),
                        true));

        assertThat(bench.lastTo(SECOND, PeerReply.class))
                .isInstanceOf(isAccepted ? PeerReply.Accepted.class : PeerReply.BallotRejected.class);
        assertThat(bench.storage.writes).isEqualTo(isAccepted ? 1 : 0);
        assertThat(bench.storage.reads).isEqualTo(reads);
    }

    @Test
    void onlyBlindProposalUsesDurabilityOfCache() {
        Key key = Key.of(ShardTestBench.BRIEF.name(), "key");
        bench.storage.isInMemory = true;
        bench.submit(new ClientRequest.Delete(1, 1, bench.inFiveSeconds(), key, Consistency.QUORUM));
        bench.acknowledge(SECOND);
        assertThat(bench.storage.lastDurability).isEqualTo(Durability.INTERVAL);

        bench.submit(
                new ClientRequest.AtomicUpdate(2, 1, bench.inFiveSeconds(), key, new AtomicOperation.Increment(1, 0)));
        bench.acknowledge(SECOND);

        assertThat(bench.storage.lastDurability).isEqualTo(Durability.FSYNC);
    }

    @Test
    void levelAllIsUnavailableWithoutEffectIfAReplicaIsDown() {
        bench.dead.add(THIRD);

        bench.put("new", Consistency.ALL);
        bench.advancePastGracePeriod();

        assertThat(bench.failure(Failure.Unavailable.class)).isEqualTo(new Failure.Unavailable(2, 3));
        assertThat(bench.sent).isEmpty();
    }

    @Test
    void levelAllDoesNotRepeatWriteThatAMajorityHasAccepted() {
        bench.put("first", Consistency.ALL);
        bench.acknowledge(SECOND);
        bench.reject(THIRD, new Failure.Overloaded("there"));
        Cell later = live(WALL_MILLIS + 1, "later");
        AncestryLink link = new AncestryLink(later.version(), accept().cell().version());
        bench.receive(SECOND, new Accept(7, 1, bench.inFiveSeconds(), KEY, later, List.of(link), null, null));

        bench.advance(Duration.ofMillis(5));
        bench.respond(SECOND, later);
        bench.respond(THIRD, null);
        bench.acknowledge(SECOND);
        assertThat(bench.replies).isEmpty();
        bench.acknowledge(THIRD);

        assertThat(bench.proposedValue()).isEqualTo("later");
        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(3);
    }

    @Test
    void failsWithoutEffectIfNewerVersionIsTooFarAhead() {
        bench.put("new", Consistency.QUORUM);

        bench.preempt(SECOND, version(WALL_MILLIS + 501, SECOND));
        bench.preempt(THIRD, version(WALL_MILLIS + 501, SECOND));

        assertThat(bench.failure(Failure.ClockDrift.class)).isEqualTo(new Failure.ClockDrift(1, Effect.NONE));
        assertThat(bench.storage.writes).isZero();
    }

    @Test
    void writeThatIsOverwrittenInItsProposalReportsALowerVersion() {
        List.of("first", "overwritten", "last").forEach(value -> bench.put(value, Consistency.QUORUM));

        bench.acknowledge(SECOND);
        bench.advance(Duration.ZERO);
        bench.acknowledge(SECOND);

        assertThat(bench.proposedValue()).isEqualTo("last");
        assertThat(bench.replies)
                .map(reply -> ((Written) ((ClientReply.One) reply).result()).version())
                .hasSize(3)
                .isSorted()
                .doesNotHaveDuplicates()
                .endsWith(accept().cell().version());
    }

    @ParameterizedTest
    @EnumSource(names = {"ALL", "EACH_QUORUM"})
    void nodeOutsideTheRegionOfAllReplicasUsesPaxosToo(Consistency.Named level) {
        ShardTestBench outside = new ShardTestBench(Layouts.withoutOwnersInFirstRegion());

        outside.put("new", level);

        assertThat(outside.lastTo(SECOND, PeerRequest.class)).isInstanceOf(Prepare.class);
    }

    @Test
    void replicaKeepsLinkOfProposalFromPreviousRing() {
        Cell cell = live(WALL_MILLIS, "new");
        AncestryLink link = new AncestryLink(cell.version(), BOUND);
        bench.moveRing(bench.ring);

        bench.receive(SECOND, new Accept(7, 1, bench.inFiveSeconds(), KEY, cell, List.of(link), null, null));
        bench.receive(
                THIRD,
                new Prepare(8, 2, bench.inFiveSeconds(), KEY, cell.version().later(1), null));

        assertThat(bench.lastTo(THIRD, Promised.class).links()).containsExactly(link);
        assertThat(bench.storage.held).isEmpty();
    }

    @Test
    void newOwnerLearnsLinkOfInDoubtProposal() {
        bench.put("new", Consistency.QUORUM);
        Accept first = accept();

        bench.adoptAndWait(Layouts.owning(3, Layouts.members(3), Layouts.nodes(2)));
        bench.respond(SECOND, first.cell());

        assertThat(accept().links()).hasSize(2).endsWith(first.links().getFirst());
    }

    @Test
    void nextOwnersLearnLinkOfSettledCell() {
        bench.put("first", Consistency.QUORUM);
        bench.acknowledge(SECOND);
        Accept first = accept();

        bench.adopt(Layouts.moving(2, Layouts.members(4), Layouts.nodes(1, 2, 3), Layouts.nodes(1, 2, 4)));
        bench.put("second", Consistency.QUORUM);
        bench.respond(SECOND, first.cell());

        assertThat(accept().links()).hasSize(2).endsWith(first.links().getFirst());
    }
}
