package io.murmur.quorum;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs one request against replicas with random contents, with lost, duplicated, reordered and rejected messages.
 * Checks the result's guarantees against the replicas' state at completion.
 */
class QuorumPropertyTest {

    private static final int TRIES = 200;
    private static final String SEED = "20260101";

    private static final int[][] LAYOUTS = {{1}, {2}, {3}, {3, 3}, {2, 1}, {3, 2, 1}};

    private static final List<Consistency> MAJORITIES =
            List.of(Consistency.QUORUM, Consistency.EACH_QUORUM, Consistency.ALL);

    /** Simulates the remote replicas and the network. */
    private static final class Schedule {
        final Random random;
        final ShardTestBench bench;
        final Map<NodeId, Cell> held = new HashMap<>();
        final List<Runnable> inFlight = new ArrayList<>();
        final double faultRate;

        Schedule(long seed) {
            random = new Random(seed);
            bench = new ShardTestBench(Layouts.ring(LAYOUTS[random.nextInt(LAYOUTS.length)]));
            faultRate = random.nextInt(3) * 0.15;
            for (NodeId owner : bench.ring.owners(0)) {
                Cell cell = randomCell();
                if (cell != null && !owner.equals(ShardTestBench.SELF)) {
                    held.put(owner, cell);
                } else if (cell != null) {
                    bench.storage.held.put(KEY, cell);
                }
            }
        }

        /** Picks from a small set of cells, so that replicas often agree. Some are ahead of the coordinator's clock. */
        private @Nullable Cell randomCell() {
            int which = random.nextInt(6);
            Version version = new Version((WALL_MILLIS + which * 40L - 80) << 16, Layouts.node(2 + which % 2));
            return switch (which) {
                case 0 -> null;
                case 1 -> new Cell.Tombstone(version);
                // Two Java clients have chosen the same version.
                case 2 ->
                    new Cell.Live(
                            new Version(version.timestamp(), NodeId.FORMAT_7_CLIENTS),
                            Cell.NEVER,
                            TypedValue.string(ShardTestBench.bytes("value" + random.nextInt(2))));
                default -> new Cell.Live(version, Cell.NEVER, TypedValue.string(ShardTestBench.bytes("value")));
            };
        }

        @Nullable
        Cell held(NodeId owner) {
            return owner.equals(ShardTestBench.SELF) ? bench.storage.held.get(KEY) : held.get(owner);
        }

        /** Returns the replicas whose cell matches the predicate, as a bit mask. */
        int indexes(ReplicaPlan plan, Predicate<@Nullable Cell> predicate) {
            int indexes = 0;
            for (int index = 0; index < plan.size(); index++) {
                indexes |= predicate.test(held(plan.node(index))) ? 1 << index : 0;
            }
            return indexes;
        }

        void runUntilComplete() {
            bench.storage.isSlow = random.nextBoolean();
            while (bench.replies.isEmpty()) {
                for (ShardTestBench.Sent one : bench.sent) {
                    transmit(() -> arrive(one.to(), (PeerRequest) one.message()));
                }
                bench.sent.clear();
                int step = random.nextInt(10);
                if (step == 0 || inFlight.isEmpty()) {
                    bench.advance(Duration.ofMillis(1 + random.nextInt(60)));
                } else if (step == 1) {
                    bench.storage.catchUp();
                } else {
                    inFlight.remove(random.nextInt(inFlight.size())).run();
                }
            }
        }

        void assertNoPendingWork() {
            assertThat(bench.shard.pendingCalls()).isZero();
            bench.advance(Duration.ofSeconds(1));
            assertThat(bench.calls.size()).isZero();
            assertThat(bench.pendingTimers()).isZero();
        }

        private void transmit(Runnable arrival) {
            for (int copies = random.nextDouble() < faultRate ? random.nextInt(3) : 1; copies > 0; copies--) {
                inFlight.add(arrival);
            }
        }

        private void arrive(NodeId owner, PeerRequest request) {
            PeerReply reply = random.nextDouble() < faultRate / 2
                    ? new PeerReply.Refused(request.id(), 1, new Failure.Overloaded("injected fault"))
                    : reply(owner, request);
            transmit(() -> bench.receive(owner, reply));
        }

        private PeerReply reply(NodeId owner, PeerRequest request) {
            Cell now = held.get(owner);
            return switch (request) {
                case PeerRequest.PrepareClear clear -> throw new AssertionError("unexpected clear: " + clear);
                case PeerRequest.Hint hint -> throw new AssertionError("unexpected hint in a strict quorum: " + hint);
                // Sent by a read whose repair met a newer cell. No other proposer exists.
                case PeerRequest.Prepare prepare -> new PeerReply.Promised(prepare.id(), 1, now, true, List.of());
                case PeerRequest.Lock lock -> throw new AssertionError("unexpected request: " + lock);
                case PeerRequest.Accept accept -> {
                    Cell merged = now == null ? accept.cell() : Cell.mergePresent(now, accept.cell());
                    held.put(owner, merged);
                    yield merged.equals(accept.cell())
                            ? new PeerReply.Accepted(accept.id(), 1)
                            : new PeerReply.BallotRejected(accept.id(), 1, merged.version());
                }
                case PeerRequest.Read read -> new PeerReply.ReadReply(read.id(), 1, now);
                case PeerRequest.ReadDigest read ->
                    new PeerReply.DigestReply(read.id(), 1, now == null ? null : Digest.of(now));
                case PeerRequest.Write write -> {
                    Cell merged = now == null ? write.cell() : Cell.mergePresent(now, write.cell());
                    held.put(owner, merged);
                    yield new PeerReply.WriteReply(
                            write.id(), 1, merged.equals(write.cell()) ? null : merged.version());
                }
            };
        }
    }

