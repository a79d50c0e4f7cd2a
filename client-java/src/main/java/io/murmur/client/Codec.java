package io.murmur.client;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.client.internal.codec.JsonCodec;
import io.murmur.client.internal.codec.ObjectCodec;
import io.murmur.client.internal.codec.RawCodec;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Function;

/**
 * Converts keys or values to and from bytes. Implementations must be thread-safe.
 *
 * @param <T> the application's type
 */
public interface Codec<T> {

    /** Encodes a non-null value. Throws an unchecked exception if it cannot be encoded. */
    byte[] encode(T value);

    /** Decodes bytes produced by {@link #encode}. Throws an unchecked exception if they are malformed. */
    T decode(byte[] bytes);

    /**
     * Returns the variant of this codec that gives equal objects equal bytes in every JVM. {@link MurmurClient#cache}
     * uses it for keys. The default is this codec itself.
     *
     * <p>The variants of {@link #json} and {@link #javaSerialization} sort sets and maps. The latter throws an
     * {@link IllegalArgumentException} for an object that has no canonical form, such as one with a serialized field
     * that {@code equals} ignores. Neither detects an {@code equals} that compares a field loosely, for example
     * ignoring case.
     */
    default Codec<T> canonical() {
        return this;
    }

    /** Returns a codec that passes byte arrays through. Arrays are not copied, so do not modify them afterwards. */
    static Codec<byte[]> bytes() {
        return of(bytes -> bytes, bytes -> bytes);
    }

    /**
     * Returns a codec for raw stored values, including Redis hashes, sets and lists. Use it to copy values between
     * caches.
     */
    static Codec<byte[]> raw() {
        return RawCodec.INSTANCE;
    }

    /** Returns a codec for UTF-8 strings. */
    static Codec<String> string() {
        return of(text -> text.getBytes(StandardCharsets.UTF_8), bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** Returns a codec for integers as decimal text, the format of {@link Cache#increment} and Redis' {@code INCR}. */
    static Codec<Long> decimal() {
        return of(number -> string().encode(Long.toString(number)), bytes -> Long.parseLong(string().decode(bytes)));
    }

    /** Returns a JSON codec that uses Jackson's default settings. */
    static <T> Codec<T> json(Class<T> type) {
        return json(type, new ObjectMapper());
    }

    /** Returns a JSON codec that uses the given mapper. */
    static <T> Codec<T> json(Class<T> type, ObjectMapper mapper) {
        return new JsonCodec<>(type, mapper);
    }

    /**
     * Returns a codec that uses Java serialization. Declare a {@code serialVersionUID}, so that other versions of a
     * class can read the stored values. The JVM's deserialization filter (JEP 290) applies.
     *
     * @param classLoader the class loader for the values' classes
     */
    static <T> Codec<T> javaSerialization(ClassLoader classLoader) {
        return new ObjectCodec<>(classLoader);
    }

    /** Returns a codec made of two thread-safe functions, which must not return null. */
    static <T> Codec<T> of(Function<T, byte[]> encode, Function<byte[], T> decode) {
        Objects.requireNonNull(encode, "encode");
        Objects.requireNonNull(decode, "decode");
        return new Codec<>() {
            @Override
            public byte[] encode(T value) {
                return encode.apply(value);
            }

            @Override
            public T decode(byte[] bytes) {
                return decode.apply(bytes);
            }
        };
    }
}
