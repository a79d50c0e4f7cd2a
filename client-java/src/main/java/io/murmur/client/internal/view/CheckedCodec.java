package io.murmur.client.internal.view;

import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.codec.PrefixPreservingCodec;
import io.murmur.client.internal.codec.RememberingCodec;
import io.murmur.client.internal.result.DataErrors;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NameFormat;
import io.murmur.model.Units;
import io.murmur.protocol.ViewElement;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the elements of a view, and reports invalid data as a bad request. Thread-safe. */
public record CheckedCodec<T>(Key key, String role, Codec<T> codec) {

    /** Wraps a codec for the values at a key. Error messages refer to them as {@code role}. */
    public static <T> CheckedCodec<T> ofValues(Key key, String role, Codec<T> codec) {
        return new CheckedCodec<>(key, role, Objects.requireNonNull(codec, role + "Codec"));
    }

    /** Wraps a codec for the elements of a list, which nodes search by their bytes. */
    public static <T> CheckedCodec<T> ofElements(Key key, Codec<T> codec) {
        return ofValues(
                key, "element", RememberingCodec.ofElements(Objects.requireNonNull(codec, "elementCodec"), key));
    }

    /** Wraps a codec for fields or members, which nodes identify by their bytes. */
    public static <T> CheckedCodec<T> ofNames(Key key, String role, Codec<T> codec) {
        return new CheckedCodec<>(
                key, role, RememberingCodec.ofNames(Objects.requireNonNull(codec, role + "Codec"), key));
    }

    /** Returns the argument of a {@code java.util} query as an element; empty if it is null or cannot be encoded. */
    @SuppressWarnings("unchecked")
    Optional<T> cast(@Nullable Object candidate) {
        Optional<T> element = Optional.ofNullable((T) candidate);
        try {
            element.ifPresent(this::encode);
            return element;
        } catch (InvalidRequestException e) {
            return Optional.empty();
        }
    }

    byte[] encode(T element) {
        return encodeReplacement(element, null);
    }

    /** Encodes a changed copy of a stored element, if there is one; see {@link Codec#encodeReplacement}. */
    byte[] encodeReplacement(T element, byte @Nullable [] stored) {
        Objects.requireNonNull(element, role);
        byte[] bytes;
        try {
            bytes = stored == null ? codec.encode(element) : codec.encodeReplacement(element, stored);
        } catch (Exception e) {
            throw CacheCodec.badRequest("cannot encode the " + role + ": " + e.getMessage(), e);
        }
        if (bytes.length > Limits.VALUE_CEILING_BYTES) {
            throw CacheCodec.badRequest(
                    "a " + role + " must not exceed " + Units.bytes(Limits.VALUE_CEILING_BYTES) + ", but has "
                            + Units.exactBytes(bytes.length),
                    null);
        }
        return bytes;
    }

    List<ViewElement> name(T name) {
        return List.of(ViewElement.named(encode(name)));
    }

    List<ViewElement> names(Collection<? extends T> names) {
        return Objects.requireNonNull(names, role + "s").stream()
                .map(this::encode)
                .map(ViewElement::named)
                .toList();
    }

    T decode(byte @Nullable [] bytes) {
        return decode(bytes, null);
    }

    /** Decodes the value of a field, which an error then names. */
    T decode(byte @Nullable [] bytes, byte @Nullable [] field) {
        if (bytes == null) {
            throw CacheCodec.badRequest("an element at " + NameFormat.of(key) + " has no '" + role + "' field", null);
        }
        try {
            return Objects.requireNonNull(codec.decode(bytes), "the codec returned null");
        } catch (Exception e) {
            String place = field == null ? "" : " in field " + NameFormat.quote(field);
            throw DataErrors.undecodable(key, "a " + role + " of " + Units.bytes(bytes.length) + place, e);
        }
    }

    /** Returns whether values with different bytes can be {@linkplain CacheCodec#isEquivalent equivalent}. */
    boolean hasEquivalents() {
        return !(codec instanceof PrefixPreservingCodec);
    }

    /** Returns whether stored bytes decode to a value that is equivalent to the given one. */
    boolean matches(byte[] stored, T expected) {
        try {
            return CacheCodec.isEquivalent(codec, codec.decode(stored), expected);
        } catch (Exception undecodable) {
            return false;
        }
    }
}
