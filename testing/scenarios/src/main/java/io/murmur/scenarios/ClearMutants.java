package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.dropping;
import static io.murmur.scenarios.Mutations.onPeerReply;
import static io.murmur.scenarios.Mutations.onSent;
import static io.murmur.scenarios.Mutations.onStorage;
import static io.murmur.scenarios.Mutations.revivingWrites;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.DiscardedHints;
import io.murmur.spi.Hints;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Mutants of clears and their range tombstones. */
final class ClearMutants {

    /** A replica acknowledges a clear even though it has already seen a write or ballot with a higher version. */
    static final Mutant ACKNOWLEDGE_SUPERSEDED_CLEAR = new Mutant(
            Scenario.ATOMIC,
            onPeerReply(
                    (request, reply) -> RangeTombstone.isKey(request.key()) && reply instanceof PeerReply.BallotRejected
                            ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                            : reply));

    /** Range tombstones are stored only in memory. */
    static final Mutant CLEAR_NOT_DURABLE = new Mutant(Scenario.CLUSTER, onStorage(storage -> {
        Map<Key, Cell> clears = new HashMap<>();
        return new AlteredStorage(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                if (RangeTombstone.isKey(key)) {
                    callback.accept(new WriteOutcome.Stored(clears.merge(key, cell, Cell::mergePresent)));
                } else {
                    storage.write(key, cell, durability, callback);
                }
            }

            @Override
            public void read(Key key, Consumer<ReadOutcome> callback) {
                super.read(
                        key,
                        outcome -> callback.accept(
                                outcome instanceof ReadOutcome.Found found
                                        ? new ReadOutcome.Found(Cell.merge(found.cell(), cleared(key)))
                                        : outcome));
            }

            private @Nullable Cell cleared(Key key) {
                return clears.entrySet().stream()
                        .filter(clear ->
                                RangeTombstone.cacheOf(clear.getKey().cache()).equals(key.cache()))
                        .filter(clear -> clear.getKey().slot() <= key.slot()
                                && key.slot() <= RangeTombstone.lastSlot(clear.getKey()))
                        .map(clear -> new Cell.Tombstone(clear.getValue().version()))
                        .findAny()
                        .orElse(null);
            }
        };
    }));

    /** Anti-entropy does not transfer range tombstones. */
    static final Mutant REPAIR_WITHOUT_RANGE_TOMBSTONES = new Mutant(Scenario.CLUSTER, new Mutation() {
        @Override
        Message mutateSentMessage(Message message) {
            return withoutClears(message);
        }

        // Hints would deliver the missing range tombstones.
        @Override
        Hints mutateHints(Hints hints) {
            return new DiscardedHints();
        }
    });

    /** A node that joins or takes over slots does not receive their range tombstones. */
    static final Mutant CATCH_UP_WITHOUT_RANGE_TOMBSTONES =
            new Mutant(Scenario.CHANGES, onSent(Message.class, message -> withoutClears(message)));

    /** A write that is older than a clear but arrives after it becomes visible. */
    static final Mutant ACCEPT_WRITE_OLDER_THAN_CLEAR = new Mutant(Scenario.CLUSTER, onStorage(storage -> {
        Set<Version> clears = new HashSet<>();
        Storage reviving =
                revivingWrites(storage, (key, stored) -> clears.contains(stored) && !RangeTombstone.isKey(key));
        return new AlteredStorage(reviving) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                if (RangeTombstone.isKey(key)) {
                    clears.add(cell.version());
                }
                reviving.write(key, cell, durability, callback);
            }
        };
    }));

    /** A coordinator writes its range tombstones without having paused the other replicas. */
    static final Mutant CLEAR_WITHOUT_BARRIERS = new Mutant(Scenario.CLEARS, dropping((peer, part) -> {
        if (part instanceof PeerRequest.PrepareClear clear) {
            peer.forgeReply(new PeerReply.WriteReply(clear.id(), clear.epoch(), null));
        }
        return part instanceof PeerRequest.PrepareClear;
    }));

    /** A replica prepares a clear although it has a newer cell or ballot. */
    static final Mutant PREPARE_SUPERSEDED_CLEAR = new Mutant(
            Scenario.CLEARS,
            onPeerReply((request, reply) -> request instanceof PeerRequest.PrepareClear
                    ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                    : reply));

    private ClearMutants() {}

    /** Removes the range tombstones from an anti-entropy or catch-up message. */
    private static Message withoutClears(Message message) {
        return switch (message) {
            case SyncReply.Entries page ->
                new SyncReply.Entries(page.id(), page.epoch(), withoutClears(page.entries()), page.more());
            case SyncRequest.Push it
            when !withoutClears(it.entries()).isEmpty() ->
                new SyncRequest.Push(
                        it.id(), it.epoch(), it.deadlineNanos(), it.partition(), withoutClears(it.entries()));
            default -> message;
        };
    }

    private static List<Storage.KeyedCell> withoutClears(List<Storage.KeyedCell> entries) {
        return entries.stream()
                .filter(entry -> !RangeTombstone.isKey(entry.key()))
                .toList();
    }
}
