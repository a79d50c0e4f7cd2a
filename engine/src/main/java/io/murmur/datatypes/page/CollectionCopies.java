package io.murmur.datatypes.page;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.PageWalk;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Copies paged collections for one command. Two keys never share pages, so a copy gets a new collection id.
 *
 * <p>A small copy carries all its pages inline. The pages of a large copy are uploaded between two runs of the command,
 * and its root carries only the pages that the source has gained since. A copy is therefore atomic, but does not delay
 * writers of its source.
 */
final class CollectionCopies {

    /** How long the source's pages are kept after each renewal of the lease, even if the source changes. */
    private static final Duration RETENTION = Duration.ofMinutes(1);

    /**
     * The interval at which a copy renews its lease on the source. A copy that takes less time needs no lease, because
     * the sweeper's grace period protects the pages. Otherwise frequent copies would keep the source's garbage forever.
     */
    private static final Duration RETAIN_INTERVAL = Duration.ofSeconds(5);

    private record Copy(CollectionId source, Key target) {}

    private final AtomicExecutor operation;
    private final PageStore store;
    private final Map<Copy, Upload> uploads = new HashMap<>();

    CollectionCopies(AtomicExecutor operation) {
        this.operation = operation;
        this.store = operation.store();
    }

    /** Returns the root of a copy, or ends the run, which is repeated after an upload. */
    TypedValue copy(StoredRoot root, Key source, Key target, Consistency level) {
        Copy copy = new Copy(root.id(), target);
        Upload upload = uploads.get(copy);
        if (upload != null) {
            return root.copy(upload.id, operation.pages(source), upload.copied::contains);
        }
        if (root.totalBytes() - root.inlineBytes() <= store.settings().maxInlineCopyBytes()) {
            return root.copy(operation.pages(target).newId(), operation.pages(source), name -> false);
        }
        throw new RunResult.Restart(() -> operation
                        .newRequests()
                        .beginUpload(target, level)
                        .thenCompose(id -> {
                            Upload started = new Upload(source, copy, level, id, root.walk());
                            uploads.put(copy, started);
                            return started.next();
                        }))
                .toException();
    }

    /** Copies the stored pages of one root in batches, on the caller's event loop. */
    private final class Upload {
        private final Key source;
        private final Copy copy;
        private final Consistency level;
        private final CollectionId id;
        private final PageWalk walk;
        private final List<PageName> batch = new ArrayList<>();
        private final Set<PageName> copied = new HashSet<>();
        private long retainedNanos = operation.nowNanos();

        Upload(Key source, Copy copy, Consistency level, CollectionId id, PageWalk walk) {
            this.source = source;
            this.copy = copy;
            this.level = level;
            this.id = id;
            this.walk = walk;
        }

        CompletableFuture<Void> next() {
            batch.removeIf(copied::contains);
            batch.addAll(walk.next(PageRequests.MAX_BATCH - batch.size()));
            if (batch.isEmpty()) {
                return completedFuture(null);
            }
            operation.requireWaitingClient();
            return retainSource()
                    .thenCompose(done ->
                            operation.newRequests().readFirst(source, List.copyOf(batch), Limits.VALUE_CEILING_BYTES))
                    .thenCompose(this::write)
                    .thenCompose(done -> next());
        }

        private CompletableFuture<?> retainSource() {
            if (operation.nowNanos() - retainedNanos < RETAIN_INTERVAL.toNanos()) {
                return completedFuture(null);
            }
            retainedNanos = operation.nowNanos();
            return operation.newRequests().updateOwner(source, copy.source, level, new OwnerRecord.Retain(RETENTION));
        }

        private CompletableFuture<Void> write(List<Page> pages) {
            List<Page> renamed = new ArrayList<>();
            for (Page page : pages) {
                walk.visit(page.name(), page.content());
                copied.add(page.name());
                renamed.add(new Page(page.name().withCollection(id), page.content()));
            }
            return operation.newRequests().upload(copy.target, level, renamed);
        }
    }
}
