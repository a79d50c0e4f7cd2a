package io.murmur.client.internal.merge;

import io.murmur.client.internal.merge.ValueNode.Kind;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Hashes the content of nodes. The order of elements is ignored, because decoding may reorder a set, and so are type
 * ids, which may contain a version. Not thread-safe.
 */
final class NodeDigests {

    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final Predicate<String> isIncluded;
    private final Map<ValueNode, Long> digests = new HashMap<>();

    /** Creates digests that cover only the properties whose names pass the test. */
    NodeDigests(Predicate<String> isIncluded) {
        this.isIncluded = isIncluded;
    }

    long of(ValueNode node) {
        if (!node.hasParts()) {
            return hash(1, node.label());
        }
        Long known = digests.get(node);
        if (known != null) {
            return known;
        }
        long sum = 0;
        for (Map.Entry<String, ValueNode> property : node.properties().entrySet()) {
            if (property.getValue().kind() != Kind.TYPE_ID && isIncluded.test(property.getKey())) {
                sum += hash(of(property.getValue()), property.getKey());
            }
        }
        for (ValueNode element : node.elements()) {
            sum += hash(of(element), "[]");
        }
        digests.put(node, sum);
        return sum;
    }

    private static long hash(long seed, String text) {
        long hash = seed;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash + text.charAt(i)) * MULTIPLIER;
            hash ^= hash >>> Integer.SIZE;
        }
        return hash;
    }
}
