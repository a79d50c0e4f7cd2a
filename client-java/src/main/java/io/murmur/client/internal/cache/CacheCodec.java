package io.murmur.client.internal.cache;

import io.murmur.client.CacheDescription;
import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.ConnectionException;
import io.murmur.client.EntryVersion;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestTrace;
import io.murmur.client.TtlResult;
import io.murmur.client.WriteResult;
import io.murmur.client.internal.codec.PrefixPreservingCodec;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.result.DataErrors;
import io.murmur.client.internal.result.DefaultCacheDescription;
import io.murmur.client.internal.result.DefaultConditionalResult;
import io.murmur.client.internal.result.DefaultEntryVersion;
import io.murmur.client.internal.result.DefaultReadResult;
import io.murmur.client.internal.result.DefaultTtlResult;
import io.murmur.client.internal.result.DefaultWriteResult;
import io.murmur.client.internal.result.Failures;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NameFormat;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.wire.ExpiringValue;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the keys and values of one cache, and converts replies to the API's result types. Reports invalid data as a
 * {@link MurmurException}, even if a codec lets a checked exception through, as Kotlin and Lombok allow.
 *
 * @param leadMillis supplies how far versions and expiry times are ahead of the real time
 */
public record CacheCodec<K, V>(String name, Codec<K> keys, Codec<V> values, LongSupplier leadMillis) {

    /** Encodes the key of an entry. A {@link Key} is returned as it is, which is how internal records are addressed. */
    public Key key(K key) {
        try {
            return key instanceof Key wireKey ? wireKey : new Key(name, keys.encode(key));
        } catch (Exception e) {
            throw badRequest("invalid key: " + e.getMessage(), e);
        }
    }

    /** Encodes a prefix of keys. Throws {@link IllegalArgumentException} if that is unsupported, or it is too long. */
    public byte[] prefix(K prefix) {
        byte[] bytes = keys.encodePrefix(Objects.requireNonNull(prefix, "prefix"));
        if (bytes.length > Limits.KEY_CEILING_BYTES) {
            throw new IllegalArgumentException("a prefix must not exceed " + Units.bytes(Limits.KEY_CEILING_BYTES)
                    + ", but has " + Units.exactBytes(bytes.length));
        }
        return bytes;
    }

    public K decodedKey(Key key) {
        try {
            return keys.decode(key.bytes());
        } catch (Exception e) {
            throw DataErrors.undecodable(key, "the key", e);
        }
    }

    /** Decodes a key and checks that it encodes to the same bytes again, because some codecs are lossy. */
    public K exactKey(Key key) {
        K decoded = decodedKey(key);
        if (!key(decoded).equals(key)) {
            throw badRequest("the key codec cannot represent the stored " + NameFormat.of(key), null);
        }
        return decoded;
    }

    public TypedValue value(V value) {
        return replacement(value, null);
    }

    /**
     * Encodes a value with {@link Codec#encodeReplacement}.
     *
     * @param previous the stored value from which the application has derived the new one; null if there is none
     */
    public TypedValue replacement(V value, @Nullable TypedValue previous) {
        TypedValue stored;
        try {
            if (values instanceof RawCodec<V> raw) {
                stored = raw.toStored().apply(value);
            } else {
                stored = TypedValue.string(
                        previous != null && previous.isString()
                                ? values.encodeReplacement(value, previous.bytes())
                                : values.encode(value));
            }
        } catch (Exception e) {
            throw badRequest("cannot encode the value: " + e.getMessage(), e);
        }
        if (stored.length() > Limits.VALUE_CEILING_BYTES) {
            throw badRequest(
                    "a value must not exceed " + Units.bytes(Limits.VALUE_CEILING_BYTES) + ", but has "
                            + Units.exactBytes(stored.length()),
                    null);
        }
        return stored;
    }

    boolean isEquivalent(V one, V other) {
        return isEquivalent(values, one, other);
    }

    /**
     * Returns whether a compare-and-set treats two values as the same: they have the same encoding, or they are equal
     * and have the same canonical encoding. The stored bytes of such values may differ.
     */
    public static <V> boolean isEquivalent(Codec<V> codec, V one, V other) {
        try {
            Codec<V> canonical = codec.canonical();
            return !(codec instanceof RawCodec || codec instanceof PrefixPreservingCodec)
                    && (Arrays.equals(codec.encode(one), codec.encode(other))
                            || (Objects.deepEquals(one, other)
                                    && Arrays.equals(canonical.encode(one), canonical.encode(other))));
        } catch (IllegalArgumentException noCanonicalForm) {
            return false;
        }
    }

    public static MurmurException badRequest(String detail, @Nullable Exception cause) {
        MurmurException bad = new InvalidRequestException("bad request: " + detail, Effect.NONE);
        bad.initCause(cause);
        return bad;
    }

    /** Returns one key's result from a multi-key reply, or throws its failure. */
    public static Result resultAt(
            int index, @Nullable ClientReply reply, @Nullable Throwable failure, PendingCall call) {
        if (failure instanceof MurmurException exception) {
            throw exception;
        }
        if (reply instanceof ClientReply.Many many && index < many.results().size()) {
            return succeeded(many.results().get(index), null, call);
        }
        // A single result for a multi-key request is a failure that applies to all keys.
        return succeeded(one(reply).result(), null, call);
    }

    public static ClientReply.One one(@Nullable ClientReply reply) {
        return expect(ClientReply.One.class, reply);
    }

    static List<CacheDescription> caches(ClientReply reply, PendingCall call) {
        if (reply instanceof ClientReply.CachesReply listed) {
            return listed.caches().stream().map(DefaultCacheDescription::of).toList();
        }
        throw unexpected(succeeded(one(reply).result(), null, call));
    }

