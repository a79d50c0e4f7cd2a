package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.hidingCells;
import static io.murmur.scenarios.Mutations.onSent;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.FullCaches;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.CellObserver;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;

/** Mutants of eviction. */
final class EvictionMutants {

    /** A replica reports a key evicted by age as absent, without the version of the evicting range tombstone. */
    static final Mutant HIDE_EVICTION_BY_AGE = new Mutant(
            Scenario.BOUNDED, onStorage(storage -> hidingCells(storage, (key, cell) -> isEvictedByAge(cell))));

    /**
     * A replica stops reporting an evicting range tombstone once the purge boundary has passed the range tombstone's
     * version.
     */
    static final Mutant PURGE_RANGE_TOMBSTONES = new Mutant(Scenario.ATOMIC_BOUNDED, new Mutation() {
        @Override
        Storage mutateStorage(Storage storage, IntToLongFunction purgeBoundaries) {
            return hidingCells(
                    DamageMutants.trustingOldCopies(storage),
                    (key, cell) -> isEvictedByAge(cell)
                            && PurgeBoundaries.isPurgeable(cell, purgeBoundaries.applyAsLong(key.slot())));
        }
    });

    /**
     * An evicting range tombstone bypasses the Paxos acceptor, so it counts as settled even if a higher ballot was
     * promised.
     */
    static final Mutant EVICTION_BYPASSES_ACCEPTOR =
            new Mutant("EvictionRaceTest#mutantResurrectsTheCounter", new Mutation() {
                @Override
                boolean intercepts(PeerRequest request, Storage storage) {
                    if (request instanceof PeerRequest.Write write
                            && RangeTombstone.isEviction(
                                    write.key(), write.cell().version())) {
                        storage.write(write.key(), write.cell(), Durability.FSYNC, ignored -> {});
                        return true;
                    }
                    return false;
                }
            });

    /** A replica reports a key with an eviction tombstone as absent, without the eviction tombstone's version. */
    static final Mutant HIDE_EVICTION_TOMBSTONES = new Mutant(
            Scenario.BOUNDED,
            onStorage(storage -> hidingCells(storage, (key, cell) -> Cell.isEvictionTombstone(cell))));

    /** A cache that may evict only values with a TTL also evicts other values. */
    static final Mutant EVICT_VALUES_WITHOUT_TTL = new Mutant(Scenario.ATOMIC_BOUNDED, new Mutation() {
        @Override
        CacheSizeLimit mutateSizeLimit(CacheSizeLimit sizeLimit) {
            return new CacheSizeLimit(sizeLimit.maxBytes(), sizeLimit.maxEntries(), CacheSizeLimit.Eviction.LFU);
        }
    });

