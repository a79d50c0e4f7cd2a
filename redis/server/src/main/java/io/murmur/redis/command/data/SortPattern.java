package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TaggedValue;
import io.murmur.redis.value.HashFields;
import io.murmur.redis.value.Word;
import org.jspecify.annotations.Nullable;

/**
 * Pattern behind BY or GET of a SORT, which names a value for each element: {@code weight_*} a string, {@code user_*->name} the field of a hash, and {@code #}
 * the element itself. One without a star names nothing.
 */
final class SortPattern {

    private static final String FIELD = "->";

    private final byte[] before;
    private final byte[] behind;
    private final @Nullable Word field;
    private final boolean isElement;
    private final boolean hasStar;

    SortPattern(byte[] pattern) {
        String text = new String(pattern, ISO_8859_1);
        int star = text.indexOf('*');
        int arrow = star < 0 ? -1 : text.indexOf(FIELD, star);
        boolean hasField = arrow >= 0 && arrow + FIELD.length() < text.length();
        this.isElement = text.equals("#");
        this.hasStar = star >= 0;
        this.before = text.substring(0, Math.max(0, star)).getBytes(ISO_8859_1);
        this.behind = text.substring(star + 1, hasField ? arrow : text.length()).getBytes(ISO_8859_1);
        this.field = hasField ? new Word(text.substring(arrow + FIELD.length()).getBytes(ISO_8859_1)) : null;
    }

    /** Returns whether it is the element itself. */
    boolean isElement() {
        return isElement;
    }

    /** Returns whether it has a star, in whose place an element comes. */
    boolean hasStar() {
        return hasStar;
    }

    /** Returns how many bytes it has, but for those of a field. */
    int length() {
        return before.length + behind.length;
    }

    /** Returns whether it names a key for an element: no key is longer than one may be. */
    boolean hasKey(Word element) {
        return hasStar && length() + element.bytes().length <= Limits.KEY_CEILING_BYTES;
    }

    /** Returns the key that it names for an element. */
    byte[] key(Word element) {
        byte[] middle = element.bytes();
        byte[] key = new byte[length() + middle.length];
        System.arraycopy(before, 0, key, 0, before.length);
        System.arraycopy(middle, 0, key, before.length, middle.length);
        System.arraycopy(behind, 0, key, before.length + middle.length, behind.length);
        return key;
    }

    /** Returns the value that it names, of what its key holds; null when there is none. */
    byte @Nullable [] value(Cell.@Nullable Live found, long nowMillis) {
        if (found == null) {
            return null;
        }
        TaggedValue.Kind kind = TaggedValue.kindOf(found.value());
        if (field == null) {
            return kind == null ? found.value() : null;
        }
        return kind == TaggedValue.Kind.HASH ? HashFields.of(found, nowMillis).value(field) : null;
    }
}
