package io.murmur.antientropy;

import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncReply.KeyDigest;
import io.murmur.peer.SyncReply.SlotDigest;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.SyncRequest.Selection;
import io.murmur.peer.WireBytes;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.StorageFault;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds and repairs the differences between this node and one other replica of a partition (Dynamo, section 4.7). A
 * <i>catch-up</i> only pulls from the source; a <i>repair</i> pulls and pushes until both replicas are equal. Later
 * writes need not be fetched, because this node receives them directly.
 *
 * <p>The diff descends the Merkle tree from slot digests ({@link MerkleDiffPlan}) to leaf digests to per-key
 * digests. Slots that are almost empty locally are copied in full instead ({@link BulkCopy}).
 * Progress is not saved: an interrupted diff starts again, and the digests show the remaining work.
 *
 * <p><b>Purged tombstones.</b> A node that catches up may have cells from an earlier ownership, or from before a file
 * was damaged. The replicas may since have deleted those keys and purged the tombstones (invariant 5). A local cell is
 * therefore deleted if the source replicates its cache but lacks the key, and the cell is older than the source's purge
 * boundary, unless a {@link ReplicaVote} shows that the source has lost it. Every slot with such old cells is checked. The source's boundary is then valid for this node too. If that
 * boundary advances during the diff, the diff is repeated.
 */
final class MerkleDiff {

    /** Limits the local keys that are compared in one step, if the source lacks a long run of them. */
    static final int MAX_COMPARED_KEYS = 1 << 14;

    private static final int MAX_COMPARED_KEY_BYTES = 1 << 20;

    private final SyncContext context;
    private final Scope scope;
    private final Mode mode;
    private final MerkleDiffRemote source;
    private final MerkleDiffLocal replica;
    private final CellTransfer transfer;
    private final SyncCounters counters;
    private final Consumer<Result> callback;
    private final Deque<MerkleDiffPlan.DiffStep> plan = new ArrayDeque<>();

    private Selection selection;

    /** The source's slots, of which only the sizes are used. These may be estimates. */
    private List<SlotDigest> sourceSlots = List.of();

    /** See {@link Result.Completed#fetched}. */
    private List<SlotDigest> fetched = List.of();

    private @Nullable BulkCopy bulkCopy;
    private boolean ended;
    private boolean hasFoundDifference;
    private long purgeBoundaryMillis;
    private boolean areClearsEqual;
    private @Nullable String problem;

    /**
     * The data that a diff covers.
     *
     * @param since the epoch of the partition's last ownership change
     * @param selection the cells to compare. A repair adds older ones if the source has unrepaired cells among them.
     */
    record Scope(int partition, long since, int firstSlot, int lastSlot, Selection selection) {}

    enum Mode {
        CATCH_UP,
        REPAIR
    }

    sealed interface Result {
        /**
         * The source's data is stored durably on this node and, for a repair, vice versa.
         *
         * @param purgeBoundaryMillis the source's purge boundary, which is now valid for the local cells too
         * @param problem why a repair has left some key different, or null
         * @param fetched the slot digests of the source's cells. This node now has these cells, or newer ones.
         */
        record Completed(
                List<SlotDigest> fetched,
                long purgeBoundaryMillis,
                boolean hasFoundDifference,
                @Nullable String problem)
                implements Result {}

        record SourceFailed(String reason) implements Result {}

        /** The local storage failed. */
        record LocalFailed(String detail) implements Result {}
    }

    /**
     * Creates a comparison of one partition with the replica {@code source}.
     *
     * @param previousFailures number of previous failures of the source; each one doubles the request timeout
     * @param callback called once, unless the diff is cancelled
     */
    MerkleDiff(
            SyncContext context,
            Scope scope,
            Mode mode,
            NodeId source,
            int previousFailures,
            SyncCounters counters,
            Consumer<Result> callback) {
        this.context = context;
        this.scope = scope;
        this.mode = mode;
        this.selection = scope.selection();
        this.counters = counters;
        this.callback = callback;
        this.source = new MerkleDiffRemote(
                context,
                source,
                previousFailures,
                context.environment().storage().bytesToScan(scope.firstSlot(), scope.lastSlot()),
                counters,
                reason -> end(new Result.SourceFailed(reason)));
        this.replica = new MerkleDiffLocal(
                context,
                scope,
                mode == Mode.CATCH_UP ? context.catchUpWriter() : context.writer(),
                counters,
                this::isActive,
                reason -> end(new Result.LocalFailed(reason)));
        this.transfer = new CellTransfer(context, scope, this.source, counters, replica);
    }

