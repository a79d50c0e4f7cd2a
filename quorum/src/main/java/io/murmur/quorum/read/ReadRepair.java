package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace.Ask;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.Pending;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ResponseTracker;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The second half of gets whose owners disagreed: the greatest cell found is made durable at as many owners as the level needs
 * <i>before</i> it is answered. Whoever reads next meets one of them, so quorum reads never go back in time (invariant 3). An owner that
 * refuses is replaced by another at once. When the ring moves on the whole read starts again: what was read by the former is no majority
 * of the new one.
 *
 * <h2>Reads that share it</h2>
 *
 * <p>A read of the same key that has found this cell or a lesser one is answered with it as well, once it is durable. It has read before,
 * so all that was acknowledged before it began is no greater than what it found, and what is answered becomes durable before it is. The
 * owners that it heard of are told as well, so that it depends on none that it would not have depended on alone. Each read has its own
 * deadline, and each is told of a failure.
 *
 * <p>One that has found a greater cell must not be answered with a lesser. Such reads wait, and are repaired together when this has ended,
 * or when it takes too long.
 */
final class ReadRepair implements Pending {

    /** The read that it began with: its track notes who is asked. */
    private final ReadCall call;

    private final Registry repairs;
    private final CallContext context;
    private final Cell merged;
    private final ResponseTracker tally;
    private final long id;
    private final long startedNanos;

    /** The reads that are answered with it. */
    private final Set<Waiting> reads = new LinkedHashSet<>();
    /** Those that have found a greater cell. */
    private final Set<Waiting> next = new LinkedHashSet<>();

    /** Owners that are believed dead or have refused. */
    private int lost;
    /** Owners that hold the written cell or were told to. */
    private int toldToHold;
    /** The newest ring by which an owner has refused. */
    private long refusedByEpoch;

    private boolean ended;
    private @Nullable Failure refusal;
    private @Nullable Timer patience;

    /** A read, until its deadline. */
    private final class Waiting {
        private final Disagreement found;
        private final Timer deadline;

        private Waiting(Disagreement found) {
            this.found = found;
            this.deadline =
                    context.times().awaitOutcome(found.call().track(), () -> readAnew(this), () -> expire(this));
        }
    }

    ReadRepair(Registry repairs, Disagreement first) {
        this.repairs = repairs;
        this.call = first.call();
        this.context = call.context();
        this.merged = first.cell();
        this.lost = first.lost();
        this.refusal = first.refusal();
        this.tally = new ResponseTracker(
                call.placement(), call.requirement(), call.placement().all() & ~lost);
        this.id = context.calls().nextId();
        this.startedNanos = context.now();
    }

    @Override
    public TraceRecorder track() {
        return call.track();
    }

    @Override
    public ReplicaPlan placement() {
        return call.placement();
    }

    void start(Disagreement first) {
        context.calls().await(id, this);
        answerTo(first);
    }

    /** Unless it is of another ring, or takes so long that it may never end. */
    boolean mayBeJoinedBy(Disagreement found) {
        return found.call().placement().epoch() == call.placement().epoch()
                && context.now() - startedNanos < repairs.patienceNanos;
    }

    void write(Disagreement found) {
        if (Cell.compare(found.cell(), merged) <= 0) {
            context.counters().countSharedRepair();
            answerTo(found);
            return;
        }
        next.add(new Waiting(found));
        if (patience == null) {
            long usedNanos = context.now() - startedNanos;
            patience = context.timers()
                    .after(Duration.ofNanos(Math.max(0, repairs.patienceNanos - usedNanos)), this::losePatience);
        }
    }

    private void answerTo(Disagreement found) {
        reads.add(new Waiting(found));
        int stale = found.stale();
        if (Cell.compare(found.cell(), merged) == 0) {
            hold(found.holders());
        } else {
            stale |= found.holders();
        }
        // They have just answered.
        expectOf(stale & ~toldToHold);
        send(stale & ~toldToHold, Reason.DISAGREEMENT);
        advance();
    }

    private void hold(int holders) {
        toldToHold |= holders;
        for (int place = 0; place < call.placement().size(); place++) {
            if ((holders & (1 << place)) != 0) {
                tally.acknowledge(place);
            }
        }
    }

    private void expectOf(int owners) {
        lost &= ~owners;
        for (int place = 0; place < call.placement().size(); place++) {
            if ((owners & (1 << place)) != 0) {
                tally.expect(place);
            }
        }
    }

    private void send(int stale, Reason why) {
        toldToHold |= stale;
        // Not until the first read's deadline: others may wait for longer.
        context.requests()
                .repair(
                        call.track(),
                        call.placement(),
                        stale,
                        new PeerRequest.Write(
                                id,
                                call.placement().epoch(),
                                startedNanos + repairs.longestNanos,
                                call.track().key(),
                                merged),
                        why);
    }

    @Override
    public void receive(long replyId, int place, PeerReply reply) {
        if (ended || replyId != id) {
            return;
        }
        switch (reply) {
            // Or a greater one, that nobody had prepared before this one came: as good for whoever reads or prepares
            // next.
            case PeerReply.WriteReply ignored -> tally.acknowledge(place);
            case PeerReply.BallotRejected ignored -> outbid(place);
            case PeerReply.Refused refused -> refused(place, refused);
            case PeerReply.ReadReply ignored -> {}
            case PeerReply.DigestReply ignored -> {}
            case PeerReply.Recalled ignored -> {}
            case PeerReply.HintStored ignored -> {}
            case PeerReply.Promised ignored -> {}
            case PeerReply.Accepted ignored -> {}
        }
        advance();
    }

