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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An owner's side of a {@code ReadBatch}: the {@link Replica} serves each read as if it had come alone, and the replies that say what was expected become one bit each. */
public final class DigestComparison implements Consumer<PeerReply> {

    private final Network network;
    private final NodeId coordinator;

    /** They leave behind the bits: only by those does the coordinator come to wait for them. */
    private final List<PeerReply> heldBack = new ArrayList<>();

    /** The read that is being served; null once the bits have left. */
    private CompareDigests.@Nullable Read served;

    private boolean isSame;

    private DigestComparison(Network network, NodeId coordinator) {
        this.network = network;
        this.coordinator = coordinator;
    }

    /** Answers those reads whose keys are this shard's. */
    public static void answer(
            QuorumEnvironment environment,
            QuorumSettings settings,
            Replica replica,
            NodeId from,
            CompareDigests request) {
        Ring ring = environment.ring().current();
        List<Key> keys = new ArrayList<>(request.reads().size());
        long own = 0;
        for (int place = 0; place < request.reads().size(); place++) {
            Key key = request.reads().get(place).key();
            if (settings.isOwn(ring.partitionOf(key.slot()))) {
                keys.add(key);
                own |= 1L << place;
            }
        }
        environment.storage().expect(keys);
        new DigestComparison(environment.network(), from)
                .serve(replica, request, own, ring.epoch(), environment.clock().monotonicNanos());
    }

    private void serve(Replica replica, CompareDigests request, long own, long epoch, long arrivedNanos) {
        long same = 0;
        for (long left = own; left != 0; left &= left - 1) {
            CompareDigests.Read read = request.reads().get(Long.numberOfTrailingZeros(left));
            served = read;
            isSame = false;
            replica.handle(coordinator, request.request(read), arrivedNanos, this);
            same |= isSame ? Long.lowestOneBit(left) : 0;
        }
        served = null;
        network.send(coordinator, new DigestsCompared(request.id(), epoch, same, own & ~same));
        heldBack.forEach(this);
    }

    @Override
    public void accept(PeerReply reply) {
        if (served == null) {
            network.send(coordinator, reply);
        } else if (reply instanceof PeerReply.DigestReply found
                && found.id() == served.id()
                && served.expected().equals(found.digest())
                && found.standing() != PeerReply.Standing.UNSETTLED) {
            isSame = true;
        } else {
            heldBack.add(reply);
        }
    }
}