    /** Starts by comparing the digests of all slots. */
    void start() {
        scanLocalSlots(this::compareSlots);
    }

    /** Starts a catch-up from its first source. Samples one slot, to find out whether to copy the whole partition. */
    void startFromFirstSource() {
        scanLocalSlots(local -> {
            SlotDigest fullest = Collections.max(local, Comparator.comparingLong(SlotDigest::bytes));
            source.allowScanOf(local);
            fetchLeafDigests(scope.firstSlot() + local.indexOf(fullest), 0, theirs -> {
                SlotDigest sample = theirs.getFirst();
                List<SlotDigest> estimate = Collections.nCopies(local.size(), sample);
                if (isLarge(estimate) && MerkleDiffPlan.shouldCopy(fullest, sample)) {
                    copyAll(local, estimate);
                } else {
                    compareSlots(local);
                }
            });
        });
    }

    /**
     * Starts a catch-up from a further source. Scans only the local slots in which it differs from the previous one.
     *
     * @param previous the result of a catch-up with the same scope
     */
    void startAfter(Result.Completed previous) {
        compareSlots(previous.fetched(), previous.purgeBoundaryMillis());
    }

    private void scanLocalSlots(Consumer<List<SlotDigest>> onResult) {
        SelectiveScan scan = mode == Mode.CATCH_UP ? context.damageTolerantScan() : context.scan();
        scan.digests(
                selection,
                scope.firstSlot(),
                scope.lastSlot(),
                this::isActive,
                (end, digests) ->
                        replica.onScanned(end, () -> onResult.accept(digests), () -> scanLocalSlots(onResult)));
    }

    void cancel() {
        ended = true;
        source.cancel();

        if (bulkCopy != null) {
            context.bulkCopies().remove(bulkCopy);
        }
    }

    private boolean isActive() {
        return !ended;
    }

    // ---- planning

    private void compareSlots(List<SlotDigest> local) {
        compareSlots(local, Long.MAX_VALUE);
    }

    /**
     * Compares the source's slots with digests of cells that this node has.
     *
     * @param completeBeforeMillis the digests may omit local cells from this time on
     */
    private void compareSlots(List<SlotDigest> local, long completeBeforeMillis) {
        source.allowScanOf(local);
        fetchSlotDigests(selection, theirs -> {
            if (theirs.purgeBoundaryMillis() > completeBeforeMillis) {
                // An omitted cell may be stale.
                start();
                return;
            }
            if (theirs.watermarkMillis() < selection.sinceMillis()) {
                selection = selection.since(theirs.watermarkMillis());
                start();
                return;
            }
            if (theirs.digests().size() != local.size()) {
                source.failInvalidReply(theirs.digests().size() + " slots instead of " + local.size());
                return;
            }
            source.allowScanOf(theirs.digests());
            sourceSlots = theirs.digests();
            fetched = theirs.digests();
            purgeBoundaryMillis = theirs.purgeBoundaryMillis();
            hasFoundDifference |= !Digests.match(Digests.sum(local), Digests.sum(theirs.digests()));
            // Range tombstones are stored in the partition's first slot.
            boolean mayDifferInClears = !areClearsEqual
                    && !Digests.match(local.get(0), theirs.digests().get(0))
                    && !context.replicas().cachesWith(selection.minReplicas()).isEmpty();
            Runnable compare = () -> compare(local, theirs);
            inheritPromises(
                    theirs.timestamp(), mayDifferInClears ? () -> syncRangeTombstones(compare, this::start) : compare);
        });
    }

