package io.murmur.peer.wire;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Accept;
import io.murmur.peer.PeerRequest.VoteWait;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes proposals and batches. Each proposal in a list is written relative to the previous one,
 * because they mostly have similar ballots. Thread-safe.
 */
final class BatchCodec {

    /** The byte before a proposal or its acknowledgement in a list. No type code is negative. */
    private static final int PROPOSAL = -1;

    // The flags of a proposal.
    private static final int IS_BLIND = 1;
    private static final int IS_LIVE = 2;
    private static final int HAS_EXPIRY = 4;
    private static final int HAS_SAME_CACHE = 8;

    private static final int IS_REGIONAL = 16;
    private static final int HAS_STAMP = 32;
    private static final int HAS_AGE = 64;

    // The relation of a version to the one that it is written relative to.
    private static final int NULL = 0;
    private static final int EQUAL = 1;
    private static final int SAME_NODE = 2;
    private static final int UNRELATED = 3;

    private static final Key NO_KEY = Key.of("default", "");
    private static final Accept NONE =
            new Accept(0, 0, 0, NO_KEY, new Cell.Tombstone(Version.ZERO), List.of(), null, null);

    private BatchCodec() {}

    /** Returns the predecessor of the first proposal in a message, whose ballot is close to this version. */
    static void writeBatch(WireWriter out, RequestBatch batch, HeaderCodec header) {
        writeRequests(out, batch.requests(), header);
    }

    @Wire.Reader
    static RequestBatch readBatch(WireReader in, HeaderCodec header, long id) {
        List<PeerRequest> requests = readRequests(in, header);
        MalformedException.check(!requests.isEmpty(), "a batch has no request");
        return new RequestBatch(id, requests);
    }

    static void writePhase(WireWriter out, TransactionMessage.Requests phase, HeaderCodec header) {
        writeVersion(out, phase.priority(), phase.owner());
        writeRequests(out, phase.requests(), header);
    }

    @Wire.Reader
    static TransactionMessage.Requests readPhase(
            WireReader in, HeaderCodec header, long id, long epoch, long deadlineNanos, Version owner) {
        return new TransactionMessage.Requests(
                id, epoch, deadlineNanos, owner, readVersion(in, owner), readRequests(in, header));
    }

    /** Writes replies. The acknowledgement of a proposal takes about four bytes. */
    static void writeReplies(WireWriter out, List<PeerReply> replies) {
        out.writeCount(replies.size(), PeerMessage.MAX_PARTS);
        long lastId = 0;
        for (PeerReply reply : replies) {
            if (reply instanceof PeerReply.Accepted) {
                out.writeByte(PROPOSAL);
                out.writeVarint(reply.id() ^ lastId);
                out.writeVarint(reply.epoch());
            } else {
                PeerFormat.writePeerReply(out, reply);
            }
            lastId = reply.id();
        }
    }

    @Wire.Reader
    static List<PeerReply> readReplies(WireReader in) {
        PeerReply[] replies = new PeerReply[in.readCount(PeerMessage.MAX_PARTS)];
        for (int i = 0; i < replies.length; i++) {
            long lastId = i == 0 ? 0 : replies[i - 1].id();
            replies[i] = in.skipIf(PROPOSAL)
                    ? new PeerReply.Accepted(in.readVarint() ^ lastId, in.readVarint())
                    : PeerFormat.readPeerReply(in);
        }
        return Arrays.asList(replies);
    }

    /** Writes requests, and reads the clock only once for all their times. */
    private static void writeRequests(WireWriter out, List<PeerRequest> requests, HeaderCodec header) {
        HeaderCodec now = header.now();
        out.writeCount(requests.size(), PeerMessage.MAX_PARTS);
        Accept previous = NONE;
        for (PeerRequest request : requests) {
            if (request instanceof Accept accept) {
                out.writeByte(PROPOSAL);
                out.writeVarint(accept.id() ^ previous.id());
                writeAfter(out, accept, now, previous);
                previous = accept;
            } else {
                PeerFormat.writePeerRequest(out, request, now);
            }
        }
    }

    private static List<PeerRequest> readRequests(WireReader in, HeaderCodec header) {
        HeaderCodec now = header.now();
        PeerRequest[] requests = new PeerRequest[in.readCount(PeerMessage.MAX_PARTS)];
        Accept previous = NONE;
        for (int i = 0; i < requests.length; i++) {
            if (in.skipIf(PROPOSAL)) {
                previous = readAfter(in, now, in.readVarint() ^ previous.id(), previous);
                requests[i] = previous;
            } else {
                requests[i] = PeerFormat.readPeerRequest(in, now);
            }
        }
        return Arrays.asList(requests);
    }

    static void writeAccept(WireWriter out, Accept accept, HeaderCodec header) {
        writeAfter(out, accept, header, NONE);
    }

    @Wire.Reader
    static Accept readAccept(WireReader in, HeaderCodec header, long id) {
        return readAfter(in, header, id, NONE);
    }

