package io.murmur.protocol;

import static io.murmur.protocol.schema.WireLimits.MAX_NAME_BYTES;

import io.murmur.model.Consistency;
import io.murmur.model.Database;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NameFormat;
import io.murmur.model.Slots;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Fixed;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A request from a client to any node, which then acts as its coordinator. A null consistency level selects the cache's
 * default.
 */
public sealed interface ClientRequest extends Message.Request {

    /** A {@link Put#timeToLiveMillis} that selects the cache's default TTL. */
    long TTL_CACHE_DEFAULT = 0;

    /** A {@link Put#timeToLiveMillis} that disables expiry, even if the cache has a default TTL. */
    long TTL_NONE = -1;

    /** Maximum number of keys in one {@link GetAll}, {@link PutAll}, {@link BulkPut} or {@link DeleteAll}. */
    int MAX_BATCH = 1024;

    /** Maximum number of keys in the reply to one {@link GetKeys}. */
    int MAX_LISTED_KEYS = 1 << 12;

    /**
     * The number of equal slot ranges that a client can list concurrently with a prefix: the reply to such a
     * {@link GetKeys} stays within one range. With fewer partitions, each partition is a range.
     */
    int PREFIX_RANGES = 16;

    /** Returns the name for logs, such as {@code get-all}. An update or a view is named after its operation. */
    default String name() {
        return NameFormat.hyphenated(getClass());
    }

    /** Returns the cache that this request names, or else that of its first key, or else an empty string. */
    String cache();

    /** Returns the keys that this request addresses, in order, without {@link ViewOperation#otherKeys}. */
    List<Key> keys();

    /** Returns the requested consistency level, or null for the default or if the request has none. */
    default @Nullable Consistency level() {
        return null;
    }

    /** Returns the identity of a write across its attempts, or null if the request has none. */
    default @Nullable IdempotencyKey origin() {
        return null;
    }

    /** A request that addresses exactly one key. */
    sealed interface Keyed extends ClientRequest {
        Key key();

        @Override
        default String cache() {
            return key().cache();
        }

        @Override
        default List<Key> keys() {
            return List.of(key());
        }
    }

    /** A request that addresses any number of keys, which may belong to different caches. */
    sealed interface MultiKey extends ClientRequest {
        @Override
        default String cache() {
            List<Key> keys = keys();
            return keys.isEmpty() ? "" : keys.get(0).cache();
        }

        @Override
        default List<Key> orderingKeys() {
            return keys();
        }
    }

    /** A request whose keys succeed or fail independently. A {@link ClientReply.Many} has their results. */
    sealed interface Batch extends MultiKey {
        /** Returns a copy that contains only the keys at the given indexes. */
        Batch subset(List<Integer> indexes);
    }

    /** A request that addresses a cache as a whole. */
    sealed interface CacheWide extends ClientRequest {
        @Override
        default List<Key> keys() {
            return List.of();
        }
    }

    /** A request that addresses neither a cache nor a key. */
    sealed interface NodeWide extends ClientRequest {
        @Override
        default String cache() {
            return "";
        }

        @Override
        default List<Key> keys() {
            return List.of();
        }
    }

    /** A read or a write of one key. It can be sent alone, or as a {@link Step} of a transaction. */
    sealed interface OneKey extends Keyed {
        @Override
        default List<Key> orderingKeys() {
            return keys();
        }

        /** Returns whether this request may change its key. */
        default boolean isWrite() {
            return this instanceof View view ? view.operation().type().isWrite() : !(this instanceof Get);
        }
    }

    /**
     * Reads one key.
     *
     * @param traced whether the reply should include a {@link Trace}
     */
    @Wire(10)
    record Get(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            @Nullable Consistency level,
            boolean traced) implements OneKey {

        /** Creates an untraced read. */
        public Get(long id, long epoch, long deadlineNanos, Key key, @Nullable Consistency level) {
            this(id, epoch, deadlineNanos, key, level, false);
        }
    }