    /**
     * Synchronizes the range tombstones. This precedes the comparison, so that cleared cells are neither transferred
     * nor counted in digests.
     *
     * @param onEqual runs if both replicas had the same range tombstones, and otherwise {@code onChanged} runs
     */
    private void syncRangeTombstones(Runnable onEqual, Runnable onChanged) {
        List<Key> rangeTombstones = context.replicas().cachesWith(selection.minReplicas()).stream()
                .map(cache -> RangeTombstone.key(cache, scope.firstSlot(), scope.lastSlot()))
                .sorted()
                .toList();
        source.request(
                (long) WireBytes.PER_SLOT_DIGEST * rangeTombstones.size(),
                (id, deadlineNanos) ->
                        new SyncRequest.Cells(id, scope.since(), deadlineNanos, scope.partition(), rangeTombstones),
                SyncReply.Entries.class,
                page -> syncRangeTombstones(
                        rangeTombstones,
                        page.entries().stream()
                                .filter(entry -> rangeTombstones.contains(entry.key()))
                                .toList(),
                        onEqual,
                        onChanged));
    }

    private void syncRangeTombstones(
            List<Key> requested, List<KeyedCell> theirs, Runnable onEqual, Runnable onChanged) {
        TreeMap<Key, Digest> ours = new TreeMap<>();
        replica.scan(
                recent(),
                scope.firstSlot(),
                scope.firstSlot(),
                null,
                entry -> {
                    if (RangeTombstone.isKey(entry.key())) {
                        ours.put(entry.key(), Digest.of(entry.cell()));
                    }
                    return true;
                },
                () -> {
                    KeyDifference difference = KeyDifference.of(
                            theirs.stream()
                                    .map(entry -> new KeyDigest(entry.key(), Digest.of(entry.cell())))
                                    .toList(),
                            ours);
                    List<KeyedCell> newerRangeTombstones = theirs.stream()
                            .filter(entry -> difference.toPull().contains(entry.key()))
                            .toList();
                    // The range tombstones of dropped caches were not requested, so the source may well have them.
                    List<Key> localOnly = difference.localOnly().stream()
                            .filter(requested::contains)
                            .toList();
                    Runnable done = () -> {
                        areClearsEqual = true;
                        (difference.toPull().isEmpty() && difference.toPush().isEmpty() ? onEqual : onChanged).run();
                    };
                    replica.store(newerRangeTombstones, () -> {
                        switch (mode) {
                            case CATCH_UP -> deleteStaleCells(localOnly, ours, done);
                            case REPAIR -> transfer.push(difference.toPush(), done);
                        }
                    });
                },
                () -> syncRangeTombstones(requested, theirs, onEqual, onChanged));
    }

    /** Returns a selection that has the range tombstones, but few other cells. */
    private Selection recent() {
        return selection.since(context.environment().clock().wallMillis());
    }

    private void compare(List<SlotDigest> local, SyncReply.SlotDigestsReply theirs) {
        switch (mode) {
            case CATCH_UP ->
                findSlotsWithOldCells(local, theirs.digests(), suspect -> {
                    plan.addAll(MerkleDiffPlan.forCatchUp(scope.firstSlot(), local, theirs.digests(), suspect));
                    if (plan.isEmpty()) {
                        completeCatchUp();
                    } else {
                        step();
                    }
                });
            case REPAIR -> {
                plan.addAll(MerkleDiffPlan.forRepair(scope.firstSlot(), local, theirs.digests()));
                step();
            }
        }
    }

    /**
     * Makes this node reject the Paxos ballots that the source may have promised to reject, by raising the local
     * promise floor. Applies only to a catch-up, which must not complete before this is durable. The source now rejects
     * requests from rings in which this node was not an owner, so only its earlier promises matter. The floor also
     * covers this node's own promises, which it may have lost together with the cells that implied them.
     */
    private void inheritPromises(long theirs, Runnable callback) {
        long local = context.environment().replica().promises().timestamp();
        long timestamp = Long.compareUnsigned(local, theirs) > 0 ? local : theirs;
        if (mode == Mode.REPAIR || timestamp == 0) {
            callback.run();
            return;
        }
        context.environment()
                .replica()
                .promises()
                .raiseFloor(scope.firstSlot(), scope.lastSlot(), timestamp, isDurable -> {
                    if (isActive()) {
                        if (isDurable) {
                            callback.run();
                        } else {
                            replica.refused(
                                    StorageFault.OVERLOADED,
                                    "promise not stored",
                                    () -> inheritPromises(theirs, callback));
                        }
                    }
                });
    }

    private void fetchSlotDigests(Selection cells, Consumer<SyncReply.SlotDigestsReply> onResult) {
        source.request(
                (long) WireBytes.PER_SLOT_DIGEST * (scope.lastSlot() - scope.firstSlot() + 1),
                (id, deadlineNanos) ->
                        new SyncRequest.SlotDigests(id, scope.since(), deadlineNanos, scope.partition(), cells),
                SyncReply.SlotDigestsReply.class,
                onResult);
    }

