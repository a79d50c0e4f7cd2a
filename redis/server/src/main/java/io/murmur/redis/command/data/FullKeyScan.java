package io.murmur.redis.command.data;

import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists or counts the keys of a cache. If they do not fit into one page, lists several slot ranges concurrently. Each
 * range fetches its next page only after the previous one is consumed, which bounds memory use. The first failure ends
 * the scan and becomes the command's reply. Confined to the connection's event loop.
 */
public final class FullKeyScan {

    private static final int RANGE_COUNT = 16;
    private static final int PAGE_SIZE = 256;

    private final Keyspace keyspace;
    private final FirstReply firstReply;
    private final byte @Nullable [] pattern;
    private final Consumer<List<Key>> onPage;
    private final Runnable onDone;
    private final BooleanSupplier isAwaited;
    private int activeRanges = RANGE_COUNT;

    private FullKeyScan(
            Keyspace keyspace,
            FirstReply firstReply,
            byte @Nullable [] pattern,
            Consumer<List<Key>> onPage,
            Runnable onDone) {
        this.keyspace = keyspace;
        this.firstReply = firstReply;
        this.pattern = pattern;
        this.onPage = onPage;
        this.onDone = onDone;
        this.isAwaited = firstReply.call.whileAwaited();
    }

    /** Passes each page of the keys of the command's {@linkplain CommandCall#keyKind kind} to {@code onPage}. */
    public static void listAll(Keyspace keyspace, CommandCall call, Consumer<List<Key>> onPage, Runnable onDone) {
        list(keyspace, new FirstReply(call), SlotSet.ALL, null, onPage, onDone);
    }

    /**
     * Passes each page of the keys that match a glob pattern to {@code onPage}, and then runs {@code onDone}.
     *
     * @param firstReply receives the error if the scan fails; any reply stops the scan
     */
    static void list(
            Keyspace keyspace,
            FirstReply firstReply,
            SlotSet slots,
            byte @Nullable [] pattern,
            Consumer<List<Key>> onPage,
            Runnable onDone) {
        FullKeyScan scan = new FullKeyScan(keyspace, firstReply, pattern, onPage, onDone);
        scan.listPage(slots, null, onDone, scan::split);
    }

    /** Counts all keys. Lists only the slots that the keyspace cannot count. */
    static void count(Keyspace keyspace, FirstReply firstReply, SlotSet slots, LongConsumer callback) {
        keyspace.count(firstReply.subRequest(), slots, counted -> {
            long[] count = {counted.keys()};
            list(
                    keyspace,
                    firstReply,
                    counted.uncounted(),
                    null,
                    keys -> count[0] += keys.size(),
                    () -> callback.accept(count[0]));
        });
    }

    private void split(SlotSet slots, @Nullable Key after) {
        int width = Slots.COUNT / RANGE_COUNT;
        for (int first = 0; first < Slots.COUNT; first += width) {
            listRange(slots.within(first, first + width - 1), after);
        }
    }

    private void listRange(SlotSet slots, @Nullable Key after) {
        listPage(slots, after, this::onRangeDone, this::listRange);
    }

    private void onRangeDone() {
        if (--activeRanges == 0) {
            onDone.run();
        }
    }

    /** Lists one page and passes the position after it to {@code next}, or runs {@code ifEmpty} if no slot is left. */
    private void listPage(
            SlotSet slots, @Nullable Key after, Runnable ifEmpty, BiConsumer<SlotSet, @Nullable Key> next) {
        if (!isAwaited.getAsBoolean()) {
            firstReply.send(Reply.error("ERR the scan was stopped, because the client has closed the connection"));
        }
        if (firstReply.isSent()) {
            return;
        }
        if (slots.isEmpty()) {
            ifEmpty.run();
            return;
        }
        keyspace.list(firstReply.subRequest(), slots, after, PAGE_SIZE, pattern, page -> {
            onPage.accept(page.keys());
            next.accept(page.rest(), page.last());
        });
    }

    /** Sends only the first reply to a command whose concurrent sub-requests can each fail. */
    static final class FirstReply {
        private final CommandCall call;
        private boolean isSent;

        FirstReply(CommandCall call) {
            this.call = call;
        }

        /** Creates a sub-request with the same consistency levels, whose failure becomes the command's reply. */
        CommandCall subRequest() {
            return call.child(this::send);
        }

        boolean isSent() {
            return isSent;
        }

        void send(Reply reply) {
            if (!isSent) {
                isSent = true;
                call.reply(reply);
            }
        }
    }
}
