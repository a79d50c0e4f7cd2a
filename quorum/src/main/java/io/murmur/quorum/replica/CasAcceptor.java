package io.murmur.quorum.replica;

import io.murmur.cluster.Promises;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Storage.PromiseOutcome;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.Link;
import io.murmur.cluster.message.PeerReply.Standing;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.Origin;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Acceptor of CASPaxos: what a shard's replica has promised: of each key the greatest ballot, and which cells came after a greater one.
 *
 * <p>A cell is <i>settled</i> here when no greater ballot than its version had been promised as it was written: whoever prepares a greater
 * one later finds it, or a greater cell. A cell that came below a promise is held like any other, for the owners are to become equal, but
 * whoever had prepared that ballot has not seen it, so it counts for nobody. The greatest such version is noted with the promise.
 *
 * <p>Promises of keys are in memory, and there are few: one goes when the key holds a cell as great as the ballot, which says as much.
 * What is forgotten, by a restart or for want of room, is made up for by the <i>floor</i> of each slot: a timestamp up to which everything
 * counts as promised, and nothing as settled. It is the greatest timestamp that may have been promised, which the storage keeps.
 */
public final class CasAcceptor implements Promises {

    static final int MAX_KEYS = 1 << 16;
    /** Of their keys. */
    static final int MAX_BYTES = 1 << 23;

    static final int MAX_LINEAGES = 1 << 13;

    /** Of one key: as many as are made while a client may send an operation again. */
    static final int MAX_KNOWN = 1 << 11;

    /** Names of clients' operations. */
    static final int MAX_NAMES = 1 << 16;

    /** What somebody may have to pass on who makes a cell of one that not all may know. */
    public static final int FEW_LINKS = 4;

    /** Maximum time by which a ballot that was promised in advance may precede the name of an operation that uses it. */
    static final long MOST_BEHIND_MILLIS = 50;

    private final HybridClock clock;
    private final Storage storage;
    private final long leastFloor;
    /** By slot; null while all are the least. */
    private long @Nullable [] floors;

    /**
     * By slot, the greatest timestamp of a ballot whose promise has gone because its key holds as great a cell; null while there is none. A
     * lesser cell that comes after it may be missed by that operation, and one that merely meets a greater cell is not.
     */
    private long @Nullable [] gone;

    /** By slot, the greatest timestamp of all cells that have come, and of all ballots that were asked for. */
    private final SlotMaximums latest;

    /** By slot, how many marks have come that evict. */
    private final int[] evictions = new int[Slots.COUNT];

    private long greatest;
    /** Those promised longest ago first. */
    private final Map<Key, Promise> promises = new LinkedHashMap<>();
    /** Of their keys. */
    private long bytes;
    /** Of the keys changed last, by version, the latest first. */
    private final Map<Key, NavigableMap<Version, Known>> lineages = new LinkedHashMap<>();

    /** By the names of clients' operations, the version of the cell that each was let through with last; the latest last. */
    private final Map<Name, Version> names = new LinkedHashMap<>();

    private record Name(Key key, Version operation) {}

    /** @param isLetThrough whether this replica itself has let the cell through */
    private record Known(Link link, boolean isLetThrough) {}

    /** Of one key. */
    private static final class Promise {
        private final Version ballot;
        /** Of the request that it was promised to. */
        private final long request;

        private final @Nullable Version unsettled;
        /** Whether it was promised with a cell, for the next one. */
        private final boolean isAhead;

        /** Marks that had evicted in its slot before the first of its key's ballots that are still promised. */
        private final int evictionsBefore;

        private Promise(
                Version ballot, long request, @Nullable Version unsettled, boolean isAhead, int evictionsBefore) {
            this.evictionsBefore = evictionsBefore;
            this.ballot = ballot;
            this.request = request;
            this.unsettled = unsettled;
            this.isAhead = isAhead;
        }

        /** Whether a cell of this version that comes now may be missed by whoever has been promised the ballot, and is the greatest so far. */
        private boolean isMissing(Version version) {
            return ballot.isAfter(version) && (unsettled == null || version.isAfter(unsettled));
        }

        private Promise with(Version missed) {
            return new Promise(ballot, request, missed, isAhead, evictionsBefore);
        }
    }