    /** Invariants 2 and 3. */
    @Property(tries = TRIES, seed = SEED)
    void quorumReadResultIsOnAMajorityAndNotStale(@ForAll long seed) {
        Schedule schedule = new Schedule(seed);
        Consistency level = MAJORITIES.get(schedule.random.nextInt(MAJORITIES.size()));
        ReplicaPlan plan = Layouts.plan(schedule.bench.ring, 1);
        QuorumRule rule = QuorumRule.of(level, plan);
        List<Cell> acknowledged = acknowledged(schedule, plan, rule);

        schedule.bench.get(level);
        schedule.runUntilComplete();

        if (schedule.bench.result() instanceof Value value) {
            Version seen = value.seen();
            int holders = schedule.indexes(plan, cell -> isAtLeast(cell, seen));
            assertThat(rule.isMetBy(holders, plan)).as("a majority holds it").isTrue();
            assertThat(acknowledged).allSatisfy(cell -> assertThat(seen).isGreaterThanOrEqualTo(cell.version()));
            assertThat(value.responses()).isBetween(rule.required(holders, plan), Integer.bitCount(holders));
        } else {
            assertThat(schedule.bench.result()).isInstanceOf(Failed.class);
        }
        schedule.assertNoPendingWork();
    }

    /** Invariants 2 and 6. */
    @Property(tries = TRIES, seed = SEED)
    void quorumWriteIsOnAMajorityAndSupersedesEarlierWrites(@ForAll long seed) {
        Schedule schedule = new Schedule(seed);
        Consistency level = MAJORITIES.get(schedule.random.nextInt(MAJORITIES.size()));
        ReplicaPlan plan = Layouts.plan(schedule.bench.ring, 1);
        QuorumRule rule = QuorumRule.of(level, plan);
        List<Cell> acknowledged = acknowledged(schedule, plan, rule);

        schedule.bench.put("written", level);
        schedule.runUntilComplete();

        if (schedule.bench.result() instanceof Written written) {
            int holders = schedule.indexes(plan, cell -> isAtLeast(cell, written.version()));
            assertThat(rule.isMetBy(holders, plan)).as("a majority holds it").isTrue();
            assertThat(acknowledged)
                    .allSatisfy(cell -> assertThat(written.version()).isGreaterThan(cell.version()));
            assertThat(written.acknowledged()).isGreaterThanOrEqualTo(written.required());
        } else {
            assertThat(schedule.bench.result()).isInstanceOf(Failed.class);
        }
        schedule.assertNoPendingWork();
    }

    /** Reordering alone must not fail a read. */
    @Property(tries = TRIES / 3, seed = SEED)
    void everyReadSucceedsWithoutFaults(@ForAll long seed) {
        Schedule schedule = new Schedule(seed);
        if (schedule.faultRate > 0) {
            return;
        }
        Consistency level = MAJORITIES.get(schedule.random.nextInt(MAJORITIES.size()));
        schedule.bench.get(level);

        for (int step = 0; step < 100 && schedule.bench.replies.isEmpty(); step++) {
            for (ShardTestBench.Sent one : schedule.bench.sent) {
                schedule.transmit(() -> schedule.arrive(one.to(), (PeerRequest) one.message()));
            }
            schedule.bench.sent.clear();
            if (!schedule.inFlight.isEmpty()) {
                schedule.inFlight
                        .remove(schedule.random.nextInt(schedule.inFlight.size()))
                        .run();
            }
        }

        assertThat(schedule.bench.result()).isInstanceOf(Value.class);
    }

    /** Returns the cells that are replicated widely enough to have been acknowledged under this rule. */
    private static List<Cell> acknowledged(Schedule schedule, ReplicaPlan plan, QuorumRule rule) {
        List<Cell> acknowledged = new ArrayList<>();
        for (NodeId owner : plan.owners()) {
            Cell cell = schedule.held(owner);
            if (cell != null && rule.isMetBy(schedule.indexes(plan, held -> isAtLeast(held, cell.version())), plan)) {
                acknowledged.add(cell);
            }
        }
        return acknowledged;
    }

    private static boolean isAtLeast(@Nullable Cell cell, @Nullable Version version) {
        return version == null || (cell != null && cell.version().compareTo(version) >= 0);
    }

    @Test
    @Tag("random")
    void propertiesHoldUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(5), seed -> {
            quorumReadResultIsOnAMajorityAndNotStale(seed);
            quorumWriteIsOnAMajorityAndSupersedesEarlierWrites(seed);
            everyReadSucceedsWithoutFaults(seed);
        });
    }
}
