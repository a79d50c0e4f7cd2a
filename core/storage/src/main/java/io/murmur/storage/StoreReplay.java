package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.legacy.TransactionIntent;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VotedKey;
import io.murmur.storage.log.LogReplay;
import io.murmur.storage.log.VoteEntry;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** Passes the writes of the commit log to the shards, and collects the votes. The number of shards may have changed. */
final class StoreReplay implements LogReplay.Sink {

    /** The votes of one transaction on all shards. */
    private static final class Replayed {
        private final VoteHeader header;
        private final Map<Key, VotedKey> keys = new LinkedHashMap<>();

        /** The oldest segment with any of these votes. */
        private final long segment;

        private boolean isCommitted;

        Replayed(VoteHeader header, long segment) {
            this.header = header;
            this.segment = segment;
        }
    }

    private final IntFunction<ShardStore> shardOfSlot;
    private final Map<Version, Replayed> votes = new LinkedHashMap<>();
    private final Set<Key> keysWithIntents = new TreeSet<>();

    StoreReplay(IntFunction<ShardStore> shardOfSlot) {
        this.shardOfSlot = shardOfSlot;
    }

    @Override
    public void replay(long segment, KeyedCell write) {
        shardOfSlot.apply(write.key().slot()).replay(segment, write);
        if (TransactionIntent.isIntent(write.cell())) {
            keysWithIntents.add(write.key());
        }
    }

    @Override
    public void replay(long segment, VoteEntry entry) {
        switch (entry) {
            case VoteEntry.Voted voted -> {
                Replayed vote = votes.computeIfAbsent(voted.header().id(), id -> new Replayed(voted.header(), segment));
                voted.keys().forEach(key -> vote.keys.put(key.key(), key));
                storeIfCommitted(vote);
            }
            case VoteEntry.Committed committed -> {
                Replayed vote = votes.get(committed.id());
                if (vote != null) {
                    vote.isCommitted = true;
                    storeIfCommitted(vote);
                }
            }
            case VoteEntry.Removed removed -> {
                Set<Integer> slots = new HashSet<>(removed.slots());
                votes.computeIfPresent(removed.id(), (id, vote) -> {
                    vote.keys.keySet().removeIf(key -> slots.contains(key.slot()));
                    return vote.keys.isEmpty() ? null : vote;
                });
            }
        }
    }

    private void storeIfCommitted(Replayed vote) {
        if (vote.isCommitted) {
            vote.keys.replaceAll((key, voted) -> {
                Cell cell = voted.cell();
                if (cell != null) {
                    replay(vote.segment, new KeyedCell(key, cell));
                }
                return voted.withCell(null);
            });
        }
    }

    /** Returns the keys to which the log has written an intent of format 7. */
    Set<Key> keysWithIntents() {
        return keysWithIntents;
    }

    /** Forgets the votes of a damaged log, which may lack their outcomes. */
    void discardVotes() {
        votes.clear();
    }

    /** Passes the remaining votes to the shards. */
    void restoreVotes() {
        votes.values().stream()
                .sorted(Comparator.comparingLong(vote -> vote.segment))
                .forEach(vote -> vote.keys.values().stream()
                        .collect(Collectors.groupingBy(
                                key -> shardOfSlot.apply(key.key().slot())))
                        .forEach((shard, keys) -> shard.votes()
                                .restore(new VoteLog.Recovered(vote.header, keys, vote.isCommitted), vote.segment)));
    }
}
