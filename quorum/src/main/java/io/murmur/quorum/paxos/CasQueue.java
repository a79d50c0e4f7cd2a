package io.murmur.quorum.paxos;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Origin;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.replica.CasAcceptor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Atomic operations of one key that wait to be done, in the order in which they came. */
final class CasQueue {

    /** Operations of one key that may wait for each other. */
    static final int MOST = 1024;

    private final CallContext context;
    private final Deque<CasCall<?>> waiting = new ArrayDeque<>();
    /** Those that have come since the promises of now were asked for. */
    private final Set<CasCall<?>> late = new HashSet<>();
    /** Those of which owners were asked whether they have been done before, when they were asked for the promises of now, or need not be. */
    private final Set<CasCall<?>> askedAbout = new HashSet<>();

    CasQueue(CallContext context) {
        this.context = context;
    }

    boolean isFull() {
        return waiting.size() >= MOST;
    }

    /** Returns the operation that came last; null when none waits. */
    @Nullable
    CasCall<?> last() {
        return waiting.peekLast();
    }

    List<CasCall<?>> all() {
        return List.copyOf(waiting);
    }

    /** Returns whether one of them need not wait for the change of several keys that has taken this one. */
    boolean isAnyPassing(GroupLock lock) {
        return waiting.stream().anyMatch(call -> call.passes(lock));
    }

    /** Returns whether others wait until one of them has been done. */
    boolean isAnyUrgent() {
        return waiting.stream().anyMatch(CasCall::isUrgent);
    }

    boolean areAllAnswered() {
        return waiting.stream().allMatch(CasCall::isAnswered);
    }

    /** @param isLate whether owners have been asked for their promises already */
    void add(CasCall<?> call, boolean isLate) {
        waiting.add(call);
        if (isLate) {
            late.add(call);
        }
    }

    /** Answers an operation that has failed. */
    void fail(CasCall<?> call, Failure failure) {
        if (!call.isAnswered() && failure.effect() == Effect.UNKNOWN) {
            context.counters().countUnknownChange();
        }
        call.fail(failure);
    }

    void clear() {
        waiting.clear();
    }

    /** Owners are about to be asked for promises. */
    void roundBegins() {
        late.clear();
    }

    /** Returns whether an operation was there when owners were asked for the promises of now. */
    boolean cameInTime(CasCall<?> call) {
        return !late.contains(call);
    }

    /** Returns whether owners were asked if an operation has been done before. */
    boolean isAskedAbout(CasCall<?> call) {
        return askedAbout.contains(call);
    }

    /** Forgets those that have been answered, and returns the first of the others; null when there is none. */
    @Nullable
    CasCall<?> lead() {
        waiting.removeIf(CasCall::isAnswered);
        return waiting.peekFirst();
    }

    /** Returns when nobody waits any more; now when nobody does. */
    long latestDeadlineNanos() {
        long latest = context.now();
        for (CasCall<?> call : waiting) {
            if (call.track().deadlineNanos() - latest > 0) {
                latest = call.track().deadlineNanos();
            }
        }
        return latest;
    }

    /**
     * Takes note of operations that have waited so long that their clients may have asked other nodes for them meanwhile.
     *
     * @return whether there are any that owners have not been asked about
     */
    boolean noteRivals() {
        long now = context.now();
        boolean isAnyNew = false;
        for (CasCall<?> call : waiting) {
            if (call.origin() != null
                    && !call.isRivalled()
                    && now - call.track().startedNanos() > CallTimes.MIN_WAIT_NANOS) {
                call.mayHaveBeenDone();
                isAnyNew = true;
            }
        }
        return isAnyNew;
    }

    /**
     * Takes note of operations that a client has sent for the first time, as it seems, and that owners know. The first attempt was late; so all owners are to
     * look for them.
     *
     * @return whether there are any
     */
    boolean noteKnown(PromisedCopies promised, @Nullable Cell current) {
        boolean isAny = false;
        for (CasCall<?> call : waiting) {
            Origin origin = call.origin();
            if (origin != null
                    && !origin.again()
                    && promised.isMentioned(origin.version())
                    && (current == null || promised.doneIn(current, origin.version()) == null)) {
                call.mayHaveBeenDone();
                isAny = true;
            }
        }
        return isAny;
    }

    /** Nobody has to be asked about those that wait: see {@link #areNewTo}. */
    void allAreNew() {
        askedAbout.clear();
        askedAbout.addAll(waiting);
    }

    /**
     * Returns the names of operations that may have been done before, by way of others or here.
     *
     * @param inDoubt those of which nobody knows
     */
    List<Origin> named(Set<CasCall<?>> inDoubt) {
        inDoubt.forEach(CasCall::mayHaveBeenDone);
        askedAbout.clear();
        List<Origin> named = new ArrayList<>();
        for (CasCall<?> call : waiting) {
            Origin origin = call.origin();
            if (origin != null && named.size() < PeerRequest.MAX_OPERATIONS) {
                named.add(origin);
                askedAbout.add(call);
            }
        }
        return named;
    }

    /**
     * Whether nobody has to be asked if the operations that wait have been done before, and the ballot promised ahead is
     * {@link CasAcceptor#isFor for} them.
     */
    boolean areNewTo(PreparedBallot lease) {
        Version promised = lease.next();
        for (CasCall<?> call : waiting) {
            Origin origin = call.origin();
            if (origin != null
                    && promised != null
                    && (!lease.isPromisedAhead() || origin.again() || !CasAcceptor.isFor(origin.version(), promised))) {
                return false;
            }
        }
        return true;
    }
}