    /**
     * Finds the slots that have local cells older than the source's purge boundary. May omit slots with equal digests.
     *
     * @param theirs the source's digests, or none if they are unknown
     */
    private void findSlotsWithOldCells(List<SlotDigest> local, List<SlotDigest> theirs, Consumer<BitSet> onResult) {
        BitSet suspect = new BitSet();
        int[] candidates = IntStream.range(0, local.size())
                .filter(index -> local.get(index).entries() > 0
                        && (theirs.isEmpty() || !Digests.match(local.get(index), theirs.get(index))))
                .toArray();
        if (purgeBoundaryMillis <= PurgeBoundaries.NONE || candidates.length == 0) {
            onResult.accept(suspect);
            return;
        }
        replica.scan(
                selection,
                scope.firstSlot() + candidates[0],
                scope.firstSlot() + candidates[candidates.length - 1],
                null,
                entry -> {
                    if (PurgeBoundaries.isOlder(entry.cell(), purgeBoundaryMillis)) {
                        suspect.set(entry.key().slot());
                    }
                    return true;
                },
                () -> onResult.accept(suspect),
                () -> findSlotsWithOldCells(local, theirs, onResult));
    }

    private void step() {
        switch (plan.pollFirst()) {
            case null -> finish();
            case MerkleDiffPlan.DiffStep.Copy run -> copy(run, entry -> {});
            case MerkleDiffPlan.DiffStep.Compare comparison -> compareLeaves(comparison);
        }
    }

    private void finish() {
        if (mode == Mode.REPAIR) {
            end(new Result.Completed(fetched, purgeBoundaryMillis, hasFoundDifference, problem));
            return;
        }
        fetchSlotDigests(recent(), theirs -> {
            if (theirs.purgeBoundaryMillis() > purgeBoundaryMillis) {
                start();
            } else {
                completeCatchUp();
            }
        });
    }

    /**
     * Fetches the range tombstones once more. A range tombstone that reached only the source during the diff has hidden
     * cells from it. Without that range tombstone, this node would serve the older values that those cells replaced.
     */
    private void completeCatchUp() {
        Runnable complete = () -> end(new Result.Completed(fetched, purgeBoundaryMillis, hasFoundDifference, null));
        syncRangeTombstones(complete, complete);
    }

    // ---- copying slots

    /**
     * Copies a run of slots.
     *
     * @param onCell receives each fetched cell, which may not be durable yet
     */
    private void copy(MerkleDiffPlan.DiffStep.Copy run, Consumer<KeyedCell> onCell) {
        BiConsumer<CellTransfer.PageHandler, Runnable> pages = (onPage, done) -> transfer.readSlots(
                selection,
                run,
                (entries, next) -> {
                    entries.forEach(onCell);
                    onPage.accept(entries, next);
                },
                done);
        List<SlotDigest> slots =
                sourceSlots.subList(run.firstSlot() - scope.firstSlot(), run.lastSlot() - scope.firstSlot() + 1);
        if (mode == Mode.CATCH_UP && isLarge(slots)) {
            bulkCopy = new BulkCopy(context, replica, counters, pages, this::step);
            context.bulkCopies().add(bulkCopy);
        } else {
            pages.accept(this::storeCopied, this::step);
        }
    }

    private boolean isLarge(List<SlotDigest> slots) {
        return Digests.sum(slots).bytes() > context.settings().pageBytes();
    }

    /**
     * Copies the whole partition without its digests, unless a local cell may be stale. That saves the source one of
     * two scans.
     *
     * @param estimate the approximate sizes of the source's slots
     */
    private void copyAll(List<SlotDigest> local, List<SlotDigest> estimate) {
        sourceSlots = estimate;
        source.allowScanOf(sourceSlots);
        Runnable copy = () -> {
            List<SlotDigest> copied = new ArrayList<>(Collections.nCopies(local.size(), SlotDigest.EMPTY));
            fetched = copied;
            copy(
                    new MerkleDiffPlan.DiffStep.Copy(scope.firstSlot(), scope.lastSlot()),
                    entry -> Digests.add(copied, entry.key().slot() - scope.firstSlot(), entry));
        };
        fetchSlotDigests(recent(), theirs -> {
            purgeBoundaryMillis = theirs.purgeBoundaryMillis();
            findSlotsWithOldCells(local, List.of(), suspect -> {
                if (suspect.isEmpty()) {
                    inheritPromises(theirs.timestamp(), () -> syncRangeTombstones(copy, copy));
                } else {
                    compareSlots(local);
                }
            });
        });
    }

