package io.murmur.quorum.paxos;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.bytes;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Accept;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the coordinator's side of atomic operations that take one round trip. */
class FastPathTest {

    private static final Cell.Live LOCAL = live(WALL_MILLIS - 9, "local");
    private static final NodeId NEAR = Layouts.node(4);
    private static final Version NEWER = version(WALL_MILLIS - 5, THIRD);

    private final List<CasOutcome<String>> outcomes = new ArrayList<>();
    private ShardTestBench bench = warmBench(Layouts.ring(3));

    /** Returns a node whose durable promise bound covers the current time. */
    private static ShardTestBench warmBench(Ring ring) {
        ShardTestBench warm = new ShardTestBench(ring).warmUp();
        warm.storage.isInMemory = true;
        warm.storage.held.put(KEY, LOCAL);
        return warm;
    }

    /** Switches to a node that is not a replica, and shares its zone with {@link #NEAR}. */
    private void useNearReplica() {
        List<Member> members = new ArrayList<>(Layouts.members(4));
        members.set(0, new Member(ShardTestBench.SELF, "n1", "host", 7000, "region-0", "zone-4", 1));
        bench = new ShardTestBench(Layouts.owning(1, members, Layouts.nodes(2, 3, 4)));
    }

    private void write() {
        bench.shard.update(
                KEY,
                bench.inFiveSeconds(),
                (current, now) -> new UpdateFunction.Update.Put<>(TypedValue.string(bytes("new")), Cell.NEVER, ""),
                outcomes::add);
        bench.advance(Duration.ZERO);
    }

    private void read() {
        bench.shard.update(
                KEY, bench.inFiveSeconds(), (current, now) -> new UpdateFunction.Update.Keep<>(""), outcomes::add);
        bench.endTask();
    }

    private Accept accept() {
        return bench.lastTo(SECOND, Accept.class);
    }

    private void replyWithDigest(Cell held, SettledState state) {
        bench.receive(
                SECOND,
                new PeerReply.DigestReply(bench.lastTo(SECOND, ReadDigest.class).id(), 1, Digest.of(held), state));
    }

    private void assertPreparing() {
        assertThat(outcomes).isEmpty();
        assertThat(bench.lastTo(SECOND, PeerRequest.class)).isInstanceOf(Prepare.class);
    }

    @Test
    void storesLocallyOnlyAfterAPeerHasAccepted() {
        write();
        assertThat(accept().condition()).isEqualTo(Digest.of(LOCAL));
        assertThat(bench.storage.writes).isZero();

        bench.receive(SECOND, new PeerReply.Accepted(accept().id(), 1));

        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
        assertThat(bench.storage.held).containsEntry(KEY, accept().cell());
        assertThat(bench.sent).as("one message per peer").hasSize(2);
        assertThat(bench.storage.promises)
                .as("only the earlier bound was logged")
                .hasSize(1);
    }

    @Test
    void promisesLocallyBeforeSending() {
        write();

        bench.receive(THIRD, new PeerRequest.Write(7, 1, bench.inFiveSeconds(), KEY, new Cell.Tombstone(NEWER)));

        assertThat(bench.lastTo(THIRD, PeerReply.class))
                .isEqualTo(new PeerReply.BallotRejected(7, 1, accept().cell().version()));
    }

    @Test
    void completesWithoutTheLocalDiskIfBothPeersAccept() {
        bench.storage.isSlow = true;
        write();

        bench.receive(SECOND, new PeerReply.Accepted(accept().id(), 1));
        assertThat(outcomes).isEmpty();
        bench.receive(THIRD, new PeerReply.Accepted(accept().id(), 1));

        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
    }