    public static Result succeeded(Result result, @Nullable RequestTrace trace, PendingCall call) {
        if (result instanceof ClientReply.Failed failed) {
            MurmurException error = Failures.toException(failed.failure(), call.effect(), trace);
            Key key = call.keyInErrors();
            throw key != null && error instanceof InvalidRequestException rejection
                    ? DataErrors.at(key, rejection)
                    : error;
        }
        return result;
    }

    public ReadResult<V> read(K key, Result result, @Nullable RequestTrace trace) {
        ClientReply.Value value = expect(ClientReply.Value.class, result);
        Cell.Live live = value.cell() == null || isHidden(value.cell().value()) ? null : value.cell();
        return new DefaultReadResult<>(
                live == null ? Optional.empty() : Optional.of(decoded(key, live.value())),
                version(value.seen()),
                live == null || live.expiresAtMillis() == Cell.NEVER
                        ? Optional.empty()
                        : Optional.of(Instant.ofEpochMilli(live.expiresAtMillis() - leadMillis.getAsLong())),
                live == null || value.tags().isEmpty()
                        ? Set.of()
                        : value.tags().stream().map(TagGeneration::tag).collect(Collectors.toUnmodifiableSet()),
                Optional.ofNullable(trace));
    }

    static Cell.@Nullable Live cell(Result result) {
        return expect(ClientReply.Value.class, result).cell();
    }

    TtlResult ttl(Result result, long clusterMillis) {
        Cell.Live cell = cell(result);
        if (cell == null || isHidden(cell.value())) {
            return new DefaultTtlResult(false, Optional.empty());
        }
        // The estimated cluster time lags by a network delay, so it may precede the write.
        long nowMillis = Math.max(clusterMillis, cell.version().wallMillis());
        long expiresAtMillis = ExpiringValue.keyExpiresAtMillis(cell);
        return new DefaultTtlResult(
                true,
                expiresAtMillis == Cell.NEVER
                        ? Optional.empty()
                        : Optional.of(Duration.ofMillis(Math.max(1, expiresAtMillis - nowMillis))));
    }

    static ClientReply.Changed changed(Result result) {
        return expect(ClientReply.Changed.class, result);
    }

    ConditionalResult<V> change(K key, Result result, @Nullable RequestTrace trace) {
        ClientReply.Changed changed = changed(result);
        return new DefaultConditionalResult<>(
                changed.applied(),
                visibleValue(key, changed.value()),
                version(changed.version()),
                Optional.ofNullable(trace));
    }

    Optional<V> previousValue(K key, Result result) {
        return DataErrors.afterChange(() -> visibleValue(key, changed(result).value()));
    }

    /** Decodes a value; empty if it is null or {@linkplain #isHidden hidden}. */
    public Optional<V> visibleValue(K key, @Nullable TypedValue value) {
        return value == null || isHidden(value) ? Optional.empty() : Optional.of(decoded(key, value));
    }

    /**
     * Returns the placeholder, such as a load lease, that made an atomic operation's condition fail, or null if
     * there was none.
     */
    @Nullable
    TypedValue blockingPlaceholder(Result result) {
        TypedValue value = changed(result).value();
        return !changed(result).applied() && value != null && isHidden(value) ? value : null;
    }

    /** Returns whether a value is a collection, and the value codec cannot decode collections. */
    public boolean needsView(TypedValue value) {
        return value.isCollection() && !(values instanceof RawCodec);
    }

    private boolean isHidden(TypedValue value) {
        return value.isPlaceholder() && hidesPlaceholders();
    }

    /** Returns whether the key of a lease or another placeholder counts as absent. */
    boolean hidesPlaceholders() {
        return !(values instanceof RawCodec);
    }

    public static ClientReply.Keys keys(Result result) {
        return expect(ClientReply.Keys.class, result);
    }

    static long count(Result result) {
        return expect(ClientReply.Elements.class, result).number();
    }

    static long sum(Result result) {
        TypedValue sum = changed(result).value();
        if (sum == null) {
            throw unexpected(result);
        }
        return Codec.decimal().decode(sum.bytes());
    }

    /** Decodes a value that is not {@linkplain #isHidden hidden}. */
    public V decoded(K key, TypedValue stored) {
        try {
            V value = values instanceof RawCodec<V> raw
                    ? raw.fromStored().apply(stored)
                    : values.decode(RawCodec.checkReadable(stored).bytes());
            return Objects.requireNonNull(value, "the codec returned null");
        } catch (Exception e) {
            throw DataErrors.undecodable(
                    key(key), stored.isString() ? "a string of " + Units.bytes(stored.length()) : "the value", e);
        }
    }

    WriteResult writeResult(Result result, @Nullable RequestTrace trace) {
        ClientReply.Written written = expect(ClientReply.Written.class, result);
        return new DefaultWriteResult(
                new DefaultEntryVersion(written.version(), leadMillis.getAsLong()),
                written.acknowledged(),
                written.required(),
                written.hintedAcks(),
                Optional.ofNullable(trace));
    }

    private Optional<EntryVersion> version(@Nullable Version version) {
        return version == null
                ? Optional.empty()
                : Optional.of(new DefaultEntryVersion(version, leadMillis.getAsLong()));
    }

    private static <T> T expect(Class<T> type, @Nullable Object reply) {
        if (reply == null || !type.isInstance(reply)) {
            throw unexpected(reply);
        }
        return type.cast(reply);
    }

    private static MurmurException unexpected(@Nullable Object reply) {
        return new ConnectionException("unexpected reply from a node: " + reply, Effect.UNKNOWN);
    }
}
