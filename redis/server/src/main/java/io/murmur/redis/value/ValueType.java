package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.TaggedValue;
import org.jspecify.annotations.Nullable;

/** Names that Redis has for what a key holds, and for how it would hold it. */
public final class ValueType {

    /** As many parts as Redis keeps in one piece by default. */
    private static final int FEW = 128;

    /** And as many bytes, about. */
    private static final int SHORT = 64 * FEW;

    private ValueType() {}

    /** Whether it is a set, of whatever form. */
    public static boolean isSet(Cell.Live found) {
        TaggedValue.Kind kind = TaggedValue.kindOf(found.value());
        return kind == TaggedValue.Kind.SET || kind == TaggedValue.Kind.EXPIRING_SET;
    }

    /** As TYPE answers it. */
    public static String name(Cell.@Nullable Live found) {
        if (found == null) {
            return "none";
        }
        return switch (TaggedValue.kindOf(found.value())) {
            case null -> "string";
            case HASH -> "hash";
            case SET, EXPIRING_SET -> "set";
            case SORTED_SET -> "zset";
            case LIST -> "list";
            case LOCK, DECISION -> throw new IllegalStateException("no client sees one");
        };
    }

    /** As OBJECT ENCODING answers it; null for a string. */
    public static @Nullable String encoding(Cell.Live found) {
        TaggedValue.Kind kind = TaggedValue.kindOf(found.value());
        return switch (kind) {
            case null -> null;
            case HASH -> isSmall(HashFields.of(found, 0).size(), found) ? "listpack" : "hashtable";
            case SET, EXPIRING_SET -> isSmall(MemberSet.of(found, 0).size(), found) ? "listpack" : "hashtable";
            case SORTED_SET -> isSmall(ScoredMembers.of(found, 0).size(), found) ? "listpack" : "skiplist";
            case LIST -> isSmall(ElementList.of(found, 0).size(), found) ? "listpack" : "quicklist";
            case LOCK, DECISION -> throw new IllegalStateException("no client sees one");
        };
    }

    private static boolean isSmall(int size, Cell.Live found) {
        return size <= FEW && found.value().length <= SHORT;
    }
}
