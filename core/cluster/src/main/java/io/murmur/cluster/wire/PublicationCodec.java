package io.murmur.cluster.wire;

import io.murmur.cluster.message.Publication;
import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** Publications in bytes. */
final class PublicationCodec {

    static final int TYPE = 90;

    private PublicationCodec() {}

    static void write(WireWriter out, Publication message) {
        out.writeByte(TYPE);
        out.writeLong(message.id());
        out.writeText(message.cache(), CacheSettings.MAX_NAME_LENGTH);
        out.writeByte(message.isSharded() ? 1 : 0);
        out.writeBytes(message.channel(), Limits.KEY_CEILING_BYTES);
        out.writeBytes(message.content(), Limits.VALUE_CEILING_BYTES);
    }

    static Publication read(WireReader in) {
        return new Publication(
                in.readLong(),
                in.readText(CacheSettings.MAX_NAME_LENGTH),
                in.readBoolean(),
                in.readBytes(Limits.KEY_CEILING_BYTES),
                in.readBytes(Limits.VALUE_CEILING_BYTES));
    }
}
