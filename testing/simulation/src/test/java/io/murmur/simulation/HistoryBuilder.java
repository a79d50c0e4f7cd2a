package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure.Effect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds test histories for one key, with three replicas in each of one or two regions. Times are in milliseconds. */
final class HistoryBuilder {

    static final Key KEY = Key.of("cache", "k");
    static final Duration DRIFT = Duration.ofMillis(500);
    static final Duration MAX_DELAY = Duration.ofMillis(100);

    final History history = new History();
    private final Ring ring;

    private HistoryBuilder(int regions) {
        List<Member> members = new ArrayList<>();
        List<NodeId> owners = new ArrayList<>();
        for (int region = 0; region < regions; region++) {
            for (int number = 0; number < 3; number++) {
                NodeId id = node(region, number);
                members.add(new Member(id, id.toString(), "host", 1, "region-" + region, "zone", 1));
                owners.add(id);
            }
        }
        ring = new Ring(1, 1, 3, members, List.of(owners));
    }

    static final Duration PURGE_AFTER = Duration.ofSeconds(8);

    static HistoryBuilder inOneRegion() {
        return new HistoryBuilder(1);
    }

    static HistoryBuilder inTwoRegions() {
        return new HistoryBuilder(2);
    }

    static NodeId node(int region, int number) {
        return new NodeId(region + 1, number);
    }

    static Version version(long timestamp) {
        return new Version(timestamp, node(0, 0));
    }

    Quorum quorum(Consistency level, int region) {
        return Quorum.of(level, KEY, node(region, 0), ring, 3);
    }

    List<String> orderViolations() {
        OrderCheck check =
                new OrderCheck(operation -> Quorum.of(operation, ring, 3), PURGE_AFTER, false, Operation::toString);
        return check.check(history).stream().map(Violation::invariant).toList();
    }

    List<String> valueViolations() {
        ValueCheck check = new ValueCheck(DRIFT, MAX_DELAY, false, Operation::toString);
        return check.check(history).stream().map(Violation::invariant).toList();
    }

    /** Returns the lost-write violations, assuming that the replicas converged at {@code healedMillis}. */
    List<String> lostWriteViolations(long healedMillis) {
        LostWriteCheck check = new LostWriteCheck(healedMillis * 1_000_000, PURGE_AFTER, false, Operation::toString);
        return check.check(history).stream().map(Violation::invariant).toList();
    }

    Step during(long invokedMillis, long completedMillis) {
        return new Step(invokedMillis, completedMillis);
    }

    /** Builds one operation. It defaults to QUORUM, with the first node as coordinator. */
    final class Step {
        private final long invokedMillis;
        private final long completedMillis;
        private Consistency level = Consistency.QUORUM;
        private int hintedAcks;
        private NodeId coordinator = node(0, 0);

        private Step(long invokedMillis, long completedMillis) {
            this.invokedMillis = invokedMillis;
            this.completedMillis = completedMillis;
        }

        Step at(Consistency other) {
            level = other;
            return this;
        }

        /** Makes the operation a sloppy write with the given number of acknowledgements from fallback nodes. */
        Step withHintedAcks(int count) {
            hintedAcks = count;
            return this;
        }

        Step via(NodeId other) {
            coordinator = other;
            return this;
        }

        HistoryBuilder put(String value, long version) {
            return add(
                    new Operation.Put(value, ClientRequest.TTL_NONE),
                    new Operation.Written(version(version), hintedAcks));
        }

        HistoryBuilder putWithTtl(long timeToLiveMillis, String value, long version) {
            return add(new Operation.Put(value, timeToLiveMillis), new Operation.Written(version(version), hintedAcks));
        }

        HistoryBuilder putFails(String value, Effect effect) {
            return add(new Operation.Put(value, ClientRequest.TTL_NONE), new Operation.Failed("timeout", effect));
        }

        HistoryBuilder delete(long version) {
            return add(new Operation.Delete(), new Operation.Written(version(version), hintedAcks));
        }

        /** Adds a delete whose version is the wall time of its completion. */
        HistoryBuilder deleteAtWallTime() {
            long wallMillis = SimulatedClock.GENESIS_MILLIS + completedMillis;
            return add(new Operation.Delete(), new Operation.Written(version(wallMillis << 16), 0));
        }

        HistoryBuilder deleteFails() {
            return add(new Operation.Delete(), new Operation.Failed("timeout", Effect.UNKNOWN));
        }

        HistoryBuilder reads(@Nullable String value, long seen) {
            return add(new Operation.Get(), new Operation.Read(value, version(seen)));
        }

        HistoryBuilder readsNoCell() {
            return add(new Operation.Get(), new Operation.Read(null, null));
        }

        private HistoryBuilder add(Operation.Action action, Operation.Result result) {
            history.add(new Operation(
                    "client",
                    coordinator,
                    KEY,
                    level,
                    hintedAcks > 0,
                    action,
                    invokedMillis * 1_000_000,
                    completedMillis * 1_000_000,
                    result));
            return HistoryBuilder.this;
        }
    }
}
