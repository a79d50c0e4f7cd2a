package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.model.DataType;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import java.util.List;
import java.util.function.Predicate;

/** Reads the untrusted arguments of an operation. Invalid ones cause an {@link InvalidOperationException}. */
record Arguments(ViewOperation operation) {
    ViewOperation.Opcode type() {
        return operation.type();
    }

    /** Returns the type that the key must hold. */
    DataType dataType() {
        return switch (type().structure()) {
            case MAP -> DataType.HASH;
            case SET -> DataType.SET;
            case SORTED_SET -> DataType.SORTED_SET;
            case QUEUE -> DataType.STREAM;
        };
    }

    /** Rejects an operation that needs a newer cluster version. */
    void requireSupport(int clusterVersion) {
        if (clusterVersion < type().sinceVersion()) {
            throw new InvalidOperationException(ClusterVersion.notFinalized(type().toString(), type().sinceVersion()));
        }
    }

    List<ViewElement> elements() {
        return operation.elements();
    }

    ViewElement element(int index) {
        if (index >= elements().size()) {
            throw new InvalidOperationException(type() + " needs " + (index + 1) + " elements");
        }
        return elements().get(index);
    }

    /** Returns the name of the first element. */
    BinaryString name() {
        return nameOf(element(0));
    }

    List<BinaryString> names() {
        return elements().stream().map(Arguments::nameOf).toList();
    }

    long parameter(int index) {
        return operation.parameters().get(index);
    }

    long parameter(int index, long min, long max) {
        long value = parameter(index);
        if (value < min || value > max) {
            throw new InvalidOperationException(
                    "parameter " + index + " of " + type() + " must be from " + min + " to " + max + ", not " + value);
        }
        return value;
    }

    /** Returns the requested number of elements. */
    int count() {
        return (int) parameter(0, 1, ViewOperation.MAX_ELEMENTS);
    }

    double score(int index) {
        return checkScore(Double.longBitsToDouble(parameter(index)));
    }

    static BinaryString nameOf(ViewElement element) {
        return new BinaryString(element.name());
    }

    static byte[] valueOf(ViewElement element) {
        if (element.value() == null) {
            throw new InvalidOperationException("an element has no value");
        }
        return element.value();
    }

    static double checkScore(double score) {
        if (Double.isNaN(score)) {
            throw new InvalidOperationException("a score must not be NaN");
        }
        return score;
    }

    /** Runs an action for each item in order, and counts how often it returns true. */
    static <T> ClientReply.Elements countSuccesses(List<T> items, Predicate<T> action) {
        long count = 0;
        for (T item : items) {
            count += action.test(item) ? 1 : 0;
        }
        return ClientReply.Elements.of(count);
    }
}
