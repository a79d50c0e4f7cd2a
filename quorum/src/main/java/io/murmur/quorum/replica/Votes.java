package io.murmur.quorum.replica;

import com.google.common.collect.Iterables;
import io.murmur.model.Consistency;
import io.murmur.model.Countdown;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.MemoryQuota;
import io.murmur.quorum.common.SmallLists;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The yes votes of one shard. A vote is <i>open</i> until the shard knows the outcome of its transaction, and the
 * requests for its keys wait meanwhile. After an implicit commit, the vote stays without its keys until no recovery can
 * need it. Confined to the shard's thread.
 */
final class Votes {

    /** The number of the part that has all keys of a vote from before a restart. */
    static final int RECOVERED_PART = -1;

    private static final int MAX_REFUSED = 1 << 10;

    /** The shortest lease, and the time for a recovery. */
    private static final int OVERDUE_SWEEPS = LockLease.MIN_LEASE_SWEEPS + 2;

    /** The votes of one transaction. */
    static final class Entry {
        private final VoteHeader header;
        private final MemoryQuota.Account memory;
        private final long arrivedNanos;
        private final Map<Integer, List<VotedKey>> parts = new HashMap<>(2);
        private LockLease lease;
        private boolean isCommitted;
        private boolean isRecovering;
        private Set<Key> readKeys = Set.of();
        private List<ParkedRequests.Waiting> waiting = List.of();
        private List<Runnable> afterPending = List.of();
        private List<Runnable> afterClose = List.of();
        private List<Runnable> afterRemoval = List.of();

        /** The slots of the keys in each cache; null until it is needed. */
        private @Nullable Map<String, BitSet> slots;

        /** The keys of the votes that are being checked or logged. */
        private final Map<Integer, List<VotedKey>> pending = new HashMap<>(2);

        /** Whether a key that the transaction has only read may have changed, or has a waiting write. */
        private boolean isDisturbed;

        private boolean hasWaitingWrite;
        private boolean isStranded;
        private int sweeps;

        Entry(VoteHeader header, LockLease lease, MemoryQuota.Account memory, long arrivedNanos) {
            this.header = header;
            this.lease = lease;
            this.memory = memory;
            this.arrivedNanos = arrivedNanos;
        }

        VoteHeader header() {
            return header;
        }

        MemoryQuota.Account memory() {
            return memory;
        }

        long arrivedNanos() {
            return arrivedNanos;
        }

        /** Returns the logged votes, by the number of their message. */
        Map<Integer, List<VotedKey>> parts() {
            return parts;
        }

        LockLease lease() {
            return lease;
        }

        void setLease(LockLease newLease) {
            lease = newLease;
        }

        boolean isCommitted() {
            return isCommitted;
        }

        void setCommitted(boolean committed) {
            isCommitted = committed;
        }

        boolean isRecovering() {
            return isRecovering;
        }

        void setRecovering(boolean recovering) {
            isRecovering = recovering;
        }

        boolean writes(Key key) {
            return !readKeys.contains(key);
        }

        boolean isPending() {
            return !pending.isEmpty();
        }

        boolean isPendingPart(int part) {
            return pending.containsKey(part);
        }

        /** Runs a task when no vote is being checked or logged, possibly before returning. */
        void afterPending(Runnable task) {
            if (isPending()) {
                afterPending = SmallLists.add(afterPending, task);
            } else {
                task.run();
            }
        }

        private Map<String, BitSet> slots() {
            if (slots == null) {
                slots = new HashMap<>();
                for (VotedKey key : Iterables.concat(Iterables.concat(parts.values(), pending.values()))) {
                    slots.computeIfAbsent(key.key().cache(), cache -> new BitSet())
                            .set(key.key().slot());
                }
            }
            return slots;
        }

        private boolean hasKeyIn(IntPredicate wanted) {
            return slots().values().stream().flatMapToInt(BitSet::stream).anyMatch(wanted);
        }

        private boolean hasKeyUnder(Key rangeTombstone) {
            BitSet ofCache = slots().get(RangeTombstone.cacheOf(rangeTombstone.cache()));
            int slot = ofCache == null ? -1 : ofCache.nextSetBit(rangeTombstone.slot());
            return slot >= 0 && slot <= RangeTombstone.lastSlot(rangeTombstone);
        }

        private boolean blocks(PeerRequest request) {
            if (hasWaitingWrite && Iterables.any(waiting, it -> isClientWrite(it.request(), request.key()))) {
                return true;
            }
            boolean mustWait = switch (request.voteWait()) {
                case ALL -> true;
                case REGIONAL ->
                    sweeps < LockLease.MIN_LEASE_SWEEPS || !header.level().equals(Consistency.SERIAL);
                case NONE -> false;
            };
            return mustWait && (!(request instanceof PeerRequest.Lookup) || hides(request.key()));
        }

