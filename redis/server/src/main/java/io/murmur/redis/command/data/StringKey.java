package io.murmur.redis.command.data;

import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.redis.keyspace.CollectionParts;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads and replaces the whole string at one key of a command, whether it is flat or paged. Use it only within a
 * function of the keyspace, which may run again if it needs pages.
 */
record StringKey(Keyspace keyspace, CommandCall call, byte[] key) {

    static final StoredCollection.Decoder<StringValue> DECODER =
            (cell, nowMillis, pages) -> StringValue.of(cell, pages);

    /** The bytes at one position of a {@link Selection}. Its largest part then stays within the limit on pages. */
    private static final int POSITION_BYTES = 56;

    /** Returns the value that stores a string at this key. */
    TypedValue encode(byte[] string) {
        return keyspace.encodeString(call, key, string);
    }

    PageContext pages() {
        return keyspace.pages(call, key);
    }

    /**
     * Returns a cell's string, or an empty array if the key is absent.
     *
     * @throws CommandException if the value is not a string, or too long to hold in memory
     */
    byte[] bytes(Cell.@Nullable Live cell) {
        return bytes(cell, this::pages);
    }

    /** Like {@link #bytes(Cell.Live)}, for any key. */
    static byte[] bytes(Cell.@Nullable Live cell, Supplier<PageContext> pages) {
        if (!StringUpdates.isPaged(cell)) {
            return StringUpdates.flatBytes(cell);
        }
        StringValue string = StringValue.of(cell, pages.get());
        return read(string, 0, string.size());
    }

    private static byte[] read(StringValue string, int from, int to) {
        if (to - from > Keyspace.MAX_VALUE_BYTES) {
            throw new CommandException("ERR the command needs more than " + Units.bytes(Keyspace.MAX_VALUE_BYTES)
                    + " of a string at once; read it with GET outside a script, or in ranges");
        }
        return string.read(from, to);
    }

    /**
     * Returns the GET reply for a cell.
     *
     * @throws CommandException if the value is not a string
     */
    Reply bulk(Cell.@Nullable Live cell) {
        if (!StringUpdates.isPaged(cell)) {
            return StringUpdates.flatBulk(cell);
        }
        StringValue string = StringValue.of(cell, pages());
        return bulk(string, 0, string.size());
    }

    /** Returns a range of a string without its end. A long range of a paged string is read while it is sent. */
    Reply bulk(StringValue string, int from, int to) {
        if (!string.isPaged()) {
            return new Reply.Bulk(string.read(from, to));
        }
        Selection<StringValue> selection = new Selection<>(
                to - from,
                Math.ceilDiv(to - from, POSITION_BYTES),
                (copy, first, end) -> new Reply.Bulk(
                        read(copy, from + first * POSITION_BYTES, Math.min(to, from + end * POSITION_BYTES))));
        return CollectionParts.reply(keyspace, call, key, DECODER, string, selection);
    }
}
