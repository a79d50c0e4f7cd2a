package io.murmur.client.internal.merge;

import static java.io.ObjectStreamConstants.SC_BLOCK_DATA;
import static java.io.ObjectStreamConstants.SC_EXTERNALIZABLE;
import static java.io.ObjectStreamConstants.SC_WRITE_METHOD;
import static java.io.ObjectStreamConstants.TC_NULL;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node of a Java serialization stream. The label of a node without parts has its bytes, in ISO 8859-1. The
 * properties of an object are named {@code class#field}, and the output of a {@code writeObject} method {@code class#}.
 */
final class StreamPart extends ValueNode {

    /** The type code of a field that holds an object. */
    static final char OBJECT_CODE = 'L';

    record StreamField(char typeCode, String name) {}

    /**
     * A class descriptor.
     *
     * @param name the name of the class; empty for a proxy class
     * @param header the bytes between the descriptor's tag and its fields, in ISO 8859-1
     */
    record Descriptor(
            String name,
            String header,
            int flags,
            List<StreamField> fields,
            ValueNode annotation,
            @Nullable Descriptor parent) {

        /** Returns the classes that have data in an instance, in the order of that data. */
        List<Descriptor> levels() {
            List<Descriptor> levels =
                    parent == null || (flags & SC_EXTERNALIZABLE) != 0 ? new ArrayList<>() : parent.levels();
            levels.add(this);
            return levels;
        }

        boolean hasCustomData() {
            return (flags & (SC_WRITE_METHOD | SC_BLOCK_DATA)) != 0;
        }

        /** Returns the start of the names of this class's properties. */
        String prefix() {
            return name + "#";
        }
    }

    private final int tag;
    private final @Nullable Descriptor descriptor;
    private final @Nullable StreamPart target;

    /**
     * Creates a node.
     *
     * @param tag the node's tag in the stream, or the type code of a primitive field
     * @param target the enclosing object, if this node refers to one
     */
    StreamPart(Kind kind, String label, int tag, @Nullable Descriptor descriptor, @Nullable StreamPart target) {
        super(kind, label);
        this.tag = tag;
        this.descriptor = descriptor;
        this.target = target;
    }

    /** Returns the size in bytes of a primitive type, or 0 for any other type code or tag. */
    static int primitiveSize(int typeCode) {
        return switch (typeCode) {
            case 'B', 'Z' -> Byte.BYTES;
            case 'C', 'S' -> Short.BYTES;
            case 'F', 'I' -> Integer.BYTES;
            case 'D', 'J' -> Long.BYTES;
            default -> 0;
        };
    }

    @Override
    boolean isNullOrZero() {
        return tag == TC_NULL || (primitiveSize(tag) > 0 && label().chars().allMatch(part -> part == 0));
    }

    int tag() {
        return tag;
    }

    @Nullable
    Descriptor descriptor() {
        return descriptor;
    }

    @Nullable
    StreamPart target() {
        return target;
    }
}
