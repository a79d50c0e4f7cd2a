package io.murmur.cluster.wire;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncReply.Head;
import io.murmur.cluster.message.SyncReply.KeyDigest;
import io.murmur.cluster.message.SyncReply.KeySetDigest;
import io.murmur.cluster.message.SyncReply.SlotDigest;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FailureCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the fields of {@link SyncRequest} and {@link SyncReply} messages that follow the common header.
 */
final class SyncCodec {

    private static final int MATCHING_HEADS = 68;
    private static final int HEADS_EXTENDED = 69;
    private static final int PAGE = 70;
    private static final int SLOT_DIGESTS = 71;
    private static final int SLOT_VERSIONS = 72;
    private static final int CELLS = 73;
    private static final int PUSH = 74;
    private static final int PURGE = 75;
    private static final int ROOTS = 76;
    private static final int LEAF_DIGESTS = 77;
    private static final int HEADS = 78;
    private static final int COUNT_KEYS = 79;
    private static final int ENTRIES = 80;
    private static final int SLOT_DIGESTS_REPLY = 81;
    private static final int SLOT_VERSIONS_REPLY = 82;
    private static final int REFUSED = 83;
    private static final int PUSH_ACK = 84;
    private static final int PURGED = 85;
    private static final int ROOTS_REPLY = 86;
    private static final int LEAF_DIGESTS_REPLY = 87;
    private static final int HEADS_REPLY = 88;
    private static final int KEYS_COUNTED = 89;
    private static final int COUNT_KEYS_EXTENDED = 123;
    private static final int HEADS_REPLY_EXTENDED = 124;
    private static final int KEYS_COUNTED_EXTENDED = 125;

    /** Maximum number of entries in one reply. In practice, the frame size limit is reached first. */
    private static final int MAX_ENTRIES = 1 << 20;

    private static final int MAX_KIND = KeyKind.values().length - 1;

    private SyncCodec() {}

    static boolean isRequest(int type) {
        return (type >= MATCHING_HEADS && type <= COUNT_KEYS) || type == COUNT_KEYS_EXTENDED;
    }

    static boolean isReply(int type) {
        return (type >= ENTRIES && type <= KEYS_COUNTED)
                || type == HEADS_REPLY_EXTENDED
                || type == KEYS_COUNTED_EXTENDED;
    }

    static int typeOf(SyncRequest request) {
        if (request instanceof SyncRequest.NextEntries) {
            return PAGE;
        }
        if (request instanceof SyncRequest.SlotDigests) {
            return SLOT_DIGESTS;
        }
        if (request instanceof SyncRequest.SlotVersions) {
            return SLOT_VERSIONS;
        }
        if (request instanceof SyncRequest.Cells) {
            return CELLS;
        }
        if (request instanceof SyncRequest.Push) {
            return PUSH;
        }
        if (request instanceof SyncRequest.Purge) {
            return PURGE;
        }
        if (request instanceof SyncRequest.Roots) {
            return ROOTS;
        }
        if (request instanceof SyncRequest.LeafDigests) {
            return LEAF_DIGESTS;
        }
        if (request instanceof SyncRequest.Heads m) {
            if (isExtended(m)) {
                return HEADS_EXTENDED;
            }
            return m.pattern() == null ? HEADS : MATCHING_HEADS;
        }
        if (request instanceof SyncRequest.CountKeys) {
            return isExtended(request) ? COUNT_KEYS_EXTENDED : COUNT_KEYS;
        }
        throw new IllegalStateException("unknown sync request type: " + request);
    }

