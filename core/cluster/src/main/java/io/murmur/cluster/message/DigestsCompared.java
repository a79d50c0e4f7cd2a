package io.murmur.cluster.message;

import io.murmur.model.ring.ClusterVersion;
import io.murmur.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * The reply of one replica shard to {@link CompareDigests}. Bit {@code i} of each mask refers to read {@code i} of the
 * request.
 *
 * @param matching the reads that found the expected digest in a cell that is not
 *     {@linkplain PeerReply.SettledState#UNSETTLED unsettled}
 * @param others the reads that get individual replies
 * @param times the change times of the matching reads, in order; null before cluster version 6
 */
public record DigestsCompared(
        long id,
        long epoch,
        long matching,
        long others,
        @Nullable ChangeTimes times) implements PeerMessage, Message.Reply {

    /** Creates a reply without change times. */
    public DigestsCompared(long id, long epoch, long matching, long others) {
        this(id, epoch, matching, others, null);
    }

    /** Returns the change time of a matching read, or null if it is unknown. */
    public @Nullable ChangeTimes timesOf(int read) {
        return times == null ? null : times.only(Long.bitCount(matching & ((1L << read) - 1)));
    }

    @Override
    public int sinceVersion() {
        return times == null ? ClusterVersion.V5 : ClusterVersion.V6;
    }
}
