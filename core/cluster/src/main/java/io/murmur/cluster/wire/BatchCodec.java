package io.murmur.cluster.wire;

import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.WritesStored;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** Encodes and decodes batched reads and writes, and their replies. */
final class BatchCodec {

    private static final int COMPARE = 36;
    private static final int COMPARED = 49;
    private static final int COMPARED_WITH_TIMES = 126;
    private static final int STORE = 37;
    private static final int STORED = 38;

    private BatchCodec() {}

    static boolean isType(int type) {
        return type == COMPARE || type == COMPARED || type == COMPARED_WITH_TIMES || type == STORE || type == STORED;
    }

    static void write(WireWriter out, CompareDigests request, HeaderCodec header) {
        header.writeRequest(out, COMPARE, request);
        out.writeCount(request.reads().size(), CompareDigests.MAX_READS);
        for (CompareDigests.Read read : request.reads()) {
            out.writeLong(read.id());
            out.writeVarint(read.epoch());
            CellCodec.writeKey(out, read.key());
            FieldCodec.writeBoolean(out, read.countsAsAccess());
            CellCodec.writeDigest(out, read.expected());
        }
    }

    static void write(WireWriter out, DigestsCompared reply) {
        HeaderCodec.writeReply(out, reply.times() == null ? COMPARED : COMPARED_WITH_TIMES, reply);
        out.writeLong(reply.matching());
        out.writeLong(reply.others());
        if (reply.times() != null) {
            ClockCodec.writeTimes(out, reply.times());
        }
    }

    static void write(WireWriter out, StoreWrites request, HeaderCodec header) {
        HeaderCodec now = header.now();
        now.writeRequest(out, STORE, request);
        out.writeCount(request.writes().size(), PeerCalls.MAX_PARTS);
        for (PeerRequest.Store write : request.writes()) {
            PeerCodec.write(out, write, now);
        }
    }

    static void write(WireWriter out, WritesStored reply) {
        HeaderCodec.writeReply(out, STORED, reply);
        out.writeLong(reply.stored());
    }

    static Message read(int type, WireReader in, HeaderCodec header) {
        long id = in.readLong();
        long epoch = in.readVarint();
        return switch (type) {
            case COMPARE ->
                new CompareDigests(
                        id,
                        epoch,
                        header.readDeadline(in),
                        FieldCodec.readList(in, CompareDigests.MAX_READS, BatchCodec::readOne));
            case COMPARED -> new DigestsCompared(id, epoch, in.readLong(), in.readLong());
            case COMPARED_WITH_TIMES -> {
                long matching = in.readLong();
                yield new DigestsCompared(
                        id, epoch, matching, in.readLong(), ClockCodec.readTimes(in, Long.bitCount(matching)));
            }
            case STORE -> readWrites(id, epoch, in, header.now());
            default -> new WritesStored(id, epoch, in.readLong());
        };
    }

    private static StoreWrites readWrites(long id, long epoch, WireReader in, HeaderCodec now) {
        return new StoreWrites(
                id,
                epoch,
                now.readDeadline(in),
                FieldCodec.readList(in, PeerCalls.MAX_PARTS, from -> PeerCodec.readStore(from, now)));
    }

    private static CompareDigests.Read readOne(WireReader in) {
        return new CompareDigests.Read(
                in.readLong(), in.readVarint(), CellCodec.readKey(in), in.readBoolean(), CellCodec.readDigest(in));
    }
}
