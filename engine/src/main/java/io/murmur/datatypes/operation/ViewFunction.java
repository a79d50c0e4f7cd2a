package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.collection.WrongTypeException;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Units;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Elements.KeyEffect;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.ViewCodec;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Applies an operation to the cell of its key. Has no side effects, and may throw
 * {@link io.murmur.datatypes.tree.MissingPages}. A rejection is returned as a result instead of being thrown, so that
 * all attempts of an operation have the same outcome.
 *
 * @param arrivalMillis the time at which the request arrived
 * @param initialExpiry maps the current time to the expiry time of a new collection
 */
record ViewFunction(Arguments arguments, PageContext pages, long arrivalMillis, LongUnaryOperator initialExpiry)
        implements UpdateFunction<Result> {

    /** Returns why the arguments of a request are invalid for any stored value, or null if they may be valid. */
    static @Nullable Failure rejection(ClientRequest.View request, QuorumSettings settings) {
        int maxBytes = settings.limits().maxFlatBytes();
        for (ViewElement element : request.operation().elements()) {
            int bytes = element.name().length + element.valueBytes();
            if (bytes > maxBytes) {
                return new Failure.BadRequest("element too large: " + Units.exactBytes(bytes) + "; at most "
                        + Units.bytes(maxBytes) + " are allowed (limits.max-value-bytes)");
            }
        }
        return CallLimits.rejection(request.timeToLiveMillis());
    }

    static ViewFunction of(ClientRequest.View request, QuorumSettings settings, PageContext pages, long arrivalMillis) {
        CacheSettings cache = settings.caches().get(request.key().cache());
        boolean isQueue = request.operation().type().structure() == ViewOperation.Structure.QUEUE;
        Duration defaultTtl = cache == null || isQueue ? null : cache.timeToLive();
        return new ViewFunction(
                new Arguments(request.operation()),
                pages,
                arrivalMillis,
                nowMillis -> CallLimits.expiry(request.timeToLiveMillis(), defaultTtl, nowMillis));
    }

    @Override
    public Update<Result> apply(Cell.@Nullable Live stored, long nowMillis) {
        Cell.Live current = stored == null || stored.value().isPlaceholder() ? null : stored;
        try {
            return switch (arguments.type().structure()) {
                case ANY -> CollectionOperations.apply(current, arguments, nowMillis);
                case LIST -> run(current, nowMillis, ElementList::of, ListOperations::apply);
                case MAP ->
                    run(
                            current,
                            nowMillis,
                            HashFields::of,
                            (hash, given) -> new MapOperations(hash, given, arrivalMillis, nowMillis).apply());
                case SET -> run(current, nowMillis, MemberSet::of, SetOperations::apply);
                case SORTED_SET -> run(current, nowMillis, ScoredMembers::of, SortedSetOperations::apply);
                case QUEUE ->
                    run(
                            current,
                            nowMillis,
                            EntryStream::of,
                            (stream, given) -> new QueueOperations(stream, given, arrivalMillis, nowMillis).apply());
            };
        } catch (WrongTypeException e) {
            return rejected(arguments
                    .dataType()
                    .mismatch(Objects.requireNonNull(current).value()));
        } catch (InvalidOperationException e) {
            return rejected(String.valueOf(e.getMessage()));
        }
    }

    private <C extends StoredCollection> Update<Result> run(
            Cell.@Nullable Live current,
            long nowMillis,
            StoredCollection.Decoder<C> decoder,
            BiFunction<C, Arguments, Elements> operation) {
        C collection = decoder.of(current, nowMillis, pages);
        Elements result = operation.apply(collection, arguments);
        if (ViewElement.totalBytes(result.elements()) > ViewOperation.MAX_BYTES) {
            return rejected("the result exceeds " + Units.bytes(ViewOperation.MAX_BYTES) + "; request fewer elements");
        }
        if (!arguments.type().isWrite() || !collection.isChanged()) {
            return new Update.Keep<>(result);
        }
        if (!collection.exists()) {
            return new Update.Remove<>(result.withEffect(KeyEffect.DELETED));
        }
        ExpiringValue next = ExpiringValue.of(
                collection.encode(),
                current == null ? initialExpiry.applyAsLong(nowMillis) : ExpiringValue.keyExpiresAtMillis(current));
        KeyEffect update = ExpiringValue.firstElementExpiry(current) <= nowMillis
                ? KeyEffect.UPDATED_AFTER_EXPIRY
                : KeyEffect.UPDATED;
        return new Update.Put<>(
                next.value(), next.expiresAtMillis(), result.withEffect(current == null ? KeyEffect.CREATED : update));
    }

    private static Update<Result> rejected(String detail) {
        return new Update.Keep<>(new ClientReply.Failed(new Failure.BadRequest(detail)));
    }

    @Override
    public byte[] encodeResult(Result result) {
        return ViewCodec.encodeResult(result);
    }

    @Override
    public Result decodeResult(byte @Nullable [] encoded) {
        return ViewCodec.decodeResult(Objects.requireNonNull(encoded));
    }
}
