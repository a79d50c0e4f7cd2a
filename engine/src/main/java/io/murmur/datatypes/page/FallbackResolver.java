package io.murmur.datatypes.page;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.PageWalk;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.Failure;
import io.murmur.spi.Loop;
import io.murmur.spi.Timers;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a root with a {@link Fallback} usable at a consistency level. It reads the pages that some region may lack, so
 * that read repair copies them to the level's quorum. If the pages cannot be read, it replaces the root with the
 * fallback's value. Thread-safe.
 */
final class FallbackResolver {

    private static final Logger LOG = LoggerFactory.getLogger(FallbackResolver.class);

    /**
     * Far above {@code timeouts.read} and {@code timeouts.write}, so that only those settings limit a request. With a
     * shorter timeout, a slow region would seem lost.
     */
    private static final Duration TIMEOUT = Duration.ofHours(1);

    private final PageStore store;

    /** The resolutions in progress. Concurrent requests for a key share one, because it may read many pages. */
    private final Map<Target, CompletableFuture<Void>> inFlight = new ConcurrentHashMap<>();

    private record Target(Key key, Consistency level) {}

    FallbackResolver(PageStore store) {
        this.store = store;
    }

    /** Returns whether the cell is a root whose pages may be missing in the quorum of a level. */
    boolean isUnresolved(Cell cell, Consistency level) {
        Fallback fallback = Fallback.of(cell);
        return fallback != null
                && !fallback.quorumId().equals(store.quorum(level).id());
    }

    /** Like {@link #resolve(Key, Consistency)}, but fails at a deadline. The shared resolution continues. */
    CompletableFuture<Void> resolveUntil(Key key, Consistency level, long deadlineNanos) {
        CompletableFuture<Void> result = resolve(key, level).copy();
        Loop loop = store.cluster().loopOf(key);
        loop.execute(() -> {
            Timers.Timer timer = loop.timers()
                    .after(
                            Duration.ofNanos(deadlineNanos - store.clock().monotonicNanos()),
                            () -> result.completeExceptionally(
                                    new PageException(Failure.Timeout.of(Failure.Timeout.Cause.PAGES))));
            var _ = result.whenComplete((done, thrown) -> timer.cancel());
        });
        return result;
    }

    /**
     * Resolves the fallback of a key, if it has one. The root may change meanwhile, so the caller must read it again.
     * The future completes on the key's event loop.
     */
    CompletableFuture<Void> resolve(Key key, Consistency level) {
        Target target = new Target(key, level);
        CompletableFuture<Void> created = new CompletableFuture<>();
        CompletableFuture<Void> running = inFlight.putIfAbsent(target, created);
        if (running != null) {
            return running;
        }
        var _ = requests(key)
                .step(key, level, new RootSteps.Read(false))
                .thenCompose(cell -> resolve(key, level, cell.orElse(null)))
                .whenComplete((done, thrown) -> {
                    inFlight.remove(target);
                    if (thrown == null) {
                        created.complete(null);
                    } else {
                        created.completeExceptionally(thrown);
                    }
                });
        return created;
    }

    private CompletableFuture<?> resolve(Key key, Consistency level, Cell.@Nullable Live cell) {
        Fallback fallback = Fallback.of(cell);
        if (cell == null || fallback == null) {
            return completedFuture(null);
        }
        StoredRoot root = StoredRoot.of(cell.value());
        long first = fallback.firstUncertainPage(root);
        PageQuorum own = store.quorum(level);
        CompletableFuture<Optional<PageQuorum>> found = findIn(own, key, root, first)
                .thenCompose(holders -> holders.isPresent() || own.isInAllRegions()
                        ? completedFuture(holders)
                        : findInOtherRegions(key, root, first));
        return found.thenCompose(holders -> holders.isPresent()
                ? requests(key)
                        .step(
                                key,
                                level,
                                new Fallback.Confirm(fallback, holders.get().id()))
                : restore(key, level, fallback));
    }

    private CompletableFuture<Boolean> restore(Key key, Consistency level, Fallback fallback) {
        return requests(key).step(key, level, new Fallback.Restore(fallback)).thenApply(isRestored -> {
            if (isRestored) {
                LOG.warn(
                        "the collection '{}' has returned to an earlier state, because its latest pages are in a"
                                + " region that is lost or unreachable",
                        key);
            }
            return isRestored;
        });
    }

    /**
     * Like {@link #findIn} for all regions, but treats unreachable pages as missing. A request at a regional or global
     * majority must succeed even if that discards the changes of an unreachable region.
     */
    private CompletableFuture<Optional<PageQuorum>> findInOtherRegions(Key key, StoredRoot root, long first) {
        return findIn(PageQuorum.ALL_REGIONS, key, root, first).exceptionally(thrown -> Optional.empty());
    }

    /** Returns the quorum if it now holds the owner record and the root's pages from the number {@code first} on. */
    private CompletableFuture<Optional<PageQuorum>> findIn(PageQuorum quorum, Key key, StoredRoot root, long first) {
        PageWalk walk = root.walk();
        List<PageName> batch = walk.next(PageRequests.MAX_BATCH, first);
        CompletableFuture<Boolean> isHeld = batch.isEmpty()
                ? completedFuture(true)
                : requests(key)
                        .hasOwner(key.cache(), root.id(), quorum)
                        .thenCompose(has -> has ? holds(quorum, key, walk, batch, first) : completedFuture(false));
        return isHeld.thenApply(held -> held ? Optional.of(quorum) : Optional.empty());
    }

    private CompletableFuture<Boolean> holds(
            PageQuorum quorum, Key key, PageWalk walk, List<PageName> batch, long first) {
        if (batch.isEmpty()) {
            return completedFuture(true);
        }
        int[] missing = {batch.size()};
        return requests(key)
                .readAt(quorum.level(), key.cache(), batch, page -> {
                    walk.visit(page.name(), page.content());
                    missing[0]--;
                })
                .thenCompose(done -> missing[0] > 0
                        ? completedFuture(false)
                        : holds(quorum, key, walk, walk.next(PageRequests.MAX_BATCH, first), first));
    }

    private PageRequests requests(Key key) {
        long deadlineNanos = store.clock().monotonicNanos() + TIMEOUT.toNanos();
        return new PageRequests(store, store.cluster().loopOf(key), deadlineNanos, WaitRecorder.NONE);
    }
}
