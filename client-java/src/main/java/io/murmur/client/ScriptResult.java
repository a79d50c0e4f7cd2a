package io.murmur.client;

import java.util.List;

/**
 * The return value of a {@linkplain Cache#eval script}: nil, an integer, a string or a list. As in Redis, Lua's
 * {@code false} becomes nil, {@code true} becomes 1, and a number loses its fraction.
 *
 * <p>A conversion throws {@link IllegalStateException} for a value of another type. Immutable and thread-safe.
 * Applications must not implement this interface.
 */
public interface ScriptResult {

    /** Returns whether the script has returned nothing, {@code nil} or {@code false}. */
    boolean isNil();

    /** Returns an integer, or parses a string that holds one. */
    long asLong();

    /** Decodes a string as UTF-8, or formats an integer. */
    default String asString() {
        return as(Codec.string());
    }

    /** Decodes a string, or the decimal digits of an integer, with a codec. */
    <T> T as(Codec<T> codec);

    /** Returns the elements of a list. */
    List<ScriptResult> asList();
}
