package io.murmur.scenarios;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Hints;
import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Uses;
import io.murmur.cluster.message.ClockMessage.Reading;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.RingMessage;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.AsOf;
import io.murmur.cluster.message.WritesStored;
import io.murmur.membership.IdentityJudge;
import io.murmur.membership.PartitionSyncs;
import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Clock;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.Transition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Origin;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Seeds;
import io.murmur.simulation.SimulatedProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Mistakes one could make in the protocol or the store, each made at a seam, so that the code under test is the code that ships. The
 * simulator must notice every one; what it cannot notice, it does not prove.
 */
enum PlantedBug {
    NONE,

    /** Who was taken for dead and is connected again is left to rumour, which takes its time. */
    LEAVE_THE_RETURNED_TO_RUMOUR(Scenario.CUTS) {
        @Override
        boolean isNoticed(NodeId connected) {
            return false;
        }
    },

    /** Versions, expiry and purging use the system clock instead of the cluster time. */
    USE_THE_SYSTEM_CLOCK {
        @Override
        Clock inClock(Clock cluster, Clock system) {
            return system;
        }
    },

    /** A node finds that every peer's system clock agrees with its own. */
    AGREE_WITH_EVERY_CLOCK {
        @Override
        Reading inReading(Reading reading, Clock system) {
            return new Reading(
                    reading.id(),
                    system.wallMillis(),
                    reading.offsetMillis(),
                    reading.highWaterMillis(),
                    reading.isSynchronized());
        }
    },

    /** The cluster time stays behind the versions that a peer has stored. */
    IGNORE_HIGH_WATER_MARKS {
        @Override
        Reading inReading(Reading reading, Clock system) {
            return new Reading(
                    reading.id(), reading.systemMillis(), reading.offsetMillis(), 0, reading.isSynchronized());
        }
    },

    /** A change is told as soon as one owner has it: others may still answer a read without it. */
    TELL_AT_THE_FIRST_REPORT(Scenario.KEPT) {
        @Override
        TrackingMessage.Changes inReport(TrackingMessage.@Nullable Changes former, TrackingMessage.Changes report) {
            return renumbered(former, report, report.changes());
        }

        @Override
        boolean isOneReportOfAll() {
            return true;
        }
    },

    /** Most reports are lost, and a node does not notice. */
    MISS_A_LOST_REPORT(Scenario.KEPT) {
        @Override
        TrackingMessage.Changes inReport(TrackingMessage.@Nullable Changes former, TrackingMessage.Changes report) {
            boolean isLost = former != null && former.number() % 3 != 0;
            return renumbered(former, report, isLost ? List.of() : report.changes());
        }
    },

    /** A node does not say that its journal has begun anew, and that changes are missing in it. */
    HIDE_A_NEW_JOURNAL(Scenario.FOLLOWED) {
        @Override
        ClientReply inAnswer(ClientReply answer) {
            return answer instanceof ClientReply.One one
                            && one.result() instanceof ClientReply.ChangedKeys changed
                            && changed.journal() != 0
                    ? new ClientReply.One(
                            one.id(),
                            one.epoch(),
                            new ClientReply.ChangedKeys(
                                    changed.journal(),
                                    changed.number(),
                                    changed.toldUntilMillis(),
                                    true,
                                    changed.keys(),
                                    changed.values()))
                    : answer;
        }
    },

    /** A node that may have missed a change goes on with its journal. */
    FOLLOW_ON_WITHOUT_A_REPORT(Scenario.FOLLOWED) {
        @Override
        TrackingMessage.Changes inReport(TrackingMessage.@Nullable Changes former, TrackingMessage.Changes report) {
            boolean isLost = former != null && former.number() % 3 != 0;
            return renumbered(former, report, isLost ? List.of() : report.changes());
        }
    },

    /** Reports that were made before a follower asked count as read for it: the owners may hold something newer by then. */
    READ_BY_OLD_REPORTS(Scenario.FOLLOWED) {
        @Override
        TrackingMessage.Changes inReport(TrackingMessage.@Nullable Changes former, TrackingMessage.Changes report) {
            AsOf asOf = report.asOf();
            return asOf(report, new AsOf(Long.MAX_VALUE, asOf.epoch(), asOf.doubted()));
        }
    },

    /** What owners have reported to hold counts as read, though it has been cleared or evicted since. */
    READ_WHAT_WAS_TAKEN_BACK(Scenario.FOLLOWED) {
        @Override
        TrackingMessage.Changes inReport(TrackingMessage.@Nullable Changes former, TrackingMessage.Changes report) {
            AsOf asOf = report.asOf();
            return asOf(report, new AsOf(asOf.question(), asOf.epoch(), List.of()));
        }
    },