    private static void writeAfter(WireWriter out, Accept accept, HeaderCodec header, Accept previous) {
        Cell cell = accept.cell();
        long expiry = cell instanceof Cell.Live live ? live.expiresAtMillis() : Cell.NEVER;
        boolean hasSameCache = accept.key().cache().equals(previous.key().cache());
        out.writeByte((accept.isBlind() ? IS_BLIND : 0)
                | (cell instanceof Cell.Live ? IS_LIVE : 0)
                | (expiry == Cell.NEVER ? 0 : HAS_EXPIRY)
                | (hasSameCache ? HAS_SAME_CACHE : 0)
                | (cell.messageStamp() == MessageStamps.NONE ? 0 : HAS_STAMP)
                | (accept.age() == null ? 0 : HAS_AGE)
                | (accept.voteWait() == VoteWait.REGIONAL ? IS_REGIONAL : 0));
        out.writeVarint(accept.epoch());
        header.writeDeadline(out, accept.deadlineNanos());
        if (!hasSameCache) {
            CellCodec.writeCache(out, accept.key().cache());
        }
        CellCodec.writeKeyInCache(out, accept.key());
        writeVersion(out, cell.version(), previous.cell().version());
        writeVersion(out, accept.next(), Objects.requireNonNullElse(previous.next(), cell.version()));
        out.writeCount(accept.links().size(), PeerReply.MAX_LINKS);
        for (int i = 0; i < accept.links().size(); i++) {
            AncestryLink link = accept.links().get(i);
            writeVersion(out, link.version(), cell.version());
            writeVersion(out, link.parent(), parentOr(previous.links(), cell.version()));
            PeerCodec.writeOperations(out, link.operations());
        }
        Version parent = parentOr(accept.links(), Version.ZERO);
        Digest condition = accept.condition();
        writeVersion(out, condition == null ? null : condition.version(), parent);
        if (condition != null) {
            out.writeInt(condition.checksum());
        }
        writeVersion(out, cell.isRewrite() ? cell.lastChange() : null, parent);
        if (cell.messageStamp() != MessageStamps.NONE) {
            out.writeLong(cell.messageStamp());
        }
        if (accept.age() != null) {
            writeVersion(out, accept.age(), cell.version());
        }
        if (expiry != Cell.NEVER) {
            out.writeLong(expiry);
        }
        if (cell instanceof Cell.Live live) {
            writeValue(out, live.value());
        }
    }

    private static Accept readAfter(WireReader in, HeaderCodec header, long id, Accept previous) {
        int flags = in.readCount(IS_BLIND | IS_LIVE | HAS_EXPIRY | HAS_SAME_CACHE | IS_REGIONAL | HAS_STAMP | HAS_AGE);
        long epoch = in.readVarint();
        long deadlineNanos = header.readDeadline(in);
        Key key = CellCodec.readKeyInCache(
                in, (flags & HAS_SAME_CACHE) != 0 ? previous.key().cache() : CellCodec.readCache(in));
        Version version = readVersion(in, previous.cell().version());
        Version next = readOptionalVersion(in, Objects.requireNonNullElse(previous.next(), version));
        Version lastParent = parentOr(previous.links(), version);
        List<AncestryLink> links = FieldCodec.readList(
                in,
                PeerReply.MAX_LINKS,
                from -> new AncestryLink(
                        readVersion(from, version),
                        readOptionalVersion(from, lastParent),
                        PeerCodec.readOperations(from)));
        Version parent = parentOr(links, Version.ZERO);
        Version expected = readOptionalVersion(in, parent);
        Digest condition = expected == null ? null : new Digest(expected, in.readInt());
        Version lastChange = Objects.requireNonNullElse(readOptionalVersion(in, parent), version);
        long stamp = (flags & HAS_STAMP) != 0 ? in.readLong() : MessageStamps.NONE;
        Version age = (flags & HAS_AGE) != 0 ? readVersion(in, version) : null;
        long expiry = (flags & HAS_EXPIRY) != 0 ? in.readLong() : Cell.NEVER;
        Cell cell = (flags & IS_LIVE) != 0
                ? new Cell.Live(version, expiry, readValue(in), lastChange, stamp, false)
                : new Cell.Tombstone(version, lastChange, stamp, false);
        return new Accept(
                id,
                epoch,
                deadlineNanos,
                key,
                cell,
                links,
                next,
                condition,
                (flags & IS_BLIND) != 0,
                (flags & IS_REGIONAL) != 0 ? VoteWait.REGIONAL : VoteWait.ALL,
                age);
    }

    private static Version parentOr(List<AncestryLink> links, Version fallback) {
        return links.isEmpty()
                ? fallback
                : Objects.requireNonNullElse(links.get(0).parent(), fallback);
    }

    private static void writeValue(WireWriter out, TypedValue value) {
        out.writeByte(value.storedCode());
        out.writeBytes(value.storedBytes(), CellCodec.maxBytes(value.storedCode()));
    }

    private static TypedValue readValue(WireReader in) {
        int code = in.readByte();
        return CellCodec.storedValue(code, in.readBytes(CellCodec.maxBytes(code)));
    }

    private static void writeVersion(WireWriter out, @Nullable Version version, Version reference) {
        if (version == null) {
            out.writeByte(NULL);
        } else if (!version.node().equals(reference.node())) {
            out.writeByte(UNRELATED);
            CellCodec.writeVersion(out, version);
        } else if (version.timestamp() == reference.timestamp()) {
            out.writeByte(EQUAL);
        } else {
            out.writeByte(SAME_NODE);
            out.writeVarint(version.timestamp() ^ reference.timestamp());
        }
    }

    private static @Nullable Version readOptionalVersion(WireReader in, Version reference) {
        return in.skipIf(NULL) ? null : readVersion(in, reference);
    }

    private static Version readVersion(WireReader in, Version reference) {
        return switch (in.readByte()) {
            case EQUAL -> reference;
            case SAME_NODE -> new Version(in.readVarint() ^ reference.timestamp(), reference.node());
            case UNRELATED -> CellCodec.readVersion(in);
            default -> throw new MalformedException("invalid version in a proposal");
        };
    }
}
