package io.murmur.client.internal.connection;

import static io.murmur.client.internal.connection.CallOptions.ATOMIC;
import static io.murmur.client.internal.connection.CallOptions.EXPENSIVE_RETRY;
import static io.murmur.client.internal.connection.CallOptions.PIN_TO_REGION;
import static io.murmur.client.internal.connection.CallOptions.READ;
import static io.murmur.client.internal.connection.CallOptions.RETRY_UNTIL_DEADLINE;
import static io.murmur.client.internal.connection.CallOptions.SHARE_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.WAIT_FOR_CAPACITY;
import static io.murmur.client.internal.connection.CallOptions.WRITE;
import static io.murmur.model.Checks.checkState;

import io.murmur.client.ConnectionException;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.OverloadedException;
import io.murmur.client.RequestObserver;
import io.murmur.client.RequestTimeoutException;
import io.murmur.model.Clock;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.model.stats.DurationBuckets;
import io.murmur.model.stats.DurationHistogram;
import io.murmur.model.stats.RetryBudget;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.WriteAttempts;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes each request to a replica of its key. Until the deadline, retries on another node if an attempt fails or is
 * unusually slow. Retries are idempotent, because the client chooses a write's versions ({@link WriteAttempts}).
 * Confined to the client's event loop, except for {@link #submit}.
 */
public final class Router implements Link.Listener {

    private static final long SWEEP_MILLIS = 10;

    /**
     * A gap this long between sweeps means that the client stalled, not the nodes: their replies are waiting to be
     * read.
     */
    private static final long CLIENT_STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(4 * SWEEP_MILLIS);

    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SUSPECT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MAX_SLOW_WRITE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long RING_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** How often a node of another region is asked for its ring. */
    private static final long REMOTE_RING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How often the cluster time is fetched again, to correct clock drift. */
    private static final long CLOCK_SYNC_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The age up to which a node's time is adopted. It can shorten a TTL by that much. */
    private static final long MAX_CLOCK_ROUND_TRIP_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * An early attempt gets at most a third of the remaining time, which leaves time for a retry if the node has
     * stalled.
     */
    private static final int ATTEMPT_TIME_DIVISOR = 3;

    /** A request is also sent to another node after this multiple of the 99th percentile latency. */
    private static final int LATE_FACTOR = 4;

    private static final DurationBuckets LATENCY_BUCKETS = DurationBuckets.logarithmic(1000, 31, 1);
    private static final int LATENCY_WINDOW = 4096;
    private static final double RETRIES_PER_REQUEST = 0.1;
    private static final int MAX_RETRY_BURST = 200;

    /** A write that is superseded more often backs off. */
    private static final int MAX_IMMEDIATE_RESTAMPS = 16;

    /** The latency of one reply in this many is sampled. */
    private static final int SAMPLE_ONE_IN = 1 << 3;

    private final RouterEnvironment environment;
    private final Clock clock;
    private final InFlightLimit limit;
    private final long minAttemptTimeoutNanos;
    private final RetryBudget retryBudget = new RetryBudget(RETRIES_PER_REQUEST, MAX_RETRY_BURST, MAX_RETRY_BURST);
    private final VersionGenerator versions;
    private final DurationHistogram latencies = new DurationHistogram(LATENCY_BUCKETS);
    private final RingRefresh refresh = new RingRefresh();
    private final TransactionGuard transactionGuard = new TransactionGuard();
    private final Links links;
    private final List<String> seeds;
    private final @Nullable RequestObserver observer;

    /** Requests that wait for an available node or for their backoff to end. */
    private final Deque<PendingCall> parked = new ArrayDeque<>();

    private final CompletableFuture<Ring> firstRing = new CompletableFuture<>();

    private final SubmissionQueue<PendingCall> submitted = new SubmissionQueue<>(this::scheduleDrain, Thread::yield);
    private final Runnable drain = this::drain;
    private final Consumer<PendingCall> sendAfterWaiting = this::sendAfterWaiting;

    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private Runnable cancelTerminationTask = () -> {};
    private Runnable cancelSweeps = () -> {};
    private final KnownRing known;
    private volatile long leadMillis;
    private boolean fetchingRing;
    private long clockSyncedNanos;
    private boolean hasIgnoredSlowRing;
    private long sweptNanos;
    private long remoteRingNanos;
    private @Nullable PendingCall remoteRingRequest;
    private volatile boolean closed;
    private final AtomicLong retries = new AtomicLong();

