package io.murmur.client.internal.codec;

import io.murmur.client.Codec;
import io.murmur.model.DataType;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Implements {@link Codec#raw}, which converts values of every kind. */
public record RawCodec<T>(Function<T, TypedValue> toStored, Function<TypedValue, T> fromStored) implements Codec<T> {

    /** Passes all values through. */
    public static final Codec<TypedValue> ALL = new RawCodec<>(value -> value, value -> value);

    /** Passes strings and placeholders through, and fails to decode collections. */
    public static final Codec<TypedValue> ENTRIES = new RawCodec<>(value -> value, RawCodec::checkReadable);

    /** Implements {@link Codec#raw}. */
    public static <T> Codec<T> of(
            ToIntFunction<T> kindOf, Function<T, byte[]> bytesOf, BiFunction<Integer, byte[], T> create) {
        return new RawCodec<>(
                value -> TypedValue.of(kindOf.applyAsInt(value), bytesOf.apply(value)),
                stored -> create.apply(stored.kindCode(), stored.bytes()));
    }

    /** Returns its argument, or throws an {@link IllegalArgumentException} if it is a collection or a root. */
    public static TypedValue checkReadable(TypedValue value) {
        if (value.isPagedString()) {
            throw new IllegalArgumentException("the key holds a string of more than "
                    + Units.bytes(Limits.VALUE_CEILING_BYTES) + "; read it with a Redis client");
        }
        if (value.isCollection()) {
            throw new IllegalArgumentException(DataType.STRING.mismatch(value));
        }
        return value;
    }

    @Override
    public byte[] encode(T value) {
        TypedValue stored = toStored.apply(value);
        if (!stored.isString()) {
            throw new IllegalArgumentException("only a string is allowed here, not a " + stored.kind());
        }
        return stored.bytes();
    }

    @Override
    public T decode(byte[] bytes) {
        return fromStored.apply(TypedValue.string(bytes));
    }
}
