package io.murmur.protocol;

import io.murmur.model.Key;
import io.murmur.model.Level;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Request of a client to any node, which coordinates it. A null level means the cache's default. */
public sealed interface ClientRequest extends Message.Request {

    /** {@link Put#timeToLiveMillis}: what the cache says. */
    long TTL_OF_CACHE = 0;

    /** {@link Put#timeToLiveMillis}: never, whatever the cache says. */
    long TTL_NONE = -1;

    /** The most keys in one {@link GetAll} or {@link PutAll}. */
    int MAX_BATCH = 1024;

    /** Maximum number of keys in the reply to one {@link GetKeys}. */
    int MAX_LISTED_KEYS = 1 << 12;

    /**
     * @param traced whether the reply is to have a {@link Trace}
     */
    record Get(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            @Nullable Level level,
            boolean traced) implements ClientRequest {

        /** One that is not traced. */
        public Get(long id, long epoch, long deadlineNanos, Key key, @Nullable Level level) {
            this(id, epoch, deadlineNanos, key, level, false);
        }

        @Override
        public List<Key> orderingKeys() {
            return List.of(key);
        }
    }

    /**
     * @param timeToLiveMillis milliseconds, or {@link #TTL_OF_CACHE} or {@link #TTL_NONE}
     * @param sloppy whether a durable hint on a stand-in counts in the place of an owner that is away (Dynamo, section 4.6)
     * @param traced as of a {@link Get}
     * @param origin makes it take effect once, however often it is sent; null when it is sent once, and then the coordinator gives it a
     *     version
     */
    record Put(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            byte[] value,
            long timeToLiveMillis,
            @Nullable Level level,
            boolean sloppy,
            boolean traced,
            @Nullable Origin origin)
            implements ClientRequest {

        /** A strict one that is not traced. */
        public Put(
                long id,
                long epoch,
                long deadlineNanos,
                Key key,
                byte[] value,
                long timeToLiveMillis,
                @Nullable Level level) {
            this(id, epoch, deadlineNanos, key, value, timeToLiveMillis, level, false, false, null);
        }

        @Override
        public List<Key> orderingKeys() {
            return List.of(key);
        }
    }

    /**
     * @param sloppy as of a {@link Put}
     * @param traced as of a {@link Get}
     * @param origin as of a {@link Put}
     */
    record Delete(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            @Nullable Level level,
            boolean sloppy,
            boolean traced,
            @Nullable Origin origin)
            implements ClientRequest {

        /** A strict one that is not traced. */
        public Delete(long id, long epoch, long deadlineNanos, Key key, @Nullable Level level) {
            this(id, epoch, deadlineNanos, key, level, false, false, null);
        }

        @Override
        public List<Key> orderingKeys() {
            return List.of(key);
        }
    }

    /**
     * Each key on its own: there is no snapshot over several keys. At most {@link #MAX_BATCH} keys.
     *
     * @param isUse false for the reads of followers, at QUORUM: these are neither hits nor misses, and keep no value from being evicted
     */
    record GetAll(
            long id,
            long epoch,
            long deadlineNanos,
            List<Key> keys,
            @Nullable Level level,
            boolean isUse) implements ClientRequest {

        /** One that is a use. */
        public GetAll(long id, long epoch, long deadlineNanos, List<Key> keys, @Nullable Level level) {
            this(id, epoch, deadlineNanos, keys, level, true);
        }

        /** Returns the same request for the keys at these places. */
        public GetAll part(List<Integer> places) {
            return new GetAll(
                    id, epoch, deadlineNanos, places.stream().map(keys::get).toList(), level, isUse);
        }

        @Override
        public List<Key> orderingKeys() {
            return keys;
        }
    }

    /**
     * Each entry on its own: some may succeed while others fail. At most {@link #MAX_BATCH} entries.
     *
     * @param sloppy as of a {@link Put}
     * @param origin as of a {@link Put}; of all entries, since each is of another key
     */
    record PutAll(
            long id,
            long epoch,
            long deadlineNanos,
            List<Entry> entries,
            long timeToLiveMillis,
            @Nullable Level level,
            boolean sloppy,
            @Nullable Origin origin)
            implements ClientRequest {

        /** A strict one. */
        public PutAll(
                long id,
                long epoch,
                long deadlineNanos,
                List<Entry> entries,
                long timeToLiveMillis,
                @Nullable Level level) {
            this(id, epoch, deadlineNanos, entries, timeToLiveMillis, level, false, null);
        }

        /** Returns the keys of all entries, in their order. */
        public List<Key> keys() {
            return entries.stream().map(Entry::key).toList();
        }

        /** Returns the same request for the entries at these places. */
        public PutAll part(List<Integer> places) {
            return new PutAll(
                    id,
                    epoch,
                    deadlineNanos,
                    places.stream().map(entries::get).toList(),
                    timeToLiveMillis,
                    level,
                    sloppy,
                    origin);
        }

        @Override
        public List<Key> orderingKeys() {
            return entries.stream().map(Entry::key).toList();
        }
    }