    /**
     * Writes one value: a string, a placeholder or, with the admin permission, a flat collection.
     *
     * @param timeToLiveMillis the TTL in milliseconds, {@link #TTL_CACHE_DEFAULT} or {@link #TTL_NONE}
     * @param sloppy whether a durable hint on a fallback node counts for an unreachable replica (Dynamo, section 4.6)
     * @param traced see {@link Get}
     * @param origin makes retries idempotent; if null, the request must be sent only once, and the coordinator assigns
     *     the version
     * @param tags the entry's tags, each with the result of an {@link AcquireTag}
     */
    @Wire(11)
    record Put(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            TypedValue value,
            long timeToLiveMillis,
            @Nullable Consistency level,
            boolean sloppy,
            boolean traced,
            @Nullable IdempotencyKey origin,
            List<TagGeneration> tags)
            implements OneKey {

        /** Creates an untraced write with a strict quorum. */
        public Put(
                long id,
                long epoch,
                long deadlineNanos,
                Key key,
                TypedValue value,
                long timeToLiveMillis,
                @Nullable Consistency level) {
            this(id, epoch, deadlineNanos, key, value, timeToLiveMillis, level, false, false, null, List.of());
        }
    }

    /** Deletes one key. See {@link Put} for the parameters. */
    @Wire(12)
    record Delete(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            @Nullable Consistency level,
            boolean sloppy,
            boolean traced,
            @Nullable IdempotencyKey origin)
            implements OneKey {

        /** Creates an untraced delete with a strict quorum. */
        public Delete(long id, long epoch, long deadlineNanos, Key key, @Nullable Consistency level) {
            this(id, epoch, deadlineNanos, key, level, false, false, null);
        }
    }

    /**
     * Reads up to {@link #MAX_BATCH} keys independently, not as a snapshot.
     *
     * @param countsAsAccess whether the reads count as hits or misses and protect values from eviction; false for the
     *     QUORUM reads of change-feed consumers
     */
    @Wire(13)
    record GetAll(
            long id,
            long epoch,
            long deadlineNanos,
            @Size(MAX_BATCH) List<Key> keys,
            @Nullable Consistency level,
            boolean countsAsAccess)
            implements Batch {

        /** Creates a request whose reads count as accesses. */
        public GetAll(long id, long epoch, long deadlineNanos, List<Key> keys, @Nullable Consistency level) {
            this(id, epoch, deadlineNanos, keys, level, true);
        }

        @Override
        public GetAll subset(List<Integer> indexes) {
            return new GetAll(
                    id, epoch, deadlineNanos, indexes.stream().map(keys::get).toList(), level, countsAsAccess);
        }
    }

    /**
     * Writes up to {@link #MAX_BATCH} entries independently, so some may succeed while others fail.
     *
     * @param sloppy see {@link Put}
     * @param origin see {@link Put}; all entries share it, because their keys differ
     * @param tags see {@link Put}
     */
    @Wire(14)
    record PutAll(
            long id,
            long epoch,
            long deadlineNanos,
            @Size(MAX_BATCH) List<PutEntry> entries,
            long timeToLiveMillis,
            @Nullable Consistency level,
            boolean sloppy,
            @Nullable IdempotencyKey origin,
            List<TagGeneration> tags)
            implements Batch {

        /** Creates a request with a strict quorum. */
        public PutAll(
                long id,
                long epoch,
                long deadlineNanos,
                List<PutEntry> entries,
                long timeToLiveMillis,
                @Nullable Consistency level) {
            this(id, epoch, deadlineNanos, entries, timeToLiveMillis, level, false, null, List.of());
        }

        @Override
        public List<Key> keys() {
            return entries.stream().map(PutEntry::key).toList();
        }

        @Override
        public PutAll subset(List<Integer> indexes) {
            return new PutAll(
                    id,
                    epoch,
                    deadlineNanos,
                    indexes.stream().map(entries::get).toList(),
                    timeToLiveMillis,
                    level,
                    sloppy,
                    origin,
                    tags);
        }
    }