    /**
     * Creates a router, which connects to the seeds when it is started.
     *
     * @param minAttemptTimeout the minimum wait before a slow request is also sent to another node
     */
    public Router(
            RouterEnvironment environment,
            @Nullable String region,
            @Nullable String zone,
            int maxInFlight,
            Duration minAttemptTimeout,
            List<String> seeds,
            @Nullable RequestObserver observer) {
        this.environment = environment;
        this.clock = environment.clock();
        this.versions = new VersionGenerator(environment.newRandom());
        this.limit = new InFlightLimit(maxInFlight);
        this.minAttemptTimeoutNanos = minAttemptTimeout.toNanos();
        this.seeds = List.copyOf(seeds);
        this.observer = observer;
        this.remoteRingNanos = clock.monotonicNanos();
        this.known = new KnownRing();
        this.links = new Links(address -> new Link(address, environment, known, this), region, zone);
    }

    public void start() {
        cancelTerminationTask = environment.onTermination(this::onLoopTerminated);
        environment.execute(() -> {
            seeds.forEach(links::add);
            fetchRing(null);
            cancelSweeps = environment.repeat(TimeUnit.MILLISECONDS.toNanos(SWEEP_MILLIS), this::sweep);
        });
    }

    /** Returns the connections to the nodes. */
    public Links links() {
        return links;
    }

    /** Returns the application's observer, or one that does nothing. */
    public RequestObserver observer() {
        return observer != null ? observer : (_, _) -> _ -> {};
    }

    public TransactionGuard transactionGuard() {
        return transactionGuard;
    }

    public RouterEnvironment environment() {
        return environment;
    }

    public CompletableFuture<Ring> firstRing() {
        return firstRing;
    }

    public @Nullable Ring ring() {
        return known.ring();
    }

    public int connectedNodes() {
        return links.connected();
    }

    /**
     * Returns how many milliseconds the cluster time, which versions and expiry times use, is ahead of the real time;
     * usually 0. Thread-safe.
     */
    public long leadMillis() {
        return leadMillis;
    }

    /** Returns the estimated cluster time, in milliseconds since the Unix epoch. Thread-safe. */
    public long clusterMillis() {
        return versions.clusterMillis(clock.monotonicNanos());
    }

    public int maxInFlight() {
        return limit.max();
    }

    public long retries() {
        return retries.get();
    }

    public boolean isClosed() {
        return closed;
    }

    public boolean inEventLoop() {
        return environment.inEventLoop();
    }

    /**
     * Reports an operation's start, and later its completion, to the observer. Returns the given future. Runs on the
     * calling thread.
     */
    public <T> CompletableFuture<T> observed(String operation, String cache, CompletableFuture<T> future) {
        if (observer != null) {
            RequestObserver.Observation observation = observer.onStart(operation, cache);
            future.whenComplete(
                    (ignored, failure) -> observation.onComplete(failure == null ? null : Futures.unwrap(failure)));
        }
        return future;
    }

    /** Queues a request for the event loop, which drains the queue in batches. Thread-safe. */
    public void submit(PendingCall call) {
        CompletableFuture<?> prerequisite = call.takePrerequisite();
        if (prerequisite != null) {
            prerequisite.whenComplete((ignored, failure) -> {
                if (failure == null) {
                    submit(call);
                } else {
                    call.reply().completeExceptionally(Futures.unwrap(failure));
                }
            });
            return;
        }
        switch (limit.admit(call)) {
            case ADMITTED -> submitted.add(call);
            case REJECTED -> failOverLimit(call);
            case QUEUED -> {
                if (closed) {
                    limit.removeAllWaiting(this::failClosed);
                }
            }
        }
    }

    private void failOverLimit(PendingCall call) {
        String message = "overloaded: " + limit.max() + " requests of this client are in flight (maxInFlight)";
        fail(call, new OverloadedException(message, call.effect()));
    }

    private void scheduleDrain() {
        if (!tryExecute(drain)) {
            // The event loop has shut down.
            closed = true;
            drain();
        }
    }

    /** Routes the submitted requests. Once the client is closed, fails them instead, and may run on any thread. */
    public void drain() {
        submitted.drain(this::send);
        if (closed) {
            limit.removeAllWaiting(this::failClosed);
        }
    }

    private void send(PendingCall call) {
        if (closed) {
            failClosed(call);
        } else {
            retryBudget.recordRequest();
            route(call);
        }
    }

