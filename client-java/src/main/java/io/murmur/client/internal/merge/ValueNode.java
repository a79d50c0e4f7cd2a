package io.murmur.client.internal.merge;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A part of an encoded value. Nodes may be shared, but have no cycles, and are compared by identity. Each
 * {@link ValueFormat} adds what it needs to write a node again. Not thread-safe.
 */
class ValueNode {

    enum Kind {
        /** A value without parts. */
        SCALAR,
        /** A property that names the type of its object. */
        TYPE_ID,
        /** Bytes between the elements of a collection, such as its capacity. */
        BLOCK,
        OBJECT,
        /** An array, or an object of a JDK class. */
        CONTAINER
    }

    private final Kind kind;
    private final String label;
    private final Map<String, ValueNode> properties = new LinkedHashMap<>();
    private final List<ValueNode> elements = new ArrayList<>();

    /** Creates a node. The label is the type of an object or container, if known, and the content of any other node. */
    ValueNode(Kind kind, String label) {
        this.kind = kind;
        this.label = label;
    }

    /** Returns the kind of an object of the named class. */
    static Kind kindOfClass(String name) {
        return name.startsWith("java.") || name.startsWith("[") ? Kind.CONTAINER : Kind.OBJECT;
    }

    final Kind kind() {
        return kind;
    }

    final String label() {
        return label;
    }

    /** Returns the properties, which may be modified. */
    final Map<String, ValueNode> properties() {
        return properties;
    }

    /** Returns the elements, which may be modified. */
    final List<ValueNode> elements() {
        return elements;
    }

    /** Returns whether this is the value of a field that has not been assigned. */
    boolean isNullOrZero() {
        return false;
    }

    final boolean hasParts() {
        return kind == Kind.OBJECT || kind == Kind.CONTAINER;
    }

    /** Returns the members of a collection regardless of its class. Those of a map alternate between key and value. */
    final List<ValueNode> members() {
        if (!elements.isEmpty() || properties.isEmpty()) {
            return elements.stream().filter(part -> part.kind() != Kind.BLOCK).toList();
        }
        // A wrapper has its members in another container, and a singleton in its fields.
        return properties.values().stream()
                .filter(part -> part.kind() == Kind.CONTAINER)
                .reduce((earlier, later) -> later)
                .map(ValueNode::members)
                .orElseGet(() -> List.copyOf(properties.values()));
    }
}
