package io.murmur.protocol.wire;

import io.murmur.model.Cell;
import io.murmur.model.Checksums;
import io.murmur.model.Consistency;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.ClientRequest.OneKey;
import io.murmur.protocol.ClientRequest.Step;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.protocol.schema.Wire;
import java.security.MessageDigest;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the requests of a client's transaction. Their operations are encoded as ordinary requests. */
public final class CommitCodec {

    private CommitCodec() {}

    /**
     * Returns at most 32 bytes that identify what an application can see of a result. They do not depend on versions,
     * expiry times, the pages of a large value, or the text of a failure.
     */
    public static byte[] fingerprint(ClientReply.Result result) {
        WireWriter out = new WireWriter();
        if (result instanceof ClientReply.Value value) {
            Cell.Live cell = value.cell();
            writeVisible(out, cell == null ? null : cell.value());
        } else if (result instanceof ClientReply.Changed changed) {
            FieldCodec.writeBoolean(out, changed.applied());
            writeVisible(out, changed.value());
        } else if (result instanceof Elements elements) {
            ClientFormat.writeClientReplyElements(out, elements.withEffect(Elements.KeyEffect.NONE));
        }
        if (out.size() < Step.MAX_FINGERPRINT_BYTES) {
            return out.toByteArray();
        }
        MessageDigest digest = Checksums.newSha256();
        digest.update(out.array(), 0, out.size());
        return digest.digest();
    }

    /** Like {@link #fingerprint(ClientReply.Result)}, but also ignores a remaining TTL, which differs at each commit. */
    public static byte[] fingerprint(ClientRequest.OneKey request, ClientReply.Result result) {
        return fingerprint(
                result instanceof Elements ttl && readsTtl(request) ? Elements.of(Math.min(1, ttl.number())) : result);
    }

    private static boolean readsTtl(ClientRequest.OneKey request) {
        return request instanceof ClientRequest.View view
                && (view.operation().type() == Opcode.COLLECTION_TTL
                        || view.operation().type() == Opcode.MAP_TTL);
    }

    private static void writeVisible(WireWriter out, @Nullable TypedValue value) {
        FieldCodec.writeBoolean(out, value != null);
        if (value != null) {
            CellCodec.writeValue(out, value.isPaged() ? value.withBytes(new byte[0]) : value);
        }
    }

    static void writeOperation(WireWriter out, OneKey request) {
        ClientFormat.writeClientRequestOneKey(out, request, HeaderCodec.NESTED);
    }

    @Wire.Reader("operation")
    static OneKey readOperation(WireReader in) {
        return ClientFormat.readClientRequestOneKey(in, HeaderCodec.NESTED);
    }

    static void writeOperations(WireWriter out, List<OneKey> requests) {
        FieldCodec.writeList(out, requests, Commit.MAX_STEPS, CommitCodec::writeOperation);
    }

    @Wire.Reader("operations on one key")
    static List<OneKey> readOperations(WireReader in) {
        List<OneKey> requests = FieldCodec.readList(in, Commit.MAX_STEPS, CommitCodec::readOperation);
        MalformedException.check(
                !requests.isEmpty()
                        && requests.stream()
                                .allMatch(each ->
                                        each.key().equals(requests.get(0).key())),
                "a preview needs requests for exactly one key");
        return requests;
    }

    static void writeUuid(WireWriter out, UUID id) {
        out.writeLong(id.getMostSignificantBits());
        out.writeLong(id.getLeastSignificantBits());
    }

    @Wire.Reader
    static UUID readUuid(WireReader in) {
        return new UUID(in.readLong(), in.readLong());
    }

    @Wire.Reader
    static Commit readCommit(
            long id,
            long epoch,
            long deadlineNanos,
            List<Step> steps,
            Consistency level,
            @Nullable CommitId commitId,
            @Nullable IdempotencyKey origin,
            long lockId) {
        if (steps.isEmpty() || !level.isSerial() || (commitId != null && origin == null)) {
            throw new MalformedException("a commit needs a step, a serial level, and an origin if it has a commit id");
        }
        return new Commit(id, epoch, deadlineNanos, steps, level, commitId, origin, lockId);
    }
}
