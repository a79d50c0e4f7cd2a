package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageStore;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.paxos.ClientOperation;
import io.murmur.quorum.paxos.ClientOperation.OperationOutcome;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Hides the pages of large strings from clients that know only whole values. It replaces a root in a reply with the
 * root's string, and repeats a compare-and-set that has found a root. If a string is too large for a reply, the reply
 * keeps the root, from which backups read the pages. Confined to the caller's event loop.
 */
public final class PagedStringReplies {

    private final PageStore store;
    private final Caches caches;

    /** Runs the callbacks. */
    private final Executor loop;

    private final Requester requester;

    public PagedStringReplies(PageStore store, Caches caches, Executor loop, Requester requester) {
        this.store = store;
        this.caches = caches;
        this.loop = loop;
        this.requester = requester;
    }

    /** Returns whether a reply contains the root of a string. */
    public static boolean hasRoot(ClientReply reply) {
        return reply instanceof ClientReply.One one
                ? isRoot(one.result())
                : reply instanceof ClientReply.Many many
                        && many.results().stream().anyMatch(PagedStringReplies::isRoot);
    }

    private static boolean isRoot(ClientReply.Result result) {
        TypedValue value = valueOf(result);
        return value != null && value.isPagedString();
    }

    private static @Nullable TypedValue valueOf(ClientReply.Result result) {
        if (result instanceof ClientReply.Value value) {
            return value.cell() == null ? null : value.cell().value();
        }
        return result instanceof ClientReply.Changed changed ? changed.value() : null;
    }

    private static ClientReply.Result withValue(ClientReply.Result result, TypedValue next) {
        if (result instanceof ClientReply.Value value) {
            Cell.Live cell = Objects.requireNonNull(value.cell());
            return new ClientReply.Value(cell.withValue(next), value.seen(), value.responses());
        }
        ClientReply.Changed changed = (ClientReply.Changed) result;
        return new ClientReply.Changed(changed.applied(), next, changed.version());
    }

    private static ClientReply withResult(ClientReply.One reply, ClientReply.Result result) {
        return new ClientReply.One(reply.id(), reply.epoch(), result, reply.trace());
    }

    /**
     * Completes a request whose reply {@linkplain #hasRoot has a root}.
     *
     * @param sinceNanos the arrival time of the request, on the monotonic clock
     */
    public void complete(ClientRequest request, long sinceNanos, ClientReply reply, Consumer<ClientReply> callback) {
        if (request instanceof ClientRequest.GetAll all && reply instanceof ClientReply.Many many) {
            List<ClientReply.Result> results = new ArrayList<>(many.results());
            readFrom(all, results, 0, () -> callback.accept(new ClientReply.Many(many.id(), many.epoch(), results)));
        } else if (request instanceof ClientRequest.Get get && reply instanceof ClientReply.One one) {
            read(
                    get.key(),
                    get.deadlineNanos(),
                    (ClientReply.Value) one.result(),
                    Limits.VALUE_CEILING_BYTES,
                    result -> callback.accept(withResult(one, result)));
        } else if (request instanceof ClientRequest.AtomicUpdate update && reply instanceof ClientReply.One one) {
            Consumer<ClientReply.Result> finish = result -> callback.accept(withResult(one, result));
            CacheSettings cache = caches.get(update.key().cache());
            ClientOperation operation =
                    new ClientOperation(update.operation(), cache == null ? null : cache.timeToLive(), update.tags());
            if (operation.isComparison()) {
                compare(update, sinceNanos, operation, result -> readPrevious(update, result, finish));
            } else {
                readPrevious(update, one.result(), finish);
            }
        } else {
            callback.accept(reply);
        }
    }

    /**
     * Replaces the roots in {@code results} with their strings, one after another from the index {@code first} on, as
     * long as the strings fit into the reply.
     */
    private void readFrom(ClientRequest.GetAll request, List<ClientReply.Result> results, int first, Runnable onDone) {
        int index = IntStream.range(first, results.size())
                .filter(i -> isRoot(results.get(i)))
                .findFirst()
                .orElse(-1);
        if (index < 0) {
            onDone.run();
            return;
        }
        ClientReply.Value root = (ClientReply.Value) results.set(index, ClientReply.Failed.REPLY_FULL);
        long usedBytes = 0;
        for (int i = 0; i < results.size(); i++) {
            TypedValue value = valueOf(results.get(i));
            // Roots that are still to be read do not count, so that at least one string always fits.
            usedBytes += value == null || (i > index && value.isPagedString()) ? 0 : value.length();
        }
        read(
                request.keys().get(index),
                request.deadlineNanos(),
                root,
                Limits.VALUE_CEILING_BYTES - usedBytes,
                result -> {
                    results.set(index, result);
                    loop.execute(() -> readFrom(request, results, index + 1, onDone));
                });
    }

