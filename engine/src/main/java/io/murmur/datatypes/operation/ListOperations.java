package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.RankRange;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewOperation;
import java.util.List;
import java.util.function.IntConsumer;

/** Applies the operations of a list view. */
final class ListOperations {
    private ListOperations() {}

    static Elements apply(ElementList list, Arguments arguments) {
        int size = list.size();
        return switch (arguments.type()) {
            case LIST_SIZE, LIST_AWAIT -> Elements.of(size);
            case LIST_RANGE -> result(read(list, arguments.batch(size, false)));
            case LIST_REVERSE_RANGE ->
                result(read(list, arguments.batch(size, true)).reversed());
            case LIST_INDEX_OF -> {
                List<Integer> indexes = list.indexesOf(arguments.name(), arguments.flag(0), 1, Long.MAX_VALUE);
                yield Elements.of(indexes.isEmpty() ? ViewOperation.NO_INDEX : indexes.getFirst());
            }
            case LIST_ADD_FIRST -> insert(list, 0, arguments.names());
            case LIST_ADD_LAST -> insert(list, size, arguments.names());
            case LIST_INSERT -> insert(list, arguments.parameter(0), arguments.names());
            case LIST_SET -> {
                BinaryString element = arguments.name();
                yield changeAt(list, arguments, 1, index -> list.set(index, element));
            }
            case LIST_REMOVE_AT -> changeAt(list, arguments, 0, index -> list.removeRange(index, index + 1));
            case LIST_REMOVE -> Elements.of(list.remove(arguments.name(), arguments.flag(1), arguments.parameter(0)));
            case LIST_REMOVE_RANGE -> {
                RankRange removed = arguments.range(size);
                list.removeRange(removed.from(), removed.to());
                yield Elements.of(removed.length());
            }
            case LIST_TRIM -> {
                RankRange kept = arguments.range(size);
                list.removeRange(kept.to(), size);
                list.removeRange(0, kept.from());
                yield Elements.of(size - kept.length());
            }
            case LIST_POP_FIRST -> result(list.pop(true, arguments.count()));
            case LIST_POP_LAST -> result(list.pop(false, arguments.count()));
            default -> throw new IllegalArgumentException("not a list operation: " + arguments.type());
        };
    }

    private static List<BinaryString> read(ElementList list, RankRange range) {
        return list.range(range.from(), range.to());
    }

    private static Elements insert(ElementList list, long index, List<BinaryString> elements) {
        if (index < 0 || index > list.size()) {
            return Elements.of(ViewOperation.NO_INDEX);
        }
        if (!elements.isEmpty()) {
            list.insertAll((int) index, elements);
        }
        return Elements.of(list.size());
    }

    /**
     * Changes the element at an index, unless it differs from the expected one.
     *
     * @param expectedAt the position of the expected element among the arguments, which may omit it
     */
    private static Elements changeAt(ElementList list, Arguments arguments, int expectedAt, IntConsumer change) {
        long index = arguments.parameter(0);
        if (index < 0 || index >= list.size()) {
            return Elements.of(ViewOperation.NO_INDEX);
        }
        BinaryString previous = list.get((int) index);
        boolean isConditional = arguments.elements().size() > expectedAt;
        if (isConditional && !previous.equals(Arguments.nameOf(arguments.element(expectedAt)))) {
            return Elements.of(0);
        }
        change.accept((int) index);
        return result(List.of(previous));
    }

    private static Elements result(List<BinaryString> elements) {
        return Elements.of(Arguments.named(elements));
    }
}
