package io.murmur.simulation;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.RingMessage;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Verdict;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A network that loses, duplicates, delays and reorders messages. Every message is serialized and deserialized, so
 * processes never share objects.
 *
 * <p>Client links model TCP connections: their messages may be delayed or lost, but are never duplicated. A duplicated
 * request would be applied twice, and overwrite any write in between.
 */
final class SimulatedNetwork {

    /** Client links lose fewer messages, because TCP loses data only when a connection breaks. */
    private static final double CLIENT_LOSS_FACTOR = 0.1;

    private final EventQueue eventQueue;
    private final RandomGenerator random;
    private final TraceDigest digest;
    private final Transcript transcript;
    private final TranscriptFormatter formatter;
    private final Counts counts;
    private final Map<NodeId, SimulatedPort> ports = new LinkedHashMap<>();
    private final List<NetworkCut> cuts = new ArrayList<>();
    private final Set<NodeId> ringBlockedNodes = new HashSet<>();
    private final Map<List<NodeId>, Long> lastPubSubNanos = new HashMap<>();
    private final WireWriter writer = new WireWriter();
    private NetworkConditions conditions;

    SimulatedNetwork(
            EventQueue eventQueue,
            RandomGenerator random,
            TraceDigest digest,
            Transcript transcript,
            TranscriptFormatter formatter,
            Counts counts,
            NetworkConditions conditions) {
        this.eventQueue = eventQueue;
        this.random = random;
        this.digest = digest;
        this.transcript = transcript;
        this.formatter = formatter;
        this.counts = counts;
        this.conditions = conditions;
    }

    SimulatedPort port(NodeId id, String name, boolean isNode) {
        SimulatedPort port = new SimulatedPort(id, name, isNode, ports.size());
        if (ports.put(id, port) != null) {
            throw new IllegalArgumentException("two endpoints with the id " + id);
        }
        formatter.name(id, name);
        return port;
    }

    void conditions(NetworkConditions next) {
        conditions = next;
    }

    NetworkConditions conditions() {
        return conditions;
    }

    NetworkCut cut(Set<NodeId> from, Set<NodeId> to) {
        NetworkCut cut = new NetworkCut(from, to, eventQueue.nowNanos());
        cuts.add(cut);
        return cut;
    }

    void heal(NetworkCut cut) {
        cuts.remove(cut);
    }

    /** Sets whether ring messages to {@code node} are dropped. */
    void setRingUpdatesBlocked(NodeId node, boolean areRingUpdatesBlocked) {
        if (areRingUpdatesBlocked) {
            ringBlockedNodes.add(node);
        } else {
            ringBlockedNodes.remove(node);
        }
    }

    /** Returns whether ring messages to {@code node} are dropped. */
    boolean areRingUpdatesBlocked(NodeId node) {
        return ringBlockedNodes.contains(node);
    }

    void healAll() {
        cuts.clear();
        ringBlockedNodes.clear();
    }

    /** Returns the time at which the link was cut in the given direction, or null if it is not cut. */
    @Nullable
    Long cutSinceNanos(NodeId from, NodeId to) {
        for (NetworkCut cut : cuts) {
            if (cut.separates(from, to)) {
                return cut.sinceNanos();
            }
        }
        return null;
    }

    void send(SimulatedPort from, NodeId to, Message message) {
        SimulatedPort.Binding sender = from.binding();
        if (sender == null) {
            return;
        }
        writer.clear();
        sender.codec().write(message, writer);
        byte[] frame = writer.toByteArray();
        counts.add("messages sent");
        countPaths(message);
        SimulatedPort target = ports.get(to);
        if (target == null) {
            recordLoss(from, to, message, "unknown destination");
        } else if (target.equals(from)) {
            scheduleDelivery(from, target, frame, message, 0, "to itself, ");
        } else if (cutSinceNanos(from.id(), to) != null) {
            recordLoss(from, to, message, "cut off");
        } else if (message instanceof RingMessage && ringBlockedNodes.contains(to)) {
            recordLoss(from, to, message, "ring updates blocked");
        } else {
            boolean betweenNodes = from.isNode() && target.isNode();
            if (random.nextDouble() < conditions.loss() * (betweenNodes ? 1 : CLIENT_LOSS_FACTOR)) {
                recordLoss(from, to, message, "lost");
                return;
            }
            scheduleDelivery(from, target, frame, message, inOrder(from, target, message, delayNanos()), "");
            if (betweenNodes && random.nextDouble() < conditions.duplication()) {
                counts.add("messages duplicated");
                scheduleDelivery(
                        from, target, frame, message, inOrder(from, target, message, delayNanos()), "duplicate, ");
            }
        }
    }