    /** Sends a request that has waited for capacity, unless too little time is left for a reply. */
    private void sendAfterWaiting(PendingCall call) {
        if (call.nanosLeft(clock.monotonicNanos()) > RetryBackoff.FIRST_NANOS) {
            send(call);
        } else {
            failOverLimit(call);
        }
    }

    private void failClosed(PendingCall call) {
        fail(call, new ConnectionException("the client was closed", call.effect()));
    }

    private void route(PendingCall call) {
        if (call.isDone()) {
            // A late reply to an earlier attempt has completed it.
            return;
        }
        long now = clock.monotonicNanos();
        long left = call.nanosLeft(now);
        ClientReply failure = call.lastFailure();
        if (closed) {
            failClosed(call);
        } else if (left <= 0 && failure != null) {
            complete(call, failure);
        } else if (left <= 0 && call.wasSendBufferFull()) {
            fail(
                    call,
                    new OverloadedException(
                            "overloaded: this client's send buffer is full; send fewer requests concurrently",
                            call.effect()));
        } else if (left <= 0) {
            fail(
                    call,
                    links.unreachable(
                            "no node" + (call.has(PIN_TO_REGION) ? " of region '" + links.region() + "'" : "")
                                    + " could be reached in time",
                            call.effect()));
        } else {
            if (call.needsVersion() && known.ring() != null) {
                Version version = call.has(ATOMIC) ? versions.nextOperationId(now) : versions.nextCellVersion(now);
                IdempotencyKey origin = new IdempotencyKey(version, now, false, versions.clientId());
                call.assignVersion(
                        new WriteAttempts(origin, call.has(ATOMIC), versions.restamper(clock::monotonicNanos)));
            }
            Link link = links.choose(call, known.ring(), limit.inFlight() > 1, now);
            call.setSendBufferFull(
                    link != null && !link.send(call, known.epoch(), now, attemptTimeoutNanos(call, left)));
            if (link == null || call.wasSendBufferFull()) {
                park(call, now);
            }
        }
    }

    /**
     * Returns how long an attempt may take before the request is also sent to another node. The time doubles with each
     * attempt.
     */
    private long attemptTimeoutNanos(PendingCall call, long leftNanos) {
        long share = leftNanos / ATTEMPT_TIME_DIVISOR;
        long baseTimeoutNanos = call.hasLongAttempts()
                ? share
                : Math.min(share, (LATE_FACTOR * latencies.quantileBoundNanos(0.99)) << Math.min(call.attempts(), 8));
        return Math.min(leftNanos, Math.max(baseTimeoutNanos, minAttemptTimeoutNanos << Math.min(call.attempts(), 8)));
    }

    private void park(PendingCall call, long notBeforeNanos) {
        call.backOffUntil(notBeforeNanos);
        parked.add(call);
    }

    /** Routes the waiting requests whose backoff has ended or whose deadline has passed. */
    private void unpark() {
        long now = clock.monotonicNanos();
        for (int i = parked.size(); i > 0; i--) {
            PendingCall call = parked.removeFirst();
            if (closed || call.isDue(now)) {
                route(call);
            } else {
                parked.add(call);
            }
        }
    }

    @Override
    public void replied(Link link, PendingCall call, ClientReply reply) {
        if (reply instanceof ClientReply.RingReply ringReply) {
            onRing(link, call, ringReply);
        }
        if (call.isDone()) {
            return;
        }
        if (call.id() % SAMPLE_ONE_IN == 0 && !call.has(SHARE_COORDINATOR) && !isLongPoll(reply)) {
            latencies.record(call.nanosSinceSent(clock.monotonicNanos()));
            latencies.decay(LATENCY_WINDOW);
        }
        ClientReply combined = call.onReply(reply);
        if (call.canRestamp()) {
            restamp(call, combined);
        } else if (combined instanceof ClientReply.One one && one.result() instanceof Failed failed) {
            failed(link, call, combined, failed.failure());
        } else if (combined instanceof ClientReply.Many many) {
            replied(link, call, many);
        } else {
            complete(call, combined);
        }
        if (reply.epoch() > known.epoch() && !(reply instanceof ClientReply.RingReply)) {
            fetchRing(link);
        }
        limit.admitWaiting(sendAfterWaiting);
    }

