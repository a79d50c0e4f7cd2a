package io.murmur.datatypes.page;

import io.murmur.datatypes.collection.StringPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Uploads the strings of one command that are too large for a cell. The pages are written between two runs of the
 * command, so no key is locked meanwhile, and the string appears atomically with its root.
 */
final class StringUploads {

    private final AtomicExecutor operation;

    /** The roots of the completed uploads. */
    private final IdentityHashMap<byte[], TypedValue> roots = new IdentityHashMap<>();

    StringUploads(AtomicExecutor operation) {
        this.operation = operation;
    }

    /** Returns the root of a string, or ends the run, which is repeated after the upload. */
    TypedValue upload(Key key, byte[] content, Consistency level) {
        TypedValue root = roots.get(content);
        if (root != null) {
            return root;
        }
        throw new RunResult.Restart(() -> operation
                        .newRequests()
                        .beginUpload(key, level)
                        .thenCompose(id -> write(
                                key,
                                level,
                                new StringPages(content, operation.store().shape(), id)))
                        .thenAccept(uploaded -> roots.put(content, uploaded)))
                .toException();
    }

    /** Writes the remaining pages, one batch per task of the caller's event loop, and returns the root. */
    private CompletableFuture<TypedValue> write(Key key, Consistency level, StringPages pages) {
        if (!pages.hasNext()) {
            return CompletableFuture.completedFuture(pages.root());
        }
        operation.requireWaitingClient();
        List<Page> batch = pages.next();
        CompletableFuture<Void> written = batch.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : operation.newRequests().upload(key, level, batch);
        return written.thenComposeAsync(done -> write(key, level, pages), operation.loop());
    }
}
