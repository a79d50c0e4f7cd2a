package io.murmur.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.model.Compression;
import java.util.Arrays;

/** Pads some values of a workload with zero bytes, so that nodes compress them. Histories contain only the text. */
public final class PaddedText {

    /** The suffix of a plain write's value that is padded. */
    static final String LARGE_SUFFIX = "+";

    private PaddedText() {}

    /** Encodes a text, and pads one in four. Equal texts get equal bytes. */
    static byte[] encode(String text) {
        return encode(text, text.hashCode() % 4 == 0);
    }

    static byte[] encode(String text, boolean isPadded) {
        byte[] bytes = text.getBytes(UTF_8);
        return isPadded ? Arrays.copyOf(bytes, bytes.length + Compression.MIN_BYTES) : bytes;
    }

    /** Returns the text of a value. Damaged padding remains in the text, so that a checker finds it. */
    public static String decode(byte[] bytes) {
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        return new String(bytes, 0, bytes.length - end == Compression.MIN_BYTES ? end : bytes.length, UTF_8);
    }
}
