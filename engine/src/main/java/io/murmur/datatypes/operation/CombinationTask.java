package io.murmur.datatypes.operation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.operation.SetCombiner.Source;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.DataType;
import io.murmur.model.Key;
import io.murmur.model.NameFormat;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Elements.KeyEffect;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Combination;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.atomic.TransactionFunction;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The function of the transaction that runs a {@link Opcode#SET_COMBINE} or {@link Opcode#SET_STORE}. The keys stay
 * locked, so writers cannot starve the operation. Like a {@link CommitTask}, the function ends its run after a few
 * milliseconds of work, and continues in the next run.
 */
final class CombinationTask implements CommitCoordinator.Task {
    private final ClientRequest.View request;
    private final @Nullable CompletionRecord record;
    private final AtomicExecutor executor;
    private final @Nullable Duration defaultTtl;
    private final long maxMembers;
    private final List<Key> sourceKeys;

    /** The set operation that the last run has left unfinished, or null. Its input sets are {@link #sources}. */
    private @Nullable SetCombiner combiner;

    private List<Source> sources = List.of();
    private boolean isResultPaged;

    /**
     * Creates the function of a request for which {@link #rejection} has returned null.
     *
     * @param record null unless the request stores its result, and may be retried
     * @param maxMembers the limit on the size of a stored result
     */
    CombinationTask(
            ClientRequest.View request,
            @Nullable CompletionRecord record,
            AtomicExecutor executor,
            QuorumSettings settings,
            long maxMembers) {
        CacheSettings cache = settings.caches().get(request.key().cache());
        this.request = request;
        this.record = record;
        this.executor = executor;
        this.defaultTtl = cache == null ? null : cache.timeToLive();
        this.maxMembers = maxMembers;
        this.sourceKeys = request.operation().elements().stream()
                .map(element -> new Key(request.key().cache(), element.name()))
                .toList();
    }

    /** Returns why a request is invalid for any stored values, or null if it may be valid. */
    static @Nullable Failure rejection(ClientRequest.View request, QuorumSettings settings) {
        List<ViewElement> keys = request.operation().elements();
        if (request.level() == null || !request.level().isSerial()) {
            return new Failure.BadRequest("combining sets needs level SERIAL or LOCAL_SERIAL");
        }
        if (keys.isEmpty()
                || keys.stream()
                        .anyMatch(key -> key.name().length > settings.limits().maxKeyBytes())) {
            return new Failure.BadRequest("combining sets needs at least one key, each within limits.max-key-bytes");
        }
        return request.operation().constant(0, Combination.class).isEmpty()
                ? new Failure.BadRequest("unknown combination of sets")
                : CallLimits.rejection(request.timeToLiveMillis());
    }

    /**
     * Derives the id that all attempts of a request share. The id depends on the target key, so a client can forge it
     * only if it may write that key.
     */
    static @Nullable CommitId commitId(ClientRequest.View request) {
        if (!request.isWrite() || request.origin() == null) {
            return null;
        }
        Version version = request.origin().version();
        String name = version.timestamp() + " " + version.node().high() + " "
                + version.node().low() + " " + request.key().cache() + " ";
        return new CommitId(
                UUID.nameUUIDFromBytes(
                        Bytes.concat(name.getBytes(UTF_8), request.key().bytes())),
                0);
    }

    @Override
    public List<Key> keys() {
        Set<Key> keys = new LinkedHashSet<>(List.of(request.key()));
        keys.addAll(sourceKeys);
        if (record != null) {
            keys.add(record.key());
        }
        return List.copyOf(keys);
    }

    @Override
    public Result run(TransactionRun run) {
        if (!run.isOnWorker()) {
            // Switch to a worker run, which has no limit on the pages that it uses. Otherwise the executor could end a
            // run while the result set is half changed.
            throw new RunResult.NeedWorker().toException();
        }
        Result earlier = record == null ? null : record.earlierResult(run);
        if (earlier instanceof ClientReply.Conflict) {
            return rejected("a key holds another type than a set, or the result is too large");
        }
        if (earlier != null) {
            return earlier instanceof ClientReply.Committed ? Elements.of(0) : earlier;
        }
        Result result;
        try {
            result = request.isWrite() ? store(run) : read(run);
        } catch (InvalidOperationException e) {
            if (record != null) {
                // Another attempt must not succeed after the client has learned that the request had no effect.
                record.storeConflict(run, 0);
            }
            result = rejected(String.valueOf(e.getMessage()));
        }
        combiner = null;
        return result;
    }

    private Result read(TransactionRun run) {
        MemberSet result = combine(run, ViewOperation.MAX_BYTES);
        return result == null ? Elements.of(ViewOperation.TOO_LARGE) : Elements.of(Arguments.named(result.names()));
    }

    private Result store(TransactionRun run) {
        boolean existed = source(run, request.key()).cell() != null;
        MemberSet result = combine(run, TransactionFunction.MAX_WRITTEN_BYTES);
        if (result == null) {
            throw new InvalidOperationException(
                    "the result exceeds " + Units.bytes(TransactionFunction.MAX_WRITTEN_BYTES) + " or " + maxMembers
                            + " members, which one change cannot store; add them in parts");
        }
        KeyEffect effect = KeyEffect.NONE;
        if (result.exists()) {
            ExpiringValue next = ExpiringValue.of(
                    result.encode(), CallLimits.expiry(request.timeToLiveMillis(), defaultTtl, run.wallMillis()));
            run.put(request.key(), new Cell.Live(Version.ZERO, next.expiresAtMillis(), next.value()));
            effect = existed ? KeyEffect.UPDATED : KeyEffect.CREATED;
        } else if (existed) {
            run.put(request.key(), new Cell.Tombstone(Version.ZERO));
            effect = KeyEffect.DELETED;
        }
        if (record != null) {
            record.storeCommit(run);
        }
        return Elements.of(0).withEffect(effect);
    }

    /**
     * Returns the combined set, or null if it is too large. After a few milliseconds of work, ends the run with
     * {@link RunResult.NeedWorker}, so that the next run continues.
     */
    private @Nullable MemberSet combine(TransactionRun run, long maxBytes) {
        SetCombiner current = resume(run);
        int cost = 0;
        while (!current.isDone()) {
            if (cost > StagedKey.MAX_SLICE_COST) {
                // Converting the result to pages early spreads that work over the runs.
                isResultPaged = isResultPaged
                        || (request.isWrite() && current.result().encode().isPaged());
                executor.unpin();
                throw new RunResult.NeedWorker().toException();
            }
            cost += current.step();
            if (current.resultBytes() > maxBytes || current.result().size() > maxMembers) {
                return null;
            }
        }
        return current.result();
    }

    /** Returns the unfinished computation, or starts one if a set has changed since the last run. */
    private SetCombiner resume(TransactionRun run) {
        List<Source> current = sourceKeys.stream().map(key -> source(run, key)).toList();
        if (combiner == null || !valuesOf(current).equals(valuesOf(sources))) {
            Combination combination =
                    request.operation().constant(0, Combination.class).orElseThrow();
            combiner = new SetCombiner(
                    combination, current, MemberSet.empty(executor.pages(request.key())), executor, run.wallMillis());
            sources = current;
            isResultPaged = false;
        }
        return combiner;
    }

    private static List<Optional<TypedValue>> valuesOf(List<Source> sources) {
        return sources.stream()
                .map(source -> Optional.ofNullable(source.cell()).map(Cell.Live::value))
                .toList();
    }

    private static Source source(TransactionRun run, Key key) {
        Cell.Live cell = Cell.visible(run.get(key), run.wallMillis());
        if (cell == null || cell.value().isPlaceholder()) {
            return new Source(key, null);
        }
        if (!MemberSet.isSet(cell)) {
            throw new InvalidOperationException(
                    "at " + NameFormat.of(key) + ", " + DataType.SET.mismatch(cell.value()));
        }
        return new Source(key, cell);
    }

    private static Result rejected(String detail) {
        return new ClientReply.Failed(new Failure.BadRequest(detail));
    }
}
