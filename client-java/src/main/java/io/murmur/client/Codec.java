package io.murmur.client;

import io.murmur.client.internal.codec.FunctionCodec;
import io.murmur.client.internal.codec.ObjectCodec;
import io.murmur.client.internal.codec.PrefixPreservingCodec;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.json.JsonCodecs;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToIntFunction;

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
     * Encodes a value that is a changed copy of a stored one, as in {@link Cache#compute}. The result keeps the stored
     * properties that this version of the application does not know, so that an old instance does not remove what a
     * new one has added. {@link #json}, {@link #javaSerialization} and {@link #of} implement this; the default keeps
     * nothing, and calls {@link #encode}. A {@link LoadingCache} also calls it to replace a value that it cannot decode.
     *
     * @param stored the bytes that the value replaces, which may be malformed and must not be modified
     */
    default byte[] encodeReplacement(T value, byte[] stored) {
        return encode(value);
    }

    /**
     * Returns whether stored bytes have all properties of the value that was decoded from them. They do not if the
     * value's class has gained or renamed a property since. A {@link LoadingCache} treats such a value as a miss.
     * {@link #json}, {@link #javaSerialization} and {@link #of} implement this; the default returns true.
     */
    default boolean isComplete(T decoded, byte[] stored) {
        return true;
    }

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

    /**
     * Returns the bytes that start the encoding of every key with the given prefix, for {@link Cache#deleteByPrefix}.
     * Only {@link #string} and {@link #bytes} support prefixes; a custom key codec may override this method.
     *
     * @throws IllegalArgumentException if this codec does not support prefixes
     */
    default byte[] encodePrefix(T prefix) {
        throw new IllegalArgumentException(
                "the key codec does not support prefixes; use Codec.string() or Codec.bytes(),"
                        + " or override Codec.encodePrefix");
    }

    /** Returns a codec that passes byte arrays through. Arrays are not copied, so do not modify them afterwards. */
    static Codec<byte[]> bytes() {
        return new PrefixPreservingCodec<>(bytes -> bytes, bytes -> bytes);
    }

    /**
     * Returns a codec for stored values of every kind, including Redis collections and the placeholders of loading
     * caches. It is meant for tools that copy values. Each value is a pair of a code for its kind and its bytes. Code 0
     * is a string, as all other codecs write it; treat other values as opaque.
     *
     * <p>Writing a collection needs the admin permission. The raw value of a stream or of a collection above 4 KiB only
     * refers to its elements, and cannot be written.
     *
     * @param kindOf returns the code of a value's kind
     * @param bytesOf returns the bytes of a value
     * @param create creates a value from the code of its kind and its bytes
     */
    static <T> Codec<T> raw(
            ToIntFunction<T> kindOf, Function<T, byte[]> bytesOf, BiFunction<Integer, byte[], T> create) {
        return RawCodec.of(kindOf, bytesOf, create);
    }

    /** Returns a codec for UTF-8 strings. */
    static Codec<String> string() {
        return new PrefixPreservingCodec<>(
                text -> text.getBytes(StandardCharsets.UTF_8), bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** Returns a codec for integers as decimal text, the format of {@link Cache#increment} and Redis' {@code INCR}. */
    static Codec<Long> decimal() {
        return of(number -> string().encode(Long.toString(number)), bytes -> {
            try {
                return Long.parseLong(string().decode(bytes));
            } catch (NumberFormatException e) {
                // Its message quotes the whole value.
                throw new NumberFormatException("not a decimal 64-bit integer");
            }
        });
    }

    /**
     * Returns a JSON codec. It uses Jackson 3 if the application has it, and otherwise Jackson 2; only
     * {@code jackson-databind} is needed. Each version reads the values of the other, and encodes keys identically.
     *
     * <p>The codec supports {@code Optional}, and ignores unknown properties. It stores {@code java.time} values as their
     * {@code toString()}, regardless of {@code @JsonFormat}. It reports errors as {@link IllegalArgumentException}.
     * A class that the JSON names must be a subtype of a declared type outside the JDK, or be on every list of
     * {@link AllowedTypes}.
     *
     * @throws IllegalStateException if the application has neither Jackson version
     */
    static <T> Codec<T> json(Class<T> type) {
        return JsonCodecs.of(type);
    }

    /**
     * Returns a codec like {@link #json(Class)} for a generic type, such as {@code new GenericType<List<User>>() {}}.
     *
     * @throws IllegalArgumentException if the type contains a type variable
     * @throws IllegalStateException if the application has neither Jackson version
     */
    static <T> Codec<T> json(GenericType<T> type) {
        return JsonCodecs.of(JsonCodecs.typeOf(type));
    }

    /**
     * Returns a JSON codec that uses the application's mapper, with exactly its current settings and modules. The
     * mapper's own {@code PolymorphicTypeValidator} decides which classes the JSON may name.
     *
     * @param mapper an {@code ObjectMapper} of Jackson 2 or 3; declared as {@code Object} so that applications compile
     *     with only one of them
     * @throws IllegalArgumentException if {@code mapper} is not an {@code ObjectMapper}
     */
    static <T> Codec<T> json(Class<T> type, Object mapper) {
        return JsonCodecs.of(type, mapper);
    }

    /**
     * Returns a codec like {@link #json(Class, Object)} for a generic type.
     *
     * @throws IllegalArgumentException if the type contains a type variable, or {@code mapper} is not an
     *     {@code ObjectMapper}
     */
    static <T> Codec<T> json(GenericType<T> type, Object mapper) {
        return JsonCodecs.of(JsonCodecs.typeOf(type), mapper);
    }

    /**
     * Returns a codec that uses Java serialization. A class without a {@code serialVersionUID} can read only the values
     * that have all its fields; declare one, so that it also reads older values.
     *
     * <p>The codec throws a {@link TypeNotAllowedException} when it encodes or decodes a value that contains a class that
     * is not allowed. Keys are checked only when they are decoded. The JVM's deserialization filter (JEP 290) also
     * applies.
     */
    static <T> Codec<T> javaSerialization(AllowedTypes allowed) {
        return new ObjectCodec<>(Objects.requireNonNull(allowed, "allowed"));
    }

    /**
     * Returns a codec like {@link #javaSerialization(AllowedTypes)} that allows a type and
     * {@linkplain AllowedTypes#withDeclared its parts}.
     */
    static <T> Codec<T> javaSerialization(Class<T> type) {
        ClassLoader loader = Objects.requireNonNullElse(type.getClassLoader(), ClassLoader.getSystemClassLoader());
        return javaSerialization(AllowedTypes.of(loader).withDeclared(List.of(type)));
    }

    /**
     * Returns a codec like {@link #javaSerialization(AllowedTypes)} that allows the JDK's value types and collections,
     * and the classes in the system property {@value AllowedTypes#PROPERTY}.
     *
     * @param classLoader the class loader for the values' classes
     */
    static <T> Codec<T> javaSerialization(ClassLoader classLoader) {
        return javaSerialization(AllowedTypes.of(classLoader));
    }

    /**
     * Returns a codec made of two thread-safe functions, which must not return null. If they use JSON or Java
     * serialization, {@link #encodeReplacement} keeps unknown properties.
     */
    static <T> Codec<T> of(Function<T, byte[]> encode, Function<byte[], T> decode) {
        Objects.requireNonNull(encode, "encode");
        Objects.requireNonNull(decode, "decode");
        return new FunctionCodec<>(encode, decode);
    }
}