    /**
     * @param greatestTimestamp the greatest timestamp that this node's storage has ever held or promised
     * @param greatestPromise the greatest timestamp that it knows to have been promised
     */
    CasAcceptor(HybridClock clock, Storage storage, long greatestTimestamp, long greatestPromise) {
        this.latest = new SlotMaximums(greatestTimestamp);
        this.clock = clock;
        this.storage = storage;
        this.leastFloor = greatestPromise;
        this.greatest = greatestPromise;
    }

    /** The ballot promised that is greater than this version, or null when there is none. */
    @Nullable
    Version outbidding(Key key, Version version) {
        Promise promise = promises.isEmpty() ? null : promises.get(key);
        Version known = promise != null && promise.ballot.isAfter(version) ? promise.ballot : null;
        long floor = floor(key.slot());
        if (floor == 0 || Long.compareUnsigned(version.timestamp(), floor) > 0) {
            return known;
        }
        Version promised = new Version(floor, NodeId.GREATEST);
        return known != null && known.isAfter(promised) ? known : promised;
    }

    /** A cell of this version, or a ballot, has come for a key. */
    void came(Key key, Version version) {
        if (!ClearMark.isKey(key)) {
            latest.add(key.slot(), version.timestamp());
        }
    }

    /**
     * Returns the greatest version that has come for any key in the slots of a {@link ClearMark}, when the mark is not above it; null when it is.
     * Such a mark is held, but it does not count: what was written before it may be above it, and an atomic operation may have missed it.
     */
    @Nullable
    Version above(Key mark, Version version) {
        long above = latest.of(mark.slot(), ClearMark.lastSlot(mark));
        return Long.compareUnsigned(version.timestamp(), above) > 0 ? null : new Version(above, NodeId.GREATEST);
    }

    /** Whether a ballot greater than this version may have been promised, and its promise have gone since. */
    boolean mayHaveGone(Key key, Version version) {
        return gone != null && Long.compareUnsigned(version.timestamp(), gone[key.slot()]) <= 0;
    }

    /** Returns the greatest timestamp of a slot's ballots that this replica has forgotten, or that its former replicas promised. */
    long floor(int slot) {
        return floors == null ? leastFloor : floors[slot];
    }

    /**
     * Promises a ballot, unless a greater one, or the same to another request, has been promised. To be made durable before it is answered.
     * Doubled requests are promised again, or the answer to the second could come before that to the first.
     *
     * @return the ballot that stands against it, or null when it is promised
     */
    @Nullable
    Version prepare(Key key, Version ballot, long request) {
        Version greater = outbidding(key, ballot);
        if (greater != null) {
            return greater;
        }
        Promise promise = promises.get(key);
        if (promise != null && promise.ballot.equals(ballot)) {
            return promise.request == request ? null : ballot;
        }
        promise(key, ballot, request, false);
        return null;
    }

    /**
     * Lets a cell be accepted, unless a greater ballot has been promised.
     *
     * @param next to be promised with it, and made durable before it is answered
     * @return the ballot that stands against it, or null when there is none
     */
    @Nullable
    Version accept(Key key, Version ballot, @Nullable Version next, long request) {
        Version greater = outbidding(key, ballot);
        Promise promise = promises.get(key);
        if (greater != null) {
            boolean isDoubled = promise != null && promise.request == request && promise.ballot.equals(next);
            return isDoubled && greater.equals(next) ? null : greater;
        }
        if (next != null) {
            promise(key, next, request, true);
        }
        return null;
    }

    private void promise(Key key, Version ballot, long request, boolean isAhead) {
        Promise former = promises.get(key);
        Promise promise = former == null
                ? new Promise(ballot, request, null, isAhead, evictions[key.slot()])
                : new Promise(ballot, request, former.unsettled, isAhead, former.evictionsBefore);
        // At the end, even when the key is there already.
        remove(key);
        promises.put(key, promise);
        bytes += key.bytes().length;
        note(promise.ballot.timestamp());
        while (promises.size() > MAX_KEYS || bytes > MAX_BYTES) {
            Map.Entry<Key, Promise> oldest = promises.entrySet().iterator().next();
            int slot = oldest.getKey().slot();
            raise(slot, slot, oldest.getValue().ballot.timestamp());
            remove(oldest.getKey());
        }
    }