    /**
     * It is held, below a promise, or below a greater cell that may hide one. Were it answered, an atomic operation under way could still
     * take effect without it.
     */
    private void outbid(int place) {
        if (call.isOrdered()) {
            end(ReadCall::inOrder);
        } else {
            tally.acknowledge(place);
        }
    }

    private void refused(int place, PeerReply.Refused reply) {
        int bit = 1 << place;
        if ((tally.acknowledged() & bit) != 0) {
            return;
        }
        if (reply.failure() instanceof Failure.StaleRing) {
            refusedByEpoch = Math.max(refusedByEpoch, reply.epoch());
        }
        lost |= bit;
        tally.lose(place);
        refusal = QuorumFailures.telling(refusal, reply.failure());
        send(call.replacements(toldToHold | lost, toldToHold & ~lost), Reason.REPLACEMENT);
    }

    @Override
    public void ringChanged() {
        if (context.plans().isOutdated(call.placement())) {
            end(ReadRepair::readAgain);
        } else {
            advance();
        }
    }

    private static void readAgain(ReadCall call) {
        call.context().counters().countReroute();
        new PendingRead(call.again(Reason.RING_CHANGE)).start();
    }

    private void advance() {
        if (ended) {
            return;
        }
        if (tally.isMet()) {
            int holders = tally.acknowledged();
            end(read -> read.answer(merged, holders));
        } else if (tally.isHopeless()) {
            if (context.plans().isOutdated(call.placement())) {
                end(ReadRepair::readAgain);
            } else if (!context.plans().isYetToCome(refusedByEpoch)) {
                end(read -> read.fail(failure(read)));
            }
        }
    }

    private void leave(Waiting read) {
        reads.remove(read);
        next.remove(read);
        if (reads.isEmpty()) {
            end(none -> {});
        }
    }

    /** An owner that is to hold what was found may have stopped meanwhile: others may do as well. */
    private void readAnew(Waiting read) {
        leave(read);
        new PendingRead(read.found.call().again(Reason.REPLACEMENT)).start();
    }

    private void expire(Waiting read) {
        leave(read);
        ReadCall late = read.found.call();
        late.track().timedOut(Ask.REPAIR);
        late.fail(failure(late));
    }

    private Failure failure(ReadCall read) {
        return refusal != null && tally.isHopeless() ? refusal : read.timeout(tally.acknowledged());
    }

    /** Whoever has found a greater cell waits for it no longer. */
    private void losePatience() {
        repairs.close(this, call);
        release();
    }

    private void end(Consumer<ReadCall> answer) {
        ended = true;
        context.calls().close(id);
        repairs.close(this, call);
        if (patience != null) {
            patience.cancel();
        }
        taken(reads).forEach(found -> answer.accept(found.call()));
        release();
    }

    private void release() {
        // The greatest first, so that all others can share its repair.
        taken(next)
                .sorted(Comparator.comparing(Disagreement::cell, Cell::compare).reversed())
                .forEach(found -> {
                    if (context.plans().isOutdated(call.placement())) {
                        readAgain(found.call());
                    } else {
                        repairs.repair(found);
                    }
                });
    }

    private static Stream<Disagreement> taken(Collection<Waiting> from) {
        List<Waiting> taken = List.copyOf(from);
        from.clear();
        taken.forEach(waiting -> waiting.deadline.cancel());
        return taken.stream().map(waiting -> waiting.found);
    }

    /**
     * The blocking repairs that a shard has in flight. Reads of one key at one level share a repair, and reads that found a
     * greater cell wait together for the next one. So the cost of repairing a hot key does not grow with its reads.
     */
    static final class Registry {

        /** For how long others may join a repair, as a share of the longest read: one that is stuck must not keep them all. */
        private static final int PATIENCE_SHARE = 16;

        /** At another level other owners may have to hold it. */
        private record Subject(Key key, Level level) {}

        private final Map<Subject, ReadRepair> underway = new HashMap<>();

        /** How long owners are to try: until no read can be waiting that began before the repair. */
        private final long longestNanos;

        private final long patienceNanos;

        Registry(long longestNanos) {
            this.longestNanos = longestNanos;
            this.patienceNanos = CallTimes.shareOf(longestNanos, PATIENCE_SHARE);
        }

        /** Has as many owners as the level needs hold what was found, and answers the read. */
        void repair(Disagreement found) {
            Subject subject = subject(found.call());
            ReadRepair former = underway.get(subject);
            if (former != null && former.mayBeJoinedBy(found)) {
                former.write(found);
            } else {
                ReadRepair first = new ReadRepair(this, found);
                underway.put(subject, first);
                first.start(found);
            }
        }

        /** Whoever comes now does not join it any more. */
        void close(ReadRepair repair, ReadCall call) {
            underway.remove(subject(call), repair);
        }

        private static Subject subject(ReadCall call) {
            return new Subject(call.track().key(), call.track().level());
        }
    }
}
