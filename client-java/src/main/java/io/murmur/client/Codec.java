package io.murmur.client;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/**
 * Keys or values to bytes and back. Implementations must be thread-safe.
 *
 * @param <T> what the application sees
 */
public interface Codec<T> {

    byte[] encode(T value);

    /** Throws an unchecked exception when the bytes are not what {@link #encode} gives. */
    T decode(byte[] bytes);

    /**
     * Returns the variant of this codec that gives equal objects equal bytes in every JVM. {@link MurmurClient#cache}
     * uses it for keys. The default is this codec itself.
     *
     * <p>The variants of {@link #json} and {@link #serialized} sort sets and maps. The latter throws an
     * {@link IllegalArgumentException} for an object that has no canonical form, such as one with a serialized field
     * that {@code equals} ignores. Neither detects an {@code equals} that compares a field loosely, for example
     * ignoring case.
     */
    default Codec<T> canonical() {
        return this;
    }

    /** Bytes as they are; the array is not copied and must not be changed afterwards. */
    static Codec<byte[]> bytes() {
        return of(bytes -> bytes, bytes -> bytes);
    }

    /** Values as the nodes hold them, also the hashes, sets and lists of Redis clients: for copies from one cache to another. */
    static Codec<byte[]> stored() {
        return StoredCodec.INSTANCE;
    }

    /** Text in UTF-8. */
    static Codec<String> string() {
        return of(text -> text.getBytes(StandardCharsets.UTF_8), bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** A whole number as decimal text, as {@link Cache#increment} keeps it, and Redis's INCR. */
    static Codec<Long> decimal() {
        return of(number -> string().encode(Long.toString(number)), bytes -> Long.parseLong(string().decode(bytes)));
    }

    /** JSON of a type, by Jackson with its default settings. */
    static <T> Codec<T> json(Class<T> type) {
        return json(type, new ObjectMapper());
    }

    /** JSON of a type, by your own mapper. */
    static <T> Codec<T> json(Class<T> type, ObjectMapper mapper) {
        return new JsonCodec<>(type, mapper);
    }

    /**
     * Java's serialization. What a value was written with must be able to read it: give classes a {@code serialVersionUID}. The process' filter of serialized classes (JEP 290) holds here as well.
     *
     * @param classes where the classes of values are found
     */
    static <T> Codec<T> serialized(ClassLoader classes) {
        return new ObjectCodec<>(classes);
    }

    static <T> Codec<T> of(Function<T, byte[]> encode, Function<byte[], T> decode) {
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
