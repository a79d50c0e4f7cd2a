package io.murmur.antientropy;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.SyncReply;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The remote side of a diff: sends one request at a time to the other replica and validates its replies. */
final class MerkleDiffRemote {

    private final SyncContext context;
    private final NodeId source;
    private final int previousFailures;
    private final SyncCounters counters;
    private final Consumer<String> onFailure;
    private @Nullable SourceCall call;
    private long partitionBytes;

    /** The size of the local files of the partition. The source may read as much, however few cells it selects. */
    private final long storedBytes;

    /**
     * Creates the sender of a partition comparison's requests to the replica {@code source}.
     *
     * @param previousFailures number of previous failures of the source
     * @param onFailure called with the reason if the source fails
     */
    MerkleDiffRemote(
            SyncContext context,
            NodeId source,
            int previousFailures,
            long storedBytes,
            SyncCounters counters,
            Consumer<String> onFailure) {
        this.context = context;
        this.storedBytes = storedBytes;
        this.source = source;
        this.previousFailures = previousFailures;
        this.counters = counters;
        this.onFailure = onFailure;
    }

    NodeId node() {
        return source;
    }

    /** Gives later requests the time to scan slots of the given sizes. */
    void allowScanOf(List<SyncReply.SlotDigest> slots) {
        partitionBytes = Math.max(partitionBytes, Digests.sum(slots).bytes());
    }

    /**
     * Returns the expected size of a page, which is at most that of the partition. Concurrent requests wait for the
     * bytes that a request reserves from the rate limit, even if its reply turns out to be smaller.
     */
    long expectedPageBytes() {
        return Math.min(context.settings().pageBytes(), partitionBytes);
    }

    void cancel() {
        if (call != null) {
            call.cancel();
        }
    }

    <R extends SyncReply> void request(
            long bytes, SourceCall.RequestFactory requestFactory, Class<R> replyType, Consumer<R> onResult) {
        request(0, bytes, requestFactory, replyType, onResult);
    }

    <R extends SyncReply> void request(
            long sentBytes,
            long bytes,
            SourceCall.RequestFactory requestFactory,
            Class<R> replyType,
            Consumer<R> onResult) {
        call = new SourceCall(context, source, previousFailures, sentBytes, bytes, requestFactory, counters, result -> {
            switch (result) {
                case SourceCall.Result.Failed failed -> onFailure.accept(failed.reason());
                case SourceCall.Result.Replied replied -> {
                    if (replyType.isInstance(replied.reply())) {
                        onResult.accept(replyType.cast(replied.reply()));
                    } else {
                        failInvalidReply("unexpected message type");
                    }
                }
            }
        });
        call.allowScanOf(Math.max(partitionBytes, storedBytes));
        call.start();
    }

    /**
     * Checks that a page is sorted, stays within the slot range and makes progress, and fails the diff if not. This
     * keeps foreign slots out of the shard's storage and prevents endless paging.
     */
    boolean validatePage(Stream<Key> keys, int firstSlot, int lastSlot, @Nullable Key after, boolean isStuck) {
        Key last = after;
        for (Key key : (Iterable<Key>) keys::iterator) {
            if (key.slot() < firstSlot || key.slot() > lastSlot || (last != null && key.compareTo(last) <= 0)) {
                failInvalidReply("keys are out of order or outside the requested slots");
                return false;
            }
            last = key;
        }
        if (isStuck) {
            failInvalidReply("an empty page that is not the last one");
        }
        return !isStuck;
    }

    void failInvalidReply(String detail) {
        onFailure.accept("invalid reply: " + detail);
    }
}
