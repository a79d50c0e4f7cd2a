package io.murmur.migration.load;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageLists;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Limits;
import io.murmur.model.Units;
import io.murmur.protocol.ClientRequest.TransferStep;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/**
 * Uploads a paged collection under a new id, because two collections with one id would delete each other's pages. The
 * key changes only at the commit, and the cluster deletes the pages of an abandoned upload. Not thread-safe.
 */
public final class CollectionUpload {

    private static final int BATCH_BYTES = 1 << 20;

    private final TransferClient client;
    private final Semaphore writeInFlight = new Semaphore(1);
    private List<Page> batch = new ArrayList<>();
    private int batchBytes;

    /** Completes with the new id when all requests so far have succeeded. */
    private CompletableFuture<CollectionId> progress;

    /** Starts an upload without blocking. */
    public CollectionUpload(TransferClient client) {
        this.client = client;
        this.progress =
                client.send(TransferStep.BEGIN, new byte[0]).thenApply(id -> CollectionId.read(ByteBuffer.wrap(id)));
    }

    /**
     * Adds a page. Blocks while a full batch waits for the previous one. {@link #commit} reports failed requests.
     *
     * @throws IllegalArgumentException if the page is too large
     */
    public void add(Page page) throws InterruptedException {
        if (page.content().length > Limits.VALUE_CEILING_BYTES) {
            throw new IllegalArgumentException(
                    "an element must be smaller than " + Units.bytes(Limits.VALUE_CEILING_BYTES));
        }
        if (batchBytes + page.content().length > BATCH_BYTES) {
            writeInFlight.acquire();
            progress = writeBatch().whenComplete((id, failure) -> writeInFlight.release());
        }
        batch.add(page);
        batchBytes += PageName.BYTES + page.content().length;
    }

    /**
     * Replaces the key's value, without blocking.
     *
     * @param root a root whose pages have all been added
     * @param expiresAtMillis the expiry time since the Unix epoch, or {@link io.murmur.model.Cell#NEVER}
     */
    public CompletableFuture<?> commit(StoredRoot root, long expiresAtMillis) {
        StoredRoot bare = StoredRoot.of(root.without(name -> true));
        byte[] kind = {(byte) bare.value().kindCode()};
        return writeBatch()
                .thenCompose(id -> client.send(
                        TransferStep.COMMIT,
                        Bytes.concat(
                                Longs.toByteArray(expiresAtMillis),
                                kind,
                                bare.withId(id).bytes())));
    }

    private CompletableFuture<CollectionId> writeBatch() {
        if (batch.isEmpty()) {
            return progress;
        }
        List<Page> pages = batch;
        batch = new ArrayList<>();
        batchBytes = 0;
        return progress.thenCompose(id -> {
            List<Page> copies = pages.stream()
                    .map(page -> new Page(page.name().withCollection(id), page.content()))
                    .toList();
            return client.send(TransferStep.WRITE, PageLists.encode(copies)).thenApply(reply -> id);
        });
    }
}
