package io.murmur.quorum.paxos;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.AppliedOperation;
import io.murmur.peer.PeerReply.History;
import io.murmur.peer.PeerReply.Promised;
import io.murmur.peer.PeerRequest.Accept;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.replica.OperationIds;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a put with an id finds out whether another attempt has taken effect. */
class EarlierAttemptsTest {
    private static final long CLIENT = 77;
    private static final long ID_MILLIS = WALL_MILLIS - 20;
    private static final Version PARENT = version(WALL_MILLIS - 10, THIRD);
    private static final Cell CURRENT = live(WALL_MILLIS - 8, "current");

    private final ShardTestBench bench = new ShardTestBench().warmUp();

    private IdempotencyKey origin(long wallMillis, long clientId) {
        return new IdempotencyKey(version(wallMillis, SECOND), bench.nanos(), false, clientId);
    }

    private List<AppliedOperation> recordOf(long wallMillis, long clientId) {
        return List.of(new AppliedOperation(
                OperationIds.ofWrite(origin(wallMillis, clientId)).version(), true, null));
    }

    private void acceptCurrent(@Nullable Version parent, List<AppliedOperation> operations) {
        bench.receive(
                SECOND,
                new Accept(
                        7,
                        1,
                        bench.inFiveSeconds(),
                        KEY,
                        CURRENT,
                        List.of(new AncestryLink(CURRENT.version(), parent, operations)),
                        null,
                        null));
    }

    /** Promises as a replica whose own search was inconclusive. */
    private void promise(NodeId replica, AncestryLink... links) {
        Prepare prepare = bench.lastTo(replica, Prepare.class);
        List<Version> forgotten = prepare.operations();
        bench.receive(
                replica,
                new Promised(prepare.id(), 1, CURRENT, true, List.of(links), List.of(), forgotten, History.NONE, 0));
    }

    /** Completes the search, and then the prepare phase that collects the records. */
    private void searchWithRecordsOfThird(AncestryLink... links) {
        promise(SECOND);
        promise(SECOND);
        assertThat(bench.replies).isEmpty();
        promise(THIRD, links);
    }

    @Test
    void missingLinkAsksForAnIdThatNeedsNoSearch() {
        acceptCurrent(PARENT, List.of());
        bench.putWithId("new", origin(ID_MILLIS, CLIENT));

        searchWithRecordsOfThird();

        Failure.Superseded superseded = bench.failure(Failure.Superseded.class);
        assertThat(superseded.effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
        bench.putWithId("new", origin(superseded.version().wallMillis(), CLIENT));
        assertThat(bench.proposedValue()).isEqualTo("new");
    }

    @Test
    void missingLinkAfterOwnProposalHasUnknownEffect() {
        bench.putWithId("new", origin(ID_MILLIS, CLIENT));
        bench.storage.held.put(KEY, live(WALL_MILLIS + 5, "possibly derived"));
        bench.advance(Duration.ofMillis(300));

        searchWithRecordsOfThird();

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.sentTo(SECOND, Accept.class)).hasSize(1);
    }

    @Test
    void equalContentSucceedsDespiteMissingLinkAndRecordsTheId() {
        acceptCurrent(PARENT, List.of());
        bench.putWithId("current", origin(ID_MILLIS, CLIENT).asRetry());

        promise(SECOND);
        bench.acknowledge(SECOND);

        assertThat(bench.result()).isInstanceOf(Written.class);
        assertThat(bench.lastTo(SECOND, Accept.class).links().getFirst().operations())
                .isEqualTo(recordOf(ID_MILLIS, CLIENT));
    }

    @ParameterizedTest
    @CsvSource({"0, true, current", "1, true, current", "-1, true, new", "0, false, new", "1, false, new"})
    void firstAttemptIsCompletedOnlyBySameOrLaterWriteOfItsClient(
            int laterMillis, boolean isSameClient, String expected) {
        acceptCurrent(null, recordOf(ID_MILLIS + laterMillis, isSameClient ? CLIENT : CLIENT + 1));

        bench.putWithId("new", origin(ID_MILLIS, CLIENT));
        bench.promiseIfAsked(SECOND);
        bench.acknowledge(SECOND);

        assertThat(bench.proposedValue()).isEqualTo(expected);
        assertThat(bench.result()).isInstanceOf(Written.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void combinesRecordsOfSeveralReplicas(boolean wasApplied) {
        acceptCurrent(PARENT, List.of());
        bench.putWithId("new", origin(ID_MILLIS, CLIENT).asRetry());

        searchWithRecordsOfThird(new AncestryLink(PARENT, null, wasApplied ? recordOf(ID_MILLIS, CLIENT) : List.of()));

        assertThat(bench.proposedValue()).isEqualTo(wasApplied ? "current" : "new");
    }

    @Test
    void ignoresAttemptThatIsNotAnAncestor() {
        acceptCurrent(PARENT, List.of());
        bench.putWithId("new", origin(ID_MILLIS, CLIENT).asRetry());

        searchWithRecordsOfThird(
                new AncestryLink(PARENT, null), new AncestryLink(PARENT.later(1), PARENT, recordOf(ID_MILLIS, CLIENT)));

        assertThat(bench.proposedValue()).isEqualTo("new");
    }
}
