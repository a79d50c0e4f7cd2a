package io.murmur.protocol;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reply of a coordinator to a client. */
public sealed interface ClientReply extends Message.Reply {

    /** What became of one key of a call. */
    sealed interface Result permits Value, Written, Changed, Keys, ChangedKeys, Failed {}

    /**
     * One key's result.
     *
     * @param trace how it came about, when that was asked for and any owner was turned to; null otherwise
     */
    record One(long id, long epoch, Result result, @Nullable Trace trace) implements ClientReply {

        /** One without a trace. */
        public One(long id, long epoch, Result result) {
            this(id, epoch, result, null);
        }
    }

    /** The results of a GetAll or PutAll, in the order of its keys. */
    record Many(long id, long epoch, List<Result> results) implements ClientReply {}

    /**
     * The coordinator's ring.
     *
     * @param wallMillis what its clock says, in milliseconds since the Unix epoch: clients give their writes versions by it
     * @param leadMillis how far {@code wallMillis}, versions and expiry times are ahead of the real time; usually 0
     */
    record RingReply(long id, long epoch, Ring ring, long wallMillis, long leadMillis) implements ClientReply {}

    /** The caches that can be used, according to the node's ring. */
    record CachesReply(long id, long epoch, List<CacheSettings> caches) implements ClientReply {}

    /**
     * A read is done.
     *
     * @param cell the value at the asked level, or null when there is none (never written, deleted, or expired)
     * @param seen the version the absence or the value rests on: that of the value or the tombstone; null when no owner asked held any
     *     cell. Successive reads at QUORUM never see it go back (invariant 3).
     * @param answered how many owners answered with it or were brought to it
     */
    record Value(Cell.@Nullable Live cell, @Nullable Version seen, int answered) implements Result {}

    /**
     * A write is done: durable at this many nodes.
     *
     * @param version what the write was stamped with
     * @param acknowledged owners that had acknowledged when the level was reached, and stand-ins that were counted in the place of others
     * @param required owners the level asked for
     * @param standIns of those acknowledged, the stand-ins: they hold the write for owners that are away, and reads do not see it there.
     *     None, unless the call was sloppy or at {@link io.murmur.model.Level#ANY}.
     */
    record Written(Version version, int acknowledged, int required, int standIns) implements Result {}

    /**
     * An atomic operation is done, whether it changed anything or not.
     *
     * @param applied whether its condition held; always, for one that has none
     * @param value what the operation tells of the key's value ({@link AtomicOperation}), or null when there is nothing to tell
     * @param version of the cell that it has left, or found; null when there was none and nothing was changed
     */
    record Changed(
            boolean applied,
            byte @Nullable [] value,
            @Nullable Version version) implements Result {}

    /**
     * Some of a cache's keys.
     *
     * @param live those that hold a value, or have changed, as it was asked for; may be none although there are more
     * @param nextSlot where to go on; {@link #NO_SLOT} when these were the last
     * @param after behind which key to go on there; null for all
     */
    record Keys(List<Key> live, int nextSlot, @Nullable Key after) implements Result {

        /** {@link #nextSlot}: there is nothing to go on with. */
        public static final int NO_SLOT = -1;
    }

    /**
     * Keys that have changed, for a {@link ClientRequest.GetChanges}: a read at QUORUM finds the change, or a later one.
     *
     * @param journal which one this is, for the next request; 0 when the node has just begun with it, and is to be asked again
     * @param number of the last change that is told here, for the next request
     * @param toldUntilMillis who goes on with another journal has missed nothing that was written before, in milliseconds since the Unix epoch
     * @param isWhole false when this journal does not know what has changed since the place that was asked for: then it begins here, and there are no keys
     * @param keys each perhaps more than once; a {@link io.murmur.model.ClearMark}'s when the cache was cleared
     * @param values one for each key: what a read at QUORUM has found since the request came; empty where the key is still to be read
     */
    record ChangedKeys(
            long journal,
            long number,
            long toldUntilMillis,
            boolean isWhole,
            List<Key> keys,
            List<Optional<Value>> values)
            implements Result {

        /** One whose keys are all still to be read. */
        public ChangedKeys(long journal, long number, long toldUntilMillis, boolean isWhole, List<Key> keys) {
            this(journal, number, toldUntilMillis, isWhole, keys, Collections.nCopies(keys.size(), Optional.empty()));
        }
    }

    /** A call failed, in a named way. */
    record Failed(Failure failure) implements Result {

        /**
         * The result of a {@link ClientRequest.GetAll} for a key whose value did not fit into the reply. Every reply has
         * room for one value, so a caller that requests these keys again makes progress.
         */
        public static final Failed REPLY_FULL = new Failed(new Failure.Overloaded("the reply is full"));
    }
}
