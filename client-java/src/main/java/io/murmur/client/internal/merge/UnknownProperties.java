package io.murmur.client.internal.merge;

import io.murmur.client.Codec;
import io.murmur.client.internal.merge.ValueNode.Kind;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Codec#encodeReplacement} as a three-way merge of the <i>stored</i> bytes, the <i>known</i> bytes
 * that result from decoding and encoding them, and the <i>changed</i> bytes. A stored property that the known bytes
 * lack is unknown to this version of the application, and is copied. Not thread-safe.
 */
public final class UnknownProperties<T> {

    /** Limits the search for the properties that cannot be copied, which decodes the value once for each name. */
    private static final int MAX_NAMES_TRIED = 64;

    private final Codec<T> codec;
    private final ValueFormat format;
    private final ValueNode stored;
    private final ValueNode known;
    private final byte[] changed;

    private UnknownProperties(Codec<T> codec, ValueFormat format, byte[] stored, byte[] known, byte[] changed) {
        this.codec = codec;
        this.format = format;
        this.stored = format.parse(stored);
        this.known = format.parse(known);
        this.changed = changed;
    }

    /** Encodes a value with the unknown properties of stored JSON or Java serialization. Thread-safe. */
    public static <T> byte[] encodeReplacement(Codec<T> codec, T value, byte[] stored) {
        byte[] changed = codec.encode(value);
        ValueFormat format = ValueFormat.of(stored);
        if (format == null) {
            return changed;
        }
        try {
            byte[] known = codec.encode(codec.decode(stored));
            if (Arrays.equals(known, stored)) {
                return changed;
            }
            return Arrays.equals(known, changed)
                    ? stored
                    : new UnknownProperties<>(codec, format, stored, known, changed).merge();
        } catch (Exception undecodable) {
            return changed;
        }
    }

    private byte[] merge() {
        Set<String> names = new HashSet<>();
        byte[] merged = copy(name -> {
            names.add(name);
            return true;
        });
        if (names.isEmpty()) {
            return changed;
        }
        if (decodesLikeChanged(merged)) {
            return merged;
        }
        // A property that only seems unknown, such as an alias, would undo the application's change.
        Set<String> harmless = names.stream()
                .limit(MAX_NAMES_TRIED)
                .filter(name -> decodesLikeChanged(copy(name::equals)))
                .collect(Collectors.toSet());
        merged = copy(harmless::contains);
        return decodesLikeChanged(merged) ? merged : changed;
    }

    private boolean decodesLikeChanged(byte[] merged) {
        try {
            T expected = codec.decode(changed);
            T actual = codec.decode(merged);
            byte[] expectedBytes = codec.encode(expected);
            byte[] actualBytes = codec.encode(actual);
            if (Arrays.equals(expectedBytes, actualBytes)) {
                return true;
            }
            // Digests ignore the order of elements. If the class implements equals, that detects a reordered list.
            return digestOf(expectedBytes) == digestOf(actualBytes)
                    && (Objects.deepEquals(expected, actual) || !Objects.deepEquals(expected, codec.decode(changed)));
        } catch (Exception undecodable) {
            return false;
        }
    }

    private long digestOf(byte[] bytes) {
        return new NodeDigests(name -> true).of(format.parse(bytes));
    }

    /** Returns the changed bytes with the unknown properties whose names pass the test. */
    private byte[] copy(Predicate<String> isWanted) {
        ValueNode result = format.parse(changed);
        Copy copy = new Copy(isWanted, new HashMap<>());
        copy.visit(stored, known, result);
        return format.write(result, copy.successors());
    }

    /** One traversal of the three values. The map has the changed node for each visited stored node. */
    private record Copy(Predicate<String> isWanted, Map<ValueNode, ValueNode> successors) {

        void visit(ValueNode stored, ValueNode known, ValueNode changed) {
            if (!stored.hasParts() || stored.kind() != known.kind() || known.kind() != changed.kind()) {
                return;
            }
            if (changed.equals(successors.put(stored, changed))) {
                return;
            }
            if (known.kind() == Kind.CONTAINER) {
                visitMembers(stored.members(), known.members(), changed.members());
            } else if (known.label().equals(changed.label()) && !hasOtherId(known, changed)) {
                stored.properties()
                        .forEach((name, value) ->
                                visitProperty(name, value, known.properties().get(name), changed.properties()));
            }
        }

        /** Returns whether an object was replaced by another entity, which must not inherit its properties. */
        private static boolean hasOtherId(ValueNode known, ValueNode changed) {
            for (Map.Entry<String, ValueNode> property : known.properties().entrySet()) {
                String name = property.getKey();
                if ((name.equals("id") || name.endsWith("#id"))
                        && !property.getValue().isNullOrZero()) {
                    ValueNode id = changed.properties().get(name);
                    NodeDigests digests = new NodeDigests(any -> true);
                    return id == null || digests.of(id) != digests.of(property.getValue());
                }
            }
            return false;
        }

        private void visitProperty(
                String name, ValueNode stored, @Nullable ValueNode known, Map<String, ValueNode> target) {
            ValueNode changed = target.get(name);
            boolean isUnknown = known == null && changed == null;
            // Decoding may lose a part of a value whose type has changed, such as a fraction.
            boolean isLossy =
                    known != null && changed != null && isSameScalar(known, changed) && !isSameScalar(known, stored);
            if ((isUnknown || isLossy) && isWanted.test(name)) {
                target.put(name, stored);
            } else if (known != null && changed != null) {
                visit(stored, known, changed);
            }
        }

        private static boolean isSameScalar(ValueNode one, ValueNode other) {
            return one.kind() == Kind.SCALAR
                    && other.kind() == Kind.SCALAR
                    && one.label().equals(other.label());
        }

        private void visitMembers(List<ValueNode> stored, List<ValueNode> known, List<ValueNode> changed) {
            if (known.stream().noneMatch(ValueNode::hasParts)) {
                return;
            }
            Map<Integer, ValueNode> sources = ElementPairs.withStored(known, stored);
            ElementPairs.withChanged(known, changed).forEach((index, target) -> {
                ValueNode source = sources.get(index);
                if (source != null) {
                    visit(source, known.get(index), target);
                }
            });
        }
    }
}
