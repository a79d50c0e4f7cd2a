package io.murmur.redis.command.data;

import io.murmur.model.Cell;
import io.murmur.redis.resp.CommandException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A precondition on a key's current value for a conditional write or delete. */
@FunctionalInterface
interface Condition {

    Condition ALWAYS = current -> true;
    Condition IF_ABSENT = current -> current == null;
    Condition IF_PRESENT = current -> current != null;

    /**
     * Tests the current value, which is null if the key is absent.
     *
     * @throws CommandException if the condition compares strings and the value has another type
     */
    boolean isMetBy(Cell.@Nullable Live current);

    /** Requires the current value to equal the given string. */
    static Condition equal(byte[] value) {
        return current -> current != null && Arrays.equals(StringUpdates.bytes(current), value);
    }

    /** Requires the current value to be a string with the given {@link StringDigests#of digest}. */
    static Condition digest(byte[] digest) {
        StringDigests.check(digest);
        return current -> current != null && StringDigests.matches(digest, StringUpdates.bytes(current));
    }

    /** Returns the negation of this condition. */
    default Condition not() {
        return current -> !isMetBy(current);
    }
}
