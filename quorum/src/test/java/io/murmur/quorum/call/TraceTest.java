package io.murmur.quorum.call;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.ring.Member;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.RequestOutcome;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests request traces and the slow request log. */
class TraceTest {

    private static final Duration MILLI = Duration.ofMillis(1);
    private static final Failure FULL = new Failure.StorageFailed("disk full", Effect.UNKNOWN);

    private final ShardTestBench bench = withThreshold(Duration.ofMillis(50)).warmUp();

    private static ShardTestBench withThreshold(Duration threshold) {
        return new ShardTestBench(Layouts.ring(3), settings -> ShardTestBench.withSlowThreshold(settings, threshold));
    }

    /** Returns a fixture with three replicas and two fallback nodes. */
    private static ShardTestBench withFallbackNodes() {
        return new ShardTestBench(Layouts.owning(1, Layouts.members(5), Layouts.nodes(1, 2, 3)));
    }

    /**
     * Formats each step as node, request type, hint target, reason, attempt, send and reply time in milliseconds, and
     * reply.
     */
    private static List<String> formatSteps(@Nullable Trace trace) {
        return Objects.requireNonNull(trace).steps().stream()
                .map(step -> step.node().low() + " " + step.action()
                        + (step.target() == null ? "" : " for " + step.target().low())
                        + ", " + step.reason() + " " + step.attempt() + ", " + step.sentMicros() / 1000
                        + (step.respondedMicros() == Trace.TracedCall.NEVER
                                ? ""
                                : " to " + step.respondedMicros() / 1000)
                        + ", " + step.response())
                .toList();
    }

    @Test
    void recordsAckTimeOfEachReplica() {
        bench.putTraced("value", Consistency.TWO, false);
        bench.advance(MILLI.multipliedBy(3));
        bench.acknowledge(SECOND);

        Trace trace = Objects.requireNonNull(bench.trace());
        assertThat(formatSteps(trace))
                .containsExactly(
                        "2 WRITE, LEVEL 1, 0 to 3, HELD",
                        "3 WRITE, LEVEL 1, 0, NONE",
                        "1 WRITE, LEVEL 1, 0 to 0, HELD");
        assertThat(trace)
                .usingRecursiveComparison()
                .ignoringFields("steps")
                .isEqualTo(new Trace(
                        Trace.Kind.PUT,
                        KEY,
                        bench.ring.partitionOf(KEY.slot()),
                        SELF,
                        Consistency.TWO,
                        WALL_MILLIS,
                        3000,
                        new RequestOutcome.Done(2),
                        List.of(),
                        0));
    }

    @Test
    void omitsTraceUnlessRequested() {
        bench.get(Consistency.ONE);

        assertThat(bench.trace()).isNull();
    }

    @Test
    void rejectedRequestHasNoTrace() {
        bench.submit(new ClientRequest.Get(1, 1, bench.inFiveSeconds(), Key.of("foreign", "key"), null, true));

        assertThat(bench.trace()).isNull();
    }

    @Test
    void recordsHedgedRequest() {
        bench.getTraced(Consistency.QUORUM);
        bench.advance(Duration.ofMillis(50));
        bench.advance(MILLI);
        bench.respond(THIRD, null);

        assertThat(formatSteps(bench.trace()))
                .containsExactly(
                        "2 DIGEST, LEVEL 1, 0, NONE",
                        "1 CELL, LEVEL 1, 0 to 0, NOTHING",
                        "3 CELL, HEDGE 1, 50 to 51, NOTHING");
    }

