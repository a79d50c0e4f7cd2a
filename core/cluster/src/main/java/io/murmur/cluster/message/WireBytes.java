package io.murmur.cluster.message;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.KeyDigest;
import io.murmur.model.CellView;
import io.murmur.model.Key;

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

    private WireBytes() {}

    public static long of(Key key) {
        return 8L + key.cache().length() + key.bytes().length;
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
