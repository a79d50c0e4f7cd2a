package io.murmur.quorum.replica;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import io.murmur.model.HybridClock;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Contention;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumEnvironment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Queues the requests for keys that transactions have locked on this replica. The locks are in memory, and only reduce
 * conflicts: Paxos and the votes keep the data correct if a lock is lost. Confined to the shard's thread.
 *
 * <p>Transactions get a lock in order of age. A transaction that waits for a younger one <i>wounds</i> the younger one,
 * which then restarts instead of waiting for further locks. This wound-wait rule avoids deadlock (D. Rosenkrantz, R.
 * Stearns and P. Lewis, "System Level Concurrency Control for Distributed Database Systems", 1978).
 *
 * <p>Other requests keep their order of arrival. A request that needs a second message may get a reservation
 * ({@link Reservations}).
 */
final class KeyLocks {

    private static final int MAX_PAST_LOCKING = 1 << 10;

    /** Serves a request without regard to locks. */
    interface Server {
        void serve(NodeId from, PeerRequest request, long arrivedNanos, Consumer<PeerReply> reply);
    }

    private final QuorumEnvironment environment;
    private final HybridClock hybridClock;
    private final Server server;
    private final Map<Key, Lock> locks = new HashMap<>();
    private final Map<Version, Owner> owners = new LinkedHashMap<>();

    /**
     * The attempts that need no further locks, oldest first. They are remembered because a lock request can arrive
     * after the release, and must then not take the lock.
     */
    private final SequencedSet<Version> pastLocking = new LinkedHashSet<>();

    private boolean isSweepScheduled;
    private long arrivals;

    /** An attempt of a transaction that holds or awaits locks. */
    private static final class Owner {
        private final Version id;
        private final Version priority;
        private final LockLease lease;
        private final List<Entry> entries;

        /**
         * The number of held locks in each state of contention, so that a renewal need not visit all locks of a large
         * transaction.
         */
        private final Multiset<Contention> held = EnumMultiset.create(Contention.class);

        /** The node and request id that receive this attempt's replies. */
        private final NodeId node;

        private final long callId;
        private int heldOrAwaited;

        Owner(NodeId node, TransactionMessage.Requests first) {
            this.id = first.owner();
            this.entries = new ArrayList<>(first.requests().size());
            this.node = node;
            this.callId = first.id();
            this.priority = first.priority();
            this.lease = new LockLease(id.wallMillis() - priority.wallMillis());
        }

        Contention contention() {
            if (held.contains(Contention.WOUNDED)) {
                return Contention.WOUNDED;
            }
            return held.contains(Contention.BLOCKING) ? Contention.BLOCKING : Contention.NONE;
        }

        boolean isWaiting() {
            return heldOrAwaited > held.size();
        }
    }

    private static final class Lock {
        private final Key key;

        /** The holder, followed by the waiting requests. */
        private final List<Entry> queue = new ArrayList<>(1);

        /** The highest version that a transaction has committed here, or ballot that a reservation has prepared. */
        private Version highest = Version.ZERO;

        /** The attempt in whose {@link Owner#held} this lock is counted as {@link #contention}. */
        private @Nullable Owner holder;

        private Contention contention = Contention.NONE;

        Lock(Key key) {
            this.key = key;
        }

        /** Updates {@link Owner#held}. Call it after each change of the queue. */
        void onQueueChanged() {
            if (holder != null) {
                holder.held.remove(contention);
            }
            holder = queue.isEmpty() ? null : queue.getFirst().owner;
            if (holder != null) {
                if (queue.size() == 1) {
                    contention = Contention.NONE;
                } else {
                    boolean isWounded = Iterables.any(queue, queue.getFirst()::isYoungerThan);
                    contention = isWounded ? Contention.WOUNDED : Contention.BLOCKING;
                }
                holder.held.add(contention);
            }
        }