    @Test
    void recordsBlockingRepair() {
        bench.storage.held.put(KEY, live(WALL_MILLIS + 1, "newer"));
        bench.getTraced(Consistency.QUORUM);
        bench.advance(MILLI);
        bench.respond(SECOND, live(WALL_MILLIS, "older"));
        bench.advance(MILLI);
        bench.acknowledge(SECOND);

        Trace trace = Objects.requireNonNull(bench.trace());
        assertThat(formatSteps(trace))
                .containsExactly(
                        "2 DIGEST, LEVEL 1, 0 to 1, DIGEST",
                        "1 CELL, LEVEL 1, 0 to 0, CELL",
                        "2 REPAIR, DISAGREEMENT 1, 1 to 2, HELD");
        assertThat(trace.repairs()).isEqualTo(1);
    }

    /** Two matching replicas meet the level, and the third is repaired in the background. */
    @Test
    void recordsBackgroundRepair() {
        Cell.Live newer = live(WALL_MILLIS + 1, "newer");
        bench.storage.held.put(KEY, live(WALL_MILLIS, "older"));
        bench.getTraced(Consistency.QUORUM);
        bench.respond(SECOND, newer);
        bench.advance(Duration.ofMillis(50));
        bench.respond(THIRD, newer);

        assertThat(formatSteps(bench.trace())).endsWith("1 REPAIR, DISAGREEMENT 1, 50, NONE");
    }

    @Test
    void recordsRejectionAndReplacement() {
        bench.getTraced(Consistency.QUORUM);
        bench.reject(SECOND, FULL);
        bench.respond(THIRD, null);

        assertThat(formatSteps(bench.trace()))
                .containsExactly(
                        "2 DIGEST, LEVEL 1, 0 to 0, " + new Trace.StepResponse.Refused(FULL),
                        "1 CELL, LEVEL 1, 0 to 0, NOTHING",
                        "3 CELL, REPLACEMENT 1, 0 to 0, NOTHING");
    }

    @Test
    void recordsReplicaTimeout() {
        bench.putTraced("value", Consistency.THREE, false);
        bench.acknowledge(THIRD);
        bench.advance(Duration.ofSeconds(2));

        Trace trace = Objects.requireNonNull(bench.trace());
        assertThat(formatSteps(trace))
                .startsWith(
                        "2 WRITE, LEVEL 1, 0, TIMEOUT",
                        "3 WRITE, LEVEL 1, 0 to 0, HELD",
                        "1 WRITE, LEVEL 1, 0 to 0, HELD");
        assertThat(trace.outcome()).isEqualTo(new RequestOutcome.Failed(new Failure.Timeout(2, 3, Effect.UNKNOWN)));
        assertThat(trace.micros()).isEqualTo(1_000_000);
    }

    @Test
    void recordsUnreachableReplicas() {
        bench.dead.addAll(List.of(SECOND, THIRD));

        bench.getTraced(Consistency.QUORUM);
        bench.advancePastGracePeriod();

        assertThat(formatSteps(bench.trace())).containsExactly("2 CELL, LEVEL 1, 0, AWAY", "3 CELL, LEVEL 1, 0, AWAY");
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void recordsStoredHint(Consistency.Named level) {
        bench.dead.add(THIRD);
        bench.putTraced("value", level, false);
        bench.acknowledge(SECOND);

        assertThat(formatSteps(bench.trace()))
                .startsWith("3 WRITE, LEVEL 1, 0, AWAY")
                .endsWith("1 HINT for 3, ABSENCE 1, 0 to 0, HELD");
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void recordsRejectedHint(Consistency.Named level) {
        bench.dead.add(THIRD);
        bench.hints.isFull = true;
        bench.putTraced("value", level, false);
        bench.acknowledge(SECOND);

        assertThat(formatSteps(bench.trace())).endsWith("1 HINT for 3, ABSENCE 1, 0 to 0, NOT_KEPT");
    }

    @Test
    void recordsFallbackNodesAndTheirTargets() {
        ShardTestBench sloppy = withFallbackNodes();
        sloppy.dead.addAll(List.of(SECOND, THIRD));
        sloppy.putTraced("value", Consistency.QUORUM, true);
        sloppy.advance(MILLI);
        sloppy.keep(Layouts.node(5));

        assertThat(formatSteps(sloppy.trace()))
                .endsWith("4 HINT for 2, ABSENCE 1, 0, NONE", "5 HINT for 3, ABSENCE 1, 0 to 1, HELD");
    }

    @Test
    void recordsBothAttemptsOfRestampedWrite() {
        bench.putTraced("value", Consistency.TWO, false);
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 1, SECOND));
        bench.supersede(THIRD, ShardTestBench.version(WALL_MILLIS + 1, SECOND));
        bench.acknowledge(SECOND);

        Trace trace = Objects.requireNonNull(bench.trace());
        assertThat(formatSteps(trace))
                .containsExactly(
                        "2 WRITE, LEVEL 1, 0 to 0, GREATER",
                        "3 WRITE, LEVEL 1, 0 to 0, GREATER",
                        "1 WRITE, LEVEL 1, 0 to 0, HELD",
                        "2 WRITE, RESTAMP 2, 0 to 0, HELD",
                        "3 WRITE, RESTAMP 2, 0, NONE",
                        "1 WRITE, RESTAMP 2, 0 to 0, HELD");
        assertThat(trace.attempts()).isEqualTo(2);
    }