    /** A replica answers a write as soon as it has been told, before the log is synced. */
    ACKNOWLEDGE_BEFORE_DURABLE {
        @Override
        Storage inStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    storage.read(key, outcome -> {
                        Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
                        then.accept(new WriteOutcome.Held(held == null ? cell : Cell.mergePresent(held, cell)));
                    });
                    storage.write(key, cell, durability, ignored -> {});
                }
            };
        }
    },

    /** A read does not wait for the writes of its key that are in the log: it is answered with what was before them. */
    READ_PAST_THE_LOG {
        @Override
        Storage inStorage(Storage storage) {
            Map<Key, Storage.ReadOutcome> before = new HashMap<>();
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    ReadOutcome now = storage.readAtOnce(key);
                    if (now != null) {
                        before.put(key, now);
                    }
                    storage.write(key, cell, durability, outcome -> {
                        before.remove(key);
                        then.accept(outcome);
                    });
                }

                @Override
                public void read(Key key, Consumer<ReadOutcome> then) {
                    ReadOutcome old = before.get(key);
                    if (old == null) {
                        super.read(key, then);
                    } else {
                        then.accept(old);
                    }
                }
            };
        }
    },

    /** The log takes every sync for done without asking the disk. */
    SKIP_THE_SYNC {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(new UnsyncedDisk(environment.disk(), "log/"));
        }
    },

    /** A write is done with one acknowledgement less than its level asks for. */
    ONE_ACKNOWLEDGEMENT_SHORT {
        @Override
        ClientRequest inRequest(ClientRequest request, NodeEnvironment environment) {
            return switch (request) {
                case ClientRequest.Put put ->
                    new ClientRequest.Put(
                            put.id(),
                            put.epoch(),
                            put.deadlineNanos(),
                            put.key(),
                            put.value(),
                            put.timeToLiveMillis(),
                            oneLess(put.level(), put.key(), environment),
                            put.sloppy(),
                            put.traced(),
                            put.origin());
                case ClientRequest.Delete delete ->
                    new ClientRequest.Delete(
                            delete.id(),
                            delete.epoch(),
                            delete.deadlineNanos(),
                            delete.key(),
                            oneLess(delete.level(), delete.key(), environment),
                            delete.sloppy(),
                            delete.traced(),
                            delete.origin());
                default -> request;
            };
        }
    },

    /** What a read finds an owner to lack, it leaves so: other owners' stale copies are taken for repaired. */
    DROP_THE_READ_REPAIR {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> {
                if (message instanceof PeerRequest.Write write && write.origin() == null) {
                    environment
                            .shard()
                            .execute(() ->
                                    process.receive(to, new PeerReply.WriteReply(write.id(), write.epoch(), null)));
                } else {
                    environment.network().send(to, message);
                }
            });
        }
    },

    /** Of many reads in one message an owner says that all have found what was expected. */
    FIND_ALL_DIGESTS_THE_SAME {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> environment
                    .network()
                    .send(
                            to,
                            message instanceof DigestsCompared said
                                    ? new DigestsCompared(said.id(), said.epoch(), said.same() | said.others(), 0)
                                    : message));
        }
    },

    /** A batch of writes counts as stored by whomever it has been sent to. */
    COUNT_A_BATCH_WHEN_IT_IS_SENT {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> {
                environment.network().send(to, message);
                if (message instanceof StoreWrites batch) {
                    environment
                            .shard()
                            .execute(() -> process.receive(to, new WritesStored(batch.id(), batch.epoch(), -1L)));
                }
            });
        }
    },

    /** A write of a batch that has met a greater cell becomes a bit like the others. */
    COUNT_A_SUPERSEDED_WRITE_OF_A_BATCH {
        @Override
        void inReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> then) {
            boolean isPart = PeerCalls.partId(reply.id(), PeerCalls.partOf(reply.id())) == reply.id();
            then.accept(
                    isPart && reply instanceof PeerReply.WriteReply
                            ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                            : reply);
        }
    },

    /** A replica holds what came last instead of the greater. */
    PREFER_THE_ARRIVING_CELL {
        @Override
        Storage inStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    storage.read(key, outcome -> {
                        Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
                        Cell winner = held != null && held.version().isAfter(cell.version()) ? above(held, cell) : cell;
                        storage.write(
                                key,
                                winner,
                                durability,
                                written -> then.accept(
                                        written instanceof WriteOutcome.Held ? new WriteOutcome.Held(cell) : written));
                    });
                }
            };
        }

        // The arriving cell, so that it wins against the one held.
        private Cell above(Cell held, Cell arriving) {
            Version version =
                    new Version(held.version().timestamp() + 1, held.version().node());
            return switch (arriving) {
                case Cell.Live live -> new Cell.Live(version, live.expiresAtMillis(), live.value());
                case Cell.Tombstone tombstone -> new Cell.Tombstone(version);
            };
        }
    },

    /** A write that finds a greater version at an owner is taken for done, and is not stamped anew. */
    IGNORE_WHAT_SUPERSEDES {
        @Override
        Storage inStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    storage.write(
                            key,
                            cell,
                            durability,
                            written -> then.accept(
                                    written instanceof WriteOutcome.Held ? new WriteOutcome.Held(cell) : written));
                }
            };
        }
    },

    /** A start does not read the last segment of the log. */
    SKIP_THE_LAST_SEGMENT {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
            List<String> segments = environment.disk().list("log");
            if (!segments.isEmpty()) {
                environment.disk().delete(segments.get(segments.size() - 1));
            }
            return environment;
        }
    },

    /** While a partition moves, it is read from its next owners, who have yet to catch up. */
    READ_FROM_THE_NEXT_OWNERS(Scenario.CHANGES) {
        @Override
        RingSource inRings(RingSource rings, Supplier<@Nullable ClientRequest> coordinated) {
            return new Hasty(
                    rings,
                    (next, former) -> next,
                    () -> coordinated.get() instanceof ClientRequest.Get
                            || coordinated.get() instanceof ClientRequest.GetAll);
        }
    },

    /** While a partition moves, it is written to a majority of its next owners alone. */
    WRITE_TO_THE_NEXT_OWNERS_ALONE(Scenario.CHANGES) {
        @Override
        RingSource inRings(RingSource rings, Supplier<@Nullable ClientRequest> coordinated) {
            return new Hasty(
                    rings,
                    (next, former) -> majority(next, former),
                    () -> coordinated.get() instanceof ClientRequest.Put
                            || coordinated.get() instanceof ClientRequest.PutAll
                            || coordinated.get() instanceof ClientRequest.Delete);
        }

        // Without one of those that stay.
        private static List<NodeId> majority(List<NodeId> next, List<NodeId> former) {
            Optional<NodeId> staying = next.size() < 3
                    ? Optional.empty()
                    : next.stream().filter(former::contains).findFirst();
            return next.stream()
                    .filter(owner -> !staying.equals(Optional.of(owner)))
                    .toList();
        }
    },

    /** Whoever is to catch up says that it has, at once. */
    CATCH_UP_WITH_NOTHING(Scenario.CHANGES) {
        @Override
        PartitionSyncs inSyncs(PartitionSyncs syncs, NodeEnvironment environment) {
            return (partition, then) -> {
                environment.shard().execute(() -> then.accept(null));
                return () -> {};
            };
        }
    },

    /** A replica serves whoever goes by an older ring than its own, as long as it owns the key by its own. */
    ACCEPT_A_STALE_EPOCH(Scenario.CHANGES) {
        @Override
        PeerRequest inPeerRequest(PeerRequest request, RingSource rings) {
            Ring ring = rings.current();
            long since = ring.since(ring.partitionOf(request.key().slot()));
            return request.epoch() < since ? routedBy(since, request) : request;
        }
    },

    /** The dead are forgotten when they are old, whether all owners have heard of them or not. */
    PURGE_BY_AGE_ALONE {
        @Override
        void atStart(PurgeBoundaries purgeBoundaries, Duration purgeAfter, NodeEnvironment environment) {
            environment.timers().after(Duration.ofSeconds(2), () -> {
                long purgeBoundaryMillis = environment.clock().wallMillis() - purgeAfter.toMillis();
                purgeBoundaries.raise(0, Slots.COUNT - 1, purgeBoundaryMillis, () -> {});
                atStart(purgeBoundaries, purgeAfter, environment);
            });
        }
    },

    /** What another owner pushes is said to be held, and is not. */
    FORGET_WHAT_IS_PUSHED {
        @Override
        @Nullable
        SyncRequest inSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
            if (request instanceof SyncRequest.Push push) {
                environment.network().send(from, new SyncReply.Taken(push.id(), push.epoch()));
                return null;
            }
            return request;
        }
    },

    /** Keys are listed as one owner knows them. */
    LIST_WHAT_ONE_OWNER_HOLDS {
        @Override
        Level inListing(Level level) {
            return Level.ONE;
        }
    },

    /** Replicas report a transaction's lock to a key listing as if it were a value. */
    LIST_LOCKS_AS_VALUES {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> environment
                    .network()
                    .send(to, message instanceof SyncReply.HeadsAre page ? unlocked(page) : message));
        }

        private SyncReply unlocked(SyncReply.HeadsAre page) {
            List<SyncReply.Head> heads = page.heads().stream()
                    .map(head -> new SyncReply.Head(head.key(), head.version(), head.liveUntilMillis(), false))
                    .toList();
            return new SyncReply.HeadsAre(page.id(), page.epoch(), page.cleared(), heads, page.more());
        }
    },

    /** The digest of a slot stays what it was when one of its cells is overwritten. */
    KEEP_THE_DIGEST_OF_WHAT_WAS_OVERWRITTEN {
        @Override
        CellObserver inObserver(CellObserver observer) {
            return new CellObserver() {
                @Override
                public void changed(Key key, @Nullable Cell former, Cell now) {
                    if (former == null) {
                        observer.changed(key, null, now);
                    }
                }

                @Override
                public void overwritten(Key key, Cell written, boolean isRead) {}

                @Override
                public void changed(int firstSlot, int lastSlot) {
                    observer.changed(firstSlot, lastSlot);
                }
            };
        }

        // They would mend what the digests hide.
        @Override
        Hints inHints(Hints hints) {
            return Hints.NONE;
        }
    },

    /** A hint is said to be kept before it is synced. */
    ACKNOWLEDGE_A_HINT_BEFORE_IT_IS_DURABLE(Scenario.HEALING) {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(new UnsyncedDisk(environment.disk(), "hints/"));
        }
    },

    /** A hint is forgotten as soon as it has been sent. */
    FORGET_A_HINT_THAT_IS_NOT_ANSWERED(Scenario.HEALING) {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> {
                environment.network().send(to, message);
                if (message instanceof PeerRequest.Write write && isOld(write.cell(), environment.clock())) {
                    environment
                            .shard()
                            .execute(() ->
                                    process.receive(to, new PeerReply.WriteReply(write.id(), write.epoch(), null)));
                }
            });
        }

        // There are no reads that could repair, so what is sent long after it was written is a hint.
        private static boolean isOld(Cell cell, Clock clock) {
            return clock.wallMillis() - cell.version().wallMillis() > 1000;
        }
    },

    /** Hints are handed over however old they are, and a replica takes what is older than its purge boundary. */
    TAKE_A_HINT_OLDER_THAN_THE_PURGE_BOUNDARY {
        @Override
        Duration inHintWindow(Duration window) {
            return Memory.LONG.hintWindow();
        }

        @Override
        Storage inStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    storage.write(key, cell, durability, outcome -> {
                        boolean isTooLate = outcome instanceof WriteOutcome.Held held
                                && held.cell().version().isOfNobody();
                        if (isTooLate && cell instanceof Cell.Live live) {
                            Version young = new Version(
                                    ((WriteOutcome.Held) outcome)
                                                    .cell()
                                                    .version()
                                                    .timestamp()
                                            + 1,
                                    cell.version().node());
                            storage.write(
                                    key,
                                    new Cell.Live(young, live.expiresAtMillis(), live.value()),
                                    durability,
                                    ignored -> then.accept(new WriteOutcome.Held(cell)));
                        } else {
                            then.accept(outcome);
                        }
                    });
                }
            };
        }
    },

    /** A ballot is promised as soon as it is asked for: not durable, and before what came earlier has been applied. */
    BALLOT_NOT_DURABLE(Scenario.ATOMIC) {
        @Override
        Storage inStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    storage.write(key, cell, durability, then);
                }

                @Override
                public void promise(long timestamp, Consumer<PromiseOutcome> then) {
                    then.accept(new PromiseOutcome.Kept());
                }
            };
        }
    },

    /** Cells do not record their last change, so that {@code WATCH} compares only values. */
    WATCH_COMPARES_VALUES(Scenario.ATOMIC) {
        @Override
        Storage inStorage(Storage storage) {
            return withLastChange(storage, version -> Version.ZERO);
        }
    },

    /** Every new version counts as a change, so that reads abort the transactions that watch the key. */
    REWRITE_COUNTS_AS_CHANGE(Scenario.ATOMIC) {
        @Override
        Storage inStorage(Storage storage) {
            return withLastChange(storage, version -> version);
        }
    },

    /** What was promised to others is no reason to refuse a cell. */
    ACCEPT_WITHOUT_THE_PROMISE_CHECK(Scenario.ATOMIC) {
        @Override
        void inReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> then) {
            if (request instanceof PeerRequest.Accept accept && reply instanceof PeerReply.BallotRejected outbid) {
                storage.write(
                        accept.key(),
                        accept.cell(),
                        Durability.FSYNC,
                        written -> then.accept(
                                written instanceof Storage.WriteOutcome.Held held
                                                && Cell.compare(held.cell(), accept.cell()) == 0
                                        ? new PeerReply.Accepted(reply.id(), reply.epoch())
                                        : outbid));
            } else {
                then.accept(reply);
            }
        }
    },

    /** Ballots are promised, and cells accepted, by whatever ring. */
    PREPARE_FROM_A_STALE_EPOCH(Scenario.ATOMIC_CHANGES) {
        @Override
        PeerRequest inPeerRequest(PeerRequest request, RingSource rings) {
            Ring ring = rings.current();
            long since = ring.since(ring.partitionOf(request.key().slot()));
            boolean isOfABallot = request instanceof PeerRequest.Prepare || request instanceof PeerRequest.Accept;
            return isOfABallot && request.epoch() < since ? routedBy(since, request) : request;
        }
    },

    /** A plain write that came after a greater ballot was promised counts. */
    COUNT_A_DEMOTED_WRITE(Scenario.ATOMIC) {
        @Override
        void inReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> then) {
            then.accept(
                    request instanceof PeerRequest.Write && reply instanceof PeerReply.BallotRejected
                            ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                            : reply);
        }
    },

    /** A clear counts at an owner where something greater has come before: a write of before, or a ballot. */
    COUNT_A_CLEAR_THAT_IS_NOT_ABOVE_ALL(Scenario.ATOMIC) {
        @Override
        void inReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> then) {
            then.accept(
                    ClearMark.isKey(request.key()) && reply instanceof PeerReply.BallotRejected
                            ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                            : reply);
        }
    },

    /** What has been cleared is known in memory alone. */
    FORGET_CLEARS_AT_A_RESTART {
        @Override
        Storage inStorage(Storage storage) {
            Map<Key, Cell> clears = new HashMap<>();
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    if (ClearMark.isKey(key)) {
                        then.accept(new WriteOutcome.Held(clears.merge(key, cell, Cell::mergePresent)));
                    } else {
                        storage.write(key, cell, durability, then);
                    }
                }

                @Override
                public void read(Key key, Consumer<ReadOutcome> then) {
                    super.read(
                            key,
                            outcome -> then.accept(
                                    outcome instanceof ReadOutcome.Found found
                                            ? new ReadOutcome.Found(Cell.merge(found.cell(), cleared(key)))
                                            : outcome));
                }

                private @Nullable Cell cleared(Key key) {
                    return clears.entrySet().stream()
                            .filter(clear ->
                                    ClearMark.cacheOf(clear.getKey().cache()).equals(key.cache()))
                            .filter(clear -> clear.getKey().slot() <= key.slot()
                                    && key.slot() <= ClearMark.lastSlot(clear.getKey()))
                            .map(clear -> new Cell.Tombstone(clear.getValue().version()))
                            .findAny()
                            .orElse(null);
                }
            };
        }
    },

    /** Owners that compare what they hold leave out what has been cleared. */
    COMPARE_WITHOUT_CLEARS {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return withoutClears(environment);
        }

        // They would bring it.
        @Override
        Hints inHints(Hints hints) {
            return Hints.NONE;
        }
    },

    /** A node that joins, or takes over slots, is not told what has been cleared. */
    MERGE_WITHOUT_CLEARS(Scenario.CHANGES) {
        @Override
        NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return withoutClears(environment);
        }
    },

    /** An owner that has evicted a key says that it holds nothing, and not what it has evicted. */
    EVICT_WITHOUT_A_TRACE(Scenario.BOUNDED) {
        @Override
        Storage inStorage(Storage storage) {
            return withoutTraces(storage, (key, cell) -> isEvictedByAge(cell));
        }
    },

    /** An owner says what it has evicted only until the purge boundary has passed the mark's version. */
    FORGET_A_MARK_BEHIND_THE_PURGE_BOUNDARY(Scenario.ATOMIC_BOUNDED) {
        @Override
        Storage inStorage(Storage storage, IntToLongFunction purgeBoundaries) {
            return withoutTraces(
                    storage,
                    (key, cell) -> isEvictedByAge(cell)
                            && PurgeBoundaries.isPast(cell, purgeBoundaries.applyAsLong(key.slot())));
        }
    },

    /** A mark that evicts is stored, and the acceptor does not hear of it: so the mark counts as settled, whatever was promised before it came. */
    SETTLE_A_MARK_BELOW_A_PROMISE(Scenario.ATOMIC_BOUNDED) {
        @Override
        boolean serves(PeerRequest request, Storage storage) {
            if (request instanceof PeerRequest.Write write
                    && ClearMark.isEviction(write.key(), write.cell().version())) {
                storage.write(write.key(), write.cell(), Durability.FSYNC, ignored -> {});
                return true;
            }
            return false;
        }
    },

    /** An owner that holds the ghost of a value says that it holds nothing. */
    EVICT_WITHOUT_A_GHOST(Scenario.BOUNDED) {
        @Override
        Storage inStorage(Storage storage) {
            return withoutTraces(storage, (key, cell) -> Cell.isGhost(cell));
        }
    },

    /** A cache that evicts only values with a time to live evicts others as well. */
    EVICT_WHAT_IS_TO_STAY(Scenario.ATOMIC_BOUNDED) {
        @Override
        CacheBudget inBudget(CacheBudget budget) {
            return new CacheBudget(budget.maxBytes(), budget.maxEntries(), CacheBudget.Eviction.LFU);
        }
    },

    /** An owner writes anew by itself what has been used, though others may hold a newer value. */
    RENEW_WITHOUT_ASKING(Scenario.BOUNDED) {
        @Override
        Storage inStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    storage.write(key, cell, durability, then);
                }

                @Override
                public Uses uses() {
                    return new AlteredUses(storage.uses()) {
                        @Override
                        public void find(String cache, long upToTimestamp, int most, Consumer<List<Used>> then) {
                            storage.uses().find(cache, upToTimestamp, most, used -> {
                                used.forEach(one -> renew(one.key()));
                                then.accept(List.of());
                            });
                        }
                    };
                }

                private void renew(Key key) {
                    storage.read(key, outcome -> {
                        if (outcome instanceof ReadOutcome.Found found && found.cell() instanceof Cell.Live live) {
                            Version anew = live.version().later(10_000);
                            storage.write(
                                    key,
                                    new Cell.Live(anew, live.expiresAtMillis(), live.value()),
                                    Durability.FSYNC,
                                    ignored -> {});
                        }
                    });
                }
            };
        }
    },

    /** An eviction skips the renewal of used values if many values have arrived since the previous eviction. */
    SKIP_RENEWALS_WHEN_BEHIND(Scenario.BOUNDED) {
        @Override
        Storage inStorage(Storage storage) {
            return new AlteredStorage(storage) {
                private static final int MAX_BACKLOG = 150;
                private boolean hasEvicted;
                private int backlog;

                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    backlog += hasEvicted && !ClearMark.isKey(key) ? 1 : 0;
                    storage.write(key, cell, durability, then);
                }

                @Override
                public Uses uses() {
                    return new AlteredUses(storage.uses()) {
                        @Override
                        public void find(String cache, long upToTimestamp, int most, Consumer<List<Used>> then) {
                            Uses known = backlog > MAX_BACKLOG ? Uses.NONE : storage.uses();
                            hasEvicted = true;
                            backlog = 0;
                            known.find(cache, upToTimestamp, most, then);
                        }
                    };
                }
            };
        }
    },

    /** A write of before a clear that comes after it is let in. */
    LET_IN_WHAT_WAS_CLEARED {
        @Override
        Storage inStorage(Storage storage) {
            Set<Version> clears = new HashSet<>();
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                    if (ClearMark.isKey(key)) {
                        clears.add(cell.version());
                    }
                    storage.write(key, cell, durability, outcome -> {
                        if (cell instanceof Cell.Live live
                                && outcome instanceof WriteOutcome.Held held
                                && clears.contains(held.cell().version())
                                && !ClearMark.isKey(key)) {
                            Version above = new Version(
                                    held.cell().version().timestamp() + 1,
                                    cell.version().node());
                            storage.write(
                                    key,
                                    new Cell.Live(above, live.expiresAtMillis(), live.value()),
                                    durability,
                                    ignored -> then.accept(new WriteOutcome.Held(cell)));
                        } else {
                            then.accept(outcome);
                        }
                    });
                }
            };
        }
    },

    /** Coordinators and replicas use the cache definitions of the node's configuration instead of the ring's. */
    USE_CONFIGURED_CACHES(Scenario.CHANGES) {
        @Override
        Caches inCaches(Caches caches) {
            return Caches.of(caches.all().stream().collect(Collectors.toMap(CacheSettings::name, cache -> cache)));
        }
    },

    /** The first ring does not record the settings that all nodes must share. */
    FOUND_WITHOUT_FIXED_SETTINGS(Scenario.CHANGES) {
        @Override
        Map<String, String> inFixedSettings(Map<String, String> settings) {
            return Map.of();
        }
    },

    /** A ring is a ring, and a greeting a greeting, whatever cluster they are from. */
    TAKE_THE_RING_OF_ANOTHER_CLUSTER(Scenario.IDENTITY) {
        @Override
        boolean takesAnyCluster() {
            return true;
        }

        @Override
        RingMessage inRingMessage(RingMessage message, @Nullable ClusterId own) {
            return message instanceof RingMessage.Decided decided && own != null
                    ? new RingMessage.Decided(decided.id(), decided.ring().in(own))
                    : message;
        }
    },

    /** Whoever says that it is a node is let in as that node. */
    LET_A_COPY_IN(Scenario.IDENTITY) {
        @Override
        IdentityJudge.Verdict inVerdict(IdentityJudge.Verdict verdict) {
            return IdentityJudge.Verdict.HOLDER;
        }
    },

    /** An operation that is sent again is taken for another one. */
    APPLY_AN_OPERATION_AGAIN(Scenario.ATOMIC) {
        @Override
        Origin inOrigin(Origin origin) {
            Version version = origin.version();
            return origin.again()
                    ? new Origin(new Version(version.timestamp() + 1, version.node()), origin.sinceNanos(), false)
                    : origin;
        }
    },

    /** Replicas give no evidence about the cells that preceded the last plain write. */
    OMIT_KEY_HISTORY(Scenario.ATOMIC) {
        @Override
        void inReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            callback.accept(reply instanceof PeerReply.Promised promised ? withEvidence(promised, List.of()) : reply);
        }
    },

    /** Replicas state that a retried operation was not applied, even if a plain write has replaced its result. */
    IGNORE_OVERWRITTEN_RESULTS(Scenario.ATOMIC) {
        @Override
        void inReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            if (request instanceof PeerRequest.Prepare prepare && reply instanceof PeerReply.Promised promised) {
                List<PeerReply.NotApplied> evidence = prepare.operations().stream()
                        .map(operation -> new PeerReply.NotApplied(operation.version(), prepare.ballot()))
                        .toList();
                callback.accept(withEvidence(promised, evidence));
            } else {
                callback.accept(reply);
            }
        }
    },

    /** Operations of several clients have the same name when they begin within the same 16 ms. */
    NAME_OPERATIONS_BY_THE_TIME_ALONE(Scenario.ATOMIC) {
        @Override
        Origin inOrigin(Origin origin) {
            Version name = new Version(origin.version().timestamp() >>> 20 << 20, new NodeId(0, 0));
            return new Origin(name, origin.sinceNanos(), origin.again());
        }
    },

    /** A write that is sent again is given another version, as if nobody had seen it yet. */
    STAMP_ANEW_AT_EACH_TRY {
        @Override
        ClientRequest inRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.Put put
                            && put.origin() != null
                            && put.origin().again()
                    ? new ClientRequest.Put(
                            put.id(),
                            put.epoch(),
                            put.deadlineNanos(),
                            put.key(),
                            put.value(),
                            put.timeToLiveMillis(),
                            put.level(),
                            put.sloppy(),
                            put.traced(),
                            null)
                    : request;
        }
    };

    /** What it is caught in. */
    enum Scenario {
        /** {@link io.murmur.simulation.ClusterScenario}. */
        CLUSTER,
        /** {@link io.murmur.simulation.ChangeScenario}. */
        CHANGES,
        /** {@link io.murmur.simulation.HealingScenario}, by hints alone. */
        HEALING,
        /** {@link io.murmur.simulation.AtomicScenario}. */
        ATOMIC,
        /** The same, with caches that evict. */
        ATOMIC_BOUNDED,
        /** The same while rings change. */
        ATOMIC_CHANGES,
        /** {@link io.murmur.simulation.CutsScenario}. */
        CUTS,
        /** {@link IdentityScenario}. */
        IDENTITY,
        /** {@link io.murmur.simulation.ClusterScenario}, with caches that evict. */
        BOUNDED,
        /** The same, with clients that keep what they have read. */
        KEPT,
        /** The same, with clients that follow all changes. */
        FOLLOWED;

        Seeds.Scenario with(PlantedBug bug) {
            return switch (this) {
                case CLUSTER -> Memory.cluster(bug);
                case CHANGES -> Memory.changes(bug);
                case HEALING -> Memory.HINTS_ALONE.healing(bug);
                case ATOMIC -> Memory.atomic(bug);
                case ATOMIC_CHANGES -> Memory.atomicChanges(bug);
                case CUTS -> Memory.cuts(bug);
                case BOUNDED -> Memory.bounded(bug);
                case ATOMIC_BOUNDED -> Memory.atomicBounded(bug);
                case KEPT -> Memory.kept(bug);
                case FOLLOWED -> Memory.followed(bug, false, false);
                case IDENTITY -> (seed, transcript) -> IdentityScenario.run(seed, bug, transcript);
            };
        }
    }

    private final Scenario scenario;

    PlantedBug() {
        this(Scenario.CLUSTER);
    }

    PlantedBug(Scenario scenario) {
        this.scenario = scenario;
    }

    /** Returns the scenario that detects this mutant, with the mutant applied. */
    Seeds.Scenario applied() {
        return scenario.with(this);
    }

    /** Returns the same scenario without the mutant. */
    Seeds.Scenario baseline() {
        return scenario.with(NONE);
    }

    /**
     * What the coordinators are to take for the ring.
     *
     * @param coordinated the client's request that a coordinator is being handed just now
     */
    RingSource inRings(RingSource rings, Supplier<@Nullable ClientRequest> coordinated) {
        return rings;
    }

    /** How partitions are caught up with. */
    PartitionSyncs inSyncs(PartitionSyncs syncs, NodeEnvironment environment) {
        return syncs;
    }

    /**
     * A ring in which the next owners are the owners already, at some times.
     *
     * @param choice which of the next owners, of these and the owners
     */
    private record Hasty(RingSource rings, BinaryOperator<List<NodeId>> choice, BooleanSupplier now)
            implements RingSource {
        @Override
        public Ring current() {
            Ring ring = rings.current();
            Transition transition = ring.transition();
            if (transition == null || !now.getAsBoolean()) {
                return ring;
            }
            List<Long> since =
                    IntStream.range(0, ring.partitions()).mapToObj(ring::since).toList();
            List<List<NodeId>> owners = IntStream.range(0, ring.partitions())
                    .mapToObj(partition -> ring.isMoving(partition)
                            ? choice.apply(ring.nextOwners(partition), ring.owners(partition))
                            : ring.owners(partition))
                    .toList();
            return new Ring(
                    ring.epoch(),
                    ring.partitions(),
                    ring.replicas(),
                    transition.members(),
                    owners,
                    List.of(),
                    since,
                    null);
        }

        @Override
        public void newerAt(NodeId node) {
            rings.newerAt(node);
        }
    }

    /** Whether greetings of other clusters are answered like those of the own. */
    boolean takesAnyCluster() {
        return false;
    }

    /**
     * What is to be taken for a message about rings.
     *
     * @param own the id of the own cluster, null while there is no ring
     */
    RingMessage inRingMessage(RingMessage message, @Nullable ClusterId own) {
        return message;
    }

    /** What is to be taken for the verdict on a node that greets. */
    IdentityJudge.Verdict inVerdict(IdentityJudge.Verdict verdict) {
        return verdict;
    }

    /** What is to keep what owners miss. */
    Hints inHints(Hints hints) {
        return hints;
    }

    /** Returns the clock that the node uses for the cluster time. */
    Clock inClock(Clock cluster, Clock system) {
        return cluster;
    }

    /** Returns the reading of a peer's clock as the node receives it. */
    Reading inReading(Reading reading, Clock system) {
        return reading;
    }

    /** How long hints count. */
    Duration inHintWindow(Duration window) {
        return window;
    }

    /** What is to be told of changes. */
    CellObserver inObserver(CellObserver observer) {
        return observer;
    }

    /** A sync's request, before it is served; null when it is answered in another way. */
    @Nullable
    SyncRequest inSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
        return request;
    }

    /** Once, when rounds begin. */
    void atStart(PurgeBoundaries purgeBoundaries, Duration purgeAfter, NodeEnvironment environment) {}

    /** What the process is to be assembled on. */
    NodeEnvironment inEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
        return environment;
    }

    /** What the shard is to take for its storage. */
    Storage inStorage(Storage storage) {
        return storage;
    }

    /** Returns the same, for a bug that needs the purge boundary of each slot. */
    Storage inStorage(Storage storage, IntToLongFunction purgeBoundaries) {
        return inStorage(storage);
    }

    /** Returns whether the bug has served another node's request in place of the replica. */
    boolean serves(PeerRequest request, Storage storage) {
        return false;
    }

    private static boolean isEvictedByAge(Cell cell) {
        return cell instanceof Cell.Tombstone && cell.version().isOfNobody();
    }

    /** Returns a storage in which some cells are read as nothing. */
    private static Storage withoutTraces(Storage storage, BiPredicate<Key, Cell> isTrace) {
        return new AlteredStorage(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                storage.write(key, cell, durability, then);
            }

            @Override
            public void read(Key key, Consumer<ReadOutcome> then) {
                storage.read(
                        key,
                        outcome -> then.accept(
                                outcome instanceof ReadOutcome.Found found
                                                && found.cell() != null
                                                && isTrace.test(key, found.cell())
                                        ? ReadOutcome.Found.NOTHING
                                        : outcome));
            }
        };
    }

    /** What the node is to take for the budget of its caches. */
    CacheBudget inBudget(CacheBudget budget) {
        return budget;
    }

    /** Returns the caches for coordinators and replicas. Called before {@code caches} has adopted a ring. */
    Caches inCaches(Caches caches) {
        return caches;
    }

    /** Returns the node's values for {@link Ring#fixedSettings}. */
    Map<String, String> inFixedSettings(Map<String, String> settings) {
        return settings;
    }

    /** At which level keys are listed. */
    Level inListing(Level level) {
        return level;
    }

    /** What the coordinator is to take for the origin of a client's operation. */
    Origin inOrigin(Origin origin) {
        return origin;
    }

    /** What the coordinator is to take for a client's request. */
    ClientRequest inRequest(ClientRequest request, NodeEnvironment environment) {
        return request;
    }

    /**
     * What the replica is to take for another coordinator's request.
     *
     * @param rings as the replica sees them
     */
    PeerRequest inPeerRequest(PeerRequest request, RingSource rings) {
        return request;
    }

    /** The same request as if its coordinator had known the partition to be so. */
    private static PeerRequest routedBy(long epoch, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Write write ->
                new PeerRequest.Write(
                        write.id(), epoch, write.deadlineNanos(), write.key(), write.cell(), write.origin());
            case PeerRequest.Hint hint ->
                new PeerRequest.Hint(hint.id(), epoch, hint.deadlineNanos(), hint.target(), hint.key(), hint.cell());
            case PeerRequest.Read read -> new PeerRequest.Read(read.id(), epoch, read.deadlineNanos(), read.key());
            case PeerRequest.ReadDigest read ->
                new PeerRequest.ReadDigest(read.id(), epoch, read.deadlineNanos(), read.key());
            case PeerRequest.Prepare prepare ->
                new PeerRequest.Prepare(
                        prepare.id(),
                        epoch,
                        prepare.deadlineNanos(),
                        prepare.key(),
                        prepare.ballot(),
                        prepare.since(),
                        prepare.operations());
            case PeerRequest.Accept accept ->
                new PeerRequest.Accept(
                        accept.id(),
                        epoch,
                        accept.deadlineNanos(),
                        accept.key(),
                        accept.cell(),
                        accept.links(),
                        accept.next());
        };
    }

    /** Leaves out of what owners send one another, when they compare or copy, what says that a cache has been cleared. */
    private static NodeEnvironment withoutClears(NodeEnvironment environment) {
        return environment.withNetwork((to, message) -> environment
                .network()
                .send(
                        to,
                        switch (message) {
                            case SyncReply.Entries page ->
                                new SyncReply.Entries(
                                        page.id(), page.epoch(), withoutClears(page.entries()), page.more());
                            case SyncRequest.Push push
                            when !withoutClears(push.entries()).isEmpty() ->
                                new SyncRequest.Push(
                                        push.id(),
                                        push.epoch(),
                                        push.deadlineNanos(),
                                        push.partition(),
                                        withoutClears(push.entries()));
                            default -> message;
                        }));
    }

    private static List<Storage.Entry> withoutClears(List<Storage.Entry> entries) {
        return entries.stream().filter(entry -> !ClearMark.isKey(entry.key())).toList();
    }

    /** Whether a node takes what one owner reports for what all of them have. */
    boolean isOneReportOfAll() {
        return false;
    }

    /**
     * What a node takes for an owner's report of changes.
     *
     * @param former what it took for the one before; null when it is the first
     */
    TrackingMessage.Changes inReport(TrackingMessage.@Nullable Changes former, TrackingMessage.Changes report) {
        return report;
    }

    private static TrackingMessage.Changes asOf(TrackingMessage.Changes report, AsOf asOf) {
        return new TrackingMessage.Changes(
                report.id(),
                report.stream(),
                report.shard(),
                report.shards(),
                report.number(),
                report.changes(),
                report.expired(),
                asOf);
    }

    /** A report of the one shard that nodes with a bug have, as if none had been lost between it and the former. */
    private static TrackingMessage.Changes renumbered(
            TrackingMessage.@Nullable Changes former,
            TrackingMessage.Changes report,
            List<TrackingMessage.Change> changes) {
        long next = former == null || former.id() != report.id() ? 0 : former.number() + 1;
        return new TrackingMessage.Changes(report.id(), 0, 0, 1, next, changes, report.expired(), report.asOf());
    }

    /** Whether the node notices that a connection has been made anew. */
    boolean isNoticed(NodeId connected) {
        return true;
    }

    /** What a client is to be answered. */
    ClientReply inAnswer(ClientReply answer) {
        return answer;
    }

    /** What a replica is to answer to another coordinator's request. */
    void inReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> then) {
        then.accept(reply);
    }

    private static PeerReply withEvidence(PeerReply.Promised promised, List<PeerReply.NotApplied> evidence) {
        return new PeerReply.Promised(
                promised.id(),
                promised.epoch(),
                promised.cell(),
                promised.settled(),
                promised.links(),
                promised.done(),
                promised.forgotten(),
                new PeerReply.History(promised.history().lastPlainWrite(), evidence));
    }

    private static @Nullable Level oneLess(@Nullable Level asked, Key key, NodeEnvironment environment) {
        Level level = asked == null ? ClusterScenario.CACHE.writeLevel() : asked;
        int owners = environment
                .ring()
                .get()
                .owners(environment.ring().get().partitionOf(key.slot()), ClusterScenario.replicasOf(key))
                .size();
        return switch (level) {
            case Level.Count count -> count(count.replicas() - 1);
            case Level.Named named ->
                switch (named) {
                    case ANY, ONE, LOCAL_ONE -> named;
                    case TWO -> count(1);
                    case THREE -> count(2);
                    case QUORUM, EACH_QUORUM, SERIAL -> count(owners / 2);
                    case ALL -> count(owners - 1);
                    case LOCAL_QUORUM -> Level.LOCAL_ONE;
                };
        };
    }

    private static Level count(int owners) {
        return new Level.Count(Math.max(1, owners));
    }

    /** Delegates all methods except {@link #find}. */
    private abstract static class AlteredUses implements Uses {
        private final Uses uses;

        AlteredUses(Uses uses) {
            this.uses = uses;
        }

        @Override
        public Used of(Key key) {
            return uses.of(key);
        }

        @Override
        public void set(Used used) {
            uses.set(used);
        }
    }

    /** A storage that does all but its writes as another does. */
    private abstract static class AlteredStorage implements Storage {
        private final Storage storage;

        AlteredStorage(Storage storage) {
            this.storage = storage;
        }

        @Override
        public void read(Key key, Consumer<ReadOutcome> then) {
            storage.read(key, then);
        }

        @Override
        public Uses uses() {
            return storage.uses();
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> then) {
            storage.promise(timestamp, then);
        }

        @Override
        public void settled(Runnable then) {
            storage.settled(then);
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
            storage.scan(firstSlot, lastSlot, after, limit, then);
        }
    }

    /** Returns a storage that derives the last change of each cell from its version. */
    private static Storage withLastChange(Storage storage, UnaryOperator<Version> lastChange) {
        return new AlteredStorage(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
                Version change = lastChange.apply(cell.version());
                Cell altered = cell instanceof Cell.Live live
                        ? new Cell.Live(live.version(), live.expiresAtMillis(), live.value(), change)
                        : new Cell.Tombstone(cell.version(), change);
                storage.write(key, altered, durability, then);
            }
        };
    }
}