        @Nullable
        Entry entryOf(@Nullable Owner owner) {
            for (int i = 0; owner != null && i < queue.size(); i++) {
                if (owner.equals(queue.get(i).owner)) {
                    return queue.get(i);
                }
            }
            return null;
        }

        boolean isHeldBy(Entry entry) {
            return !queue.isEmpty() && queue.getFirst().equals(entry);
        }

        boolean hasWaitingWrite() {
            return queue.size() > 1
                    && queue.stream()
                            .skip(1)
                            .anyMatch(entry ->
                                    entry.request instanceof PeerRequest.Write write && write.origin() != null);
        }

        void observe(Version ballot) {
            highest = ballot.isAfter(highest) ? ballot : highest;
        }
    }

    /** A request that holds or awaits a lock. */
    private final class Entry {
        private final Lock lock;
        private final @Nullable Owner owner;
        private final NodeId from;
        private final long sinceNanos;
        private final long arrival = arrivals++;

        /** Whether this is a proposer that has asked for a reservation. */
        private final boolean isRequested;

        /** The age of a transaction, or of an operation that may get a reservation. */
        private final @Nullable Version priority;

        private boolean mayReserve;
        private PeerRequest request;
        private Consumer<PeerReply> reply;

        Entry(
                Lock lock,
                @Nullable Owner owner,
                NodeId from,
                PeerRequest request,
                long sinceNanos,
                Consumer<PeerReply> reply) {
            this.lock = lock;
            this.owner = owner;
            this.from = from;
            this.request = request;
            this.sinceNanos = sinceNanos;
            this.reply = reply;
            this.isRequested = Reservations.priorityOf(request) != null;
            this.mayReserve = owner == null && (isRequested || Iterables.any(lock.queue, other -> other.owner != null));
            this.priority = owner != null ? owner.priority : Reservations.ageOf(request);
        }

        /** Returns the ballot of a requested reservation. */
        Version ballot() {
            return ((PeerRequest.Prepare) request).ballot();
        }

        boolean isYoungerThan(Entry other) {
            return priority != null && other.priority != null && priority.isAfter(other.priority);
        }

        boolean isReservationOf(NodeId node) {
            return owner == null && from.equals(node);
        }

        /** Returns whether this reservation is no longer needed after a request of its node. */
        boolean endsWith(PeerRequest last) {
            return !isRequested
                    ? !(last instanceof PeerRequest.Lookup) && !Reservations.isNeeded(last, lock.highest)
                    : last instanceof PeerRequest.Accept accept
                            && !ballot().isAfter(accept.cell().version());
        }
    }

    KeyLocks(QuorumEnvironment environment, HybridClock hybridClock, Server server) {
        this.environment = environment;
        this.hybridClock = hybridClock;
        this.server = server;
    }

    boolean isLocked(Key key) {
        return !locks.isEmpty() && locks.containsKey(key);
    }

    boolean isLockedByOther(Key key, Version owner) {
        Lock lock = locks.isEmpty() ? null : locks.get(key);
        return lock != null && (lock.holder == null || !lock.holder.id.equals(owner));
    }

    /** Returns whether a read would overtake a client's write that waits for the key's lock. */
    boolean hasWaitingWrite(Key key) {
        Lock lock = locks.isEmpty() ? null : locks.get(key);
        return lock != null && lock.hasWaitingWrite();
    }

    // ---- requests outside transactions