    @Test
    void duplicateReplyIsNotAttributedToPreviousAttempt() {
        bench.storage.isSlow = true;
        bench.putTraced("value", Consistency.THREE, false);
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 1, SECOND));
        bench.advance(MILLI.multipliedBy(100));
        Write second = bench.lastTo(THIRD, Write.class);
        for (int i = 0; i < 2; i++) {
            bench.receive(THIRD, new PeerReply.WriteReply(second.id(), 1, null));
        }

        assertThat(formatSteps(bench.shard.inFlightTraces(1).get(0)))
                .contains("3 WRITE, LEVEL 1, 0, NONE")
                .anyMatch(step -> step.startsWith("3 WRITE, RESTAMP 2, ") && step.endsWith("HELD"));
    }

    @Test
    void recordsBothAttemptsOfReroutedRequest() {
        List<Member> members = Layouts.members(4);
        ShardTestBench moved = new ShardTestBench(Layouts.owning(1, members, Layouts.nodes(1, 2, 3)));
        moved.getTraced(Consistency.ALL);
        moved.adopt(Layouts.owning(3, members, Layouts.nodes(1, 2, 4)));
        moved.respond(SECOND, null);
        moved.respond(Layouts.node(4), null);

        assertThat(formatSteps(moved.trace()))
                .containsExactly(
                        "2 DIGEST, LEVEL 1, 0, NONE",
                        "3 DIGEST, LEVEL 1, 0, NONE",
                        "1 CELL, LEVEL 1, 0 to 0, NOTHING",
                        "2 DIGEST, RING_CHANGE 2, 0 to 0, NOTHING",
                        "4 DIGEST, RING_CHANGE 2, 0 to 0, NOTHING",
                        "1 CELL, RING_CHANGE 2, 0 to 0, NOTHING");
    }

    @Test
    void limitsNumberOfSteps() {
        List<Member> members = Layouts.members(4);
        ShardTestBench moved = new ShardTestBench(Layouts.owning(1, members, Layouts.nodes(1, 2, 3)));
        moved.putTraced("value", Consistency.ALL, true);
        for (int epoch = 2; epoch <= 101; epoch++) {
            moved.adopt(Layouts.owning(epoch, members, Layouts.nodes(1, 2, epoch % 2 == 0 ? 4 : 3)));
        }
        moved.advance(Duration.ofSeconds(1));

        Trace trace = Objects.requireNonNull(moved.trace());
        assertThat(trace.steps()).hasSize(Trace.MAX_STEPS);
        assertThat(trace.omitted()).isGreaterThanOrEqualTo(3 * 101 - Trace.MAX_STEPS);
    }

    @Test
    void slowLogIncludesLateAcks() {
        bench.put("value", Consistency.TWO);
        bench.advance(Duration.ofMillis(60));
        bench.acknowledge(SECOND);
        bench.advance(Duration.ofMillis(20));
        bench.acknowledge(THIRD);

        assertThat(formatSteps(bench.slowTrace()))
                .containsExactly(
                        "2 WRITE, LEVEL 1, 0 to 60, HELD",
                        "3 WRITE, LEVEL 1, 0 to 80, HELD",
                        "1 WRITE, LEVEL 1, 0 to 0, HELD");
        assertThat(bench.slowTrace().micros()).isEqualTo(60_000);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void slowLogOmitsRequestBelowThreshold(Consistency.Named level) {
        bench.put("value", level);
        bench.advance(Duration.ofMillis(49));
        bench.acknowledge(SECOND);

        assertThat(bench.timer().times(0).trace()).isNull();
    }

    @Test
    void zeroThresholdTracesEveryRequest() {
        ShardTestBench all = withThreshold(Duration.ZERO);
        all.storage.isInMemory = true;
        all.get(Consistency.ONE);

        assertThat(all.slowTrace().startedAtMillis()).isEqualTo(WALL_MILLIS);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void listsInFlightRequestsOldestFirst(Consistency.Named level) {
        bench.get(Consistency.ALL);
        bench.advance(MILLI);
        bench.put("value", level);
        bench.advance(MILLI);
        bench.put("done", Consistency.ONE);

        List<Trace> inFlight = bench.shard.inFlightTraces(5);
        assertThat(inFlight).extracting(Trace::kind).containsExactly(Trace.Kind.GET, Trace.Kind.PUT);
        assertThat(inFlight).extracting(Trace::micros).containsExactly(2000, 1000);
        assertThat(inFlight).extracting(Trace::outcome).containsOnly(new RequestOutcome.InFlight());
        assertThat(bench.shard.inFlightTraces(1)).extracting(Trace::kind).containsExactly(Trace.Kind.GET);
    }

    /** A read and its repair share one trace. */
    @Test
    void listsRepairingReadOnce() {
        bench.storage.held.put(KEY, live(WALL_MILLIS + 1, "newer"));
        bench.getTraced(Consistency.QUORUM);
        bench.respond(SECOND, live(WALL_MILLIS, "older"));

        assertThat(bench.shard.inFlightTraces(5)).hasSize(1);
        assertThat(formatSteps(bench.shard.inFlightTraces(5).get(0))).endsWith("2 REPAIR, DISAGREEMENT 1, 0, NONE");
    }

    // ---- timeouts

    private List<String> slowAfterTheDeadline() {
        bench.advance(Duration.ofSeconds(5));
        return formatSteps(bench.slowTrace());
    }

    @Test
    void backgroundRepairIsNotMarkedTimedOut() {
        Cell.Live newer = live(WALL_MILLIS + 1, "newer");
        bench.storage.held.put(KEY, live(WALL_MILLIS, "older"));
        bench.getTraced(Consistency.QUORUM);
        bench.respond(SECOND, newer);
        bench.advance(Duration.ofMillis(50));
        bench.respond(THIRD, newer);

        assertThat(slowAfterTheDeadline()).endsWith("1 REPAIR, DISAGREEMENT 1, 50, NONE");
    }

    @Test
    void previousAttemptIsNotMarkedTimedOut() {
        bench.put("value", Consistency.THREE);
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 1, SECOND));
        bench.advance(MILLI.multipliedBy(100));
        bench.acknowledge(SECOND);

        assertThat(slowAfterTheDeadline())
                .contains("3 WRITE, LEVEL 1, 0, NONE")
                .anyMatch(step -> step.startsWith("3 WRITE, RESTAMP 2, ") && step.endsWith(", TIMEOUT"));
    }

    @Test
    void completedReadRecordsTimeoutOfSlowReplica() {
        bench.get(Consistency.QUORUM);
        bench.advance(Duration.ofMillis(51));
        bench.respond(THIRD, null);

        assertThat(slowAfterTheDeadline()).startsWith("2 DIGEST, LEVEL 1, 0, TIMEOUT");
    }

    @Test
    void repairingReadMarksOnlyRepairAsTimedOut() {
        bench.storage.held.put(KEY, live(WALL_MILLIS + 1, "newer"));
        bench.get(Consistency.QUORUM);
        bench.advance(Duration.ofMillis(51));
        bench.respond(THIRD, live(WALL_MILLIS, "older"));

        assertThat(slowAfterTheDeadline())
                .startsWith("2 DIGEST, LEVEL 1, 0, NONE")
                .endsWith("3 REPAIR, DISAGREEMENT 1, 51, TIMEOUT");
    }

    @Test
    void completedWriteRecordsTimeoutOfSlowReplica() {
        bench.put("value", Consistency.TWO);
        bench.advance(Duration.ofMillis(60));
        bench.acknowledge(SECOND);

        assertThat(slowAfterTheDeadline()).contains("3 WRITE, LEVEL 1, 0, TIMEOUT");
    }

    @Test
    void replicaHintedEarlyIsNotMarkedTimedOut() {
        bench.put("value", Consistency.TWO);
        bench.advance(Duration.ofMillis(60));
        bench.acknowledge(SECOND);
        bench.shard.hintLateReplicas();

        assertThat(slowAfterTheDeadline()).contains("3 WRITE, LEVEL 1, 0, NONE");
    }

    @Test
    void truncatesLongRejectionMessage() {
        bench.getTraced(Consistency.QUORUM);
        bench.reject(SECOND, new Failure.StorageFailed("x".repeat(10_000), Effect.UNKNOWN));
        bench.respond(THIRD, null);

        Failure kept = new Failure.StorageFailed("x".repeat(256), Effect.UNKNOWN);
        assertThat(Objects.requireNonNull(bench.trace()).steps())
                .extracting(Trace.TracedCall::response)
                .contains(new Trace.StepResponse.Refused(kept));
    }

    @Test
    void slowLogRecordsOnlySlowestKeyOfMultiGet() {
        List<Key> keys = List.of(Key.of("cache", "fast"), Key.of("cache", "slow"), Key.of("cache", "also fast"));
        bench.submit(new ClientRequest.GetAll(1, 1, bench.inFiveSeconds(), keys, Consistency.ALL));
        bench.advance(Duration.ofMillis(60));
        for (int key : List.of(0, 2, 1)) {
            bench.respond(SECOND, bench.sentTo(SECOND, ReadDigest.class).get(key), null);
            bench.respond(THIRD, bench.sentTo(THIRD, ReadDigest.class).get(key), null);
            bench.advance(MILLI);
        }

        assertThat(bench.slowTrace().key()).isEqualTo(keys.get(1));
    }

    @Test
    void recordsAcceptTimeOfEachReplica() {
        bench.putTraced("value", Consistency.QUORUM, false);
        bench.advance(MILLI.multipliedBy(3));
        bench.acknowledge(SECOND);

        assertThat(formatSteps(bench.trace()))
                .containsExactly(
                        "2 ACCEPT, LEVEL 1, 0 to 3, HELD",
                        "3 ACCEPT, LEVEL 1, 0, NONE",
                        "1 ACCEPT, LEVEL 1, 0 to 3, HELD");
    }

    @Test
    void slowLogRecordsBatchedProposalAndItsSilentReplica() {
        bench.put("value", Consistency.QUORUM);
        bench.advance(Duration.ofMillis(60));
        bench.acknowledge(SECOND);

        assertThat(slowAfterTheDeadline())
                .startsWith(
                        "2 ACCEPT, LEVEL 1, 0 to 60, HELD",
                        "3 ACCEPT, LEVEL 1, 0, TIMEOUT",
                        "1 ACCEPT, LEVEL 1, 0 to 60, HELD");
    }
}
