package io.murmur.quorum.write;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounters;
import io.murmur.quorum.paxos.CasCall;
import org.jspecify.annotations.Nullable;

/**
 * A put or a delete at the level SERIAL: an atomic operation that does not look at what the key holds.
 *
 * @param stamped its version if nothing had to be written, since there was nothing to delete
 */
record SerialWrite(QuorumCounters counters, TraceRecorder track, Version stamped) implements CasCall.Told<Boolean> {

    /** Puts what the cell has, or removes; of another version. */
    static ChangeFunction<Boolean> of(Cell cell) {
        return new Blind(cell);
    }

    private record Blind(Cell cell) implements ChangeFunction<Boolean> {
        @Override
        public Step<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return switch (cell) {
                case Cell.Live live -> new Step.Put<>(live.value(), live.expiresAtMillis(), true);
                case Cell.Tombstone ignored -> new Step.Remove<>(true);
            };
        }

        @Override
        public byte @Nullable [] kept(Boolean answer) {
            return null;
        }

        @Override
        public Boolean recalled(byte @Nullable [] kept) {
            return true;
        }
    }

    @Override
    public void done(Boolean answer, @Nullable Version version, int holders, int required) {
        counters.countWrite();
        track.end(new Written(version == null ? stamped : version, holders, required, 0));
    }

    @Override
    public void failed(Failure failure) {
        counters.countFailedWrite();
        track.end(new Failed(failure));
    }
}
