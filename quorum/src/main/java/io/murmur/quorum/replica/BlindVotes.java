package io.murmur.quorum.replica;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.Version;
import io.murmur.quorum.common.ParentBound;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.spi.VotedKey;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a transaction may overwrite a key without reading it (docs/design/transactions.md#blind-keys).
 * The new cell then names only a {@linkplain ParentBound#at bound} as its parent. That must hide no operation that can
 * still be retried. The key's cell must therefore be below the bound, or only transactions must have changed its slot
 * since then. Confined to the shard's thread.
 */
final class BlindVotes {

    /** A younger cell's vote may still be open on a peer, which says no unless the next vote names that cell. */
    private static final long RESOLVE_MILLIS = 50;

    private final QuorumEnvironment environment;
    private final SlotArrivals arrivals;
    private final long maxSkewMillis;

    private long ringEpoch = -1;
    /** The time since which this shard has had the current ring, on the fastest clock. */
    private long ringMillis;

    BlindVotes(QuorumEnvironment environment, SlotArrivals arrivals, long maxSkewMillis) {
        this.environment = environment;
        this.arrivals = arrivals;
        this.maxSkewMillis = maxSkewMillis;
    }

    /** Notes the time of a ring change. A new replica has missed the earlier operations of its slots. */
    void refreshRing() {
        long epoch = environment.ring().current().epoch();
        if (epoch != ringEpoch) {
            ringEpoch = epoch;
            ringMillis = environment.clock().wallMillis() + maxSkewMillis;
        }
    }

    /** Records a key's parent and message stamp. This replica may never have received that parent itself. */
    void onVote(VotedKey voted) {
        Version parent = voted.parent() == null ? null : voted.parent().version();
        if (parent != null && !parent.node().isTransaction()) {
            arrivals.recordTraced(voted.key(), parent);
        }
        Cell cell = voted.cell();
        if (cell != null && cell.messageStamp() != MessageStamps.NONE) {
            arrivals.recordTraced(voted.key(), MessageStamps.versionBound(cell.version(), cell.messageStamp()));
        }
    }

    /** Returns whether a vote that starts now is likely to be allowed to overwrite a key. Reads no SSTable. */
    boolean isLikelyAllowed(Key key) {
        long nowMillis = environment.clock().wallMillis();
        if (!arrivals.isAboveAll(key, Version.before(nowMillis - RESOLVE_MILLIS))) {
            return false;
        }
        Version bound = ParentBound.at(nowMillis);
        return hasOnlyTransactionsAfter(key, bound)
                || isAtMost(environment.storage().highestVersion(key), bound);
    }

    /** Returns true if a transaction may overwrite a key, whatever its cell is. Call it before its vote is recorded. */
    boolean allowsWithoutLookup(Key key, Version id) {
        return arrivals.isAboveAll(key, id)
                && hasOnlyTransactionsAfter(key, ParentBound.at(id.wallMillis()))
                && !environment.storage().isDamaged(key.slot());
    }

    /**
     * Returns whether a transaction may overwrite a key's cell.
     *
     * @param stored an upper bound of the cell's version, or null if that is unknown
     */
    boolean allows(Key key, Version id, @Nullable Version stored) {
        Version bound = ParentBound.at(id.wallMillis());
        return isAtMost(stored, bound)
                || (stored != null && id.isAfter(stored) && hasOnlyTransactionsAfter(key, bound));
    }

    private static boolean isAtMost(@Nullable Version version, Version bound) {
        return version != null && !version.isAfter(bound);
    }

    private boolean hasOnlyTransactionsAfter(Key key, Version bound) {
        refreshRing();
        return ringMillis <= bound.wallMillis()
                && environment.ring().current().transition() == null
                && !arrivals.hasTracedAfter(key, bound);
    }
}
