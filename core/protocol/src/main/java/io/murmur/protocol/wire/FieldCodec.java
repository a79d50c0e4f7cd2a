package io.murmur.protocol.wire;

import io.murmur.model.Consistency;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.VersionRange;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.schema.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes fields that several message types share. */
public final class FieldCodec {

    private static final int LEVEL_DEFAULT = 0;
    private static final int LEVEL_NAMED = 1;
    private static final int LEVEL_COUNT = 64;

    /** The wire code is the list index plus {@link #LEVEL_NAMED}, so only append constants to the enum. */
    private static final List<Consistency.Named> NAMED_LEVELS = List.of(Consistency.Named.values());

    private FieldCodec() {}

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

    @Wire.Reader
    public static @Nullable Consistency readOptionalLevel(WireReader in) {
        int code = in.readByte();
        if (code == LEVEL_DEFAULT) {
            return null;
        }
        if (code == LEVEL_COUNT) {
            int replicas = in.readByte() & 0xFF;
            MalformedException.check(replicas != 0, "numeric consistency level is 0");
            return new Consistency.Count(replicas);
        }
        if (code < LEVEL_NAMED || code >= LEVEL_NAMED + NAMED_LEVELS.size()) {
            throw new MalformedException("unknown level: " + code);
        }
        return NAMED_LEVELS.get(code - LEVEL_NAMED);
    }

    @Wire.Reader
    public static Consistency readLevel(WireReader in) {
        Consistency level = readOptionalLevel(in);
        if (level == null) {
            throw new MalformedException("required consistency level is missing");
        }
        return level;
    }

    public static void writeOrigin(WireWriter out, @Nullable IdempotencyKey origin, HeaderCodec header) {
        header.writeOrigin(out, origin, null);
    }

    @Wire.Reader
    public static @Nullable IdempotencyKey readOptionalOrigin(WireReader in, HeaderCodec header) {
        IdempotencyKey origin = header.readOrigin(in, null);
        MalformedException.check(origin == null || origin.hasClientId(), "the origin of a request has no client id");
        return origin;
    }

    /** Returns the constant with an ordinal that was read from the input. */
    public static <E extends Enum<E>> E constant(E[] all, long ordinal) {
        if (ordinal < 0 || ordinal >= all.length) {
            throw new MalformedException("unknown " + all[0].getDeclaringClass().getSimpleName() + ": " + ordinal);
        }
        return all[(int) ordinal];
    }

    public static <T> void writeList(WireWriter out, List<T> list, int maxCount, BiConsumer<WireWriter, T> writer) {
        out.writeCount(list.size(), maxCount);
        for (int i = 0; i < list.size(); i++) {
            writer.accept(out, list.get(i));
        }
    }

    public static <T> List<T> readList(WireReader in, int maxCount, Function<WireReader, T> elementReader) {
        int count = in.readCount(maxCount);
        if (count == 0) {
            return List.of();
        }
        if (count == 1) {
            return List.of(elementReader.apply(in));
        }
        List<T> all = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            all.add(elementReader.apply(in));
        }
        return List.copyOf(all);
    }

    public static void writePartitions(WireWriter out, List<Integer> partitions) {
        out.writeCount(partitions.size(), Slots.COUNT);
        partitions.forEach(partition -> out.writeCount(partition, Slots.COUNT - 1));
    }

    @Wire.Reader("partitions")
    public static List<Integer> readPartitions(WireReader in) {
        List<Integer> partitions = readList(in, Slots.COUNT, element -> element.readCount(Slots.COUNT - 1));
        for (int i = 1; i < partitions.size(); i++) {
            MalformedException.check(
                    partitions.get(i - 1) < partitions.get(i), "partitions are not in ascending order");
        }
        return partitions;
    }

    public static void writeVersions(WireWriter out, VersionRange versions) {
        out.writeVarint(versions.oldest());
        out.writeVarint(versions.newest());
    }

    @Wire.Reader
    public static VersionRange readVersions(WireReader in) {
        try {
            return new VersionRange(in.readCount(Integer.MAX_VALUE), in.readCount(Integer.MAX_VALUE));
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }
}
