package io.murmur.engine.feed;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.Purpose;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A subscription to the change reports of all nodes. Sends the numbered polls that renew it, and detects missing
 * reports and silent senders. Each shard of each node sends one numbered stream of reports.
 */
final class ReportSubscription {

    /** How a report relates to the previous one in its stream. */
    enum Order {
        /** The first report received from a stream. */
        FIRST,
        NEXT,
        AFTER_GAP,
        /** A duplicate, or a report overtaken by a later one. */
        STALE,
        /** A report for another subscription. */
        FOREIGN
    }

    private final FeedEnvironment environment;
    private final Purpose purpose;
    private final Map<NodeId, Map<Integer, Stream>> byNode = new HashMap<>();
    private long id;
    private long polls;
    private long lastPollNanos;

    /** The number of the poll whose replies will advance {@link #reportedUntilMillis}. */
    private long timedPoll;

    private long timedPollMillis;
    private long reportedUntilMillis;

    /**
     * The state of one stream of change reports.
     *
     * @param number sequence number of the stream's last report
     */
    private record Stream(long id, int shards, long number, long pollNumber, long epoch, long receivedNanos) {}

    ReportSubscription(FeedEnvironment environment, Purpose purpose) {
        this.environment = environment;
        this.purpose = purpose;
    }

    /** Forgets all streams, and makes the next poll start a new subscription. */
    void reset() {
        byNode.clear();
        id = 0;
    }

    /** Asks all nodes for their outstanding reports; see {@link TrackingMessage.Track}. */
    void poll(List<String> caches, List<NodeId> silent) {
        id = id == 0 ? environment.random().nextLong() | 1 : id;
        lastPollNanos = environment.clock().monotonicNanos();
        TrackingMessage.Track request = new TrackingMessage.Track(id, caches, purpose, ++polls, silent);
        if (completeTimedPoll()) {
            timedPoll = polls;
            timedPollMillis = environment.clock().wallMillis();
        }
        Ring ring = environment.rings().get();
        if (ring != null) {
            ring.participants().forEach(member -> environment.network().send(member.id(), request));
        }
    }

    /**
     * Returns the time of a recent poll to which all active streams have replied, or 0. Their shards have reported all
     * changes that they stored before that time.
     */
    long reportedUntilMillis() {
        completeTimedPoll();
        return reportedUntilMillis;
    }

    private boolean completeTimedPoll() {
        boolean isComplete = pendingNodes(timedPoll).isEmpty();
        if (isComplete) {
            reportedUntilMillis = timedPollMillis;
        }
        return isComplete;
    }

    /** Returns the number that the next poll will have. */
    long nextPoll() {
        return polls + 1;
    }

    boolean hasPolledWithin(Duration interval) {
        return polls > 0 && environment.clock().monotonicNanos() - lastPollNanos < interval.toNanos();
    }

    /** Records a report, and returns how it relates to the previous one. */
    Order accept(NodeId from, TrackingMessage.Changes report) {
        if (report.id() != id) {
            return Order.FOREIGN;
        }
        Map<Integer, Stream> byShard = byNode.computeIfAbsent(from, node -> new HashMap<>());
        Stream previous = byShard.get(report.shard());
        boolean isFirst = previous == null || previous.id != report.stream();
        long ahead = previous == null ? 0 : report.number() - previous.number;
        if (!isFirst && ahead <= 0) {
            return Order.STALE;
        }
        long nowNanos = environment.clock().monotonicNanos();
        TrackingMessage.AsOf asOf = report.asOf();
        byShard.put(
                report.shard(),
                new Stream(report.stream(), report.shards(), report.number(), asOf.sequence(), asOf.epoch(), nowNanos));
        if (isFirst) {
            return Order.FIRST;
        }
        return ahead == 1 ? Order.NEXT : Order.AFTER_GAP;
    }

    /** Removes the streams with no report since the given monotonic time, and returns whether there were any. */
    boolean removeSilent(long sinceNanos) {
        int before = size();
        byNode.values().forEach(byShard -> byShard.values().removeIf(stream -> stream.receivedNanos - sinceNanos < 0));
        byNode.values().removeIf(Map::isEmpty);
        return size() < before;
    }

    /** Returns the number of active streams. */
    int size() {
        return byNode.values().stream().mapToInt(Map::size).sum();
    }

    /** Returns whether any shard of a node is sending change reports. */
    boolean isAnyShardReporting(NodeId node) {
        return byNode.containsKey(node);
    }

    /** Returns whether all shards of a node are sending change reports. */
    boolean areAllShardsReporting(NodeId node) {
        return allShardsMatch(node, stream -> true);
    }

    /** Returns the nodes with a shard that has not yet replied to the given poll. */
    Set<NodeId> pendingNodes(long pollNumber) {
        Set<NodeId> nodes = new HashSet<>(byNode.keySet());
        nodes.removeIf(node -> allShardsMatch(node, stream -> stream.pollNumber >= pollNumber));
        return nodes;
    }

    /** Returns the nodes whose shards have all replied to the given poll using the given ring epoch. */
    Set<NodeId> repliedNodes(long pollNumber, long epoch) {
        Set<NodeId> nodes = new HashSet<>(byNode.keySet());
        nodes.removeIf(
                node -> !allShardsMatch(node, stream -> stream.pollNumber >= pollNumber && stream.epoch == epoch));
        return nodes;
    }

    /** Returns the last poll to which all shards of these nodes have replied using the given ring epoch, or 0. */
    long lastPollRepliedBy(List<NodeId> nodes, long epoch) {
        if (!nodes.stream().allMatch(node -> allShardsMatch(node, stream -> stream.epoch == epoch))) {
            return 0;
        }
        return nodes.stream()
                .flatMap(node -> byNode.getOrDefault(node, Map.of()).values().stream())
                .mapToLong(Stream::pollNumber)
                .min()
                .orElse(0);
    }

    private boolean allShardsMatch(NodeId node, Predicate<Stream> test) {
        Map<Integer, Stream> byShard = byNode.get(node);
        return byShard != null
                && byShard.values().stream().allMatch(stream -> byShard.size() >= stream.shards && test.test(stream));
    }
}
