package io.murmur.kernel.wire;

import io.murmur.kernel.message.CompareDigests;
import io.murmur.kernel.message.DigestsCompared;
import io.murmur.kernel.message.Message;

/** Codec of many reads in one message, and of the reply. */
final class ComparisonCodec {

    private static final int COMPARE = 36;
    private static final int COMPARED = 49;

    private ComparisonCodec() {}

    static boolean isType(int type) {
        return type == COMPARE || type == COMPARED;
    }

    static void write(WireWriter out, CompareDigests request, HeaderCodec header) {
        header.writeRequest(out, COMPARE, request);
        out.writeCount(request.reads().size(), CompareDigests.MAX_READS);
        for (CompareDigests.Read read : request.reads()) {
            out.writeLong(read.id());
            out.writeVarint(read.epoch());
            CellCodec.writeKey(out, read.key());
            FieldCodec.writeBoolean(out, read.isUse());
            CellCodec.writeDigest(out, read.expected());
        }
    }

    static void write(WireWriter out, DigestsCompared reply) {
        HeaderCodec.writeReply(out, COMPARED, reply);
        out.writeLong(reply.same());
        out.writeLong(reply.others());
    }

    static Message read(int type, WireReader in, HeaderCodec header) {
        long id = in.readLong();
        long epoch = in.readVarint();
        return type == COMPARED
                ? new DigestsCompared(id, epoch, in.readLong(), in.readLong())
                : new CompareDigests(
                        id,
                        epoch,
                        header.readDeadline(in),
                        FieldCodec.readList(in, CompareDigests.MAX_READS, ComparisonCodec::readOne));
    }

    private static CompareDigests.Read readOne(WireReader in) {
        return new CompareDigests.Read(
                in.readLong(), in.readVarint(), CellCodec.readKey(in), in.readBoolean(), CellCodec.readDigest(in));
    }
}