    /** Serves a request now, or when it is its turn. */
    void handle(NodeId from, PeerRequest request, long arrivedNanos, Consumer<PeerReply> reply) {
        Lock lock = locks.isEmpty() ? null : locks.get(request.key());
        if (Reservations.priorityOf(request) != null && request.deadlineNanos() - arrivedNanos > 0) {
            Entry entry = new Entry(
                    locks.computeIfAbsent(request.key(), Lock::new), null, from, request, arrivedNanos, reply);
            enqueueByAge(entry);
            if (entry.lock.isHeldBy(entry)) {
                reserve(entry);
            }
            return;
        }
        if (lock == null) {
            server.serve(from, request, arrivedNanos, reply);
            return;
        }
        Entry entry = new Entry(lock, null, from, request, arrivedNanos, reply);
        Entry holder = lock.queue.getFirst();
        if (holder.isReservationOf(from)
                && !(request instanceof PeerRequest.Lookup)
                && !(request instanceof PeerRequest.Hint)) {
            serveReserved(holder, entry);
            rejectPreemptedProposals(lock);
            return;
        }
        if (!mustWait(lock, request)) {
            // Do not reserve the key for a waiting prepare request that this request concludes: its proposer has
            // already got a majority elsewhere.
            lock.queue.forEach(
                    it -> it.mayReserve &= !(it.isRequested && it.isReservationOf(from) && it.endsWith(request)));
            server.serve(from, request, arrivedNanos, answer -> reply.accept(Reservations.asQueued(request, answer)));
            return;
        }
        // Drop an overdue request, so that the queue does not keep growing behind a long transaction.
        if (lock.queue.size() > 1 && lock.queue.get(1).owner == null && isOverdue(lock.queue.get(1), arrivedNanos)) {
            lock.queue.remove(1);
        }
        lock.queue.add(entry);
        lock.onQueueChanged();
        if (holder.isYoungerThan(entry) && !holder.isReservationOf(from)) {
            wound(holder);
        }
    }

    /** Ends a reservation, or notifies a transaction that it must not wait for further locks. */
    private void wound(Entry holder) {
        if (holder.owner == null) {
            remove(holder);
        } else {
            report(holder.owner.node, holder.owner.callId, Contention.WOUNDED);
        }
    }

    /**
     * Queues an entry before all younger entries. The entry wounds a younger transaction that holds the lock. It
     * replaces a reservation that holds the lock, if that reservation is younger or belongs to the same node.
     */
    private void enqueueByAge(Entry entry) {
        List<Entry> queue = entry.lock.queue;
        Entry first = queue.isEmpty() ? null : queue.getFirst();
        if (first != null && first.owner == null && (first.isYoungerThan(entry) || entry.isReservationOf(first.from))) {
            queue.set(0, entry);
            entry.lock.onQueueChanged();
            return;
        }
        int position = Math.min(1, queue.size());
        while (position < queue.size() && !queue.get(position).isYoungerThan(entry)) {
            position++;
        }
        queue.add(position, entry);
        entry.lock.onQueueChanged();
        if (first != null && first.owner != null && first.isYoungerThan(entry)) {
            wound(first);
        }
    }

    private static boolean mustWait(Lock lock, PeerRequest request) {
        return switch (request) {
            case PeerRequest.PrepareClear ignored -> false;
            case PeerRequest.Hint ignored -> false;
            case PeerRequest.Lookup ignored -> lock.hasWaitingWrite();
            // A preempted proposal is better rejected now than left in doubt.
            case PeerRequest.Accept accept -> accept.cell().version().isAfter(lock.highest);
            case PeerRequest.Write ignored -> true;
            case PeerRequest.Prepare ignored -> true;
            case PeerRequest.Lock ignored -> true;
        };
    }

    private static boolean isOverdue(Entry entry, long nowNanos) {
        return nowNanos - entry.request.deadlineNanos() >= 0;
    }

    /**
     * Serves a request of the node that has reserved the key, and ends the reservation if no further request will
     * follow.
     */
    private void serveReserved(Entry reservation, Entry entry) {
        if (entry.request instanceof PeerRequest.Prepare prepare) {
            entry.lock.observe(prepare.ballot());
        }
        serveAsQueued(entry);
        if (reservation.endsWith(entry.request)) {
            environment.storage().afterPendingWrites(() -> remove(reservation));
        }
    }

