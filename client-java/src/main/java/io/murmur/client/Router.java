package io.murmur.client;

import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.transport.Opening;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Way of each call to an owner of its key, and to another node when that one fails it or takes much longer than usual, for as long as there is time. That does no harm: a write has a version before it is first sent, and takes effect once. On the client's loop alone, but for {@link
 * #submit}.
 */
final class Router implements Link.Listener {

    private static final long SWEEP_MILLIS = 10;

    /** When a sweep comes so late, this client has stood still, and not the nodes: their answers are waiting to be read. */
    private static final long STANDSTILL_NANOS = TimeUnit.MILLISECONDS.toNanos(4 * SWEEP_MILLIS);

    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SUSPECT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RING_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** So often nodes are asked for the time, since no two clocks run alike. */
    private static final long CLOCK_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The first attempts get this share of the call's time at most, so that there is time for another when a node has stopped. */
    private static final int ATTEMPT_SHARE = 3;

    /** One answer in so many is timed. */
    private static final int TIMED = 1 << 3;

    /** What stands for a node while none is known. */
    private static final NodeId NO_NODE = new NodeId(0, 0);

    private final EventLoop loop;
    private final Clock clock;
    private final int maxInFlight;
    private final long leastPatienceNanos;
    private final RetryBudget retryBudget = new RetryBudget();
    private final Stamps stamps = new Stamps(new SplittableRandom());
    private final AnswerTimes pace = new AnswerTimes();
    private final Links links;
    private final List<String> seeds;
    private final @Nullable CallObserver observer;

    /** Calls that no node can take now, or that wait out a backoff. */
    private final Deque<PendingCall> parked = new ArrayDeque<>();

    private final CompletableFuture<Ring> firstRing = new CompletableFuture<>();

    private final Queue<PendingCall> submitted = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean drainIsDue = new AtomicBoolean();
    private final AtomicInteger pending = new AtomicInteger();
    private final Runnable drain = this::drain;

    private final KnownRing known;
    private volatile long leadMillis;
    private boolean fetchingRing;
    private long toldTimeNanos;
    private long sweptNanos;
    private volatile boolean closed;
    private final AtomicLong retries = new AtomicLong();

    /** @param leastPatience no answer is late before */
    Router(
            EventLoop loop,
            Opening opening,
            @Nullable String zone,
            int maxInFlight,
            Duration leastPatience,
            List<String> seeds,
            @Nullable CallObserver observer) {
        this.loop = loop;
        this.clock = opening.clock();
        this.maxInFlight = maxInFlight;
        this.leastPatienceNanos = leastPatience.toNanos();
        this.seeds = List.copyOf(seeds);
        this.observer = observer;
        this.known = new KnownRing();
        this.links = new Links(opening.objecting(known::objection), loop, zone, this);
    }

