package io.murmur.client.internal.merge;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts between encoded values and {@link ValueNode}s, without the application's classes. Thread-safe. */
interface ValueFormat {

    /** Returns the format of JSON or Java serialization, or null for other bytes. */
    static @Nullable ValueFormat of(byte[] bytes) {
        return switch (bytes.length == 0 ? 0 : bytes[0]) {
            case '{', '[' -> new JsonFormat();
            case ObjectStreamFormat.FIRST_BYTE -> new ObjectStreamFormat();
            default -> null;
        };
    }

    /** Parses a value. Throws an unchecked exception if it is malformed, or uses an unsupported feature. */
    ValueNode parse(byte[] bytes);

    /**
     * Encodes a value that may contain nodes of another one.
     *
     * @param successors the nodes of this value that take the place of nodes of the other one
     */
    byte[] write(ValueNode root, Map<ValueNode, ValueNode> successors);
}
