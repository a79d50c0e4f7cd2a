package io.murmur.cluster.message;

import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Fixed;
import org.jspecify.annotations.Nullable;

/**
 * The reply of one replica shard to {@link CompareDigests}. Bit {@code i} of each mask refers to read {@code i} of the
 * request.
 *
 * @param matching the reads that found the expected digest in a cell that is not
 *     {@linkplain PeerReply.SettledState#UNSETTLED unsettled}
 * @param others the reads that get individual replies
 * @param times the change times of the matching reads, in order; null if the replica records none
 */
@Wire(49)
public record DigestsCompared(
        long id,
        long epoch,
        @Fixed long matching,
        @Fixed long others,
        @As("times of matches") @Nullable ChangeTimes times)
        implements PeerMessage, Message.Reply {

    /** Returns the change time of a matching read, or null if it is unknown. */
    public @Nullable ChangeTimes timesOf(int read) {
        return times == null ? null : times.only(Long.bitCount(matching & ((1L << read) - 1)));
    }
}
