package io.murmur.security;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;

/**
 * Computes PBKDF2 (RFC 8018) with HMAC-SHA256 (RFC 2104). The JDK's implementation takes almost twice as long, because it
 * hashes the padded key again in each iteration, and clients wait for that time after each restart of a node.
 */
final class Pbkdf2 {

    private static final int BLOCK_BYTES = 64;
    private static final int INNER_PAD = 0x36;
    private static final int OUTER_PAD = 0x5c;
    private static final byte[] FIRST_BLOCK_INDEX = {0, 0, 0, 1};

    private Pbkdf2() {}

    /** Returns the first 32 bytes of the derived key. */
    static byte[] derive(String password, byte[] salt, int iterations) {
        try {
            byte[] key = password.getBytes(StandardCharsets.UTF_8);
            MessageDigest inner = startedWithKey(key, INNER_PAD);
            MessageDigest outer = startedWithKey(key, OUTER_PAD);
            byte[] message = Arrays.copyOf(salt, salt.length + FIRST_BLOCK_INDEX.length);
            System.arraycopy(FIRST_BLOCK_INDEX, 0, message, salt.length, FIRST_BLOCK_INDEX.length);
            byte[] result = new byte[outer.getDigestLength()];
            for (int iteration = 0; iteration < iterations; iteration++) {
                message = ((MessageDigest) outer.clone()).digest(((MessageDigest) inner.clone()).digest(message));
                for (int i = 0; i < result.length; i++) {
                    result[i] ^= message[i];
                }
            }
            return result;
        } catch (NoSuchAlgorithmException | CloneNotSupportedException e) {
            throw new IllegalStateException("this JDK has no SHA-256 that can be cloned", e);
        }
    }

    private static MessageDigest startedWithKey(byte[] key, int pad) throws NoSuchAlgorithmException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (byte keyByte : Arrays.copyOf(key.length > BLOCK_BYTES ? digest.digest(key) : key, BLOCK_BYTES)) {
            digest.update((byte) (keyByte ^ pad));
        }
        return digest;
    }
}