        private boolean hides(Key key) {
            return isDisturbed || writes(key);
        }
    }

    private final Consumer<ParkedRequests.Waiting> server;
    private final Consumer<Key> onRevealed;
    private final Map<Version, Entry> entries = new LinkedHashMap<>();
    private final Map<Key, Entry> byKey = new HashMap<>();

    /** The transactions for which this shard never votes yes again, oldest first. */
    private final SequencedSet<Version> refused = new LinkedHashSet<>();

    /** The highest timestamp of a refusal that this shard may have forgotten. */
    private long refusedUpTo;

    /** For each slot, the timestamp at which another replica has last started to copy it. */
    private final SlotMaximums copied = new SlotMaximums(0);

    /**
     * Creates an empty table.
     *
     * @param greatestPromise the durable bound that covers the refusals before a restart
     * @param server serves a request that has waited
     * @param onRevealed called for a key whose stored cell may have been hidden until now
     */
    Votes(long greatestPromise, Consumer<ParkedRequests.Waiting> server, Consumer<Key> onRevealed) {
        this.onRevealed = onRevealed;
        this.refusedUpTo = greatestPromise;
        this.server = server;
    }

    @Nullable
    Entry get(Version id) {
        return entries.get(id);
    }

    /** Returns the open vote on a key, or null. */
    @Nullable
    Entry on(Key key) {
        return byKey.isEmpty() ? null : byKey.get(key);
    }

    /** Returns the id of the open vote that writes a key, or null. */
    @Nullable
    Version writerOf(Key key) {
        Entry entry = on(key);
        return entry != null && entry.writes(key) ? entry.header.id() : null;
    }

    Collection<Entry> all() {
        return entries.values();
    }

    // ---- the life of a vote

    /** Blocks the keys of a vote that has yet to be checked and logged. {@link #endPending} must follow. */
    void hold(Entry entry, int part, List<VotedKey> keys) {
        entries.putIfAbsent(entry.header.id(), entry);
        entry.pending.put(part, keys);
        entry.slots = null;
        entry.isDisturbed |= part == RECOVERED_PART;
        for (VotedKey key : keys) {
            if (!entry.isCommitted) {
                byKey.put(key.key(), entry);
            }
            if (key.cell() == null) {
                entry.readKeys = entry.readKeys.isEmpty() ? new HashSet<>() : entry.readKeys;
                entry.readKeys.add(key.key());
            }
        }
    }

    /**
     * Ends the check of a vote.
     *
     * @param logged the keys with their whole values, or null if the vote is not a yes
     */
    void endPending(Entry entry, int part, @Nullable List<VotedKey> logged) {
        List<VotedKey> keys = Objects.requireNonNull(entry.pending.remove(part));
        if (logged != null) {
            entry.parts.put(part, logged);
        } else if (entry.parts.isEmpty() && !entry.isPending()) {
            release(entry, keys);
            remove(entry);
        } else {
            release(entry, keys);
            serveWaiting(entry);
        }
        if (!entry.isPending()) {
            List<Runnable> tasks = entry.afterPending;
            entry.afterPending = List.of();
            tasks.forEach(task -> entry.afterPending(task));
        }
    }

    private void release(Entry entry, List<VotedKey> keys) {
        for (VotedKey key : keys) {
            byKey.remove(key.key(), entry);
            if (entry.isDisturbed) {
                onRevealed.accept(key.key());
            }
        }
    }

    /** Frees the keys of a vote whose outcome is stored, and serves the requests that have waited. */
    void close(Entry entry) {
        entry.parts.values().forEach(keys -> release(entry, keys));
        entry.memory.close();
        serveWaiting(entry);
        List<Runnable> tasks = entry.afterClose;
        entry.afterClose = List.of();
        tasks.forEach(Runnable::run);
    }

    /** Closes a vote unless it has committed, and forgets it. */
    void remove(Entry entry) {
        entries.remove(entry.header.id());
        if (!entry.isCommitted) {
            close(entry);
        }
        releaseCopies(entry);
    }

    /** Sets whether a vote can get no outcome until a copy of its slots has ended, which must then not wait for it. */
    void setStranded(Entry entry, boolean isStranded) {
        entry.isStranded = isStranded;
        if (isStranded) {
            releaseCopies(entry);
        }
    }

    private static void releaseCopies(Entry entry) {
        List<Runnable> tasks = entry.afterRemoval;
        entry.afterRemoval = List.of();
        tasks.forEach(Runnable::run);
    }

    /** Rules out further yes votes for a transaction. That survives a restart once {@link PromiseBound} covers its id. */
    void refuse(Version id) {
        if (refused.add(id) && refused.size() > MAX_REFUSED) {
            refusedUpTo = Math.max(refusedUpTo, refused.removeFirst().timestamp());
        }
    }