    void start() {
        loop.execute(() -> {
            seeds.forEach(links::add);
            fetchRing(null);
            loop.scheduleAtFixedRate(this::sweep, SWEEP_MILLIS, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
        });
    }

    /** Returns the connections to the nodes. */
    Links links() {
        return links;
    }

    EventLoop loop() {
        return loop;
    }

    /** Returns whether any call is waiting for a backoff to end or for a node to become available. */
    boolean hasParkedCalls() {
        return !parked.isEmpty();
    }

    CompletableFuture<Ring> firstRing() {
        return firstRing;
    }

    @Nullable
    Ring ring() {
        return known.ring();
    }

    int connectedNodes() {
        return links.connected();
    }

    /** Returns how far versions and expiry times are ahead of the real time. Thread-safe. */
    long leadMillis() {
        return leadMillis;
    }

    long retries() {
        return retries.get();
    }

    /** Whether the client has been closed. */
    boolean isClosed() {
        return closed;
    }

    /** Whether the current thread is the client's own. */
    boolean isOwnThread() {
        return loop.inEventLoop();
    }

    /** Has an observer told of a call that begins now and ends with this future, which is returned. On the caller's thread. */
    <T> CompletableFuture<T> observed(String operation, String cache, CompletableFuture<T> answer) {
        if (observer != null) {
            CallObserver.Observation observation = observer.begin(operation, cache);
            answer.whenComplete((ignored, failure) -> observation.end(failure));
        }
        return answer;
    }

    /** Takes a call over. From any thread; calls made together are handed over together. */
    void submit(PendingCall call) {
        call.markCounted();
        if (pending.incrementAndGet() > maxInFlight) {
            fail(
                    call,
                    new MurmurException.Overloaded(
                            "overloaded: " + maxInFlight + " calls of this client are in flight (maxInFlight)",
                            Effect.NONE));
            return;
        }
        submitted.add(call);
        if (drainIsDue.compareAndSet(false, true)) {
            try {
                loop.execute(drain);
            } catch (RejectedExecutionException e) {
                // The client was closed and its thread has ended.
                drain();
            }
        }
    }

    /** Routes what was submitted; once the client is closed, fails it, and then on any thread. */
    void drain() {
        drainIsDue.set(false);
        for (PendingCall call = submitted.poll(); call != null; call = submitted.poll()) {
            if (closed) {
                failClosed(call);
            } else {
                retryBudget.earn();
                route(call);
            }
        }
    }

    private void failClosed(PendingCall call) {
        fail(call, new MurmurException.ConnectionLost("the client was closed", call.effect()));
    }

    private void route(PendingCall call) {
        long now = clock.monotonicNanos();
        long left = call.nanosLeft(now);
        ClientReply failure = call.lastFailure();
        if (closed) {
            failClosed(call);
        } else if (left <= 0 && failure != null) {
            complete(call, failure);
        } else if (left <= 0 && call.foundNoRoom()) {
            fail(
                    call,
                    new MurmurException.Overloaded(
                            "overloaded: this client has more to send than the nodes take; send less at once",
                            call.effect()));
        } else if (left <= 0) {
            fail(call, links.unreachable("no node could be reached in time", call.effect()));
        } else {
            if (call.needsVersion() && known.ring() != null) {
                call.begin(call.isAtomic() ? stamps.name(now) : stamps.next(nameFor(call), now), now);
            }
            Link link = links.choose(call, known.ring(), now);
            call.noteNoRoom(link != null && !link.send(call, known.epoch(), now, patience(call, left)));
            if (link == null || call.foundNoRoom()) {
                park(call, now);
            }
        }
    }

    /** How long an attempt may take before another node is asked as well: each time twice as long as before. */
    private long patience(PendingCall call, long leftNanos) {
        long share = leftNanos / ATTEMPT_SHARE;
        long usual = call.prefersFirstOwner()
                ? share
                : Math.min(share, pace.lateAfterNanos() << Math.min(call.attempts(), 8));
        return Math.min(leftNanos, Math.max(usual, leastPatienceNanos << Math.min(call.attempts(), 8)));
    }

    /** In the name of the key's first owner: so nodes know few names, and all clients use the same. */
    private NodeId nameFor(PendingCall call) {
        Ring ring = known.ring();
        Key key = call.key();
        return ring == null || key == null
                ? NO_NODE
                : ring.owners(ring.partitionOf(key.slot())).get(0);
    }

    private void park(PendingCall call, long notBeforeNanos) {
        call.backOffUntil(notBeforeNanos);
        parked.add(call);
    }

    /** Routes what waited for a node, or has waited long enough. */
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
        if (reply instanceof ClientReply.RingReply answer) {
            toldTimeNanos = clock.monotonicNanos();
            stamps.learn(answer.wallMillis(), toldTimeNanos);
            leadMillis = answer.leadMillis();
            if (known.adopt(answer.ring(), link, links)) {
                links.leadTo(answer.ring(), seeds);
                firstRing.complete(answer.ring());
            }
        }
        if (call.isOver()) {
            return;
        }
        if (call.id() % TIMED == 0) {
            pace.note(call.nanosSinceSent(clock.monotonicNanos()));
        }
        if (reply instanceof ClientReply.One one && one.result() instanceof Failed failed) {
            failed(link, call, reply, failed.failure());
        } else if (reply instanceof ClientReply.Many many) {
            replied(link, call, many);
        } else {
            complete(call, reply);
        }
        if (reply.epoch() > known.epoch() && !(reply instanceof ClientReply.RingReply)) {
            fetchRing(link);
        }
    }

