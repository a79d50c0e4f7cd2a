package io.murmur.protocol.wire;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.ClientRequest.OneKey;
import io.murmur.protocol.ClientRequest.Preview;
import io.murmur.protocol.ClientRequest.Step;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.ViewOperation.Opcode;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the requests of a client's transaction. Their operations are encoded as ordinary requests. */
public final class CommitCodec {

    /** The size of a SHA-256 hash. A shorter result is its own fingerprint. */
    private static final int HASH_BYTES = 32;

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
            ViewCodec.write(out, elements.withEffect(Elements.KeyEffect.NONE));
        }
        if (out.size() < HASH_BYTES) {
            return out.toByteArray();
        }
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(out.array(), 0, out.size());
            return digest.digest();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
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

    /** Encodes one step as a {@link Commit} does. */
    public static void writeStep(WireWriter out, Step step) {
        ClientCodec.write(out, step.request(), HeaderCodec.NESTED);
        byte[] expected = step.expected();
        FieldCodec.writeBoolean(out, expected != null);
        if (expected != null) {
            out.writeBytes(expected, HASH_BYTES);
        }
    }

    /** Decodes the output of {@link #writeStep}. */
    public static Step readStep(WireReader in) {
        return new Step(readOperation(in), in.readBoolean() ? in.readBytes(HASH_BYTES) : null);
    }

    private static OneKey readOperation(WireReader in) {
        int type = in.readByte();
        if (!ClientCodec.isOneKeyRequest(type)) {
            throw new MalformedException("a transaction cannot contain a message of type " + type);
        }
        HeaderCodec header = HeaderCodec.NESTED;
        return (OneKey)
                ClientCodec.readRequest(type, in.readLong(), in.readVarint(), header.readDeadline(in), in, header);
    }

    static void write(WireWriter out, Commit commit, HeaderCodec header) {
        out.writeCount(commit.steps().size(), Commit.MAX_STEPS);
        commit.steps().forEach(step -> writeStep(out, step));
        FieldCodec.writeLevel(out, commit.level());
        CommitId id = commit.commitId();
        FieldCodec.writeBoolean(out, id != null);
        if (id != null) {
            out.writeLong(id.session().getMostSignificantBits());
            out.writeLong(id.session().getLeastSignificantBits());
            out.writeVarint(id.sequence());
        }
        header.writeOrigin(out, commit.origin(), null);
    }

    static Commit readCommit(long id, long epoch, long deadline, WireReader in, HeaderCodec header) {
        List<Step> steps = FieldCodec.readList(in, Commit.MAX_STEPS, CommitCodec::readStep);
        Consistency level = FieldCodec.readLevel(in);
        if (steps.isEmpty() || level == null || !level.isSerial()) {
            throw new MalformedException("a commit needs at least one step, and a serial level");
        }
        CommitId commitId =
                in.readBoolean() ? new CommitId(new UUID(in.readLong(), in.readLong()), in.readVarint()) : null;
        IdempotencyKey origin = commitId == null ? header.readOrigin(in, null) : header.readOperation(in);
        return new Commit(id, epoch, deadline, steps, level, commitId, origin);
    }

    static void write(WireWriter out, Preview preview) {
        out.writeCount(preview.requests().size(), Commit.MAX_STEPS);
        preview.requests().forEach(request -> ClientCodec.write(out, request, HeaderCodec.NESTED));
        FieldCodec.writeLevel(out, preview.level());
        out.writeLong(preview.copyId());
        out.writeCount(preview.omittedWrites(), Commit.MAX_STEPS);
    }

    static Preview readPreview(long id, long epoch, long deadline, WireReader in) {
        List<OneKey> requests = FieldCodec.readList(in, Commit.MAX_STEPS, CommitCodec::readOperation);
        if (requests.isEmpty()
                || !requests.stream()
                        .allMatch(each -> each.key().equals(requests.get(0).key()))) {
            throw new MalformedException("a preview needs requests for exactly one key");
        }
        return new Preview(
                id, epoch, deadline, requests, FieldCodec.readLevel(in), in.readLong(), in.readCount(Commit.MAX_STEPS));
    }
}
