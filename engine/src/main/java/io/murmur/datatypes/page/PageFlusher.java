package io.murmur.datatypes.page;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.InlinePage;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.spi.Loop;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the inline pages of committed collections as cells of their own, which is called a flush. The next change that
 * this node coordinates then drops the inline copies from the root. If the key stays idle, a rewrite drops them. A
 * failed flush loses nothing, and the next change or sweep repeats it. Thread-safe.
 */
final class PageFlusher {
    private static final Logger LOG = LoggerFactory.getLogger(PageFlusher.class);

    /**
     * The time without a flush after which a root is rewritten without its inline pages. Rewriting a root that is in
     * use would abort transactions.
     */
    private static final Duration IDLE_TIME = Duration.ofMillis(500);

    private static final Duration PAUSE_AFTER_LOSS = Duration.ofMinutes(10);
    private static final int MAX_LOST_PROPOSALS = 4096;

    private final PageStore store;
    private final Map<Target, Flush> flushes = new ConcurrentHashMap<>();

    private final Map<Target, StoredRoot> newestRoots = new ConcurrentHashMap<>();

    /** By a key's hash code, the monotonic time at which the key last lost a proposal whose pages were written. */
    private final Cache<Integer, Long> lostProposals =
            CacheBuilder.newBuilder().maximumSize(MAX_LOST_PROPOSALS).build();

    private record Target(Key key, CollectionId id, Consistency serial) {}

    PageFlusher(PageStore store) {
        this.store = store;
    }

    /**
     * Starts writing the inline pages of a committed root. If several roots of a collection are passed before the key's
     * event loop starts the flush, as for a Paxos batch, only the root with the newest page is flushed.
     */
    void start(Key key, Consistency serial, StoredRoot root) {
        if (root.inlineBytes() == 0) {
            return;
        }
        Target target = new Target(key, root.id(), serial);
        newestRoots.compute(target, (same, known) -> {
            if (known == null) {
                store.cluster().loopOf(key).execute(() -> flushNewest(target));
            }
            return known != null && root.nextPageNumber() < known.nextPageNumber() ? known : root;
        });
    }

    private void flushNewest(Target target) {
        StoredRoot newest = Objects.requireNonNull(newestRoots.remove(target));
        var _ = flush(target.key, target.serial, newest.inline(), WaitRecorder.NONE);
    }

    /**
     * Like {@link #start}, for a root that is about to be proposed. If the proposal fails, its pages become garbage.
     * Does nothing unless a committed root of this collection was flushed recently, because the sweeper could delete a
     * new collection's pages while its creation is being retried.
     *
     * @return whether any page may be written
     */
    boolean startBeforeCommit(Key key, Consistency serial, StoredRoot root) {
        if (root.inlineBytes() == 0 || !flushes.containsKey(new Target(key, root.id(), serial))) {
            return false;
        }
        Long lostNanos = lostProposals.getIfPresent(key.hashCode());
        if (lostNanos != null && store.clock().monotonicNanos() - lostNanos < PAUSE_AFTER_LOSS.toNanos()) {
            return false;
        }
        start(key, serial, root);
        return true;
    }

    /**
     * Suspends {@link #startBeforeCommit} for a key after its proposal has lost to another. The pages of both proposals
     * have the same numbers, and differ only in a 32-bit checksum, so such pairs must stay rare.
     */
    void onProposalLost(Key key) {
        lostProposals.put(key.hashCode(), store.clock().monotonicNanos());
    }

    /** Writes pages of a collection that has a committed root. The future completes on the key's event loop. */
    CompletableFuture<Void> flush(Key key, Consistency serial, List<InlinePage> pages, WaitRecorder waits) {
        if (pages.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Target target = new Target(key, pages.getFirst().name().collection(), serial);
        return CompletableFuture.completedFuture(pages)
                .thenComposeAsync(
                        all -> flushes.computeIfAbsent(target, Flush::new).add(all, waits),
                        store.cluster().loopOf(key)::run);
    }

    /** The recent flushes of one collection. Confined to its key's event loop. */
    private final class Flush {
        private final Target target;
        private final Loop loop;
        private final Map<PageName, CompletableFuture<Void>> inFlight = new HashMap<>();
        private @Nullable CompletableFuture<Boolean> owner;
        private long lastUseNanos;

        Flush(Target target) {
            this.target = target;
            this.loop = store.cluster().loopOf(target.key);
            loop.timers().after(IDLE_TIME, this::endIfIdle);
        }

        CompletableFuture<Void> add(List<InlinePage> pages, WaitRecorder waits) {
            lastUseNanos = store.clock().monotonicNanos();
            inFlight.values().removeIf(CompletableFuture::isDone);
            PageQuorum quorum = store.quorum(target.serial);
            List<Page> unwritten = pages.stream()
                    .filter(page ->
                            !inFlight.containsKey(page.name()) && !store.cache().isDurable(page.name(), quorum))
                    .map(InlinePage::toPage)
                    .toList();
            if (!unwritten.isEmpty()) {
                CompletableFuture<Void> written = write(unwritten, waits);
                unwritten.forEach(page -> inFlight.put(page.name(), written));
            }
            return CompletableFuture.allOf(pages.stream()
                    .map(page -> inFlight.get(page.name()))
                    .filter(Objects::nonNull)
                    .distinct()
                    .toArray(CompletableFuture<?>[]::new));
        }

        private CompletableFuture<Void> write(List<Page> pages, WaitRecorder waits) {
            PageRequests requests = PageRequests.inBackground(store, loop).withWaits(waits);
            if (owner == null || owner.isCompletedExceptionally()) {
                owner = requests.updateOwner(
                        target.key, target.id, target.serial, new OwnerRecord.Create(target.key, Duration.ZERO));
            }
            return owner.thenCompose(exists -> requests.write(target.key.cache(), target.serial, pages));
        }

        private void endIfIdle() {
            inFlight.values().removeIf(CompletableFuture::isDone);
            if (!inFlight.isEmpty() || store.clock().monotonicNanos() - lastUseNanos < IDLE_TIME.toNanos() / 2) {
                loop.timers().after(IDLE_TIME, this::endIfIdle);
                return;
            }
            flushes.remove(target);
            PageRequests requests = PageRequests.inBackground(store, loop);
            Predicate<PageName> isInAllRegions = name -> store.cache().isDurable(name, PageQuorum.ALL_REGIONS);
            // Use all regions, because a rewrite within one region could undo another region's change.
            requests.whenDone(
                    requests.step(target.key, Consistency.EACH_QUORUM, new RootSteps.DropInline(isInAllRegions)),
                    isRewritten -> {},
                    failure -> LOG.debug("cannot drop the inline pages of {}: {}", target.key, failure.message()));
        }
    }
}