    private void countPaths(Message message) {
        for (Message part : Envelopes.parts(message)) {
            ReplicationPath path = ReplicationPath.of(part);
            if (path != null) {
                counts.add(path.label());
            }
            if (part instanceof PeerRequest.Accept accept && accept.hasDelta()) {
                counts.add("deltas sent");
            } else if (part instanceof PeerReply.ParentMissing) {
                counts.add("deltas missed");
            } else if (part instanceof TransactionMessage.Vote vote && hasDelta(vote)) {
                counts.add("transaction deltas sent");
            } else if (part instanceof TransactionMessage.Voted vote && vote.verdict() == Verdict.NEEDS_VALUES) {
                counts.add("transaction deltas missed");
            } else if (part instanceof LeaseMessage lease && lease.body() instanceof LeaseMessage.Recall) {
                counts.add("lease recalls sent");
            }
        }
    }

    private static boolean hasDelta(TransactionMessage.Vote vote) {
        return vote.keys().stream()
                .anyMatch(key -> key.cell() instanceof Cell.Live live && live.kind() == TypedValue.Kind.DELTA);
    }

    private void recordLoss(SimulatedPort from, NodeId to, Message message, String reason) {
        counts.add("messages lost");
        transcript.write(
                eventQueue.nowNanos(),
                from.name() + " -> " + formatter.of(to),
                () -> formatter.of(message) + "  (" + reason + ")");
    }

    private long delayNanos() {
        long maxMicros = random.nextDouble() < conditions.stragglers()
                ? conditions.maxStragglerMicros()
                : conditions.maxDelayMicros();
        return 1_000 * random.nextLong(conditions.minDelayMicros(), maxMicros + 1);
    }

    /** Extends the delay of a pub/sub message so that it keeps its order, as on TCP. Receivers treat a gap as a loss. */
    private long inOrder(SimulatedPort from, SimulatedPort to, Message message, long delayNanos) {
        long now = eventQueue.nowNanos();
        return message instanceof PubSubMessage
                ? lastPubSubNanos.merge(List.of(from.id(), to.id()), now + delayNanos, Math::max) - now
                : delayNanos;
    }

    private void scheduleDelivery(
            SimulatedPort from, SimulatedPort to, byte[] frame, Message message, long delayNanos, String remark) {
        transcript.write(
                eventQueue.nowNanos(),
                from.name() + " -> " + to.name(),
                () -> formatter.of(message) + String.format(Locale.ROOT, "  (%s%.3f ms)", remark, delayNanos / 1e6));
        eventQueue.after(delayNanos, () -> deliver(from, to, frame));
    }

    private void deliver(SimulatedPort from, SimulatedPort to, byte[] frame) {
        SimulatedPort.Binding receiver = to.binding();
        if (receiver == null) {
            counts.add("messages lost");
            transcript.write(eventQueue.nowNanos(), to.name(), () -> "is down: dropped a message from " + from.name());
            return;
        }
        digest.add(((long) from.number() << 32) | to.number());
        digest.add(checksum(frame));
        receiver.receiver().accept(from.id(), receiver.codec().read(frame));
    }

    /** Returns the CRC32C in the frame's header, which follows the length. */
    private static long checksum(byte[] frame) {
        return ((frame[4] & 0xFFL) << 24) | ((frame[5] & 0xFFL) << 16) | ((frame[6] & 0xFFL) << 8) | (frame[7] & 0xFFL);
    }
}