    private void storeCopied(List<KeyedCell> entries, Runnable done) {
        long boundaryMillis = localPurgeBoundary();
        Predicate<KeyedCell> isDisputed =
                entry -> KeyDifference.isIgnored(entry.key(), entry.cell().version(), boundaryMillis);
        replica.store(
                entries.stream().filter(isDisputed.negate()).toList(),
                () -> vote(
                        entries.stream().filter(isDisputed).map(KeyedCell::key).toList(), confirmed -> done.run()));
    }

    /** Returns the time before which this node ignores the cells of keys that it lacks. A catch-up ignores none. */
    private long localPurgeBoundary() {
        return mode == Mode.CATCH_UP
                ? PurgeBoundaries.NONE
                : context.environment().replica().purgeBoundary(scope.firstSlot(), scope.lastSlot());
    }

    /** Runs a {@link ReplicaVote} on sorted keys, and passes on those whose value it has confirmed. */
    private void vote(List<Key> keys, Consumer<Set<Key>> onConfirmed) {
        if (keys.isEmpty()) {
            onConfirmed.accept(Set.of());
            return;
        }
        long boundaryMillis = Math.max(purgeBoundaryMillis, localPurgeBoundary());
        new ReplicaVote(context, mode, transfer, boundaryMillis, keys, result -> {
                    problem = result.problem() == null ? problem : result.problem();
                    // A catch-up would discard the unconfirmed keys. A damaged node does not wait for the answer,
                    // because two of them would wait for each other.
                    if (mode == Mode.CATCH_UP
                            && result.lacksAnswer()
                            && !context.environment().replica().isDamaged(scope.firstSlot(), scope.lastSlot())) {
                        end(new Result.SourceFailed(Objects.requireNonNull(result.problem())));
                    } else {
                        onConfirmed.accept(result.confirmed());
                    }
                })
                .start();
    }

    // ---- comparing cells

    /** The leaves of a slot whose keys must be compared. */
    private record LeafSelection(int slot, int bits, BitSet wanted) {
        boolean has(Key key) {
            return bits == 0 || wanted.get(MerkleLeaves.of(key, bits));
        }
    }

    private void compareLeaves(MerkleDiffPlan.DiffStep.Compare comparison) {
        if (comparison.leafBits() == 0) {
            compare(new LeafSelection(comparison.slot(), 0, new BitSet()), null);
        } else {
            fetchLeafDigests(comparison.slot(), comparison.leafBits(), theirs -> compareLeaves(comparison, theirs));
        }
    }

    private void fetchLeafDigests(int slot, int leafBits, Consumer<List<SlotDigest>> onResult) {
        int leaves = 1 << leafBits;
        source.request(
                (long) WireBytes.PER_SLOT_DIGEST * leaves,
                (id, deadlineNanos) -> new SyncRequest.LeafDigests(
                        id, scope.since(), deadlineNanos, scope.partition(), selection, slot, leafBits),
                SyncReply.LeafDigestsReply.class,
                theirs -> {
                    if (theirs.digests().size() == leaves) {
                        onResult.accept(theirs.digests());
                    } else {
                        source.failInvalidReply(theirs.digests().size() + " leaves instead of " + leaves);
                    }
                });
    }

    private void compareLeaves(MerkleDiffPlan.DiffStep.Compare comparison, List<SlotDigest> theirs) {
        LeafSums ours = new LeafSums(comparison.leafBits());
        replica.scan(
                selection,
                comparison.slot(),
                comparison.slot(),
                null,
                entry -> {
                    ours.add(entry);
                    return true;
                },
                () -> {
                    BitSet different = ours.differentFrom(theirs);
                    if (different.isEmpty()) {
                        step();
                    } else {
                        compare(new LeafSelection(comparison.slot(), comparison.leafBits(), different), null);
                    }
                },
                () -> compareLeaves(comparison, theirs));
    }

