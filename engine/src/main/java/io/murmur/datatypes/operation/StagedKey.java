package io.murmur.datatypes.operation;

import io.murmur.datatypes.page.DetachedPages;
import io.murmur.datatypes.page.PageSource;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements.KeyEffect;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.call.CallLimits;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.paxos.ClientOperation;
import io.murmur.quorum.paxos.ClientOperation.OperationOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A private copy of one key, to which the operations of a client's transaction are applied in order. It uses the same
 * functions as single requests do. An operation that throws, for example because a page is missing, leaves the copy
 * unchanged, and can be applied again. Not thread-safe.
 */
final class StagedKey {

    /** The total {@link Applied#cost} after which the event loop must serve other requests. */
    static final int MAX_SLICE_COST = 5000;

    private static final int VIEW_COST = 20;
    private static final int BYTES_PER_COST = 1024;

    /** Unreachable pages are dropped from the {@link DetachedPages} only once those exceed this size. */
    private static final long MIN_GARBAGE_BYTES = 1 << 20;

    /** The result of a put or a delete, which must not reveal the previous value. */
    private static final Result DONE = new ClientReply.Changed(true, null, null);

    /**
     * The settings and pages that one request uses.
     *
     * @param arrivalMillis the time at which the request arrived
     */
    record Environment(QuorumSettings settings, CallLimits limits, PageSource pages, long arrivalMillis) {}

    /**
     * The outcome of an operation. A rejected operation has a failure as its result, and no effect.
     *
     * @param cost a rough estimate of the CPU time in microseconds, which does not depend on a clock
     */
    record Applied(Result result, KeyEffect effect, long cost) {}

    private final Key key;
    private final Cell.@Nullable Live base;
    private Environment environment;
    private Cell.@Nullable Live current;
    private DetachedPages detached = newDetachedPages();
    private long maxDetachedBytes = MIN_GARBAGE_BYTES;
    private boolean isChanged;

    /** The tags to store, or null to keep those of the stored entry. */
    private @Nullable List<TagGeneration> tags;

    /** Copies the value that a key has before the transaction, which is null if the key is absent. */
    StagedKey(Key key, Cell.@Nullable Live base, Environment environment) {
        this.key = key;
        this.base = base;
        this.current = base;
        this.environment = environment;
    }

    private DetachedPages newDetachedPages() {
        return new DetachedPages(owner -> environment.pages().pages(owner));
    }

    /** Switches to the environment of a later request, which continues to use this copy. */
    void continueIn(Environment next) {
        environment = next;
    }

    Cell.@Nullable Live base() {
        return base;
    }

    /** Returns whether this is a copy of the given value. */
    boolean isBasedOn(Cell.@Nullable Live cell) {
        return (base == null || cell == null)
                ? (base == null && cell == null)
                : (base.expiresAtMillis() == cell.expiresAtMillis()
                        && base.value().equals(cell.value()));
    }

    /** Returns the approximate memory that the copy holds. */
    long weightBytes() {
        return key.bytes().length + weightOf(base) + weightOf(current) + detached.bytes();
    }

    private static int weightOf(Cell.@Nullable Live cell) {
        return cell == null ? 0 : cell.weightBytes();
    }

    /** Applies an operation. May throw {@link io.murmur.datatypes.tree.MissingPages}. */
    Applied apply(ClientRequest.OneKey request, long nowMillis) {
        Cell.Live before = Cell.visible(current, nowMillis);
        DetachedPages.Context pages = detached.pages(key);
        Update<Result> update = compute(request, before, pages, nowMillis);
        long cost = 1 + (weightOf(before) + pages.readBytes()) / BYTES_PER_COST + costOf(request, update.result());
        switch (update) {
            case Update.Keep<Result> ignored -> {
                return new Applied(update.result(), KeyEffect.NONE, cost);
            }
            case Update.Put<Result> put
            when put.value().length() > TransactionFunction.MAX_WRITTEN_BYTES -> {
                Failure failure = new Failure.BadRequest("the transaction changes more than "
                        + Units.bytes(TransactionFunction.MAX_WRITTEN_BYTES) + " of the collection; split it");
                return new Applied(new ClientReply.Failed(failure), KeyEffect.NONE, cost);
            }
            case Update.Put<Result> put ->
                current = new Cell.Live(Version.ZERO, put.expiresAtMillis(), detach(put.value()));
            case Update.Remove<Result> ignored -> current = null;
        }
        isChanged = true;
        tags = switch (request) {
            case ClientRequest.Put put -> put.tags();
            case ClientRequest.AtomicUpdate change -> change.tags().isEmpty() ? tags : change.tags();
            case ClientRequest.Get ignored -> List.of();
            case ClientRequest.Delete ignored -> List.of();
            case ClientRequest.View ignored -> List.of();
        };
        boolean existed = before != null && !before.value().isPlaceholder();
        KeyEffect effect = current == null ? KeyEffect.DELETED : existed ? KeyEffect.UPDATED : KeyEffect.CREATED;
        boolean hasExpiry =
                update.result() instanceof ClientReply.Elements it && it.effect() == KeyEffect.UPDATED_AFTER_EXPIRY;
        return new Applied(update.result(), hasExpiry ? KeyEffect.UPDATED_AFTER_EXPIRY : effect, cost);
    }

