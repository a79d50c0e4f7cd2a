package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.Ballot;
import io.murmur.peer.RingMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RingConsensusTest {

    private static final NodeId A = Nodes.id(0);
    private static final NodeId B = Nodes.id(1);
    private static final NodeId C = Nodes.id(2);
    private static final NodeId D = Nodes.id(3);

    /** A ring of nodes a, b and c, all of which are voters. */
    static final Ring FIRST = RingPlanner.first(Nodes.PARTITIONS, 3, Nodes.members(3));

    private static final RingChange HEAVIER = new RingChange.Move(A, "zone-0", 5);
    private static final RingChange JOIN = new RingChange.Join(Nodes.member(3));

    private final ConsensusFixture fixture = new ConsensusFixture(A);
    private final List<RingChangeResult> results = new ArrayList<>();

    // ---- voting

    @Test
    void persistsVoteBeforeReplying() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        fixture.store.isPaused = true;

        fixture.receive(B, new RingMessage.Prepare(2, 2, ballot(1, B)));
        List<RingMessage.Promise> early = fixture.take(RingMessage.Promise.class);
        fixture.store.isPaused = false;
        fixture.runPending();

        assertThat(early).isEmpty();
        assertThat(fixture.take(RingMessage.Promise.class))
                .containsExactly(new RingMessage.Promise(2, 2, ballot(1, B), null, null));
    }

    @Test
    void voteSurvivesRestart() {
        Ring next = step(FIRST, HEAVIER);
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        fixture.receive(B, new RingMessage.Accept(2, ballot(5, B), next));
        assertThat(fixture.take(RingMessage.Accepted.class)).hasSize(1);

        fixture.restart();
        fixture.receive(C, new RingMessage.Prepare(3, 2, ballot(4, C)));
        fixture.receive(C, new RingMessage.Accept(4, ballot(4, C), step(FIRST, JOIN)));
        fixture.receive(C, new RingMessage.Prepare(5, 2, ballot(6, C)));

        assertThat(fixture.take(RingMessage.Preempted.class))
                .containsExactly(
                        new RingMessage.Preempted(3, 2, ballot(5, B)), new RingMessage.Preempted(4, 2, ballot(5, B)));
        assertThat(fixture.take(RingMessage.Promise.class))
                .containsExactly(new RingMessage.Promise(5, 2, ballot(6, C), ballot(5, B), next));
    }

    @Test
    void rejectsDuplicatePrepareButNotDuplicateAccept() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        fixture.receive(B, new RingMessage.Prepare(2, 2, ballot(1, B)));
        fixture.receive(B, new RingMessage.Prepare(2, 2, ballot(1, B)));
        fixture.receive(B, new RingMessage.Accept(3, ballot(1, B), step(FIRST, JOIN)));
        fixture.receive(B, new RingMessage.Accept(3, ballot(1, B), step(FIRST, JOIN)));

        assertThat(fixture.take(RingMessage.Promise.class)).hasSize(1);
        assertThat(fixture.take(RingMessage.Preempted.class)).hasSize(1);
        assertThat(fixture.take(RingMessage.Accepted.class)).hasSize(2);
    }

    @Test
    void repliesWithRingForDecidedEpoch() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));

        fixture.receive(C, new RingMessage.Prepare(7, 1, ballot(9, C)));
        fixture.receive(C, new RingMessage.Accept(8, ballot(9, C), RingPlanner.first(4, 1, Nodes.members(2))));

        assertThat(fixture.sent)
                .containsExactly(
                        new ConsensusFixture.Sent(C, new RingMessage.Decided(7, FIRST)),
                        new ConsensusFixture.Sent(C, new RingMessage.Decided(8, FIRST)));
    }

    @Test
    void laggingVoterRepliesBehindAndFetchesRing() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));

        fixture.receive(C, new RingMessage.Prepare(7, 4, ballot(9, C)));

        assertThat(fixture.take(RingMessage.Behind.class)).containsExactly(new RingMessage.Behind(7, 1));
        assertThat(fixture.take(RingMessage.FetchRing.class))
                .extracting("epoch")
                .containsExactly(1L);
        assertThat(fixture.take(RingMessage.Promise.class)).isEmpty();
    }

    @Test
    void defersVoteUntilPreviousRingIsDurable() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        fixture.store.isPaused = true;
        fixture.receive(B, new RingMessage.Decided(2, step(FIRST, HEAVIER)));
        fixture.receive(B, new RingMessage.Prepare(3, 3, ballot(1, B)));
        assertThat(fixture.sent).isEmpty();

        fixture.store.isPaused = false;
        fixture.runPending();

        assertThat(fixture.take(RingMessage.Promise.class)).extracting("epoch").containsExactly(3L);
    }

    @Test
    void nonVoterIgnoresBallots() {
        ConsensusFixture nonVoter = new ConsensusFixture(D);
        nonVoter.receive(B, new RingMessage.Decided(1, FIRST));

        nonVoter.receive(B, new RingMessage.Prepare(2, 2, ballot(1, B)));
        nonVoter.receive(B, new RingMessage.Accept(3, ballot(1, B), step(FIRST, JOIN)));

        assertThat(nonVoter.sent).isEmpty();
    }

    // ---- adopting

    @Test
    void adoptsRingOnlyOnceDurable() {
        List<Ring> notified = new ArrayList<>();
        fixture.consensus.onAdopted(ring -> notified.add(Objects.requireNonNull(fixture.consensus.ring())));
        fixture.store.isPaused = true;

        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        Ring early = fixture.consensus.ring();
        fixture.store.isPaused = false;
        fixture.runPending();

        assertThat(early).isNull();
        assertThat(fixture.consensus.ring()).isEqualTo(FIRST);
        assertThat(notified).containsExactly(FIRST);
        fixture.restart();
        assertThat(fixture.consensus.ring()).isEqualTo(FIRST);
    }

    @Test
    void skipsEpochsButNeverReverts() {
        Ring second = step(FIRST, HEAVIER);
        Ring third = step(second, new RingChange.Relocate(B, "elsewhere", 1));
        Ring fourth = step(third, new RingChange.Relocate(C, "elsewhere", 1));
        List<Long> notified = new ArrayList<>();
        fixture.consensus.onAdopted(ring -> notified.add(ring.epoch()));
        fixture.store.isPaused = true;
        for (Ring ring : List.of(second, FIRST, third, fourth, third)) {
            fixture.receive(B, new RingMessage.Decided(1, ring));
        }
        fixture.store.isPaused = false;
        fixture.runPending();
        fixture.receive(B, new RingMessage.Decided(1, third));

        assertThat(notified).containsExactly(2L, 4L);
        assertThat(fixture.consensus.ring()).isEqualTo(fourth);
    }

    @Test
    void detectsStaleRingFile() {
        Ring second = step(FIRST, HEAVIER);
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        byte[] copy = Objects.requireNonNull(fixture.store.saved.get(RingFiles.DECIDED));
        fixture.receive(B, new RingMessage.Decided(2, second));
        fixture.receive(B, new RingMessage.Prepare(3, 3, ballot(1, B)));
        fixture.store.saved.put(RingFiles.DECIDED, copy);

        assertThatThrownBy(fixture::restart).hasMessageContaining("is an old copy");
    }

    @Test
    void rejectsRingFromAnotherCluster() {
        Ring others = step(FIRST, HEAVIER).withCluster(new ClusterId(1, 2));
        fixture.receive(B, new RingMessage.Decided(1, FIRST));

        fixture.receive(B, new RingMessage.Decided(2, others));

        assertThat(fixture.consensus.ring()).isEqualTo(FIRST);
    }

    @ParameterizedTest
    @ValueSource(bytes = {1, 4, 6})
    void rejectsRingFileOfAnotherFormatVersion(byte format) {
        byte[] file = RingFiles.ring(FIRST);
        file[0] = format;
        fixture.store.saved.put(RingFiles.DECIDED, file);

        assertThatThrownBy(fixture::restart)
                .hasMessageContainingAll("ring/decided", "has format " + format, "use the build that wrote it");
    }

    @Test
    void refusesRingOfNewerVersion() {
        fixture.store.saved.put(RingFiles.DECIDED, RingFiles.ring(FIRST.withVersion(99)));

        assertThatThrownBy(fixture::restart)
                .hasMessageContaining("version 99, which is newer")
                .hasMessageNotContaining("damaged");
    }

    @Test
    void refusesPledgeAndVoteForNewerVersionOnlyUntilTheirEpochEnds() throws IOException {
        Vote vote = Vote.none(2).accept(Ballot.ZERO, ClusterVersion.nextRing(FIRST, 99));
        fixture.store.saved.put(RingFiles.DECIDED, RingFiles.ring(FIRST));
        fixture.store.saved.put(RingFiles.VOTE, RingFiles.vote(vote));
        assertThatThrownBy(() -> RingConsensus.storedRing(fixture.store, ClusterVersion.SUPPORTED))
                .hasMessageContaining("newer");
        fixture.store.saved.put(RingFiles.PLEDGE, RingFiles.pledge(new VersionPledge(1, 99)));
        assertThatThrownBy(() -> RingConsensus.storedRing(fixture.store, ClusterVersion.SUPPORTED))
                .hasMessageContainingAll("being finalized", "newer");

        Ring unchanged = ClusterVersion.nextRing(FIRST, FIRST.version());
        fixture.store.saved.put(RingFiles.DECIDED, RingFiles.ring(unchanged));

        assertThat(RingConsensus.storedRing(fixture.store, ClusterVersion.SUPPORTED))
                .isEqualTo(unchanged);
    }

    @Test
    void namesDamagedFileAndItsRemedy() {
        fixture.store.saved.put(RingFiles.DECIDED, new byte[] {5, ClusterVersion.CURRENT});
        assertThatThrownBy(fixture::restart).hasMessageContainingAll("ring/decided", "damaged", "copy it from a node");

        fixture.store.saved.remove(RingFiles.DECIDED);
        fixture.store.saved.put(RingFiles.VOTE, new byte[] {5});
        assertThatThrownBy(fixture::restart).hasMessageContainingAll("ring/vote", "do not delete");
    }

    // ---- fetching rings

    @Test
    void deduplicatesRingFetchesAndLimitsRetries() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        for (int message = 0; message < 100; message++) {
            fixture.consensus.fetchNewerRingFrom(B);
            fixture.consensus.epochSeen(B, 7);
            fixture.consensus.epochSeen(C, 1);
            fixture.consensus.epochSeen(A, 7);
        }
        assertThat(fixture.receivers(RingMessage.FetchRing.class)).containsExactly(B);

        fixture.advance(10_000);
        assertThat(fixture.receivers(RingMessage.FetchRing.class)).containsExactly(B, B, B);

        fixture.consensus.fetchNewerRingFrom(B);
        assertThat(fixture.receivers(RingMessage.FetchRing.class)).hasSize(4);
        fixture.receive(B, new RingMessage.Decided(1, step(FIRST, HEAVIER)));
        fixture.advance(10_000);
        assertThat(fixture.receivers(RingMessage.FetchRing.class)).hasSize(4);
    }

    @Test
    void limitsConcurrentRingFetches() {
        for (int node = 1; node < 20; node++) {
            fixture.consensus.epochSeen(Nodes.id(node), 5);
        }

        assertThat(fixture.receivers(RingMessage.FetchRing.class)).hasSize(3);
    }

    @Test
    void repliesToFetchOnlyWithNewerRing() {
        fixture.receive(C, new RingMessage.FetchRing(1, 0));
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        fixture.receive(C, new RingMessage.FetchRing(2, 1));
        fixture.receive(C, new RingMessage.FetchRing(3, 0));

        assertThat(fixture.sent).containsExactly(new ConsensusFixture.Sent(C, new RingMessage.Decided(3, FIRST)));
    }

    // ---- proposing

    @Test
    void broadcastsChangeDecidedByMajority() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        Ring joint = step(FIRST, JOIN);
        propose(JOIN);

        List<NodeId> recipients = fixture.receivers(RingMessage.Prepare.class);
        Ballot ballot = fixture.take(RingMessage.Prepare.class).getFirst().ballot();
        assertThat(fixture.receivers(RingMessage.Accept.class)).isEmpty();
        fixture.receive(B, new RingMessage.Promise(1, 2, ballot, null, null));
        RingMessage.Accept accept = fixture.take(RingMessage.Accept.class).getFirst();
        assertThat(fixture.consensus.ring()).isEqualTo(FIRST);
        fixture.receive(C, new RingMessage.Accepted(1, 2, ballot));

        assertThat(recipients).containsExactly(B, C);
        assertThat(accept).extracting("ballot", "ring").containsExactly(ballot, joint);
        assertThat(fixture.consensus.ring()).isEqualTo(joint);
        assertThat(results).containsExactly(new RingChangeResult.Started(2));
        assertThat(fixture.receivers(RingMessage.Decided.class)).containsExactly(B, C, D);
    }

    @Test
    void ignoresDuplicateStaleAndNonVoterReplies() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(JOIN);
        fixture.store.isPaused = true; // Delays the local acceptance.
        Ballot ballot = fixture.take(RingMessage.Prepare.class).getFirst().ballot();

        fixture.receive(D, new RingMessage.Promise(1, 2, ballot, null, null));
        fixture.receive(C, new RingMessage.Promise(1, 2, ballot(ballot.round() - 1, A), null, null));
        fixture.receive(C, new RingMessage.Promise(1, 3, ballot, null, null));
        fixture.receive(C, new RingMessage.Accepted(1, 2, ballot));

        // The local promise is already durable, so one more starts phase 2. Duplicate acceptances then count once.
        assertThat(fixture.receivers(RingMessage.Accept.class)).isEmpty();
        fixture.receive(C, new RingMessage.Promise(1, 2, ballot, null, null));
        assertThat(fixture.receivers(RingMessage.Accept.class)).containsExactly(B, C);
        fixture.receive(C, new RingMessage.Accepted(1, 2, ballot));
        fixture.receive(C, new RingMessage.Accepted(1, 2, ballot));
        fixture.receive(D, new RingMessage.Accepted(1, 2, ballot));
        fixture.advance(20);
        assertThat(fixture.store.waiting).as("pending write of the local vote").hasSize(1);
        fixture.receive(B, new RingMessage.Accepted(1, 2, ballot));
        assertThat(fixture.store.waiting)
                .as("pending writes of the vote and the ring")
                .hasSize(2);
    }

    @Test
    void completesAcceptedRingBeforeNewChange() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        Ring found = step(FIRST, new RingChange.Relocate(C, "elsewhere", 1));
        Ring older = step(FIRST, new RingChange.Relocate(B, "elsewhere", 2));
        fixture.receive(B, new RingMessage.Accept(1, ballot(1, new NodeId(0, 1)), older));
        propose(HEAVIER);
        Ballot ballot = fixture.take(RingMessage.Prepare.class).getFirst().ballot();

        fixture.receive(C, new RingMessage.Promise(1, 2, ballot, ballot(1, new NodeId(0, 2)), found));
        assertThat(fixture.take(RingMessage.Accept.class)).extracting("ring").containsExactly(found, found);
        fixture.receive(C, new RingMessage.Accepted(1, 2, ballot));
        assertThat(results).isEmpty();
        fixture.advance(20);
        agree(C);

        assertThat(results).containsExactly(new RingChangeResult.Started(3));
        assertThat(fixture.consensus.ring()).isEqualTo(step(found, HEAVIER));
    }

    /** Makes {@code voter} promise and accept the current ballot. */
    private void agree(NodeId voter) {
        RingMessage.Prepare prepare = fixture.take(RingMessage.Prepare.class).getLast();
        fixture.receive(voter, new RingMessage.Promise(1, prepare.epoch(), prepare.ballot(), null, null));
        fixture.receive(voter, new RingMessage.Accepted(1, prepare.epoch(), prepare.ballot()));
    }

    @Test
    void rejectsChangeWithoutMajority() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(JOIN);

        fixture.advance(2 * ConsensusFixture.SETTINGS.changeMillis());

        assertThat(fixture.consensus.ring()).isEqualTo(FIRST);
        assertThat(fixture.receivers(RingMessage.Accept.class)).isEmpty();
        assertThat(fixture.receivers(RingMessage.Prepare.class).size()).isGreaterThan(4);
        assertThat(results)
                .singleElement()
                .isInstanceOfSatisfying(
                        RingChangeResult.Refused.class,
                        refused -> assertThat(refused.reason())
                                .isEqualTo("no majority of the voters 'a', 'b', 'c' responded (no response from 'b',"
                                        + " 'c'); the ring is unchanged and data is still served. If those"
                                        + " voters are lost permanently, use 'ring recover'"));
        int before = fixture.sent.size();
        fixture.advance(60_000);
        assertThat(fixture.sent).as("no retries after the timeout").hasSize(before);
    }

    @Test
    void timeoutInAcceptPhaseReportsUnknown() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(JOIN);
        RingMessage.Prepare prepare = fixture.take(RingMessage.Prepare.class).getLast();
        fixture.receive(B, new RingMessage.Promise(1, 2, prepare.ballot(), null, null));

        fixture.advance(2 * ConsensusFixture.SETTINGS.changeMillis());

        assertThat(results).singleElement().isInstanceOf(RingChangeResult.Unknown.class);
    }

    @Test
    void reportsUnknownWhenProposedEpochWasSkipped() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(JOIN);
        RingMessage.Prepare prepare = fixture.take(RingMessage.Prepare.class).getLast();
        fixture.receive(B, new RingMessage.Promise(1, 2, prepare.ballot(), null, null));
        Ring joint = step(FIRST, JOIN);

        fixture.receive(C, new RingMessage.Decided(1, step(joint, new RingChange.Abort(D))));

        assertThat(results).singleElement().isInstanceOf(RingChangeResult.Unknown.class);
    }

    @Test
    void reevaluatesChangeAfterCompetingChangeWins() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(HEAVIER);
        RingMessage.Prepare prepare = fixture.take(RingMessage.Prepare.class).getLast();
        fixture.receive(B, new RingMessage.Promise(1, 2, prepare.ballot(), null, null));

        fixture.receive(C, new RingMessage.Decided(1, step(FIRST, JOIN)));
        fixture.advance(20);

        assertThat(results)
                .singleElement()
                .isInstanceOfSatisfying(
                        RingChangeResult.Refused.class,
                        refused -> assertThat(refused.isRetryable()).isTrue());
    }

    @Test
    void repeatedChangeIsIdempotent() {
        Ring joint = step(FIRST, JOIN);
        fixture.receive(B, new RingMessage.Decided(1, joint));
        fixture.advance(20);

        propose(JOIN);
        propose(new RingChange.Relocate(
                D, Nodes.member(3).host(), Nodes.member(3).port()));

        assertThat(results).containsExactly(new RingChangeResult.Started(2), new RingChangeResult.Started(2));
        assertThat(fixture.sent).isEmpty();
    }

    @Test
    void usesHigherBallotsAfterRestart() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(JOIN);
        Ballot before = fixture.take(RingMessage.Prepare.class).getFirst().ballot();

        fixture.restart();
        propose(JOIN);

        assertThat(fixture.take(RingMessage.Prepare.class).getFirst().ballot()).isGreaterThan(before);
    }

    @Test
    void persistsBallotBeforeUse() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        fixture.advance(20);
        fixture.store.isPaused = true;

        propose(JOIN);

        assertThat(fixture.sent).isEmpty();
    }

    @Test
    void preemptedProposerRetriesWithHigherBallot() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(JOIN);
        fixture.take(RingMessage.Prepare.class);

        fixture.receive(B, new RingMessage.Preempted(1, 2, ballot(40, B)));
        fixture.receive(C, new RingMessage.Preempted(1, 2, ballot(50, C)));
        assertThat(fixture.take(RingMessage.Prepare.class)).isEmpty();
        fixture.advance(20);

        assertThat(fixture.take(RingMessage.Prepare.class).getFirst().ballot().round())
                .isEqualTo(51);
    }

    @Test
    void waitsLongerAfterALateVote() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(JOIN);
        Ballot first = fixture.take(RingMessage.Prepare.class).getFirst().ballot();

        // Each promise arrives about 500 ms after its ballot began, and the initial timeout is 300 ms.
        fixture.advance(500);
        fixture.receive(B, new RingMessage.Promise(1, 2, first, null, null));
        Ballot second = fixture.take(RingMessage.Prepare.class).getFirst().ballot();
        fixture.advance(350);
        fixture.receive(B, new RingMessage.Promise(1, 2, second, null, null));
        assertThat(fixture.take(RingMessage.Accept.class)).isEmpty();

        Ballot third = fixture.take(RingMessage.Prepare.class).getFirst().ballot();
        fixture.advance(320);
        fixture.receive(B, new RingMessage.Promise(1, 2, third, null, null));
        assertThat(fixture.take(RingMessage.Accept.class)).extracting("ballot").containsOnly(third);
    }

    @Test
    void sendsRingToLaggingVoterOnce() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        propose(JOIN);
        RingMessage.Prepare prepare = fixture.take(RingMessage.Prepare.class).getFirst();

        for (int i = 0; i < 5; i++) {
            fixture.receive(B, new RingMessage.Behind(1, 0));
            fixture.receive(D, new RingMessage.Behind(1, 0));
        }

        assertThat(fixture.receivers(RingMessage.Decided.class)).containsExactly(B);
        assertThat(fixture.take(RingMessage.Prepare.class)).extracting("ballot").containsExactly(prepare.ballot());
    }

    @Test
    void repliesToRemoteChangeRequest() {
        fixture.receive(D, new RingMessage.Change(7, JOIN));
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        fixture.advance(20);
        fixture.receive(D, new RingMessage.Change(8, new RingChange.Join(Nodes.member(1))));
        fixture.receive(D, new RingMessage.Change(9, new RingChange.Move(D, "zone-1", 1)));

        assertThat(fixture.take(RingMessage.ChangeReply.class))
                .satisfiesExactly(
                        noRing -> assertThat(noRing.rejection()).contains("has no ring yet"),
                        done -> assertThat(done).isEqualTo(new RingMessage.ChangeReply(8, 1, null)),
                        refused -> assertThat(refused.rejection()).contains("is not a member of the ring at epoch 1"));
    }

    @Test
    void voterCompletesAbandonedProposal() {
        Ring next = step(FIRST, JOIN);
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        fixture.receive(B, new RingMessage.Accept(2, ballot(1, B), next));
        fixture.restart();
        assertThat(fixture.receivers(RingMessage.Prepare.class)).isEmpty();

        fixture.advance(2 * ConsensusFixture.SETTINGS.finishMillis());
        agree(C);

        assertThat(fixture.consensus.ring()).isEqualTo(next);
    }

    @Test
    void retriesCatchUpReportOnlyForSameChange() throws RingSteps.Refused {
        ConsensusFixture joining = new ConsensusFixture(D);
        Ring joint = step(FIRST, JOIN);
        joining.receive(B, new RingMessage.Decided(1, joint));
        joining.consensus.reportCaughtUp(joint);
        joining.advance(60_000);
        int tries = joining.take(RingMessage.Prepare.class).size();

        // The change is aborted and started again, so the earlier catch-up does not count.
        Ring again = step(step(joint, new RingChange.Abort(D)), JOIN);
        joining.receive(B, new RingMessage.Decided(1, again));
        joining.advance(60_000);

        assertThat(tries).isGreaterThan(10);
        assertThat(joining.take(RingMessage.Prepare.class)).isEmpty();
        joining.consensus.reportCaughtUp(again);
        joining.consensus.reportCaughtUp(again);
        joining.runPending();
        RingMessage.Prepare prepare = joining.take(RingMessage.Prepare.class).getFirst();
        joining.receive(B, new RingMessage.Promise(1, prepare.epoch(), prepare.ballot(), null, null));
        joining.receive(C, new RingMessage.Promise(1, prepare.epoch(), prepare.ballot(), null, null));
        assertThat(joining.take(RingMessage.Accept.class).getFirst().ring()).isEqualTo(RingSteps.synced(again, D));
    }

    @Test
    void limitsQueuedChanges() {
        fixture.receive(B, new RingMessage.Decided(1, FIRST));
        for (int change = 0; change < 100; change++) {
            propose(new RingChange.Relocate(A, "elsewhere", 1 + change));
        }

        assertThat(results)
                .hasSize(36)
                .allSatisfy(answer -> assertThat(answer)
                        .isInstanceOfSatisfying(
                                RingChangeResult.Refused.class,
                                refused -> assertThat(refused.isRetryable()).isTrue()));
    }

    private void propose(RingChange change) {
        fixture.advance(20);
        fixture.consensus.change(change, results::add);
        fixture.runPending();
    }

    private static Ballot ballot(long round, NodeId node) {
        return new Ballot(round, node);
    }

    private static Ring step(Ring ring, RingChange change) {
        try {
            return RingSteps.start(ring, change);
        } catch (RingSteps.Refused e) {
            throw new IllegalArgumentException(e);
        }
    }
}
