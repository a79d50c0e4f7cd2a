package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.PageWalk;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.Failure;
import io.murmur.redis.session.CommandCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Copies paged collections for one transaction. Two keys never share pages, so a copy gets a new collection id.
 *
 * <p>A small copy carries all its pages inline. The pages of a large one are uploaded between two attempts, and it
 * carries only those that the source has gained since. So a copy is atomic, but does not delay writers of its source.
 */
final class CollectionCopies {

    private static final long MAX_INLINE_BYTES = 2 << 20;
    private static final int BATCH_PAGES = 256;

    /** How long the source's pages are kept after each renewal of the lease, even if the source changes. */
    private static final Duration RETENTION = Duration.ofMinutes(1);

    /** A shorter copy relies on the grace period. With a lease, frequent copies would keep the source's garbage forever. */
    private static final Duration RETAIN_INTERVAL = Duration.ofSeconds(5);

    private record Copy(CollectionId source, Key target) {}

    private final ClusterKeyspace keyspace;
    private final Map<Copy, Upload> uploads = new HashMap<>();

    CollectionCopies(ClusterKeyspace keyspace) {
        this.keyspace = keyspace;
    }

    /**
     * Returns the root of a copy, or restarts the transaction after an upload.
     *
     * @param starter starts the upload on the connection's event loop
     */
    TypedValue copy(
            StoredRoot root,
            Key source,
            Key target,
            Function<Key, PageContext> pages,
            Function<BiConsumer<CommandCall, Runnable>, CompletableFuture<?>> starter) {
        Copy copy = new Copy(root.id(), target);
        Upload upload = uploads.get(copy);
        if (upload != null) {
            return root.copy(upload.id, pages.apply(source), upload.copied::contains);
        }
        if (root.totalBytes() - root.inlineBytes() <= MAX_INLINE_BYTES) {
            return inline(root, source, target, pages);
        }
        BiConsumer<CommandCall, Runnable> start = (call, restart) -> keyspace.newOperation(call)
                .beginUpload(target, call.levels().atomic(), keyspace.fetchDeadline(), onResult(call, id -> {
                    Upload started = new Upload(call, source, copy, id, root.walk(), restart);
                    uploads.put(copy, started);
                    started.next();
                }));
        throw new RunResult.Restart(() -> starter.apply(start)).toException();
    }

    /** Returns the root of a copy with all pages inline. */
    static TypedValue inline(StoredRoot root, Key source, Key target, Function<Key, PageContext> pages) {
        return root.copy(pages.apply(target).newId(), pages.apply(source), name -> false);
    }

    private static <R> Consumer<CasOutcome<R>> onResult(CommandCall call, Consumer<R> next) {
        return outcome -> {
            switch (outcome) {
                case CasOutcome.Done<R> done -> call.runStep(() -> next.accept(done.result()));
                case CasOutcome.Failed<R> failed -> ClusterKeyspace.fail(call, failed.failure());
            }
        };
    }

    /** Copies the stored pages of one root in batches, on the connection's event loop. */
    private final class Upload {
        private final CommandCall call;
        private final AtomicExecutor operation;
        private final Key source;
        private final Copy copy;
        private final CollectionId id;
        private final PageWalk walk;
        private final Runnable callback;
        private final List<PageName> batch = new ArrayList<>();
        private final Set<PageName> copied = new HashSet<>();
        private long retainedNanos = System.nanoTime();

        Upload(CommandCall call, Key source, Copy copy, CollectionId id, PageWalk walk, Runnable callback) {
            this.call = call;
            this.operation = keyspace.newOperation(call);
            this.source = source;
            this.copy = copy;
            this.id = id;
            this.walk = walk;
            this.callback = callback;
        }

        void next() {
            batch.removeIf(copied::contains);
            batch.addAll(walk.next(BATCH_PAGES - batch.size()));
            if (batch.isEmpty()) {
                callback.run();
            } else if (System.nanoTime() - retainedNanos < RETAIN_INTERVAL.toNanos()) {
                read();
            } else {
                retainedNanos = System.nanoTime();
                operation.retain(
                        source,
                        call.levels().atomic(),
                        copy.source,
                        RETENTION,
                        keyspace.fetchDeadline(),
                        onSuccess(this::read));
            }
        }

        private void read() {
            operation.readPages(source, List.copyOf(batch), keyspace.fetchDeadline(), onResult(call, this::write));
        }

        private void write(List<Page> pages) {
            List<Page> renamed = new ArrayList<>();
            for (Page page : pages) {
                walk.visit(page.name(), page.content());
                copied.add(page.name());
                renamed.add(new Page(page.name().withCollection(id), page.content()));
            }
            operation.writePages(
                    copy.target, call.levels().atomic(), renamed, keyspace.fetchDeadline(), onSuccess(this::next));
        }

        private Consumer<@Nullable Failure> onSuccess(Runnable next) {
            return failure -> {
                if (failure == null) {
                    call.runStep(next);
                } else {
                    ClusterKeyspace.fail(call, failure);
                }
            };
        }
    }
}
