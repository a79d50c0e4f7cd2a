package io.murmur.redis.command.data;

import io.murmur.model.Cell;
import io.murmur.redis.resp.CommandRefusal;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Condition on what a key holds, on which a value is written or deleted. */
@FunctionalInterface
interface Condition {

    Condition ALWAYS = current -> true;
    Condition IF_ABSENT = current -> current == null;
    Condition IF_PRESENT = current -> current != null;

    /** @throws CommandRefusal when the key holds no string and the condition is about one */
    boolean isMetBy(Cell.@Nullable Live current);

    /** The key holds this string. */
    static Condition equal(byte[] value) {
        return current -> current != null && Arrays.equals(StringChanges.bytes(current), value);
    }

    /** The key holds a string of this {@link StringDigests#of digest}. */
    static Condition digest(byte[] digest) {
        StringDigests.check(digest);
        return current -> current != null && StringDigests.isOf(digest, StringChanges.bytes(current));
    }

    /** The key holds something else, or nothing. */
    default Condition not() {
        return current -> !isMetBy(current);
    }
}
