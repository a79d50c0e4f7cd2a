package io.murmur.redis.command.data;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.model.Cell;
import io.murmur.redis.resp.CommandException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A precondition on a key's current value for a conditional write or delete. */
@FunctionalInterface
interface Condition {

    Condition ALWAYS = (current, key) -> true;
    Condition IF_ABSENT = (current, key) -> current == null;
    Condition IF_PRESENT = (current, key) -> current != null;

    /**
     * Tests the current value, which is null if the key is absent.
     *
     * @throws CommandException if the condition compares strings and the value has another type
     */
    boolean isMetBy(Cell.@Nullable Live current, StringKey key);

    /** Requires the current value to equal the given string. */
    static Condition equal(byte[] value) {
        return (current, key) -> current != null
                && (!StringUpdates.isPaged(current) || StringValue.lengthOf(current.value()) == value.length)
                && Arrays.equals(key.bytes(current), value);
    }

    /** Requires the current value to be a string with the given {@link StringDigests#of digest}. */
    static Condition digest(byte[] digest) {
        StringDigests.check(digest);
        return (current, key) -> current != null && StringDigests.matches(digest, key.bytes(current));
    }

    /** Returns the negation of this condition. */
    default Condition not() {
        return (current, key) -> !isMetBy(current, key);
    }
}
