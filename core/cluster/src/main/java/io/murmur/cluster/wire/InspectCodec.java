package io.murmur.cluster.wire;

import io.murmur.cluster.message.InspectMessage;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** Encodes and decodes {@link InspectMessage}s. */
final class InspectCodec {

    private static final int QUERY = 117;
    private static final int ANSWER = 118;
    private static final int FAILED = 119;

    private InspectCodec() {}

    static boolean isType(int type) {
        return type >= QUERY && type <= FAILED;
    }

    static void write(WireWriter out, InspectMessage message) {
        if (message instanceof InspectMessage.Query m) {
            out.writeByte(QUERY);
            out.writeLong(m.id());
            out.writeText(m.name(), InspectMessage.MAX_NAME_BYTES);
        } else if (message instanceof InspectMessage.Answer m) {
            out.writeByte(ANSWER);
            out.writeLong(m.id());
            out.writeBytes(m.json(), InspectMessage.MAX_ANSWER_BYTES);
        } else if (message instanceof InspectMessage.Failed m) {
            out.writeByte(FAILED);
            out.writeLong(m.id());
            out.writeTruncatedText(m.reason(), InspectMessage.MAX_REASON_BYTES);
        }
    }

    static InspectMessage read(int type, WireReader in) {
        long id = in.readLong();
        return switch (type) {
            case QUERY -> new InspectMessage.Query(id, in.readText(InspectMessage.MAX_NAME_BYTES));
            case ANSWER -> new InspectMessage.Answer(id, in.readBytes(InspectMessage.MAX_ANSWER_BYTES));
            default -> new InspectMessage.Failed(id, in.readText(InspectMessage.MAX_REASON_BYTES));
        };
    }
}
