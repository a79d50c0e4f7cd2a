package io.murmur.spring;

import io.murmur.client.Codec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets one cache entry hold a <i>variant</i> of its value for each version of the application, if the versions cannot
 * decode each other's values. A put or an eviction replaces all variants. Thread-safe.
 *
 * <p>An entry is normally just the serialized value. When a version replaces a value that it cannot decode, it stores
 * only the hash of that value beside its own. If another version then fails to decode the replacement, both versions
 * must still be running, and the entry keeps both variants. See docs/design/clients.md#changed-classes.
 */
final class VariantCodec implements Codec<Object> {

    /** Starts an entry that continues with a hash, and the length and bytes of each variant, newest first. */
    private static final byte[] HEADER = "{\"@type\":\"variants\"}".getBytes(StandardCharsets.UTF_8);

    private static final int MAX_VARIANTS = 3;
    private static final long NO_HASH = 0;

    private final Codec<Object> serializer;
    private final AtomicLong failures = new AtomicLong();

    /** A parsed entry, with the hash of the variant that its newest one has displaced. */
    private record Entry(long displacedHash, List<byte[]> variants) {

        static Entry parse(byte[] bytes) {
            if (!hasHeader(bytes) || bytes.length < HEADER.length + Long.BYTES) {
                return new Entry(NO_HASH, List.of(bytes));
            }
            ByteBuffer in = ByteBuffer.wrap(bytes).position(HEADER.length);
            long hash = in.getLong();
            List<byte[]> variants = new ArrayList<>();
            while (in.remaining() >= Integer.BYTES && variants.size() < MAX_VARIANTS) {
                int length = in.getInt();
                if (length < 0 || length > in.remaining()) {
                    break;
                }
                byte[] variant = new byte[length];
                in.get(variant);
                variants.add(variant);
            }
            return new Entry(hash, variants.isEmpty() ? List.of(bytes) : variants);
        }

        byte[] toBytes() {
            int size = variants.stream()
                    .mapToInt(variant -> Integer.BYTES + variant.length)
                    .sum();
            ByteBuffer out = ByteBuffer.allocate(HEADER.length + Long.BYTES + size)
                    .put(HEADER)
                    .putLong(displacedHash);
            variants.forEach(variant -> out.putInt(variant.length).put(variant));
            return out.array();
        }
    }

    VariantCodec(Codec<Object> serializer) {
        this.serializer = serializer;
    }

    private static boolean hasHeader(byte[] bytes) {
        return bytes.length >= HEADER.length && Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length);
    }

    private static long hash(byte[] variant) {
        return UUID.nameUUIDFromBytes(variant).getLeastSignificantBits();
    }

    /** Returns how often {@link #decode} has failed. */
    long failureCount() {
        return failures.get();
    }

    @Override
    public byte[] encode(Object value) {
        byte[] bytes = serializer.encode(value);
        return hasHeader(bytes) ? new Entry(NO_HASH, List.of(bytes)).toBytes() : bytes;
    }

    @Override
    public Object decode(byte[] bytes) {
        RuntimeException failure = null;
        for (byte[] variant : Entry.parse(bytes).variants()) {
            try {
                return serializer.decode(variant);
            } catch (RuntimeException e) {
                failure = e;
            }
        }
        failures.incrementAndGet();
        // Without a cause, a class that is not allowed is a miss too, so that each application gets its own variant.
        RuntimeException miss = new IllegalArgumentException(
                Objects.requireNonNullElse(Objects.requireNonNull(failure).getMessage(), failure.toString()));
        miss.addSuppressed(failure);
        throw miss;
    }

    /** Returns the variant that this application reads from an entry, or null if it can decode none. */
    byte @Nullable [] ownVariant(byte[] entry) {
        return Entry.parse(entry).variants().stream()
                .filter(this::isDecodable)
                .findFirst()
                .orElse(null);
    }

    private boolean isDecodable(byte[] variant) {
        try {
            serializer.decode(variant);
            return true;
        } catch (RuntimeException e) {
            return false;
        }
    }

    /** Encodes a value that a method with {@code sync = true} has returned after a miss on an undecodable entry. */
    @Override
    public byte[] encodeReplacement(Object value, byte[] stored) {
        return ownVariant(stored) == null
                ? replace(stored, serializer.encode(value), hasHeader(stored))
                : encode(value);
    }

    /**
     * Returns the entry that replaces an undecodable one in a put. Spring uses the same call for a method's result and
     * for an update, and an update must remove the other variants. They are therefore kept only if the value has the
     * hash that the entry records, which suggests that the data has not changed.
     *
     * @param encoded a result of {@link #encode}
     */
    byte[] afterPut(byte[] stored, byte[] encoded) {
        byte[] variant = Entry.parse(encoded).variants().get(0);
        return replace(stored, variant, Entry.parse(stored).displacedHash() == hash(variant));
    }

    private static byte[] replace(byte[] stored, byte[] variant, boolean keepsOthers) {
        List<byte[]> others = Entry.parse(stored).variants();
        if (!keepsOthers) {
            return new Entry(hash(others.get(0)), List.of(variant)).toBytes();
        }
        List<byte[]> all = Stream.concat(Stream.of(variant), others.stream())
                .limit(MAX_VARIANTS)
                .toList();
        return new Entry(NO_HASH, all).toBytes();
    }
}