    /** A failure may say that the call was refused, which its earlier attempts were not; so only what is done is taken. */
    @Override
    public void repliedLate(Link link, PendingCall call, ClientReply reply) {
        boolean hasFailed = (reply instanceof ClientReply.One one && one.result() instanceof Failed)
                || (reply instanceof ClientReply.Many many
                        && many.results().stream().anyMatch(Failed.class::isInstance));
        if (!hasFailed && !call.isOver() && !call.isAtomic()) {
            complete(call, reply);
        }
    }

    /** Of several keys those that have failed are asked for again, with all the others: that does no harm either. */
    private void replied(Link link, PendingCall call, ClientReply.Many reply) {
        ClientReply.Many all = call.together(reply);
        for (ClientReply.Result result : all.results()) {
            // Too large a reply is called overloaded as well, and would be so again.
            if (result instanceof Failed failed && !(failed.failure() instanceof Failure.Overloaded)) {
                failed(link, call, all, failed.failure());
                return;
            }
        }
        complete(call, all);
    }

    private void failed(Link link, PendingCall call, ClientReply reply, Failure failure) {
        call.attemptFailed(reply, failure);
        long backoffNanos = RetryPause.nanos(call.attempts(), failure);
        if (failure instanceof Failure.StaleRing) {
            fetchRing(link);
        }
        boolean isDrift = failure instanceof Failure.ClockDrift && failure.effect() == Effect.NONE;
        if (isDrift) {
            link.suspect(clock.monotonicNanos() + SUSPECT_NANOS);
        }
        // After the cluster time has moved forward, a new write looks so old that its deadline seems to have passed.
        boolean mayBeBehind = call.isWrite() && failure instanceof Failure.Timeout && failure.effect() == Effect.NONE;
        if (isDrift || mayBeBehind) {
            if (call.discardUnusedVersion() && isDrift) {
                stamps.forget();
            }
            fetchRing(link);
        }
        // Who is refused before anything is done costs nothing but the question.
        boolean isCheap = isDrift || failure instanceof Failure.Unavailable || failure instanceof Failure.StaleRing;
        // An attempt that has no time to be answered would only make unknown what is known.
        if (backoffNanos == RetryPause.NEVER || !mayRetry(call, backoffNanos + RetryPause.FIRST_NANOS, isCheap)) {
            complete(call, reply);
        } else if (backoffNanos == 0) {
            route(call);
        } else {
            park(call, clock.monotonicNanos() + backoffNanos);
        }
    }

    /**
     * Whether the call may be sent once more; counts it.
     *
     * @param isFree whether that cannot add to an overload
     */
    private boolean mayRetry(PendingCall call, long afterNanos, boolean isFree) {
        boolean may = !closed && call.nanosLeft(clock.monotonicNanos()) > afterNanos && (isFree || retryBudget.spend());
        if (may) {
            retries.incrementAndGet();
        }
        return may;
    }

    @Override
    public void linkReady() {
        unpark();
    }

    @Override
    public void linkLost(Link link, List<PendingCall> sent, List<PendingCall> unsent, String reason) {
        for (PendingCall call : sent) {
            call.leftOpen();
            // At once elsewhere; more slowly when that breaks as well, or it may be the call that breaks them.
            long backoffNanos = call.attempts() <= 2 ? 0 : RetryPause.nanos(call.attempts());
            if (mayRetry(call, backoffNanos, true)) {
                park(call, clock.monotonicNanos() + backoffNanos);
            } else {
                fail(
                        call,
                        new MurmurException.ConnectionLost(
                                "the connection to " + link.address() + " broke before the answer: " + reason,
                                call.effect()));
            }
        }
        // Nobody has seen these: to send them elsewhere is no retry.
        unsent.forEach(this::route);
        unpark();
        if (links.isHopeless() && !firstRing.isDone()) {
            firstRing.completeExceptionally(links.unreachable("no node can be spoken to", Effect.NONE));
        }
    }

