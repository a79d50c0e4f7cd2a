package io.murmur.antientropy;

import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.message.SyncReply;
import io.murmur.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Counters of what a shard, or one catch-up, has done. What is counted for a part is counted for the whole, too. */
final class SyncCounters {

    private final @Nullable SyncCounters whole;
    private long bytesReceived;
    private long bytesSent;
    private long entriesReceived;
    private long entriesSent;
    private long keysMended;
    private long pagesReceived;
    private long pagesSent;
    private long requestsRefused;
    private long requestsExpired;
    private long entriesPushed;
    private long bytesPushed;
    private long entriesTaken;
    private long keysBuried;
    private long partitionsCompleted;
    private long partitionsIncomplete;
    private long partitionsDiffering;
    private long keysMendedByRounds;

    SyncCounters() {
        this(null);
    }

    private SyncCounters(@Nullable SyncCounters whole) {
        this.whole = whole;
    }

    SyncCounters part() {
        return new SyncCounters(this);
    }

    void received(SyncReply reply) {
        bytesReceived += WireBytes.of(reply);
        entriesReceived += entriesIn(reply);
        pagesReceived++;
        if (whole != null) {
            whole.received(reply);
        }
    }

    void mended(int keys) {
        keysMended += keys;
        if (whole != null) {
            whole.mended(keys);
        }
    }

    void pushed(List<Entry> entries) {
        entriesPushed += entries.size();
        bytesPushed += entries.stream().mapToLong(WireBytes::of).sum();
        if (whole != null) {
            whole.pushed(entries);
        }
    }

    void buried(int keys) {
        keysBuried += keys;
        if (whole != null) {
            whole.buried(keys);
        }
    }

    void round(RepairOutcome outcome) {
        partitionsCompleted += outcome.completed().size();
        partitionsIncomplete += outcome.incomplete().size();
        partitionsDiffering += outcome.differing();
        keysMendedByRounds += outcome.keysPulled() + outcome.keysPushed();
    }

    /** Counts a request that was dropped because its deadline had passed. */
    void expired() {
        requestsExpired++;
    }

    /** Counts cells that another replica has pushed to this node. */
    void taken(int entries) {
        entriesTaken += entries;
    }

    boolean hasReceivedEntries() {
        return entriesReceived > 0;
    }

    /** Returns the outcome of a catch-up that these counters belong to. */
    BootstrapTask.CaughtUp caughtUp(List<NodeId> sources) {
        return new BootstrapTask.CaughtUp(sources, bytesReceived, entriesReceived, keysMended);
    }

    /** Returns the outcome of a repair that these counters belong to. */
    RepairOutcome repaired(List<Integer> completed, List<Integer> incomplete, int differing) {
        return new RepairOutcome(completed, incomplete, differing, keysMended, entriesPushed);
    }

    void sent(SyncReply reply) {
        if (reply instanceof SyncReply.Refused) {
            requestsRefused++;
        } else {
            bytesSent += WireBytes.of(reply);
            entriesSent += entriesIn(reply);
            pagesSent++;
        }
    }

    private static int entriesIn(SyncReply reply) {
        return reply instanceof SyncReply.Entries entries ? entries.entries().size() : 0;
    }

    SyncStatistics snapshot(
            int serving, int catchUps, int rounds, int rebuilds, int knownSlots, long longestUnsyncedMillis) {
        return new SyncStatistics(
                bytesReceived,
                bytesSent,
                entriesReceived,
                entriesSent,
                keysMended,
                pagesReceived,
                pagesSent,
                requestsRefused,
                requestsExpired,
                entriesPushed,
                bytesPushed,
                entriesTaken,
                keysBuried,
                partitionsCompleted,
                partitionsIncomplete,
                partitionsDiffering,
                keysMendedByRounds,
                serving,
                catchUps,
                rounds,
                rebuilds,
                knownSlots,
                longestUnsyncedMillis);
    }
}
