package io.murmur.antientropy;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncReply;
import io.murmur.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Anti-entropy counters of a shard or a single operation. A child's transfer counts are also added to its parent. */
final class SyncCounters {

    private final @Nullable SyncCounters parent;
    private long bytesReceived;
    private long bytesSent;
    private long entriesReceived;
    private long entriesSent;
    private long keysRepaired;
    private long pagesReceived;
    private long pagesSent;
    private long requestsRejected;
    private long requestsExpired;
    private long entriesPushed;
    private long bytesPushed;
    private long pushedEntriesReceived;
    private long staleKeysDeleted;
    private long partitionsCompleted;
    private long partitionsIncomplete;
    private long partitionsDiffering;
    private long keysRepairedByRounds;

    SyncCounters() {
        this(null);
    }

    private SyncCounters(@Nullable SyncCounters parent) {
        this.parent = parent;
    }

    SyncCounters newChild() {
        return new SyncCounters(this);
    }

    void received(SyncReply reply) {
        bytesReceived += WireBytes.of(reply);
        entriesReceived += entriesIn(reply);
        pagesReceived++;
        if (parent != null) {
            parent.received(reply);
        }
    }

    void recordRepairedKeys(int keys) {
        keysRepaired += keys;
        if (parent != null) {
            parent.recordRepairedKeys(keys);
        }
    }

    void pushed(List<KeyedCell> entries) {
        entriesPushed += entries.size();
        bytesPushed += entries.stream().mapToLong(WireBytes::of).sum();
        if (parent != null) {
            parent.pushed(entries);
        }
    }

    void recordStaleKeysDeleted(int keys) {
        staleKeysDeleted += keys;
        if (parent != null) {
            parent.recordStaleKeysDeleted(keys);
        }
    }

    void recordRound(RepairOutcome outcome) {
        partitionsCompleted += outcome.completed().size();
        partitionsIncomplete += outcome.incomplete().size();
        partitionsDiffering += outcome.differing();
        keysRepairedByRounds += outcome.keysPulled() + outcome.keysPushed();
    }

    /** Counts a request that was dropped because its deadline had passed. */
    void expired() {
        requestsExpired++;
    }

    /** Counts cells that another replica has pushed to this node. */
    void recordPushReceived(int entries) {
        pushedEntriesReceived += entries;
    }

    boolean hasReceivedEntries() {
        return entriesReceived > 0;
    }

    /** Returns the outcome of a catch-up that these counters belong to. */
    BootstrapTask.CaughtUp caughtUp(List<NodeId> sources) {
        return new BootstrapTask.CaughtUp(sources, bytesReceived, entriesReceived, keysRepaired);
    }

    /** Returns the outcome of a repair that these counters belong to. */
    RepairOutcome repaired(List<Integer> completed, List<Integer> incomplete, int differing) {
        return new RepairOutcome(completed, incomplete, differing, keysRepaired, entriesPushed);
    }

    void sent(SyncReply reply) {
        if (reply instanceof SyncReply.Refused) {
            requestsRejected++;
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
                keysRepaired,
                pagesReceived,
                pagesSent,
                requestsRejected,
                requestsExpired,
                entriesPushed,
                bytesPushed,
                pushedEntriesReceived,
                staleKeysDeleted,
                partitionsCompleted,
                partitionsIncomplete,
                partitionsDiffering,
                keysRepairedByRounds,
                serving,
                catchUps,
                rounds,
                rebuilds,
                knownSlots,
                longestUnsyncedMillis);
    }
}