    /**
     * Writes up to {@link #MAX_BATCH} entries of an import or a restore independently. Unlike a {@link PutAll}, it has
     * an expiry time for each entry, and may carry roots.
     *
     * @param origin see {@link PutAll}
     */
    @Wire(9)
    record BulkPut(
            long id,
            long epoch,
            long deadlineNanos,
            @Size(MAX_BATCH) List<BulkEntry> entries,
            @Nullable Consistency level,
            @Nullable IdempotencyKey origin)
            implements Batch {

        @Override
        public List<Key> keys() {
            return entries.stream().map(BulkEntry::key).toList();
        }

        @Override
        public BulkPut subset(List<Integer> indexes) {
            return new BulkPut(
                    id, epoch, deadlineNanos, indexes.stream().map(entries::get).toList(), level, origin);
        }
    }

    /** Deletes up to {@link #MAX_BATCH} keys independently. See {@link PutAll} for the parameters. */
    @Wire(25)
    record DeleteAll(
            long id,
            long epoch,
            long deadlineNanos,
            @Size(MAX_BATCH) List<Key> keys,
            @Nullable Consistency level,
            boolean sloppy,
            @Nullable IdempotencyKey origin)
            implements Batch {

        @Override
        public DeleteAll subset(List<Integer> indexes) {
            return new DeleteAll(
                    id, epoch, deadlineNanos, indexes.stream().map(keys::get).toList(), level, sloppy, origin);
        }
    }

    /**
     * Executes one linearizable atomic operation.
     *
     * @param traced see {@link Get}
     * @param origin see {@link Put}; if null, each retry applies the operation again
     * @param tags see {@link Put}; if empty, an operation that modifies an entry keeps its tags
     * @param level SERIAL or LOCAL_SERIAL
     */
    @Wire(16)
    record AtomicUpdate(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            AtomicOperation operation,
            boolean traced,
            @Nullable IdempotencyKey origin,
            List<TagGeneration> tags,
            Consistency level)
            implements OneKey {

        public AtomicUpdate {
            if (!level.isSerial()) {
                throw new IllegalArgumentException("an atomic operation needs SERIAL or LOCAL_SERIAL, not " + level);
            }
        }

        /** Creates an untraced request that must not be retried. */
        public AtomicUpdate(long id, long epoch, long deadlineNanos, Key key, AtomicOperation operation) {
            this(id, epoch, deadlineNanos, key, operation, false, null, List.of(), Consistency.SERIAL);
        }

        @Override
        public String name() {
            return NameFormat.hyphenated(operation.getClass());
        }
    }

