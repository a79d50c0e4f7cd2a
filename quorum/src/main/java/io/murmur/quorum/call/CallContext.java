package io.murmur.quorum.call;

import com.google.common.collect.Iterables;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Counters;
import io.murmur.model.HybridClock;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.peer.PeerCalls;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ReplicaPlans;
import io.murmur.quorum.replica.Replica;
import io.murmur.spi.Timers;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the services that all reads, writes and atomic operations of one shard share, and counts the requests in
 * flight. Use it only on the shard's thread.
 */
public final class CallContext {

    private final QuorumEnvironment environment;
    private final QuorumSettings settings;
    private final HybridClock hybridClock;
    private final Replica replica;
    private final Counters<QuorumCounter> counters;
    private final PeerCalls calls;
    private final ReplicaPlans plans;
    private final ReplicaChannels channels;
    private final CallTimes times;
    private final ClockGate clockGate;
    private final CallLimits limits;
    private final ExpiryRule expiry;
    private final AdmissionQueue admission;
    private final AdmissionQueue transactionAdmission;

    private final TagValidator tags;
    private final HotKeySketch hotKeys;
    private final LateAcknowledgements lateAcknowledgements;

    private AccessListener accessListener = AccessListener.NONE;
    private int pendingCalls;
    private int pendingTransactions;

    /**
     * Creates the shared services of one shard.
     *
     * @param replica the local replica, which is called without the network
     */
    public CallContext(
            QuorumEnvironment environment,
            QuorumSettings settings,
            HybridClock hybridClock,
            Replica replica,
            Counters<QuorumCounter> counters,
            RequestRouter router) {
        this.environment = environment;
        this.settings = settings;
        this.hybridClock = hybridClock;
        this.replica = replica;
        this.counters = counters;
        this.calls = environment.calls();
        this.plans = new ReplicaPlans(environment);
        this.channels = new ReplicaChannels(environment, replica);
        this.times = new CallTimes(environment, hybridClock, plans);
        this.clockGate = new ClockGate(environment, settings);
        this.limits = new CallLimits(environment, settings, counters);
        this.expiry = new ExpiryRule(settings.caches(), hybridClock.maxSkewMillis());
        this.hotKeys = new HotKeySketch(environment.clock().monotonicNanos());
        this.tags = new TagValidator(environment, router);

        this.admission = newAdmissionQueue(16, () -> pendingCalls - pendingTransactions);
        // Transactions get a lower limit: each costs several times as much as another request, and renews its locks for
        // as long as it is in flight.
        this.transactionAdmission = newAdmissionQueue(128, () -> pendingTransactions);
        this.lateAcknowledgements = new LateAcknowledgements(environment, settings);
    }

    /** Creates a queue that leaves most of {@code max-pending} to other clients and to internal requests. */
    private AdmissionQueue newAdmissionQueue(int minLimitDivisor, IntSupplier inFlight) {
        int maxPending = settings.maxPending();
        return new AdmissionQueue(
                environment.timers(),
                times::smoothedRoundTripNanos,
                Math.ceilDiv(maxPending, minLimitDivisor),
                Math.ceilDiv(maxPending, 4),
                inFlight);
    }

    public QuorumEnvironment environment() {
        return environment;
    }

    public QuorumSettings settings() {
        return settings;
    }

    public HybridClock hybridClock() {
        return hybridClock;
    }

    public Replica replica() {
        return replica;
    }

    public Counters<QuorumCounter> counters() {
        return counters;
    }

    public PeerCalls calls() {
        return calls;
    }

    public ReplicaPlans plans() {
        return plans;
    }

    public ReplicaChannels channels() {
        return channels;
    }

    public CallTimes times() {
        return times;
    }

    public ClockGate clockGate() {
        return clockGate;
    }

    /** Returns the queue for all requests except transactions. */
    public AdmissionQueue admission() {
        return admission;
    }

    public AdmissionQueue transactionAdmission() {
        return transactionAdmission;
    }

    public ValueCompressor compressor() {
        return new ValueCompressor(settings.caches());
    }

    public CallLimits limits() {
        return limits;
    }

