package io.murmur.spring.serializer;

import static java.util.Objects.requireNonNull;

import io.murmur.client.Codec;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Provides the codecs that a {@code serializer} property can name. The starter defines one bean of this class.
 * Thread-safe.
 *
 * <p>The built-in codecs, {@code json} and {@code java}, store the name and a fingerprint of the fields of each class
 * in a value. They throw an {@link IllegalArgumentException} for a class that is not allowed, and when they decode a
 * value that was stored with different fields.
 */
public final class Serializers {

    private final ClassLoader classLoader;
    private final List<String> allowedTypes;
    private final JavaSerializer java;
    private final JsonSerializer json;
    private final Function<String, @Nullable Codec<Object>> custom;

    /**
     * Creates the codecs of an application.
     *
     * @param classLoader loads the classes of stored values
     * @param allowedTypes the packages (with their subpackages) and classes that values may contain besides the JDK's
     *     value types and collections; {@code *} allows all classes
     * @param custom returns the application's codec with a given name, or null if there is none
     */
    public Serializers(
            ClassLoader classLoader,
            Collection<String> allowedTypes,
            Function<String, @Nullable Codec<Object>> custom) {
        AllowedTypes allowed = new AllowedTypes(classLoader, allowedTypes);
        this.java = new JavaSerializer(allowed);
        this.json = new JsonSerializer(allowed, java);
        this.custom = custom;
        this.classLoader = classLoader;
        this.allowedTypes = List.copyOf(allowedTypes);
    }

    /** Returns a copy whose built-in codecs also allow the given packages and classes. */
    public Serializers allowing(Collection<String> types) {
        return new Serializers(
                classLoader,
                Stream.concat(allowedTypes.stream(), types.stream()).toList(),
                custom);
    }

    /**
     * Returns a codec by name. It decodes each value that it encodes, and throws an {@link IllegalArgumentException} if
     * that fails, because such a value would otherwise be a cache miss forever.
     *
     * @param name {@code json}, {@code java} or the name of a custom codec
     * @throws IllegalArgumentException if no codec has that name
     */
    public Codec<Object> get(String name) {
        Codec<Object> codec = switch (name.toLowerCase(Locale.ROOT)) {
            case "json" -> json;
            case "java" -> java;
            default -> custom.apply(name);
        };
        if (codec == null) {
            throw new IllegalArgumentException(
                    "unknown serializer '" + name + "'; use json, java or the name of a Codec bean");
        }
        return Codec.of(value -> encodeAndVerify(codec, value), codec::decode);
    }

    private static byte[] encodeAndVerify(Codec<Object> codec, Object value) {
        byte[] bytes = codec.encode(value);
        try {
            requireNonNull(codec.decode(bytes), "the codec returned null");
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    "a " + value.getClass().getTypeName() + " can be serialized but not read back: " + e.getMessage(),
                    e);
        }
        return bytes;
    }
}
