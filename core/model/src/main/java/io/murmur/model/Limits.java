package io.murmur.model;

import static io.murmur.model.Checks.checkArgument;

/**
 * Size limits for keys and values.
 *
 * @param maxKeyBytes larger keys are rejected
 * @param maxValueBytes larger values are rejected
 */
public record Limits(int maxKeyBytes, int maxValueBytes) {

    /** The highest configurable key size limit. */
    public static final int KEY_CEILING_BYTES = 64 << 10;

    /** The highest configurable value size limit, and the maximum length of a string, as in Redis. */
    public static final int STRING_CEILING_BYTES = 512 << 20;

    /** The maximum size of a value that is stored in one piece. A longer string is stored in pages. */
    public static final int VALUE_CEILING_BYTES = 8 << 20;

    /** The size of the largest value in a cell: an intent of format 7, which holds two values and a short header. */
    public static final int CELL_CEILING_BYTES = 2 * VALUE_CEILING_BYTES + (4 << 10);

    public static final Limits DEFAULT = new Limits(KEY_CEILING_BYTES, VALUE_CEILING_BYTES);

    public Limits {
        if (maxKeyBytes < 1 || maxKeyBytes > KEY_CEILING_BYTES) {
            throw new IllegalArgumentException("max key bytes must be 1.." + KEY_CEILING_BYTES + ": " + maxKeyBytes);
        }
        checkArgument(
                maxValueBytes >= 0 && maxValueBytes <= STRING_CEILING_BYTES,
                "max value bytes must be 0..%s: %s",
                STRING_CEILING_BYTES,
                maxValueBytes);
    }

    /** Returns the size limit of anything but a paged string. */
    public int maxFlatBytes() {
        return Math.min(maxValueBytes, VALUE_CEILING_BYTES);
    }

    /** Returns the reason for rejecting a key that has more than {@link #maxKeyBytes}. */
    public String keyTooLarge(byte[] key) {
        return "key too large: " + Units.exactBytes(key.length) + "; at most " + Units.bytes(maxKeyBytes)
                + " are allowed (limits.max-key-bytes)";
    }
}