    @Test
    void proposalThatBothPeersRejectIsNotInDoubt() {
        write();

        bench.receive(SECOND, new PeerReply.BallotRejected(accept().id(), 1, NEWER));
        bench.receive(THIRD, new PeerReply.BallotRejected(accept().id(), 1, NEWER));
        bench.advance(Duration.ofMillis(5));

        assertPreparing();
        assertThat(bench.lastTo(SECOND, Prepare.class).since()).isNull();
        assertThat(bench.storage.writes).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void storesHintForPeerThatFailedTheCondition(boolean isLate) {
        write();
        PeerReply rejection = new PeerReply.BallotRejected(accept().id(), 1, NEWER);

        if (!isLate) {
            bench.receive(THIRD, rejection);
        }
        bench.receive(SECOND, new PeerReply.Accepted(accept().id(), 1));
        if (isLate) {
            bench.receive(THIRD, rejection);
        }

        assertThat(bench.hints.valuesFor(THIRD)).containsExactly("new");
    }

    @Test
    void preparesIfThePromiseDoesNotBecomeDurable() {
        bench.advance(Duration.ofSeconds(1));
        bench.storage.isSlow = true;
        write();
        assertThat(bench.sent).isEmpty();

        bench.advance(Duration.ofMillis(40));
        bench.storage.catchUp();

        assertPreparing();
    }

    @Test
    void waitsForAPromiseBoundThatIsAlreadyBeingRaised() {
        bench.advance(Duration.ofSeconds(1));
        bench.storage.isSlow = true;
        Version now = version(WALL_MILLIS + 1000, THIRD);
        bench.receive(THIRD, new Prepare(2, 1, bench.inFiveSeconds(), Key.of("cache", "other"), now, null));

        write();
        assertThat(bench.sent).isEmpty();

        bench.storage.catchUp();
        assertThat(accept().condition()).isEqualTo(Digest.of(LOCAL));
    }

    @Test
    void preparesIfTwoReplicasAreNoMajority() {
        bench = warmBench(Layouts.ring(3, 3));
        write();
        assertPreparing();
    }

    @Test
    void announcedFollowUpPreparesNoFurtherBallotUnlessTheKeyIsBusy() {
        UpdateFunction<String> announcing = new UpdateFunction<>() {
            @Override
            public Update<String> apply(Cell.@Nullable Live current, long wallMillis) {
                return new Update.Put<>(TypedValue.string(bytes("first")), Cell.NEVER, "");
            }

            @Override
            public boolean expectsFollowUp() {
                return true;
            }
        };
        List<Boolean> preparesNext = new ArrayList<>();

        for (int step = 0; step < 4; step++) {
            if (step % 2 == 0) {
                bench.shard.update(KEY, bench.inFiveSeconds(), announcing, outcomes::add);
                bench.advance(Duration.ZERO);
            } else {
                write();
            }
            preparesNext.add(accept().next() != null);
            bench.receive(SECOND, new PeerReply.Accepted(accept().id(), 1));
        }

        assertThat(outcomes).hasSize(4);
        assertThat(preparesNext).containsExactly(true, false, true, true);
    }

    @Test
    void unchangedValueNeedsOnlyAMatchingDigest() {
        read();
        assertThat(outcomes).isEmpty();

        replyWithDigest(LOCAL, SettledState.SETTLED);

        assertThat(outcomes).containsExactly(new CasOutcome.Done<>("", LOCAL.version(), 2));
        assertThat(bench.storage.writes).isZero();
    }

    @Test
    void operationThatArrivesDuringAConfirmationGetsItsOwn() {
        read();
        read();

        replyWithDigest(LOCAL, SettledState.SETTLED);

        assertThat(outcomes).hasSize(1);
        assertThat(bench.sentTo(SECOND, ReadDigest.class)).hasSize(2);
    }

    @Test
    void preparesIfThePeerHasAnotherCell() {
        read();
        replyWithDigest(new Cell.Tombstone(NEWER), SettledState.SETTLED);
        assertPreparing();
    }

    @ParameterizedTest
    @EnumSource(names = {"UNSETTLED", "FORGOTTEN"})
    void preparesIfTheCellIsNotSettledOnThePeer(SettledState state) {
        read();
        replyWithDigest(LOCAL, state);
        assertPreparing();
    }

    @Test
    void preparesIfTheCellIsNotSettledLocally() {
        bench.receive(THIRD, new Prepare(2, 1, bench.inFiveSeconds(), KEY, version(WALL_MILLIS - 1, THIRD), null));
        bench.receive(THIRD, new PeerRequest.Write(3, 1, bench.inFiveSeconds(), KEY, new Cell.Tombstone(NEWER)));
        read();
        assertPreparing();
    }

    @Test
    void preparesIfTheValueHasJustExpired() {
        bench.storage.held.put(
                KEY, new Cell.Live(LOCAL.version(), WALL_MILLIS - 1, TypedValue.string(bytes("expired"))));
        read();
        assertPreparing();
    }

    @Test
    void keyOnDiskNeedsOnlyTheLocalPromise() {
        bench.storage.isInMemory = false;
        bench.storage.isSlow = true;
        write();
        assertThat(bench.sent).isEmpty();

        bench.storage.catchUp();
        bench.advance(Duration.ZERO);

        assertThat(accept().condition()).isEqualTo(Digest.of(LOCAL));
        assertThat(bench.sent).hasSize(2);
        assertThat(bench.storage.writes).isZero();
    }

    @Test
    void nearReplicaAcceptsAfterAPeerAndWithoutCondition() {
        useNearReplica();
        write();
        bench.respond(NEAR, LOCAL);
        assertThat(accept().condition()).isEqualTo(Digest.of(LOCAL));
        assertThat(bench.sentTo(NEAR, Accept.class)).isEmpty();

        bench.acknowledge(SECOND);
        assertThat(outcomes).isEmpty();
        bench.acknowledge(NEAR);

        assertThat(bench.lastTo(NEAR, Accept.class)).isEqualTo(accept().unconditional());
        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
        assertThat(bench.sent).hasSize(4);
    }

    @ParameterizedTest
    @CsvSource({"1, 9, true", "1, 50, false", "2, 9, false"})
    void preparesNextBallotOnlyAfterOwnRecentChange(int writer, int ageMillis, boolean isPrepared) {
        useNearReplica();
        write();

        bench.respond(NEAR, new Cell.Tombstone(version(WALL_MILLIS - ageMillis, Layouts.node(writer))));

        assertThat(accept().next() != null).isEqualTo(isPrepared);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void confirmsOnlyCellThatIsSettledOnTheNearReplica(boolean isSettled) {
        useNearReplica();
        read();

        bench.receive(
                NEAR, new PeerReply.Promised(bench.lastTo(NEAR, Prepare.class).id(), 1, LOCAL, isSettled, List.of()));

        assertThat(bench.lastTo(SECOND, PeerRequest.class)).isInstanceOf(isSettled ? ReadDigest.class : Prepare.class);
        assertThat(bench.sentTo(NEAR, ReadDigest.class)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void proposesOnlyIfNearReplicaExcludesAnEarlierAttempt(boolean isApplied, boolean isForgotten) {
        useNearReplica();
        IdempotencyKey origin = new IdempotencyKey(NEWER, bench.nanos(), false, 7);
        bench.submit(new ClientRequest.AtomicUpdate(
                1,
                1,
                bench.inFiveSeconds(),
                KEY,
                new AtomicOperation.Replace(LOCAL.value(), 0),
                false,
                origin,
                List.of(),
                Consistency.SERIAL));
        Prepare prepare = bench.lastTo(NEAR, Prepare.class);
        assertThat(prepare.operations()).containsExactly(NEWER);

        bench.receive(
                NEAR,
                new PeerReply.Promised(
                        prepare.id(),
                        1,
                        LOCAL,
                        true,
                        List.of(),
                        isApplied ? List.of(new PeerReply.AppliedOperation(NEWER, true, null)) : List.of(),
                        isForgotten ? List.of(NEWER) : List.of(),
                        PeerReply.History.NONE,
                        0));

        assertThat(bench.lastTo(SECOND, PeerRequest.class))
                .isInstanceOf(isApplied || isForgotten ? Prepare.class : Accept.class);
    }

    @Test
    void preparesIfNearReplicaRefuses() {
        useNearReplica();
        write();
        bench.reject(NEAR, new Failure.Overloaded("there"));
        assertPreparing();
    }

    @Test
    void preparesIfNearReplicaIsDown() {
        useNearReplica();
        bench.dead.add(NEAR);
        write();
        assertPreparing();
    }

    @Test
    void ignoresPromiseOfNearReplicaAfterRingChange() {
        useNearReplica();
        write();
        Prepare outdated = bench.lastTo(NEAR, Prepare.class);

        bench.adopt(Layouts.atEpoch(2, bench.ring));
        bench.respond(NEAR, outdated, LOCAL);

        assertPreparing();
    }

    @Test
    void soleReplicaNeverCompletesSynchronously() {
        bench = warmBench(Layouts.ring(1));
        bench.shard.update(
                KEY, bench.inFiveSeconds(), (current, now) -> new UpdateFunction.Update.Keep<>(""), outcomes::add);
        assertThat(outcomes).isEmpty();

        bench.advance(Duration.ZERO);

        assertThat(outcomes).hasSize(1);
    }
}
