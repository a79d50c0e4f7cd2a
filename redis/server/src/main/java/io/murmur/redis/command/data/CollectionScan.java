package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.NamedElements;
import io.murmur.datatypes.collection.ScanPage;
import io.murmur.model.Glob;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses the arguments of HSCAN, SSCAN and ZSCAN, and builds their replies. */
final class CollectionScan {

    private static final int MAX_COUNT = 10_000;

    private final long cursor;
    private long count = 10;
    private @Nullable Glob glob;
    private boolean hasNoValues;

    /**
     * Parses the cursor and options.
     *
     * @throws CommandException if an argument is invalid
     */
    CollectionScan(CommandRequest request) {
        cursor = CommandRequest.integer(request.argument(2), "ERR invalid cursor");
        for (int index = 3; index < request.size(); index++) {
            boolean hasNext = index + 1 < request.size();
            if (hasNext && request.is(index, "MATCH")) {
                glob = CommandRequest.glob(request.argument(++index));
            } else if (hasNext && request.is(index, "COUNT")) {
                count = request.integer(++index);
                checkSyntax(count >= 1);
            } else if (request.is(index, "NOVALUES") && request.name().equals("hscan")) {
                hasNoValues = true;
            } else {
                throw CommandException.syntax();
            }
        }
    }

    /** Returns whether HSCAN was given the NOVALUES option. */
    boolean hasNoValues() {
        return hasNoValues;
    }

    /**
     * Builds the reply: the next cursor and one page of elements.
     *
     * @param toReplies converts an element to its reply items
     */
    Reply nextPage(NamedElements collection, Function<BinaryString, List<Reply>> toReplies) {
        ScanPage<BinaryString> page = collection.scan(cursor, (int) Math.min(count, MAX_COUNT));
        List<BinaryString> names = page.elements().stream()
                .filter(name -> glob == null || glob.matches(name.bytes()))
                .toList();
        if (!hasNoValues) {
            collection.prefetch(names);
        }
        List<Reply> found = new ArrayList<>();
        names.forEach(name -> found.addAll(toReplies.apply(name)));
        return Reply.array(Reply.bulk(Long.toString(page.cursor())), new Reply.Array(found));
    }
}