    /**
     * Reads a collection, or changes it atomically. The result is a {@link ClientReply.Elements} or a failure.
     *
     * @param timeToLiveMillis the TTL of a new collection, as in {@link Put}; an existing one keeps its expiry time
     * @param level the level of a read; SERIAL or LOCAL_SERIAL for a change
     * @param origin see {@link AtomicUpdate}
     */
    @Wire(8)
    record View(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            ViewOperation operation,
            long timeToLiveMillis,
            @Nullable Consistency level,
            @Nullable IdempotencyKey origin)
            implements OneKey {
        @Override
        public String name() {
            return operation.type().name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * Runs the steps of a client's transaction atomically, if each has the result that the client has seen
     * (docs/design/transactions.md#java-transactions). The result is a {@link ClientReply.Committed}, a
     * {@link ClientReply.Conflict} or a failure.
     *
     * @param steps from 1 to {@link #MAX_STEPS} steps
     * @param level SERIAL or LOCAL_SERIAL
     * @param commitId identifies the commit in all its attempts; null to compare the results and change nothing
     * @param origin the start time of the commit, and whether it is a retry; required with a {@code commitId}
     * @param lockId a secret random id, or {@link #NO_LOCKS}. After a conflict, the node may keep the keys locked for
     *     the next commit with this id
     */
    @Wire(103)
    record Commit(
            long id,
            long epoch,
            long deadlineNanos,
            @Size(Commit.MAX_STEPS) List<Step> steps,
            Consistency level,
            @Nullable CommitId commitId,
            @Nullable IdempotencyKey origin,
            long lockId)
            implements MultiKey {

        /** The {@link #lockId} of a commit that keeps no locks after a conflict. */
        public static final long NO_LOCKS = 0;

        /** Maximum number of steps. It allows a read and a write of each of 100,000 keys. */
        public static final int MAX_STEPS = 1 << 18;

        /** Maximum encoded size of all steps. */
        public static final int MAX_BYTES = 15 << 20;

        /** Returns the request of each step. */
        public List<OneKey> requests() {
            return steps.stream().map(Step::request).toList();
        }

        @Override
        public List<Key> keys() {
            return steps.stream().map(step -> step.request().key()).toList();
        }
    }

    /**
     * One operation of a {@link Commit}.
     *
     * @param request the operation; its id, epoch, deadline, level and origin are ignored
     * @param expected the {@linkplain io.murmur.protocol.wire.CommitCodec#fingerprint fingerprint} of the result that
     *     the client has seen, or null for a blind write, which may have any result but a failure
     */
    record Step(
            @As("operation") OneKey request,
            @Max(Step.MAX_FINGERPRINT_BYTES) byte @Nullable [] expected) {
        /** The size of a SHA-256 hash. A shorter result is its own fingerprint. */
        public static final int MAX_FINGERPRINT_BYTES = 32;
    }

    /**
     * Identifies a {@link Commit}.
     *
     * @param session a random id that the client keeps secret, and uses for one commit at a time
     * @param sequence higher than that of the session's earlier commits
     */
    record CommitId(UUID session, long sequence) {}

    /**
     * Applies the requests of an uncommitted transaction to a copy of one key, and returns the result of the last one.
     * Changes nothing.
     *
     * @param requests the transaction's earlier writes of the key, followed by the request whose result is needed
     * @param level the level at which the key is read
     * @param copyId a random id under which the node may keep the copy for the next preview, or 0 to discard it.
     *     A {@link Commit#lockId} also selects the value that is locked under that id
     * @param omittedWrites the number of writes that {@code requests} omits, because the copy has them. The result is a
     *     {@link ClientReply.Conflict} if the node has no such copy
     */
    @Wire(104)
    record Preview(
            long id,
            long epoch,
            long deadlineNanos,
            @As("operations on one key") List<OneKey> requests,
            @Nullable Consistency level,
            @Fixed long copyId,
            @Max(Commit.MAX_STEPS) int omittedWrites)
            implements Keyed {

        @Override
        public Key key() {
            return requests.get(0).key();
        }

        @Override
        public List<Key> orderingKeys() {
            return List.of(key());
        }
    }

    /**
     * Runs a Lua script as {@code EVAL} does, but changes nothing if the script fails. The result is a
     * {@link ClientReply.Changed} whose value is an encoded {@code ScriptValue}, or a failure.
     *
     * @param keyNames the script's {@code KEYS}
     * @param level SERIAL or LOCAL_SERIAL
     * @param commitId see {@link Commit}; null if the script must not write
     * @param origin see {@link Commit}
     */
    @Wire(26)
    record Script(
            long id,
            long epoch,
            long deadlineNanos,
            @As("cache") String cache,
            @Max(Limits.VALUE_CEILING_BYTES) byte[] source,

            @Size(Script.MAX_ARGUMENTS) @Max(Limits.KEY_CEILING_BYTES)
            List<byte[]> keyNames,

            @Size(Script.MAX_ARGUMENTS) @Max(Limits.VALUE_CEILING_BYTES)
            List<byte[]> arguments,

            Consistency level,
            @Nullable CommitId commitId,
            @Nullable IdempotencyKey origin)
            implements CacheWide {

        /** Maximum number of keys, and of other arguments. */
        public static final int MAX_ARGUMENTS = 100_000;

        /** Returns whether the script may change data. */
        public boolean isWrite() {
            return commitId != null && origin != null;
        }
    }

    /**
     * Counts the keys that {@link GetKeys} would list in one of the {@link #PREFIX_RANGES}, without placeholders. The
     * result is the number of a {@link ClientReply.Elements}, or a failure.
     */
    @Wire(29)
    record CountKeys(
            long id,
            long epoch,
            long deadlineNanos,
            @As("cache") String cache,
            @Max(PREFIX_RANGES - 1) int range,
            @Nullable Consistency level)
            implements CacheWide {}

    /**
     * Removes all earlier writes from a cache, using a majority of each partition's replicas. The result is a
     * {@link ClientReply.Written}, or a failure, after which the cache may be partly cleared.
     *
     * @param origin see {@link Put}
     * @param level a write level, which selects the regions that the majority is taken from
     * @param otherCaches caches to clear at the same instant, for {@code FLUSHALL}; empty in a request from the network
     */
    @Wire(17)
    record Clear(
            long id,
            long epoch,
            long deadlineNanos,
            @As("cache") String cache,
            @Nullable IdempotencyKey origin,
            @Nullable Consistency level,
            @Size(Database.COUNT) @Max(MAX_NAME_BYTES) List<String> otherCaches)
            implements CacheWide {

        /** Creates a request for one cache. */
        public Clear(
                long id,
                long epoch,
                long deadlineNanos,
                String cache,
                @Nullable IdempotencyKey origin,
                @Nullable Consistency level) {
            this(id, epoch, deadlineNanos, cache, origin, level, List.of());
        }

        /** Creates a request at QUORUM. */
        public Clear(long id, long epoch, long deadlineNanos, String cache, @Nullable IdempotencyKey origin) {
            this(id, epoch, deadlineNanos, cache, origin, Consistency.QUORUM);
        }

        /** Returns all caches to clear. */
        public List<String> caches() {
            return Stream.concat(Stream.of(cache), otherCaches.stream()).toList();
        }
    }

    /**
     * Creates, alters or drops a cache in the whole cluster. The result is a {@link ClientReply.Changed} or a failure.
     * {@link Action#LIST} changes nothing and returns a {@link ClientReply.CachesReply}.
     *
     * @param cache the cache name; ignored for {@link Action#LIST}
     * @param settings at most {@link #MAX_SETTINGS} settings in configuration syntax, such as {@code ttl=30m}
     */
    @Wire(18)
    record ManageCache(
            long id,
            long epoch,
            long deadlineNanos,
            @Fixed Action action,
            @As("cache") String cache,
            @Size(MAX_SETTINGS) @Max(MAX_NAME_BYTES) List<String> settings)
            implements CacheWide {

        /** The management operation to perform. Sent as its ordinal. */
        public enum Action {
            CREATE,
            SET,
            DROP,
            LIST
        }
    }

    /**
     * Lists one page of a cache's keys, in key order. The result is a {@link ClientReply.Keys} or a failure.
     *
     * @param slot the slot at which to start; 0 for the first page
     * @param after the exclusive start key, or null to start at the first key
     * @param limit the maximum number of keys, at least 1
     * @param changedSinceMillis 0 lists all keys that have a value. Otherwise lists the keys written, deleted or
     *     expired since this time, in milliseconds since the Unix epoch, and a {@link io.murmur.model.RangeTombstone}
     *     key if the cache was cleared. Returns only {@link io.murmur.model.RangeTombstone#purgedTombstonesKey} if
     *     tombstones of that age may have been purged
     * @param prefix the bytes that the returned keys start with, or null for all keys. Other keys may count towards
     *     {@code limit}
     * @param skipsPlaceholders whether to omit the keys whose value is a {@linkplain TypedValue#isPlaceholder placeholder}
     */
    @Wire(19)
    record GetKeys(
            long id,
            long epoch,
            long deadlineNanos,
            @As("cache") String cache,
            @Max(Slots.COUNT) int slot,
            @Nullable Key after,
            @Max(MAX_LISTED_KEYS) int limit,
            @Nullable Consistency level,
            long changedSinceMillis,
            @Max(Limits.KEY_CEILING_BYTES) byte @Nullable [] prefix,
            boolean skipsPlaceholders)
            implements CacheWide {}

    /**
     * Reads a cache's changed keys from a node's journal, which the node maintains while consumers poll it. The result
     * is a {@link ClientReply.ChangedKeys} or a failure.
     *
     * @param journal the journal id from the previous reply, initially 0
     * @param number the sequence number from the previous reply, initially 0
     * @param limit the maximum number of keys, 1 to {@link #MAX_BATCH}
     * @param shares a bit mask of the requested
     *     {@linkplain io.murmur.protocol.feed.ConsumerGroupState#shareOf key shares}
     * @param failsIfEvictable whether to fail as a bad request if the cache may evict values without a TTL
     * @param isHistory whether to return the highest version of each key and tag record in each {@linkplain
     *     #HISTORY_INTERVAL_MILLIS interval}, of all shares. A value without {@code responses} has only its version, which
     *     may not have taken effect. The watermark of a reply is 0 if more changes are available
     */
    @Wire(23)
    record GetChanges(
            long id,
            long epoch,
            long deadlineNanos,
            @As("cache") String cache,
            @Fixed long journal,
            long number,
            @Max(MAX_BATCH) int limit,
            @Fixed int shares,
            boolean failsIfEvictable,
            boolean isHistory)
            implements CacheWide {
        /** The length of the intervals into which a history divides the versions. */
        public static final long HISTORY_INTERVAL_MILLIS = 1000;

        /** The {@link #shares} mask that selects all keys. */
        public static final int ALL_SHARES = -1;

        /** Creates the request of a change feed. */
        public GetChanges(
                long id,
                long epoch,
                long deadlineNanos,
                String cache,
                long journal,
                long number,
                int limit,
                int shares,
                boolean failsIfEvictable) {
            this(id, epoch, deadlineNanos, cache, journal, number, limit, shares, failsIfEvictable, false);
        }
    }

    /**
     * Waits for changes to a cache on behalf of a near cache. The result is a {@link ClientReply.Invalidations} or a
     * failure.
     *
     * @param log the log id from the previous reply, initially 0
     * @param position the position from the previous reply, initially 0
     * @param waitMillis how long the node waits if nothing has changed, 0 to {@link #MAX_WAIT_MILLIS}
     */
    @Wire(28)
    record GetInvalidations(
            long id,
            long epoch,
            long deadlineNanos,
            @As("cache") String cache,
            @Fixed long log,
            long position,
            @Max(GetInvalidations.MAX_WAIT_MILLIS) int waitMillis)
            implements CacheWide {

        /** The longest wait. It is short, because a node that shuts down first answers all requests. */
        public static final int MAX_WAIT_MILLIS = 250;
    }

    /** A publish/subscribe request. The node that receives it handles it, without any replica. */
    sealed interface PubSub extends NodeWide {

        /** The longest time that a node delays its reply. A node that shuts down first answers all requests. */
        int MAX_WAIT_MILLIS = 250;
    }

    /**
     * Publishes up to {@link #MAX_BATCH} messages in order. It may be retried on any node. The result is a
     * {@link ClientReply.Published} or a failure.
     *
     * @param secret a random number that identifies the client; subscribers see only its hash
     * @param sequence the {@linkplain io.murmur.protocol.pubsub.MessageOrigin#sequence number} of the first message
     */
    @Wire(107)
    record Publish(
            long id,
            long epoch,
            long deadlineNanos,
            @Fixed long secret,
            long sequence,
            @Size(MAX_BATCH) List<TopicMessage> messages)
            implements PubSub {}

    /**
     * Removes and then adds up to {@link #MAX_BATCH} subscriptions each. A client's subscriptions form a session, which
     * ends with its connection or its last subscription. The result is a {@link ClientReply.Deliveries} without
     * messages, or a failure.
     *
     * @param session the session to change, or {@link ClientReply.Deliveries#NO_SESSION} to start a new one
     */
    @Wire(108)
    record Subscribe(
            long id,
            long epoch,
            long deadlineNanos,
            @Fixed long session,
            @Size(MAX_BATCH) List<Long> removed,
            @Size(MAX_BATCH) List<ChannelFilter> added)
            implements PubSub {

        private static final List<Key> ORDERING_KEYS = List.of(Key.of("subscriptions", ""));

        @Override
        public List<Key> orderingKeys() {
            return ORDERING_KEYS;
        }
    }

    /**
     * Waits for the next messages of a session. The result is a {@link ClientReply.Deliveries} or a failure.
     *
     * @param position the position from the previous reply, initially 0
     */
    @Wire(109)
    record GetMessages(
            long id, long epoch, long deadlineNanos, @Fixed long session, long position) implements PubSub {}

    /** Maximum number of settings in one {@link ManageCache} request. */
    int MAX_SETTINGS = 32;

    /**
     * Returns a tag's current generation, and creates or extends its {@link TagRecord} if necessary. Idempotent. The
     * result is a {@link ClientReply.Changed} with the record's value, or a failure. A {@link Delete} of the record
     * invalidates the tag.
     *
     * @param timeToLiveMillis the TTL of an entry that the record must outlive, as in {@link Put}
     * @param level the level at which that entry will be written
     */
    @Wire(27)
    record AcquireTag(
            long id,
            long epoch,
            long deadlineNanos,
            @As("cache") String cache,
            @As("tag") String tag,
            long timeToLiveMillis,
            @Nullable Consistency level)
            implements Keyed {

        /** Creates a request at QUORUM. */
        public AcquireTag(long id, long epoch, long deadlineNanos, String cache, String tag, long timeToLiveMillis) {
            this(id, epoch, deadlineNanos, cache, tag, timeToLiveMillis, Consistency.QUORUM);
        }

        /** Returns the key of the tag's record. */
        @Override
        public Key key() {
            return TagRecord.key(cache, tag);
        }
    }

    /**
     * Performs one step of copying a paged collection, for a backup, a restore or an import. Any node serves any step,
     * and each may be retried. The result is a {@link ClientReply.Changed} with the step's reply, or a failure.
     *
     * @param key the key of the collection
     * @param isLocal whether the level is LOCAL_SERIAL instead of SERIAL
     */
    @Wire(7)
    record Transfer(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            TransferStep step,
            @Max(Transfer.MAX_BODY_BYTES) byte[] body,
            boolean isLocal)
            implements Keyed {

        /** Maximum size of a body: a page as large as a value, and its name. */
        public static final int MAX_BODY_BYTES = Limits.VALUE_CEILING_BYTES + 1024;

        @Override
        public Consistency level() {
            return isLocal ? Consistency.LOCAL_SERIAL : Consistency.SERIAL;
        }
    }

    /** The steps of a {@link Transfer}. The position is the wire code, so only append constants. */
    enum TransferStep {
        /** Starts an upload. Replies with a new collection id. */
        BEGIN,
        /** Stores a list of pages of an upload. */
        WRITE,
        /** Ends an upload. The body has the expiry time in epoch milliseconds, and the root's kind and bytes. */
        COMMIT,
        /** Delays the deletion of pages. The body is the collection id. */
        RETAIN,
        /** Replies to page names with a list of those pages that exist and fit into the reply. */
        READ,
        /** Replies to one page name with its content, whatever the size, or with no bytes if it is missing. */
        READ_ONE;

        /** Returns whether this step is part of an upload. */
        public boolean isUpload() {
            return this == BEGIN || this == WRITE || this == COMMIT;
        }
    }

    /** Asks for the coordinator's current ring, unless it is a {@linkplain #isPing ping}. */
    @Wire(15)
    record GetRing(long id, long epoch, long deadlineNanos) implements NodeWide {

        /**
         * Returns whether the request only measures the round-trip time, which a negative id announces. Any reply will
         * do, and a node omits the ring, whose encoding can take longer than a round trip between zones.
         */
        public boolean isPing() {
            return id < 0;
        }
    }

    /** A key and the value to be put. */
    record PutEntry(Key key, TypedValue value) {}

    /**
     * An entry of a {@link BulkPut}.
     *
     * @param value as in a {@link Put}, or the root of a collection with a new id and all its pages inline
     * @param expiresAtMillis in milliseconds of the cluster time, or {@link io.murmur.model.Cell#NEVER}
     */
    record BulkEntry(Key key, TypedValue value, @Fixed long expiresAtMillis) {}
}