    /** Returns whether this shard must vote no. A stray vote that cannot commit implicitly is only aborted later. */
    boolean hasRefused(VoteHeader header) {
        return refused.contains(header.id())
                || (header.mayCommitImplicitly() && header.id().timestamp() <= refusedUpTo);
    }

    /**
     * Returns whether a transaction is older than a copy of a key's slot that has not waited for it. The replica that was
     * rebuilt with that copy may have lost its own vote, which the coordinator would still count.
     */
    boolean precedesCopy(Version id, Key key) {
        return id.timestamp() <= copied.of(key.slot(), key.slot()) && !entries.containsKey(id);
    }

    // ---- other requests

    /** Returns whether a read that must see all commits has to wait. */
    boolean hides(Key key) {
        Entry entry = on(key);
        return entry != null && entry.hides(key);
    }

    boolean blocks(PeerRequest request) {
        Entry entry = on(request.key());
        return entry != null && entry.blocks(request);
    }

    /** Returns whether a key's vote has outlasted a normal recovery, so that it may wait for unreachable nodes. */
    boolean isOverdue(Key key) {
        Entry entry = on(key);
        return entry != null && entry.sweeps >= OVERDUE_SWEEPS;
    }

    /** Queues a request that a vote {@link #blocks}. */
    void park(ParkedRequests.Waiting waiting) {
        PeerRequest request = waiting.request();
        Entry entry = Objects.requireNonNull(on(request.key()));
        entry.waiting = SmallLists.add(entry.waiting, waiting);
        entry.isDisturbed |= request instanceof PeerRequest.Store;
        entry.hasWaitingWrite |= isClientWrite(request, request.key());
    }

    /** Returns whether a request is a client's plain write, which later requests of that client must not overtake. */
    private static boolean isClientWrite(PeerRequest request, Key key) {
        return request instanceof PeerRequest.Write write
                && write.origin() != null
                && write.key().equals(key);
    }

    private void serveWaiting(Entry entry) {
        List<ParkedRequests.Waiting> waiting = entry.waiting;
        entry.waiting = List.of();
        entry.hasWaitingWrite = false;
        waiting.forEach(server);
    }

    /** Drops the overdue requests of a slow vote, and serves those that have waited long enough. */
    void onSweep(Entry entry) {
        if (++entry.sweeps % LockLease.MIN_LEASE_SWEEPS == 0 || entry.sweeps == OVERDUE_SWEEPS) {
            serveWaiting(entry);
        }
    }

    /** Records that a cell is stored without waiting for the votes on the keys that it changes. */
    void onWrite(Key key, Version version) {
        if (!RangeTombstone.isKey(key)) {
            Entry entry = on(key);
            if (entry != null) {
                entry.isDisturbed = true;
            }
        } else if (!RangeTombstone.isEviction(key, version)) {
            open(entry -> entry.hasKeyUnder(key)).forEach(entry -> entry.isDisturbed = true);
        }
    }

    /** Sends the reply to a request that arrived before the key's vote, unless it could reveal a later write. */
    void afterVote(PeerRequest request, Runnable task) {
        Entry entry = on(request.key());
        if (entry != null && entry.isDisturbed && entry.blocks(request)) {
            entry.afterClose = SmallLists.add(entry.afterClose, task);
        } else {
            task.run();
        }
    }

    /** Runs a task once the votes that are now open on the keys of a clear are closed. */
    void afterOpenUnder(Key rangeTombstone, Runnable task) {
        afterClose(open(entry -> entry.hasKeyUnder(rangeTombstone)), task);
    }

    /** See {@link PaxosPromises#afterOpenVotes}. */
    void afterOpenIn(IntPredicate slots, Runnable task) {
        afterClose(open(entry -> entry.hasKeyIn(slots)), task);
    }

    /** See {@link PaxosPromises#afterAllVotes}. */
    void afterAllIn(IntPredicate slots, Version now, Runnable task) {
        IntStream.range(0, Slots.COUNT).filter(slots).forEach(slot -> copied.add(slot, now.timestamp()));
        List<Entry> awaited = all().stream()
                .filter(entry -> !entry.isStranded && entry.hasKeyIn(slots))
                .toList();
        Runnable onRemoved = Countdown.of(awaited.size() + 1, task);
        awaited.forEach(entry -> entry.afterRemoval = SmallLists.add(entry.afterRemoval, onRemoved));
        onRemoved.run();
    }

    private List<Entry> open(Predicate<Entry> filter) {
        return byKey.isEmpty()
                ? List.of()
                : all().stream()
                        .filter(entry -> !entry.isCommitted && filter.test(entry))
                        .toList();
    }

    private static void afterClose(List<Entry> awaited, Runnable task) {
        Runnable onClosed = Countdown.of(awaited.size() + 1, task);
        awaited.forEach(entry -> entry.afterClose = SmallLists.add(entry.afterClose, onClosed));
        onClosed.run();
    }
}
