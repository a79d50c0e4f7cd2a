package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.primitives.Bytes;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import org.jspecify.annotations.Nullable;

/**
 * A BY or GET pattern of SORT. For each element, {@code weight_*} refers to a string, {@code user_*->name} to a hash
 * field, and {@code #} to the element itself. Any other pattern without a wildcard refers to nothing.
 */
final class SortPattern {

    private static final String FIELD = "->";

    private final byte[] prefix;
    private final byte[] suffix;
    private final @Nullable BinaryString field;
    private final boolean isElement;
    private final boolean hasStar;

    SortPattern(byte[] pattern) {
        String text = new String(pattern, ISO_8859_1);
        int star = text.indexOf('*');
        int arrow = star < 0 ? -1 : text.indexOf(FIELD, star);
        boolean hasField = arrow >= 0 && arrow + FIELD.length() < text.length();
        this.isElement = text.equals("#");
        this.hasStar = star >= 0;
        this.prefix = text.substring(0, Math.max(0, star)).getBytes(ISO_8859_1);
        this.suffix = text.substring(star + 1, hasField ? arrow : text.length()).getBytes(ISO_8859_1);
        this.field = hasField
                ? new BinaryString(text.substring(arrow + FIELD.length()).getBytes(ISO_8859_1))
                : null;
    }

    /** Returns whether the pattern is {@code #}. */
    boolean isElement() {
        return isElement;
    }

    /** Returns whether the pattern contains the wildcard that is replaced by an element. */
    boolean hasStar() {
        return hasStar;
    }

    /** Returns the pattern's length in bytes, excluding the wildcard and the field name. */
    int length() {
        return prefix.length + suffix.length;
    }

    /** Returns whether substituting the element yields a key within the key size limit. */
    boolean hasKey(BinaryString element) {
        return hasStar && length() + element.bytes().length <= Limits.KEY_CEILING_BYTES;
    }

    /** Returns the key formed by substituting the element for the wildcard. */
    byte[] key(BinaryString element) {
        return Bytes.concat(prefix, element.bytes(), suffix);
    }

    /** Extracts the referenced string or hash field from a cell. Returns null if it is absent or has the wrong type. */
    byte @Nullable [] value(Cell.Live found, long nowMillis, PageContext pages) {
        if (field == null) {
            return StringUpdates.isStringOrAbsent(found) ? StringKey.bytes(found, () -> pages) : null;
        }
        return HashFields.isHash(found) ? HashFields.of(found, nowMillis, pages).value(field) : null;
    }
}