    public ExpiryRule expiry() {
        return expiry;
    }

    public HotKeySketch hotKeys() {
        return hotKeys;
    }

    public TagValidator tags() {
        return tags;
    }

    /** Returns whether an operation of this duration must report its trace for the slow log. */
    public boolean isSlow(long elapsedNanos) {
        return elapsedNanos >= settings.slowThresholdNanos().getAsLong();
    }

    public LateAcknowledgements lateAcknowledgements() {
        return lateAcknowledgements;
    }

    public AccessListener accessListener() {
        return accessListener;
    }

    public void setAccessListener(AccessListener listener) {
        accessListener = listener;
    }

    public Timers timers() {
        return environment.timers();
    }

    /** Returns the monotonic time in nanoseconds. */
    public long now() {
        return environment.clock().monotonicNanos();
    }

    public long wallMillis() {
        return environment.clock().wallMillis();
    }

    /** Returns the current ring. */
    public Ring ring() {
        return environment.ring().current();
    }

    /**
     * Returns why a new request for {@code key} must be rejected, or null if it may start.
     *
     * @param cache the key's cache, or null if it does not exist
     */
    public @Nullable Failure rejection(Key key, @Nullable CacheSettings cache) {
        return limits.rejection(key, cache, pendingCalls);
    }

    /**
     * Starts the trace of a request. The request counts as in flight until the trace ends.
     *
     * @param sinceNanos the start time, on the monotonic clock
     * @param callerDeadlineNanos the caller's deadline
     * @param timeoutNanos the server-side timeout, which caps the caller's deadline
     */
    public TraceRecorder startTrace(
            Trace.Kind kind,
            long sinceNanos,
            long callerDeadlineNanos,
            Key key,
            Consistency level,
            ReplicaPlan plan,
            long timeoutNanos,
            Caller caller) {
        long deadline = sinceNanos + Math.min(callerDeadlineNanos - sinceNanos, timeoutNanos);
        return new TraceRecorder(this, kind, key, level, plan, sinceNanos, deadline, caller);
    }

    /**
     * Releases this shard's read lease on a key before a change of it is sent, which then need not wait for a recall.
     */
    public void beforeSendingChange(Key key, ReplicaPlan plan) {
        if (plan.self() < 0) {
            replica.heldLeases().onChange(key);
        } else {
            // The local replica counts the change.
            replica.heldLeases().release(key);
        }
    }

    /** Counts a completed read, and notifies the access listener. */
    public void countRead(Key key, boolean isFound) {
        counters.increment(QuorumCounter.READS);
        accessListener.onRead(key, isFound);
    }

    /** Stores a hint for a key of this shard, and reports whether it is durable. */
    public void storeHint(NodeId target, Key key, Cell cell, Consumer<Boolean> callback) {
        environment.hints().store(target, key, cell, isStored -> {
            counters.increment(isStored ? QuorumCounter.HINTS_STORED : QuorumCounter.HINTS_REJECTED);
            callback.accept(isStored);
        });
    }

    /** Returns the number of requests in flight. */
    public int pendingCalls() {
        return pendingCalls;
    }

    /** Counts a request as in flight. */
    public void requestStarted() {
        pendingCalls++;
    }

    /**
     * Decrements the count of requests in flight. Call it when an untraced request completes or gets a trace, which
     * counts the request separately.
     */
    public void requestEnded() {
        Invariants.checkNotNegative(--pendingCalls, "requests in flight");
        admission.onRequestEnded();
    }

    /** Counts a transaction as in flight. */
    public void transactionStarted() {
        pendingTransactions++;
        requestStarted();
    }

    /** Decrements the count of transactions in flight. */
    public void transactionEnded() {
        pendingTransactions--;
        requestEnded();
        transactionAdmission.onRequestEnded();
    }

    /**
     * Returns the lowest {@linkplain MessageStamps message stamp} that this node may use now. Stamps order the pub/sub
     * messages that commits publish.
     */
    public long firstStamp() {
        NodeId self = environment.self();
        int index = Iterables.indexOf(ring().participants(), it -> it.id().equals(self));
        return MessageStamps.first(wallMillis(), index);
    }
}
