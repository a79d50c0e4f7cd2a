package io.murmur.antientropy;

import io.murmur.model.Countdown;
import io.murmur.model.Digest;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncReply.Head;
import io.murmur.peer.SyncReply.KeyDigest;
import io.murmur.peer.SyncReply.SlotDigest;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.SyncRequest.Selection;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.Failure;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.atomic.PinnedCells;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Serves anti-entropy requests from other nodes. Two rules make its replies safe to rely on
 * ({@link io.murmur.model.ring.RingSteps}):
 * <ul>
 *   <li>It replies only if both nodes have the same epoch for the partition, so this node already rejects writes routed
 *       by an older ring.
 *   <li>It first waits until all accepted writes are applied ({@link io.murmur.spi.Storage#afterPendingWrites}), so
 *       the reply includes writes accepted under an older ring. Waiting before every reply is cheap and needs no
 *       per-requester state.
 * </ul>
 *
 * <p>New requests wait while purge boundaries are being raised, because the data in a reply must match the reported
 * boundary.
 *
 * <p>A request from an older ring is rejected. A request from a newer ring waits until this node has that ring.
 * Concurrency, queue length, reply size and work per event-loop iteration are all bounded. Expired requests are
 * dropped.
 */
final class SyncRequestHandler {

    /** Maximum number of key listings and counts served concurrently. */
    private static final int MAX_LISTINGS = 64;

    /** A page ends after this many bytes of entries that do not match its pattern. */
    private static final int MAX_UNMATCHED_BYTES = 256 << 10;

    /** The same for a page of pinned keys. Most entries are not pinned, and the first listing reads them all. */
    private static final int MAX_UNPINNED_BYTES = 4 << 20;

    private final SyncEnvironment environment;
    private final SyncSettings settings;
    private final SelectiveScan scan;
    private final UnrepairedCells unrepaired;
    private final CacheScan cacheScan;

    private final PinnedSlots pinnedSlots;

    private final RepairWriter writer;
    private final RepairWriter restoreWriter;
    private final RepairScheduler scheduler;
    private final SyncCounters counters;
    private List<Parked> parked = new ArrayList<>();
    private List<Runnable> waitingForPurge = new ArrayList<>();
    private final Set<ActiveRequest> waitingForVotes = new HashSet<>();
    private int activePurges;
    private int activeRequests;
    private int activeListings;

    /** A request that waits for a newer ring. */
    private record Parked(NodeId from, SyncRequest request) {}

    /**
     * Creates the anti-entropy request handler of one shard.
     *
     * @param scheduler notified of repairs that other nodes lead
     */
    SyncRequestHandler(
            SyncContext context,
            CacheScan cacheScan,
            PinnedSlots pinnedSlots,
            RepairScheduler scheduler,
            SyncCounters counters) {
        this.environment = context.environment();
        this.settings = context.settings();
        this.unrepaired = context.unrepaired();
        this.writer = context.writer();
        this.restoreWriter = context.catchUpWriter();
        this.scan = context.scan();
        this.cacheScan = cacheScan;

        this.pinnedSlots = pinnedSlots;
        this.scheduler = scheduler;
        this.counters = counters;
    }

    /** Returns the number of requests being served or waiting for a newer ring. */
    int serving() {
        parked.removeIf(waiting -> !isActive(waiting.request()));
        dropExpiredWaits();
        return activeRequests + activeListings + parked.size();
    }

    /** Frees the capacity of expired requests. A vote can stay open for as long as other nodes are down. */
    private void dropExpiredWaits() {
        for (ActiveRequest waiting : List.copyOf(waitingForVotes)) {
            if (!isActive(waiting.request)) {
                waitingForVotes.remove(waiting);
                waiting.drop();
            }
        }
    }

    void receive(NodeId from, SyncRequest request) {
        Ring ring = environment.ring().current();
        if (!isActive(request)) {
            counters.add(SyncCounter.REQUESTS_EXPIRED, 1);
            return;
        }
        List<Integer> partitions = partitionsOf(request);
        if (partitions.getLast() >= ring.partitions()) {
            reject(from, request, new Failure.BadRequest("there is no partition " + partitions.getLast()));
            return;
        }
        long since = epochOf(ring, request);
        if (request.epoch() > since) {
            environment.ring().fetchNewerFrom(from);
            park(from, request);
        } else if (request.epoch() < since || !ownsAll(ring, partitions)) {
            reject(from, request, new Failure.StaleRing(ring.epoch(), Failure.Effect.NONE));
        } else {
            dropExpiredWaits();
            Failure failure = validate(ring, request, maxPurgeBoundary());
            if (failure == null && isFull(request)) {
                failure = new Failure.Overloaded("too many concurrent repair or key listing requests");
            }
            if (failure != null) {
                reject(from, request, failure);
            } else {
                new ActiveRequest(from, request).start();
            }
        }
    }

    /** Returns the partitions whose owners must be the same for the sender and this node. */
    private static List<Integer> partitionsOf(SyncRequest request) {
        return request instanceof SyncRequest.KeysRequest keys ? keys.partitions() : List.of(request.partition());
    }

    private boolean ownsAll(Ring ring, List<Integer> partitions) {
        return partitions.stream().allMatch(one -> ring.isOwner(environment.self(), one, ring.replicas()));
    }

    /** Returns the epoch that the request must carry if its sender has the same view of the ring. */
    private static long epochOf(Ring ring, SyncRequest request) {
        return switch (request) {
            case SyncRequest.Roots ignored -> ring.epoch();
            case SyncRequest.Purge ignored -> ring.epoch();
            case SyncRequest.NextEntries m -> ring.ownershipEpoch(m.partition());
            case SyncRequest.SlotDigests m -> ring.ownershipEpoch(m.partition());
            case SyncRequest.LeafDigests m -> ring.ownershipEpoch(m.partition());
            case SyncRequest.SlotVersions m -> ring.ownershipEpoch(m.partition());
            case SyncRequest.Cells m -> ring.ownershipEpoch(m.partition());
            case SyncRequest.Push m -> ring.ownershipEpoch(m.partition());
            case SyncRequest.KeysRequest m -> ring.ownershipEpoch(m.partitions());
        };
    }

    /**
     * Validates a request, and returns the failure, or null if it is valid.
     *
     * @param maxPurgeBoundary the highest boundary that the local clock and settings allow, in epoch milliseconds
     */
    private static @Nullable Failure validate(Ring ring, SyncRequest request, long maxPurgeBoundary) {
        int first = ring.firstSlot(request.partition());
        int last = first + ring.slotsPerPartition() - 1;
        Predicate<Key> isInPartition = key -> first <= key.slot() && key.slot() <= last;
        boolean fits = switch (request) {
            case SyncRequest.NextEntries m ->
                first <= m.firstSlot() && m.firstSlot() <= m.lastSlot() && m.lastSlot() <= last;
            case SyncRequest.KeysRequest m ->
                m.firstSlot() <= m.lastSlot()
                        && ring.partitionOf(m.firstSlot()) == m.partition()
                        && ring.partitionOf(m.lastSlot()) == m.partitions().getLast();
            case SyncRequest.Roots m -> m.roots().stream().allMatch(root -> root.partition() < ring.partitions());
            case SyncRequest.SlotDigests ignored -> true;
            case SyncRequest.LeafDigests m -> first <= m.slot() && m.slot() <= last;
            case SyncRequest.SlotVersions m -> first <= m.slot() && m.slot() <= last;
            case SyncRequest.Cells m -> m.keys().stream().allMatch(isInPartition);
            case SyncRequest.Push m -> m.entries().stream().map(KeyedCell::key).allMatch(isInPartition);
            case SyncRequest.Purge m -> m.partitions().stream().allMatch(one -> one < ring.partitions());
        };
        if (!fits) {
            return new Failure.BadRequest("the requested slots are outside partition " + request.partition());
        }
        if (request instanceof SyncRequest.Purge purge && purge.purgeBoundaryMillis() > maxPurgeBoundary) {
            return new Failure.BadRequest("purge boundary " + purge.purgeBoundaryMillis()
                    + " is too recent for this node; check that clocks and hint-window match on all nodes");
        }
        return null;
    }

    /**
     * Returns whether the concurrency limit is reached. Key listings for clients have a separate limit, so that
     * listings and catch-ups cannot block each other.
     */
    private boolean isFull(SyncRequest request) {
        return isListing(request) ? activeListings == MAX_LISTINGS : activeRequests == settings.maxServed();
    }

    private static boolean isListing(SyncRequest request) {
        return request instanceof SyncRequest.KeysRequest;
    }

    private void count(SyncRequest request, int delta) {
        if (isListing(request)) {
            activeListings += delta;
        } else {
            activeRequests += delta;
        }
    }

    /** Retries the requests that were waiting for a newer ring. */
    void ringChanged() {
        List<Parked> waiting = parked;
        parked = new ArrayList<>();
        waiting.forEach(one -> receive(one.from(), one.request()));
    }

    private void park(NodeId from, SyncRequest request) {
        parked.removeIf(waiting -> !isActive(waiting.request()));
        if (parked.size() >= settings.maxParked()) {
            reject(
                    from,
                    request,
                    new Failure.Overloaded(parked.size() + " requests are already waiting for a newer ring"));
        } else {
            parked.add(new Parked(from, request));
        }
    }

    /**
     * Returns the highest acceptable purge boundary. Half of the purge delay is tolerance for clock skew and differing
     * settings.
     */
    private long maxPurgeBoundary() {
        return environment.clock().wallMillis() - settings.purgeAfter().toMillis() / 2;
    }

    private boolean isActive(SyncRequest request) {
        return request.deadlineNanos() - environment.clock().monotonicNanos() > 0;
    }

    private void reject(NodeId from, SyncRequest request, Failure failure) {
        send(from, new SyncReply.Refused(request.id(), epoch(), failure));
    }

    private void send(NodeId to, SyncReply reply) {
        counters.sent(reply);
        environment.network().send(to, reply);
    }

    private long epoch() {
        return environment.ring().current().epoch();
    }

    private void resumeAfterPurge() {
        if (activePurges == 0) {
            List<Runnable> waiting = waitingForPurge;
            waitingForPurge = new ArrayList<>();
            waiting.forEach(Runnable::run);
        }
    }

    /** A request that is being served. */
    private final class ActiveRequest {
        private final NodeId from;
        private final SyncRequest request;
        private boolean dropped;
        private long unmatchedBytes;

        ActiveRequest(NodeId from, SyncRequest request) {
            this.from = from;
            this.request = request;
        }

        void start() {
            count(request, 1);
            if (activePurges > 0) {
                waitingForPurge.add(this::awaitPendingWrites);
            } else {
                awaitPendingWrites();
            }
        }

        private void awaitPendingWrites() {
            environment.storage().afterPendingWrites(this::read);
        }

        /** Waits for the transactions that may have been acknowledged, and would commit below a later purge boundary. */
        private void afterOpenVotes(Runnable task) {
            environment.replica().promises().afterOpenVotes(requestedSlots(), unlessDropped(task));
        }

        /**
         * Waits for the votes and read leases that a new replica does not inherit. Otherwise the new replicas could
         * accept a write without this node, while a coordinator with an old ring still relies on its lease.
         */
        private void beforeCopy(Runnable task) {
            PaxosPromises promises = environment.replica().promises();
            IntPredicate slots = requestedSlots();
            Runnable copy = unlessDropped(task);
            promises.afterLeasesOfOlderRings(() -> promises.afterAllVotes(slots, copy));
        }

        private Runnable unlessDropped(Runnable task) {
            waitingForVotes.add(this);
            return () -> {
                if (waitingForVotes.remove(this)) {
                    task.run();
                }
            };
        }

        private IntPredicate requestedSlots() {
            Ring ring = environment.ring().current();
            BitSet partitions = new BitSet();
            partitionsOf(request).forEach(partitions::set);
            if (request instanceof SyncRequest.Roots m) {
                m.roots().forEach(root -> partitions.set(root.partition()));
            } else if (request instanceof SyncRequest.Purge m) {
                m.partitions().forEach(partitions::set);
            }
            return slot -> partitions.get(ring.partitionOf(slot));
        }

        private void read() {
            switch (request) {
                case SyncRequest.NextEntries m -> page(m);
                case SyncRequest.Roots m -> afterOpenVotes(() -> roots(m));
                case SyncRequest.SlotDigests m -> beforeCopy(() -> slotDigests(m));
                case SyncRequest.LeafDigests m -> leafDigests(m);
                case SyncRequest.SlotVersions m -> slotVersions(m);
                case SyncRequest.Cells m -> cells(m);
                case SyncRequest.Push m -> push(m);
                case SyncRequest.Heads m when m.cutoff() != 0 -> fenceAndList(m);
                case SyncRequest.Heads m -> afterOpenVotes(() -> heads(m));
                case SyncRequest.CountKeys m -> afterOpenVotes(() -> countKeys(m));
                case SyncRequest.Purge m -> afterOpenVotes(() -> purge(m));
            }
        }

        /**
         * Returns the given partitions that this shard owns. The requester sends the rest again, for the other shards.
         */
        private List<Integer> local(List<Integer> partitions) {
            Ring ring = environment.ring().current();
            return partitions.stream()
                    .filter(one -> one % settings.shards() == settings.shard())
                    .filter(one -> ring.isOwner(environment.self(), one, ring.replicas()))
                    .toList();
        }

        private void roots(SyncRequest.Roots m) {
            Set<Integer> local = Set.copyOf(
                    local(m.roots().stream().map(SyncRequest.Root::partition).toList()));
            List<SyncRequest.Root> theirs = m.roots().stream()
                    .filter(root -> local.contains(root.partition()))
                    .toList();
            for (int partition : local) {
                scheduler.onFollowedRoundStarted(partition, m.roundMillis());
                unrepaired.onRoundStarted(environment.ring().current(), partition, m.roundMillis());
            }
            compareRoots(theirs.iterator(), environment.clock().monotonicNanos(), new ArrayList<>(), new ArrayList<>());
        }

        /** Compares roots for a limited time. The requester sends the others again. */
        private void compareRoots(
                Iterator<SyncRequest.Root> theirs, long startNanos, List<Integer> equal, List<Integer> different) {
            if (!theirs.hasNext()
                    || environment.clock().monotonicNanos() - startNanos > RepairSession.MAX_BATCH_NANOS) {
                end(new SyncReply.RootsReply(request.id(), epoch(), List.copyOf(equal), List.copyOf(different)));
                return;
            }
            SyncRequest.Root their = theirs.next();
            digestsOf(their.partition(), their.selection(), (watermark, digests) -> {
                boolean isEqual = !digests.isEmpty()
                        && Digests.match(Digests.sum(digests), new SlotDigest(their.sum(), their.entries(), 0));
                (isEqual ? equal : different).add(their.partition());
                environment.timers().after(Duration.ZERO, () -> compareRoots(theirs, startNanos, equal, different));
            });
        }

        /** Passes on a partition's watermark, and its slot digests unless the selection omits unrepaired cells. */
        private void digestsOf(int partition, Selection selection, BiConsumer<Long, List<SlotDigest>> onResult) {
            Ring ring = environment.ring().current();
            int first = ring.firstSlot(partition);
            long watermark = unrepaired.watermark(ring, partition);
            // A damaged slot has no watermark either, but must be reported.
            if (watermark < selection.sinceMillis()
                    && !environment.replica().isDamaged(first, ring.lastSlot(partition))) {
                onResult.accept(watermark, List.of());
                return;
            }
            scan.digests(selection, first, ring.lastSlot(partition), this::isActive, (end, digests) -> {
                switch (end) {
                    case SteppedScan.Result.Cancelled ignored -> drop();
                    case SteppedScan.Result.Refused refused -> end(refused(refused.fault(), refused.detail()));
                    default -> onResult.accept(watermark, digests);
                }
            });
        }

        private void leafDigests(SyncRequest.LeafDigests m) {
            LeafSums leaves = new LeafSums(m.leafBits());
            scan.run(
                    m.selection(),
                    m.slot(),
                    m.slot(),
                    null,
                    this::isActive,
                    entry -> {
                        leaves.add(entry);
                        return true;
                    },
                    end -> sendPage(end, more -> new SyncReply.LeafDigestsReply(request.id(), epoch(), leaves.sums())));
        }

        private void push(SyncRequest.Push m) {
            (m.isRestore() ? restoreWriter : writer).writeAll(m.entries(), counters, this::checkDeadline, taken -> {
                switch (taken) {
                    case RepairWriter.Result.Stored ignored -> {
                        counters.add(
                                SyncCounter.PUSHED_ENTRIES_RECEIVED, m.entries().size());
                        end(new SyncReply.PushAck(request.id(), epoch()));
                    }
                    case RepairWriter.Result.Refused refused ->
                        end(new SyncReply.Refused(
                                request.id(),
                                epoch(),
                                new Failure.StorageFailed(refused.detail(), Failure.Effect.UNKNOWN)));
                }
            });
        }

        private boolean checkDeadline() {
            if (!dropped && !isActive()) {
                dropped = true;
                drop();
            }
            return !dropped;
        }

        private void purge(SyncRequest.Purge m) {
            Ring ring = environment.ring().current();
            List<Integer> repaired = local(m.partitions());
            // A move may have ended since the request arrived, and the round has not compared the new owners.
            List<Integer> stablePartitions = withSameOwners(repaired).stream()
                    .filter(one -> !ring.isMoving(one))
                    .toList();
            activePurges++;
            Runnable countDown = Countdown.of(stablePartitions.size() + 1, () -> {
                activePurges--;
                end(new SyncReply.Purged(request.id(), epoch(), repaired));
                stablePartitions.forEach(one -> unrepaired.onRoundCompleted(ring, one, m.roundMillis()));
                withSameOwners(repaired).forEach(one -> scheduler.onFollowedRoundCompleted(one, m.roundMillis()));
                resumeAfterPurge();
            });
            PurgeBoundaries boundaries = environment.replica().purgeBoundaries();
            for (int partition : stablePartitions) {
                boundaries.raise(
                        ring.firstSlot(partition), ring.lastSlot(partition), m.purgeBoundaryMillis(), countDown);
            }
            countDown.run();
        }

        /** Returns the given partitions whose owners have not changed since the ring of the request. */
        private List<Integer> withSameOwners(List<Integer> partitions) {
            Ring ring = environment.ring().current();
            return partitions.stream()
                    .filter(one -> ring.ownershipEpoch(one) <= request.epoch())
                    .toList();
        }

        private void page(SyncRequest.NextEntries m) {
            BoundedPage<KeyedCell> page = new BoundedPage<>(Math.min(m.maxBytes(), settings.pageBytes()));
            scan.fill(
                    page,
                    m.selection(),
                    m.firstSlot(),
                    m.lastSlot(),
                    m.after(),
                    this::isActive,
                    end -> sendPage(end, more -> new SyncReply.Entries(request.id(), epoch(), page.items(), more)));
        }

        /** Identifies this shard in the reply to a request. */
        private SyncReply.Shard shardFor(SyncRequest.KeysRequest m) {
            return m.partitions().size() == 1
                    ? SyncReply.Shard.ONLY
                    : new SyncReply.Shard(settings.shard(), settings.shards());
        }

        /** Fences a cache, and then lists the pinned cells that it may have acknowledged before. */
        private void fenceAndList(SyncRequest.Heads m) {
            environment.replica().promises().fence(m.cache(), m.cutoff(), isDurable -> {
                if (isDurable) {
                    // A vote from before the fence may still commit a pinned cell.
                    afterOpenVotes(() -> heads(m));
                } else {
                    end(refused(StorageFault.STOPPED, "could not store the cutoff of an eviction"));
                }
            });
        }

        /**
         * Replies with one page of a cache's keys, and with the version of the cache's last clear in each partition.
         */
        private void heads(SyncRequest.Heads m) {
            Ring ring = environment.ring().current();
            List<Integer> partitions = shardFor(m).select(m.partitions());
            BoundedPage<Head> page = new BoundedPage<>(settings.pageBytes());
            SlotSet slots = ring.slotsOf(partitions).within(m.firstSlot(), m.lastSlot());
            CacheScan.Callback reply = (end, endSlot) -> sendPage(end, more -> {
                List<Optional<Version>> cleared = partitions.stream()
                        .takeWhile(one -> more ? ring.firstSlot(one) <= endSlot : ring.lastSlot(one) < endSlot)
                        .map(one -> Optional.ofNullable(
                                environment.replica().rangeTombstones().clearedUpTo(m.cache(), ring.firstSlot(one))))
                        .toList();
                return new SyncReply.HeadsReply(request.id(), epoch(), shardFor(m), cleared, page.items(), more);
            });
            if (m.cutoff() == 0) {
                Glob glob = m.pattern() == null ? null : new Glob(m.pattern());
                cacheScan.run(
                        ring,
                        m.cache(),
                        m.kind(),
                        false,
                        slots,
                        m.after(),
                        this::isActive,
                        entry -> offer(entry, m, glob, page),
                        reply);
            } else {
                pinnedSlots.scan(ring, m, slots, this::isActive, entry -> offerIfPinned(entry, page, m.limit()), reply);
            }
        }

        /**
         * Adds an entry if it is pinned, and returns whether the listing continues. Cells above the cutoff are listed too,
         * because a failed write may have replaced an acknowledged cell on this replica only.
         */
        private boolean offerIfPinned(KeyedCell entry, BoundedPage<Head> page, int limit) {
            if (!entry.key().isEntry() || !PinnedCells.isPinned(entry.cell())) {
                return skipUnmatched(entry, page, limit, MAX_UNPINNED_BYTES);
            }
            Head head = Head.of(entry);
            return page.size() < limit && page.offer(head, WireBytes.of(head));
        }

        /** Adds an entry to the page if the request selects it, and returns whether the listing continues. */
        private boolean offer(KeyedCell entry, SyncRequest.Heads m, @Nullable Glob glob, BoundedPage<Head> page) {
            Key key = entry.key();
            if (key.kind() != m.kind() && !key.isEntry()) {
                return true;
            }
            if (key.kind() != m.kind() || (glob != null && !glob.matches(key.bytes()))) {
                return skipUnmatched(entry, page, m.limit(), MAX_UNMATCHED_BYTES);
            }
            Head head = Head.of(entry);
            if (m.changedSinceMillis() != 0
                    && !head.isChangedSince(
                            m.changedSinceMillis(), environment.clock().wallMillis())) {
                return true;
            }
            return page.size() < m.limit() && page.offer(head, WireBytes.of(head));
        }

        /** Returns whether the listing continues. If not, the page ends with a key after which the next one resumes. */
        private boolean skipUnmatched(KeyedCell entry, BoundedPage<Head> page, int limit, int maxBytes) {
            unmatchedBytes += WireBytes.of(entry);
            if (unmatchedBytes < maxBytes) {
                return true;
            }
            if (page.size() < limit) {
                Head tombstone = new Head(entry.key(), Version.ZERO, 0, false);
                page.offer(tombstone, WireBytes.of(tombstone));
            }
            return false;
        }

        private void countKeys(SyncRequest.CountKeys m) {
            new KeyCounter(
                            environment,
                            m,
                            shardFor(m).select(m.partitions()),
                            (end, digests) -> sendPage(
                                    end,
                                    more -> new SyncReply.KeysCounted(request.id(), epoch(), shardFor(m), digests)))
                    .step();
        }

        private void slotDigests(SyncRequest.SlotDigests m) {
            Ring ring = environment.ring().current();
            int first = ring.firstSlot(m.partition());
            long purgeBoundary = environment.replica().purgeBoundary(first, first + ring.slotsPerPartition() - 1);
            digestsOf(
                    m.partition(),
                    m.selection(),
                    (watermark, digests) -> end(new SyncReply.SlotDigestsReply(
                            request.id(),
                            epoch(),
                            purgeBoundary,
                            watermark,
                            environment.replica().promises().timestamp(),
                            digests)));
        }

        private void slotVersions(SyncRequest.SlotVersions m) {
            BitSet leaves = new BitSet();
            m.leaves().forEach(leaves::set);
            BoundedPage<KeyDigest> page = new BoundedPage<>(settings.pageBytes());
            scan.run(
                    m.selection(),
                    m.slot(),
                    m.slot(),
                    m.after(),
                    this::isActive,
                    entry -> {
                        if (m.leafBits() > 0 && !leaves.get(MerkleLeaves.of(entry.key(), m.leafBits()))) {
                            return true;
                        }
                        KeyDigest key = new KeyDigest(entry.key(), Digest.of(entry.cell()));
                        return page.offer(key, WireBytes.of(key));
                    },
                    end -> sendPage(
                            end, more -> new SyncReply.SlotVersionsReply(request.id(), epoch(), page.items(), more)));
        }

        private void cells(SyncRequest.Cells m) {
            BoundedPage<KeyedCell> page = new BoundedPage<>(settings.pageBytes());
            List<Key> inOrder = m.keys().stream().sorted().toList();
            new BatchedCellReader(
                            environment.storage(),
                            environment.timers(),
                            scan.steps(),
                            inOrder,
                            this::isActive,
                            entry -> page.offer(entry, WireBytes.of(entry)),
                            end -> sendPage(
                                    end, more -> new SyncReply.Entries(request.id(), epoch(), page.items(), more)))
                    .run();
        }

        private boolean isActive() {
            return SyncRequestHandler.this.isActive(request);
        }

        private void sendPage(SteppedScan.Result result, PageReplyFactory reply) {
            switch (result) {
                case SteppedScan.Result.Completed ignored -> end(reply.with(false));
                case SteppedScan.Result.Stopped ignored -> end(reply.with(true));
                case SteppedScan.Result.Cancelled ignored -> drop();
                case SteppedScan.Result.Refused refused -> end(refused(refused.fault(), refused.detail()));
            }
        }

        private SyncReply refused(StorageFault fault, String detail) {
            Failure failure = switch (fault) {
                case OVERLOADED -> new Failure.Overloaded("replica storage: " + detail);
                case DISK_FULL, DAMAGED, STOPPED -> new Failure.StorageFailed(detail, Failure.Effect.NONE);
            };
            return new SyncReply.Refused(request.id(), epoch(), failure);
        }

        private void end(SyncReply reply) {
            count(request, -1);
            if (environment.ring().current().ownershipEpoch(partitionsOf(request)) > request.epoch()) {
                // A replication factor may have changed during the scan, so the reply may lack a cache.
                reject(from, request, new Failure.StaleRing(epoch(), Failure.Effect.NONE));
            } else {
                send(from, reply);
            }
        }

        private void drop() {
            count(request, -1);
            counters.add(SyncCounter.REQUESTS_EXPIRED, 1);
        }
    }

    /** Creates a reply once it is known whether more pages follow. */
    private interface PageReplyFactory {
        SyncReply with(boolean more);
    }
}
