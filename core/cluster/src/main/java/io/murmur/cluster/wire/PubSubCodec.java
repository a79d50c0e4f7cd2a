package io.murmur.cluster.wire;

import io.murmur.cluster.message.PubSubMessage;
import io.murmur.cluster.message.Publication;
import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** Encodes and decodes {@link PubSubMessage}s. */
final class PubSubCodec {

    private static final int DATA = 100;
    private static final int HEARTBEAT = 101;
    private static final int ACK = 102;
    private static final int DATA_WITH_ORIGIN = 106;

    private PubSubCodec() {}

    static boolean isType(int type) {
        return (type >= DATA && type <= ACK) || type == DATA_WITH_ORIGIN;
    }

    static void write(WireWriter out, PubSubMessage message) {
        if (message instanceof PubSubMessage.Data data) {
            writeHeader(out, data.publication().origin() == null ? DATA : DATA_WITH_ORIGIN, data.id(), data.offset());
            out.writeVarint(data.acknowledged());
            writePublication(out, data.publication());
        } else if (message instanceof PubSubMessage.Heartbeat heartbeat) {
            writeHeader(out, HEARTBEAT, heartbeat.id(), heartbeat.offset());
            out.writeVarint(heartbeat.acknowledged());
            out.writeByte(heartbeat.isLast() ? 1 : 0);
        } else if (message instanceof PubSubMessage.Ack ack) {
            writeHeader(out, ACK, ack.id(), ack.offset());
            out.writeByte(ack.isLast() ? 1 : 0);
        }
    }

    private static void writeHeader(WireWriter out, int type, long id, long offset) {
        out.writeByte(type);
        out.writeLong(id);
        out.writeVarint(offset);
    }

    private static void writePublication(WireWriter out, Publication publication) {
        out.writeText(publication.cache(), CacheSettings.MAX_NAME_LENGTH);
        out.writeText(publication.source(), CacheSettings.MAX_NAME_LENGTH);
        out.writeByte(publication.isSharded() ? 1 : 0);
        out.writeBytes(publication.channel(), TopicMessage.MAX_CHANNEL_BYTES);
        out.writeBytes(publication.content(), Limits.VALUE_CEILING_BYTES);
        if (publication.origin() != null) {
            out.writeLong(publication.origin().publisher());
            out.writeVarint(publication.origin().sequence());
        }
    }

    static PubSubMessage read(int type, WireReader in) {
        long id = in.readLong();
        long offset = in.readVarint();
        return switch (type) {
            case DATA, DATA_WITH_ORIGIN ->
                new PubSubMessage.Data(id, offset, in.readVarint(), readPublication(in, type == DATA_WITH_ORIGIN));
            case HEARTBEAT -> new PubSubMessage.Heartbeat(id, offset, in.readVarint(), in.readBoolean());
            default -> new PubSubMessage.Ack(id, offset, in.readBoolean());
        };
    }

    private static Publication readPublication(WireReader in, boolean hasOrigin) {
        return new Publication(
                in.readText(CacheSettings.MAX_NAME_LENGTH),
                in.readText(CacheSettings.MAX_NAME_LENGTH),
                in.readBoolean(),
                in.readBytes(TopicMessage.MAX_CHANNEL_BYTES),
                in.readBytes(Limits.VALUE_CEILING_BYTES),
                hasOrigin ? new MessageOrigin(in.readLong(), in.readVarint()) : null);
    }
}
