package io.murmur.quorum.call;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Changed;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.Answer;
import io.murmur.protocol.Trace.Ask;
import io.murmur.protocol.Trace.Outcome;
import io.murmur.protocol.Trace.Reason;
import io.murmur.protocol.Trace.Step;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One key's call from its beginning to its answer: what it is, who waits for it, and who was asked what when and answered what when.
 *
 * <p>Which call will be slow is known when it has been, so every call notes its steps: three numbers and the node, in two small arrays,
 * without a thought for who may read them. Records and texts are made of them when somebody asks for the {@link #trace()}.
 *
 * <p>Outlives the call while answers come late, and in {@link SlowCalls}. So it holds neither what was read or written nor, once it has
 * answered, who waited.
 */
public final class TraceRecorder {

    /** Who waits for a key's result, to be told once. */
    public interface Caller {
        /** @param track null when the call was refused before it began */
        void answer(Result result, @Nullable TraceRecorder track);

        /**
         * Answers a call that is rejected before it starts.
         *
         * @param refusal the reason, or null if the key's cache does not exist
         */
        default void reject(Key key, @Nullable Failure refusal) {
            answer(new Failed(refusal == null ? QuorumFailures.unknownCache(key.cache()) : refusal), null);
        }
    }

    /** Of each step: asked at, answered at, and the rest in bits. */
    private static final int NUMBERS = 3;

    private static final long UNDERWAY = -1;

    private static final int BITS = 4;
    private static final int MASK = (1 << BITS) - 1;
    private static final int REASON_SHIFT = BITS;
    private static final int ANSWER_SHIFT = 2 * BITS;
    private static final int ATTEMPT_SHIFT = 3 * BITS;

    /** Of a refusal's words, in characters. */
    static final int MAX_DETAIL = 256;

    private static final Ask[] ASKS = Ask.values();
    private static final Reason[] REASONS = Reason.values();
    private static final Answer.Plain[] ANSWERS = Answer.Plain.values();

    private final Key key;
    private final Level level;
    private final long startedNanos;
    private final long deadlineNanos;
    private final CallContext context;
    private final Trace.Kind kind;
    private @Nullable Caller caller;
    private int partition;
    private int attempt = 1;
    private Reason reason = Reason.LEVEL;

    /** When the attempt was begun: its requests leave together, so the clock is not asked for each. */
    private int begunMicros;

    private NodeId[] nodes;
    private int[] numbers;
    private int size;
    private int omitted;

    /** By step; most calls have none. */
    private Map<Integer, NodeId> targets = Map.of();

    private Map<Integer, Failure> refusals = Map.of();

    /** How long the call took, once it has been answered. */
    private long tookNanos = UNDERWAY;

    private int owners;
    private @Nullable Failure failure;

    /** A call that begins now, and counts as pending until it {@link #end}s. */
    public TraceRecorder(
            CallContext context,
            Trace.Kind kind,
            Key key,
            Level level,
            ReplicaPlan placement,
            long startedNanos,
            long deadlineNanos,
            Caller caller) {
        this.context = context;
        this.kind = kind;
        this.key = key;
        this.level = level;
        this.partition = placement.partition();
        this.startedNanos = startedNanos;
        this.deadlineNanos = deadlineNanos;
        this.caller = caller;
        this.nodes = new NodeId[placement.size()];
        this.numbers = new int[placement.size() * NUMBERS];
        context.begun();
    }

    public Key key() {
        return key;
    }

    public Level level() {
        return level;
    }

    public long startedNanos() {
        return startedNanos;
    }

    public long deadlineNanos() {
        return deadlineNanos;
    }

    boolean isUnderway() {
        return tookNanos == UNDERWAY;
    }

    /** From its beginning to its answer; less than nothing before that. */
    public long tookNanos() {
        return tookNanos;
    }

    /** Why the requests of this attempt are made that the level needs. */
    public Reason reason() {
        return reason;
    }

    /** The call is begun anew, maybe by another ring. */
    public void beginAgain(Reason why, ReplicaPlan placement) {
        attempt++;
        reason = why;
        begunMicros = micros();
        partition = placement.partition();
    }

    /** A node is asked; another one than this, or this one's own copy. */
    void asked(NodeId node, PeerRequest request, Reason why) {
        switch (request) {
            case PeerRequest.Read ignored -> asked(node, Ask.CELL, why);
            case PeerRequest.ReadDigest ignored -> asked(node, Ask.DIGEST, why);
            case PeerRequest.Write ignored -> asked(node, writeIsFor(), why);
            case PeerRequest.Hint hint -> askedForHint(node, hint.target());
            case PeerRequest.Prepare ignored -> asked(node, Ask.PREPARE, why);
            case PeerRequest.Accept ignored -> asked(node, Ask.ACCEPT, why);
        }
    }

    private void asked(NodeId node, Ask ask, Reason why) {
        note(node, ask, why, why == reason ? begunMicros : micros(), Answer.Plain.NONE);
    }

    /** When the call began, another owner was asked for a digest, and the own cell was found. */
    public void readInBatch(NodeId other) {
        asked(other, Ask.DIGEST, reason);
        note(context.environment().self(), Ask.CELL, reason, begunMicros, Answer.Plain.CELL);
        numbers[(size - 1) * NUMBERS + 1] = begunMicros;
    }

    /**
     * When the call began, an owner was sent the cell.
     *
     * @param answeredNanos when it has said that it holds it, if it has
     */
    public void writtenInBatch(NodeId owner, boolean isHeld, long answeredNanos) {
        note(owner, Ask.WRITE, reason, begunMicros, isHeld ? Answer.Plain.HELD : Answer.Plain.NONE);
        if (isHeld) {
            numbers[(size - 1) * NUMBERS + 1] = microsAt(answeredNanos);
        }
    }

    /** The call was answered, and soon, before it got this track. */
    public void endedInBatch() {
        caller = null;
        tookNanos = 0;
        context.ended();
    }

    /** A write of a write's cell, or of what a read has found. */
    private Ask writeIsFor() {
        return kind == Trace.Kind.GET ? Ask.REPAIR : Ask.WRITE;
    }

    /** A node, maybe this one, is asked to keep the cell for an owner. */
    void askedForHint(NodeId node, NodeId owner) {
        asked(node, Ask.HINT, Reason.ABSENCE);
        if (omitted == 0) {
            targets = targets.isEmpty() ? new HashMap<>() : targets;
            targets.put(size - 1, owner);
        }
    }

    /** Owners are not asked, since they are believed to be away. */
    public void foundAway(ReplicaPlan placement, int places) {
        for (int place = 0; place < placement.size(); place++) {
            if ((places & (1 << place)) != 0) {
                note(placement.node(place), firstAsk(), reason, begunMicros, Answer.Plain.AWAY);
            }
        }
    }

    /** What owners are asked first. */
    private Ask firstAsk() {
        return switch (kind) {
            case GET -> Ask.CELL;
            case PUT, DELETE -> Ask.WRITE;
            case CHANGE -> Ask.PREPARE;
        };
    }

    private void note(NodeId node, Ask ask, Reason why, int atMicros, Answer.Plain answer) {
        if (size == Trace.MAX_STEPS) {
            omitted++;
            return;
        }
        if (size == nodes.length) {
            int capacity = Math.min(2 * size + 1, Trace.MAX_STEPS);
            nodes = Arrays.copyOf(nodes, capacity);
            numbers = Arrays.copyOf(numbers, capacity * NUMBERS);
        }
        int at = size * NUMBERS;
        nodes[size++] = node;
        numbers[at] = atMicros;
        numbers[at + 1] = Step.NEVER;
        numbers[at + 2] =
                ask.code() | why.code() << REASON_SHIFT | answer.code() << ANSWER_SHIFT | attempt << ATTEMPT_SHIFT;
    }

    /** A node has answered. One that answers twice is heard once. */
    void answered(NodeId node, PeerReply reply) {
        switch (reply) {
            case PeerReply.ReadReply is ->
                settle(open(node, Ask.CELL), is.cell() == null ? Answer.Plain.NOTHING : Answer.Plain.CELL);
            case PeerReply.DigestReply is ->
                settle(open(node, Ask.DIGEST), is.digest() == null ? Answer.Plain.NOTHING : Answer.Plain.DIGEST);
            case PeerReply.WriteReply written ->
                settle(
                        open(node, writeIsFor()),
                        written.superseding() == null ? Answer.Plain.HELD : Answer.Plain.GREATER);
            case PeerReply.HintStored ignored -> settle(open(node, Ask.HINT), Answer.Plain.HELD);
            case PeerReply.Promised ignored -> settle(open(node, Ask.PREPARE), Answer.Plain.PROMISED);
            case PeerReply.Accepted ignored -> settle(open(node, Ask.ACCEPT), Answer.Plain.HELD);
            case PeerReply.BallotRejected ignored -> settle(open(node, null), Answer.Plain.OUTBID);
            case PeerReply.Recalled ignored -> settle(open(node, writeIsFor()), Answer.Plain.GREATER);
            case PeerReply.Refused refused -> {
                int step = open(node, null);
                if (step >= 0) {
                    settle(step, Answer.Refused.CODE);
                    refusals = refusals.isEmpty() ? new HashMap<>() : refusals;
                    refusals.put(step, bounded(refused.failure()));
                }
            }
        }
    }

    /** What is kept of a refusal, since others word it. */
    private static Failure bounded(Failure failure) {
        return switch (failure) {
            case Failure.StorageFailed f -> new Failure.StorageFailed(cut(f.detail()), f.effect());
            case Failure.Overloaded f -> new Failure.Overloaded(cut(f.where()));
            case Failure.BadRequest f -> new Failure.BadRequest(cut(f.detail()));
            case Failure.Forbidden f -> new Failure.Forbidden(cut(f.detail()));
            case Failure.CacheFull f -> f;
            case Failure.Unavailable f -> f;
            case Failure.Timeout f -> f;
            case Failure.StaleRing f -> f;
            case Failure.ClockDrift f -> f;
        };
    }

    private static String cut(String detail) {
        return detail.length() <= MAX_DETAIL ? detail : detail.substring(0, MAX_DETAIL);
    }

    /** This node has said whether it keeps the hint that it was asked for. */
    void answeredForHint(NodeId owner, boolean isKept) {
        int step = open(context.environment().self(), Ask.HINT);
        while (step >= 0 && !owner.equals(targets.get(step))) {
            step = open(context.environment().self(), Ask.HINT, step);
        }
        settle(step, isKept ? Answer.Plain.HELD : Answer.Plain.NOT_KEPT);
    }

    private int open(NodeId node, @Nullable Ask ask) {
        return open(node, ask, size);
    }

    /**
     * The latest step of this attempt that a node has yet to answer, or -1.
     *
     * @param ask what it was asked; null for anything
     * @param before earlier than this step
     */
    private int open(NodeId node, @Nullable Ask ask, int before) {
        for (int step = before - 1; step >= 0; step--) {
            int bits = numbers[step * NUMBERS + 2];
            if (bits >>> ATTEMPT_SHIFT != attempt) {
                return -1;
            }
            if (isOpen(bits) && (ask == null || (bits & MASK) == ask.code()) && nodes[step].equals(node)) {
                return step;
            }
        }
        return -1;
    }

    /** One whose time is up may still be heard of: a hint of this node's own. */
    private static boolean isOpen(int bits) {
        int answer = (bits >>> ANSWER_SHIFT) & MASK;
        return answer == Answer.Plain.NONE.code() || answer == Answer.Plain.TIMEOUT.code();
    }

    /**
     * The deadline has come while answers were still waited for. Of what nobody waits for any longer, as a former attempt's or a repair in
     * the background, it is not known whether it was answered.
     *
     * @param awaited what this attempt was still to be told by whoever has not answered
     */
    public void timedOut(Ask... awaited) {
        List<Ask> asks = List.of(awaited);
        for (int step = size - 1; step >= 0; step--) {
            int bits = numbers[step * NUMBERS + 2];
            if (bits >>> ATTEMPT_SHIFT != attempt) {
                return;
            }
            if (isOpen(bits) && asks.contains(constant(ASKS, bits))) {
                numbers[step * NUMBERS + 2] |= Answer.Plain.TIMEOUT.code() << ANSWER_SHIFT;
            }
        }
    }

    private void settle(int step, Answer.Plain answer) {
        if (step >= 0) {
            settle(step, answer.code());
        }
    }

    private void settle(int step, int answer) {
        int at = step * NUMBERS;
        numbers[at + 1] = micros();
        numbers[at + 2] = (numbers[at + 2] & ~(MASK << ANSWER_SHIFT)) | answer << ANSWER_SHIFT;
    }

    private int micros() {
        return microsAt(context.now());
    }

    private int microsAt(long nanos) {
        return Math.clamp((nanos - startedNanos) / 1000, 0, Integer.MAX_VALUE);
    }

    /** Of an atomic operation, whose result does not say it: how many owners hold what it has left, or found. */
    public void heldBy(int holders) {
        owners = holders;
    }

    /** The call is over: its caller is told. */
    public void end(Result result) {
        Caller told = caller;
        if (told == null) {
            throw new IllegalStateException("a call is answered once");
        }
        caller = null;
        tookNanos = Math.max(0, context.now() - startedNanos);
        switch (result) {
            case Value value -> owners = value.answered();
            case Written written -> owners = written.acknowledged();
            case Changed ignored -> {}
            case ClientReply.Keys ignored -> {}
            case ClientReply.ChangedKeys ignored -> {}
            case Failed failed -> failure = bounded(failed.failure());
        }
        context.ended(this);
        told.answer(result, this);
    }

    /** What is known by now. */
    public Trace trace() {
        long now = context.now();
        List<Step> steps = new ArrayList<>(size);
        for (int step = 0; step < size; step++) {
            int bits = numbers[step * NUMBERS + 2];
            steps.add(new Step(
                    nodes[step],
                    constant(ASKS, bits),
                    targets.get(step),
                    constant(REASONS, bits >>> REASON_SHIFT),
                    bits >>> ATTEMPT_SHIFT,
                    numbers[step * NUMBERS],
                    numbers[step * NUMBERS + 1],
                    answer((bits >>> ANSWER_SHIFT) & MASK, step)));
        }
        long sinceStartMillis = (now - startedNanos) / 1_000_000;
        return new Trace(
                kind,
                key,
                partition,
                context.environment().self(),
                level,
                context.wallMillis() - sinceStartMillis,
                microsAt(isUnderway() ? now : startedNanos + tookNanos),
                outcome(),
                List.copyOf(steps),
                omitted);
    }

    private Outcome outcome() {
        if (isUnderway()) {
            return new Outcome.Underway();
        }
        return failure == null ? new Outcome.Done(owners) : new Outcome.Failed(failure);
    }

    private Answer answer(int code, int step) {
        Failure refusal = refusals.get(step);
        return refusal == null ? constant(ANSWERS, code) : new Answer.Refused(refusal);
    }

    /** The one whose code is in the lowest bits. */
    private static <E extends Trace.Coded> E constant(E[] all, int bits) {
        return Objects.requireNonNull(Trace.ofCode(all, bits & MASK));
    }
}
