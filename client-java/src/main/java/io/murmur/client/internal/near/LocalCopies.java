package io.murmur.client.internal.near;

import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.TagRecord;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides how stale a near cache's copies may be, from the replies to {@link ClientRequest.GetInvalidations}
 * (docs/design/changes.md#near-caches). Performs no I/O, so the Java client and the simulator run the same rules.
 *
 * <p>A copy reflects all writes acknowledged before its read started. If a node confirms that it has reported every
 * change from then until a later time, and none concerned the copy, the copy's age counts from that later time.
 *
 * <p>Times in nanoseconds are on the client's monotonic clock. Thread-safe, but only one request may be in flight.
 */
public final class LocalCopies {

    /** A confirmation is up to three waits old, and must arrive well before the copies need a refresh. */
    private static final int WAITS_PER_BOUND = 8;

    private static final int MIN_WAIT_MILLIS = 5;

    private final String cache;
    private final int waitMillis;

    /** The stored copies and the requests in flight. A list is accessed only inside the map's atomic methods. */
    private final ConcurrentMap<Key, List<Copy>> byKey = new ConcurrentHashMap<>();

    /** The clears and evictions of each slot. Copies check them when used, so that a range tombstone needs no scan. */
    private final AtomicReferenceArray<@Nullable Clear> rangeTombstones = new AtomicReferenceArray<>(Slots.COUNT);

    /** The sequence number of the latest change to a tag record in each slot. Tags that share a slot share it. */
    private final AtomicLongArray tagChanges = new AtomicLongArray(Slots.COUNT);

    private final AtomicLong lastTagChange = new AtomicLong();
    private volatile long lastClear;
    private volatile @Nullable Confirmation confirmation;

    private long log;
    private long position;
    private long contiguousSinceNanos;

    /** The poll of the replicas that will confirm {@link #awaitedNanos}, or 0 if none is awaited. */
    private long awaitedPoll;

    private long awaitedNanos;

    /** The highest version and the latest sequence number of a slot's range tombstones. */
    private record Clear(Version version, long number) {}

    /** An interval whose changes have all been applied, and a cluster time that is not before its end. */
    private record Confirmation(long fromNanos, long untilNanos, long wallMillis) {}

    /** Creates the state for a near cache of the named cache. */
    public LocalCopies(String cache, Duration maxStaleness) {
        this.cache = cache;
        this.waitMillis = (int) Math.max(
                MIN_WAIT_MILLIS,
                Math.min(maxStaleness.toMillis() / WAITS_PER_BOUND, ClientRequest.GetInvalidations.MAX_WAIT_MILLIS));
    }

    /** Returns the next request for invalidations. */
    public ClientRequest request(long id, long epoch, long deadlineNanos) {
        return new ClientRequest.GetInvalidations(id, epoch, deadlineNanos, cache, log, position, waitMillis);
    }

    /**
     * Applies the reply to the latest {@link #request}.
     *
     * @param sentNanos a time before the request was first sent
     */
    public void apply(ClientReply.Invalidations reply, long sentNanos, long nowNanos) {
        reply.versions().forEach((key, version) -> {
            if (RangeTombstone.isKey(key)) {
                addRangeTombstone(key, version);
            } else if (TagRecord.isKey(key)) {
                tagChanged(key);
            } else {
                forEachCopy(key, copy -> copy.changed(version));
            }
        });
        log = reply.log();
        position = reply.position();
        if (!reply.isContiguous()) {
            contiguousSinceNanos = nowNanos;
            awaitedPoll = 0;
            return;
        }
        confirmAwaited(reply);
        if (awaitedPoll == 0) {
            awaitedPoll = reply.nextPoll();
            awaitedNanos = sentNanos;
            confirmAwaited(reply);
        }
    }

    private void confirmAwaited(ClientReply.Invalidations reply) {
        if (awaitedPoll != 0 && reply.confirmedPoll() >= awaitedPoll) {
            confirmation = new Confirmation(contiguousSinceNanos, awaitedNanos, reply.wallMillis());
            awaitedPoll = 0;
        }
    }

    private void addRangeTombstone(Key key, Version version) {
        Clear rangeTombstone = new Clear(version, lastClear + 1);
        for (int slot = RangeTombstone.lastSlot(key); slot >= key.slot(); slot--) {
            Clear previous = rangeTombstones.get(slot);
            boolean isOlder = previous != null && previous.version().isAfter(version);
            rangeTombstones.set(
                    slot, isOlder ? new Clear(previous.version(), rangeTombstone.number()) : rangeTombstone);
        }
        lastClear = rangeTombstone.number();
    }

    /** Invalidates the copies of a key, including those whose request is in flight. */
    public void invalidate(Key key) {
        forEachCopy(key, Copy::invalidate);
    }

    /** Invalidates the copies that have a tag, including those whose request is in flight. */
    public void invalidateTag(String tag) {
        tagChanged(TagRecord.key(cache, tag));
    }

    private void tagChanged(Key record) {
        tagChanges.accumulateAndGet(record.slot(), lastTagChange.incrementAndGet(), Math::max);
    }

    /** Invalidates all copies, including those whose request is in flight. */
    public void invalidateAll() {
        byKey.keySet().forEach(this::invalidate);
    }

    private void forEachCopy(Key key, Consumer<Copy> action) {
        byKey.computeIfPresent(key, (ignored, copies) -> {
            copies.forEach(action);
            return copies;
        });
    }

    /**
     * The validity of one local result. Create it before sending the read or write, {@link #complete} it before sharing
     * it with other threads, and {@link #release} it when the request fails or the result is discarded. A subclass
     * holds the value, which saves a pointer dereference per hit.
     */
    public class Copy {

        /** The {@link #ageNanos} of a copy whose key has changed. */
        public static final long INVALID = Long.MAX_VALUE;

        private final Key key;
        private final long tagChangeAtStart = lastTagChange.get();

        /** The slots of the tag records that this copy depends on, or null if it has no tags. */
        private int @Nullable [] tagSlots;

        /** The copy reflects all writes acknowledged before this time. */
        private volatile long sinceNanos;

        private volatile long checkedClear = lastClear;
        private volatile boolean isInvalid;

        /** The version of the result; until then, the highest version reported while the request is in flight. */
        private Version version = Version.ZERO;

        private boolean isComplete;
        private long completedNanos;
        private long renewableUntilMillis;

        /** Starts recording the changes of a key. */
        @SuppressWarnings("this-escape") // Only private methods are called through the map.
        public Copy(Key key, long nowNanos) {
            this.key = key;
            this.sinceNanos = nowNanos;
            byKey.compute(key, (ignored, others) -> {
                List<Copy> copies = others == null ? new ArrayList<>(1) : others;
                copies.add(this);
                return copies;
            });
        }

        /** Records the tags of the result. Call it before {@link #complete}. */
        public final void setTags(Collection<String> tags) {
            tagSlots = tags.isEmpty()
                    ? null
                    : tags.stream()
                            .mapToInt(tag -> TagRecord.key(cache, tag).slot())
                            .toArray();
        }

        /**
         * Records the result of the request.
         *
         * @param seen the version read or written; if null, any reported change invalidates the copy
         * @param untilMillis the cluster time at which the result changes without a write, such as its expiry time; 0
         *     if the copy must not be {@linkplain #renew renewed}
         */
        public final void complete(@Nullable Version seen, long untilMillis, long nowNanos) {
            completedNanos = nowNanos;
            renewableUntilMillis = untilMillis;
            byKey.computeIfPresent(key, (ignored, copies) -> {
                Version reported = version;
                version = seen == null ? Version.ZERO : seen;
                isComplete = true;
                changed(reported);
                return copies;
            });
        }

        private void changed(Version reported) {
            if (!reported.isAfter(version)) {
                return;
            }
            if (isComplete) {
                invalidate();
            } else {
                version = reported;
            }
        }

        private void invalidate() {
            isInvalid = true;
        }

        /** Invalidates the key's other copies. Call it when this copy's write has ended, whatever its outcome. */
        public final void invalidateOthers() {
            forEachCopy(key, copy -> {
                if (!copy.equals(this)) {
                    copy.invalidate();
                }
            });
        }

        /** Returns for how long the copy may have been stale, or {@link #INVALID}. */
        public final long ageNanos(long nowNanos) {
            return isValid() ? nowNanos - sinceNanos : INVALID;
        }

        /** Returns false if the key or one of its tags is known to have changed. */
        public final boolean isValid() {
            long last = lastClear;
            long checked = checkedClear;
            if (checked != last) {
                Clear rangeTombstone = rangeTombstones.get(key.slot());
                if (rangeTombstone != null
                        && rangeTombstone.number() > checked
                        && rangeTombstone.version().isAfter(version)) {
                    invalidate();
                }
                checkedClear = last;
            }
            if (tagSlots != null) {
                for (int slot : tagSlots) {
                    if (tagChanges.get(slot) > tagChangeAtStart) {
                        return false;
                    }
                }
            }
            return !isInvalid;
        }

        /** Reduces the copy's age as far as the latest confirmation allows. */
        public final void renew() {
            Confirmation latest = confirmation;
            if (latest != null
                    && sinceNanos - latest.fromNanos() > 0
                    && latest.untilNanos() - completedNanos > 0
                    && latest.wallMillis() < renewableUntilMillis
                    && isValid()) {
                sinceNanos = latest.untilNanos();
            }
        }

        /** Invalidates the copy and stops recording changes for it. Idempotent. */
        public final void release() {
            invalidate();
            byKey.computeIfPresent(key, (ignored, copies) -> {
                copies.remove(this);
                return copies.isEmpty() ? null : copies;
            });
        }
    }
}
