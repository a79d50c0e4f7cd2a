package io.murmur.cluster.wire;

import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncReply.KeySetDigest;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the parts of key listings and key counts that depend on the type code. */
final class SyncCodec {
    private static final int MAX_KIND = KeyKind.values().length - 1;

    private SyncCodec() {}

    /** Returns whether a format has several partitions, shards and key kinds. */
    private static boolean isExtended(int typeCode) {
        return typeCode == SyncRequest.Heads.TYPE_EXTENDED
                || typeCode == SyncRequest.CountKeys.TYPE_EXTENDED
                || typeCode == SyncReply.HeadsReply.TYPE_EXTENDED
                || typeCode == SyncReply.KeysCounted.TYPE_EXTENDED;
    }

    static void writeHeads(WireWriter out, SyncRequest.Heads heads) {
        if (isExtended(heads.typeCode())) {
            out.writeCount(heads.kind().code(), MAX_KIND);
            out.writeVarint(heads.cutoff());
            FieldCodec.writeBoolean(out, heads.pattern() != null);
        }
        if (heads.pattern() != null) {
            out.writeBytes(heads.pattern(), Glob.MAX_BYTES);
        }
    }

    @Wire.Reader
    static SyncRequest.Heads readHeads(
            WireReader in,
            int typeCode,
            long id,
            long epoch,
            long deadlineNanos,
            List<Integer> partitions,
            String cache,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            long changedSinceMillis) {
        KeyKind kind = isExtended(typeCode) ? KeyKind.of(in.readCount(MAX_KIND)) : KeyKind.ENTRY;
        long cutoff = isExtended(typeCode) ? in.readVarint() : 0;
        boolean hasPattern = isExtended(typeCode) ? in.readBoolean() : typeCode == SyncRequest.Heads.TYPE_WITH_PATTERN;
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
                changedSinceMillis,
                hasPattern ? in.readBytes(Glob.MAX_BYTES) : null,
                kind,
                cutoff);
    }

    /** Writes each partition as the number of partitions that are omitted before it. */
    static void writePartitions(WireWriter out, List<Integer> partitions, int typeCode) {
        writeCount(out, partitions.size(), typeCode);
        int next = 0;
        for (int partition : partitions) {
            out.writeCount(partition - next, Slots.COUNT - 1);
            next = partition + 1;
        }
    }

    @Wire.Reader("partition gaps")
    static List<Integer> readPartitions(WireReader in, int typeCode) {
        List<Integer> partitions = new ArrayList<>();
        int next = 0;
        for (int left = readCount(in, typeCode); left > 0; left--) {
            next += in.readCount(Slots.COUNT - 1) + 1;
            partitions.add(next - 1);
        }
        if (next > Slots.COUNT) {
            throw new MalformedException("there is no partition " + (next - 1));
        }
        return partitions;
    }

    static void writeShard(WireWriter out, SyncReply.Shard shard, int typeCode) {
        if (isExtended(typeCode)) {
            out.writeCount(shard.count(), Slots.COUNT);
            out.writeCount(shard.index(), shard.count() - 1);
        }
    }

    @Wire.Reader
    static SyncReply.Shard readShard(WireReader in, int typeCode) {
        int count = readCount(in, typeCode);
        return isExtended(typeCode) ? new SyncReply.Shard(in.readCount(count - 1), count) : SyncReply.Shard.ONLY;
    }

    static void writeVersions(WireWriter out, List<Optional<Version>> versions, int typeCode) {
        writeCovered(out, versions, typeCode, CellCodec::writeVersion);
    }

    @Wire.Reader("version of each partition")
    static List<Optional<Version>> readVersions(WireReader in, int typeCode) {
        return readCovered(in, typeCode, CellCodec::readVersion);
    }

    static void writeDigests(WireWriter out, List<Optional<KeySetDigest>> digests, int typeCode) {
        writeCovered(out, digests, typeCode, PeerFormat::writeSyncReplyKeySetDigest);
    }

    @Wire.Reader("digest of each partition")
    static List<Optional<KeySetDigest>> readDigests(WireReader in, int typeCode) {
        return readCovered(in, typeCode, PeerFormat::readSyncReplyKeySetDigest);
    }

    /** Writes an optional value for each partition that a reply covers. */
    private static <T> void writeCovered(
            WireWriter out, List<Optional<T>> values, int typeCode, BiConsumer<WireWriter, T> writer) {
        writeCount(out, values.size(), typeCode);
        for (Optional<T> value : values) {
            FieldCodec.writeBoolean(out, value.isPresent());
            value.ifPresent(present -> writer.accept(out, present));
        }
    }

    private static <T> List<Optional<T>> readCovered(WireReader in, int typeCode, Function<WireReader, T> reader) {
        List<Optional<T>> values = new ArrayList<>();
        for (int left = readCount(in, typeCode); left > 0; left--) {
            values.add(in.readBoolean() ? Optional.of(reader.apply(in)) : Optional.empty());
        }
        return values;
    }

    /** Writes a number of partitions or shards, which is always 1 unless the format is extended. */
    private static void writeCount(WireWriter out, int count, int typeCode) {
        if (isExtended(typeCode)) {
            out.writeCount(count, Slots.COUNT);
        }
    }

    private static int readCount(WireReader in, int typeCode) {
        int count = isExtended(typeCode) ? in.readCount(Slots.COUNT) : 1;
        if (count == 0) {
            throw new MalformedException("the number of partitions or shards is 0");
        }
        return count;
    }
}
