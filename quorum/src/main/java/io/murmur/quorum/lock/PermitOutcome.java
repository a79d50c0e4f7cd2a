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
 * @param conflict the error message if the name is in use with other parameters, otherwise null
 * @param readyClaims the queued claims that can now acquire their permits
 */
record PermitOutcome(PermitResult result, @Nullable String conflict, List<Long> readyClaims) {
    private static final int MAX_MESSAGE_BYTES = 1024;

    /** Returns the outcome for a request whose parameters differ from those in use. */
    static PermitOutcome conflicting(String current, String requested) {
        return new PermitOutcome(
                PermitResult.REJECTED,
                "is in use with " + current + ", not " + requested
                        + "; use the same limit in all clients, or a new name",
                List.of());
    }

    ClientReply.Result toReply(Key key) {
        return conflict == null
                ? result.toReply()
                : new ClientReply.Failed(new Failure.BadRequest(key + " " + conflict));
    }

    /** Encodes the part of the outcome that a retried request needs. */
    byte[] encode() {
        WireWriter out = new WireWriter();
        out.writeByte(result.isGranted() ? 1 : 0);
        out.writeLong(result.value());
        if (conflict != null) {
            out.writeText(conflict, MAX_MESSAGE_BYTES);
        }
        return out.toByteArray();
    }

    static PermitOutcome decode(byte[] encoded) {
        WireReader in = new WireReader(encoded);
        PermitResult result = new PermitResult(in.readBoolean(), in.readLong());
        return new PermitOutcome(result, in.remaining() == 0 ? null : in.readText(MAX_MESSAGE_BYTES), List.of());
    }
}