    /**
     * One atomic operation. It has no level: it asks a majority of the key's owners, and all of its kind on one key have one order.
     *
     * @param traced as of a {@link Get}
     * @param origin as of a {@link Put}; without one it happens as often as it is sent
     */
    record Change(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            AtomicOperation operation,
            boolean traced,
            @Nullable Origin origin)
            implements ClientRequest {

        /** One that is not traced, and sent once. */
        public Change(long id, long epoch, long deadlineNanos, Key key, AtomicOperation operation) {
            this(id, epoch, deadlineNanos, key, operation, false, null);
        }

        @Override
        public List<Key> orderingKeys() {
            return List.of(key);
        }
    }

    /**
     * Clears a cache: all that was written to it before is gone when this is answered. It has no level: it asks a majority of the owners of
     * each key. The answer is one {@link ClientReply.Written}, or a failure, after which a part may be cleared.
     *
     * @param origin as of a {@link Put}
     */
    record Clear(
            long id,
            long epoch,
            long deadlineNanos,
            String cache,
            @Nullable Origin origin) implements ClientRequest {}

    /**
     * Makes a cache, gives it other settings, or drops it, in the whole cluster. The answer is one {@link ClientReply.Changed}, or a failure.
     * {@link Action#LIST} changes nothing, and is answered with a {@link ClientReply.CachesReply}.
     *
     * @param cache not looked at for {@link Action#LIST}
     * @param settings in the words of the nodes' configuration, as {@code ttl=30m}; at most {@link #MAX_SETTINGS}
     */
    record ManageCache(long id, long epoch, long deadlineNanos, Action action, String cache, List<String> settings)
            implements ClientRequest {

        /** What is to be done. */
        public enum Action {
            CREATE,
            SET,
            DROP,
            LIST
        }
    }

    /**
     * Asks for some of a cache's keys, of one partition after the other. The answer is one {@link ClientReply.Keys}, or a failure.
     *
     * @param slot of the partition to look at; 0 to begin with
     * @param after only keys of it that are behind this one; null for all
     * @param most about so many, at least 1
     * @param changedSinceMillis 0 for all keys that hold a value; else only those that were written, deleted or have expired since then, in milliseconds since the
     *     Unix epoch, whether they hold a value or not, and a {@link io.murmur.model.ClearMark}'s when the cache was cleared since then; only
     *     {@link io.murmur.model.ClearMark#ofForgottenDeletions} when it is so long ago that deletions may have been forgotten
     */
    record GetKeys(
            long id,
            long epoch,
            long deadlineNanos,
            String cache,
            int slot,
            @Nullable Key after,
            int most,
            @Nullable Level level,
            long changedSinceMillis)
            implements ClientRequest {

        /** Asks for keys that hold a value. */
        public GetKeys(
                long id,
                long epoch,
                long deadlineNanos,
                String cache,
                int slot,
                @Nullable Key after,
                int most,
                @Nullable Level level) {
            this(id, epoch, deadlineNanos, cache, slot, after, most, level, 0);
        }
    }

    /**
     * Asks a node for the keys of a cache that have changed since a place in its journal, which it keeps for as long as somebody asks. The answer is one
     * {@link ClientReply.ChangedKeys}, or a failure.
     *
     * @param journal as the last answer had it; 0 to begin with
     * @param number as the last answer had it; 0 to begin with
     * @param most so many keys, 1 to {@link #MAX_BATCH}
     * @param shares whose keys are wanted, a bit for each ({@link io.murmur.protocol.feed.FollowerGroup#shareOf})
     * @param refusesEviction whether it fails as a bad request when the cache may evict values that never expire
     */
    record GetChanges(
            long id,
            long epoch,
            long deadlineNanos,
            String cache,
            long journal,
            long number,
            int most,
            int shares,
            boolean refusesEviction)
            implements ClientRequest {

        /** {@link #shares}: all keys are wanted. */
        public static final int ALL_SHARES = -1;
    }

    /** The most settings that can be said of a cache. */
    int MAX_SETTINGS = 32;

    /** Asks for the coordinator's current ring. */
    record GetRing(long id, long epoch, long deadlineNanos) implements ClientRequest {}

    /** A key and the value to be put. */
    record Entry(Key key, byte[] value) {}
}
