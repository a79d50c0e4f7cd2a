package io.murmur.protocol.wire;

import io.murmur.model.Consistency;
import io.murmur.model.Limits;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.VersionRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes fields that several message types share. */
public final class FieldCodec {

    /** Maximum length of a cluster, node or client name. */
    static final int MAX_NAME_BYTES = 255;

    /** Maximum length of human-readable text, such as an error message. */
    public static final int MAX_DETAIL_BYTES = 4096;

    /** Upper bound on replica counts, which cannot exceed the number of members. */
    static final int MAX_OWNERS = RingCodec.MAX_MEMBERS;

    private static final int LEVEL_DEFAULT = 0;
    private static final int LEVEL_NAMED = 1;
    private static final int LEVEL_COUNT = 64;

    /** The wire code is the list index plus {@link #LEVEL_NAMED}, so only append entries. */
    private static final List<Consistency.Named> NAMED_LEVELS = List.of(
            Consistency.Named.ANY,
            Consistency.Named.ONE,
            Consistency.Named.TWO,
            Consistency.Named.THREE,
            Consistency.Named.QUORUM,
            Consistency.Named.ALL,
            Consistency.Named.LOCAL_ONE,
            Consistency.Named.LOCAL_QUORUM,
            Consistency.Named.EACH_QUORUM,
            Consistency.Named.SERIAL,
            Consistency.Named.LOCAL_SERIAL);

    private FieldCodec() {}

    static void writeValue(WireWriter out, byte[] value) {
        out.writeBytes(value, Limits.VALUE_CEILING_BYTES);
    }

    static byte[] readValue(WireReader in) {
        return in.readBytes(Limits.VALUE_CEILING_BYTES);
    }

    public static void writeBoolean(WireWriter out, boolean value) {
        out.writeByte(value ? 1 : 0);
    }

    public static void writeOptionalVersion(WireWriter out, @Nullable Version version) {
        out.writeByte(version == null ? 0 : 1);
        if (version != null) {
            CellCodec.writeVersion(out, version);
        }
    }

    public static @Nullable Version readOptionalVersion(WireReader in) {
        return in.readBoolean() ? CellCodec.readVersion(in) : null;
    }

    public static void writeLevel(WireWriter out, @Nullable Consistency level) {
        if (level == null) {
            out.writeByte(LEVEL_DEFAULT);
        } else if (level instanceof Consistency.Named named) {
            out.writeByte(LEVEL_NAMED + NAMED_LEVELS.indexOf(named));
        } else if (level instanceof Consistency.Count count) {
            out.writeByte(LEVEL_COUNT);
            out.writeByte(count.replicas());
        } else {
            throw new IllegalStateException("unknown consistency level type: " + level);
        }
    }

    public static @Nullable Consistency readLevel(WireReader in) {
        int code = in.readByte();
        if (code == LEVEL_DEFAULT) {
            return null;
        }
        if (code == LEVEL_COUNT) {
            int replicas = in.readByte() & 0xFF;
            if (replicas == 0) {
                throw new MalformedException("numeric consistency level is 0");
            }
            return new Consistency.Count(replicas);
        }
        if (code < LEVEL_NAMED || code >= LEVEL_NAMED + NAMED_LEVELS.size()) {
            throw new MalformedException("unknown level: " + code);
        }
        return NAMED_LEVELS.get(code - LEVEL_NAMED);
    }

    public static <T> List<T> readList(WireReader in, int maxCount, Function<WireReader, T> elementReader) {
        int count = in.readCount(maxCount);
        if (count == 0) {
            return List.of();
        }
        List<T> all = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            all.add(elementReader.apply(in));
        }
        return List.copyOf(all);
    }

    static void writePartitions(WireWriter out, List<Integer> partitions) {
        out.writeCount(partitions.size(), Slots.COUNT);
        partitions.forEach(partition -> out.writeCount(partition, Slots.COUNT - 1));
    }

    static List<Integer> readPartitions(WireReader in) {
        List<Integer> partitions = readList(in, Slots.COUNT, element -> element.readCount(Slots.COUNT - 1));
        for (int i = 1; i < partitions.size(); i++) {
            if (partitions.get(i - 1) >= partitions.get(i)) {
                throw new MalformedException("partitions are not in ascending order");
            }
        }
        return partitions;
    }

    public static void writeVersions(WireWriter out, VersionRange versions) {
        out.writeVarint(versions.oldest());
        out.writeVarint(versions.newest());
    }

    public static VersionRange readVersions(WireReader in) {
        try {
            return new VersionRange(in.readCount(Integer.MAX_VALUE), in.readCount(Integer.MAX_VALUE));
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }
}