    /** Reads the string of a root. If its pages have been deleted, the result has the key's current value. */
    private void read(
            Key key, long deadlineNanos, ClientReply.Value root, long maxBytes, Consumer<ClientReply.Result> callback) {
        AtomicExecutor operation = store.newOperation(loop, requester.waits());
        Function<Cell.@Nullable Live, ClientReply.Result> reader = cell -> {
            if (cell == null) {
                return new ClientReply.Value(null, root.seen(), root.responses());
            }
            TypedValue value = cell.value();
            if ((isReadable(value) ? StringValue.lengthOf(value) : value.length()) > maxBytes) {
                return ClientReply.Failed.REPLY_FULL;
            }
            Cell.Live whole = cell.withValue(flatten(value, operation.pages(key)));
            return new ClientReply.Value(whole, cell.version(), root.responses());
        };
        operation.read(
                key, root.cell(), deadlineNanos, reader, outcome -> callback.accept(ViewCoordinator.resultOf(outcome)));
    }

    private static boolean isReadable(TypedValue value) {
        return value.isPagedString() && StringValue.lengthOf(value) <= Limits.VALUE_CEILING_BYTES;
    }

    /** Returns the flat form of a paged string that fits into a reply, and any other value unmodified. */
    static TypedValue flatten(TypedValue value, PageContext pages) {
        if (!isReadable(value)) {
            return value;
        }
        StringValue string = StringValue.decode(value, pages);
        return TypedValue.string(string.read(0, string.size()));
    }

    /**
     * Reads the string that an atomic operation has found, if that string is paged. Fails if its pages have been
     * deleted, because the result must not contain a later value of the key.
     */
    private void readPrevious(
            ClientRequest.AtomicUpdate request, ClientReply.Result result, Consumer<ClientReply.Result> callback) {
        if (!isRoot(result)) {
            callback.accept(result);
            return;
        }
        ClientReply.Changed changed = (ClientReply.Changed) result;
        TypedValue root = Objects.requireNonNull(changed.value());
        ClientReply.Result failure = new ClientReply.Failed(Failure.Timeout.of(Failure.Timeout.Cause.PAGES)
                .withEffect(changed.applied() ? Failure.Effect.UNKNOWN : Failure.Effect.NONE));
        AtomicExecutor operation = store.newOperation(loop, requester.waits());
        operation.<ClientReply.Result>read(
                request.key(),
                new Cell.Live(Version.ZERO, Cell.NEVER, root),
                request.deadlineNanos(),
                cell -> cell != null && cell.value().equals(root)
                        ? withValue(changed, flatten(root, operation.pages(request.key())))
                        : failure,
                outcome -> callback.accept(
                        outcome instanceof CasOutcome.Done<?> ? ViewCoordinator.resultOf(outcome) : failure));
    }

    /** Runs a comparison again, with access to the pages. */
    private void compare(
            ClientRequest.AtomicUpdate request,
            long sinceNanos,
            ClientOperation comparison,
            Consumer<ClientReply.Result> callback) {
        AtomicExecutor operation = store.newOperation(loop, requester.waits());
        operation.setPublisher(requester.publisher(request.key()));
        operation.update(
                request.key(),
                request.level(),
                sinceNanos,
                request.deadlineNanos(),
                request.origin(),
                new OnWholeString(comparison, operation.pages(request.key())),
                outcome -> callback.accept(
                        switch (outcome) {
                            case CasOutcome.Done<OperationOutcome> done ->
                                done.result().result(done.version());
                            case CasOutcome.Failed<OperationOutcome> failed -> new ClientReply.Failed(failed.failure());
                        }));
    }

    /**
     * Applies a comparison to the bytes of a paged string. If the string's length differs from that of the expected
     * value, the string is not read, and the result contains only its root. The results of a Paxos batch are therefore
     * no larger than its requests.
     */
    private record OnWholeString(ClientOperation operation, PageContext pages)
            implements UpdateFunction<OperationOutcome> {

        @Override
        public Update<OperationOutcome> apply(Cell.@Nullable Live current, long wallMillis) {
            int expectedLength =
                    Objects.requireNonNull(operation.expectedValue()).length();
            if (current == null || StringValue.lengthOf(current.value()) != expectedLength) {
                return operation.apply(current, wallMillis);
            }
            return operation.apply(current.withValue(flatten(current.value(), pages)), wallMillis);
        }

        @Override
        public List<TagGeneration> nextTags(List<TagGeneration> current) {
            return operation.nextTags(current);
        }

        @Override
        public byte @Nullable [] encodeResult(OperationOutcome result) {
            return operation.encodeResult(result);
        }

        @Override
        public OperationOutcome decodeResult(byte @Nullable [] encoded) {
            return operation.decodeResult(encoded);
        }
    }
}
