package io.murmur.quorum.read;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.protocol.Trace.Ask;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.Pending;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * Answers that come after their read has been answered, and what is still learnt from them; whoever turns out to hold less is repaired in the background (Dynamo section 5, read
 * repair), until the read's deadline. Nobody waits for it.
 *
 * <p>A hedged read learns the slow owner's copy, for which no further request is made. A sampled read at ONE ({@link
 * QuorumSettings#backgroundRepairShare}) asks all other live owners for their digests, and for the cell where a digest is not that of a lesser
 * one: so what is read often is mended soon, though no read at ONE finds a disagreement out by itself.
 */
final class LateAnswers implements Pending {

    private final ReadCall call;
    private final long id;
    /** The greatest cell found. */
    private @Nullable Cell greatest;
    /** The owners that hold it or were told to. */
    private int holders;

    private int outstanding;
    private @Nullable Timer deadline;

    /**
     * @param id of the read, which has been forgotten
     * @param answer the cell the read was answered with
     * @param holders the owners that hold it or were told to
     * @param outstanding the owners that have yet to say what they hold
     */
    LateAnswers(ReadCall call, long id, @Nullable Cell answer, int holders, int outstanding) {
        this.call = call;
        this.id = id;
        this.greatest = answer;
        this.holders = holders;
        this.outstanding = outstanding;
    }

    /**
     * @param others further owners that are asked what they hold
     */
    void await(int others) {
        call.context().calls().await(id, this);
        deadline = call.atDeadline(this::expire);
        outstanding |= others;
        for (int place = 0; place < call.placement().size(); place++) {
            if ((others & (1 << place)) != 0) {
                call.context()
                        .requests()
                        .ask(call.track(), call.placement(), place, call.readDigest(id), Reason.SAMPLE);
            }
        }
    }

    @Override
    public TraceRecorder track() {
        return call.track();
    }

    @Override
    public ReplicaPlan placement() {
        return call.placement();
    }

    @Override
    public void receive(long replyId, int place, PeerReply reply) {
        int bit = 1 << place;
        if (replyId != id || (outstanding & bit) == 0) {
            return;
        }
        outstanding &= ~bit;
        switch (reply) {
            case PeerReply.ReadReply late -> learn(bit, late.cell());
            case PeerReply.DigestReply late -> learn(place, late.digest());
            case PeerReply.Refused ignored -> {}
            case PeerReply.WriteReply ignored -> {}
            case PeerReply.HintStored ignored -> {}
            case PeerReply.Promised ignored -> {}
            case PeerReply.Accepted ignored -> {}
            case PeerReply.BallotRejected ignored -> {}
            case PeerReply.Recalled ignored -> {}
        }
        if (outstanding == 0) {
            end();
        }
    }

    private void learn(int bit, @Nullable Cell cell) {
        Cell merged = Cell.merge(cell, greatest);
        if (merged == null) {
            return;
        }
        if (isLesser(cell, merged)) {
            repair(bit, merged);
            return;
        }
        if (isLesser(greatest, merged)) {
            int stale = holders;
            greatest = merged;
            holders = 0;
            repair(stale, merged);
        }
        holders |= bit;
    }

    private void learn(int place, @Nullable Digest digest) {
        int bit = 1 << place;
        Cell known = greatest;
        if (known != null && ReadAnswers.isOlder(digest, known)) {
            repair(bit, known);
        } else if (digest == null || (known != null && digest.equals(Digest.of(known)))) {
            holders |= bit;
        } else if (call.isSampled()) {
            outstanding |= bit;
            call.context().requests().ask(call.track(), call.placement(), place, call.read(id), Reason.DISAGREEMENT);
        }
    }

    /** The read has been answered. Repairs by a former ring will be refused, and nobody waits for them. */
    @Override
    public void ringChanged() {}

    private static boolean isLesser(@Nullable Cell cell, Cell than) {
        return cell == null || Cell.compare(cell, than) < 0;
    }

    private void repair(int stale, Cell cell) {
        holders |= stale;
        if (call.isSampled()) {
            call.context().counters().countBackgroundRepairs(Integer.bitCount(stale));
        }
        call.repair(stale, call.context().calls().nextId(), cell, Reason.DISAGREEMENT);
    }

    private void expire() {
        call.track().timedOut(Ask.CELL, Ask.DIGEST);
        end();
    }

    private void end() {
        call.context().calls().close(id);
        if (deadline != null) {
            deadline.cancel();
        }
    }
}
