package io.murmur.redis.pubsub;

import com.google.common.hash.Hashing;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Changed;
import io.murmur.protocol.ClientReply.Elements.KeyEffect;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.ViewOperation.Combination;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Maps the writes of non-Redis clients to the equivalent Redis commands, for keyspace notifications. */
public final class NonRedisWrites {

    private static final Set<KeyEvent> WRITE_EVENTS = KeyEvent.parse("g$lshztnoc");

    private NonRedisWrites() {}

    /** Receives each key that was written. */
    public interface Listener {
        void written(Key key, String command, KeyChange change);
    }

    /** Reports each key that a request wrote successfully, according to its reply. */
    public static void forEachWrite(ClientRequest request, ClientReply reply, Listener listener) {
        switch (request) {
            case ClientRequest.Put put -> {
                if (singleResult(reply) instanceof Written) {
                    listener.written(put.key(), "set", KeyChange.overwritten(put.timeToLiveMillis()));
                }
            }
            case ClientRequest.Delete delete -> {
                if (singleResult(reply) instanceof Written) {
                    listener.written(delete.key(), "del", KeyChange.DELETED);
                }
            }
            case ClientRequest.AtomicUpdate change -> {
                if (singleResult(reply) instanceof Changed changed && changed.applied()) {
                    changed(change.key(), change.operation(), changed.value() != null, listener);
                }
            }
            case ClientRequest.View view -> {
                if (singleResult(reply) instanceof ClientReply.Elements result) {
                    stepApplied(view, result.effect(), listener);
                }
            }
            case ClientRequest.Commit commit -> {
                List<KeyEffect> effects =
                        singleResult(reply) instanceof ClientReply.Committed done ? done.effects() : List.of();
                for (int i = 0; i < effects.size(); i++) {
                    stepApplied(commit.steps().get(i).request(), effects.get(i), listener);
                }
            }
            case ClientRequest.Batch batch -> {
                if (reply instanceof ClientReply.Many many) {
                    Iterator<Result> results = many.results().iterator();
                    forEachEntry(batch, (key, command, change) -> {
                        if (results.next() instanceof Written) {
                            listener.written(key, command, change);
                        }
                    });
                }
            }
            case ClientRequest.Get ignored -> {}
            case ClientRequest.Preview ignored -> {}
            case ClientRequest.AcquireTag ignored -> {}
            case ClientRequest.Transfer ignored -> {}
            case ClientRequest.CacheWide ignored -> {}
            case ClientRequest.NodeWide ignored -> {}
        }
    }

    /** Returns false if a request is certain to cause none of these events. */
    static boolean mayCause(ClientRequest request, Set<KeyEvent> events) {
        return switch (request) {
            case ClientRequest.Put put -> isPutReported(put.timeToLiveMillis(), events);
            case ClientRequest.PutAll all -> isPutReported(all.timeToLiveMillis(), events);
            case ClientRequest.View ignored -> hasWriteEvent(events) || events.contains(KeyEvent.EXPIRED);
            case ClientRequest.Commit ignored -> hasWriteEvent(events) || events.contains(KeyEvent.EXPIRED);
            case ClientRequest.Get ignored -> hasWriteEvent(events);
            case ClientRequest.Delete ignored -> hasWriteEvent(events);
            case ClientRequest.AtomicUpdate ignored -> hasWriteEvent(events);
            case ClientRequest.Preview ignored -> hasWriteEvent(events);
            case ClientRequest.AcquireTag ignored -> hasWriteEvent(events);
            case ClientRequest.Transfer ignored -> hasWriteEvent(events);
            case ClientRequest.GetAll ignored -> hasWriteEvent(events);
            case ClientRequest.BulkPut ignored -> hasWriteEvent(events);
            case ClientRequest.DeleteAll ignored -> hasWriteEvent(events);
            case ClientRequest.CacheWide ignored -> hasWriteEvent(events);
            case ClientRequest.NodeWide ignored -> hasWriteEvent(events);
        };
    }

    private static boolean hasWriteEvent(Set<KeyEvent> events) {
        return !Collections.disjoint(WRITE_EVENTS, events);
    }

    private static boolean isPutReported(long ttlMillis, Set<KeyEvent> events) {
        return events.contains(KeyEvent.STRING) || (ttlMillis > 0 && events.contains(KeyEvent.GENERIC));
    }

    /** Returns a number that all attempts of a write share, or null if the request is never retried. */
    static @Nullable Long writeId(ClientRequest request) {
        IdempotencyKey origin = request.origin();
        if (origin == null) {
            return null;
        }
        Version version = origin.version();
        return Hashing.murmur3_128()
                .newHasher()
                .putLong(version.timestamp())
                .putLong(version.node().high())
                .putLong(version.node().low())
                .hash()
                .asLong();
    }

    private static void stepApplied(ClientRequest.OneKey step, KeyEffect effect, Listener listener) {
        if (effect == KeyEffect.NONE) {
            return;
        }
        boolean existed = effect != KeyEffect.CREATED;
        switch (step) {
            case ClientRequest.Get ignored -> {}
            case ClientRequest.Put put ->
                listener.written(put.key(), "set", KeyChange.stored(existed, put.timeToLiveMillis()));
            case ClientRequest.Delete delete -> listener.written(delete.key(), "del", KeyChange.DELETED);
            case ClientRequest.AtomicUpdate change -> changed(change.key(), change.operation(), existed, listener);
            case ClientRequest.View view -> collectionChanged(view, effect, listener);
        }
    }

