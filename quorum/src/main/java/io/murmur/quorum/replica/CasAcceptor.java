package io.murmur.quorum.replica;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.HybridClock;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.SystemCache;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.HeapShare;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.atomic.PinnedCells;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The CASPaxos acceptor state of one shard: the highest promised ballot of each key, and the ancestry of recent cells.
 *
 * <p>A cell is <i>settled</i> on this replica if no higher ballot had been promised when it was written, so every
 * proposer with a higher ballot sees this cell or a newer one. A cell that arrives below a promise is still stored, so
 * that replicas converge. However, the proposer of that ballot has not seen the cell, so the cell does not count
 * towards any quorum. It is stored with the {@link Cell#isUnsettled} flag. For clears and pages, the promise records
 * the highest such version instead.
 *
 * <p>Promises are in memory, and are retired once the key holds a cell at least as high as the ballot. Promises lost to
 * a restart or to eviction are covered by each slot's <i>floor</i>: a timestamp up to which every ballot counts as
 * promised. {@link PromiseBound} persists the floor that applies after a restart.
 */
public final class CasAcceptor {

    static final int MAX_KEYS = 1 << 16;
    /** Approximate heap size of a promise, excluding the bytes of its key. */
    static final int PROMISE_BYTES = 200;

    /** Number of ancestor links sent with a proposal whose parent cell some replicas may not know. */
    public static final int MAX_ANCESTOR_LINKS = 4;

    /** Maximum number of a key's proposals searched for a retry; enough for the time in which a client retries. */
    private static final int MAX_SEARCHED_LINKS = 1 << 11;

    private final HybridClock clock;
    private final Storage storage;
    private final long initialFloor;
    private final long maxBytes;
    /** The floor of each slot; null while all slots have the initial floor. */
    private long @Nullable [] floors;

    /**
     * The highest timestamp of a retired promise in each slot. A late cell up to this timestamp may have been missed by
     * a proposer; a late cell above it is merely superseded.
     */
    private final SlotMaximums retired = new SlotMaximums(0);

    private final SlotArrivals arrivals;
    /** The number of range tombstones that eviction has written to each slot; null until the first. */
    private int @Nullable [] evictions;

    /**
     * For each cache, the timestamp up to which {@linkplain PinnedCells#isPinned pinned} cells are not acknowledged;
     * see {@link #fence}.
     */
    private final Map<String, Long> fences = new HashMap<>();

    private long highestPromise;
    private Function<Key, @Nullable Version> votedVersion = key -> null;
    /** The current promise of each key, oldest first. */
    private final SequencedMap<Key, Promise> promises = new LinkedHashMap<>();
    /** Total size of the keys that have a promise. */
    private long bytes;

    private final ProposalHistory proposalHistory;

    private final LargeResults largeResults;

    /** The promised ballot of one key. */
    private static final class Promise {
        private Version ballot;
        /** The id of the request that obtained the promise. */
        private long requestId;

        private @Nullable Version unsettled;

        /** The slot's eviction count at the first of this key's consecutive promises. */
        private final int evictionsBefore;

        /** The time of the ballot of the first of this key's consecutive promises. */
        private final long firstBallotMillis;

        private Promise(Version ballot, int evictionsBefore) {
            this.ballot = ballot;
            this.firstBallotMillis = ballot.wallMillis();
            this.evictionsBefore = evictionsBefore;
        }

        /** Records a written version if it is below the ballot, and above all unsettled versions so far. */
        private void recordWrite(Version version) {
            if (ballot.isAfter(version) && (unsettled == null || version.isAfter(unsettled))) {
                unsettled = version;
            }
        }
    }

    /**
     * Creates an acceptor that treats every ballot up to {@code greatestPromise} as promised.
     *
     * @param greatestTimestamp the highest timestamp that this node's storage has ever held or promised
     * @param greatestPromise the highest ballot timestamp that may have been promised before this node started
     */
    CasAcceptor(
            QuorumSettings settings, HybridClock clock, Storage storage, long greatestTimestamp, long greatestPromise) {
        this.arrivals = new SlotArrivals(greatestTimestamp);
        this.clock = clock;
        this.storage = storage;
        this.initialFloor = greatestPromise;
        this.highestPromise = greatestPromise;
        this.maxBytes = settings.bytes(HeapShare.PROMISES);
        this.proposalHistory = new ProposalHistory(settings.bytes(HeapShare.PROPOSAL_HISTORY));
        this.largeResults = new LargeResults(settings.bytes(HeapShare.LARGE_RESULTS));
    }

    /**
     * Returns a ballot higher than {@code version} that was, or may have been, promised for the key, or null if there
     * is none. An open vote counts as a promise of its version.
     */
    @Nullable
    Version preemptingBallot(Key key, Version version) {
        Promise promise = promises.isEmpty() ? null : promises.get(key);
        Version known = promise != null && promise.ballot.isAfter(version) ? promise.ballot : null;
        Version voted = votedVersion.apply(key);
        if (voted != null && voted.isAfter(known == null ? version : known)) {
            known = voted;
        }
        long floor = floor(key.slot());
        if (floor == 0 || Long.compareUnsigned(version.timestamp(), floor) > 0) {
            return known;
        }
        Version promised = new Version(floor, NodeId.GREATEST);
        return known != null && known.isAfter(promised) ? known : promised;
    }

    /** Returns the {@linkplain #fence fence} that preempts a cell, or null if none does. */
    @Nullable
    Version preemptingFence(Key key, Cell cell) {
        Long fence = fences.isEmpty() ? null : fences.get(key.cache());
        return fence != null && cell.version().timestamp() <= fence && PinnedCells.isPinned(cell)
                ? new Version(fence, NodeId.GREATEST)
                : null;
    }

    /** Records that a cell or ballot with this version has arrived. */
    void recordArrival(Key key, Version version) {
        arrivals.record(key, version);
    }

    SlotArrivals arrivals() {
        return arrivals;
    }

    /**
     * Returns the highest version received in the slots of a {@link RangeTombstone}. A range tombstone at or below this
     * version may leave earlier writes in place, or be missed by an atomic operation.
     */
    Version highestVersion(Key rangeTombstone) {
        return arrivals.highestIn(rangeTombstone.slot(), RangeTombstone.lastSlot(rangeTombstone));
    }

    /**
     * Returns whether a ballot above {@code version} may have been promised, and the promise since discarded because a
     * stored cell made it redundant.
     */
    boolean mayHaveRetiredPromise(Key key, Version version) {
        return Long.compareUnsigned(version.timestamp(), retired.of(key.slot(), key.slot())) <= 0;
    }

    /**
     * Returns the timestamp up to which all ballots of a slot count as promised. It covers the promises that this
     * replica has forgotten, and those of the slot's previous replicas.
     */
    long floor(int slot) {
        return floors == null ? initialFloor : floors[slot];
    }

    /**
     * Promises a ballot, unless a higher one has been promised, or the same one to another request. The caller must
     * make the promise durable before replying. A duplicate request succeeds again, because a rejection could overtake
     * the first reply.
     *
     * @return the conflicting ballot, or null on success
     */
    @Nullable
    Version prepare(Key key, Version ballot, long requestId) {
        Version conflicting = preemptingBallot(key, ballot);
        if (conflicting != null) {
            return conflicting;
        }
        Promise promise = promises.get(key);
        if (promise != null && promise.ballot.equals(ballot)) {
            return promise.requestId == requestId ? null : ballot;
        }
        promise(key, ballot, requestId);
        return null;
    }

    /**
     * Admits a proposal, unless a higher ballot has been promised.
     *
     * @param next a ballot to promise as well, or null; the caller must make it durable before replying
     * @return the conflicting ballot, or null on success
     */
    @Nullable
    Version accept(Key key, Version ballot, @Nullable Version next, long requestId) {
        Version conflicting = preemptingBallot(key, ballot);
        Promise promise = promises.get(key);
        if (conflicting != null) {
            boolean isDuplicate = promise != null && promise.requestId == requestId && promise.ballot.equals(next);
            return isDuplicate && conflicting.equals(next) ? null : conflicting;
        }
        if (next != null) {
            promise(key, next, requestId);
        }
        return null;
    }

    private void promise(Key key, Version ballot, long requestId) {
        Promise previous = promises.get(key);
        Version before = previous == null ? null : previous.ballot;
        Invariants.check(before == null || ballot.isAfter(before), "a promise went back from %s to %s", before, ballot);
        Promise promise = previous == null ? new Promise(ballot, evictionsIn(key.slot())) : previous;
        promise.ballot = ballot;
        promise.requestId = requestId;
        promises.putLast(key, promise);
        bytes += previous == null ? key.bytes().length : 0;
        updateHighestPromise(promise.ballot.timestamp());
        while (promises.size() > MAX_KEYS || bytes + (long) PROMISE_BYTES * promises.size() > maxBytes) {
            Map.Entry<Key, Promise> oldest = promises.entrySet().iterator().next();
            int slot = oldest.getKey().slot();
            raise(slot, slot, oldest.getValue().ballot.timestamp());
            remove(oldest.getKey());
        }
    }

    /** Sets the source of the version of each key's open vote. */
    void setVotes(Function<Key, @Nullable Version> versionOfVote) {
        votedVersion = versionOfVote;
    }

    private void remove(Key key) {
        if (promises.remove(key) != null) {
            bytes -= key.bytes().length;
            Invariants.checkNotNegative(bytes, "bytes of promised keys");
        }
    }

    private int evictionsIn(int slot) {
        return evictions == null ? 0 : evictions[slot];
    }

    private void updateHighestPromise(long timestamp) {
        if (Long.compareUnsigned(timestamp, highestPromise) > 0) {
            highestPromise = timestamp;
        }
    }

    private void raise(int firstSlot, int lastSlot, long timestamp) {
        long[] raised = floors;
        if (raised == null) {
            raised = new long[Slots.COUNT];
            Arrays.fill(raised, initialFloor);
            floors = raised;
        }
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (Long.compareUnsigned(timestamp, raised[slot]) > 0) {
                raised[slot] = timestamp;
            }
        }
    }

    /** See {@link PaxosPromises#beforeWrite}. */
    Cell beforeWrite(Key key, Cell cell) {
        boolean isUnsettled = preemptingBallot(key, cell.version()) != null && usesUnsettledFlag(key);
        if (!isUnsettled) {
            recordInPromises(key, cell.version());
        }
        return cell.withUnsettled(isUnsettled);
    }

    /**
     * Returns whether a key's unsettled cells are flagged. A page never changes, so any copy is correct. A flag on a
     * range tombstone would make the read of every key that it covers a write.
     */
    private static boolean usesUnsettledFlag(Key key) {
        return !RangeTombstone.isKey(key) && !SystemCache.isPage(key);
    }

    /** Records a write in the promises whose proposers may miss it. */
    private void recordInPromises(Key key, Version version) {
        if (!RangeTombstone.isKey(key)) {
            Promise promise = promises.isEmpty() ? null : promises.get(key);
            if (promise != null) {
                promise.recordWrite(version);
            }
        } else if (RangeTombstone.isEviction(key, version)) {
            // Eviction range tombstones are too frequent to scan all promises for each one.
            evictions = evictions == null ? new int[Slots.COUNT] : evictions;
            for (int slot = key.slot(); slot <= RangeTombstone.lastSlot(key); slot++) {
                evictions[slot]++;
            }
        } else if (!version.isAfter(highestVersion(key))) {
            String cache = RangeTombstone.cacheOf(key.cache());
            promises.forEach((promisedKey, promise) -> {
                if (promisedKey.slot() >= key.slot()
                        && promisedKey.slot() <= RangeTombstone.lastSlot(key)
                        && promisedKey.cache().equals(cache)) {
                    promise.recordWrite(version);
                }
            });
        }
    }

    /** Records that a cell is durable, and retires the key's promise if the cell's version makes it redundant. */
    void onStored(Key key, Version version) {
        Promise promise = promises.isEmpty() ? null : promises.get(key);
        if (promise != null && !promise.ballot.isAfter(version)) {
            remove(key);
            retired.add(key.slot(), promise.ballot.timestamp());
        }
    }

    /** Records that a transaction's cell is stored, and retires its vote like a promise. */
    void onCommitted(Key key, Version version) {
        onStored(key, version);
        retired.add(key.slot(), version.timestamp());
    }

    /**
     * Returns whether a stored cell is settled, that is, written before any higher ballot was promised. An absent cell
     * is always settled. A value that expires while a ballot is promised is unsettled.
     */
    SettledState settledState(Key key, @Nullable CellView cell) {
        if (cell == null) {
            return SettledState.SETTLED;
        }
        Promise promise = promises.isEmpty() ? null : promises.get(key);
        Version unsettled = promise == null ? null : promise.unsettled;
        boolean isEvictedSince = promise != null
                && promise.evictionsBefore != evictionsIn(key.slot())
                && cell.version().isSynthetic();
        // A proposer that saw the value before its expiry may still extend the TTL.
        boolean mayBeExtended = promise != null
                && Cell.expiresBetween(cell, promise.firstBallotMillis - clock.maxSkewMillis(), clock.wallMillis());
        if (cell.isUnsettled()
                || isEvictedSince
                || mayBeExtended
                || (unsettled != null && !cell.version().isAfter(unsettled))) {
            return SettledState.UNSETTLED;
        }
        long floor = floor(key.slot());
        boolean isAboveFloor = floor == 0 || Long.compareUnsigned(cell.version().timestamp(), floor) > 0;
        if (!isAboveFloor && cell.originalExpiry() != Cell.NEVER && Cell.hasExpired(cell, clock.wallMillis())) {
            // The proposer of a forgotten promise may still extend the value's TTL.
            return SettledState.FORGOTTEN;
        }
        // A tombstone that is not a rewrite may stand for a range tombstone, which never has the unsettled flag.
        return isAboveFloor || ((cell.valueLength() >= 0 || cell.isRewrite()) && usesUnsettledFlag(key))
                ? SettledState.SETTLED
                : SettledState.FORGOTTEN;
    }

    /**
     * Records the parent cell and the operations of each proposed cell in the key's history.
     *
     * @param accepted the version of the cell being accepted, or null if the proposal was rejected
     */
    void link(Key key, List<AncestryLink> links, @Nullable Version accepted) {
        for (int i = 0; i < links.size(); i++) {
            AncestryLink link = links.get(i);
            proposalHistory.add(
                    key, largeResults.extract(key, link), link.version().equals(accepted));
        }
    }

    /**
     * Retains more ancestry after a ballot was rejected, because the rejected coordinator may have to resolve an
     * in-doubt proposal.
     */
    void recordConflict() {
        proposalHistory.recordConflict();
    }

    /** Returns whether this replica recently accepted the proposal with this version. */
    boolean wasAccepted(Key key, Version version) {
        return proposalHistory.isAccepted(key, version);
    }

    /**
     * Returns the known ancestry of a key, newest first.
     *
     * @param after the exclusive lower bound of the versions, or null for only the last few links. Lower
     *     versions with the same timestamp are included, because a proposer cannot order their {@code CellId}s
     */
    List<AncestryLink> links(Key key, @Nullable Version after) {
        Map<Version, AncestryLink> known = after == null
                ? proposalHistory.since(key, 0, MAX_ANCESTOR_LINKS)
                : Maps.filterKeys(
                        proposalHistory.since(key, after.timestamp(), PeerReply.MAX_LINKS), it -> !it.equals(after));
        return List.copyOf(known.values());
    }

    /** Returns the known proposals of a key that can include any of these operations. */
    private Map<Version, AncestryLink> proposalsFor(Key key, List<Version> ids) {
        return proposalHistory.since(key, OperationIds.lowestBallot(Collections.min(ids)), MAX_SEARCHED_LINKS);
    }

    /** Returns whether the known ancestry of a cell proves that it includes none of these operations. */
    boolean includesNone(Key key, Version cell, List<Version> ids) {
        Version lowest = ids.size() == 1 ? ids.getFirst() : Collections.min(ids);
        Map<Version, AncestryLink> known = OperationIds.canInclude(lowest, cell) ? proposalsFor(key, ids) : Map.of();
        Version at = cell;
        while (at != null && OperationIds.canInclude(lowest, at)) {
            AncestryLink link = known.get(at);
            if (link == null) {
                return false;
            }
            for (PeerReply.AppliedOperation applied : link.operations()) {
                if (!lowest.isAfter(applied.name())
                        && Iterables.any(ids, id -> OperationIds.isCompletedBy(id, applied.name()))) {
                    return false;
                }
            }
            at = link.parent();
        }
        return true;
    }

    /**
     * Searches the ancestry of a cell for the given operations. The version of a proposal can be searched for too.
     *
     * @param done receives the operations that the cell includes
     * @param forgotten receives the ids of the operations for which the known ancestry is too short to decide
     */
    void findOperations(
            Key key,
            Version cell,
            List<Version> operations,
            List<PeerReply.AppliedOperation> done,
            List<Version> forgotten) {
        if (operations.isEmpty()) {
            return;
        }
        Map<Version, AncestryLink> known = proposalsFor(key, operations);
        for (Version id : operations) {
            findOperation(key, cell, id, known, done, forgotten);
        }
    }

    private void findOperation(
            Key key,
            Version cell,
            Version id,
            Map<Version, AncestryLink> known,
            List<PeerReply.AppliedOperation> done,
            List<Version> forgotten) {
        Version at = cell;
        while (at != null && OperationIds.canInclude(id, at)) {
            AncestryLink link = known.get(at);
            if (link == null) {
                forgotten.add(id);
                return;
            }
            PeerReply.AppliedOperation applied =
                    at.equals(id) ? new PeerReply.AppliedOperation(id, false, null) : OperationIds.find(id, link);
            if (applied != null) {
                done.add(largeResults.restore(key, at, applied));
                return;
            }
            at = link.parent();
        }
    }

    /**
     * Returns the key's known proposals, as links from cell to parent cell, whose timestamp is at least
     * {@code timestamp}.
     */
    List<AncestryLink> linksSince(Key key, long timestamp) {
        return List.copyOf(
                proposalHistory.since(key, timestamp, MAX_SEARCHED_LINKS).values());
    }

    boolean hasPromise(Key key) {
        return promises.containsKey(key);
    }

    /** Returns the number of promises in memory. */
    int size() {
        return promises.size();
    }

    /** See {@link PaxosPromises#timestamp}. */
    long timestamp() {
        return highestPromise;
    }

    /** See {@link PaxosPromises#fence}. */
    void fence(String cache, long timestamp, Consumer<Boolean> callback) {
        if (clock.millisTooFarAhead(new Version(timestamp, NodeId.GREATEST)) > 0) {
            callback.accept(false);
            return;
        }
        fences.merge(cache, timestamp, Math::max);
        updateHighestPromise(timestamp);
        storage.promise(timestamp, outcome -> callback.accept(outcome instanceof PromiseOutcome.Recorded));
    }

    /** See {@link PaxosPromises#raiseFloor}. */
    void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> callback) {
        Version floor = new Version(timestamp, NodeId.GREATEST);
        if (Long.compareUnsigned(timestamp, initialFloor) <= 0) {
            callback.accept(true);
            return;
        }
        if (clock.millisTooFarAhead(floor) <= 0) {
            clock.observe(floor);
        }
        raise(firstSlot, lastSlot, timestamp);
        updateHighestPromise(timestamp);
        storage.promise(timestamp, outcome -> callback.accept(outcome instanceof PromiseOutcome.Recorded));
    }
}
