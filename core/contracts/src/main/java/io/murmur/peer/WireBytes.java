package io.murmur.peer;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.peer.SyncReply.Head;
import io.murmur.peer.SyncReply.KeyDigest;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.VotedKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Estimates upper bounds for the encoded sizes of keys, cells and replies, in bytes. */
public final class WireBytes {

    /** Size of a version plus either a checksum or a cell type and lengths. */
    private static final int FINGERPRINT = 28;

    private static final int EXPIRY_AND_LENGTH = 16;

    /** Size of a {@link KeyDigest} with a key of typical length. */
    public static final int PER_KEY_DIGEST = FINGERPRINT + 32;

    public static final int PER_SLOT_DIGEST = 24;

    public static final int PER_ROOT = 14;

    public static final int PER_PARTITION = 2;

    /** Size of the ids, ballots and times of a request or reply. */
    private static final int PER_PART = 96;

    private WireBytes() {}

    public static long of(PeerRequest request) {
        return PER_PART
                + switch (request) {
                    case PeerRequest.Lookup it -> of(it.key());
                    case PeerRequest.Accept it -> of(it.key(), it.cell()) + ofLinks(it.links());
                    case PeerRequest.Write it -> of(it.key(), it.cell());
                    case PeerRequest.PrepareClear it -> of(it.key());
                    case PeerRequest.Lock it -> of(it.key());
                    case PeerRequest.Hint it -> of(it.key(), it.cell());
                    case PeerRequest.Prepare it ->
                        of(it.key()) + (long) FINGERPRINT * it.operations().size();
                };
    }

    public static long of(PeerReply reply) {
        if (reply instanceof PeerReply.Promised it) {
            return PER_PART + ofValue(it.cell()) + ofLinks(it.links()) + ofOperations(it.applied());
        }
        return PER_PART + (reply instanceof PeerReply.ReadReply it ? ofValue(it.cell()) : 0);
    }

    private static long ofValue(@Nullable Cell cell) {
        return cell == null ? 0 : cell.weightBytes();
    }

    private static long ofLinks(List<PeerReply.AncestryLink> links) {
        long bytes = 0;
        for (int i = 0; i < links.size(); i++) {
            bytes += 2 * FINGERPRINT + ofOperations(links.get(i).operations());
        }
        return bytes;
    }

    private static long ofOperations(List<PeerReply.AppliedOperation> operations) {
        long bytes = 0;
        for (int i = 0; i < operations.size(); i++) {
            bytes += FINGERPRINT + operations.get(i).resultBytes();
        }
        return bytes;
    }

    public static long of(Key key) {
        return 8L + key.cache().length() + key.bytes().length;
    }

    public static long of(VotedKey key) {
        Cell cell = key.cell();
        return FINGERPRINT + (cell == null ? of(key.key()) : of(key.key(), cell));
    }

    public static long of(KeyedCell entry) {
        return of(entry.key(), entry.cell());
    }

    public static long of(Key key, CellView cell) {
        return of(key)
                + FINGERPRINT
                + (cell.isRewrite() ? FINGERPRINT : 0)
                + (cell.valueLength() < 0 ? 0 : EXPIRY_AND_LENGTH + cell.valueLength());
    }

    public static long of(KeyDigest key) {
        return of(key.key()) + FINGERPRINT;
    }

    public static long of(Head head) {
        return of(head.key()) + FINGERPRINT + EXPIRY_AND_LENGTH;
    }

    public static long of(SyncReply reply) {
        return switch (reply) {
            case SyncReply.Entries m ->
                m.entries().stream().mapToLong(WireBytes::of).sum();
            case SyncReply.SlotDigestsReply m ->
                (long) PER_SLOT_DIGEST * m.digests().size();
            case SyncReply.SlotVersionsReply m ->
                m.keys().stream().mapToLong(WireBytes::of).sum();
            case SyncReply.LeafDigestsReply m ->
                (long) PER_SLOT_DIGEST * m.digests().size();
            case SyncReply.HeadsReply m ->
                m.heads().stream().mapToLong(WireBytes::of).sum();
            case SyncReply.RootsReply m ->
                (long) PER_PARTITION * (m.equal().size() + m.different().size());
            case SyncReply.Purged m -> (long) PER_PARTITION * m.partitions().size();
            case SyncReply.KeysCounted m -> (long) PER_SLOT_DIGEST * m.covered();
            case SyncReply.PushAck ignored -> 0;
            case SyncReply.Refused ignored -> 0;
        };
    }
}
