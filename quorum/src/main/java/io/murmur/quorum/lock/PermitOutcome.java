package io.murmur.quorum.lock;

import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure;
import io.murmur.protocol.lock.PermitResult;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of an operation on a lease table or token bucket.
 *
 * @param error the reason why the request can never succeed, otherwise null
 * @param readyClaims the queued claims that can now acquire their permits
 */
record PermitOutcome(PermitResult result, @Nullable String error, List<Long> readyClaims) {
    private static final int MAX_MESSAGE_BYTES = 1024;
    private static final int GRANTED = 1;
    private static final int HAS_PERMITS = 2;

    static PermitOutcome of(PermitResult result) {
        return new PermitOutcome(result, null, List.of());
    }

    ClientReply.Result toReply(Key key) {
        return error == null ? result.toReply() : new ClientReply.Failed(new Failure.BadRequest(key + " " + error));
    }

    /** Encodes the part of the outcome that a retried request needs. */
    byte[] encode() {
        WireWriter out = new WireWriter();
        out.writeByte((result.isGranted() ? GRANTED : 0) | (result.permits() != 0 ? HAS_PERMITS : 0));
        out.writeLong(result.value());
        if (result.permits() != 0) {
            out.writeInt(result.permits());
        }
        if (error != null) {
            out.writeText(error, MAX_MESSAGE_BYTES);
        }
        return out.toByteArray();
    }

    static PermitOutcome decode(byte[] encoded) {
        WireReader in = new WireReader(encoded);
        byte flags = in.readByte();
        PermitResult result =
                new PermitResult((flags & GRANTED) != 0, in.readLong(), (flags & HAS_PERMITS) != 0 ? in.readInt() : 0);
        return new PermitOutcome(result, in.remaining() == 0 ? null : in.readText(MAX_MESSAGE_BYTES), List.of());
    }
}
