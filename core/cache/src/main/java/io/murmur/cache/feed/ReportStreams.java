package io.murmur.cache.feed;

import io.murmur.cluster.message.TrackingMessage;
import io.murmur.model.NodeId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Streams of reports that a {@link ChangeTracker} hears, one of each shard of each owner: whether any report is missing, and how recent the last one is. */
final class ReportStreams {

    /** Place of a report in its stream. */
    enum Place {
        /** Of a stream that was not heard before. */
        FIRST,
        NEXT,
        BEHIND_A_GAP,
        /** It has come before, or a later one has. */
        PASSED
    }

    private final Map<NodeId, Map<Integer, Stream>> byNode = new HashMap<>();

    /** @param number of its last report */
    private record Stream(long id, int shards, long number, long question, long epoch, long heardNanos) {}

    /** Takes note of a report. */
    Place take(NodeId from, TrackingMessage.Changes report, long nowNanos) {
        Map<Integer, Stream> ofNode = byNode.computeIfAbsent(from, node -> new HashMap<>());
        Stream former = ofNode.get(report.shard());
        boolean isFirst = former == null || former.id != report.stream();
        long ahead = former == null ? 0 : report.number() - former.number;
        if (!isFirst && ahead <= 0) {
            return Place.PASSED;
        }
        TrackingMessage.AsOf asOf = report.asOf();
        ofNode.put(
                report.shard(),
                new Stream(report.stream(), report.shards(), report.number(), asOf.question(), asOf.epoch(), nowNanos));
        if (isFirst) {
            return Place.FIRST;
        }
        return ahead == 1 ? Place.NEXT : Place.BEHIND_A_GAP;
    }

    /** Forgets the streams that were last heard before a moment of the monotonic clock, and returns whether there were any. */
    boolean forgetSilent(long sinceNanos) {
        int before = size();
        byNode.values().forEach(ofNode -> ofNode.values().removeIf(stream -> stream.heardNanos - sinceNanos < 0));
        byNode.values().removeIf(Map::isEmpty);
        return size() < before;
    }

    void clear() {
        byNode.clear();
    }

    /** Returns how many are heard. */
    int size() {
        return byNode.values().stream().mapToInt(Map::size).sum();
    }

    /** Returns whether some shard of a node is heard. */
    boolean hearsAnyOf(NodeId node) {
        return byNode.containsKey(node);
    }

    /** Returns whether all shards of a node are heard. */
    boolean hearsAllOf(NodeId node) {
        return areAll(node, stream -> true);
    }

    /** Returns the nodes of which some shard has not reported since a question came to it. */
    Set<NodeId> behind(long question) {
        Set<NodeId> nodes = new HashSet<>(byNode.keySet());
        nodes.removeIf(node -> areAll(node, stream -> stream.question >= question));
        return nodes;
    }

    /** Returns the nodes whose shards have all reported since a question came to them, by the ring of an epoch. */
    Set<NodeId> answered(long question, long epoch) {
        Set<NodeId> nodes = new HashSet<>(byNode.keySet());
        nodes.removeIf(node -> !areAll(node, stream -> stream.question >= question && stream.epoch == epoch));
        return nodes;
    }

    private boolean areAll(NodeId node, Predicate<Stream> test) {
        Map<Integer, Stream> ofNode = byNode.get(node);
        return ofNode != null
                && ofNode.values().stream().allMatch(stream -> ofNode.size() >= stream.shards && test.test(stream));
    }
}
