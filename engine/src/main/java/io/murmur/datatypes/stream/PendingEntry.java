package io.murmur.datatypes.stream;

import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/**
 * Records that an entry was delivered to a consumer and has not been acknowledged. The entry may have been deleted.
 *
 * @param deliveredMillis the time of the last delivery; for a {@linkplain #isReleased released} entry, a small number
 *     that increases with each release; for a {@linkplain #isDelayed delayed} entry, the time at which it is due
 */
public record PendingEntry(StreamId id, byte[] consumer, long deliveredMillis, long deliveryCount) {

    /** Returns whether the entry waits for a new consumer; see {@link ConsumerGroup#release}. */
    public boolean isReleased() {
        return ConsumerGroup.isReleased(consumer);
    }

    /** Returns whether the entry was {@linkplain ConsumerGroup#delay delayed}. It may be due. */
    public boolean isDelayed() {
        return ConsumerGroup.isDelayed(consumer);
    }

    /** Returns whether the entry is due, is released, or was last delivered at least {@code minIdleMillis} ago. */
    public boolean isIdle(long minIdleMillis, long nowMillis) {
        return isDelayed() ? deliveredMillis <= nowMillis : isReleased() || idleMillis(nowMillis) >= minIdleMillis;
    }

    /** Returns the delivery count after one more delivery. It does not overflow. */
    public long nextDeliveryCount() {
        return deliveryCount == Long.MAX_VALUE ? deliveryCount : deliveryCount + 1;
    }

    /** Returns the time since the last delivery. It is never negative, although the clocks of nodes differ. */
    public long idleMillis(long nowMillis) {
        return Math.max(0, nowMillis - deliveredMillis);
    }

    static PendingEntry decode(byte[] key, byte[] value) {
        WireReader in = new WireReader(value);
        return new PendingEntry(
                StreamId.of(key), in.readBytes(ConsumerGroup.MAX_NAME_BYTES), in.readVarint(), in.readVarint());
    }

    byte[] encode() {
        WireWriter out = new WireWriter();
        out.writeBytes(consumer, ConsumerGroup.MAX_NAME_BYTES);
        out.writeVarint(deliveredMillis);
        out.writeVarint(deliveryCount);
        return out.toByteArray();
    }
}
