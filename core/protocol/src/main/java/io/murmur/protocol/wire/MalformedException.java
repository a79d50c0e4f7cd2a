package io.murmur.protocol.wire;

/**
 * Thrown when input cannot be decoded because it is truncated, out of range, of an unknown type, or fails its checksum.
 */
public final class MalformedException extends RuntimeException {

    public MalformedException(String message) {
        super(message);
    }

    /** Rejects the input with the message unless it is valid. */
    public static void check(boolean isValid, String message) {
        if (!isValid) {
            throw new MalformedException(message);
        }
    }
}
