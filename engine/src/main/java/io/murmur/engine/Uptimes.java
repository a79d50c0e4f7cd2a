package io.murmur.engine;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.ChangeTime;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.ForwardedResult;
import io.murmur.peer.FullCaches;
import io.murmur.peer.GossipMessage;
import io.murmur.peer.InspectMessage;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ProgressMessage;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.RingMessage;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.Uptime;
import io.murmur.peer.VersionMessage;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.SnapshotRead;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Provides this node's {@link Uptime}, and keeps the last one received from each peer, for {@link SnapshotRead}. The
 * peers' uptimes arrive with replies to reads, and with clock probes while there are no reads. Thread-safe.
 */
final class Uptimes {

    private final Map<NodeId, Uptime> peers = new ConcurrentHashMap<>();
    private final Clock clock;
    private final long process;
    private final long originNanos;

    Uptimes(Clock clock) {
        this.clock = clock;
        this.originNanos = clock.monotonicNanos();
        // Include the wall clock in the process id, because the monotonic clock alone could repeat a value after a
        // reboot.
        this.process = originNanos ^ Long.reverse(clock.wallMillis());
    }

    Uptime now() {
        return new Uptime(process, nanos());
    }

    long nanos() {
        return clock.monotonicNanos() - originNanos;
    }

    /**
     * Records the uptime in a message, if it has one. A reordered message is harmless, because an older uptime is also
     * in the past.
     */
    void receivedFrom(NodeId node, PeerMessage message) {
        Uptime uptime = uptimeIn(message);
        if (uptime != null) {
            peers.put(node, uptime);
        }
    }

    private static @Nullable Uptime uptimeIn(PeerMessage message) {
        return switch (message) {
            case PeerReply.DigestReply reply -> uptimeOf(reply.changeTime());
            case PeerReply.ReadReply reply -> uptimeOf(reply.changeTime());
            case ClockMessage.Probe probe -> probe.uptime();
            case ReplyBatch batch -> {
                Uptime latest = null;
                for (int index = batch.replies().size() - 1; index >= 0 && latest == null; index--) {
                    latest = uptimeIn(batch.replies().get(index));
                }
                yield latest;
            }
            case PeerRequest ignored -> null;
            case PeerReply ignored -> null;
            case RequestBatch ignored -> null;
            case ForwardedOperation ignored -> null;
            case ForwardedResult ignored -> null;
            case TransactionMessage ignored -> null;
            case LeaseMessage ignored -> null;
            case SyncRequest ignored -> null;
            case SyncReply ignored -> null;
            case RingMessage ignored -> null;
            case VersionMessage ignored -> null;
            case GossipMessage ignored -> null;
            case ClockMessage ignored -> null;
            case ProgressMessage ignored -> null;
            case FullCaches ignored -> null;
            case InspectMessage ignored -> null;
            case TrackingMessage ignored -> null;
            case PubSubMessage ignored -> null;
        };
    }

    private static @Nullable Uptime uptimeOf(@Nullable ChangeTime time) {
        return time == null ? null : time.now();
    }

    /** Forgets the nodes that are not members. */
    void ringChanged(Ring ring) {
        peers.keySet().removeIf(node -> ring.member(node) == null);
    }

    SnapshotRead startRead(int keys, Requester client, Ring ring, long wallMillis) {
        return new SnapshotRead(keys, client, nanos(), wallMillis, new HashMap<>(peers), ring.epoch());
    }
}