    private static long costOf(ClientRequest.OneKey request, Result result) {
        if (!(request instanceof ClientRequest.View view)) {
            return 0;
        }
        List<ViewElement> returned = result instanceof ClientReply.Elements found ? found.elements() : List.of();
        return VIEW_COST + costOf(view.operation().elements()) + costOf(returned);
    }

    private static long costOf(List<ViewElement> elements) {
        return elements.size() + ViewElement.totalBytes(elements) / BYTES_PER_COST;
    }

    private Update<Result> compute(
            ClientRequest.OneKey request, Cell.@Nullable Live cell, PageContext pages, long nowMillis) {
        return switch (request) {
            case ClientRequest.Get ignored -> {
                Cell.Live whole = cell == null ? null : cell.withValue(PagedStringReplies.flatten(cell.value(), pages));
                yield new Update.Keep<>(new ClientReply.Value(whole, null, 0));
            }
            case ClientRequest.Put put -> {
                AtomicOperation operation = new AtomicOperation.GetAndPut(put.value(), put.timeToLiveMillis());
                Update<Result> update = update(operation, put.tags(), cell, nowMillis);
                yield update instanceof Update.Put<Result> it
                        ? new Update.Put<>(it.value(), it.expiresAtMillis(), DONE)
                        : update;
            }
            case ClientRequest.Delete ignored -> new Update.Remove<>(DONE);
            case ClientRequest.AtomicUpdate change
            when isSupported(change.operation()) -> update(change.operation(), change.tags(), cell, nowMillis);
            case ClientRequest.AtomicUpdate change ->
                rejected(new Failure.BadRequest("a transaction cannot contain "
                        + change.operation().getClass().getSimpleName()));
            case ClientRequest.View view -> {
                QuorumSettings settings = environment.settings();
                Failure rejection = ViewFunction.rejection(view, settings);
                yield rejection != null
                        ? rejected(rejection)
                        : ViewFunction.of(view, settings, pages, environment.arrivalMillis())
                                .apply(cell, nowMillis);
            }
        };
    }

    /**
     * Returns whether an operation is useful as a blind write. The client's transaction implements the other atomic
     * operations with reads and writes.
     */
    private static boolean isSupported(AtomicOperation operation) {
        return operation instanceof AtomicOperation.GetAndPut
                || operation instanceof AtomicOperation.Expire
                || operation instanceof AtomicOperation.Increment;
    }

    private Update<Result> update(
            AtomicOperation operation, List<TagGeneration> newTags, Cell.@Nullable Live cell, long nowMillis) {
        Failure rejection = environment.limits().rejection(operation);
        if (rejection != null) {
            return rejected(rejection);
        }
        CacheSettings cache = environment.settings().caches().get(key.cache());
        Update<OperationOutcome> update = new ClientOperation(
                        operation, cache == null ? null : cache.timeToLive(), newTags)
                .apply(cell, nowMillis);
        Result result = update.result().result(null);
        return update instanceof Update.Put<OperationOutcome> put
                ? new Update.Put<>(put.value(), put.expiresAtMillis(), result)
                : new Update.Keep<>(result);
    }

    private static Update<Result> rejected(Failure failure) {
        return new Update.Keep<>(new ClientReply.Failed(failure));
    }

    /**
     * Moves the new inline pages of a root to the {@link DetachedPages}, so that the next operation does not copy them.
     */
    private TypedValue detach(TypedValue value) {
        if (!value.isPaged()) {
            return value;
        }
        TypedValue root = value;
        if (detached.bytes() > maxDetachedBytes) {
            // Drops the unreachable pages. Doubling the threshold keeps the total cost linear.
            root = attach(value);
            detached = newDetachedPages();
            maxDetachedBytes = MIN_GARBAGE_BYTES + 2L * root.length();
        }
        return detached.detach(root, detached.pages(key).shape());
    }

    private TypedValue attach(TypedValue value) {
        return value.isPaged() && !detached.isEmpty() ? detached.attach(StoredRoot.of(value), key) : value;
    }

    /** Ends the operations, and drops the unreachable pages. Returns the size of the changed value, or 0. */
    int seal() {
        if (!isChanged || current == null) {
            return 0;
        }
        current = current.withValue(attach(current.value()));
        detached = newDetachedPages();
        return current.value().length();
    }

    /** Stores the {@linkplain #seal sealed} copy in a transaction, if an operation has changed it. */
    void writeTo(TransactionRun run) {
        if (isChanged && current == null) {
            run.put(key, new Cell.Tombstone(Version.ZERO));
        } else if (isChanged && current != null) {
            TypedValue value = TagEnvelope.wrap(current.value(), Objects.requireNonNullElse(tags, List.of()));
            run.put(key, current.withValue(value), tags == null);
        }
    }
}
