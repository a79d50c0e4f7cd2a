package io.murmur.datatypes.hyperloglog;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A decoded HyperLogLog with 16,384 registers and a standard error of 0.81%. Not thread-safe.
 *
 * <p>The format is {@code HYLL}, an encoding byte, three unused bytes, the cached count and the registers. The count
 * has 64 bits, little-endian, and its sign bit is set while it is stale. Any method that uses the registers may throw
 * {@link CorruptRegistersException}.
 */
public final class HyperLogLog {
    static final int HEADER_BYTES = 16;

    private static final byte[] MAGIC = {'H', 'Y', 'L', 'L'};
    private static final int ENCODING_OFFSET = 4;
    private static final int COUNT_OFFSET = 8;
    private static final byte DENSE = 0;
    private static final byte SPARSE = 1;

    private final ByteBuffer header;
    private Registers registers;

    /** Copies the header from the start of {@code prefix}, padded with zeros. */
    private HyperLogLog(byte[] prefix, Registers registers) {
        this.header = ByteBuffer.wrap(Arrays.copyOf(prefix, HEADER_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
        this.registers = registers;
    }

    /** Creates a sparse HyperLogLog without elements. */
    public static HyperLogLog empty() {
        HyperLogLog empty = new HyperLogLog(MAGIC, SparseRegisters.empty());
        empty.invalidateCount();
        return empty;
    }

    /** Decodes a copy of a string, or returns null if its header or length is not that of a HyperLogLog. */
    public static @Nullable HyperLogLog decode(byte[] value) {
        if (value.length < HEADER_BYTES || !Arrays.equals(value, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            return null;
        }
        byte[] body = Arrays.copyOfRange(value, HEADER_BYTES, value.length);
        return switch (value[ENCODING_OFFSET]) {
            case SPARSE -> new HyperLogLog(value, new SparseRegisters(body));
            case DENSE -> body.length == DenseRegisters.BYTES ? new HyperLogLog(value, new DenseRegisters(body)) : null;
            default -> null;
        };
    }

    /** Returns the string to store. */
    public byte[] encode() {
        return ByteBuffer.allocate(HEADER_BYTES + registers.bytes().length)
                .put(header.duplicate())
                .put(ENCODING_OFFSET, isDense() ? DENSE : SPARSE)
                .put(registers.bytes())
                .array();
    }

    /** Adds an element, and returns whether a register changed. */
    public boolean add(byte[] element) {
        long hash = ElementHash.of(element);
        int zeros = Math.min(Long.numberOfTrailingZeros(hash >>> Registers.INDEX_BITS), CardinalityEstimator.Q);
        return raise((int) hash & (Registers.COUNT - 1), zeros + 1);
    }

    private boolean raise(int index, int value) {
        return switch (registers.raise(index, value)) {
            case UNCHANGED -> false;
            case RAISED -> {
                invalidateCount();
                yield true;
            }
            case DOES_NOT_FIT -> {
                convertToDense();
                yield raise(index, value);
            }
        };
    }

    /** Adds the elements of other HyperLogLogs. The result is dense if any of them is. */
    public void merge(List<HyperLogLog> sources) {
        byte[] own = registers();
        byte[] union = union(sources);
        if (sources.stream().anyMatch(HyperLogLog::isDense)) {
            convertToDense();
        }
        for (int index = 0; index < union.length; index++) {
            if (union[index] > own[index]) {
                raise(index, union[index]);
            }
        }
        invalidateCount();
    }

    private static byte[] union(List<HyperLogLog> sources) {
        byte[] union = new byte[Registers.COUNT];
        for (HyperLogLog source : sources) {
            byte[] values = source.registers();
            for (int index = 0; index < union.length; index++) {
                union[index] = (byte) Math.max(union[index], values[index]);
            }
        }
        return union;
    }

    /** Estimates the number of distinct elements in the union of several HyperLogLogs. */
    public static long countUnion(List<HyperLogLog> sources) {
        return CardinalityEstimator.estimate(union(sources));
    }

    /** Estimates the number of distinct elements, and caches the result in the header. */
    public long count() {
        if (!hasCachedCount()) {
            header.putLong(COUNT_OFFSET, CardinalityEstimator.estimate(registers()));
        }
        return header.getLong(COUNT_OFFSET);
    }

    /** Returns whether the count in the header is current. */
    public boolean hasCachedCount() {
        return header.getLong(COUNT_OFFSET) >= 0;
    }

    private void invalidateCount() {
        header.putLong(COUNT_OFFSET, header.getLong(COUNT_OFFSET) | Long.MIN_VALUE);
    }

    /** Returns a new array with the value of each register. */
    public byte[] registers() {
        return registers.values();
    }

    /** Returns whether the registers have the fixed-size encoding instead of the run-length encoding. */
    public boolean isDense() {
        return registers instanceof DenseRegisters;
    }

    /** Switches to the dense encoding, and returns whether the encoding was sparse. */
    public boolean convertToDense() {
        if (isDense()) {
            return false;
        }
        registers = DenseRegisters.of(registers());
        return true;
    }
}
