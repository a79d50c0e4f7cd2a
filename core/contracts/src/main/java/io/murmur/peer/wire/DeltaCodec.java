package io.murmur.peer.wire;

import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Encodes a target array as a delta from a base array that the receiver has. As in VCDIFF (RFC 3284), a delta copies
 * from the base and from earlier parts of the target. Thread-safe.
 *
 * <p>The format is the target's length, followed by alternating literals and copies. A literal is a length and that
 * many bytes. A copy is a length and a distance backwards in the concatenation of base and target. Each distance is
 * XORed with the previous one, which is often the same. All numbers are varints.
 */
public final class DeltaCodec {

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** Number of misses after which the search step grows by one byte, to skip unrelated data quickly. */
    private static final int MISSES_PER_STEP = 32;

    /** Text such as JSON repeats shorter sequences too often for their hash to identify a position. */
    private static final int MAX_HASHED_BYTES = 32;

    private final byte[] base;
    private final byte[] target;
    private final int minCopyBytes;
    private final int hashedBytes;

    /** A position in the concatenation of base and target for each hash of the bytes there. */
    private final int[] positions;

    private DeltaCodec(byte[] base, byte[] target, int minCopyBytes) {
        this.base = base;
        this.target = target;
        this.minCopyBytes = minCopyBytes;
        this.hashedBytes = Math.clamp(minCopyBytes, Long.BYTES, MAX_HASHED_BYTES);
        this.positions = new int[Integer.highestOneBit(1 + 24 * (int) Math.sqrt(base.length + target.length))];
        // With this stride, the number of steps that hit an indexed position does not depend on the size.
        int stride = 1 + (int) Math.sqrt(base.length) / 8;
        for (int at = base.length - hashedBytes; at >= 0; at -= stride) {
            positions[hash(base, at)] = at;
        }
    }

    /**
     * Writes a delta, in linear time.
     *
     * @param minCopyBytes the length of the shortest copy, at least 4; a higher value is faster
     */
    public static void write(WireWriter out, byte[] base, byte[] target, int minCopyBytes) {
        new DeltaCodec(base, target, minCopyBytes).writeTo(out);
    }

    private void writeTo(WireWriter out) {
        out.writeVarint(target.length);
        int written = 0;
        int lastDistance = base.length;
        int misses = 0;
        for (int at = 0; at <= target.length - hashedBytes; ) {
            int hash = hash(target, at);
            // The last candidate aligns the ends of the two arrays.
            int distance = better(at, better(at, lastDistance, base.length + at - positions[hash]), target.length);
            positions[hash] = base.length + at;
            if (matchLength(at, distance, minCopyBytes) < minCopyBytes) {
                at += 1 + misses++ / MISSES_PER_STEP;
                continue;
            }
            // A step may have skipped the start of the match. No copy spans both arrays.
            while (at > written && at != distance && matchLength(at - 1, distance, 1) == 1) {
                at--;
            }
            int length = matchLength(at, distance, target.length - at);
            out.writeRange(target, written, at - written);
            out.writeVarint(length);
            out.writeVarint(distance ^ lastDistance);
            lastDistance = distance;
            misses = 0;
            at += length;
            written = at;
        }
        out.writeRange(target, written, target.length - written);
    }

    private int hash(byte[] array, int at) {
        long prefix = (long) LONGS.get(array, at) >>> (Byte.SIZE * Math.max(0, Long.BYTES - minCopyBytes));
        for (int offset = Long.BYTES; offset <= hashedBytes - Long.BYTES; offset += Long.BYTES) {
            prefix = Long.rotateLeft(prefix, 13) + (long) LONGS.get(array, at + offset);
        }
        return (int) ((prefix * 0x9E3779B97F4A7C15L) >>> 44) & (positions.length - 1);
    }

    /** Returns the distance with the longer match, or the first if both matches have the same length. */
    private int better(int at, int first, int second) {
        int limit = target.length - at;
        return first != second && matchLength(at, second, limit) > matchLength(at, first, limit) ? second : first;
    }

    /** Returns how many bytes from a position of the target, up to {@code limit}, one copy can supply. */
    private int matchLength(int at, int distance, int limit) {
        boolean isInBase = distance > at;
        byte[] source = isInBase ? base : target;
        int from = at - distance + (isInBase ? base.length : 0);
        // After a match was extended backwards, an indexed position can lie ahead.
        if (distance <= 0 || from < 0 || source[from] != target[at]) {
            return 0;
        }
        int length = Math.min(Math.min(limit, target.length - at), (isInBase ? base.length : at) - from);
        int mismatch = Arrays.mismatch(source, from, from + length, target, at, at + length);
        return mismatch < 0 ? length : mismatch;
    }

    /**
     * Reads a delta and returns its target. The caller must ensure that the base is the writer's.
     *
     * @throws MalformedException if the target exceeds {@code maxBytes}, or the delta is invalid for this base
     */
    public static byte[] read(WireReader in, byte[] base, int maxBytes) {
        int total = in.readCount(maxBytes);
        // The array grows with valid copies, so that a forged length allocates nothing.
        byte[] target = new byte[Math.min(total, 2 * base.length + 8 * in.remaining())];
        int distance = base.length;
        int at = in.readInto(target, 0);
        while (at < total) {
            int length = in.readCount(total - at);
            distance ^= in.readCount(Integer.MAX_VALUE);
            boolean isInBase = distance > at;
            int from = at - distance + (isInBase ? base.length : 0);
            if (from < 0 || length > (isInBase ? base.length : at) - from) {
                throw new MalformedException("a delta copies bytes that do not exist");
            }
            int needed = Math.min(total, at + length + in.remaining());
            target = needed > target.length ? Arrays.copyOf(target, Math.min(total, 2 * needed)) : target;
            System.arraycopy(isInBase ? base : target, from, target, at, length);
            at = in.readInto(target, at + length);
        }
        return target;
    }
}