    private void remove(Key key) {
        if (promises.remove(key) != null) {
            bytes -= key.bytes().length;
        }
    }

    private void note(long timestamp) {
        if (Long.compareUnsigned(timestamp, greatest) > 0) {
            greatest = timestamp;
        }
    }

    private void raise(int firstSlot, int lastSlot, long timestamp) {
        long[] raised = floors;
        if (raised == null) {
            raised = new long[Slots.COUNT];
            Arrays.fill(raised, leastFloor);
            floors = raised;
        }
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (Long.compareUnsigned(timestamp, raised[slot]) > 0) {
                raised[slot] = timestamp;
            }
        }
    }

    @Override
    public void writing(Key key, Version version) {
        if (!ClearMark.isKey(key)) {
            Promise promise = promises.isEmpty() ? null : promises.get(key);
            if (promise != null && promise.isMissing(version)) {
                promises.replace(key, promise.with(version));
            }
        } else if (ClearMark.isEviction(key, version)) {
            // They come too often to go through all promises.
            for (int slot = key.slot(); slot <= ClearMark.lastSlot(key); slot++) {
                evictions[slot]++;
            }
        } else if (above(key, version) != null) {
            String cache = ClearMark.cacheOf(key.cache());
            promises.replaceAll((one, promise) -> {
                boolean isCleared = one.slot() >= key.slot()
                        && one.slot() <= ClearMark.lastSlot(key)
                        && one.cache().equals(cache);
                return isCleared && promise.isMissing(version) ? promise.with(version) : promise;
            });
        }
    }

    /** The key durably holds a cell of this version: a promise of no greater ballot says nothing that it does not. */
    void held(Key key, Version version) {
        Promise promise = promises.isEmpty() ? null : promises.get(key);
        if (promise != null && !promise.ballot.isAfter(version)) {
            remove(key);
            noteGone(key.slot(), promise.ballot.timestamp());
        }
    }

    private void noteGone(int slot, long timestamp) {
        long[] bySlot = gone;
        if (bySlot == null) {
            bySlot = new long[Slots.COUNT];
            gone = bySlot;
        }
        if (Long.compareUnsigned(timestamp, bySlot[slot]) > 0) {
            bySlot[slot] = timestamp;
        }
    }

    /** Whether the cell that is held was written when no greater ballot had been promised. Nothing is always settled. */
    Standing standing(Key key, @Nullable Cell held) {
        if (held == null) {
            return Standing.SETTLED;
        }
        Promise promise = promises.isEmpty() ? null : promises.get(key);
        Version unsettled = promise == null ? null : promise.unsettled;
        boolean isEvictedSince = promise != null
                && promise.evictionsBefore != evictions[key.slot()]
                && held.version().isOfNobody();
        if (isEvictedSince || (unsettled != null && !held.version().isAfter(unsettled))) {
            return Standing.UNSETTLED;
        }
        long floor = floor(key.slot());
        return floor == 0 || Long.compareUnsigned(held.version().timestamp(), floor) > 0
                ? Standing.SETTLED
                : Standing.FORGOTTEN;
    }

    /**
     * Notes which cells were made of which.
     *
     * @param letThrough the version of the cell that is let through with it; null for none
     */
    void link(Key key, List<Link> links, @Nullable Version letThrough) {
        NavigableMap<Version, Known> known = lineages.remove(key);
        if (known == null) {
            known = new TreeMap<>(Comparator.reverseOrder());
            if (lineages.size() == MAX_LINEAGES) {
                Iterator<Key> oldest = lineages.keySet().iterator();
                oldest.next();
                oldest.remove();
            }
        }
        lineages.put(key, known);
        for (Link link : links) {
            Known former = known.get(link.version());
            boolean isLetThrough = link.version().equals(letThrough) || (former != null && former.isLetThrough);
            known.put(link.version(), new Known(link, isLetThrough));
            link.operations().forEach(done -> name(new Name(key, done.name()), link.version()));
        }
        while (known.size() > MAX_KNOWN) {
            known.pollLastEntry();
        }
    }

    /** Whether the cell of this version has been let through a while ago. */
    boolean wasLetThrough(Key key, Version version) {
        Map<Version, Known> lineage = lineages.get(key);
        Known known = lineage == null ? null : lineage.get(version);
        return known != null && known.isLetThrough;
    }

    /**
     * Which cells were made of which, as far as is known, the latest first.
     *
     * @param above of all versions above this; null for the last few
     */
    List<Link> links(Key key, @Nullable Version above) {
        NavigableMap<Version, Known> known = lineages.get(key);
        if (known == null) {
            return List.of();
        }
        return above == null
                ? known.values().stream().limit(FEW_LINKS).map(Known::link).toList()
                : known.headMap(above).values().stream()
                        .limit(PeerReply.MAX_LINKS)
                        .map(Known::link)
                        .toList();
    }

    private void name(Name operation, Version cell) {
        names.remove(operation);
        names.put(operation, cell);
        if (names.size() > MAX_NAMES) {
            Iterator<Name> oldest = names.keySet().iterator();
            oldest.next();
            oldest.remove();
        }
    }

    /**
     * Whether an operation of this cell is known to be in another one, though nobody has asked: the cell's ballot was promised ahead, and the
     * operation was done elsewhere before that.
     */
    boolean knowsOtherwise(Key key, Link link) {
        Promise promise = promises.isEmpty() || link.operations().isEmpty() ? null : promises.get(key);
        if (promise == null || !promise.isAhead || !promise.ballot.equals(link.version())) {
            return false;
        }
        for (PeerReply.Done done : link.operations()) {
            Version cell = names.get(new Name(key, done.name()));
            if (cell != null && !cell.equals(link.version())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Finds out which operations a cell is a result of, by going back from it to what it was made of.
     *
     * @param done those that it is
     * @param forgotten those that it may be: what came before them is not known any more
     */
    void recall(Key key, Version cell, List<Origin> operations, List<PeerReply.Done> done, List<Version> forgotten) {
        for (Origin operation : operations) {
            // What comes for the first time need not be looked for in the whole past.
            if (operation.again() || names.containsKey(new Name(key, operation.version()))) {
                recall(key, cell, operation, done, forgotten);
            }
        }
    }

    /** Returns whether a cell of this version, or one made of it, can be the result of an operation of this name. */
    public static boolean isFor(Version name, Version ballot) {
        return ballot.timestamp() >= lowestBallot(name);
    }

    /** Returns the lowest timestamp of a ballot under which the named operation can be applied. */
    static long lowestBallot(Version name) {
        return Version.before(Math.max(1, name.wallMillis() - MOST_BEHIND_MILLIS))
                        .timestamp()
                + 1;
    }

    /** Returns all known links of a key whose timestamp is at least {@code timestamp}. */
    List<Link> linksSince(Key key, long timestamp) {
        return lineages.getOrDefault(key, Collections.emptyNavigableMap()).values().stream()
                .map(Known::link)
                .takeWhile(link -> link.version().timestamp() >= timestamp)
                .toList();
    }

    private void recall(Key key, Version cell, Origin operation, List<PeerReply.Done> done, List<Version> forgotten) {
        Map<Version, Known> lineage = lineages.get(key);
        Version name = operation.version();
        Version at = cell;
        while (at != null && isFor(name, at)) {
            Known known = lineage == null ? null : lineage.get(at);
            if (known == null) {
                forgotten.add(name);
                return;
            }
            for (PeerReply.Done one : known.link.operations()) {
                if (one.name().equals(name)) {
                    done.add(one);
                    return;
                }
            }
            at = known.link.basis();
        }
    }

    /** Keys of which a promise is remembered. */
    int size() {
        return promises.size();
    }

    @Override
    public long timestamp() {
        return greatest;
    }

    @Override
    public void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> then) {
        Version floor = new Version(timestamp, NodeId.GREATEST);
        if (Long.compareUnsigned(timestamp, leastFloor) <= 0) {
            then.accept(true);
            return;
        }
        if (clock.millisTooFarAhead(floor) <= 0) {
            clock.observe(floor);
        }
        raise(firstSlot, lastSlot, timestamp);
        note(timestamp);
        storage.promise(timestamp, outcome -> then.accept(outcome instanceof PromiseOutcome.Kept));
    }
}
