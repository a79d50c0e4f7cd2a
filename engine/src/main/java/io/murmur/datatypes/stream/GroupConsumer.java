package io.murmur.datatypes.stream;

import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/**
 * A member of a consumer group.
 *
 * @param seenMillis when it last tried to read or claim entries; see {@link ConsumerGroup#markSeen}
 * @param activeMillis when it last became the owner of a pending entry, or {@link #NEVER_ACTIVE}
 */
public record GroupConsumer(byte[] name, long seenMillis, long activeMillis) {

    public static final long NEVER_ACTIVE = -1;

    static GroupConsumer decode(byte[] name, byte[] value) {
        WireReader in = new WireReader(value);
        return new GroupConsumer(name, in.readVarint(), in.readVarint());
    }

    byte[] encode() {
        WireWriter out = new WireWriter();
        out.writeVarint(seenMillis);
        out.writeVarint(activeMillis);
        return out.toByteArray();
    }
}