    /**
     * Adopts a ring and the cluster time. If the reply is slow, as after a pause of this process, its time may be as
     * old as the request. It then only bounds the previous estimate, and without one the client asks once more.
     */
    private void onRing(Link link, PendingCall call, ClientReply.RingReply reply) {
        long now = clock.monotonicNanos();
        long roundTripNanos = call.nanosSinceSent(now);
        boolean isSlow = roundTripNanos > MAX_CLOCK_ROUND_TRIP_NANOS;
        if (isSlow && known.ring() == null && !hasIgnoredSlowRing) {
            hasIgnoredSlowRing = true;
            return;
        }
        // The time in a reply from another region is less precise.
        if (!call.equals(remoteRingRequest)) {
            clockSyncedNanos = now;
            versions.syncClock(reply.wallMillis(), now, isSlow && known.ring() != null ? roundTripNanos : 0);
            leadMillis = reply.leadMillis();
        }
        if (!closed && known.adopt(reply.ring(), link, links)) {
            links.connectToRing(reply.ring(), seeds);
            firstRing.complete(reply.ring());
        }
    }

    private static boolean isLongPoll(ClientReply reply) {
        return reply instanceof ClientReply.One one && one.result() instanceof ClientReply.Invalidations;
    }

    @Override
    public void repliedLate(PendingCall call, WriteAttempts.@Nullable Attempt attempt, ClientReply reply) {
        ClientReply success = call.isDone() ? null : call.onLateReply(attempt, reply);
        if (success != null) {
            complete(call, success);
        }
    }

    /** Sends a superseded write with a higher version. Nothing has failed, so this does not count as a retry. */
    private void restamp(PendingCall call, ClientReply timeout) {
        if (call.restamp(timeout) <= MAX_IMMEDIATE_RESTAMPS) {
            route(call);
        } else {
            park(call, clock.monotonicNanos() + RetryBackoff.FIRST_NANOS);
        }
    }

    /** Handles a multi-key reply, and retries the request if a key failed. */
    private void replied(Link link, PendingCall call, ClientReply.Many all) {
        for (ClientReply.Result result : all.results()) {
            if (result instanceof Failed failed && decidesRetry(call, failed.failure())) {
                failed(link, call, all, failed.failure());
                return;
            }
        }
        complete(call, all);
    }

    /** Returns whether the failure of one key determines how a multi-key request continues. */
    private static boolean decidesRetry(PendingCall call, Failure failure) {
        if (call.has(RETRY_UNTIL_DEADLINE)) {
            return RetryBackoff.nanos(call.attempts(), failure) != RetryBackoff.NEVER;
        }
        // An oversized reply is also reported as overloaded, and a retry would fail the same way.
        return !(failure instanceof Failure.Overloaded)
                || (call.has(WAIT_FOR_CAPACITY) && !failure.equals(ClientReply.Failed.REPLY_FULL.failure()));
    }

    private void failed(Link link, PendingCall call, ClientReply reply, Failure failure) {
        ClientReply reported = call.attemptFailed(reply, failure);
        long backoffNanos = RetryBackoff.nanos(call.attempts(), failure);
        if (failure instanceof Failure.StaleRing) {
            fetchRing(link);
        }
        boolean isDrift = failure instanceof Failure.ClockDrift && failure.effect() == Failure.Effect.NONE;
        if (isDrift) {
            link.suspect(clock.monotonicNanos() + SUSPECT_NANOS);
        }
        // After the cluster time has moved forward, a new write looks so old that its deadline seems to have passed.
        boolean mayBeBehind =
                call.has(WRITE) && failure instanceof Failure.Timeout && failure.effect() == Failure.Effect.NONE;
        if (isDrift || mayBeBehind) {
            if (call.discardUnusedVersion() && isDrift) {
                versions.reset();
            }
            fetchRing(link);
        }
        // These failures are detected before any work is done, so a retry adds almost no load.
        boolean isCheap = isDrift || failure instanceof Failure.Unavailable || failure instanceof Failure.StaleRing;
        boolean isExempt = call.has(RETRY_UNTIL_DEADLINE)
                || (call.has(WAIT_FOR_CAPACITY) && failure instanceof Failure.Overloaded);
        // A retry without enough time for a reply would only turn a known outcome into an unknown one.
        if (backoffNanos == RetryBackoff.NEVER
                || !mayRetry(call, backoffNanos + RetryBackoff.FIRST_NANOS, isCheap || isExempt)) {
            complete(call, reported);
        } else if (backoffNanos == 0) {
            route(call);
        } else {
            park(call, clock.monotonicNanos() + backoffNanos);
        }
    }