    static int typeOf(SyncReply reply) {
        if (reply instanceof SyncReply.Entries) {
            return ENTRIES;
        }
        if (reply instanceof SyncReply.SlotDigestsReply) {
            return SLOT_DIGESTS_REPLY;
        }
        if (reply instanceof SyncReply.SlotVersionsReply) {
            return SLOT_VERSIONS_REPLY;
        }
        if (reply instanceof SyncReply.Refused) {
            return REFUSED;
        }
        if (reply instanceof SyncReply.PushAck) {
            return PUSH_ACK;
        }
        if (reply instanceof SyncReply.Purged) {
            return PURGED;
        }
        if (reply instanceof SyncReply.RootsReply) {
            return ROOTS_REPLY;
        }
        if (reply instanceof SyncReply.LeafDigestsReply) {
            return LEAF_DIGESTS_REPLY;
        }
        if (reply instanceof SyncReply.HeadsReply) {
            return isExtended(reply) ? HEADS_REPLY_EXTENDED : HEADS_REPLY;
        }
        if (reply instanceof SyncReply.KeysCounted) {
            return isExtended(reply) ? KEYS_COUNTED_EXTENDED : KEYS_COUNTED;
        }
        throw new IllegalStateException("unknown sync reply type: " + reply);
    }

    static void write(WireWriter out, SyncRequest request) {
        if (request instanceof SyncRequest.NextEntries m) {
            writeScope(out, m.partition(), m.minReplicas());
            out.writeCount(m.firstSlot(), Slots.COUNT - 1);
            out.writeCount(m.lastSlot(), Slots.COUNT - 1);
            CellCodec.writeOptionalKey(out, m.after());
            out.writeCount(m.maxBytes(), MessageCodec.MAX_BODY_BYTES);
        } else if (request instanceof SyncRequest.Roots m) {
            out.writeCount(m.minReplicas(), Ring.MAX_REPLICAS);
            out.writeCount(m.roots().size(), SyncRequest.MAX_PARTITIONS);
            for (SyncRequest.Root root : m.roots()) {
                out.writeCount(root.partition(), Slots.COUNT - 1);
                out.writeLong(root.sum());
                out.writeVarint(root.entries());
            }
        } else if (request instanceof SyncRequest.SlotDigests m) {
            writeScope(out, m.partition(), m.minReplicas());
        } else if (request instanceof SyncRequest.LeafDigests m) {
            writeScope(out, m.partition(), m.minReplicas());
            out.writeCount(m.slot(), Slots.COUNT - 1);
            out.writeCount(m.leafBits(), SyncRequest.MAX_LEAF_BITS);
        } else if (request instanceof SyncRequest.SlotVersions m) {
            writeScope(out, m.partition(), m.minReplicas());
            out.writeCount(m.slot(), Slots.COUNT - 1);
            out.writeCount(m.leafBits(), SyncRequest.MAX_LEAF_BITS);
            writeNumbers(out, m.leaves(), 1 << SyncRequest.MAX_LEAF_BITS);
            CellCodec.writeOptionalKey(out, m.after());
        } else if (request instanceof SyncRequest.Cells m) {
            out.writeCount(m.partition(), Slots.COUNT - 1);
            out.writeCount(m.keys().size(), ClientRequest.MAX_BATCH);
            m.keys().forEach(key -> CellCodec.writeKey(out, key));
        } else if (request instanceof SyncRequest.Push m) {
            out.writeCount(m.partition(), Slots.COUNT - 1);
            writeEntries(out, m.entries(), SyncRequest.MAX_PUSHED);
        } else if (request instanceof SyncRequest.Purge m) {
            out.writeLong(m.purgeBoundaryMillis());
            writeNumbers(out, m.partitions(), SyncRequest.MAX_PARTITIONS);
        } else if (request instanceof SyncRequest.Heads m) {
            writePartitions(out, m);
            CellCodec.writeCache(out, m.cache());
            out.writeCount(m.firstSlot(), Slots.COUNT - 1);
            out.writeCount(m.lastSlot(), Slots.COUNT - 1);
            CellCodec.writeOptionalKey(out, m.after());
            out.writeCount(m.limit(), SyncRequest.MAX_HEADS);
            out.writeVarint(m.changedSinceMillis());
            if (isExtended(m)) {
                out.writeCount(m.kind().code(), MAX_KIND);
                out.writeVarint(m.cutoff());
                out.writeByte(m.pattern() == null ? 0 : 1);
            }
            if (m.pattern() != null) {
                out.writeBytes(m.pattern(), Glob.MAX_BYTES);
            }
        } else if (request instanceof SyncRequest.CountKeys m) {
            writePartitions(out, m);
            CellCodec.writeCache(out, m.cache());
            out.writeCount(m.firstSlot(), Slots.COUNT - 1);
            out.writeCount(m.lastSlot(), Slots.COUNT - 1);
            out.writeLong(m.wallMillis());
        } else {
            throw new IllegalStateException("unknown sync request type: " + request);
        }
    }

