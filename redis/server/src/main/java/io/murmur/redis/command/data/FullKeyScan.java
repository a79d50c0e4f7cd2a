package io.murmur.redis.command.data;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists or counts the keys of a cache in several slot ranges concurrently. Each range fetches its next page only after
 * the previous one is consumed, which bounds memory use. The first failure ends the scan and becomes the command's
 * reply. Confined to the connection's event loop.
 */
public final class FullKeyScan {

    private static final int RANGE_COUNT = 16;

    private static final int PAGE_SIZE = 256;

    private final Keyspace keyspace;
    private final IntPredicate slots;
    private final FirstReply firstReply;
    private int activeRanges = RANGE_COUNT;
    private long count;

    /** Processes slots of one partition. */
    private interface SlotTask {
        void run(int first, int last, Runnable onDone);
    }

    /**
     * Creates a scan, which can be run once.
     *
     * @param slots selects the slots to scan, in whole partitions
     * @param firstReply receives the error if the scan fails; any reply stops the scan
     */
    FullKeyScan(Keyspace keyspace, IntPredicate slots, FirstReply firstReply) {
        this.keyspace = keyspace;
        this.slots = slots;
        this.firstReply = firstReply;
    }

    /** Passes each page of the keys of the command's {@linkplain CommandCall#keyKind kind} to {@code onPage}. */
    public static void listAll(Keyspace keyspace, CommandCall call, Consumer<List<Key>> onPage, Runnable onDone) {
        new FullKeyScan(keyspace, slot -> true, new FirstReply(call)).list(null, onPage, onDone);
    }

    /** Passes each page of the keys that match a glob pattern to {@code onPage}, and then runs {@code onDone}. */
    void list(byte @Nullable [] pattern, Consumer<List<Key>> onPage, Runnable onDone) {
        start((first, last, next) -> listPages(first, last, null, pattern, onPage, next), onDone);
    }

    /** Counts all keys. Lists only the partitions whose replicas do not provide a count. */
    void count(LongConsumer callback) {
        start(this::countSlots, () -> callback.accept(count));
    }

    private void countSlots(int first, int last, Runnable onDone) {
        keyspace.count(firstReply.subRequest(), first, last, counted -> {
            if (counted.isPresent()) {
                count += counted.getAsLong();
                onDone.run();
            } else {
                listPages(first, last, null, null, keys -> count += keys.size(), onDone);
            }
        });
    }

    private void start(SlotTask step, Runnable onDone) {
        int width = Slots.COUNT / RANGE_COUNT;
        for (int first = 0; first < Slots.COUNT; first += width) {
            scanRange(first, first + width - 1, step, onDone);
        }
    }

    private void scanRange(int from, int last, SlotTask step, Runnable onDone) {
        if (firstReply.isSent()) {
            return;
        }
        int first = from;
        while (first <= last && !slots.test(first)) {
            first++;
        }
        if (first <= last) {
            int end = Math.min(last, keyspace.lastSlotOfPartition(first));
            step.run(first, end, () -> scanRange(end + 1, last, step, onDone));
        } else if (--activeRanges == 0) {
            onDone.run();
        }
    }

    private void listPages(
            int first,
            int last,
            @Nullable Key after,
            byte @Nullable [] pattern,
            Consumer<List<Key>> onPage,
            Runnable onDone) {
        if (firstReply.isSent()) {
            return;
        }
        keyspace.list(firstReply.subRequest(), first, last, after, PAGE_SIZE, pattern, page -> {
            onPage.accept(page.keys());
            Key resumeAfter = page.last();
            if (resumeAfter == null) {
                onDone.run();
            } else {
                listPages(resumeAfter.slot(), last, resumeAfter, pattern, onPage, onDone);
            }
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