    private void serveAsQueued(Entry entry) {
        PeerRequest request = entry.request;
        server.serve(entry.from, request, now(), reply -> entry.reply.accept(Reservations.asQueued(request, reply)));
    }

    // ---- transactions

    /** Serves each request of a transaction once it has its lock. All their keys must belong to this shard. */
    void handle(NodeId from, TransactionMessage.Requests message) {
        if (pastLocking.contains(message.owner())) {
            return;
        }
        long arrivedNanos = now();
        Replies replies = new Replies(from, message, Contention.NONE);
        Replies lateReplies = new Replies(from, message, Contention.WAITED);
        Owner owner = owners.get(message.owner());
        for (PeerRequest request : message.requests()) {
            owner = owner == null ? addOwner(from, message) : owner;
            owner.lease.renew();
            if (acquire(owner, request, arrivedNanos, lateReplies)) {
                server.serve(from, request, arrivedNanos, replies);
            }
        }
    }

    /** Sends replies to a transaction, together with the state of its locks. */
    private final class Replies extends BatchServer {
        private final long callId;
        private final Contention contention;

        Replies(NodeId coordinator, TransactionMessage.Requests requests, Contention contention) {
            super(environment, coordinator, requests.requests().size());
            this.callId = requests.id();
            this.contention = contention;
        }

        @Override
        Message wrap(List<PeerReply> parts) {
            return new TransactionMessage.Replies(
                    callId, ReplyBatch.highestEpoch(parts), parts, contention, hybridClock.stamp());
        }

        /** As many small messages, the cells of a large transaction would fill the send queue that others need. */
        @Override
        int fullBytes() {
            return TransactionMessage.FULL_BYTES;
        }
    }

    private Owner addOwner(NodeId from, TransactionMessage.Requests first) {
        Owner owner = new Owner(from, first);
        owners.put(first.owner(), owner);
        scheduleSweep();
        return owner;
    }

    /**
     * Returns true if the owner holds the lock. Otherwise queues the request, replacing the owner's earlier request for
     * this lock.
     */
    private boolean acquire(Owner owner, PeerRequest request, long arrivedNanos, Consumer<PeerReply> reply) {
        Lock lock = locks.computeIfAbsent(request.key(), Lock::new);
        Entry entry = lock.entryOf(owner);
        if (entry == null) {
            entry = new Entry(lock, owner, owner.node, request, arrivedNanos, reply);
            owner.entries.add(entry);
            owner.heldOrAwaited++;
            enqueueByAge(entry);
        }
        entry.request = request;
        entry.reply = reply;
        return lock.isHeldBy(entry);
    }

    /** Renews the locks of a transaction, and reports their state. */
    void renew(NodeId from, TransactionMessage.ChangeLocks message) {
        Owner owner = owners.get(message.owner());
        if (owner != null) {
            owner.lease.renew();
        }
        report(from, message.id(), owner == null ? Contention.NONE : owner.contention());
        if (owner != null && owner.isWaiting()) {
            report(from, message.id(), Contention.QUEUED);
        }
    }

    /**
     * Releases the locks of a transaction, including those for which it waits.
     *
     * @param committed the version of its cells, or {@link Version#ZERO}
     */
    void unlock(Version id, Version committed) {
        if (pastLocking.add(id) && pastLocking.size() > MAX_PAST_LOCKING) {
            pastLocking.removeFirst();
        }
        Owner owner = owners.get(id);
        if (owner != null) {
            for (Entry entry : owner.entries) {
                entry.lock.observe(committed);
                remove(entry);
            }
        }
    }

    private void report(NodeId coordinator, long callId, Contention contention) {
        long epoch = environment.ring().current().epoch();
        environment
                .network()
                .send(coordinator, new TransactionMessage.Replies(callId, epoch, List.of(), contention, Version.ZERO));
    }

    // ---- passing a lock on

