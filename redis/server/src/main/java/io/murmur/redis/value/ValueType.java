package io.murmur.redis.value;

import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.DataType;
import io.murmur.model.TypedValue;
import org.jspecify.annotations.Nullable;

/** Maps stored values to Redis' type and encoding names. */
public final class ValueType {

    /** Redis' default maximum number of elements in a listpack. */
    private static final int MAX_LISTPACK_ENTRIES = 128;

    /** The approximate maximum size of a listpack, in bytes. */
    private static final int MAX_LISTPACK_BYTES = 64 * MAX_LISTPACK_ENTRIES;

    private ValueType() {}

    /** Returns the type name that TYPE reports. */
    public static String name(Cell.@Nullable Live found) {
        return found == null ? "none" : name(found.value());
    }

    /** Returns the type name of a stored value. */
    public static String name(TypedValue value) {
        return DataType.of(value).redisName();
    }

    /** Returns the name that OBJECT ENCODING reports for a value, or null for a flat string. */
    public static @Nullable String encoding(Cell.Live found, PageContext pages) {
        return switch (found.kind()) {
            case STRING -> null;
            case PAGED_STRING -> "raw";
            case HASH -> isSmall(HashFields.of(found, 0, pages).size(), found) ? "listpack" : "hashtable";
            case SET, EXPIRING_SET -> isSmall(MemberSet.of(found, 0, pages).size(), found) ? "listpack" : "hashtable";
            case SORTED_SET -> isSmall(ScoredMembers.of(found, 0, pages).size(), found) ? "listpack" : "skiplist";
            case LIST -> isSmall(ElementList.of(found, 0, pages).size(), found) ? "listpack" : "quicklist";
            case PAGED_HASH, PAGED_SET -> "hashtable";
            case PAGED_SORTED_SET -> "skiplist";
            case PAGED_LIST -> "quicklist";
            case STREAM -> "stream";
            default -> throw new IllegalStateException("unexpected internal value");
        };
    }

    private static boolean isSmall(int size, Cell.Live found) {
        return size <= MAX_LISTPACK_ENTRIES && found.value().length() <= MAX_LISTPACK_BYTES;
    }
}