    private void compare(LeafSelection leaf, @Nullable Key after) {
        source.request(
                source.expectedPageBytes(),
                (id, deadlineNanos) -> new SyncRequest.SlotVersions(
                        id,
                        scope.since(),
                        deadlineNanos,
                        scope.partition(),
                        selection,
                        leaf.slot(),
                        leaf.bits(),
                        leaf.wanted().stream().boxed().toList(),
                        after),
                SyncReply.SlotVersionsReply.class,
                page -> {
                    List<KeyDigest> theirs = page.keys();
                    Stream<Key> keys = theirs.stream().map(KeyDigest::key);
                    if (source.validatePage(keys, leaf.slot(), leaf.slot(), after, page.more() && theirs.isEmpty())) {
                        Key upTo = page.more() ? theirs.get(theirs.size() - 1).key() : null;
                        compare(leaf, after, upTo, theirs);
                    }
                });
    }

    /**
     * Compares a page of remote digests with the local keys from {@code after} (exclusive) to {@code upTo} (inclusive).
     * A null bound means the start or end of the slot.
     */
    private void compare(LeafSelection leaf, @Nullable Key after, @Nullable Key upTo, List<KeyDigest> theirs) {
        TreeMap<Key, Digest> ours = new TreeMap<>();
        int[] keyBytes = {0};
        BooleanSupplier hasCapacity = () -> ours.size() < MAX_COMPARED_KEYS && keyBytes[0] < MAX_COMPARED_KEY_BYTES;
        replica.scan(
                selection,
                leaf.slot(),
                leaf.slot(),
                after,
                entry -> {
                    boolean isWithin = upTo == null || entry.key().compareTo(upTo) <= 0;
                    if (isWithin && leaf.has(entry.key())) {
                        ours.put(entry.key(), Digest.of(entry.cell()));
                        keyBytes[0] += entry.key().bytes().length;
                    }
                    return isWithin && hasCapacity.getAsBoolean();
                },
                () -> {
                    if (hasCapacity.getAsBoolean()) {
                        reconcile(leaf, upTo, theirs, ours);
                    } else {
                        Key last = ours.lastKey();
                        List<KeyDigest> covered = theirs.stream()
                                .takeWhile(their -> their.key().compareTo(last) <= 0)
                                .toList();
                        reconcile(leaf, last, covered, ours);
                    }
                },
                () -> compare(leaf, after, upTo, theirs));
    }

    private void reconcile(LeafSelection leaf, @Nullable Key upTo, List<KeyDigest> theirs, TreeMap<Key, Digest> ours) {
        KeyDifference difference = KeyDifference.of(theirs, purgeBoundaryMillis, ours, localPurgeBoundary());
        Runnable next = () -> {
            if (upTo == null) {
                step();
            } else {
                compare(leaf, upTo);
            }
        };
        transfer.pull(
                difference.toPull(),
                () -> vote(difference.disputed(), confirmed -> {
                    switch (mode) {
                        case CATCH_UP ->
                            deleteStaleCells(
                                    difference.localOnly().stream()
                                            .filter(key -> !confirmed.contains(key))
                                            .toList(),
                                    ours,
                                    next);
                        case REPAIR -> transfer.push(difference.toPush(), next);
                    }
                }));
    }

    /**
     * Writes tombstones for local-only cells older than the purge boundary. All replicas had every write up to that
     * boundary, so these keys must have been deleted. Eviction range tombstones are exempt, because even a new one has
     * an old version.
     */
    private void deleteStaleCells(List<Key> localOnly, TreeMap<Key, Digest> ours, Runnable done) {
        List<KeyedCell> tombstones = localOnly.stream()
                .filter(key -> {
                    Version version = Objects.requireNonNull(ours.get(key)).version();
                    return version.wallMillis() < purgeBoundaryMillis && !RangeTombstone.isEviction(key, version);
                })
                .map(key -> new KeyedCell(key, PurgeBoundaries.tombstone(purgeBoundaryMillis)))
                .toList();
        if (tombstones.isEmpty()) {
            done.run();
        } else {
            counters.add(SyncCounter.STALE_KEYS_DELETED, tombstones.size());
            replica.store(tombstones, done);
        }
    }

    private void end(Result result) {
        if (!ended) {
            cancel();
            callback.accept(result);
        }
    }
}
