package io.murmur.client.internal.codec;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.murmur.client.Codec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a key or element that it has decoded to the same bytes again, even if its class has gained or lost a
 * property since they were stored. Nodes find keys and elements by their bytes. Thread-safe.
 */
public final class RememberingCodec<T> implements Codec<T> {

    /** The decoded objects that would encode differently, by identity. An entry ends with its object. */
    private static final Cache<Object, Origin> ORIGINS =
            Caffeine.newBuilder().weakKeys().build();

    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;
    private static final Pattern NAME_WITH_VALUE = Pattern.compile("\"[^\"]*+\":(?!null)");

    /** Saves the lookup in an application whose stored data matches its classes. */
    private static volatile boolean hasOrigins;

    /** Where and how an object is stored, and its encoding at that time, which reveals a later modification. */
    private record Origin(Object scope, byte[] stored, byte[] encoded) {}

    private final Codec<T> plain;
    private final Codec<T> codec;
    private final Object scope;

    /** The {@link #nameOrder} of the last canonical JSON that was compared exactly and found unchanged. */
    private volatile long checkedOrder;

    private RememberingCodec(Codec<T> plain, Codec<T> codec, Object scope) {
        this.plain = plain;
        this.codec = codec;
        this.scope = scope;
    }

    /**
     * Wraps the {@linkplain Codec#canonical canonical} variant of a codec for keys, fields or members.
     *
     * @param scope the name of the cache, or the key of the collection. Elsewhere, an object has its usual encoding
     */
    public static <T> Codec<T> ofNames(Codec<T> codec, Object scope) {
        // A serialized key cannot be decoded after its fields have changed.
        return codec instanceof PrefixPreservingCodec || codec instanceof ObjectCodec
                ? codec.canonical()
                : new RememberingCodec<>(codec, codec.canonical(), scope);
    }

    /** Wraps a codec for the elements of the list with the given key. */
    public static <T> Codec<T> ofElements(Codec<T> codec, Object scope) {
        return codec instanceof PrefixPreservingCodec ? codec : new RememberingCodec<>(codec, codec, scope);
    }

    /** Returns whether a decoded object lacks a JSON property that is stored and not null. */
    public static boolean hasLostProperties(Object value) {
        Origin origin = originOf(value);
        return origin != null && !namesWithValues(origin.encoded()).containsAll(namesWithValues(origin.stored()));
    }

    private static Set<String> namesWithValues(byte[] json) {
        return NAME_WITH_VALUE
                .matcher(new String(json, StandardCharsets.UTF_8))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.toSet());
    }

    /** Returns whether an object may encode differently from an equal one. */
    public static boolean isRemembered(Object value) {
        return originOf(value) != null;
    }

    private static @Nullable Origin originOf(Object value) {
        return hasOrigins ? ORIGINS.getIfPresent(value) : null;
    }

    @Override
    public byte[] encode(T value) {
        byte[] encoded = codec.encode(value);
        Origin origin = originOf(value);
        return origin != null && origin.scope().equals(scope) && Arrays.equals(origin.encoded(), encoded)
                ? origin.stored()
                : encoded;
    }

    @Override
    public byte[] encodeReplacement(T value, byte[] stored) {
        return codec.encodeReplacement(value, stored);
    }

    @Override
    public T decode(byte[] bytes) {
        T value = codec.decode(bytes);
        if (value != null && hasProperties(bytes) && !(value instanceof Enum)) {
            remember(value, bytes);
        }
        return value;
    }

    /** Returns whether bytes look like a JSON object or array, or like Java serialization. */
    private static boolean hasProperties(byte[] bytes) {
        return bytes.length > 0 && (bytes[0] == '{' || bytes[0] == '[' || bytes[0] == (byte) 0xAC);
    }

    private void remember(T value, byte[] stored) {
        try {
            long order = codec.equals(plain) ? 0 : nameOrder(stored);
            // The canonical encoding is slow, and only reorders the bytes of the plain one.
            if (order != 0 && order == checkedOrder && unorderedHash(plain.encode(value)) == unorderedHash(stored)) {
                return;
            }
            byte[] encoded = codec.encode(value);
            if (Arrays.equals(encoded, stored)) {
                checkedOrder = order;
            } else {
                hasOrigins = true;
                ORIGINS.put(value, new Origin(scope, stored, encoded));
            }
        } catch (Exception ignored) {
            // The codec is only used for reading, or reports the same error when the object is passed back.
        }
    }

    /** Hashes the sequence of property names in JSON. Returns 0 if there may be an array, whose order matters too. */
    private static long nameOrder(byte[] json) {
        long order = 0;
        long text = 0;
        for (int i = 0; i < json.length - 1; i++) {
            if (json[i] == '[') {
                return 0;
            } else if (json[i] == '"' && json[i + 1] == ':') {
                order = (order + text) * MULTIPLIER;
            }
            text = json[i] == '"' ? 0 : (text + json[i]) * MULTIPLIER;
        }
        return order;
    }

    private static long unorderedHash(byte[] bytes) {
        long sum = 0;
        for (byte value : bytes) {
            long mixed = value * MULTIPLIER;
            sum += (mixed ^ (mixed >>> Integer.SIZE)) * mixed;
        }
        return sum;
    }

    @Override
    public byte[] encodePrefix(T prefix) {
        return codec.encodePrefix(prefix);
    }
}
