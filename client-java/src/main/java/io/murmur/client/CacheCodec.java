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

/**
 * Encodes the keys and values of one cache, and converts replies to the API's result types. Reports invalid data as a
 * {@link MurmurException}.
 */
final class CacheCodec<K, V> {

    private final String name;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final boolean seesMarkers;
    private final LongSupplier leadMillis;

    /**
     * Creates the codec for the cache {@code name}.
     *
     * @param seesMarkers whether a {@link Marker} is returned as bytes instead of being treated as absent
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
            throw badRequest("invalid key: " + e.getMessage(), e);
        }
    }

    K decodedKey(Key key) {
        try {
            return keys.decode(key.bytes());
        } catch (RuntimeException e) {
            throw badRequest("cannot decode a stored key of cache '" + name + "': " + e.getMessage(), e);
        }
    }

    /** Decodes a key and checks that it encodes to the same bytes again, because some codecs are lossy. */
    K exactKey(Key key) {
        K decoded = decodedKey(key);
        if (!key(decoded).equals(key)) {
            throw badRequest("the key codec cannot represent a stored key of cache '" + name + "'", null);
        }
        return decoded;
    }

    byte[] value(V value) {
        byte[] bytes;
        try {
            bytes = values.encode(value);
        } catch (RuntimeException e) {
            throw badRequest("cannot encode the value: " + e.getMessage(), e);
        }
        if (bytes.length > Limits.VALUE_CEILING_BYTES) {
            throw badRequest(
                    "a value must not exceed " + Limits.VALUE_CEILING_BYTES + " bytes, but has " + bytes.length, null);
        }
        return bytes;
    }

    /**
     * Returns whether two values are equal and have the same canonical encoding. Returns false if the value codec has
     * no separate canonical form.
     */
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

    /** Returns one key's result from a multi-key reply, or throws its failure. */
    static Result resultAt(int index, @Nullable ClientReply reply, @Nullable Throwable failure, PendingCall call) {
        if (failure instanceof MurmurException exception) {
            throw exception;
        }
        if (reply instanceof ClientReply.Many many && index < many.results().size()) {
            return succeeded(many.results().get(index), null, call);
        }
        // A single result for a multi-key request is a failure that applies to all keys.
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
            throw MurmurException.of(failed.failure(), call.effect()).withTrace(trace);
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
        return new Change<>(
                changed.applied(), visibleValue(changed), version(changed.version()), Optional.ofNullable(trace));
    }

    Optional<V> previousValue(Result result, @Nullable CallTrace ignored) {
        return visibleValue(changed(result));
    }

    private Optional<V> visibleValue(ClientReply.Changed changed) {
        byte[] value = changed.value();
        return value == null || isHidden(value) ? Optional.empty() : Optional.of(decoded(value));
    }

    /**
     * Returns the {@link Marker}, such as a load lease, that made an atomic operation's condition fail, or null if
     * there was none.
     */
    byte @Nullable [] blockingMarker(Result result) {
        byte[] value = changed(result).value();
        return !changed(result).applied() && value != null && isHidden(value) ? value : null;
    }

    private boolean isHidden(byte[] value) {
        return !seesMarkers && Marker.isMarker(value);
    }

    static ClientReply.Keys keys(Result result) {
        if (result instanceof ClientReply.Keys page) {
            return page;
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
            throw badRequest("this key holds a Redis collection, such as a hash; read it with a Redis client", null);
        }
        try {
            return Objects.requireNonNull(values.decode(bytes), "the codec returned null");
        } catch (RuntimeException e) {
            throw badRequest("cannot decode a stored value of cache '" + name + "': " + e.getMessage(), e);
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
                written.hintedAcks(),
                Optional.ofNullable(trace));
    }

    private Optional<EntryVersion> version(@Nullable Version version) {
        return version == null ? Optional.empty() : Optional.of(new EntryVersion(version, leadMillis.getAsLong()));
    }

    private static MurmurException unexpected(@Nullable Object reply) {
        return new MurmurException.ConnectionLost("unexpected reply from a node: " + reply, Effect.UNKNOWN);
    }
}