    /** Removes an entry if it is still queued, and passes its lock on if it was the holder. */
    private void remove(Entry entry) {
        Lock lock = entry.lock;
        boolean wasHolder = lock.isHeldBy(entry);
        if (!lock.queue.remove(entry)) {
            return;
        }
        if (entry.owner != null && --entry.owner.heldOrAwaited == 0) {
            Invariants.check(entry.owner.held.size() <= 1, "a transaction was forgotten while it held locks");
            owners.remove(entry.owner.id);
        }
        if (wasHolder) {
            passOn(lock);
        } else {
            lock.onQueueChanged();
        }
    }

    private void passOn(Lock lock) {
        // Serving can call back into this class, so the queue is updated first.
        List<Entry> ready = new ArrayList<>(0);
        while (!lock.queue.isEmpty() && !takesLock(lock.queue.getFirst())) {
            ready.add(lock.queue.removeFirst());
        }
        lock.onQueueChanged();
        Entry holder = lock.queue.isEmpty() ? null : lock.queue.getFirst();
        if (holder == null) {
            locks.remove(lock.key);
        }
        ready.forEach(entry -> server.serve(entry.from, entry.request, now(), entry.reply));
        if (holder != null && holder.owner != null) {
            Invariants.check(holder.owner.equals(lock.holder), "a transaction was served without its lock");
            if (lock.contention == Contention.WOUNDED) {
                wound(holder);
            }
            server.serve(holder.from, holder.request, holder.sinceNanos, holder.reply);
        } else if (holder != null) {
            reserve(holder);
        }
    }

    private boolean takesLock(Entry entry) {
        return entry.owner != null
                || (entry.mayReserve
                        && Reservations.isNeeded(entry.request, entry.lock.highest)
                        && !isOverdue(entry, now())
                        && !Iterables.any(
                                entry.lock.queue,
                                other -> entry.isYoungerThan(other) && !other.isReservationOf(entry.from)));
    }

    private void reserve(Entry holder) {
        long nanos = Reservations.durationNanos(holder.request, holder.sinceNanos, now());
        environment.timers().after(nanos, () -> remove(holder));
        Predicate<Entry> isOfNode = entry -> entry.isReservationOf(holder.from);
        List<Entry> ofNode = holder.lock.queue.stream()
                .filter(isOfNode)
                .sorted(Comparator.comparingLong(entry -> entry.arrival))
                .toList();
        holder.lock.queue.subList(1, holder.lock.queue.size()).removeIf(isOfNode);
        holder.lock.onQueueChanged();
        ofNode.forEach(entry -> serveReserved(holder, entry));
        rejectPreemptedProposals(holder.lock);
    }

    /**
     * Rejects the waiting proposals that can no longer succeed. Their nodes may be delaying other requests for the key
     * until they get a reply; see {@link HeldKeys}.
     */
    private void rejectPreemptedProposals(Lock lock) {
        List<Entry> preempted = lock.queue.stream()
                .filter(entry -> entry.request instanceof PeerRequest.Accept && !mustWait(lock, entry.request))
                .toList();
        lock.queue.removeAll(preempted);
        lock.onQueueChanged();
        preempted.forEach(this::serveAsQueued);
    }

    private void scheduleSweep() {
        if (!isSweepScheduled && !owners.isEmpty()) {
            isSweepScheduled = true;
            environment.timers().after(LockLease.SWEEP_INTERVAL, this::sweep);
        }
    }

    /** Releases the locks whose coordinator has become silent. */
    private void sweep() {
        isSweepScheduled = false;
        for (Owner owner : List.copyOf(owners.values())) {
            if (owner.lease.onSweep()) {
                for (Entry expired : owner.entries) {
                    // Give the silent node no reservation, which would block the key again until it timed out.
                    expired.lock.queue.forEach(entry -> entry.mayReserve &= !entry.from.equals(owner.node));
                    remove(expired);
                }
            }
        }
        scheduleSweep();
    }

    private long now() {
        return environment.clock().monotonicNanos();
    }
}