    /** A replica restamps recently used values locally, although other replicas may hold newer ones. */
    static final Mutant RENEW_WITHOUT_QUORUM =
            new Mutant(Scenario.BOUNDED, onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public AccessCounters uses() {
                    return new AlteredUses(storage.uses()) {
                        @Override
                        public void find(
                                String cache, long upToTimestamp, int limit, Consumer<List<AccessCount>> callback) {
                            storage.uses().find(cache, upToTimestamp, limit, used -> {
                                used.forEach(one -> renew(one.key()));
                                callback.accept(List.of());
                            });
                        }
                    };
                }

                private void renew(Key key) {
                    storage.read(key, outcome -> {
                        if (outcome instanceof ReadOutcome.Found found && found.cell() instanceof Cell.Live live) {
                            Version restamped = live.version().later(10_000);
                            storage.write(
                                    key,
                                    new Cell.Live(restamped, live.expiresAtMillis(), live.value()),
                                    Durability.FSYNC,
                                    ignored -> {});
                        }
                    });
                }
            }));

    /**
     * If many values were written since the last eviction, the next one does not restamp recently used values to
     * protect them.
     */
    static final Mutant SKIP_RENEWALS_WHEN_BEHIND =
            new Mutant("HotKeysTest#mutantEvictsHotKeys", onStorage(storage -> new AlteredStorage(storage) {
                private static final int MAX_BACKLOG = 30;
                private boolean hasEvicted;
                private int backlog;

                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    backlog += hasEvicted && !RangeTombstone.isKey(key) ? 1 : 0;
                    storage.write(key, cell, durability, callback);
                }

                @Override
                public AccessCounters uses() {
                    return new AlteredUses(storage.uses()) {
                        @Override
                        public void find(
                                String cache, long upToTimestamp, int limit, Consumer<List<AccessCount>> callback) {
                            AccessCounters known = backlog > MAX_BACKLOG ? AccessCounters.NONE : storage.uses();
                            hasEvicted = true;
                            backlog = 0;
                            known.find(cache, upToTimestamp, limit, callback);
                        }
                    };
                }
            }));

    /** An eviction by age assumes that the other replicas have no queue that the evicting one lacks. */
    static final Mutant LIST_ONLY_LOCAL_QUEUES =
            new Mutant("QueueEvictionTest#keepsQueueThatTheEvictingReplicaHasMissed", new Mutation() {
                @Override
                boolean ignoresNetworkPartitions() {
                    return true;
                }

                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    return environment.withNetwork((to, message) -> {
                        if (message instanceof SyncRequest.Heads m && m.cutoff() != 0 && !to.equals(environment.id())) {
                            Message assumed = new SyncReply.HeadsReply(
                                    m.id(),
                                    m.epoch(),
                                    SyncReply.Shard.ONLY,
                                    Collections.nCopies(m.partitions().size(), Optional.empty()),
                                    List.of(),
                                    false);
                            environment.shard().execute(() -> process.receive(to, assumed));
                        } else {
                            environment.network().send(to, message);
                        }
                    });
                }
            });

    /** A replica does not list a queue whose cell is above the cutoff, although no other replica may have that cell. */
    static final Mutant LIST_ONLY_OLD_QUEUES =
            new Mutant("QueueEvictionTest#keepsQueueWhoseFailedWriteReachedOneReplica", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    long[] cutoff = {Long.MAX_VALUE};
                    return environment.withNetwork((to, message) -> {
                        if (message instanceof SyncRequest.Heads m && m.cutoff() != 0) {
                            cutoff[0] = m.cutoff();
                        }

                        environment
                                .network()
                                .send(
                                        to,
                                        withHeads(
                                                message, head -> head.version().timestamp() <= cutoff[0]));
                    });
                }
            });

    /** A replica does not notice the queues that are written after it has scanned their slot. */
    static final Mutant MISS_QUEUES_AFTER_SCAN =
            new Mutant("QueueEvictionTest#keepsQueuesCreatedDuringEvictions", new Mutation() {
                @Override
                CellObserver mutateObserver(CellObserver observer) {
                    return new CellObserver() {
                        @Override
                        public void overwritten(Key key, Cell written, boolean isVisible) {
                            observer.overwritten(key, new Cell.Tombstone(written.version()), isVisible);
                        }

                        @Override
                        public void changed(int firstSlot, int lastSlot) {
                            observer.changed(firstSlot, lastSlot);
                        }
                    };
                }
            });

    /** A replica does not list a queue that it has listed before. */
    static final Mutant LIST_QUEUE_ONLY_ONCE =
            new Mutant("QueueEvictionTest#skipsOnlyThePartitionWithQueue", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    Set<SyncReply.Head> listed = new HashSet<>();
                    return environment.withNetwork(
                            (to, message) -> environment.network().send(to, withHeads(message, listed::add)));
                }
            });

    /** A replica acknowledges a queue below the cutoff of an eviction for which it has already listed its queues. */
    static final Mutant SKIP_EVICTION_FENCE =
            new Mutant("QueueEvictionTest#keepsQueueCreatedWithOldBallotAfterTheListing", new Mutation() {
                @Override
                PaxosPromises mutatePromises(PaxosPromises promises) {
                    return new AlteredPromises(promises) {
                        @Override
                        public void fence(String cache, long timestamp, Consumer<Boolean> callback) {
                            callback.accept(true);
                        }
                    };
                }
            });

    /** A full node does not notify the coordinators that are not replicas of its keys. */
    static final Mutant HIDE_FULL_CACHES = new Mutant(
            "SizeLimitTest#coordinatorRejectsWritesForFullReplicas",
            onSent(FullCaches.class, message -> new FullCaches(message.id(), List.of())));

    private EvictionMutants() {}

    /** Removes some keys from a replica's key listing. */
    private static Message withHeads(Message message, Predicate<SyncReply.Head> isKept) {
        return message instanceof SyncReply.HeadsReply m && !m.more()
                ? new SyncReply.HeadsReply(
                        m.id(),
                        m.epoch(),
                        m.shard(),
                        m.cleared(),
                        m.heads().stream().filter(isKept).toList(),
                        false)
                : message;
    }

    private static boolean isEvictedByAge(Cell cell) {
        return cell instanceof Cell.Tombstone && cell.version().isSynthetic();
    }

    /** Delegates all methods except {@link #find}. */
    private abstract static class AlteredUses implements AccessCounters {
        private final AccessCounters uses;

        AlteredUses(AccessCounters uses) {
            this.uses = uses;
        }

        @Override
        public AccessCount of(Key key) {
            return uses.of(key);
        }

        @Override
        public void set(AccessCount used) {
            uses.set(used);
        }
    }
}
