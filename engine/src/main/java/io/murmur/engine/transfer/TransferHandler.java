package io.murmur.engine.transfer;

import com.google.common.base.Preconditions;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageLists;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.engine.Engine;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves one {@link ClientRequest.Transfer}. Use it only on the event loop of the client's connection. */
public final class TransferHandler {

    /** How long {@link ClientRequest.TransferStep#RETAIN} keeps pages. */
    private static final Duration RETENTION = Duration.ofMinutes(1);

    private static final int MAX_READ_BYTES = 4 << 20;
    private static final byte[] EMPTY = {};

    private final AtomicExecutor operation;
    private final ClientRequest.Transfer request;
    private final Consumer<ClientReply> callback;

    public TransferHandler(
            Engine engine,
            ClientRequest.Transfer request,
            WaitRecorder waits,
            Executor loop,
            Consumer<ClientReply> callback) {
        this.operation = engine.pages().newOperation(loop, waits);
        this.request = request;
        this.callback = callback;
    }

    /**
     * Starts the request.
     *
     * @param sinceNanos its arrival time, on the monotonic clock
     */
    public void start(long sinceNanos) {
        try {
            serve(sinceNanos);
        } catch (MalformedException
                | IllegalArgumentException
                | BufferUnderflowException
                | DamagedCollectionException e) {
            complete(new Failure.BadRequest("malformed page transfer: " + e));
        }
    }

    private void serve(long sinceNanos) {
        Key key = request.key();
        Consistency level = request.level();
        long deadline = request.deadlineNanos();
        ByteBuffer body = ByteBuffer.wrap(request.body());
        switch (request.step()) {
            case BEGIN -> operation.beginUpload(key, level, deadline, replyWith(CollectionId::bytes));
            case WRITE -> {
                List<Page> pages = PageLists.decode(request.body());
                checkOneCollection(pages.stream().map(Page::name).toList());
                Preconditions.checkArgument(
                        pages.stream().allMatch(page -> page.name().matches(page.content())), "wrong checksum");
                operation.writePages(key, level, pages, deadline, this::complete);
            }
            case COMMIT ->
                operation.update(key, level, sinceNanos, deadline, null, commit(body), replyWith(reply -> reply));
            case RETAIN ->
                operation.retain(key, level, checked(CollectionId.read(body)), RETENTION, deadline, this::complete);
            case READ ->
                operation.readSomePages(key, names(body), MAX_READ_BYTES, deadline, replyWith(PageLists::encode));
            case READ_ONE ->
                operation.readSomePages(
                        key,
                        names(body),
                        Limits.VALUE_CEILING_BYTES,
                        deadline,
                        replyWith(pages ->
                                pages.isEmpty() ? EMPTY : pages.getFirst().content()));
        }
    }

    /**
     * Returns the function that stores an uploaded root. It changes nothing if an earlier attempt has stored the same
     * collection, which may since have changed and deleted pages that the uploaded root refers to.
     */
    private static UpdateFunction<byte[]> commit(ByteBuffer body) {
        long expiresAtMillis = body.getLong();
        Preconditions.checkArgument(expiresAtMillis > 0, "invalid expiry time");
        int kindCode = body.get();
        TypedValue root = TypedValue.of(kindCode, new byte[body.remaining()]);
        body.get(root.bytes());
        CollectionId id = checked(StoredRoot.of(root).id());
        return (current, wallMillis) -> current != null
                        && current.value().isPaged()
                        && StoredRoot.of(current.value()).id().equals(id)
                ? new UpdateFunction.Update.Keep<>(EMPTY)
                : new UpdateFunction.Update.Put<>(root, expiresAtMillis, EMPTY);
    }

    private static List<PageName> names(ByteBuffer body) {
        List<PageName> names = new ArrayList<>();
        while (body.hasRemaining()) {
            names.add(PageName.read(body));
        }
        Preconditions.checkArgument(names.size() <= PageLists.MAX_READ_PAGES, "too many pages");
        checkOneCollection(names);
        return names;
    }

    private static void checkOneCollection(List<PageName> names) {
        Preconditions.checkArgument(
                names.stream()
                                .map(name -> checked(name.collection()))
                                .distinct()
                                .count()
                        == 1,
                "expected pages of one collection");
    }

    private static CollectionId checked(CollectionId id) {
        Preconditions.checkArgument(id.slot() >= 0 && id.slot() < Slots.COUNT, "invalid slot");
        return id;
    }

    private <R> Consumer<CasOutcome<R>> replyWith(Function<R, byte[]> encoder) {
        return outcome -> reply(
                switch (outcome) {
                    case CasOutcome.Done<R> done ->
                        new ClientReply.Changed(true, TypedValue.string(encoder.apply(done.result())), null);
                    case CasOutcome.Failed<R> failed -> new ClientReply.Failed(failed.failure());
                });
    }

    private void complete(@Nullable Failure failure) {
        reply(
                failure == null
                        ? new ClientReply.Changed(true, TypedValue.string(EMPTY), null)
                        : new ClientReply.Failed(failure));
    }

    private void reply(ClientReply.Result result) {
        callback.accept(new ClientReply.One(request.id(), 0, result));
    }
}