    /** Finds the calls whose time, or whose attempt's time, is over. */
    void sweep() {
        long now = clock.monotonicNanos();
        boolean hasStoodStill = now - sweptNanos > STANDSTILL_NANOS;
        sweptNanos = now;
        if (hasStoodStill) {
            return;
        }
        for (Link link : links.all()) {
            List<PendingCall> late = null;
            link.sweep();
            for (PendingCall call : link.inFlight().values()) {
                if (call.isLate(now) || isUnheard(link, call, now)) {
                    late = late == null ? new ArrayList<>() : late;
                    late.add(call);
                }
            }
            if (late != null) {
                link.suspect(now + SUSPECT_NANOS);
                late.forEach(call -> late(call, link, now));
            } else if (link.isToBeAskedAgain(now)) {
                askAgain(link, now);
            }
        }
        links.removeRetired();
        unpark();
        if (known.ring() == null || now - toldTimeNanos > CLOCK_NANOS) {
            fetchRing(null);
        }
    }

    /** Whether a node has said nothing for so long that it has stopped rather than being slow, however long answers usually take. */
    private boolean isUnheard(Link link, PendingCall call, long now) {
        return call.nanosSinceSent(now)
                        >= Math.max(SILENCE_NANOS, leastPatienceNanos) << Math.min(call.attempts() - 1, 8)
                && call.expectsQuickReply()
                && link.isSilentSince(call);
    }

    /** One question finds out whether a suspect node answers again. Calls that did would be late once more, all those of a moment. */
    private void askAgain(Link link, long now) {
        link.suspect(now + SUSPECT_NANOS);
        PendingCall question = question(now + SUSPECT_NANOS);
        question.reply().whenComplete((reply, failure) -> {
            if (failure == null) {
                link.trust();
            }
        });
        link.send(question, known.epoch(), now, SUSPECT_NANOS);
    }

    private static PendingCall question(long deadlineNanos) {
        return new PendingCall(
                null,
                (id, epoch, deadline, origin) -> new ClientRequest.GetRing(id, epoch, deadline),
                false,
                false,
                deadlineNanos);
    }

    private void late(PendingCall call, Link link, long now) {
        call.leftOpen();
        ClientReply failure = call.lastFailure();
        // A node that answers others is merely slow, perhaps from all there is to do.
        if (mayRetry(call, 0, link.isSilentSince(call))) {
            link.giveUp(call);
            route(call);
        } else if (call.nanosLeft(now) > 0) {
            call.waitLonger(now, leastPatienceNanos);
        } else if (failure != null) {
            link.giveUp(call);
            complete(call, failure);
        } else {
            link.giveUp(call);
            fail(
                    call,
                    new MurmurException.Timeout(
                            "timeout: " + link.address() + " did not answer in time", 0, 0, call.effect()));
        }
    }

    /** Asks the node that has shown to know a newer ring, or any when that cannot be asked. */
    private void fetchRing(@Nullable Link from) {
        if (fetchingRing || closed) {
            return;
        }
        fetchingRing = true;
        long now = clock.monotonicNanos();
        PendingCall call = question(now + RING_NANOS);
        call.reply().whenComplete((reply, failure) -> fetchingRing = false);
        if (from == null || !from.send(call, known.epoch(), now, RING_NANOS / ATTEMPT_SHARE)) {
            route(call);
        }
    }

    private void complete(PendingCall call, ClientReply reply) {
        if (reply instanceof ClientReply.One one && one.result() instanceof ClientReply.Written written) {
            stamps.observe(written.version());
        }
        settled(call);
        call.reply().complete(reply);
    }

    private void fail(PendingCall call, MurmurException why) {
        settled(call);
        call.reply().completeExceptionally(why);
    }

    private void settled(PendingCall call) {
        if (call.settle()) {
            pending.decrementAndGet();
        }
    }

    /** Fails what is on its way and closes the connections. */
    void close() {
        closed = true;
        links.all().forEach(Link::close);
        unpark();
    }
}