    /**
     * Returns whether the request may be retried, and counts the retry if so.
     *
     * @param isFree whether the retry cannot worsen an overload, and so bypasses the retry budget
     */
    private boolean mayRetry(PendingCall call, long afterNanos, boolean isFree) {
        boolean isAllowed =
                !closed && call.nanosLeft(clock.monotonicNanos()) > afterNanos && (isFree || retryBudget.tryAcquire(1));
        if (isAllowed) {
            retries.incrementAndGet();
        }
        return isAllowed;
    }

    @Override
    public void linkReady() {
        unpark();
    }

    @Override
    public void linkLost(Link link, List<PendingCall> sent, List<PendingCall> unsent, String reason) {
        for (PendingCall call : sent) {
            call.markOutcomeUnknown();
            // Retry immediately at first, then back off: the request itself may be breaking the connections.
            long backoffNanos = call.attempts() <= 2 ? 0 : RetryBackoff.nanos(call.attempts());
            if (mayRetry(call, backoffNanos, true)) {
                park(call, clock.monotonicNanos() + backoffNanos);
            } else {
                fail(
                        call,
                        new ConnectionException(
                                "the connection to " + link.address() + " was lost before the reply: " + reason,
                                call.effect()));
            }
        }
        // No node has received these requests, so routing them again does not count as a retry.
        unsent.forEach(this::route);
        unpark();
        if (links.haveAllFailedPermanently() && !firstRing.isDone()) {
            firstRing.completeExceptionally(links.unreachable("cannot connect to any node", Effect.NONE));
        }
    }

    /** Runs periodically to handle timeouts and late replies, probe and ping nodes, and refresh the ring. */
    void sweep() {
        drain();
        long now = clock.monotonicNanos();
        boolean hasClientStalled = now - sweptNanos > CLIENT_STALL_NANOS;
        sweptNanos = now;
        if (hasClientStalled) {
            return;
        }
        for (Link link : links.all()) {
            List<PendingCall> late = null;
            link.sweep();
            for (PendingCall call : link.inFlight().values()) {
                if (call.isLate(now) || seemsStalled(link, call, now)) {
                    late = late == null ? new ArrayList<>() : late;
                    late.add(call);
                }
            }
            if (late != null) {
                link.suspect(now + SUSPECT_NANOS);
                link.markSlow(now + SUSPECT_NANOS);
                late.forEach(call -> late(call, link, now));
            } else if (link.isProbeDue(now, known.ring())) {
                probe(link, now);
            }
        }
        fetchRemoteRingIfDue(now);
        links.pingIfDue(known.epoch(), now);
        links.removeRetired();
        unpark();
        limit.removeExpired(now, this::failOverLimit);
        limit.admitWaiting(sendAfterWaiting);
        Ring ring = known.ring();
        if (ring == null
                || now - clockSyncedNanos > CLOCK_SYNC_NANOS
                || refresh.isDue(links.missingMembers(ring), now)) {
            fetchRing(null);
        }
    }

    /**
     * Returns whether the node has been silent for so long that it counts as stalled, regardless of the usual latency.
     */
    private boolean seemsStalled(Link link, PendingCall call, long now) {
        return call.nanosSinceSent(now)
                        >= Math.max(SILENCE_NANOS, minAttemptTimeoutNanos) << Math.min(call.attempts() - 1, 8)
                && call.expectsQuickReply()
                && link.isSilentSince(call);
    }

    /** Probes a suspect node with a ring request, so that no application request is delayed if it is still stalled. */
    private void probe(Link link, long now) {
        link.startProbe(now + SUSPECT_NANOS);
        PendingCall ringRequest = ringRequest(now + SUSPECT_NANOS);
        ringRequest.reply().whenComplete((reply, failure) -> {
            if (failure == null) {
                link.clearSuspicion();
            }
        });
        link.send(ringRequest, known.epoch(), now, SUSPECT_NANOS);
    }

    /** Requests the ring of another region, because a region that is cut off does not know that it has been fenced. */
    private void fetchRemoteRingIfDue(long now) {
        Ring ring = known.ring();
        if (ring != null && now - remoteRingNanos >= REMOTE_RING_NANOS) {
            remoteRingNanos = now;
            Link link = links.nextInOtherRegion(ring);
            if (link != null) {
                remoteRingRequest = ringRequest(now + RING_TIMEOUT_NANOS);
                link.send(remoteRingRequest, ring.epoch(), now, RING_TIMEOUT_NANOS);
            }
        }
    }

    private static PendingCall ringRequest(long deadlineNanos) {
        return new PendingCall(
                null,
                (id, epoch, deadline, origin) -> new ClientRequest.GetRing(id, epoch, deadline),
                READ,
                deadlineNanos);
    }

