package io.murmur.cluster.wire;

import io.murmur.cluster.message.ForwardedOperation;
import io.murmur.cluster.message.ForwardedResult;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** Encodes and decodes forwarded operations and their results. */
final class ForwardingCodec {
    private static final int OPERATION = 97;
    private static final int RESULT = 98;

    private ForwardingCodec() {}

    static boolean isType(int type) {
        return type == OPERATION || type == RESULT;
    }

    static void write(WireWriter out, ForwardedOperation request, HeaderCodec header) {
        header.writeRequest(out, OPERATION, request);
        CellCodec.writeKey(out, request.key());
        CellCodec.writeCell(out, request.cell());
        header.writeOrigin(out, request.origin(), null);
    }

    static void write(WireWriter out, ForwardedResult reply) {
        HeaderCodec.writeReply(out, RESULT, reply);
        FieldCodec.writeOptionalVersion(out, reply.version());
        CellCodec.writeCell(out, reply.value());
        out.writeByte(reply.holders());
    }

    static Message read(int type, WireReader in, HeaderCodec header) {
        long id = in.readLong();
        long epoch = in.readVarint();
        return type == OPERATION
                ? new ForwardedOperation(
                        id,
                        epoch,
                        header.readDeadline(in),
                        CellCodec.readKey(in),
                        CellCodec.readOptionalCell(in),
                        header.readOrigin(in, null))
                : new ForwardedResult(
                        id, epoch, FieldCodec.readOptionalVersion(in), CellCodec.readOptionalCell(in), in.readByte());
    }
}
