package io.murmur.client.internal.merge;

import io.murmur.client.Codec;
import io.murmur.client.internal.merge.ValueNode.Kind;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Implements {@link Codec#isComplete} by comparing the <i>stored</i> bytes with the <i>known</i> bytes that result from
 * decoding and encoding them. Not thread-safe.
 */
public final class MissingProperties {

    private final Set<ValueNode> visited = new HashSet<>();

    private MissingProperties() {}

    /** Returns false if stored JSON or Java serialization lacks a property of its decoded value. Thread-safe. */
    public static <T> boolean isComplete(Codec<T> codec, T decoded, byte[] stored) {
        ValueFormat format = ValueFormat.of(stored);
        if (format == null) {
            return true;
        }
        try {
            byte[] known = codec.encode(decoded);
            return Arrays.equals(known, stored)
                    || new MissingProperties().covers(format.parse(stored), format.parse(known));
        } catch (Exception otherFormat) {
            return true;
        }
    }

    private boolean covers(ValueNode stored, ValueNode known) {
        if (!known.hasParts() || stored.kind() != known.kind() || !visited.add(known)) {
            return true;
        }
        if (known.kind() == Kind.CONTAINER) {
            List<ValueNode> members = known.members();
            return ElementPairs.withStored(members, stored.members()).entrySet().stream()
                    .allMatch(pair -> covers(pair.getValue(), members.get(pair.getKey())));
        }
        return known.properties().entrySet().stream().allMatch(property -> {
            ValueNode source = stored.properties().get(property.getKey());
            return source == null ? property.getValue().kind() == Kind.TYPE_ID : covers(source, property.getValue());
        });
    }
}
