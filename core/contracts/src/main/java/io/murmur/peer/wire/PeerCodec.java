package io.murmur.peer.wire;

import io.murmur.model.Cell;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the parts of messages between nodes that do not follow the rules of {@link Wire}. */
final class PeerCodec {

    private PeerCodec() {}

    static void writeOrigin(WireWriter out, @Nullable IdempotencyKey origin, HeaderCodec header, Cell cell) {
        header.writeOrigin(out, origin, cell.version());
    }

    @Wire.Reader("origin of cell")
    static @Nullable IdempotencyKey readOrigin(WireReader in, HeaderCodec header, Cell cell) {
        return header.readOrigin(in, cell.version());
    }

    /** Writes the usual empty history as one byte. */
    static void writeHistory(WireWriter out, PeerReply.History history) {
        boolean isEmpty = history.equals(PeerReply.History.NONE);
        FieldCodec.writeBoolean(out, isEmpty);
        if (!isEmpty) {
            PeerFormat.writePeerReplyHistory(out, history);
        }
    }

    @Wire.Reader("history")
    static PeerReply.History readHistory(WireReader in) {
        return in.readBoolean() ? PeerReply.History.NONE : PeerFormat.readPeerReplyHistory(in);
    }

    static void writeOperations(WireWriter out, List<PeerReply.AppliedOperation> operations) {
        FieldCodec.writeList(out, operations, PeerRequest.MAX_OPERATIONS, PeerFormat::writePeerReplyAppliedOperation);
    }

    @Wire.Reader
    static List<PeerReply.AppliedOperation> readOperations(WireReader in) {
        return FieldCodec.readList(in, PeerRequest.MAX_OPERATIONS, PeerFormat::readPeerReplyAppliedOperation);
    }

    static void writeByte(WireWriter out, int value) {
        out.writeByte(value);
    }

    @Wire.Reader("byte")
    static int readByte(WireReader in) {
        return in.readByte();
    }
}
