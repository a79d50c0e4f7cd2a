package io.murmur.quorum;

import io.murmur.kernel.Storage.PromiseOutcome;
import io.murmur.kernel.Storage.WriteOutcome;
import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.Version;
import io.murmur.kernel.message.Failure;
import io.murmur.kernel.message.PeerReply;
import io.murmur.kernel.message.PeerRequest;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Cell of an atomic operation on its way into the storage, and with it the promise of the next ballot. */
final class AcceptedCell {
    private final PeerRequest.Accept accept;
    private final long epoch;
    private final long arrivedNanos;
    private final CasAcceptor ballots;
    private final RecentWrites recentWrites;
    private final Consumer<PeerReply> reply;
    private @Nullable PromiseOutcome promised;
    private @Nullable WriteOutcome written;

    /** @param arrivedNanos when the request came, on the monotonic clock */
    AcceptedCell(
            PeerRequest.Accept accept,
            long epoch,
            long arrivedNanos,
            CasAcceptor ballots,
            RecentWrites recentWrites,
            Consumer<PeerReply> reply) {
        this.accept = accept;
        this.epoch = epoch;
        this.arrivedNanos = arrivedNanos;
        this.ballots = ballots;
        this.recentWrites = recentWrites;
        this.reply = reply;
    }

    void promised(PromiseOutcome outcome) {
        promised = outcome;
        answer();
    }

    void written(WriteOutcome outcome) {
        written = outcome;
        if (outcome instanceof WriteOutcome.Held held) {
            Version version = held.cell().version();
            ballots.held(accept.key(), version);
            if (version.equals(accept.cell().version())) {
                recentWrites.won(accept.key(), version, null, true, arrivedNanos);
            }
        }
        answer();
    }

    private void answer() {
        if (promised != null && written != null) {
            if (isForGood(written)) {
                reply.accept(accepted(promised, written));
            }
        }
    }

    /**
     * Unless a greater cell that came later is held, which may have been made of this one: then nothing is told, and the coordinator
     * is in doubt.
     */
    private boolean isForGood(WriteOutcome write) {
        return !(write instanceof WriteOutcome.Held held)
                || !held.mayBeLater()
                || Cell.compare(held.cell(), accept.cell()) == 0;
    }

    private PeerReply accepted(PromiseOutcome promise, WriteOutcome write) {
        long id = accept.id();
        return switch (write) {
            case WriteOutcome.Refused refused ->
                new PeerReply.Refused(
                        id, epoch, Replica.failure(refused.fault(), refused.detail(), Failure.Effect.UNKNOWN));
            case WriteOutcome.Held held
            when Cell.compare(held.cell(), accept.cell()) != 0 ->
                new PeerReply.BallotRejected(id, epoch, held.cell().version());
            case WriteOutcome.Held ignored ->
                switch (promise) {
                    case PromiseOutcome.Kept kept -> new PeerReply.Accepted(id, epoch);
                    case PromiseOutcome.Refused refused ->
                        new PeerReply.Refused(
                                id, epoch, Replica.failure(refused.fault(), refused.detail(), Failure.Effect.UNKNOWN));
                };
        };
    }
}