    private void late(PendingCall call, Link link, long now) {
        call.markOutcomeUnknown();
        ClientReply failure = call.lastFailure();
        // A node that replies to other requests may just be overloaded, so the retry budget applies.
        boolean isFree = link.isSilentSince(call) || (call.has(RETRY_UNTIL_DEADLINE) && !call.has(EXPENSIVE_RETRY));
        if (call.isDone()) {
            link.markOverdue(call);
        } else if (call.mayOvertakeAttempt() && !wouldCompete(call, now) && mayRetry(call, 0, isFree)) {
            call.markAttemptOverdue();
            link.markOverdue(call);
            route(call);
        } else if (call.nanosLeft(now) > 0) {
            call.waitLonger(now, minAttemptTimeoutNanos);
        } else if (failure != null) {
            link.markOverdue(call);
            complete(call, failure);
        } else {
            link.markOverdue(call);
            fail(
                    call,
                    new RequestTimeoutException(
                            "timeout: " + link.address() + " did not respond in time"
                                    + (call.effect() == Effect.NONE ? "" : "; the request may have taken effect"),
                            0,
                            0,
                            call.effect()));
        }
    }

    /**
     * Returns whether a write should keep waiting, because all nodes are slow. A retry would be no faster, and the Paxos
     * rounds of both attempts would preempt each other.
     */
    private boolean wouldCompete(PendingCall call, long now) {
        return call.has(WRITE)
                && call.nanosSinceSent(now) < Math.min(MAX_SLOW_WRITE_NANOS, call.nanosLeft(now))
                && links.connected() > 1
                && links.all().stream().filter(link -> link.isSlow(now)).count() >= links.connected();
    }

    /** Fetches the ring from the given node, or from any node if that one is null or unavailable. */
    private void fetchRing(@Nullable Link from) {
        if (fetchingRing || closed) {
            return;
        }
        fetchingRing = true;
        long now = clock.monotonicNanos();
        PendingCall call = ringRequest(now + RING_TIMEOUT_NANOS);
        call.reply().whenComplete((reply, failure) -> fetchingRing = false);
        if (from == null || !from.send(call, known.epoch(), now, RING_TIMEOUT_NANOS / ATTEMPT_TIME_DIVISOR)) {
            route(call);
        }
    }

    private void complete(PendingCall call, ClientReply reply) {
        if (reply instanceof ClientReply.One one && one.result() instanceof ClientReply.Written written) {
            versions.observe(written.version());
        }
        limit.release(call);
        call.reply().complete(reply);
    }

    private void fail(PendingCall call, MurmurException failure) {
        limit.release(call);
        call.reply().completeExceptionally(failure);
    }

    /** Starts failing all in-flight requests and closing the connections. Thread-safe. */
    public void close() {
        if (!tryExecute(this::closeOnLoop)) {
            // The application has shut its group down, so onLoopTerminated does the rest.
            closed = true;
        }
    }

    private void closeOnLoop() {
        closed = true;
        cancelSweeps.run();
        CompletableFuture<?>[] closing = links.all().stream().map(Link::close).toArray(CompletableFuture<?>[]::new);
        unpark();
        drain();
        CompletableFuture.allOf(closing).thenRun(() -> {
            cancelTerminationTask.run();
            terminated.complete(null);
        });
    }

    /** Fails the remaining requests, which can no longer time out. */
    private void onLoopTerminated() {
        closed = true;
        links.all()
                .forEach(link -> link.inFlight().values().forEach(call -> {
                    call.markOutcomeUnknown();
                    failClosed(call);
                }));
        unpark();
        drain();
        terminated.complete(null);
    }

    /** Runs the action once the router has closed: on the event loop, or after that has terminated. Thread-safe. */
    public void whenClosed(Runnable action) {
        terminated.thenRun(action);
    }

    /** Blocks until {@link #close} has finished. Thread-safe. */
    public void awaitClosed() {
        terminated.join();
    }

    /** Throws {@link IllegalStateException} on the client's event loop, where blocking would deadlock. */
    public void checkBlockingAllowed() {
        checkState(
                !inEventLoop(),
                "a blocking call on the client's event loop would deadlock; use the asynchronous API instead");
    }

    /** Queues a task for the event loop. Returns false if the event loop has terminated. */
    public boolean tryExecute(Runnable task) {
        try {
            environment().execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }
}
