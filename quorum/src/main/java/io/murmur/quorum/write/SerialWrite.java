package io.murmur.quorum.write;

import io.murmur.cluster.Requester;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.model.Cell;
import io.murmur.model.Counters;
import io.murmur.model.Key;
import io.murmur.model.TagRecord;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.paxos.CasCall;
import org.jspecify.annotations.Nullable;

/**
 * Runs a put or delete as an atomic operation that ignores the current value.
 *
 * @param defaultVersion the version to report if nothing was written, because a delete found no cell
 */
record SerialWrite(Counters<QuorumCounter> counters, TraceRecorder trace, Requester requester, Version defaultVersion)
        implements CasCall.Callback<Boolean> {

    /**
     * Returns a function that writes the cell's value, or deletes the key for a tombstone. The cell's version is
     * ignored.
     */
    static UpdateFunction<Boolean> of(Key key, Cell cell) {
        // Client-side caches must be notified of an invalidated tag even if its record has been evicted.
        return new BlindWrite(cell, TagRecord.isKey(key));
    }

    private record BlindWrite(Cell cell, boolean isAlwaysChange) implements UpdateFunction<Boolean> {

        @Override
        public boolean isDeletion() {
            return cell instanceof Cell.Tombstone;
        }

        @Override
        public boolean usesStoredForm() {
            return true;
        }

        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return switch (cell) {
                case Cell.Live live -> new Update.Put<>(live.value(), live.expiresAtMillis(), true);
                case Cell.Tombstone ignored -> new Update.Remove<>(true, isAlwaysChange);
            };
        }

        @Override
        public byte @Nullable [] encodeResult(Boolean result) {
            return null;
        }

        @Override
        public Boolean decodeResult(byte @Nullable [] encoded) {
            return true;
        }
    }

    @Override
    public void onSuccess(Boolean result, @Nullable Version version, int holders, int required) {
        counters.increment(QuorumCounter.WRITES);
        trace.end(new Written(version == null ? defaultVersion : version, holders, required, 0));
    }

    @Override
    public void onFailure(Failure failure) {
        counters.increment(QuorumCounter.WRITES_FAILED);
        trace.end(new Failed(failure));
    }
}
