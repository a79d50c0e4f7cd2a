package io.murmur.cluster.wire;

import io.murmur.cluster.message.VersionMessage;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** Encodes and decodes {@link VersionMessage}s. */
final class VersionCodec {

    private static final int QUERY = 120;
    private static final int PLEDGE = 121;
    private static final int SUPPORTED = 122;

    private VersionCodec() {}

    static boolean isType(int type) {
        return type >= QUERY && type <= SUPPORTED;
    }

    static void write(WireWriter out, VersionMessage message) {
        if (message instanceof VersionMessage.Query m) {
            out.writeByte(QUERY);
            out.writeLong(m.id());
        } else if (message instanceof VersionMessage.Pledge m) {
            out.writeByte(PLEDGE);
            out.writeLong(m.id());
            out.writeVarint(m.epoch());
            out.writeCount(m.version(), Integer.MAX_VALUE);
        } else if (message instanceof VersionMessage.Supported m) {
            out.writeByte(SUPPORTED);
            out.writeLong(m.id());
            FieldCodec.writeVersions(out, m.versions());
        }
    }

    static VersionMessage read(int type, WireReader in) {
        long id = in.readLong();
        return switch (type) {
            case QUERY -> new VersionMessage.Query(id);
            case PLEDGE -> new VersionMessage.Pledge(id, in.readVarint(), in.readCount(Integer.MAX_VALUE));
            case SUPPORTED -> new VersionMessage.Supported(id, FieldCodec.readVersions(in));
            default -> throw new MalformedException("unknown version message type: " + type);
        };
    }
}
