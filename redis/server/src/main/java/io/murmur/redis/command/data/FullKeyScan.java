package io.murmur.redis.command.data;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists all keys of a cache by scanning several slot ranges concurrently. Each range fetches its next page only after
 * the previous one is consumed, which bounds memory use. The first failure ends the scan and becomes the command's
 * reply. Confined to the connection's event loop.
 */
final class FullKeyScan {

    private static final int RANGE_COUNT = 16;

    private final Keyspace keyspace;
    private final FirstReply firstReply;
    private final int pageSize;
    private final BiConsumer<List<Key>, Runnable> onPage;
    private final Runnable callback;
    private int activeRanges = RANGE_COUNT;

    /**
     * Creates a scan.
     *
     * @param call receives the error reply if the scan fails
     * @param pageSize the approximate number of keys per page
     * @param onPage receives each page of keys, and a callback that requests the next page
     * @param callback runs after all pages are consumed
     */
    FullKeyScan(
            Keyspace keyspace,
            CommandCall call,
            int pageSize,
            BiConsumer<List<Key>, Runnable> onPage,
            Runnable callback) {
        this.keyspace = keyspace;
        this.firstReply = new FirstReply(call);
        this.pageSize = pageSize;
        this.onPage = onPage;
        this.callback = callback;
    }

    void start() {
        int slots = Slots.COUNT / RANGE_COUNT;
        for (int first = 0; first < Slots.COUNT; first += slots) {
            scanRange(first, first + slots - 1, null);
        }
    }

    private void scanRange(int first, int last, @Nullable Key after) {
        if (firstReply.isSent()) {
            return;
        }
        if (first > last) {
            if (--activeRanges == 0) {
                callback.run();
            }
            return;
        }
        int end = Math.min(last, keyspace.lastSlotOfPartition(first));
        keyspace.list(firstReply.subRequest(), first, end, after, pageSize, listed -> {
            if (!firstReply.isSent()) {
                Key resumeAfter = listed.last();
                onPage.accept(listed.keys(), () -> {
                    if (resumeAfter == null) {
                        scanRange(end + 1, last, null);
                    } else {
                        scanRange(resumeAfter.slot(), last, resumeAfter);
                    }
                });
            }
        });
    }

    /** Returns the handle for replying to the command. A reply stops the scan. */
    FirstReply firstReply() {
        return firstReply;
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
