package io.murmur.quorum.replica;

import io.murmur.cluster.Network;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serves a {@code ReadBatch} on the replica side. The {@link Replica} handles each read individually, and each reply
 * that matches the expected digest is reduced to one bit.
 */
public final class DigestComparison {

    private final Network network;
    private final NodeId coordinator;
    private final @Nullable LastChanges changes;

    /** The read being served; null once the bit mask has been sent. */
    private CompareDigests.@Nullable Read currentRead;

    private boolean isSame;

    private DigestComparison(Network network, NodeId coordinator, @Nullable LastChanges changes) {
        this.changes = changes;
        this.network = network;
        this.coordinator = coordinator;
    }

    /** Serves the reads whose keys belong to this shard. */
    public static void handle(
            QuorumEnvironment environment,
            QuorumSettings settings,
            Replica replica,
            @Nullable LastChanges changes,
            NodeId from,
            CompareDigests request) {
        Ring ring = environment.ring().current();
        List<Key> keys = new ArrayList<>(request.reads().size());
        long localReads = 0;
        for (int index = 0; index < request.reads().size(); index++) {
            Key key = request.reads().get(index).key();
            if (settings.handlesPartition(ring.partitionOf(key.slot()))) {
                keys.add(key);
                localReads |= 1L << index;
            }
        }
        environment.storage().prefetch(keys);
        new DigestComparison(environment.network(), from, changes)
                .serve(
                        replica,
                        request,
                        localReads,
                        ring.epoch(),
                        environment.clock().monotonicNanos());
    }

    private void serve(Replica replica, CompareDigests request, long localReads, long epoch, long arrivedNanos) {
        long same = 0;
        boolean needsMask = false;
        List<Key> sameKeys = new ArrayList<>(Long.bitCount(localReads));
        for (long left = localReads; left != 0; left &= left - 1) {
            CompareDigests.Read read = request.reads().get(Long.numberOfTrailingZeros(left));
            needsMask |= read.hasExpectedDigest();
            currentRead = read;
            isSame = false;
            replica.handle(coordinator, request.request(read), arrivedNanos, reply -> onReply(read.key(), reply));
            if (isSame) {
                same |= Long.lowestOneBit(left);
                sameKeys.add(read.key());
            }
        }
        currentRead = null;
        if (needsMask) {
            network.send(
                    coordinator,
                    new DigestsCompared(
                            request.id(),
                            epoch,
                            same,
                            localReads & ~same,
                            changes == null ? null : changes.timesOf(sameKeys)));
        }
    }

    private void onReply(Key key, PeerReply reply) {
        if (currentRead != null
                && reply instanceof PeerReply.DigestReply found
                && found.id() == currentRead.id()
                && currentRead.expected().equals(found.digest())
                && found.settledState() != PeerReply.SettledState.UNSETTLED) {
            isSame = true;
        } else {
            network.send(coordinator, changes == null ? reply : changes.addTo(reply, key));
        }
    }
}
