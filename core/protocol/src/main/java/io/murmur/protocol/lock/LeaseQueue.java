package io.murmur.protocol.lock;

import io.murmur.model.Countdown;
import io.murmur.protocol.lock.LeaseClaim.Host;
import io.murmur.protocol.lock.LeaseClaim.Listener;
import io.murmur.protocol.lock.LeaseClaim.Terms;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves one client's acquisitions of one lock or semaphore in order of arrival, with as few {@link LeaseClaim}s as
 * possible. Both the Java client and the simulator run this class. Confined to one event loop, except for {@link
 * Acquisition#isValid}.
 *
 * <p>An acquisition waits locally while the client's earlier ones need the permits. Only one claim then waits in the
 * cluster. Meanwhile the others send a single request, because a semaphore may have enough permits for them too.
 *
 * <p>Readers share a claim, but can join it only for {@link #JOIN_NANOS}. Later readers need a new claim, which queues
 * behind the writers of other clients, so those do not starve. Once it is granted, it replaces the old claim.
 */
public final class LeaseQueue {
    static final long JOIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LongSupplier claimIds;
    private final Runnable onEmpty;

    /** The acquisitions that wait for permits of this client's earlier acquisitions. */
    private final Set<Acquisition> waiting = new LinkedHashSet<>();

    /** The readers that will share the next request. The reply to an earlier request may be outdated for them. */
    private final Set<Acquisition> readers = new LinkedHashSet<>();

    /** The acquisitions whose single request has failed, and that wait for their turn to poll. */
    private final Set<Acquisition> rejected = new LinkedHashSet<>();

    private final Set<Claim> claims = new LinkedHashSet<>();

    /** The permits of the acquisitions that have left {@link #waiting} and have not ended. */
    private long admittedPermits;

    /** The claim that waits in the cluster. */
    private @Nullable Claim polling;

    /** The claim for which readers have sent a single request. */
    private @Nullable Claim readersAttempt;

    /**
     * Creates an empty queue.
     *
     * @param claimIds supplies random ids
     * @param onEmpty runs at least once whenever the last acquisition has ended
     */
    public LeaseQueue(LongSupplier claimIds, Runnable onEmpty) {
        this.claimIds = claimIds;
        this.onEmpty = onEmpty;
    }

    /** Creates an acquisition without starting it. All acquisitions of a queue must have the same limit. */
    public Acquisition newAcquisition(Host host, Listener listener, Terms terms) {
        return new Acquisition(host, listener, terms);
    }

    /**
     * Ends all acquisitions because the client is closing; see {@link LeaseClaim#abandon}.
     *
     * @param failures supplies the failure of each acquisition that holds no permits yet
     * @param onDone runs once all claims have tried to leave the cluster's queue
     */
    public void abandon(Supplier<RuntimeException> failures, Runnable onDone) {
        for (Set<Acquisition> stage : List.of(waiting, readers, rejected)) {
            List.copyOf(stage).forEach(acquisition -> acquisition.fail(failures.get()));
        }
        Runnable countDown = Countdown.of(claims.size() + 1, onDone);
        for (Claim claim : List.copyOf(claims)) {
            if (!claim.isGranted()) {
                claim.close().forEach(acquisition -> acquisition.fail(failures.get()));
            }
            claim.lease.abandon(countDown);
        }
        advance();
        countDown.run();
    }

    /** Returns whether all acquisitions that were started have ended. */
    public boolean isEmpty() {
        return admittedPermits == 0 && waiting.isEmpty();
    }

    /** Starts all requests that are due. Reentrant, because a request can fail immediately. */
    private void advance() {
        while (true) {
            if (polling == null && !rejected.isEmpty()) {
                poll(first(rejected));
            } else if (!waiting.isEmpty() && first(waiting).fits()) {
                admit(first(waiting));
            } else if (readersAttempt == null && !readers.isEmpty()) {
                Acquisition first = first(readers);
                Claim claim = new Claim(first);
                claim.addMatching(readers);
                readersAttempt = claim;
                claim.lease.acquire(first.host.nowNanos());
            } else {
                break;
            }
        }
        if (isEmpty()) {
            onEmpty.run();
        }
    }

    private static Acquisition first(Set<Acquisition> stage) {
        return stage.iterator().next();
    }

    private void admit(Acquisition acquisition) {
        acquisition.setAdmittedPermits(acquisition.terms.permits());
        if (acquisition.terms.isShared()) {
            admitReader(acquisition);
        } else if (polling == null) {
            poll(acquisition);
        } else {
            new Claim(acquisition).lease.acquire(acquisition.host.nowNanos());
        }
    }

    private void admitReader(Acquisition reader) {
        for (Claim claim : claims) {
            if (claim.isValidFor(reader.terms) && reader.host.nowNanos() - claim.grantedNanos < JOIN_NANOS) {
                claim.add(reader);
                reader.grant(claim.fencingToken);
                return;
            }
        }
        reader.moveTo(readers);
    }

    private void poll(Acquisition acquisition) {
        Claim claim = new Claim(acquisition);
        polling = claim;
        claim.lease.acquire(acquisition.deadlineNanos);
    }

    /** One caller's use of the lock or semaphore, from its wait to its release. */
    public final class Acquisition {
        private final Host host;
        private final Listener listener;
        private final Terms terms;

        /** The local queue or the members of a claim that contain this acquisition; null once it has ended. */
        private @Nullable Set<Acquisition> stage;

        private volatile @Nullable Claim claim;
        private Runnable cancelTimeout = () -> {};
        private long deadlineNanos;
        private int permits;
        private boolean isGranted;

        private Acquisition(Host host, Listener listener, Terms terms) {
            this.host = host;
            this.listener = listener;
            this.terms = terms;
        }

        /** Waits for the permits until a time on the monotonic clock. May call the listener before it returns. */
        public void start(long deadline) {
            deadlineNanos = deadline;
            moveTo(waiting);
            advance();
            if (waiting.contains(this)) {
                awaitDeadline();
            }
        }

        private boolean fits() {
            return admittedPermits + terms.permits() <= terms.limit();
        }

        private void setAdmittedPermits(int admitted) {
            admittedPermits += admitted - permits;
            permits = admitted;
        }

        private void moveTo(@Nullable Set<Acquisition> next) {
            cancelTimeout.run();
            cancelTimeout = () -> {};
            if (stage != null) {
                stage.remove(this);
            }
            stage = next;
            if (next != null) {
                next.add(this);
            }
        }

        private void awaitDeadline() {
            long leftNanos = deadlineNanos - host.nowNanos();
            if (leftNanos > 0) {
                cancelTimeout = host.schedule(leftNanos, this::timeOut);
            } else {
                timeOut();
            }
        }

        private void timeOut() {
            fail(null);
            advance();
        }

        private void grant(long fencingToken) {
            if (stage != null) {
                isGranted = true;
                listener.onAcquired(fencingToken);
            }
        }

        private void fail(@Nullable RuntimeException failure) {
            if (end()) {
                listener.onNotAcquired(failure);
            }
        }

        private void lose() {
            if (!isGranted) {
                // The listener of another reader has ended the claim while it was being granted.
                fail(null);
            } else if (end()) {
                listener.onLost();
            }
        }

        /** Returns false if this acquisition had already ended. */
        private boolean end() {
            boolean wasActive = stage != null;
            claim = null;
            moveTo(null);
            setAdmittedPermits(0);
            return wasActive;
        }

        /** Returns whether this acquisition holds its permits with a valid lease. Thread-safe. */
        public boolean isValid() {
            Claim current = claim;
            // A reader moves to its new claim before the old one is released.
            return current != null && (current.lease.isValid() || (!current.equals(claim) && isValid()));
        }

        /** Returns all permits but one; see {@link LeaseClaim#downgrade}. Only for an acquisition that is not shared. */
        public void downgrade(Runnable onDone) {
            Claim current = claim;
            if (current == null || !isGranted) {
                onDone.run();
                return;
            }
            setAdmittedPermits(1);
            current.lease.downgrade(onDone);
            advance();
        }

        /** Releases the permits, or stops waiting for them; see {@link LeaseClaim#release}. Idempotent. */
        public void release(Runnable onDone) {
            Claim current = claim;
            if (isGranted && !isValid()) {
                lose();
            } else {
                end();
            }
            if (current != null && current.members.isEmpty()) {
                current.close();
                current.lease.release(onDone);
            } else {
                onDone.run();
            }
            advance();
        }
    }

    /** A claim in the cluster, and the acquisitions that use it. */
    private final class Claim implements Listener {
        private final Set<Acquisition> members = new LinkedHashSet<>();
        private final Host host;
        private final Terms terms;
        private final LeaseClaim lease;
        private long fencingToken;
        private long grantedNanos;

        Claim(Acquisition first) {
            this.host = first.host;
            this.terms = first.terms;
            this.lease = new LeaseClaim(host, this, claimIds.getAsLong(), terms);
            claims.add(this);
            add(first);
        }

        boolean isGranted() {
            return fencingToken != 0;
        }

        boolean isValidFor(Terms other) {
            return terms.equals(other) && lease.isValid();
        }

        void add(Acquisition acquisition) {
            acquisition.moveTo(members);
            acquisition.claim = this;
        }

        void addMatching(Set<Acquisition> stage) {
            for (Acquisition acquisition : List.copyOf(stage)) {
                if (acquisition.terms.equals(terms)) {
                    add(acquisition);
                }
            }
        }

        private void endRequest() {
            polling = equals(polling) ? null : polling;
            readersAttempt = equals(readersAttempt) ? null : readersAttempt;
        }

        /** Removes this claim from the queue, and returns its members. */
        List<Acquisition> close() {
            endRequest();
            claims.remove(this);
            return new ArrayList<>(members);
        }

        @Override
        public void onAcquired(long token) {
            fencingToken = token;
            endRequest();
            if (terms.isShared()) {
                grantedNanos = host.nowNanos();
                addMatching(rejected);
                addMatching(readers);
            }
            List<Acquisition> granted = new ArrayList<>(members);
            if (terms.isShared() && terms.isRenewed()) {
                replaceOlderClaims();
            }
            for (Acquisition acquisition : granted) {
                acquisition.grant(token);
            }
            advance();
        }

        /** Takes over the readers of other claims. Both leases are valid now, so no writer can get in between. */
        private void replaceOlderClaims() {
            for (Claim older : List.copyOf(claims)) {
                if (!older.equals(this) && older.isValidFor(terms)) {
                    older.close().forEach(this::add);
                    older.lease.release(() -> {});
                }
            }
        }

        @Override
        public void onNotAcquired(@Nullable RuntimeException failure) {
            boolean hasPolled = equals(polling);
            long now = host.nowNanos();
            for (Acquisition acquisition : close()) {
                long leftNanos = acquisition.deadlineNanos - now;
                if (hasPolled || leftNanos <= 0) {
                    acquisition.fail(failure);
                } else if (members.contains(acquisition)) {
                    acquisition.claim = null;
                    acquisition.moveTo(rejected);
                    acquisition.cancelTimeout = host.schedule(leftNanos, acquisition::timeOut);
                }
            }
            advance();
        }

        @Override
        public void onLost() {
            close().forEach(Acquisition::lose);
            advance();
        }
    }
}
