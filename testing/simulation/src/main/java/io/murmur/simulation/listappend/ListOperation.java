package io.murmur.simulation.listappend;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One step of a transaction. Each key holds a list, and no element is written to a key twice. */
public sealed interface ListOperation {

    String key();

    /**
     * Reads the whole list. An absent key is an empty list.
     *
     * @param elements the result, or null if there is none yet
     */
    record Read(String key, @Nullable List<Long> elements) implements ListOperation {
        private static final int MAX_PRINTED = 4;

        /** Returns a read whose result is a concatenation of {@linkplain ListOperation#encode encoded} elements. */
        public static Read of(String key, @Nullable String text) {
            return new Read(
                    key,
                    text == null || text.isEmpty()
                            ? List.of()
                            : Arrays.stream(text.split(",")).map(Long::valueOf).toList());
        }

        @Override
        public String toString() {
            if (elements == null) {
                return "read " + key;
            }
            int omitted = Math.max(0, elements.size() - MAX_PRINTED);
            String last = elements.subList(omitted, elements.size()).toString();
            return "read " + key + " " + (omitted == 0 ? last : "[..., " + last.substring(1));
        }
    }

    /** Adds an element to the end of the list. */
    record Append(String key, long element) implements ListOperation {
        @Override
        public String toString() {
            return "append " + key + " " + element;
        }
    }

    /** Replaces the list with a list of one element, as {@code SET} does. */
    record Replace(String key, long element) implements ListOperation {
        @Override
        public String toString() {
            return "replace " + key + " " + element;
        }
    }

    /** Deletes the list. */
    record Delete(String key) implements ListOperation {
        @Override
        public String toString() {
            return "delete " + key;
        }
    }

    /** Returns the text of an element, for lists that are stored as strings. */
    static String encode(long element) {
        return element + ",";
    }
}
