package io.murmur.client;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.Marker;
import io.murmur.model.TaggedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.Failure.Effect;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Codec of one cache's calls: keys and values as they travel, and results as callers get them. What does not fit is a {@link MurmurException}. */
final class CacheCodec<K, V> {

    private final String name;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final boolean seesMarkers;
    private final LongSupplier leadMillis;

    /**
     * @param name of the cache
     * @param seesMarkers whether a {@link Marker} is read as bytes, and not as nothing
     * @param leadMillis supplies how far versions and expiry times are ahead of the real time
     */
    CacheCodec(String name, Codec<K> keys, Codec<V> values, boolean seesMarkers, LongSupplier leadMillis) {
        this.leadMillis = leadMillis;
        this.name = name;
        this.keys = keys;
        this.values = values;
        this.seesMarkers = seesMarkers || values.equals(StoredCodec.INSTANCE);
    }

    Key key(K key) {
        try {
            return new Key(name, keys.encode(key));
        } catch (RuntimeException e) {
            throw badRequest("not a key: " + e.getMessage(), e);
        }
    }

    K decodedKey(Key key) {
        try {
            return keys.decode(key.bytes());
        } catch (RuntimeException e) {
            throw badRequest("a key there is not one of this cache's codec: " + e.getMessage(), e);
        }
    }

    /** As {@link #decodedKey}, of which the same key can be made again: some codecs leave out what they cannot express. */
    K exactKey(Key key) {
        K decoded = decodedKey(key);
        if (!key(decoded).equals(key)) {
            throw badRequest("a key there is not one of this cache's codec", null);
        }
        return decoded;
    }

    byte[] value(V value) {
        byte[] bytes;
        try {
            bytes = values.encode(value);
        } catch (RuntimeException e) {
            throw badRequest("not a value: " + e.getMessage(), e);
        }
        if (bytes.length > Limits.VALUE_CEILING_BYTES) {
            throw badRequest(
                    "a value has at most " + Limits.VALUE_CEILING_BYTES + " bytes, this one has " + bytes.length, null);
        }
        return bytes;
    }

    /** Returns whether two values are equal, and their bytes can differ only in ways that the canonical codec removes. */
    boolean isEquivalent(V one, V other) {
        Codec<V> canonical = values.canonical();
        try {
            return !canonical.equals(values)
                    && Objects.deepEquals(one, other)
                    && Arrays.equals(canonical.encode(one), canonical.encode(other));
        } catch (IllegalArgumentException noCanonicalForm) {
            return false;
        }
    }

    static MurmurException badRequest(String detail, @Nullable RuntimeException cause) {
        MurmurException bad = new MurmurException.BadRequest("bad request: " + detail, Effect.NONE);
        bad.initCause(cause);
        return bad;
    }

    /** Returns the result of one key of several. */
    static Result resultAt(int index, @Nullable ClientReply reply, @Nullable Throwable failure, PendingCall call) {
        if (failure instanceof MurmurException named) {
            throw named;
        }
        if (reply instanceof ClientReply.Many many && index < many.results().size()) {
            return succeeded(many.results().get(index), null, call);
        }
        // A node that answers several keys with one result has failed them all for one reason.
        return succeeded(one(reply).result(), null, call);
    }

    static ClientReply.One one(@Nullable ClientReply reply) {
        if (reply instanceof ClientReply.One one) {
            return one;
        }
        throw unexpected(reply);
    }

    static List<CacheDescription> caches(ClientReply reply, PendingCall call) {
        if (reply instanceof ClientReply.CachesReply listed) {
            return listed.caches().stream().map(CacheDescription::of).toList();
        }
        throw unexpected(succeeded(one(reply).result(), null, call));
    }

    static Result succeeded(Result result, @Nullable CallTrace trace, PendingCall call) {
        if (result instanceof ClientReply.Failed failed) {
            throw MurmurException.of(failed.failure(), call.effect()).with(trace);
        }
        return result;
    }

    Read<V> read(Result result, @Nullable CallTrace trace) {
        if (!(result instanceof ClientReply.Value value)) {
            throw unexpected(result);
        }
        Cell.Live live = value.cell() == null || isHidden(value.cell().value()) ? null : value.cell();
        return new Read<>(
                live == null ? Optional.empty() : Optional.of(decoded(live.value())),
                version(value.seen()),
                live == null || live.expiresAtMillis() == Cell.NEVER
                        ? Optional.empty()
                        : Optional.of(Instant.ofEpochMilli(live.expiresAtMillis() - leadMillis.getAsLong())),
                Optional.ofNullable(trace));
    }

    static ClientReply.Changed changed(Result result) {
        if (result instanceof ClientReply.Changed changed) {
            return changed;
        }
        throw unexpected(result);
    }

    Change<V> change(Result result, @Nullable CallTrace trace) {
        ClientReply.Changed changed = changed(result);
        return new Change<>(changed.applied(), told(changed), version(changed.version()), Optional.ofNullable(trace));
    }

    Optional<V> held(Result result, @Nullable CallTrace ignored) {
        return told(changed(result));
    }

    private Optional<V> told(ClientReply.Changed changed) {
        byte[] value = changed.value();
        return value == null || isHidden(value) ? Optional.empty() : Optional.of(decoded(value));
    }

    /** Returns the marker that a change has found in its way; null when it has found none. */
    byte @Nullable [] hidden(Result result) {
        byte[] value = changed(result).value();
        return !changed(result).applied() && value != null && isHidden(value) ? value : null;
    }

    private boolean isHidden(byte[] value) {
        return !seesMarkers && Marker.is(value);
    }

    static ClientReply.Keys keys(Result result) {
        if (result instanceof ClientReply.Keys some) {
            return some;
        }
        throw unexpected(result);
    }

    static long sum(Result result) {
        byte[] sum = changed(result).value();
        if (sum == null) {
            throw unexpected(result);
        }
        return Codec.decimal().decode(sum);
    }

    V decoded(byte[] bytes) {
        if (TaggedValue.isCollection(bytes) && !values.equals(StoredCodec.INSTANCE)) {
            throw badRequest("this key holds a hash, a set or a list, which are for clients of Redis", null);
        }
        try {
            return Objects.requireNonNull(values.decode(bytes), "null is no value");
        } catch (RuntimeException e) {
            throw badRequest("the value there is not one of this cache's codec: " + e.getMessage(), e);
        }
    }

    Receipt receipt(Result result, @Nullable CallTrace trace) {
        if (!(result instanceof ClientReply.Written written)) {
            throw unexpected(result);
        }
        return new Receipt(
                new EntryVersion(written.version(), leadMillis.getAsLong()),
                written.acknowledged(),
                written.required(),
                written.standIns(),
                Optional.ofNullable(trace));
    }

    private Optional<EntryVersion> version(@Nullable Version version) {
        return version == null ? Optional.empty() : Optional.of(new EntryVersion(version, leadMillis.getAsLong()));
    }

    private static MurmurException unexpected(@Nullable Object answer) {
        return new MurmurException.ConnectionLost("an unexpected answer: " + answer, Effect.UNKNOWN);
    }
}