    static SyncRequest readRequest(int type, long id, long epoch, long deadlineNanos, WireReader in) {
        return switch (type) {
            case PAGE ->
                new SyncRequest.NextEntries(
                        id,
                        epoch,
                        deadlineNanos,
                        in.readCount(Slots.COUNT - 1),
                        in.readCount(Ring.MAX_REPLICAS),
                        in.readCount(Slots.COUNT - 1),
                        in.readCount(Slots.COUNT - 1),
                        CellCodec.readOptionalKey(in),
                        in.readCount(MessageCodec.MAX_BODY_BYTES));
            case ROOTS -> {
                int minReplicas = in.readCount(Ring.MAX_REPLICAS);
                int count = atLeastOne(in.readCount(SyncRequest.MAX_PARTITIONS));
                List<SyncRequest.Root> roots = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    roots.add(new SyncRequest.Root(in.readCount(Slots.COUNT - 1), in.readLong(), in.readVarint()));
                }
                yield new SyncRequest.Roots(id, epoch, deadlineNanos, minReplicas, List.copyOf(roots));
            }
            case SLOT_DIGESTS ->
                new SyncRequest.SlotDigests(
                        id, epoch, deadlineNanos, in.readCount(Slots.COUNT - 1), in.readCount(Ring.MAX_REPLICAS));
            case LEAF_DIGESTS ->
                new SyncRequest.LeafDigests(
                        id,
                        epoch,
                        deadlineNanos,
                        in.readCount(Slots.COUNT - 1),
                        in.readCount(Ring.MAX_REPLICAS),
                        in.readCount(Slots.COUNT - 1),
                        in.readCount(SyncRequest.MAX_LEAF_BITS));
            case SLOT_VERSIONS ->
                new SyncRequest.SlotVersions(
                        id,
                        epoch,
                        deadlineNanos,
                        in.readCount(Slots.COUNT - 1),
                        in.readCount(Ring.MAX_REPLICAS),
                        in.readCount(Slots.COUNT - 1),
                        in.readCount(SyncRequest.MAX_LEAF_BITS),
                        readNumbers(in, 1 << SyncRequest.MAX_LEAF_BITS, (1 << SyncRequest.MAX_LEAF_BITS) - 1),
                        CellCodec.readOptionalKey(in));
            case CELLS -> {
                int partition = in.readCount(Slots.COUNT - 1);
                int count = in.readCount(ClientRequest.MAX_BATCH);
                List<Key> keys = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    keys.add(CellCodec.readKey(in));
                }
                yield new SyncRequest.Cells(id, epoch, deadlineNanos, partition, List.copyOf(keys));
            }
            case PUSH -> {
                int partition = in.readCount(Slots.COUNT - 1);
                List<KeyedCell> entries = readEntries(in, SyncRequest.MAX_PUSHED);
                atLeastOne(entries.size());
                yield new SyncRequest.Push(id, epoch, deadlineNanos, partition, entries);
            }
            case PURGE -> {
                long purgeBoundaryMillis = in.readLong();
                List<Integer> partitions = readNumbers(in, SyncRequest.MAX_PARTITIONS, Slots.COUNT - 1);
                atLeastOne(partitions.size());
                yield new SyncRequest.Purge(id, epoch, deadlineNanos, purgeBoundaryMillis, partitions);
            }
            case HEADS, MATCHING_HEADS, HEADS_EXTENDED -> readHeads(type, id, epoch, deadlineNanos, in);
            case COUNT_KEYS, COUNT_KEYS_EXTENDED ->
                new SyncRequest.CountKeys(
                        id,
                        epoch,
                        deadlineNanos,
                        readPartitions(in, type == COUNT_KEYS_EXTENDED),
                        CellCodec.readCache(in),
                        in.readCount(Slots.COUNT - 1),
                        in.readCount(Slots.COUNT - 1),
                        in.readLong());
            default -> throw new MalformedException("unknown sync request type: " + type);
        };
    }

    private static SyncRequest readHeads(int type, long id, long epoch, long deadlineNanos, WireReader in) {
        List<Integer> partitions = readPartitions(in, type == HEADS_EXTENDED);
        String cache = CellCodec.readCache(in);
        int firstSlot = in.readCount(Slots.COUNT - 1);
        int lastSlot = in.readCount(Slots.COUNT - 1);
        Key after = CellCodec.readOptionalKey(in);
        int limit = atLeastOne(in.readCount(SyncRequest.MAX_HEADS));
        long sinceMillis = in.readVarint();
        KeyKind kind = type == HEADS_EXTENDED ? KeyKind.of(in.readCount(MAX_KIND)) : KeyKind.ENTRY;
        long cutoff = type == HEADS_EXTENDED ? in.readVarint() : 0;
        boolean hasPattern = type == HEADS_EXTENDED ? in.readBoolean() : type == MATCHING_HEADS;
        if (hasPattern && kind != KeyKind.ENTRY) {
            throw new MalformedException("only entries can be listed by pattern");
        }
        byte[] pattern = hasPattern ? in.readBytes(Glob.MAX_BYTES) : null;
        return new SyncRequest.Heads(
                id,
                epoch,
                deadlineNanos,
                partitions,
                cache,
                firstSlot,
                lastSlot,
                after,
                limit,
                sinceMillis,
                pattern,
                kind,
                cutoff);
    }

    static void write(WireWriter out, SyncReply reply) {
        if (reply instanceof SyncReply.Entries m) {
            writeEntries(out, m.entries(), MAX_ENTRIES);
            out.writeByte(m.more() ? 1 : 0);
        } else if (reply instanceof SyncReply.SlotDigestsReply m) {
            out.writeLong(m.purgeBoundaryMillis());
            out.writeLong(m.timestamp());
            writeDigests(out, m.digests());
        } else if (reply instanceof SyncReply.LeafDigestsReply m) {
            writeDigests(out, m.digests());
        } else if (reply instanceof SyncReply.SlotVersionsReply m) {
            out.writeCount(m.keys().size(), MAX_ENTRIES);
            for (KeyDigest entry : m.keys()) {
                CellCodec.writeKey(out, entry.key());
                CellCodec.writeDigest(out, entry.digest());
            }
            out.writeByte(m.more() ? 1 : 0);
        } else if (reply instanceof SyncReply.RootsReply m) {
            writeNumbers(out, m.equal(), SyncRequest.MAX_PARTITIONS);
            writeNumbers(out, m.different(), SyncRequest.MAX_PARTITIONS);
        } else if (reply instanceof SyncReply.Purged m) {
            writeNumbers(out, m.partitions(), SyncRequest.MAX_PARTITIONS);
        } else if (reply instanceof SyncReply.HeadsReply m) {
            writeCoverage(out, m);
            m.cleared().forEach(cleared -> FieldCodec.writeOptionalVersion(out, cleared.orElse(null)));
            out.writeCount(m.heads().size(), SyncRequest.MAX_HEADS);
            for (Head head : m.heads()) {
                CellCodec.writeKey(out, head.key());
                CellCodec.writeVersion(out, head.version());
                out.writeLong(head.liveUntilMillis());
                out.writeByte(head.needsRead() ? 1 : 0);
            }
            out.writeByte(m.more() ? 1 : 0);
        } else if (reply instanceof SyncReply.KeysCounted m) {
            writeCoverage(out, m);
            for (Optional<KeySetDigest> live : m.live()) {
                out.writeByte(live.isPresent() ? 1 : 0);
                live.ifPresent(keys -> {
                    out.writeVarint(keys.count());
                    out.writeLong(keys.sum());
                });
            }
        } else if (reply instanceof SyncReply.Refused m) {
            FailureCodec.write(out, m.failure());
        } else if (!(reply instanceof SyncReply.PushAck)) {
            throw new IllegalStateException("unknown sync reply type: " + reply);
        }
    }

    static SyncReply readReply(int type, long id, long epoch, WireReader in) {
        return switch (type) {
            case ENTRIES -> new SyncReply.Entries(id, epoch, readEntries(in, MAX_ENTRIES), in.readBoolean());
            case SLOT_DIGESTS_REPLY ->
                new SyncReply.SlotDigestsReply(id, epoch, in.readLong(), in.readLong(), readDigests(in));
            case LEAF_DIGESTS_REPLY -> new SyncReply.LeafDigestsReply(id, epoch, readDigests(in));
            case SLOT_VERSIONS_REPLY -> {
                int count = in.readCount(Math.min(MAX_ENTRIES, in.remaining()));
                List<KeyDigest> keys = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    keys.add(new KeyDigest(CellCodec.readKey(in), CellCodec.readDigest(in)));
                }
                yield new SyncReply.SlotVersionsReply(id, epoch, List.copyOf(keys), in.readBoolean());
            }
            case ROOTS_REPLY ->
                new SyncReply.RootsReply(
                        id,
                        epoch,
                        readNumbers(in, SyncRequest.MAX_PARTITIONS, Slots.COUNT - 1),
                        readNumbers(in, SyncRequest.MAX_PARTITIONS, Slots.COUNT - 1));
            case PUSH_ACK -> new SyncReply.PushAck(id, epoch);
            case PURGED ->
                new SyncReply.Purged(id, epoch, readNumbers(in, SyncRequest.MAX_PARTITIONS, Slots.COUNT - 1));
            case HEADS_REPLY, HEADS_REPLY_EXTENDED -> {
                SyncReply.Shard shard = readShard(in, type == HEADS_REPLY_EXTENDED);
                List<Optional<Version>> cleared =
                        readCovered(in, type == HEADS_REPLY_EXTENDED, FieldCodec::readOptionalVersion);
                int count = in.readCount(Math.min(SyncRequest.MAX_HEADS, in.remaining()));
                List<Head> heads = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    heads.add(new Head(
                            CellCodec.readKey(in), CellCodec.readVersion(in), in.readLong(), in.readBoolean()));
                }
                yield new SyncReply.HeadsReply(id, epoch, shard, cleared, List.copyOf(heads), in.readBoolean());
            }
            case KEYS_COUNTED, KEYS_COUNTED_EXTENDED ->
                new SyncReply.KeysCounted(
                        id,
                        epoch,
                        readShard(in, type == KEYS_COUNTED_EXTENDED),
                        readCovered(in, type == KEYS_COUNTED_EXTENDED, SyncCodec::readKeySet));
            case REFUSED -> new SyncReply.Refused(id, epoch, FailureCodec.read(in));
            default -> throw new MalformedException("unknown sync reply type: " + type);
        };
    }

    /** Returns whether a message needs the type code whose format has several partitions, shards and key kinds. */
    private static boolean isExtended(Message message) {
        if (message instanceof SyncReply.KeysReply reply) {
            return !reply.shard().equals(SyncReply.Shard.ONLY) || reply.covered() != 1;
        }
        return ((SyncRequest.KeysRequest) message).partitions().size() != 1
                || (message instanceof SyncRequest.Heads heads
                        && (heads.kind() != KeyKind.ENTRY || heads.cutoff() != 0));
    }

    /** Writes each partition as the number of partitions that are omitted before it. */
    private static void writePartitions(WireWriter out, SyncRequest.KeysRequest request) {
        if (isExtended(request)) {
            out.writeCount(request.partitions().size(), Slots.COUNT);
        }
        int next = 0;
        for (int partition : request.partitions()) {
            out.writeCount(partition - next, Slots.COUNT - 1);
            next = partition + 1;
        }
    }

    private static List<Integer> readPartitions(WireReader in, boolean isExtended) {
        List<Integer> partitions = new ArrayList<>();
        int next = 0;
        for (int left = isExtended ? atLeastOne(in.readCount(Slots.COUNT)) : 1; left > 0; left--) {
            next += in.readCount(Slots.COUNT - 1) + 1;
            partitions.add(next - 1);
        }
        if (next > Slots.COUNT) {
            throw new MalformedException("there is no partition " + (next - 1));
        }
        return partitions;
    }

    private static void writeCoverage(WireWriter out, SyncReply.KeysReply reply) {
        if (isExtended(reply)) {
            out.writeCount(reply.shard().count(), Slots.COUNT);
            out.writeCount(reply.shard().index(), reply.shard().count() - 1);
            out.writeCount(reply.covered(), Slots.COUNT);
        }
    }

    private static SyncReply.Shard readShard(WireReader in, boolean isExtended) {
        if (!isExtended) {
            return SyncReply.Shard.ONLY;
        }
        int count = atLeastOne(in.readCount(Slots.COUNT));
        return new SyncReply.Shard(in.readCount(count - 1), count);
    }

    /** Reads an optional value for each partition that a reply covers. */
    private static <T> List<Optional<T>> readCovered(
            WireReader in, boolean isExtended, Function<WireReader, @Nullable T> reader) {
        List<Optional<T>> values = new ArrayList<>();
        for (int left = isExtended ? atLeastOne(in.readCount(Slots.COUNT)) : 1; left > 0; left--) {
            values.add(Optional.ofNullable(reader.apply(in)));
        }
        return values;
    }

    private static @Nullable KeySetDigest readKeySet(WireReader in) {
        return in.readBoolean() ? new KeySetDigest(in.readVarint(), in.readLong()) : null;
    }

    private static void writeScope(WireWriter out, int partition, int minReplicas) {
        out.writeCount(partition, Slots.COUNT - 1);
        out.writeCount(minReplicas, Ring.MAX_REPLICAS);
    }

    private static int atLeastOne(int count) {
        if (count < 1) {
            throw new MalformedException("sync request is empty");
        }
        return count;
    }

    private static void writeNumbers(WireWriter out, List<Integer> numbers, int maxCount) {
        out.writeCount(numbers.size(), maxCount);
        numbers.forEach(number -> out.writeCount(number, Slots.COUNT - 1));
    }

    private static List<Integer> readNumbers(WireReader in, int maxCount, int maxValue) {
        int count = in.readCount(Math.min(maxCount, in.remaining()));
        List<Integer> numbers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            numbers.add(in.readCount(maxValue));
        }
        return List.copyOf(numbers);
    }

    private static void writeEntries(WireWriter out, List<KeyedCell> entries, int maxCount) {
        out.writeCount(entries.size(), maxCount);
        for (KeyedCell entry : entries) {
            CellCodec.writeKey(out, entry.key());
            CellCodec.writeCell(out, entry.cell());
        }
    }

    private static List<KeyedCell> readEntries(WireReader in, int maxCount) {
        int count = in.readCount(Math.min(maxCount, in.remaining()));
        List<KeyedCell> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            entries.add(new KeyedCell(CellCodec.readKey(in), CellCodec.readCell(in)));
        }
        return List.copyOf(entries);
    }

    private static void writeDigests(WireWriter out, List<SlotDigest> digests) {
        out.writeCount(digests.size(), Slots.COUNT);
        for (SlotDigest digest : digests) {
            out.writeLong(digest.sum());
            out.writeLong(digest.entries());
            out.writeLong(digest.bytes());
        }
    }

    private static List<SlotDigest> readDigests(WireReader in) {
        int count = in.readCount(Math.min(Slots.COUNT, in.remaining()));
        List<SlotDigest> digests = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            digests.add(new SlotDigest(in.readLong(), in.readLong(), in.readLong()));
        }
        return List.copyOf(digests);
    }
}