    /** Reports each write that a batch requests, in order. */
    static void forEachEntry(ClientRequest.Batch batch, Listener listener) {
        switch (batch) {
            case ClientRequest.GetAll ignored -> {}
            case ClientRequest.PutAll all ->
                all.keys().forEach(key -> listener.written(key, "set", KeyChange.overwritten(all.timeToLiveMillis())));
            case ClientRequest.DeleteAll all ->
                all.keys().forEach(key -> listener.written(key, "del", KeyChange.DELETED));
            case ClientRequest.BulkPut all -> {
                for (ClientRequest.BulkEntry entry : all.entries()) {
                    // Only the sign of the TTL matters.
                    long ttlMillis = entry.expiresAtMillis() == Cell.NEVER ? ClientRequest.TTL_NONE : 1;
                    listener.written(entry.key(), "set", KeyChange.overwritten(ttlMillis));
                }
            }
        }
    }

    private static void collectionChanged(ClientRequest.View view, KeyEffect effect, Listener listener) {
        String command = switch (view.operation().type()) {
            case COLLECTION_EXPIRE -> ttlMillis(view) > 0 ? "expire" : "persist";
            case COLLECTION_CLEAR -> "del";
            case MAP_PUT, MAP_PUT_EXPIRING, MAP_PUT_IF_ABSENT, MAP_COMPARE_AND_SET -> "hset";
            case MAP_EXCHANGE -> view.operation().elements().getFirst().value() == null ? "hdel" : "hset";
            case MAP_EXPIRE -> ttlMillis(view) > 0 ? "hexpire" : "hpersist";
            case MAP_INCREMENT -> "hincrby";
            case MAP_REMOVE -> "hdel";
            case SET_ADD -> "sadd";
            case SET_REMOVE -> "srem";
            case SET_STORE ->
                switch (view.operation().constant(0, Combination.class).orElseThrow()) {
                    case UNION -> "sunionstore";
                    case INTERSECTION -> "sinterstore";
                    case DIFFERENCE -> "sdiffstore";
                };
            case SET_POP -> "spop";
            case SORTED_SET_ADD -> "zadd";
            case SORTED_SET_INCREMENT -> "zincrby";
            case SORTED_SET_REMOVE -> "zrem";
            case SORTED_SET_POP_MIN -> "zpopmin";
            case SORTED_SET_POP_MAX -> "zpopmax";
            case SORTED_SET_REMOVE_RANGE -> "zremrangebyrank";
            case SORTED_SET_REMOVE_BY_SCORE -> "zremrangebyscore";
            case LIST_ADD_FIRST -> "lpush";
            case LIST_ADD_LAST -> "rpush";
            case LIST_INSERT -> "linsert";
            case LIST_SET -> "lset";
            case LIST_REMOVE, LIST_REMOVE_AT, LIST_REMOVE_RANGE -> "lrem";
            case LIST_TRIM -> "ltrim";
            case LIST_POP_FIRST -> "lpop";
            case LIST_POP_LAST -> "rpop";
            case QUEUE_SEND -> "xadd";
            default -> null;
        };
        if (command != null && effect == KeyEffect.UPDATED_AFTER_EXPIRY) {
            listener.written(view.key(), command, KeyChange.ELEMENTS_EXPIRED);
        }
        if (command != null) {
            listener.written(
                    view.key(),
                    command,
                    new KeyChange(effect != KeyEffect.CREATED, effect != KeyEffect.DELETED, List.of()));
        }
        if ("hset".equals(command) && ttlMillis(view) > 0) {
            listener.written(view.key(), "hexpire", KeyChange.stored(true, 0));
        }
    }

    /** Returns the last parameter, which is the TTL of the operations that take one, or 0 if there is none. */
    private static long ttlMillis(ClientRequest.View view) {
        List<Long> parameters = view.operation().parameters();
        return parameters.isEmpty() ? 0 : parameters.getLast();
    }

    private static void touched(Key key, long timeToLiveMillis, Listener listener) {
        String command = timeToLiveMillis == ClientRequest.TTL_NONE ? "persist" : "expire";
        listener.written(key, command, KeyChange.stored(true, timeToLiveMillis));
    }

    private static Result singleResult(ClientReply reply) {
        return reply instanceof ClientReply.One singleResult ? singleResult.result() : NOTHING;
    }

    private static final Result NOTHING = new Changed(false, null, null);

    /**
     * Reports a successful atomic operation.
     *
     * @param hasValue whether the operation returned a value
     */
    private static void changed(Key key, AtomicOperation operation, boolean hasValue, Listener listener) {
        switch (operation) {
            case AtomicOperation.PermitOperation ignored -> {}
            case AtomicOperation.PutIfAbsent put ->
                listener.written(key, "set", KeyChange.stored(false, put.timeToLiveMillis()));
            case AtomicOperation.Replace put ->
                listener.written(key, "set", KeyChange.stored(true, put.timeToLiveMillis()));
            case AtomicOperation.CompareAndSet put ->
                listener.written(key, "set", KeyChange.stored(true, put.timeToLiveMillis()));
            case AtomicOperation.GetAndPut put ->
                listener.written(key, "set", KeyChange.stored(hasValue, put.timeToLiveMillis()));
            case AtomicOperation.Expire expire -> touched(key, expire.timeToLiveMillis(), listener);
            case AtomicOperation.GetAndTouch touch -> touched(key, touch.timeToLiveMillis(), listener);
            case AtomicOperation.CompareAndRemove ignored -> listener.written(key, "del", KeyChange.DELETED);
            case AtomicOperation.GetAndRemove ignored -> {
                if (hasValue) {
                    listener.written(key, "del", KeyChange.DELETED);
                }
            }
            case AtomicOperation.Increment _, AtomicOperation.IncrementWithin _ ->
                listener.written(key, "incrby", KeyChange.overwritten(0));
        }
    }
}
