package io.murmur.scenarios;

import com.google.common.reflect.Reflection;
import io.murmur.cluster.AccessCounters;
import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Disk;
import io.murmur.cluster.Hints;
import io.murmur.cluster.PaxosPromises;
import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Requester;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Timers;
import io.murmur.cluster.atomic.SnapshotRead;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.cluster.atomic.TransactionView;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.message.CellId;
import io.murmur.cluster.message.ChangeTimes;
import io.murmur.cluster.message.ClockMessage;
import io.murmur.cluster.message.ClockMessage.Reading;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.ForwardedOperation;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.RingMessage;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncReply.KeySetDigest;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.AsOf;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.TransactionMessage.Attempt;
import io.murmur.cluster.message.TransactionMessage.ChangeLocks;
import io.murmur.cluster.message.TransactionMessage.Contention;
import io.murmur.cluster.message.TransactionMessage.LockAction;
import io.murmur.cluster.message.TransactionMessage.LockedKey;
import io.murmur.cluster.message.TransactionMessage.Progress;
import io.murmur.cluster.message.TransactionMessage.Status;
import io.murmur.cluster.message.TransactionMessage.Transfer;
import io.murmur.cluster.message.Uptime;
import io.murmur.cluster.message.VersionMessage;
import io.murmur.cluster.message.WritesStored;
import io.murmur.datatypes.page.Fallback;
import io.murmur.datatypes.page.OwnerRecord;
import io.murmur.datatypes.page.PageDeletion;
import io.murmur.datatypes.page.PageKeys;
import io.murmur.datatypes.page.PageSettings;
import io.murmur.datatypes.page.RootSteps;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.engine.CleanupSteps;
import io.murmur.engine.Engine;
import io.murmur.membership.IdentityVerifier;
import io.murmur.membership.PartitionSyncs;
import io.murmur.model.CacheRange;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.ExpiredStub;
import io.murmur.model.HybridClock;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.SystemCache;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.Transition;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.DowngradeLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.AtomicOperation.RenewLease;
import io.murmur.protocol.AtomicOperation.SetRate;
import io.murmur.protocol.AtomicOperation.TakePermits;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Invalidations;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.lock.Permits;
import io.murmur.protocol.wire.ViewCodec;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.quorum.call.RequestRouter;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.transaction.Decide;
import io.murmur.quorum.transaction.LockResolver;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.QueueWorkload;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.storage.ReplicaStore;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntToLongFunction;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Deliberate protocol and storage bugs for mutation testing. The simulator must detect each one, because a passing run
 * says nothing about bugs that it cannot detect.
 *
 * <p>Each mutant overrides hooks that wrap the engine's interfaces, so the production code runs unmodified. It
 * names either the scenario in which a {@linkplain KillingSeeds stored seed} kills it, or the test that kills it.
 * {@code MutantsTest} verifies both.
 */
enum Mutant {
    NONE,

    /** A node ignores the reconnection of a peer that it considers dead, and waits for gossip to revive the peer. */
    IGNORE_RECONNECTION(Scenario.CUTS) {
        @Override
        boolean noticesReconnection(NodeId connected) {
            return false;
        }
    },

    /** Versions, expiry and purging use the system clock instead of the cluster time. */
    USE_THE_SYSTEM_CLOCK("ClockErrorsTest#killsMutantThatUsesTheSystemClock") {
        @Override
        Clock mutateClock(Clock cluster, Clock system) {
            return system;
        }
    },

    /** A node finds that every peer's system clock agrees with its own. */
    AGREE_WITH_EVERY_CLOCK("ClockErrorsTest#killsMutantThatAgreesWithEveryClock") {
        @Override
        Reading mutateClockReading(Reading reading, Clock system) {
            return new Reading(
                    reading.id(),
                    system.wallMillis(),
                    reading.offsetMillis(),
                    reading.highWaterMillis(),
                    reading.isSynchronized());
        }
    },

    /**
     * A node ignores the highest timestamps that its peers report, so its cluster time may lag behind stored versions.
     */
    IGNORE_HIGH_WATER_MARKS("ClockErrorsTest#killsMutantThatIgnoresHighWaterMarks") {
        @Override
        Reading mutateClockReading(Reading reading, Clock system) {
            return new Reading(
                    reading.id(), reading.systemMillis(), reading.offsetMillis(), 0, reading.isSynchronized());
        }
    },

    /**
     * A node invalidates a key as soon as one replica reports the change, while others may still serve the old value.
     */
    INVALIDATE_ON_FIRST_REPORT(Scenario.KEPT) {
        @Override
        TrackingMessage.Changes mutateReport(
                TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
            return renumbered(previous, report, report.changes());
        }

        @Override
        boolean trustsSingleReport() {
            return true;
        }
    },

    /** Most change reports are lost, and the node does not invalidate client-side caches in response. */
    IGNORE_LOST_INVALIDATIONS(Scenario.KEPT) {
        @Override
        TrackingMessage.Changes mutateReport(
                TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
            boolean isLost = previous != null && previous.number() % 3 != 0;
            return renumbered(previous, report, isLost ? List.of() : report.changes());
        }
    },

    /** A replica reports every rewrite as a change. */
    REPORT_REWRITES("InvalidationsTest#keysThatTransactionOnlyReadsAreNotInvalidated") {
        @Override
        CellObserver mutateReportObserver(CellObserver observer) {
            return reporting(observer, (key, previous, now) -> observer.overwritten(key, now, true));
        }
    },

    /** A replica assumes that it already had the value of each rewrite. */
    IGNORE_CHANGES_IN_REWRITES("InvalidationsTest#rewriteOfMissedChangeIsInvalidated") {
        @Override
        CellObserver mutateReportObserver(CellObserver observer) {
            return reporting(observer, (key, previous, now) -> {
                if (!now.isRewrite()) {
                    observer.changed(key, previous, now);
                }
            });
        }
    },

    /** A replica never reports a transaction lock, although the transaction may have committed. */
    IGNORE_ABANDONED_LOCKS("InvalidationsTest#abandonedLockIsInvalidated") {
        @Override
        CellObserver mutateReportObserver(CellObserver observer) {
            return reporting(observer, (key, previous, now) -> {
                if (TransactionLock.of(now) == null) {
                    observer.changed(key, previous, now);
                }
            });
        }
    },

    /** A node does not recognize the reports of a clear that it has coordinated. */
    REPEAT_OWN_CLEAR("InvalidationsTest#lateReportsOfOwnClearBeforeTrackingAreIgnored") {
        @Override
        TrackingMessage.Changes mutateReport(
                TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
            return withClearVersions(previous, report, version -> version.later(1));
        }
    },

    /** A node mistakes the reports of any clear for those of a clear that it has coordinated. */
    IGNORE_CLEARS_AFTER_OWN("InvalidationsTest#clearThroughAnotherNodeIsInvalidatedAfterOwnClear") {
        @Override
        TrackingMessage.Changes mutateReport(
                TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
            return withClearVersions(previous, report, version -> Version.ZERO);
        }
    },

    /** A node hides from near caches that change reports were lost. */
    HIDE_INVALIDATION_GAPS("NearCacheBoundTest#lostReportsEndRenewal") {
        @Override
        Invalidations mutateInvalidations(Invalidations reply) {
            return altered(reply, true, reply.confirmedPoll(), reply.versions());
        }
    },

    /** A node confirms to near caches that nothing else has changed, without waiting for the replicas. */
    CONFIRM_WITHOUT_REPLICAS("NearCacheBoundTest#isolatedNodeConfirmsNothing") {
        @Override
        Invalidations mutateInvalidations(Invalidations reply) {
            return altered(reply, reply.isContiguous(), reply.nextPoll(), reply.versions());
        }
    },

    /** Near caches are not notified of range tombstones and evicting range tombstones. */
    OMIT_CLEARS_FROM_INVALIDATIONS("NearCacheBoundTest#evictionMarkInvalidatesCopy") {
        @Override
        Invalidations mutateInvalidations(Invalidations reply) {
            Map<Key, Version> versions = new HashMap<>(reply.versions());
            versions.keySet().removeIf(RangeTombstone::isKey);
            return altered(reply, reply.isContiguous(), reply.confirmedPoll(), versions);
        }
    },

    /** A node that sends no change reports counts as down, although it still serves reads with other nodes. */
    IGNORE_MESSAGES_OF_SILENT_NODES("NearCacheBoundTest#silentNodeThatServesReadsPreventsRenewal") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof TrackingMessage.Track track
                    ? new TrackingMessage.Track(
                            track.id(), track.caches(), track.purpose(), track.sequence(), List.of())
                    : message;
        }
    },

    /** A node assumes that a replica that does not reply to a watch still has nothing stored. */
    ASSUME_WATCHED_KEY_UNCHANGED("KeyWatcherTest#wakesWhileReplicaIsSilent") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> {
                environment.network().send(to, message);
                if (message instanceof TrackingMessage.Watch watch) {
                    Message assumed = new TrackingMessage.KeyVersion(watch.key(), Version.ZERO);
                    environment.shard().execute(() -> process.receive(to, assumed));
                }
            });
        }
    },

    /** A replica does not repeat its report of a watched key, so a report that was lost stays lost. */
    REPORT_WATCHED_VERSION_ONCE("KeyWatcherTest#nextRenewalReplacesLostReports") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            Set<Message> sent = new HashSet<>();
            return environment.withNetwork((to, message) -> {
                Message mutated = message instanceof TrackingMessage.KeyVersion report && !sent.add(report)
                        ? new TrackingMessage.KeyVersion(report.key(), Version.ZERO)
                        : message;
                environment.network().send(to, mutated);
            });
        }
    },

    /** A node hides from consumers that its change journal has restarted and is incomplete. */
    HIDE_JOURNAL_RESTART(Scenario.FOLLOWED) {
        @Override
        ClientReply mutateClientReply(ClientReply reply) {
            return reply instanceof ClientReply.One one
                            && one.result() instanceof ClientReply.ChangedKeys changed
                            && changed.journal() != 0
                    ? new ClientReply.One(
                            one.id(),
                            one.epoch(),
                            new ClientReply.ChangedKeys(
                                    changed.journal(),
                                    changed.number(),
                                    changed.watermarkMillis(),
                                    true,
                                    changed.keys(),
                                    changed.values()))
                    : reply;
        }
    },

    /** A node continues its change journal although change reports were lost. */
    IGNORE_CHANGE_FEED_GAPS(Scenario.FOLLOWED) {
        @Override
        TrackingMessage.Changes mutateReport(
                TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
            return IGNORE_LOST_INVALIDATIONS.mutateReport(previous, report);
        }
    },

    /** Reports that predate a consumer's request count as a quorum read, although replicas may hold newer values. */
    READ_FROM_STALE_REPORTS(Scenario.FOLLOWED) {
        @Override
        TrackingMessage.Changes mutateReport(
                TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
            AsOf asOf = report.asOf();
            return asOf(report, new AsOf(Long.MAX_VALUE, asOf.epoch(), asOf.staleSlots()));
        }
    },

    /** Reported values count as a quorum read even if they have since been cleared or evicted. */
    DELIVER_CLEARED_VALUES(Scenario.FOLLOWED) {
        @Override
        TrackingMessage.Changes mutateReport(
                TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
            AsOf asOf = report.asOf();
            return asOf(report, new AsOf(asOf.sequence(), asOf.epoch(), List.of()));
        }
    },

    /** A replica acknowledges a write before the commit log is synced. */
    ACKNOWLEDGE_BEFORE_DURABLE {
        @Override
        Storage mutateStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    storage.read(key, outcome -> {
                        Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
                        callback.accept(new WriteOutcome.Stored(held == null ? cell : Cell.mergePresent(held, cell)));
                    });
                    storage.write(key, cell, durability, ignored -> {});
                }
            };
        }
    },

    /** A read does not wait for pending writes of its key, and returns the previous value. */
    READ_IGNORES_PENDING_WRITES {
        @Override
        Storage mutateStorage(Storage storage) {
            Map<Key, Storage.ReadOutcome> before = new HashMap<>();
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    ReadOutcome now = storage.readFromMemory(key);
                    if (now != null) {
                        before.put(key, now);
                    }
                    storage.write(key, cell, durability, outcome -> {
                        before.remove(key);
                        callback.accept(outcome);
                    });
                }

                @Override
                public void read(Key key, Consumer<ReadOutcome> callback) {
                    ReadOutcome old = before.get(key);
                    if (old == null) {
                        super.read(key, callback);
                    } else {
                        callback.accept(old);
                    }
                }
            };
        }
    },

    /** A renewal is acknowledged without restarting the lease. */
    IGNORE_LEASE_RENEWAL(Scenario.LOCKS) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change && change.operation() instanceof RenewLease
                    ? rewritten(change, change.key(), new ReleaseLease(0, false))
                    : request;
        }
    },

    /** Nodes end a lease before its holder does. */
    END_LEASE_EARLY(Scenario.LOCKS) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change && change.operation() instanceof AcquireLease it
                    ? rewritten(
                            change,
                            change.key(),
                            new AcquireLease(
                                    it.claim(), it.permits(), it.limit(), it.leaseMillis() * 2 / 3, it.waitMillis()))
                    : request;
        }
    },

    /** A claim for several permits of a semaphore counts as one permit. */
    COUNT_HOLDERS_NOT_PERMITS(Scenario.LOCKS) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change && change.operation() instanceof AcquireLease it
                    ? rewritten(
                            change,
                            change.key(),
                            new AcquireLease(it.claim(), 1, it.limit(), it.leaseMillis(), it.waitMillis()))
                    : request;
        }
    },

    /** A writer leaves one permit of a read-write lock, which a reader can take. */
    WRITER_ADMITS_A_READER(Scenario.LOCKS) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change
                            && change.operation() instanceof AcquireLease it
                            && it.permits() == Permits.READ_WRITE_PERMITS
                    ? rewritten(
                            change,
                            change.key(),
                            new AcquireLease(
                                    it.claim(), it.permits() - 1, it.limit(), it.leaseMillis(), it.waitMillis()))
                    : request;
        }
    },

    /** A downgrade releases the write lock without keeping the read lock. */
    DOWNGRADE_RELEASES_LOCK("LockRulesTest#killsMutantThatReleasesOnDowngrade") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change
                            && change.operation() instanceof DowngradeLease it
                    ? rewritten(change, change.key(), new ReleaseLease(it.claim(), false))
                    : request;
        }
    },

    /** A limiter's new rate lasts only until the next request of a handle with another rate. */
    HANDLE_OVERRIDES_SET_RATE("LockRulesTest#killsMutantThatDoesNotPinTheRate") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change && change.operation() instanceof SetRate it
                    ? rewritten(change, change.key(), new SetRate(it.limit(), it.periodNanos(), false))
                    : request;
        }
    },

    /** Each configured rate of a limiter has its own bucket, so a change of the rate allows a burst. */
    BUCKET_PER_RATE("LockRulesTest#killsMutantWithABucketPerRate") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change && change.operation() instanceof TakePermits it
                    ? rewritten(change, Permits.limiterKey(String.valueOf(it.limit())), it)
                    : request;
        }
    },

    /** Waiting claims are not queued, so a newcomer can overtake them. */
    SKIP_LOCK_QUEUE("LockRulesTest#killsMutantThatSkipsTheQueue") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change && change.operation() instanceof AcquireLease it
                    ? rewritten(
                            change,
                            change.key(),
                            new AcquireLease(it.claim(), it.permits(), it.limit(), it.leaseMillis(), 0))
                    : request;
        }
    },

    /** A cancelled claim is forgotten, so its delayed acquire request takes the lock. */
    FORGET_CANCELLED_CLAIM("LockRulesTest#killsMutantThatForgetsCancelledClaims") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change && change.operation() instanceof ReleaseLease it
                    ? rewritten(change, change.key(), new ReleaseLease(it.claim(), false))
                    : request;
        }
    },

    /** A coordinator ignores the permits that other coordinators of a rate limiter have granted. */
    LIMIT_PER_COORDINATOR(Scenario.LOCKS) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate change && change.operation() instanceof TakePermits it
                    ? rewritten(change, Permits.limiterKey(environment.id().toString()), it)
                    : request;
        }
    },

    /** All monotonic clocks have the same id, so a node measures a lease from another node's reading. */
    COMPARE_MONOTONIC_CLOCKS("LockRulesTest#killsMutantThatComparesMonotonicClocks") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withRandom(new RandomGenerator() {
                @Override
                public long nextLong() {
                    return 1;
                }

                @Override
                public int nextInt() {
                    return environment.random().nextInt();
                }
            });
        }
    },

    /** Locks and rate limiters have a TTL of a minute, which a jump of the cluster time ends early. */
    EXPIRE_PERMITS_BY_CLUSTER_TIME("LockRulesTest#killsMutantThatExpiresPermitsByClusterTime") {
        @Override
        Storage mutateStorage(Storage storage) {
            long[] lastBallot = {0};
            Storage expiring = hidingCells(
                    storage, (key, cell) -> cell.version().later(60_000).timestamp() < lastBallot[0]);
            return new AlteredStorage(expiring) {
                @Override
                public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
                    lastBallot[0] = timestamp;
                    storage.promise(timestamp, callback);
                }
            };
        }
    },

    /** A released lock is deleted immediately, together with its last fencing token. */
    FORGET_LAST_TOKEN("LockRulesTest#killsMutantThatForgetsTheLastToken") {
        @Override
        Storage mutateStorage(Storage storage) {
            return hidingCells(
                    storage,
                    (key, cell) -> cell instanceof Cell.Live live
                            && live.expiresAtMillis() - live.version().wallMillis()
                                    < Duration.ofHours(1).toMillis());
        }
    },

    /** The commit log skips every fsync. */
    SKIP_FSYNC {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(new UnsyncedDisk(environment.disk(), "log/"));
        }
    },

    /** A write completes with one acknowledgement fewer than its consistency level requires. */
    ONE_ACKNOWLEDGEMENT_SHORT {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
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

    /** Read repair treats stale replicas as repaired without writing to them. */
    SKIP_READ_REPAIR {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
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

    /** A replica reports that all digests of a batched read match. */
    IGNORE_DIGEST_MISMATCH {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof DigestsCompared compared
                    ? new DigestsCompared(compared.id(), compared.epoch(), compared.matching() | compared.others(), 0)
                    : message;
        }
    },

    /** A write batch counts as acknowledged as soon as it is sent. */
    ACKNOWLEDGE_BATCH_ON_SEND {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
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

    /** A batched write is acknowledged normally even if the replica holds a newer cell. */
    SKIP_RESTAMP_IN_BATCH {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            boolean isPart = PeerCalls.partId(reply.id(), PeerCalls.partOf(reply.id())) == reply.id();
            callback.accept(
                    isPart && reply instanceof PeerReply.WriteReply
                            ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                            : reply);
        }
    },

    /** A replica stores the cell that arrived last instead of the cell with the highest version. */
    LAST_ARRIVAL_WINS {
        @Override
        Storage mutateStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    storage.read(key, outcome -> {
                        Cell held = outcome instanceof ReadOutcome.Found found ? found.cell() : null;
                        Cell winner = held != null && held.version().isAfter(cell.version()) ? above(held, cell) : cell;
                        storage.write(
                                key,
                                winner,
                                durability,
                                written -> callback.accept(
                                        written instanceof WriteOutcome.Stored
                                                ? new WriteOutcome.Stored(cell)
                                                : written));
                    });
                }
            };
        }

        // Restamps the arriving cell so that it wins against the stored one.
        private Cell above(Cell held, Cell arriving) {
            Version version =
                    new Version(held.version().timestamp() + 1, held.version().node());
            return switch (arriving) {
                case Cell.Live live -> new Cell.Live(version, live.expiresAtMillis(), live.value());
                case Cell.Tombstone tombstone -> new Cell.Tombstone(version);
            };
        }
    },

    /** A write that finds a higher version on a replica succeeds without being restamped. */
    SKIP_RESTAMP {
        @Override
        Storage mutateStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    storage.write(
                            key,
                            cell,
                            durability,
                            written -> callback.accept(
                                    written instanceof WriteOutcome.Stored ? new WriteOutcome.Stored(cell) : written));
                }
            };
        }
    },

    /** Recovery skips the last commit log segment. */
    SKIP_LAST_LOG_SEGMENT {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
            List<String> segments = environment.disk().list("log").stream()
                    .filter(name -> name.endsWith(".log"))
                    .toList();
            if (!segments.isEmpty()) {
                environment.disk().delete(segments.get(segments.size() - 1));
            }
            return environment;
        }
    },

    /** A reused commit log file gets its segment's name before the new header is durable. */
    RENAME_SPARE_BEFORE_FSYNC("RecycledLogTest#powerCutDuringReuseCausesNoDamage") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(new ForwardingDisk(environment.disk()) {
                @Override
                public Appender overwrite(String name) throws IOException {
                    return new ForwardingAppender(super.overwrite(name)) {
                        private int syncs;

                        @Override
                        public void sync() throws IOException {
                            if (syncs++ > 0) {
                                super.sync();
                            }
                        }
                    };
                }
            });
        }
    },

    /** The file of an obsolete segment is overwritten before it has durably lost that segment's name. */
    SKIP_FSYNC_AFTER_RETIREMENT("RecycledLogTest#powerCutDuringReuseCausesNoDamage") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(skippingSyncAfterRename(environment.disk(), (from, to) -> isSpare(to)));
        }
    },

    /** Writes to a reused commit log file are acknowledged before its new name is durable. */
    SKIP_FSYNC_AFTER_REUSE("RecycledLogTest#powerCutDuringReuseLosesNoWrite") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(skippingSyncAfterRename(environment.disk(), (from, to) -> isSpare(from)));
        }
    },

    /** Segments have no salt, so replay accepts a record that a client has forged in the old content of a file. */
    RECYCLE_WITHOUT_SALT("RecycledLogTest#powerCutDuringReuseCausesNoDamage") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            // Runs after the engine has started, which sets its own salts.
            environment
                    .shard()
                    .execute(() -> ((MurmurProcess) process).engine().store().recycleLogSegments(() -> 0));
            return environment;
        }
    },

    /** Spare commit log files are not deleted, even if a write needs their space. */
    KEEP_SPARE_SEGMENTS("RecycledLogTest#sparesAreDeletedInsteadOfRejectingAWrite") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(new ForwardingDisk(environment.disk()) {
                @Override
                public void delete(String name) throws IOException {
                    if (!isSpare(name)) {
                        super.delete(name);
                    }
                }
            });
        }
    },

    /** Reads of a moving partition go to its next owners, which have not caught up yet. */
    READ_FROM_NEXT_OWNERS(Scenario.CHANGES) {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return new PrematureRingSource(
                    rings,
                    (next, previous) -> next,
                    () -> currentRequest.get() instanceof ClientRequest.Get
                            || currentRequest.get() instanceof ClientRequest.GetAll);
        }
    },

    /** Writes to a moving partition go only to a majority of its next owners. */
    WRITE_ONLY_TO_NEXT_OWNERS(Scenario.CHANGES) {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return new PrematureRingSource(
                    rings,
                    (next, previous) -> majority(next, previous),
                    () -> currentRequest.get() instanceof ClientRequest.Put
                            || currentRequest.get() instanceof ClientRequest.PutAll
                            || currentRequest.get() instanceof ClientRequest.Delete);
        }

        // Omits one node that is both a current and a next owner.
        private static List<NodeId> majority(List<NodeId> next, List<NodeId> previous) {
            Optional<NodeId> staying = next.size() < 3
                    ? Optional.empty()
                    : next.stream().filter(previous::contains).findFirst();
            return next.stream()
                    .filter(owner -> !staying.equals(Optional.of(owner)))
                    .toList();
        }
    },

    /** While a replication factor changes, requests need a quorum only of the old replicas. */
    IGNORE_NEXT_FACTOR("ReplicationChangeTest#writeDuringChangeReachesReplicaThatHasAlreadyCaughtUp") {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return new PrematureRingSource(
                    rings, (next, previous) -> previous, () -> rings.current().replicationChange() != null);
        }
    },

    /** A request that is rerouted to a newer ring keeps the replication factor with which it started. */
    KEEP_FACTOR_ON_REROUTE("ReplicationChangeTest#reroutedWriteUsesNewFactor") {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return new RingSource() {
                @Override
                public Ring current() {
                    return rings.current().withCaches(List.of(), List.of());
                }

                @Override
                public void fetchNewerFrom(NodeId node) {
                    rings.fetchNewerFrom(node);
                }
            };
        }
    },

    /** A new owner reports that it has caught up without copying any data. */
    SKIP_CATCH_UP(Scenario.CHANGES) {
        @Override
        PartitionSyncs mutateSyncs(PartitionSyncs syncs, NodeEnvironment environment) {
            return (partition, callback) -> {
                environment.shard().execute(() -> callback.accept(null));
                return () -> {};
            };
        }
    },

    /** A node keeps the data that it no longer owns. */
    SKIP_CLEANUP("CleanupTest#loweringTheFactorOfACacheRemovesOnlyThatCache") {
        @Override
        CleanupSteps mutateCleanup(CleanupSteps steps) {
            return new AlteredCleanup(steps) {
                @Override
                public Runnable remove(List<CacheRange> ranges, LongConsumer callback) {
                    return () -> {};
                }
            };
        }
    },

    /** A former owner removes its data without sending the writes that only it has. */
    SKIP_HANDOVER("CleanupTest#handsOverWritesThatOnlyTheFormerOwnerHas") {
        @Override
        CleanupSteps mutateCleanup(CleanupSteps steps) {
            return new AlteredCleanup(steps) {
                @Override
                public void handOver(Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback) {
                    callback.accept(true);
                }
            };
        }
    },

    /** A former owner also sends cells that are older than the hint window. */
    HAND_OVER_OLD_CELLS("CleanupTest#doesNotHandOverWritesFromBeforeThePurgeBoundary") {
        @Override
        CleanupSteps mutateCleanup(CleanupSteps steps) {
            return new AlteredCleanup(steps) {
                @Override
                public void handOver(Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback) {
                    steps.handOver(ring, range, Duration.ofDays(1), callback);
                }
            };
        }
    },

    /** Cached digests still include the cells that a cleanup has removed. */
    KEEP_DIGESTS_AFTER_CLEANUP("CleanupTest#returningPartitionIsCopiedAgain") {
        @Override
        CleanupSteps mutateCleanup(CleanupSteps steps) {
            return new AlteredCleanup(steps) {
                @Override
                public void invalidateDigests(List<CacheRange> ranges) {}
            };
        }
    },

    /** A removal continues although its partition has returned. */
    CONTINUE_CLEANUP_AFTER_RETURN("CleanupTest#returningPartitionStopsTheRemoval") {
        @Override
        CleanupSteps mutateCleanup(CleanupSteps steps) {
            return new AlteredCleanup(steps) {
                @Override
                public Runnable remove(List<CacheRange> ranges, LongConsumer callback) {
                    steps.remove(ranges, callback);
                    return () -> {};
                }
            };
        }
    },

    /** A replica accepts requests routed by an outdated ring, as long as it owns the key in its current ring. */
    ACCEPT_A_STALE_EPOCH(Scenario.CHANGES) {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            Ring ring = rings.current();
            long since = ring.ownershipEpoch(ring.partitionOf(request.key().slot()));
            return request.epoch() < since ? withEpoch(since, request) : request;
        }
    },

    /** Tombstones are purged by age alone, even if some replicas have not received them. */
    PURGE_BY_AGE_ALONE {
        @Override
        void onStart(PurgeBoundaries purgeBoundaries, Duration purgeAfter, NodeEnvironment environment) {
            environment.timers().after(Duration.ofSeconds(2), () -> {
                long purgeBoundaryMillis = environment.clock().wallMillis() - purgeAfter.toMillis();
                purgeBoundaries.raise(0, Slots.COUNT - 1, purgeBoundaryMillis, () -> {});
                onStart(purgeBoundaries, purgeAfter, environment);
            });
        }
    },

    /** A replica acknowledges cells pushed by anti-entropy without storing them. */
    DROP_REPAIR_WRITES {
        @Override
        @Nullable
        SyncRequest mutateSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
            if (request instanceof SyncRequest.Push push) {
                environment.network().send(from, new SyncReply.PushAck(push.id(), push.epoch()));
                return null;
            }
            return request;
        }
    },

    /** Key listings query only one replica. */
    LIST_KEYS_FROM_ONE_REPLICA {
        @Override
        Consistency mutateListingLevel(Consistency level) {
            return Consistency.ONE;
        }
    },

    /** Replicas report a transaction's lock to a key listing as if it were a value. */
    LIST_LOCKS_AS_VALUES("LockedKeyListingTest#mutantListsTheAbsentKey") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof SyncReply.HeadsReply page ? unlocked(page) : message;
        }

        private SyncReply unlocked(SyncReply.HeadsReply page) {
            List<SyncReply.Head> heads = page.heads().stream()
                    .map(head -> new SyncReply.Head(head.key(), head.version(), head.liveUntilMillis(), false))
                    .toList();
            return new SyncReply.HeadsReply(page.id(), page.epoch(), page.shard(), page.cleared(), heads, page.more());
        }
    },

    /** Replicas are taken to agree if they have the same number of keys, even if the keys differ. */
    COMPARE_ONLY_KEY_COUNTS("KeyCountsAndPatternsTest#countsKeysThatEachReplicaHasOnlyPartly") {
        @Override
        Message mutateSentMessage(Message message) {
            return withCounts(message, live -> live.map(keys -> new KeySetDigest(keys.count(), 0)));
        }
    },

    /** Replicas keep counting values that have expired. */
    COUNT_EXPIRED_KEYS("KeyCountsAndPatternsTest#omitsValuesThatExpiredSinceTheLastCount") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof SyncRequest.CountKeys m
                    ? new SyncRequest.CountKeys(
                            m.id(),
                            m.epoch(),
                            m.deadlineNanos(),
                            m.partitions(),
                            m.cache(),
                            m.firstSlot(),
                            m.lastSlot(),
                            0)
                    : message;
        }
    },

    /** A partition with locked keys counts as empty instead of being listed. */
    SKIP_UNCOUNTED_PARTITIONS("LockedKeyListingTest#countsOnlyTheKeyThatHasAValue") {
        @Override
        Message mutateSentMessage(Message message) {
            return withCounts(message, live -> live.or(() -> Optional.of(new KeySetDigest(0, 0))));
        }
    },

    /** A page that ends at a key which does not match the pattern is reported as the last one. */
    END_LISTING_AT_UNMATCHED_KEY("KeyCountsAndPatternsTest#findsMatchesBehindManyOtherEntries") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof SyncReply.HeadsReply page
                            && page.more()
                            && page.heads().getLast().version().equals(Version.ZERO)
                    ? new SyncReply.HeadsReply(
                            page.id(), page.epoch(), page.shard(), page.cleared(), page.heads(), false)
                    : message;
        }
    },

    /** A replica that has run out of time reports the remaining partitions as listed. */
    SKIP_UNSCANNED_PARTITIONS("KeyCountsAndPatternsTest#continuesWhereSlowReplicaStopped") {
        @Override
        Message mutateSentMessage(Message message) {
            return withClears(
                    message,
                    cleared -> Stream.concat(cleared.stream(), Stream.generate(Optional::<Version>empty))
                            .limit(Slots.COUNT)
                            .toList());
        }
    },

    /** A replica that lists several partitions reports the clear of the first one for all of them. */
    REPORT_FIRST_PARTITIONS_CLEAR("KeyCountsAndPatternsTest#appliesEachClearToItsPartition") {
        @Override
        Message mutateSentMessage(Message message) {
            return withClears(message, cleared -> Collections.nCopies(cleared.size(), cleared.getFirst()));
        }
    },

    /** A replica that counts several partitions checks the epoch of only the first one. */
    CHECK_FIRST_PARTITIONS_EPOCH("KeyCountsAndPatternsTest#rejectsRequestIfAnyPartitionHasMoved") {
        @Override
        SyncRequest mutateSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
            Ring ring = environment.ring().get();
            return request instanceof SyncRequest.CountKeys m && m.epoch() == ring.ownershipEpoch(m.partition())
                    ? new SyncRequest.CountKeys(
                            m.id(),
                            ring.ownershipEpoch(m.partitions()),
                            m.deadlineNanos(),
                            m.partitions(),
                            m.cache(),
                            m.firstSlot(),
                            m.lastSlot(),
                            m.wallMillis())
                    : request;
        }
    },

    /** Tags are validated against a single replica, which may have missed an invalidation or a new record. */
    READ_TAGS_AT_ONE("TagRecordsTest#replicaThatMissedTheInvalidationServesNoStaleEntry") {
        @Override
        RequestRouter mutateTagRouter(RequestRouter router) {
            return (key, request, callback) -> router.route(
                    key,
                    request instanceof ClientRequest.Get
                            ? new ClientRequest.Get(0, 0, request.deadlineNanos(), key, Consistency.ONE)
                            : request,
                    callback);
        }
    },

    /** A tag is invalidated by overwriting its record on one replica. */
    INVALIDATE_TAGS_AT_ONE(Scenario.TAGS) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.Delete delete
                    ? new ClientRequest.Put(
                            delete.id(),
                            delete.epoch(),
                            delete.deadlineNanos(),
                            delete.key(),
                            TagRecord.value(delete.deadlineNanos()),
                            ClientRequest.TTL_NONE,
                            Consistency.ONE,
                            false,
                            false,
                            delete.origin())
                    : request;
        }
    },

    /** The result of a LOCAL_SERIAL operation is not sent to the other regions. */
    KEEP_RESULTS_IN_REGION("RegionRulesTest#resultReachesTheOtherRegionInOneTrip") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> {
                if (!(message instanceof PeerRequest.Write write && write.origin() == null)) {
                    environment.network().send(to, message);
                }
            });
        }
    },

    /** Deletions and internal rewrites use any majority of all replicas, as if there were only one region. */
    IGNORE_REGIONS("RegionRulesTest#rewriteUsesAMajorityOfEachRegion") {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return new RingSource() {
                @Override
                public Ring current() {
                    Ring ring = rings.current();
                    List<Member> members = ring.members().stream()
                            .map(m -> new Member(m.id(), m.name(), m.host(), m.port(), "all", m.zone(), m.weight()))
                            .toList();
                    List<List<NodeId>> owners = IntStream.range(0, ring.partitions())
                            .mapToObj(ring::owners)
                            .toList();
                    int replicas = owners.getFirst().size();
                    return new Ring(ring.epoch(), ring.partitions(), replicas, members, owners)
                            .withCaches(List.of(ClusterScenario.CACHE.withReplicas(replicas)), List.of());
                }

                @Override
                public void fetchNewerFrom(NodeId node) {
                    rings.fetchNewerFrom(node);
                }
            };
        }
    },

    /** A multi-key read always returns the results of its first round. */
    TRUST_FIRST_ROUND(Scenario.TRANSACTIONS) {
        @Override
        SnapshotRead.Next endRound(SnapshotRead read, long startEpoch, long epoch) {
            return SnapshotRead.Next.RETURN;
        }
    },

    /** A multi-key read returns the results of its second round although they differ from the first. */
    TRUST_SECOND_ROUND("SnapshotReadTest#usesTransactionIfKeysChangeInBothRounds") {
        @Override
        SnapshotRead.Next endRound(SnapshotRead read, long startEpoch, long epoch) {
            SnapshotRead.Next next = read.endRound(epoch);
            return next == SnapshotRead.Next.USE_TRANSACTION ? SnapshotRead.Next.RETURN : next;
        }
    },

    /** A multi-key read ignores that one of its values has expired while it read the others. */
    IGNORE_EXPIRY_DURING_READ("SnapshotReadTest#keysExpireTogether") {
        @Override
        long mutateSnapshotMillis(long wallMillis) {
            return Cell.NEVER;
        }
    },

    /** A read at QUORUM reports an expiry by its coordinator's clock alone, as a read of two replicas does. */
    REPORT_UNCONFIRMED_EXPIRY("ExpiryRulesTest#expiredValueDoesNotReturnOnSlowerNode") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.Get get
                    ? new ClientRequest.Get(get.id(), get.epoch(), get.deadlineNanos(), get.key(), Consistency.TWO)
                    : request;
        }
    },

    /** A multi-key read relies on the replicas of a ring that is newer than the read. */
    IGNORE_RING_CHANGE_DURING_READ("SnapshotReadTest#readsAgainAfterRingChange") {
        @Override
        SnapshotRead.Next endRound(SnapshotRead read, long startEpoch, long epoch) {
            return read.endRound(startEpoch);
        }
    },

    /** A replica does not record when its keys change. */
    OMIT_CHANGE_TIMES("SnapshotReadTest#oldCellOfOneReplicaIsNoProof") {
        @Override
        CellObserver mutateLastChangeObserver(CellObserver observer) {
            return reporting(observer, (key, previous, now) -> {});
        }
    },

    /** A replica does not record when its keys are cleared. */
    OMIT_CLEAR_TIMES("SnapshotReadTest#clearCountsAsChange") {
        @Override
        CellObserver mutateLastChangeObserver(CellObserver observer) {
            return new CellObserver() {
                @Override
                public void changed(Key key, @Nullable Cell previous, Cell current) {
                    observer.changed(key, previous, current);
                }

                @Override
                public void changed(int firstSlot, int lastSlot) {}

                @Override
                public void overwritten(Key key, Cell written, boolean isVisible) {
                    observer.overwritten(key, written, isVisible);
                }
            };
        }
    },

    /** A node keeps its process id after a restart, so that the uptimes of different processes are compared. */
    REUSE_PROCESS_ID("SnapshotReadTest#restartDoesNotMakeCellsLookOld") {
        @Override
        Message mutateSentMessage(Message message) {
            return switch (message) {
                case ClockMessage.Probe it
                when it.uptime() != null ->
                    new ClockMessage.Probe(
                            it.id(), it.hasChanged(), new Uptime(0, it.uptime().nanos()));
                case PeerReply.ReadReply it ->
                    new PeerReply.ReadReply(it.id(), it.epoch(), it.cell(), it.settledState(), withoutId(it.times()));
                case PeerReply.DigestReply it ->
                    new PeerReply.DigestReply(
                            it.id(), it.epoch(), it.digest(), it.settledState(), withoutId(it.times()));
                case DigestsCompared it ->
                    new DigestsCompared(it.id(), it.epoch(), it.matching(), it.others(), withoutId(it.times()));
                default -> message;
            };
        }

        private static @Nullable ChangeTimes withoutId(@Nullable ChangeTimes times) {
            return times == null
                    ? null
                    : new ChangeTimes(new Uptime(0, times.now().nanos()), times.changedNanos());
        }
    },

    /** A transaction relies on its locks instead of validating its keys. */
    TRUST_TRANSACTION_LOCKS(Scenario.TRANSACTIONS) {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox.LosingLocks(engine, environment, 0.5) {
                @Override
                @Nullable
                PeerReply answer(Version owner, PeerRequest request) {
                    return TransactionStage.of(request) == TransactionStage.VALIDATE
                            ? new PeerReply.DigestReply(request.id(), request.epoch(), null)
                            : null;
                }
            };
        }
    },

    /** A transaction does not validate the keys that it has only read. */
    SKIP_READ_VALIDATION("TransactionSafetyTest#rerunsIfKeyChangesWhileFunctionRuns") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox.SkippingValidation(engine, environment, false);
        }
    },

    /** A transaction does not validate that its intents are still there. */
    SKIP_INTENT_VALIDATION("TransactionSafetyTest#takesEffectOnlyAfterItsLastIntent") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox.SkippingValidation(engine, environment, true);
        }
    },

    /** A transaction validates its reads while it stores its intents. That is serializable, but not strictly. */
    VALIDATE_WITH_INTENTS("TransactionSafetyTest#takesEffectOnlyAfterItsLastIntent") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox.ValidatingEarly(engine, environment);
        }
    },

    /** A transaction relies on a value that only a minority has, without storing it on a majority. */
    SKIP_REWRITE_OF_READ_KEY("TransactionSafetyTest#valueOfOneReplicaStaysOnceItWasRead") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                @Nullable
                PeerReply answer(Version owner, PeerRequest request) {
                    return TransactionStage.of(request) == TransactionStage.REWRITE
                            ? new PeerReply.Accepted(request.id(), request.epoch())
                            : null;
                }
            };
        }
    },

    /** A transaction withdraws its promises although some replicas may have missed its proposals. */
    WITHDRAW_USED_PROMISES("TransactionSafetyTest#abortKeepsThePromiseOfAnIncompleteRewrite") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void change(NodeId from, ChangeLocks it) {
                    LockAction action = it.action() == LockAction.RENEW ? it.action() : LockAction.UNLOCK_UNCHANGED;
                    super.change(
                            from,
                            new ChangeLocks(it.id(), it.epoch(), it.deadlineNanos(), it.owner(), action, it.slots()));
                }
            };
        }
    },

    /** A rollback skips the prepare phase even for a key whose intent only a minority has accepted. */
    ROLL_BACK_WITHOUT_MAJORITY("TransactionSafetyTest#rollbackOfMinorityIntentLosesNoWrite") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox.RollingBackAlone(engine, environment);
        }
    },

    /** A transaction commits what its function has computed from a wrong guess. */
    ACCEPT_WRONG_GUESS(Scenario.TRANSACTIONS) {
        @Override
        <R> TransactionFunction<R> mutateTransaction(TransactionFunction<R> function) {
            Map<Key, Cell> guesses = new HashMap<>();
            return view -> function.run(Reflection.newProxy(
                    TransactionView.class,
                    (proxy, method, arguments) -> method.getName().equals("get")
                                    && arguments[0] instanceof Key key
                                    && (!view.isLocked(key) || guesses.containsKey(key))
                            ? guesses.computeIfAbsent(key, view::get)
                            : method.invoke(view, arguments)));
        }
    },

    /** A node that finds an abandoned intent aborts its transaction even if that has committed. */
    ABORT_OVERWRITES_COMMIT("TransactionSafetyTest#commitSurvivesItsCoordinatorAndAClearOfAnotherCache") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof Decide it && !it.isCommit() ? onAbsentKey(it) : step;
        }
    },

    /** A coordinator commits a transaction that another node has aborted. */
    COMMIT_OVERWRITES_ABORT("TransactionSafetyTest#abortedTransactionCannotCommit") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof Decide it && it.isCommit() ? onAbsentKey(it) : step;
        }
    },

    /** A decision record is reused although an intent of its committed transaction is left. */
    REUSE_RECORD_BEFORE_RELEASE("TransactionSafetyTest#decisionStaysUntilTheLastIntentIsReplaced") {
        @Override
        Key mutateStepKey(Key key, UpdateFunction<?> step) {
            return step instanceof LockResolver.Release ? Key.of(key.cache(), "without an intent") : key;
        }
    },

    /** Decisions are stored in a cache that clients can clear. */
    DECIDE_IN_CLEARED_CACHE("TransactionSafetyTest#commitSurvivesItsCoordinatorAndAClearOfAnotherCache") {
        @Override
        Key mutateStepKey(Key key, UpdateFunction<?> step) {
            return key.kind() == KeyKind.DECISION
                    ? new Key(ClusterScenario.SMALL.name(), key.kind(), key.bytes())
                    : key;
        }
    },

    /** A replica that misses the final value of a transaction gets no hint. */
    SKIP_HINT_OF_FINAL_VALUE("TransactionSafetyTest#replicaThatMissedTheFinalValueGetsAHint") {
        @Override
        boolean hintsFinalValues() {
            return false;
        }
    },

    /** No request waits for the locks of a transaction. */
    IGNORE_TRANSACTION_LOCKS("TransactionProgressTest#mutantStarvesOneSide") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox.LosingLocks(engine, environment, 1);
        }
    },

    /** A request that has waited for a transaction cannot reserve its key, so the next transaction preempts it. */
    SKIP_RESERVATION("TransactionProgressTest#mutantStarvesOneSide") {
        @Override
        Timers mutateTimers(Timers timers) {
            return (delay, task) -> timers.after(isCalledBy("reserve", 2) ? Duration.ZERO : delay, task);
        }
    },

    /** After a large batch, a proposer waits until the same number of operations has arrived, without a timeout. */
    UNBOUNDED_BATCH_DELAY("SlowNodesTest#operationDoesNotWaitForClientsThatNeverReturn") {
        @Override
        Timers mutateTimers(Timers timers) {
            return (delay, task) ->
                    timers.after(delay, isCalledBy("pause", 2) && isCalledBy("complete", 3) ? () -> {} : task);
        }
    },

    /** A proposer that keeps losing conflicts cannot reserve its key on other nodes. */
    OMIT_PROPOSER_PRIORITY("SlowNodesTest#slowNodeGetsItsTurnOnABusyKey") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof PeerRequest.Prepare it
                    ? new PeerRequest.Prepare(
                            it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.ballot(), it.since(), it.operations())
                    : message;
        }
    },

    /** Younger transactions get locks first. */
    PREFER_YOUNGER_TRANSACTIONS("TransactionProgressTest#largeTransactionCompletesAmongSmallOnes") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void serve(NodeId from, TransactionMessage.Requests it) {
                    Version reversed = new Version(
                            Long.MAX_VALUE - it.priority().timestamp(),
                            it.priority().node());
                    super.serve(
                            from,
                            new TransactionMessage.Requests(
                                    it.id(), it.epoch(), it.deadlineNanos(), it.owner(), reversed, it.requests()));
                }
            };
        }
    },

    /** A transaction keeps waiting for locks while an older one waits for it. */
    IGNORE_WOUNDS("TransactionProgressTest#transactionsThatLockInOppositeOrderDoNotDeadlock") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                Contention contention(Contention reported) {
                    return reported == Contention.WOUNDED ? Contention.BLOCKING : reported;
                }
            };
        }
    },

    /** A transaction blocks other requests while it waits for a partition that does not respond. */
    HOLD_LOCKS_DURING_OUTAGE("TransactionFailureTest#requestForSilentPartitionGivesUpItsOtherLocks") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                Contention contention(Contention reported) {
                    return reported == Contention.BLOCKING ? Contention.NONE : reported;
                }
            };
        }
    },

    /** A replica confirms the renewal of locks without extending their lease. */
    IGNORE_LOCK_RENEWALS("TransactionProgressTest#functionKeepsItsLocksForLongerThanTheLease") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void change(NodeId from, ChangeLocks it) {
                    Version owner = it.action() == LockAction.RENEW ? Version.ZERO : it.owner();
                    super.change(
                            from,
                            new ChangeLocks(it.id(), it.epoch(), it.deadlineNanos(), owner, it.action(), it.slots()));
                }
            };
        }
    },

    /** The lease of a transaction does not grow with its age. */
    NEVER_LENGTHEN_LEASE("TransactionProgressTest#completesAlthoughEachAttemptStallsItsCoordinator") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox.WithShortestLease(engine, environment);
        }
    },

    /** The locks of a transaction never expire. */
    KEEP_EXPIRED_LOCKS("TransactionFailureTest#locksOfDeadCoordinatorExpire") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void serve(NodeId from, TransactionMessage.Requests message) {
                    super.serve(from, message);
                    renewForever(from, message);
                }

                private void renewForever(NodeId from, TransactionMessage.Requests message) {
                    changeLocks(from, message, LockAction.RENEW);
                    environment.timers().after(Duration.ofMillis(100), () -> renewForever(from, message));
                }
            };
        }
    },

    /** A coordinator rejects the second copy of a transfer that it has accepted. */
    REJECT_DUPLICATE_TRANSFER("TransactionTransferTest#duplicateOfAcceptedTransferIsIgnored") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                private final Set<Attempt> senders = new HashSet<>();

                @Override
                void transfer(NodeId from, Transfer message) {
                    if (senders.add(new Attempt(from, message.senderId()))) {
                        super.transfer(from, message);
                    } else {
                        reject(from, message);
                    }
                }
            };
        }
    },

    /** A coordinator that has rejected a transfer because of its epoch can still accept a copy. */
    FORGET_REJECTED_TRANSFER("TransactionTransferTest#rejectionIsFinal") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void transfer(NodeId from, Transfer message) {
                    if (message.keys().getFirst().epoch()
                            == environment.ring().get().epoch()) {
                        super.transfer(from, message);
                    } else {
                        reject(from, message);
                    }
                }
            };
        }
    },

    /** The recipient of a transfer uses promises that the replicas of an earlier ring have made. */
    TRANSFER_ACROSS_EPOCHS("TransactionTransferTest#promisesOfPreviousReplicasAreNotUsed") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void transfer(NodeId from, Transfer message) {
                    super.transfer(
                            from, withEpoch(message, environment.ring().get().epoch()));
                }
            };
        }
    },

    /** The sender of a transfer assumes an abort if no outcome arrives, without reading the decision record. */
    ASSUME_ABORT_OF_SILENT_TRANSFER("TransactionTransferTest#senderReadsTheOutcomeThatItMissed") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> {
                if (message instanceof Transfer it) {
                    Progress abort = new Progress(it.senderId(), it.epoch(), Status.ABORTED, 0);
                    environment.timers().after(Duration.ofMillis(250), () -> process.receive(to, abort));
                }
                environment.network().send(to, message);
            });
        }
    },

    /** The sender of a transfer reuses the decision record as soon as it learns of the commit. */
    REUSE_RECORD_AFTER_TRANSFER("TransactionTransferTest#recordIsNotReusedBeforeTheRelease") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void progress(NodeId from, Progress it) {
                    Status status = it.status() == Status.COMMITTED ? Status.RELEASED : it.status();
                    super.progress(from, new Progress(it.id(), it.epoch(), status, it.holders()));
                }
            };
        }
    },

    /** The recipient of a transfer does not report that it is alive. */
    SKIP_TRANSFER_HEARTBEAT("TransactionTransferTest#senderWaitsForASlowCommit") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void progress(NodeId from, Progress message) {
                    if (message.status() != Status.PENDING) {
                        super.progress(from, message);
                    }
                }
            };
        }
    },

    /** A transaction is transferred to a waiter that has stopped renewing its requests. */
    TRANSFER_TO_SILENT_WAITER("TransactionTransferTest#deadWaiterGetsNoTransfer") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                private List<Attempt> lastOfOtherNode = List.of();

                @Override
                void serve(NodeId from, TransactionMessage.Requests message) {
                    if (!from.equals(environment.id())) {
                        lastOfOtherNode = List.of(new Attempt(from, message.id()));
                    }
                    super.serve(from, message);
                }

                @Override
                List<Attempt> waiters(List<Attempt> named) {
                    return named.isEmpty() ? lastOfOtherNode : named;
                }
            };
        }
    },

    /** A transaction that has been restarted still sends and accepts transfers. */
    TRANSFER_AFTER_RESTART("TransactionTransferTest#restartedBatchAcceptsNoTransfer") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return TransactionMutator.ALWAYS_FIRST_ATTEMPT.applyTo(environment, process);
        }
    },

    /** The recipient of a transfer does not validate the tags of its keys again. */
    TRUST_TAGS_OF_SENDER("TransactionTransferTest#requestThatJoinsAfterAnInvalidationDoesNotSeeTheTaggedValue") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                void transfer(NodeId from, Transfer message) {
                    super.transfer(from, withKeys(message, this::withoutTags));
                }

                private LockedKey withoutTags(LockedKey it) {
                    Cell found = it.found() instanceof Cell.Live live ? TagEnvelope.unwrap(live) : it.found();
                    return new LockedKey(it.key(), it.epoch(), it.ballot(), found, it.isSettled(), it.change());
                }
            };
        }
    },

    /** The senders of a transfer wait for the recipient's functions, however long these take. */
    WAIT_FOR_SLOW_RECIPIENT("TransactionTransferTest#slowFunctionOfTheRecipientDelaysTheSendersOnlyBriefly") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return TransactionMutator.UNTIMED_RECIPIENT.applyTo(environment, process);
        }
    },

    /** The sender of a transfer stores no abort when its request times out. */
    COMMIT_AFTER_SENDER_TIMEOUT("TransactionTransferTest#requestThatHasTimedOutDoesNotCommitMuchLater") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            UpdateFunction<Boolean> unstored = (current, wallMillis) -> new UpdateFunction.Update.Keep<>(false);
            return step instanceof Decide it && !it.isCommit() ? unstored : step;
        }
    },

    /** A group, or the senders of a transfer, wait for a lock that only one request needs. */
    SHARE_WAIT_FOR_LOCK("TransactionTransferTest#lockThatOnlyTheRecipientNeedsDelaysTheSenderOnlyBriefly") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                Contention contention(Contention reported) {
                    return reported == Contention.QUEUED ? Contention.NONE : reported;
                }
            };
        }
    },

    /** The recipient of a transfer learns of a wound only at its first regular renewal. */
    FORGET_WOUND_IN_TRANSFER("TransactionTransferTest#recipientGivesWayToTheTransactionThatWoundedTheSender") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                private boolean isNewRecipient;

                @Override
                void transfer(NodeId from, Transfer message) {
                    isNewRecipient = true;
                    environment.timers().after(Duration.ofMillis(90), () -> isNewRecipient = false);
                    super.transfer(from, message);
                }

                @Override
                Contention contention(Contention reported) {
                    return isNewRecipient ? Contention.NONE : reported;
                }
            };
        }
    },

    /** A group takes a slow round trip for a wait in a queue, and splits. */
    SPLIT_GROUP_ON_SLOW_NETWORK("GroupCommitTest#slowRoundTripsDoNotSplitAGroup") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox(engine, environment) {
                @Override
                Contention contention(Contention reported) {
                    return reported == Contention.NONE ? Contention.QUEUED : reported;
                }
            };
        }
    },

    /** Requests for unrelated keys stay in their group, however long one of them takes. */
    NEVER_SPLIT_GROUP("GroupCommitTest#slowRequestDelaysItsGroupOnlyBriefly") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return TransactionMutator.UNMARKED_GROUPS.applyTo(environment, process);
        }
    },

    /** A transaction does not limit its keys in flight. */
    SEND_ALL_KEYS_AT_ONCE("TransactionFlowControlTest#limitsKeysInFlight") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return TransactionMutator.UNCOUNTED_KEYS.applyTo(environment, process);
        }
    },

    /** A transaction does not limit its bytes in flight. */
    SEND_ALL_BYTES_AT_ONCE("TransactionFlowControlTest#limitsBytesInFlight") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return TransactionMutator.UNCOUNTED_BYTES.applyTo(environment, process);
        }
    },

    /** A transaction resends large cells as soon as small ones, while the replicas are still storing them. */
    RESEND_LARGE_CELLS_EARLY("TransactionFlowControlTest#waitsLongerBeforeItResendsLargeCells") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return TransactionMutator.UNSCALED_TICKS.applyTo(environment, process);
        }
    },

    /** A transaction fails as soon as its replicas are overloaded. */
    FAIL_ROUND_ON_OVERLOAD("TransactionFlowControlTest#outlastsAnOverload") {
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return new TransactionInbox.FailingOnOverload(engine, environment);
        }
    },

    /** A page counts as durable once one replica has it. */
    WRITE_PAGES_AT_ONE("PageRulesTest#pagesStayInlineUntilAMajorityHasThem") {
        @Override
        ClientRequest mutatePageRequest(ClientRequest request) {
            return request instanceof ClientRequest.PutAll put
                    ? new ClientRequest.PutAll(
                            0, 0, put.deadlineNanos(), put.entries(), put.timeToLiveMillis(), Consistency.ONE)
                    : request;
        }
    },

    /** A replica stores and acknowledges pages while a backup takes its snapshots. */
    WRITE_PAGES_DURING_BACKUP("PageRulesTest#backupOfAMajorityHasAllPagesOfItsNewestRoot") {
        @Override
        boolean endsBackupPause(PeerRequest request) {
            return request instanceof PeerRequest.Write && PageKeys.nameOf(request.key()) != null;
        }
    },

    /** A page counts as missing if the nearest replica lacks it. */
    READ_PAGES_AT_ONE("PageRulesTest#fetchesFromOtherReplicas") {
        @Override
        ClientRequest mutatePageRequest(ClientRequest request) {
            return request instanceof ClientRequest.GetAll get
                    ? new ClientRequest.GetAll(0, 0, get.deadlineNanos(), get.keys(), Consistency.ONE)
                    : request;
        }
    },

    /** A rewrite drops inline pages that have not been written. */
    DROP_UNWRITTEN_PAGES("PageRulesTest#pagesStayInlineUntilAMajorityHasThem") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof RootSteps.DropInline ? new RootSteps.DropInline(name -> true) : step;
        }
    },

    /** Pages are written without an owner record. */
    SKIP_OWNER_RECORD("PageRulesTest#ownerRecordFollowsTheRoot") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof OwnerRecord.Create ? skipped() : step;
        }
    },

    /** A flush replaces the owner record of a renamed collection. */
    FLUSH_OVERWRITES_OWNER("PageRulesTest#lateFlushDoesNotUndoARename") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof OwnerRecord.Create ? onAbsentKey(step) : step;
        }
    },

    /** A rename leaves the owner record unchanged. */
    RENAME_KEEPS_OWNER("PageRulesTest#ownerRecordFollowsTheRoot") {
        @Override
        <R> TransactionFunction<R> mutateTransaction(TransactionFunction<R> function) {
            return droppingWrites(function, key -> SystemCache.is(key.cache()));
        }
    },

    /** A transaction keeps waiting for its locks after the lease of its new pages has ended. */
    OUTLIVE_PAGE_LEASE("RerunTest#transactionDoesNotOutliveTheLeaseOfItsPages") {
        @Override
        Requester mutateRequester(Requester requester) {
            return () -> true;
        }
    },

    /** A late change starts although its client has disconnected. */
    IGNORE_DISCONNECTED_CLIENT("SlowNodesTest#abandonedCommandDoesNotOverwriteNewerData") {
        @Override
        Requester mutateRequester(Requester requester) {
            return () -> true;
        }
    },

    /** A late change trusts an open connection, although a network partition may have hidden its end. */
    TRUST_CONNECTION_AFTER_PARTITION("SlowNodesTest#commandDoesNotStartLateAfterNetworkPartition") {
        @Override
        boolean ignoresNetworkPartitions() {
            return true;
        }
    },

    /** A change fails when it is late or its shard is busy, although its client is waiting. */
    IGNORE_WAITING_CLIENT("SlowNodesTest#commandWaitsForStalledReplicas") {
        @Override
        Requester mutateRequester(Requester requester) {
            return Requester.UNKNOWN;
        }
    },

    /** The commands of a waiting client start immediately, however many are in flight. */
    BYPASS_ADMISSION_QUEUE("SlowNodesTest#commandsBeyondThePendingLimitWaitTheirTurn") {
        @Override
        Requester mutateRequester(Requester requester) {
            return Requester.INTERNAL;
        }
    },

    /** The timeouts of an operation ignore the round trips of earlier ones. */
    FORGET_ROUND_TRIPS("SlowNodesTest#roundsAreNotRepeatedOnASlowNetwork") {
        @Override
        void beforeChange(Key key, CallContext context) {
            // A sample has a weight of 1/8, so this one cancels the average.
            context.times().recordRoundTrip(-7 * context.times().smoothedRoundTripNanos());
        }
    },

    /** A coordinator's replica serves newer requests while the only other live replica decides on its proposal. */
    IGNORE_HELD_KEYS("OverwrittenProposalTest#mutantWithoutHeldKeysCannotDetermineOutcomes") {
        @Override
        void beforeChange(Key key, CallContext context) {
            // This hold delays nothing and never ends, and a key has only one hold.
            context.replica().hold(key, new Version(Long.MAX_VALUE, Version.ZERO.node()));
        }
    },

    /** The sweeper deletes an owner record that has changed since it was read. */
    RETIRE_CHANGED_OWNER("PageRulesTest#commitOfAnUploadOvertakesTheSweeper") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof OwnerRecord.Retire
                    ? (UpdateFunction<Boolean>) (current, now) -> new UpdateFunction.Update.Remove<>(true)
                    : step;
        }
    },

    /** The sweeper trusts the absence of a root that a minority of the replicas has accepted. */
    SKIP_ROOT_FENCE("PageRulesTest#rootThatOneReplicaAcceptedCannotReturn") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof RootSteps.Read ? new RootSteps.Read(false) : step;
        }
    },

    /** The sweeper treats an upload like a deleted collection. */
    UPLOAD_WITHOUT_LEASE("PageRulesTest#uploadSurvivesAPause") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof OwnerRecord.Renew renew ? new OwnerRecord.Renew(renew.key(), Duration.ZERO) : step;
        }
    },

    /** An uploaded root is committed without checking its owner record. */
    COMMIT_EXPIRED_UPLOAD("PageRulesTest#rejectsAnExpiredUpload") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof OwnerRecord.Renew ? skipped() : step;
        }
    },

    /** A node keeps writing a key's pages before their commit, although it has just lost a conflict on that key. */
    FORGET_LOST_PROPOSAL("PageRulesTest#writesNoPageBeforeTheCommitAfterLosingAConflict") {
        @Override
        Clock mutateClock(Clock cluster, Clock system) {
            return anHourBehindIn("onProposalLost", cluster);
        }
    },

    /** Pages that a failed change has written ahead never become garbage. */
    KEEP_UNCOMMITTED_PAGES("PageRulesTest#deletesThePagesOfAChangeThatNeverCommits") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof RootSteps.SkipNumbers ? skipped() : step;
        }
    },

    /** The sweeper ignores the roots of other regions. */
    SWEEP_IN_ONE_REGION("PageRulesTest#keepsThePagesOfARegionThatIsCutOff") {
        @Override
        ClientRequest mutatePageRequest(ClientRequest request) {
            return request instanceof ClientRequest.DeleteAll all
                    ? new ClientRequest.DeleteAll(
                            0, 0, all.deadlineNanos(), all.keys(), Consistency.LOCAL_QUORUM, false, null)
                    : request;
        }

        @Override
        Consistency mutatePageStepLevel(UpdateFunction<?> step, Consistency level) {
            return Consistency.LOCAL_SERIAL;
        }
    },

    /** A rename moves a collection's pages to the new key, although another region may keep the old key. */
    RENAME_MOVES_PAGES_IN_REGIONS("RegionalPagesTest#renameLeavesThePagesToAnotherRegionsChange") {
        @Override
        Ring mutatePageRing(Ring ring) {
            return RingPlanner.first(1, 1, ring.members().subList(0, 1));
        }
    },

    /** A root carries no fallback while it needs pages that only one region has. */
    SKIP_FALLBACK("RegionalPagesTest#collectionReturnsToItsLastCompleteState") {
        @Override
        <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
            return (UpdateFunction.OfCell<R>) (cell, wallMillis) -> {
                UpdateFunction.Update<R> update = function.applyToCell(cell, wallMillis);
                return update instanceof UpdateFunction.Update.Put<R> put
                                && put.value().isPaged()
                        ? new UpdateFunction.Update.Put<>(
                                StoredRoot.of(put.value()).withFallback(null), put.expiresAtMillis(), put.result())
                        : update;
            };
        }
    },

    /** A string with tags is converted to pages, which drops its tags. */
    PAGE_TAGGED_STRING("PagedStringRulesTest#stringWithTagsStaysFlat") {
        @Override
        <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
            return (UpdateFunction.OfCell<R>) function::applyToCell;
        }
    },

    /** A string that is too large for a fallback is truncated to fit, so that it is converted to pages anyway. */
    PAGE_OVERSIZED_STRING("PagedStringRulesTest#stringThatIsTooLargeForAFallbackIsNotConvertedDuringACut") {
        private static final int MAX_FALLBACK_BYTES = 4 << 20;

        @Override
        <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
            return (UpdateFunction.OfCell<R>) (cell, wallMillis) -> function.applyToCell(truncated(cell), wallMillis);
        }

        private static Cell truncated(Cell cell) {
            return cell instanceof Cell.Live live
                            && live.value().isString()
                            && live.value().length() > MAX_FALLBACK_BYTES
                    ? live.withValue(TypedValue.string(Arrays.copyOf(live.bytes(), MAX_FALLBACK_BYTES)))
                    : cell;
        }
    },

    /** A region changes a root whose pages it cannot reach. */
    CHANGE_ROOT_WITHOUT_PAGES("RegionalPagesTest#regionContinuesWithoutPagesThatHaveNotArrived") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof Fallback.Restore restore ? new Fallback.Confirm(restore.expected(), "") : step;
        }
    },

    /** The sweeper deletes the pages that only a root's fallback needs. */
    SWEEP_PAGES_OF_FALLBACK("RegionalPagesTest#keepsThePagesOfAFallback") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            UpdateFunction<Optional<Cell.Live>> withoutFallback =
                    (current, now) -> new UpdateFunction.Update.Keep<>(Optional.ofNullable(current)
                            .map(live -> Fallback.of(live) == null
                                    ? live
                                    : live.withValue(StoredRoot.of(live.value()).withFallback(null))));
            return step instanceof RootSteps.Read ? withoutFallback : step;
        }
    },

    /** A fallback is removed although the root has gained pages in one region since its pages were checked. */
    CONFIRM_CHANGED_ROOT("RegionalPagesTest#fallbackStaysIfTheRootChangesDuringTheCheck") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof Fallback.Confirm confirm
                    ? (UpdateFunction<Boolean>) (current, now) -> new Fallback.Confirm(
                                    Objects.requireNonNullElse(Fallback.of(current), confirm.expected()),
                                    confirm.quorumId())
                            .apply(current, now)
                    : step;
        }
    },

    /** Pages count as stored in every region although their owner record is in only one. */
    OWNER_IN_ONE_REGION("RegionalPagesTest#pagesWithoutTheirOwnerRecordDoNotCount") {
        @Override
        Consistency mutatePageStepLevel(UpdateFunction<?> step, Consistency level) {
            return step instanceof OwnerRecord.Exists ? Consistency.LOCAL_SERIAL : level;
        }
    },

    /** After a recovery, the sweeper deletes an ownerless page although a flush has written it again. */
    DELETE_REWRITTEN_PAGE("RegionalPagesTest#deletionOfOwnerlessPagesDoesNotOvertakeAFlush") {
        @Override
        UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
            return step instanceof PageDeletion
                    ? (UpdateFunction<Boolean>) (current, now) -> new UpdateFunction.Update.Remove<>(true)
                    : step;
        }
    },

    /** A region assumes that it still has its pages after a recovery. */
    TRUST_PAGES_AFTER_RECOVERY("RegionalPagesTest#changeAfterARecoveryIsNotUndone") {
        @Override
        Ring mutatePageRing(Ring ring) {
            return ring.withFenced(List.of());
        }
    },

    /** Unreachable pages are deleted without waiting for their readers. */
    SWEEP_WITHOUT_GRACE("PageRulesTest#deletedCollectionStaysReadableForTheGracePeriod") {
        @Override
        PageSettings mutatePageSettings(PageSettings settings) {
            return new PageSettings(
                    settings.shape(),
                    settings.cacheBytes(),
                    settings.maxInlineBytes(),
                    Duration.ZERO,
                    settings.uploadLease());
        }
    },

    /** The sweeper leaves expired hash fields and set members to the next command. */
    KEEP_EXPIRED_ELEMENTS("ExpiredElementsTest#deletesExactlyTheExpiredFields") {
        @Override
        <R> UpdateFunction<R> mutateSweeperChange(UpdateFunction<R> function) {
            return (current, wallMillis) ->
                    function.apply(current, wallMillis - Duration.ofDays(1).toMillis());
        }
    },

    /** The sweeper also deletes the hash fields and set members that expire later. */
    DELETE_UNEXPIRED_ELEMENTS("ExpiredElementsTest#deletesExactlyTheExpiredFields") {
        @Override
        <R> UpdateFunction<R> mutateSweeperChange(UpdateFunction<R> function) {
            return (current, wallMillis) ->
                    function.apply(current, wallMillis + Duration.ofHours(1).toMillis());
        }
    },

    /** The sweeper does not notice that a hash gets a field with a TTL. */
    IGNORE_FLAT_HASH_WRITES("ExpiredElementsTest#deletesExpiredFieldOfFlatHash") {
        @Override
        CellObserver mutateSweepObserver(CellObserver observer) {
            return reporting(observer, (key, previous, now) -> {
                if (!(now instanceof Cell.Live live && live.kind() == TypedValue.Kind.HASH)) {
                    observer.overwritten(key, now, true);
                }
            });
        }
    },

    /** The sweeper does not notice page writes. */
    IGNORE_LATE_PAGES("PageRulesTest#deletesAPageThatIsWrittenAgain") {
        @Override
        CellObserver mutateSweepObserver(CellObserver observer) {
            return new CellObserver() {
                @Override
                public void changed(Key key, @Nullable Cell previous, Cell current) {
                    overwritten(key, current, true);
                }

                @Override
                public void overwritten(Key key, Cell written, boolean isVisible) {
                    if (PageKeys.nameOf(key) == null) {
                        observer.overwritten(key, written, isVisible);
                    }
                }

                @Override
                public void changed(int firstSlot, int lastSlot) {}
            };
        }
    },

    /** The lock of a LOCAL_SERIAL transaction does not record its region. */
    OMIT_REGION_FROM_LOCKS("RegionRulesTest#regionFinishesItsOwnTransactionDuringACut") {
        // The coordinator would not recognize the altered intent.
        @Override
        TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
            return SKIP_INTENT_VALIDATION.newInbox(engine, environment);
        }

        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            if (!(request instanceof PeerRequest.Accept it)) {
                return request;
            }
            TransactionLock lock = TransactionLock.of(it.cell());
            if (lock != null) {
                TypedValue value = new TransactionLock(
                                lock.transactionId(), lock.decisionKey(), lock.previous(), lock.next(), null)
                        .value();
                Cell cell = new Cell.Live(it.cell().version(), Cell.NEVER, value);
                return new PeerRequest.Accept(
                        it.id(),
                        it.epoch(),
                        it.deadlineNanos(),
                        it.key(),
                        cell,
                        it.links(),
                        it.next(),
                        it.basis(),
                        it.isBlind());
            }
            return request;
        }
    },

    /** A tag's record is not extended together with the TTL of an entry. */
    SKIP_TAG_EXTENSION("TagRecordsTest#recordIsExtendedWithTheTtlOfAnEntry") {
        @Override
        RequestRouter mutateTagRouter(RequestRouter router) {
            return (key, request, callback) -> {
                if (request instanceof ClientRequest.Get) {
                    router.route(key, request, callback);
                }
            };
        }
    },

    /** The digest of a slot is not updated when one of its cells is overwritten. */
    SKIP_DIGEST_UPDATE {
        @Override
        CellObserver mutateObserver(CellObserver observer) {
            return new CellObserver() {
                @Override
                public void changed(Key key, @Nullable Cell previous, Cell now) {
                    if (previous == null) {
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

        // Hints would repair the differences that the stale digests hide.
        @Override
        Hints mutateHints(Hints hints) {
            return Hints.NONE;
        }
    },

    /** A hint is acknowledged without an fsync. */
    SKIP_HINT_FSYNC(Scenario.HINTS) {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(new UnsyncedDisk(environment.disk(), "hints/"));
        }
    },

    /** A hint is deleted as soon as it is sent, without waiting for the acknowledgement. */
    DROP_UNACKNOWLEDGED_HINT(Scenario.HINTS) {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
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

        // The scenario has no read repair, so a write with an old version must be a hint.
        private static boolean isOld(Cell cell, Clock clock) {
            return clock.wallMillis() - cell.version().wallMillis() > 1000;
        }
    },

    /** Hints are delivered past the hint window, and replicas accept cells older than their purge boundary. */
    ACCEPT_EXPIRED_HINT("OldHintTest#mutantResurrectsDeletedValue") {
        @Override
        Duration mutateHintWindow(Duration window) {
            return SimulationProfile.LONG.hintWindow();
        }

        @Override
        Storage mutateStorage(Storage storage) {
            return revivingWrites(storage, (key, stored) -> stored.isSynthetic());
        }
    },

    /** An acceptor promises a ballot immediately, before the promise is durable. */
    BALLOT_NOT_DURABLE("DurablePromiseTest#mutantGrantsTheLockTwice") {
        @Override
        Storage mutateStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
                    callback.accept(new PromiseOutcome.Recorded());
                }
            };
        }
    },

    /** A restart erases the flags of unsettled cells. */
    RESTART_SETTLES_CELL("UnsettledCellTest#readIsNotUndoneAfterRestart") {
        @Override
        Storage mutateStorage(Storage storage) {
            Set<Key> written = new HashSet<>();
            return new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    written.add(key);
                    storage.write(key, cell, durability, callback);
                }

                @Override
                public void read(Key key, Consumer<ReadOutcome> callback) {
                    storage.read(
                            key,
                            outcome -> callback.accept(
                                    outcome instanceof ReadOutcome.Found found
                                                    && found.cell() != null
                                                    && !written.contains(key)
                                            ? new ReadOutcome.Found(found.cell().withUnsettled(false))
                                            : outcome));
                }
            };
        }
    },

    /** A new replica counts the cells that it has copied as settled, although it has inherited higher promises. */
    STREAMING_SETTLES_CELL("UnsettledCellTest#readIsNotUndoneAfterJoin") {
        @Override
        PaxosPromises mutatePromises(PaxosPromises promises) {
            return new AlteredPromises(promises) {
                @Override
                public Cell beforeWrite(Key key, Cell cell) {
                    return promises.beforeWrite(key, cell).withUnsettled(false);
                }
            };
        }
    },

    /** The durable promise bound lags behind the ballots that an acceptor promises without an fsync. */
    PROMISE_BEYOND_THE_BOUND("DurablePromiseTest#mutantGrantsTheLockTwice") {
        @Override
        Storage mutateStorage(Storage storage) {
            return new AlteredStorage(storage) {
                @Override
                public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
                    storage.promise(
                            new Version(timestamp, NodeId.GREATEST).later(-125).timestamp(), callback);
                }
            };
        }
    },

    /** An acceptor accepts a conditional proposal even though it has a newer cell than the proposer. */
    IGNORE_ACCEPT_CONDITION("StaleCoordinatorTest#mutantAcquiresTakenLock") {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            return request instanceof PeerRequest.Accept accept ? accept.unconditional() : request;
        }
    },

    /** A proposer stores its conditional proposal without waiting for a peer to accept it. */
    STORE_UNCONFIRMED_PROPOSAL("StaleCoordinatorTest#idleCoordinatorDoesNotAcquireTakenLock") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return storingUnconfirmed(environment, PeerRequest.Accept.class);
        }
    },

    /** A write batch stores its conditional proposals locally without waiting for a peer to accept them. */
    STORE_UNCONFIRMED_BATCH("StaleCoordinatorTest#mutantAcquiresTakenLock") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return storingUnconfirmed(environment, StoreWrites.class);
        }
    },

    /** A put at QUORUM is a plain write to two replicas. */
    PLAIN_MAJORITY_WRITE("MajorityWriteTest#putThatRacesWithAnIncrementTakesEffectOnce") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.Put put && Consistency.QUORUM.equals(put.level())
                    ? rewritten(put, Consistency.TWO, put.origin())
                    : request;
        }
    },

    /** An acceptor accepts a put or delete even though its cell is newer than the parent that the proposal names. */
    IGNORE_CONDITION_OF_WRITE("MajorityWriteTest#putThroughStaleReplicaDoesNotHideAnOperationFromItsRetry") {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            return request instanceof PeerRequest.Accept accept && accept.isBlind() ? accept.unconditional() : request;
        }
    },

    /** The cell of a put or delete names no parent. */
    OMIT_PARENT_OF_WRITE("MajorityWriteTest#retryFindsItsResultBehindAPut") {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            return withoutParent(request, parent -> true);
        }
    },

    /** A search that reaches an upper bound instead of a parent concludes that the operation was not applied. */
    TREAT_BOUND_AS_NOT_APPLIED("MajorityWriteTest#retryIsNotAppliedAgainBehindABound") {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            return withoutParent(request, Version::isSynthetic);
        }
    },

    /** A search that reaches a cell without a link concludes that the operation was not applied. */
    TREAT_MISSING_LINK_AS_NOT_APPLIED("MajorityWriteTest#attemptIsNotAppliedAgainAfterTheLinksAreLost") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof PeerReply.Promised it
                    ? new PeerReply.Promised(
                            it.id(),
                            it.epoch(),
                            it.cell(),
                            it.settled(),
                            it.links(),
                            it.applied(),
                            List.of(),
                            it.history())
                    : message;
        }
    },

    /**
     * The id of a first attempt is ignored, so it takes the fast path or a prepared ballot without an ancestry search.
     */
    SKIP_SEARCH_FOR_FIRST_ATTEMPT("MajorityWriteTest#firstAttemptAfterItsRetryIsNotAppliedAgain") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate it
                            && it.origin() != null
                            && !it.origin().isRetry()
                    ? new ClientRequest.AtomicUpdate(it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.operation())
                    : request;
        }
    },

    /** The id of an operation does not advance the clock that generates ballots. */
    PROPOSE_BELOW_THE_ID("MajorityWriteTest#retryFindsOperationOfClientWhoseClockIsAhead") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            // Runs after the engine has started.
            environment.shard().execute(() -> {
                CallTimes times = ((MurmurProcess) process)
                        .engine()
                        .shards()
                        .getFirst()
                        .quorum()
                        .context()
                        .times();
                try {
                    Field clock = CallTimes.class.getDeclaredField("hybridClock");
                    clock.setAccessible(true);
                    clock.set(times, new HybridClock(environment.id(), environment.clock(), Duration.ofSeconds(1)));
                } catch (ReflectiveOperationException e) {
                    throw new IllegalStateException("a field of CallTimes has changed; update " + this, e);
                }
            });
            return environment;
        }
    },

    /** Replicas do not recognize that two puts have the same client, so the earlier one can replace the later one. */
    REORDER_WRITES_OF_CLIENT("MajorityWriteTest#earlierPutOfAClientDoesNotReplaceItsLaterOne") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            IdempotencyKey id = request instanceof ClientRequest.Put put ? put.origin() : null;
            return request instanceof ClientRequest.Put put && id != null && id.hasClientId()
                    ? rewritten(
                            put,
                            put.level(),
                            new IdempotencyKey(
                                    id.version(),
                                    id.sinceNanos(),
                                    id.isRetry(),
                                    id.version().timestamp()))
                    : request;
        }
    },

    /** A write is forwarded without its id, so the sender cannot find it when it takes over. */
    FORWARD_WITHOUT_ID("MajorityWriteTest#forwardedPutIsNotAppliedAgainIfItsReplyIsLost") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof ForwardedOperation it
                    ? new ForwardedOperation(it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.cell(), null)
                    : message;
        }
    },

    /** A replica may start a forwarded write for as long as any request, although it cannot see the client. */
    FORWARD_WITH_LONG_DEADLINE("MajorityWriteTest#forwardedPutDoesNotStartAfterItsClientGaveUp") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof ForwardedOperation it
                    ? new ForwardedOperation(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos() + Duration.ofSeconds(10).toNanos(),
                            it.key(),
                            it.cell(),
                            it.origin())
                    : message;
        }
    },

    /** The id that a node gives to a put counts as the client's, so the node may start it after the client gave up. */
    TAKE_OVER_ABANDONED_WRITE("MajorityWriteTest#forwardedPutDoesNotStartAfterItsClientGaveUp") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            Clock clock = environment.clock();
            Version id = new Version(Version.before(clock.wallMillis()).timestamp(), environment.id());
            return request instanceof ClientRequest.Put put && put.origin() == null
                    ? rewritten(put, put.level(), new IdempotencyKey(id, clock.monotonicNanos(), false, id.timestamp()))
                    : request;
        }
    },

    /** A peer that fails the condition of a proposal appears to hold a newer cell, and so gets no hint. */
    SKIP_HINT_AFTER_FAILED_CONDITION("StaleCoordinatorTest#peerThatFailedTheConditionGetsAHint") {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            if (request instanceof PeerRequest.Accept accept
                    && accept.basis() != null
                    && reply instanceof PeerReply.BallotRejected rejected
                    && rejected.isBelow(accept.cell())) {
                callback.accept(new PeerReply.BallotRejected(
                        reply.id(), reply.epoch(), accept.cell().version().later(1)));
            } else {
                callback.accept(reply);
            }
        }
    },

    /** An acceptor ignores the operation IDs of a conditional proposal, and so accepts one that it already knows. */
    ACCEPT_KNOWN_OPERATION("StaleCoordinatorTest#peerRejectsKnownOperationBeforeClusterVersion6") {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            if (!(request instanceof PeerRequest.Accept it) || it.basis() == null) {
                return request;
            }
            List<PeerReply.ProposalRecord> links = it.links().stream()
                    .map(link -> new PeerReply.ProposalRecord(link.version(), link.basis(), List.of()))
                    .toList();
            return new PeerRequest.Accept(
                    it.id(),
                    it.epoch(),
                    it.deadlineNanos(),
                    it.key(),
                    it.cell(),
                    links,
                    it.next(),
                    it.basis(),
                    it.isBlind());
        }
    },

    /** An operation that finds no value on its coordinator completes even if the peers have one. */
    CONFIRM_EVERY_ABSENCE("StaleCoordinatorTest#mutantReportsPresentKeyAsAbsent") {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            callback.accept(
                    reply instanceof PeerReply.DigestReply
                            ? new PeerReply.DigestReply(reply.id(), reply.epoch(), null, PeerReply.SettledState.SETTLED)
                            : reply);
        }
    },

    /** Cells do not record their last change, so that {@code WATCH} compares only values. */
    WATCH_COMPARES_VALUES("WatchTest#mutantThatComparesValuesMissesChanges") {
        @Override
        Storage mutateStorage(Storage storage) {
            return withLastChange(storage, version -> Version.ZERO);
        }
    },

    /** Every new version counts as a change, so that reads abort the transactions that watch the key. */
    REWRITE_COUNTS_AS_CHANGE("WatchTest#mutantThatComparesVersionsAbortsAfterReads") {
        @Override
        Storage mutateStorage(Storage storage) {
            return withLastChange(storage, version -> version);
        }
    },

    /** An acceptor accepts a cell even though it has promised a higher ballot. */
    ACCEPT_WITHOUT_THE_PROMISE_CHECK(Scenario.ATOMIC) {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            if (request instanceof PeerRequest.Accept accept && reply instanceof PeerReply.BallotRejected rejection) {
                storage.write(
                        accept.key(),
                        accept.cell(),
                        Durability.FSYNC,
                        written -> callback.accept(
                                written instanceof Storage.WriteOutcome.Stored held
                                                && Cell.compare(held.cell(), accept.cell()) == 0
                                        ? new PeerReply.Accepted(reply.id(), reply.epoch())
                                        : rejection));
            } else {
                callback.accept(reply);
            }
        }
    },

    /** An acceptor serves prepare and accept requests that were routed by an outdated ring. */
    PREPARE_FROM_A_STALE_EPOCH(Scenario.ATOMIC_CHANGES) {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            boolean isPaxosRequest = request instanceof PeerRequest.Prepare || request instanceof PeerRequest.Accept;
            return isPaxosRequest ? ACCEPT_A_STALE_EPOCH.mutatePeerRequest(request, rings) : request;
        }
    },

    /** A replica acknowledges a plain write even though it has promised a higher ballot. */
    ACKNOWLEDGE_PREEMPTED_WRITE(Scenario.ATOMIC) {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            callback.accept(
                    request instanceof PeerRequest.Write && reply instanceof PeerReply.BallotRejected
                            ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                            : reply);
        }
    },

    /** A replica acknowledges a clear even though it has already seen a write or ballot with a higher version. */
    ACKNOWLEDGE_SUPERSEDED_CLEAR(Scenario.ATOMIC) {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            callback.accept(
                    RangeTombstone.isKey(request.key()) && reply instanceof PeerReply.BallotRejected
                            ? new PeerReply.WriteReply(reply.id(), reply.epoch(), null)
                            : reply);
        }
    },

    /** Range tombstones are stored only in memory. */
    CLEAR_NOT_DURABLE {
        @Override
        Storage mutateStorage(Storage storage) {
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
                            .filter(clear -> RangeTombstone.cacheOf(
                                            clear.getKey().cache())
                                    .equals(key.cache()))
                            .filter(clear -> clear.getKey().slot() <= key.slot()
                                    && key.slot() <= RangeTombstone.lastSlot(clear.getKey()))
                            .map(clear -> new Cell.Tombstone(clear.getValue().version()))
                            .findAny()
                            .orElse(null);
                }
            };
        }
    },

    /** Anti-entropy does not transfer range tombstones. */
    REPAIR_WITHOUT_RANGE_TOMBSTONES {
        @Override
        Message mutateSentMessage(Message message) {
            return withoutClears(message);
        }

        // Hints would deliver the missing range tombstones.
        @Override
        Hints mutateHints(Hints hints) {
            return Hints.NONE;
        }
    },

    /** A node that joins or takes over slots does not receive their range tombstones. */
    CATCH_UP_WITHOUT_RANGE_TOMBSTONES(Scenario.CHANGES) {
        @Override
        Message mutateSentMessage(Message message) {
            return withoutClears(message);
        }
    },

    /** A replica reports a key evicted by age as absent, without the version of the evicting range tombstone. */
    HIDE_EVICTION_BY_AGE(Scenario.BOUNDED) {
        @Override
        Storage mutateStorage(Storage storage) {
            return hidingCells(storage, (key, cell) -> isEvictedByAge(cell));
        }
    },

    /**
     * A replica stops reporting an evicting range tombstone once the purge boundary has passed the range tombstone's
     * version.
     */
    PURGE_RANGE_TOMBSTONES(Scenario.ATOMIC_BOUNDED) {
        @Override
        Storage mutateStorage(Storage storage, IntToLongFunction purgeBoundaries) {
            return hidingCells(
                    storage,
                    (key, cell) -> isEvictedByAge(cell)
                            && PurgeBoundaries.isPurgeable(cell, purgeBoundaries.applyAsLong(key.slot())));
        }
    },

    /**
     * An evicting range tombstone bypasses the Paxos acceptor, so it counts as settled even if a higher ballot was
     * promised.
     */
    EVICTION_BYPASSES_ACCEPTOR("EvictionRaceTest#mutantResurrectsTheCounter") {
        @Override
        boolean intercepts(PeerRequest request, Storage storage) {
            if (request instanceof PeerRequest.Write write
                    && RangeTombstone.isEviction(write.key(), write.cell().version())) {
                storage.write(write.key(), write.cell(), Durability.FSYNC, ignored -> {});
                return true;
            }
            return false;
        }
    },

    /** A replica reports a key as absent, without a version, once compaction has dropped its expired value. */
    HIDE_EXPIRED_STUBS("ExpiredStubTest#stubSupersedesValueOfReplicaThatWasDown") {
        @Override
        Storage mutateStorage(Storage storage) {
            return hidingCells(storage, (key, cell) -> cell instanceof Cell.Live live && ExpiredStub.isStub(live));
        }
    },

    /** A replica reports a key with an eviction tombstone as absent, without the eviction tombstone's version. */
    HIDE_EVICTION_TOMBSTONES(Scenario.BOUNDED) {
        @Override
        Storage mutateStorage(Storage storage) {
            return hidingCells(storage, (key, cell) -> Cell.isEvictionTombstone(cell));
        }
    },

    /** A cache that may evict only values with a TTL also evicts other values. */
    EVICT_VALUES_WITHOUT_TTL(Scenario.ATOMIC_BOUNDED) {
        @Override
        CacheSizeLimit mutateSizeLimit(CacheSizeLimit sizeLimit) {
            return new CacheSizeLimit(sizeLimit.maxBytes(), sizeLimit.maxEntries(), CacheSizeLimit.Eviction.LFU);
        }
    },

    /** A replica restamps recently used values locally, although other replicas may hold newer ones. */
    RENEW_WITHOUT_QUORUM(Scenario.BOUNDED) {
        @Override
        Storage mutateStorage(Storage storage) {
            return new AlteredStorage(storage) {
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
            };
        }
    },

    /**
     * If many values were written since the last eviction, the next one does not restamp recently used values to
     * protect them.
     */
    SKIP_RENEWALS_WHEN_BEHIND("HotKeysTest#mutantEvictsHotKeys") {
        @Override
        Storage mutateStorage(Storage storage) {
            return new AlteredStorage(storage) {
                private static final int MAX_BACKLOG = 150;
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
            };
        }
    },

    /** An eviction by age assumes that the other replicas have no queue that the evicting one lacks. */
    LIST_ONLY_LOCAL_QUEUES("QueueEvictionTest#keepsQueueThatTheEvictingReplicaHasMissed") {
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
    },

    /** A replica does not list a queue whose cell is above the cutoff, although no other replica may have that cell. */
    LIST_ONLY_OLD_QUEUES("QueueEvictionTest#keepsQueueWhoseFailedWriteReachedOneReplica") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            long[] cutoff = {Long.MAX_VALUE};
            return environment.withNetwork((to, message) -> {
                if (message instanceof SyncRequest.Heads m && m.cutoff() != 0) {
                    cutoff[0] = m.cutoff();
                }

                environment
                        .network()
                        .send(to, withHeads(message, head -> head.version().timestamp() <= cutoff[0]));
            });
        }
    },

    /** A replica does not notice the queues that are written after it has scanned their slot. */
    MISS_QUEUES_AFTER_SCAN("QueueEvictionTest#keepsQueuesCreatedDuringEvictions") {
        @Override
        CellObserver mutateObserver(CellObserver observer) {
            return new CellObserver() {
                @Override
                public void changed(Key key, @Nullable Cell previous, Cell now) {
                    overwritten(key, now, true);
                }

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
    },

    /** An eviction by age hides a transaction's intent, and with it the queue that it contains. */
    EVICT_LOCKED_QUEUE("QueueEvictionTest#keepsQueueInsideAbandonedIntent") {
        @Override
        Message mutateSentMessage(Message message) {
            return withHeads(message, head -> !head.needsRead());
        }
    },

    /** An eviction by age hides a queue whose renewal has failed before. */
    EVICT_QUEUE_AFTER_FAILED_RENEWAL("QueueEvictionTest#skipsOnlyThePartitionWhoseQueueCannotBeRenewed") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            Set<SyncReply.Head> listed = new HashSet<>();
            return environment.withNetwork(
                    (to, message) -> environment.network().send(to, withHeads(message, listed::add)));
        }
    },

    /** A replica acknowledges a queue below the cutoff of an eviction for which it has already listed its queues. */
    SKIP_EVICTION_FENCE("QueueEvictionTest#keepsQueueCreatedWithOldBallotAfterTheListing") {
        @Override
        PaxosPromises mutatePromises(PaxosPromises promises) {
            return new AlteredPromises(promises) {
                @Override
                public void fence(String cache, long timestamp, Consumer<Boolean> callback) {
                    callback.accept(true);
                }
            };
        }
    },

    /** A write that is older than a clear but arrives after it becomes visible. */
    ACCEPT_WRITE_OLDER_THAN_CLEAR {
        @Override
        Storage mutateStorage(Storage storage) {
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
        }
    },

    /** Coordinators and replicas use the cache definitions of the node's configuration instead of the ring's. */
    USE_CONFIGURED_CACHES("ConflictingSettingsTest#mutantGrantsLocksTwice") {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return KEEP_FACTOR_ON_REROUTE.mutateRings(rings, currentRequest);
        }

        @Override
        Caches mutateCaches(Caches caches) {
            return Caches.of(caches.all().stream().collect(Collectors.toMap(CacheSettings::name, cache -> cache)));
        }
    },

    /** A restart discards the node's pledge, so it can be rolled back while an upgrade is being finalized. */
    FORGET_VERSION_PLEDGE("FinalizationTest#mutantAllowsRollbackAfterPledge") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
            environment.disk().delete("ring/pledge");
            return environment;
        }
    },

    /** Finalization counts any reply as support for the new cluster version. */
    FINALIZE_WITH_OUTDATED_NODE("FinalizationTest#mutantFinalizesWithOutdatedMember") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof VersionMessage.Supported
                    ? new VersionMessage.Supported(message.id(), ClusterVersion.KNOWN)
                    : message;
        }
    },

    /** The first ring is announced with the newest cluster version, even if a founder does not support it. */
    FOUND_WITH_NEWEST_VERSION("FinalizationTest#mutantSendsNewestVersionToOutdatedFounder") {
        @Override
        Message mutateSentMessage(Message message) {
            return message instanceof RingMessage.Decided(long id, Ring ring) && ring.epoch() == 1
                    ? new RingMessage.Decided(id, ring.withVersion(ClusterVersion.TEST_ONLY))
                    : message;
        }
    },

    /** The first ring does not record the settings that all nodes must share. */
    OMIT_FIXED_SETTINGS("ConflictingSettingsTest#mutantAdmitsNodeWithDifferentHintWindow") {
        @Override
        Map<String, String> mutateFixedSettings(Map<String, String> settings) {
            return Map.of();
        }
    },

    /** The proposer of a recovery counts an unreachable survivor as having voted. */
    RECOVER_WITHOUT_ALL_SURVIVORS("RegionLossTest#needsEverySurvivor") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> {
                environment.network().send(to, message);
                if (message instanceof RingMessage.Recover
                        && !environment.liveness().isAlive(to)) {
                    environment
                            .shard()
                            .execute(() -> process.receive(to, new RingMessage.RecoverReply(message.id(), true, null)));
                }
            });
        }
    },

    /** Below the free-disk floor, a replica stores values that add data, which use up the reserve. */
    ACCEPT_GROWTH_BELOW_FLOOR("BelowDiskFloorTest#rejectsLargerValue") {
        @Override
        void onOpen(ReplicaStore store) {
            store.setGrowthRule((key, stored, written) -> false);
        }
    },

    /** Below the free-disk floor, a replica stores only tombstones. */
    REJECT_SHRINKING_BELOW_FLOOR("BelowDiskFloorTest#acceptsSmallerValue") {
        @Override
        void onOpen(ReplicaStore store) {
            store.setGrowthRule((key, stored, written) -> true);
        }
    },

    /** A replica treats a disk below the free-disk floor as completely full. */
    IGNORE_DISK_RESERVE("BelowDiskFloorTest#acceptsDeletion") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(new ForwardingDisk(environment.disk()) {
                @Override
                public long freeBytes() throws IOException {
                    long free = super.freeBytes();
                    return free < totalBytes() / 20 ? 0 : free;
                }
            });
        }
    },

    /** A coordinator does not notice that a full replica has rejected its read repair, and does not use Paxos. */
    FAIL_READ_IF_REPAIR_DOES_NOT_FIT("BelowDiskFloorTest#readsKeyWhoseWriteOnlyOneReplicaHadSpaceFor") {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            callback.accept(
                    reply instanceof PeerReply.Refused refused && refused.failure() instanceof Failure.StorageFailed
                            ? new PeerReply.Refused(reply.id(), reply.epoch(), new Failure.Overloaded("disk"))
                            : reply);
        }
    },

    /** A vote for a recovery does not survive a restart. */
    FORGET_RECOVERY_VOTE("RegionLossTest#unanimousVoteIsFinal") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withDisk(new ForwardingDisk(environment.disk()) {
                @Override
                public void rename(String from, String to) throws IOException {
                    super.rename(from, to.equals("ring/recovery") ? "ring/forgotten" : to);
                }
            });
        }
    },

    /** A node that has voted for a recovery treats a ring from a lost node as if a survivor had sent it. */
    ADOPT_RING_OF_LOST_NODES("RegionLossTest#unanimousVoteIsFinal") {
        @Override
        NodeId mutateSender(NodeId from, Message message, Ring ring) {
            return message instanceof RingMessage.Decided
                    ? ring.members().getLast().id()
                    : from;
        }
    },

    /** A node handles the messages of fenced nodes like those of members. */
    TRUST_FENCED_NODES("RegionLossTest#survivorsIgnoreRequestsOfFencedNodes") {
        @Override
        NodeId mutateSender(NodeId from, Message message, Ring ring) {
            return ring.isFenced(from) ? ring.voters().getFirst() : from;
        }
    },

    /** A node that had no part in a recovery adopts the recovered ring, and keeps running. */
    IGNORE_THE_FENCE("RegionLossTest#returningNodesStopWithoutDeliveringWrites") {
        @Override
        Ring mutateDecidedRing(Ring decided, Ring local, NodeId self) {
            return decided.member(self) == null ? decided.withFenced(List.of()) : decided;
        }
    },

    /** A node accepts any newer ring, even one that does not descend from its own recovery. */
    ACCEPT_RING_WITHOUT_FENCES("RegionLossTest#rivalRecoveryDoesNotStopSurvivors") {
        @Override
        Ring mutateDecidedRing(Ring decided, Ring local, NodeId self) {
            return decided.withFenced(Stream.concat(decided.fenced().stream(), local.fenced().stream())
                    .distinct()
                    .toList());
        }
    },

    /** A node accepts handshakes and rings from other clusters. */
    ACCEPT_FOREIGN_CLUSTER(Scenario.IDENTITY) {
        @Override
        boolean acceptsAnyCluster() {
            return true;
        }

        @Override
        RingMessage mutateRingMessage(RingMessage message, @Nullable ClusterId localCluster) {
            return message instanceof RingMessage.Decided decided && localCluster != null
                    ? new RingMessage.Decided(decided.id(), decided.ring().withCluster(localCluster))
                    : message;
        }
    },

    /** A node accepts every identity claim, including one from a copied data directory. */
    ACCEPT_COPIED_NODE(Scenario.IDENTITY) {
        @Override
        IdentityVerifier.Verdict mutateVerdict(IdentityVerifier.Verdict verdict) {
            return IdentityVerifier.Verdict.HOLDER;
        }
    },

    /** A retry of an atomic operation is treated as a new operation. */
    TREAT_RETRY_AS_NEW_OPERATION(Scenario.ATOMIC) {
        @Override
        IdempotencyKey mutateOrigin(IdempotencyKey origin) {
            Version version = origin.version();
            return origin.isRetry()
                    ? new IdempotencyKey(
                            new Version(version.timestamp() + 1, version.node()),
                            origin.sinceNanos(),
                            false,
                            origin.clientId())
                    : origin;
        }
    },

    /** Replicas omit the key history that shows whether a retried operation was applied before the last plain write. */
    OMIT_KEY_HISTORY("RetriedOperationTest#mutantWithoutHistoryCannotDetermineTheOutcome") {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            callback.accept(reply instanceof PeerReply.Promised it ? withHistory(it, PeerReply.History.NONE) : reply);
        }
    },

    /** Replicas state that a retried operation was not applied, even if a plain write has replaced its result. */
    IGNORE_OVERWRITTEN_RESULTS("RetriedOperationTest#mutantThatIgnoresOverwrittenResultsIncrementsTwice") {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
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

    /** Replicas do not report the cells that they acknowledged, so a plain write hides the outcome of a proposal. */
    OMIT_ACKNOWLEDGED_CELLS("OverwrittenProposalTest#mutantWithoutReportsCannotDetermineOutcomes") {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            callback.accept(withAcknowledged(reply, cells -> null));
        }
    },

    /** Replicas deny having acknowledged any cell, so a proposal that has taken effect is applied again. */
    DENY_ACKNOWLEDGED_CELLS("OverwrittenProposalTest#mutantIsNotLinearizable") {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            callback.accept(withAcknowledged(
                    reply, cells -> new PeerReply.AcknowledgedCells(List.of(), List.of(), cells.plainWrites())));
        }
    },

    /** Replicas report an in-doubt proposal as settled, even if they rejected it. */
    ACKNOWLEDGE_REJECTED_PROPOSAL("OverwrittenProposalTest#mutantIsNotLinearizable") {
        @Override
        void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
            if (request instanceof PeerRequest.Prepare prepare && prepare.since() != null) {
                List<CellId> proposal = List.of(CellId.of(prepare.since()));
                callback.accept(withAcknowledged(
                        reply, cells -> new PeerReply.AcknowledgedCells(proposal, List.of(), cells.plainWrites())));
            } else {
                callback.accept(reply);
            }
        }
    },

    /** Every attempt of an operation on a collection view is applied. */
    REPEAT_RETRIED_VIEW_OPERATION("ViewRulesTest#retryThatStopsForMissingPagesIsAppliedOnce") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.View it ? rewritten(it, it.operation(), null) : request;
        }
    },

    /** A conditional change of a field checks only that the field exists. */
    IGNORE_EXPECTED_FIELD_VALUE("ViewRulesTest#onlyOneOfTwoConditionalChangesOfAFieldIsApplied") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            if (request instanceof ClientRequest.View it
                    && it.operation().type() == ViewOperation.Opcode.MAP_EXCHANGE) {
                ViewOperation unconditional = ViewOperation.of(
                        it.operation().type(),
                        it.operation().elements(),
                        ViewOperation.codeOf(ViewOperation.FieldCondition.PRESENT),
                        it.operation().parameters().getLast());
                return rewritten(it, unconditional, it.origin());
            }
            return request;
        }
    },

    /** A long poll for a list removes an element for its client, which may have died. */
    POP_FOR_WAITING_CLIENT("ViewRulesTest#waitingClientThatNeverReturnsTakesNoListElement") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.View it && it.operation().type() == ViewOperation.Opcode.LIST_AWAIT
                    ? rewritten(it, ViewOperation.of(ViewOperation.Opcode.LIST_POP_FIRST, List.of(), 1), it.origin())
                    : request;
        }
    },

    /** A retry that stops for missing pages is recorded as applied, so that it can never complete. */
    RECORD_POSTPONED_ATTEMPT("ViewRulesTest#retryThatStopsForMissingPagesIsAppliedOnce") {
        @Override
        <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
            return new UpdateFunction.OfCell<>() {
                @Override
                public Update<R> applyToCell(Cell current, long wallMillis) {
                    return function.applyToCell(current, wallMillis);
                }

                @Override
                public byte @Nullable [] encodeResult(R result) {
                    return function.isFinal(result)
                            ? function.encodeResult(result)
                            : ViewCodec.encodeResult(ClientReply.Elements.of(0));
                }

                @Override
                public R decodeResult(byte @Nullable [] encoded) {
                    return function.decodeResult(encoded);
                }
            };
        }
    },

    /** An acknowledgement also matches the next delivery of its message. */
    ACCEPT_STALE_ACKNOWLEDGEMENT(Scenario.QUEUES) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            if (request instanceof ClientRequest.View it
                    && it.operation().type() == ViewOperation.Opcode.QUEUE_ACKNOWLEDGE) {
                ViewElement receipt = it.operation().elements().getFirst();
                ViewElement next = new ViewElement(receipt.name(), null, receipt.number() + 1);
                return rewritten(it, ViewOperation.of(it.operation().type(), List.of(receipt, next)), it.origin());
            }
            return request;
        }
    },

    /** A message that is sent with a delay is due immediately. */
    IGNORE_SEND_DELAY(Scenario.QUEUES) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return replacing(request, ViewOperation.Opcode.QUEUE_SEND_DELAYED, ViewOperation.Opcode.QUEUE_SEND);
        }
    },

    /** A message that is released with a delay returns after the visibility timeout instead. */
    IGNORE_RELEASE_DELAY(Scenario.QUEUES) {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return replacing(request, ViewOperation.Opcode.QUEUE_RELEASE_DELAYED, ViewOperation.Opcode.QUEUE_EXTEND);
        }
    },

    /** A dead letter also stays in its queue. */
    COPY_DEAD_LETTER(Scenario.QUEUES) {
        @Override
        <R> TransactionFunction<R> mutateTransaction(TransactionFunction<R> function) {
            return droppingWrites(function, QueueWorkload.QUEUE::equals);
        }
    },

    /** A dead letter leaves its queue, but does not reach the other. */
    DROP_DEAD_LETTER(Scenario.QUEUES) {
        @Override
        <R> TransactionFunction<R> mutateTransaction(TransactionFunction<R> function) {
            return droppingWrites(function, QueueWorkload.DEAD_LETTERS::equals);
        }
    },

    /** The commit of a Java transaction does not check the results that its client has seen. */
    SKIP_CHECK_OF_RESULTS("CommitRulesTest#commitChangesNothingIfAResultDiffers") {
        @Override
        ClientRequest.Commit mutateCommit(ClientRequest.Commit commit, NodeEnvironment environment) {
            List<ClientRequest.Step> steps = commit.requests().stream()
                    .map(request -> new ClientRequest.Step(request, null))
                    .toList();
            return rewritten(commit, steps, commit.commitId(), commit.origin());
        }
    },

    /** Each attempt of a commit has its own completion record, so a retry does not find the outcome. */
    FORGET_OUTCOME_OF_COMMIT("CommitRulesTest#retryFindsTheCommitOfACrashedCoordinator") {
        @Override
        ClientRequest.Commit mutateCommit(ClientRequest.Commit commit, NodeEnvironment environment) {
            ClientRequest.CommitId id = commit.commitId();
            return id == null
                    ? commit
                    : rewritten(
                            commit,
                            commit.steps(),
                            new ClientRequest.CommitId(
                                    new UUID(commit.id(), id.session().hashCode()), 0),
                            commit.origin());
        }
    },

    /** A retried commit does not record its conflict. */
    FORGET_CONFLICT_OF_RETRY("CommitRulesTest#delayedAttemptCannotCommitAfterItsRetryHasConflicted") {
        @Override
        ClientRequest.Commit mutateCommit(ClientRequest.Commit commit, NodeEnvironment environment) {
            IdempotencyKey origin = Objects.requireNonNull(commit.origin());
            IdempotencyKey first = new IdempotencyKey(origin.version(), origin.sinceNanos(), false, origin.clientId());
            return rewritten(commit, commit.steps(), commit.commitId(), first);
        }
    },

    /** The first attempt of a commit counts as the newest of its session, however late it arrives. */
    RUN_SUPERSEDED_COMMIT("CommitRulesTest#delayedAttemptCannotRunAfterTheNextCommitOfItsSession") {
        @Override
        ClientRequest.Commit mutateCommit(ClientRequest.Commit commit, NodeEnvironment environment) {
            UUID session = Objects.requireNonNull(commit.commitId()).session();
            ClientRequest.CommitId newest =
                    new ClientRequest.CommitId(session, environment.clock().wallMillis());
            return Objects.requireNonNull(commit.origin()).isRetry()
                    ? commit
                    : rewritten(commit, commit.steps(), newest, commit.origin());
        }
    },

    /** A commit runs although it is so old that its completion record may have expired. */
    IGNORE_AGE_OF_COMMIT("CommitRulesTest#attemptCannotRunOnceItsRecordMayHaveExpired") {
        @Override
        ClientRequest.Commit mutateCommit(ClientRequest.Commit commit, NodeEnvironment environment) {
            IdempotencyKey origin = Objects.requireNonNull(commit.origin());
            Version now = Version.before(environment.clock().wallMillis());
            return rewritten(
                    commit,
                    commit.steps(),
                    commit.commitId(),
                    new IdempotencyKey(now, origin.sinceNanos(), origin.isRetry(), origin.clientId()));
        }
    },

    /** A replaced value loses its expiry time. */
    REPLACE_DROPS_TTL("TtlOperationsTest#updatedValueExpiresAtItsOriginalTime") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate it
                            && it.operation() instanceof AtomicOperation.Replace replace
                    ? new ClientRequest.AtomicUpdate(
                            it.id(),
                            it.epoch(),
                            it.deadlineNanos(),
                            it.key(),
                            new AtomicOperation.Replace(replace.value(), ClientRequest.TTL_CACHE_DEFAULT),
                            it.traced(),
                            it.origin())
                    : request;
        }
    },

    /** Every attempt of a get-and-touch is applied, so a delayed attempt can undo a later change of the TTL. */
    REPEAT_RETRIED_TOUCH("TtlOperationsTest#retriedTouchOfLargeValueSucceedsWithoutUndoingALaterTtlChange") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.AtomicUpdate it
                            && it.operation() instanceof AtomicOperation.GetAndTouch
                    ? new ClientRequest.AtomicUpdate(it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.operation())
                    : request;
        }
    },

    /** Large results do not reach the other replicas, so they are lost with the coordinator. */
    DROP_LARGE_RESULTS("LargeResultRetryTest#retryReturnsPreviousValueAfterCoordinatorCrashed") {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            if (!(request instanceof PeerRequest.Accept it)) {
                return request;
            }
            List<PeerReply.ProposalRecord> links = it.links().stream()
                    .map(link -> new PeerReply.ProposalRecord(
                            link.version(),
                            link.basis(),
                            link.operations().stream()
                                    .map(done -> done.isLarge() ? done.withoutResult() : done)
                                    .toList()))
                    .toList();
            return new PeerRequest.Accept(
                    it.id(),
                    it.epoch(),
                    it.deadlineNanos(),
                    it.key(),
                    it.cell(),
                    links,
                    it.next(),
                    it.basis(),
                    it.isBlind());
        }
    },

    /** Operations that start within the same 16 ms get the same ID, even if they come from different clients. */
    COLLIDING_OPERATION_IDS(Scenario.ATOMIC) {
        @Override
        IdempotencyKey mutateOrigin(IdempotencyKey origin) {
            Version name = new Version(origin.version().timestamp() >>> 20 << 20, new NodeId(0, 0));
            return new IdempotencyKey(name, origin.sinceNanos(), origin.isRetry(), origin.hasClientId() ? 1 : 0);
        }
    },

    /** A coordinator restamps a client's first attempt without waiting for the other replicas. */
    RESTAMP_BEFORE_QUORUM_REPLIES("IsolatedCoordinatorTest#mutantRestoresOverwrittenValue") {
        @Override
        NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
            return environment.withNetwork((to, message) -> {
                if (message instanceof StoreWrites batch) {
                    for (PeerRequest.Store store : batch.writes()) {
                        if (store instanceof PeerRequest.Write write
                                && write.origin() != null
                                && !write.origin().isRetry()) {
                            PeerReply superseded = new PeerReply.WriteReply(
                                    write.id(), write.epoch(), write.cell().version());
                            environment.shard().execute(() -> process.receive(to, superseded));
                        }
                    }
                }
                environment.network().send(to, message);
            });
        }
    },

    /** A write that has waited for its coordinator's clock check is not treated as a possible retry. */
    IGNORE_WAIT_FOR_CLOCK_CHECK("IsolatedCoordinatorTest#writeThatWaitedForTheClockCheckIsNotAppliedAgain") {
        @Override
        Clock mutateClock(Clock cluster, Clock system) {
            return anHourBehindIn("markRetryIfDelayed", cluster);
        }
    },

    /** A coordinator restamps an attempt that arrives late, although a replica that is down may have stored the write. */
    IGNORE_DELAY_OF_ATTEMPT("IsolatedCoordinatorTest#lateAttemptIsNotAppliedAgainWhileAReplicaIsDown") {
        @Override
        Clock mutateClock(Clock cluster, Clock system) {
            return anHourBehindIn("attemptAgeNanos", cluster);
        }
    },

    /** A coordinator restamps a write itself, although its client may retry it with the old version. */
    RESTAMP_FOR_CLIENT("ClientRestampTest#retriedWriteDoesNotReplaceALaterOne") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return withOrigin(
                    request, origin -> new IdempotencyKey(origin.version(), origin.sinceNanos(), origin.isRetry()));
        }
    },

    /** The TTL of a restamped write counts from its new version. */
    RESTAMP_EXTENDS_TTL("ClientRestampTest#restampedWriteKeepsItsExpiryTime") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return withOrigin(
                    request,
                    origin -> new IdempotencyKey(
                            origin.version(), origin.sinceNanos(), origin.isRetry(), origin.clientId()));
        }
    },

    /** A restamped clear also repeats the partitions in which it has succeeded. */
    RESTAMP_WHOLE_CLEAR("ClientRestampTest#restampedClearRepeatsExactlyTheSupersededPartitions") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.Clear clear ? clear.subset(List.of()) : request;
        }
    },

    /** A restamped clear repeats only one of its superseded partitions. */
    RESTAMP_ONE_PARTITION("ClientRestampTest#restampedClearRepeatsExactlyTheSupersededPartitions") {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.Clear clear
                    ? clear.subset(clear.partitions().stream().limit(1).toList())
                    : request;
        }
    },

    /** Each retry of a write gets a new version, as if it were a first attempt. */
    RESTAMP_ON_EVERY_RETRY {
        @Override
        ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
            return request instanceof ClientRequest.Put put
                            && put.origin() != null
                            && put.origin().isRetry()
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

    private static final ThreadLocal<@Nullable Mutant> DISABLED = new ThreadLocal<>();

    private final Scenario scenario;
    private final @Nullable String test;

    /** Creates a mutant that a stored seed of the default scenario kills. */
    Mutant() {
        this(Scenario.CLUSTER);
    }

    /** Creates a mutant that a stored seed of {@code scenario} kills. */
    Mutant(Scenario scenario) {
        this.scenario = scenario;
        this.test = null;
    }

    /** Creates a mutant that a dedicated test in this package kills, given as {@code Class#method}. */
    Mutant(String test) {
        this.scenario = Scenario.CLUSTER;
        this.test = test;
    }

    /** Returns the mutants that a seed in {@link KillingSeeds} kills. */
    static List<Mutant> killedBySeed() {
        return Stream.of(values()).filter(it -> it != NONE && it.test == null).toList();
    }

    /** Returns the scenario to which the stored seed belongs. */
    Scenario scenario() {
        return scenario;
    }

    /** Returns the test that kills this mutant, as {@code Class#method}, or null if a stored seed kills it. */
    @Nullable
    String test() {
        return test;
    }

    /** Runs a task in which this mutant has no effect on the nodes that the current thread starts. */
    <T> T whileDisabled(Supplier<T> task) {
        DISABLED.set(this);
        try {
            return task.get();
        } finally {
            DISABLED.remove();
        }
    }

    /** Returns the mutant to apply to a starting node: this one, or {@link #NONE} during {@link #whileDisabled}. */
    Mutant unlessDisabled() {
        return DISABLED.get() == this ? NONE : this;
    }

    /**
     * Returns the ring source that coordinators use.
     *
     * @param currentRequest supplies the client request being dispatched, or null
     */
    RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
        return rings;
    }

    /** Returns the atomic operation that a transaction or the page store runs instead of {@code step}. */
    UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
        return step;
    }

    /** Returns the level at which the page store runs an atomic operation. */
    Consistency mutatePageStepLevel(UpdateFunction<?> step, Consistency level) {
        return level;
    }

    /** Returns the ring that the page store sees. */
    Ring mutatePageRing(Ring ring) {
        return ring;
    }

    /** Returns the request with which the page store reads or writes pages. */
    ClientRequest mutatePageRequest(ClientRequest request) {
        return request;
    }

    /** Returns whether the shards consider unreachable nodes alive. */
    boolean ignoresNetworkPartitions() {
        return false;
    }

    /** Returns the node's view of the client of a request. */
    Requester mutateRequester(Requester requester) {
        return requester;
    }

    /** Returns the transaction that a client or the page store submits. */
    <R> TransactionFunction<R> mutateTransaction(TransactionFunction<R> function) {
        return function;
    }

    PageSettings mutatePageSettings(PageSettings settings) {
        return settings;
    }

    CellObserver mutateSweepObserver(CellObserver observer) {
        return observer;
    }

    /** Ends a round of a multi-key read. */
    SnapshotRead.Next endRound(SnapshotRead read, long startEpoch, long epoch) {
        return read.endRound(epoch);
    }

    /** Returns the time at which a multi-key read counts as started. */
    long mutateSnapshotMillis(long wallMillis) {
        return wallMillis;
    }

    /** Returns the observer through which a replica records when its keys change. */
    CellObserver mutateLastChangeObserver(CellObserver observer) {
        return observer;
    }

    /** Returns the observer through which a replica reports its changes. */
    CellObserver mutateReportObserver(CellObserver observer) {
        return observer;
    }

    /** Replaces {@link CellObserver#changed(Key, Cell, Cell)}. */
    private interface CellChange {
        void changed(Key key, @Nullable Cell previous, Cell now);
    }

    private static CellObserver reporting(CellObserver observer, CellChange replacement) {
        return new CellObserver() {
            @Override
            public void changed(Key key, @Nullable Cell previous, Cell now) {
                replacement.changed(key, previous, now);
            }

            @Override
            public void overwritten(Key key, Cell written, boolean isVisible) {
                observer.overwritten(key, written, isVisible);
            }

            @Override
            public void changed(int firstSlot, int lastSlot) {
                observer.changed(firstSlot, lastSlot);
            }
        };
    }

    private static TrackingMessage.Changes withClearVersions(
            TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report, UnaryOperator<Version> alter) {
        List<TrackingMessage.Change> changes = report.changes().stream()
                .map(change -> RangeTombstone.isKey(change.key())
                        ? new TrackingMessage.Change(change.key(), alter.apply(change.version()))
                        : change)
                .toList();
        return renumbered(previous, report, changes);
    }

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

    /** Returns an atomic operation that reports success without changing anything. */
    private static UpdateFunction<Boolean> skipped() {
        return (current, wallMillis) -> new UpdateFunction.Update.Keep<>(true);
    }

    /** Returns a step that ignores the value of its key. */
    private static <R> UpdateFunction<R> onAbsentKey(UpdateFunction<R> step) {
        return (current, wallMillis) -> step.apply(null, wallMillis);
    }

    /** Returns the key on which a transaction runs a step. */
    Key mutateStepKey(Key key, UpdateFunction<?> step) {
        return key;
    }

    /** Returns the inbox through which a node receives the messages of transactions. */
    TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
        return new TransactionInbox(engine, environment);
    }

    /** Returns whether a transaction stores hints. */
    boolean hintsFinalValues() {
        return true;
    }

    /** Returns the timers of a shard. */
    Timers mutateTimers(Timers timers) {
        return timers;
    }

    /** Returns the router through which coordinators read and extend tag records. */
    RequestRouter mutateTagRouter(RequestRouter router) {
        return router;
    }

    /** Returns the component that copies partition data to a new owner. */
    PartitionSyncs mutateSyncs(PartitionSyncs syncs, NodeEnvironment environment) {
        return syncs;
    }

    CleanupSteps mutateCleanup(CleanupSteps steps) {
        return steps;
    }

    /**
     * A ring source that switches moving partitions to their next owners too early.
     *
     * @param choice selects the owners to use, given the next and the current owners
     */
    private record PrematureRingSource(RingSource rings, BinaryOperator<List<NodeId>> choice, BooleanSupplier now)
            implements RingSource {
        @Override
        public Ring current() {
            Ring ring = rings.current();
            Transition transition = ring.transition();
            if (transition == null || !now.getAsBoolean()) {
                return ring;
            }
            List<Long> since = IntStream.range(0, ring.partitions())
                    .mapToObj(ring::ownershipEpoch)
                    .toList();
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
        public void fetchNewerFrom(NodeId node) {
            rings.fetchNewerFrom(node);
        }
    }

    /** Returns whether the node accepts handshakes from other clusters. */
    boolean acceptsAnyCluster() {
        return false;
    }

    /**
     * Returns the ring message as the node receives it.
     *
     * @param localCluster the ID of the local cluster, or null if the node has no ring yet
     */
    RingMessage mutateRingMessage(RingMessage message, @Nullable ClusterId localCluster) {
        return message;
    }

    /** Returns the verdict that the node applies to the identity claim in a peer's handshake. */
    IdentityVerifier.Verdict mutateVerdict(IdentityVerifier.Verdict verdict) {
        return verdict;
    }

    /** Returns a client's atomic operation as the page store submits it. */
    <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
        return function;
    }

    /** Returns the function with which the sweeper deletes expired elements. */
    <R> UpdateFunction<R> mutateSweeperChange(UpdateFunction<R> function) {
        return function;
    }

    /** Runs before the node coordinates a client's change of a key. */
    void beforeChange(Key key, CallContext context) {}

    /** Runs when the engine has opened its store. */
    void onOpen(ReplicaStore store) {}

    /** Returns the promises that anti-entropy and key listings update. */
    PaxosPromises mutatePromises(PaxosPromises promises) {
        return promises;
    }

    /** Returns the hint store that the node uses. */
    Hints mutateHints(Hints hints) {
        return hints;
    }

    /** Returns the clock that the node uses for the cluster time. */
    Clock mutateClock(Clock cluster, Clock system) {
        return cluster;
    }

    /** Returns the reading of a peer's clock as the node receives it. */
    Reading mutateClockReading(Reading reading, Clock system) {
        return reading;
    }

    /** Returns the hint window that the node uses. */
    Duration mutateHintWindow(Duration window) {
        return window;
    }

    /** Returns the observer that the storage notifies of cell changes. */
    CellObserver mutateObserver(CellObserver observer) {
        return observer;
    }

    /** Returns the anti-entropy request to serve, or null if the mutant has already replied to it. */
    @Nullable
    SyncRequest mutateSyncRequest(SyncRequest request, NodeId from, NodeEnvironment environment) {
        return request;
    }

    /** Runs once per shard when the node gets its first ring. */
    void onStart(PurgeBoundaries purgeBoundaries, Duration purgeAfter, NodeEnvironment environment) {}

    /** Returns the environment that the process runs in. */
    NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) throws IOException {
        return environment.withNetwork((to, message) -> environment.network().send(to, mutateSentMessage(message)));
    }

    /** Returns the message that the node sends. Not called if {@link #mutateEnvironment} is overridden. */
    Message mutateSentMessage(Message message) {
        return message;
    }

    /** Returns the storage that the shard uses. */
    Storage mutateStorage(Storage storage) {
        return storage;
    }

    /** Returns the storage that the shard uses, for mutants that need the purge boundary of each slot. */
    Storage mutateStorage(Storage storage, IntToLongFunction purgeBoundaries) {
        return mutateStorage(storage);
    }

    /** Returns whether a peer's request ends the pause of a backup, instead of waiting for it. */
    boolean endsBackupPause(PeerRequest request) {
        return false;
    }

    /** Returns whether the mutant has handled a peer's request, so that the replica must not receive it. */
    boolean intercepts(PeerRequest request, Storage storage) {
        return false;
    }

    private static ClientRequest rewritten(ClientRequest.AtomicUpdate change, Key key, PermitOperation operation) {
        return new ClientRequest.AtomicUpdate(
                change.id(), change.epoch(), change.deadlineNanos(), key, operation, change.traced(), change.origin());
    }

    private static ClientRequest rewritten(
            ClientRequest.View view, ViewOperation operation, @Nullable IdempotencyKey origin) {
        return new ClientRequest.View(
                view.id(),
                view.epoch(),
                view.deadlineNanos(),
                view.key(),
                operation,
                view.timeToLiveMillis(),
                view.level(),
                origin);
    }

    private static ClientRequest rewritten(
            ClientRequest.Put put, @Nullable Consistency level, @Nullable IdempotencyKey origin) {
        return new ClientRequest.Put(
                put.id(),
                put.epoch(),
                put.deadlineNanos(),
                put.key(),
                put.value(),
                put.timeToLiveMillis(),
                level,
                put.sloppy(),
                put.traced(),
                origin,
                put.tags());
    }

    /** Returns an environment whose node also stores the conditional proposals that it sends in one type of message. */
    private static NodeEnvironment storingUnconfirmed(NodeEnvironment environment, Class<? extends Message> type) {
        return environment.withNetwork((to, message) -> {
            for (Message part : WriteBatches.parts(message)) {
                if (type.isInstance(message) && part instanceof PeerRequest.Accept accept && accept.basis() != null) {
                    environment.network().send(environment.id(), accept.unconditional());
                }
            }
            environment.network().send(to, message);
        });
    }

    /** Removes a matching parent from the links that the proposal of a put or delete carries. */
    private static PeerRequest withoutParent(PeerRequest request, Predicate<Version> matches) {
        if (!(request instanceof PeerRequest.Accept it) || !it.isBlind()) {
            return request;
        }
        List<PeerReply.ProposalRecord> links = it.links().stream()
                .map(link -> link.basis() != null && matches.test(link.basis())
                        ? new PeerReply.ProposalRecord(link.version(), null, link.operations())
                        : link)
                .toList();
        return new PeerRequest.Accept(
                it.id(), it.epoch(), it.deadlineNanos(), it.key(), it.cell(), links, it.next(), it.basis(), true);
    }

    /** Changes the opcode of a view request to one without parameters. */
    private static ClientRequest replacing(ClientRequest request, ViewOperation.Opcode from, ViewOperation.Opcode to) {
        return request instanceof ClientRequest.View it && it.operation().type() == from
                ? rewritten(it, ViewOperation.of(to, it.operation().elements()), it.origin())
                : request;
    }

    private static <R> TransactionFunction<R> droppingWrites(
            TransactionFunction<R> function, Predicate<Key> isDropped) {
        return view -> function.run(Reflection.newProxy(
                TransactionView.class,
                (proxy, method, arguments) -> method.getName().equals("put") && isDropped.test((Key) arguments[0])
                        ? null
                        : method.invoke(view, arguments)));
    }

    /** Returns whether the calling method was called by {@code method}, through {@code depth} calls (1 is directly). */
    private static boolean isCalledBy(String method, int depth) {
        return StackWalker.getInstance()
                .walk(frames -> frames.skip(1L + depth)
                        .limit(1)
                        .anyMatch(frame -> frame.getMethodName().equals(method)));
    }

    /** Changes the origin of a put, and returns any other request unmodified. */
    private static ClientRequest withOrigin(ClientRequest request, UnaryOperator<IdempotencyKey> change) {
        return request instanceof ClientRequest.Put put && put.origin() != null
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
                        change.apply(put.origin()),
                        put.tags())
                : request;
    }

    /** Returns a clock whose monotonic time is an hour behind when {@code method} reads it. */
    private static Clock anHourBehindIn(String method, Clock clock) {
        return new Clock() {
            @Override
            public long monotonicNanos() {
                return clock.monotonicNanos()
                        - (isCalledBy(method, 1) ? Duration.ofHours(1).toNanos() : 0);
            }

            @Override
            public long wallMillis() {
                return clock.wallMillis();
            }

            @Override
            public long leadMillis() {
                return clock.leadMillis();
            }
        };
    }

    /** Returns whether a file is that of an obsolete commit log segment. */
    static boolean isSpare(String name) {
        return name.endsWith(".spare");
    }

    /** Returns a disk that skips the next fsync of the commit log's directory after each matching rename. */
    private static Disk skippingSyncAfterRename(Disk disk, BiPredicate<String, String> matches) {
        return new ForwardingDisk(disk) {
            private boolean skipsNextSync;

            @Override
            public void rename(String from, String to) throws IOException {
                super.rename(from, to);
                skipsNextSync |= matches.test(from, to);
            }

            @Override
            public void syncFolder(String folder) throws IOException {
                if (skipsNextSync && folder.equals("log")) {
                    skipsNextSync = false;
                } else {
                    super.syncFolder(folder);
                }
            }
        };
    }

    private static boolean isEvictedByAge(Cell cell) {
        return cell instanceof Cell.Tombstone && cell.version().isSynthetic();
    }

    /** Returns a storage that restamps a value above the stored version, if that version matches. */
    private static Storage revivingWrites(Storage storage, BiPredicate<Key, Version> isOverridden) {
        return new AlteredStorage(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                storage.write(key, cell, durability, outcome -> {
                    if (cell instanceof Cell.Live live
                            && outcome instanceof WriteOutcome.Stored held
                            && isOverridden.test(key, held.cell().version())) {
                        Version above = new Version(
                                held.cell().version().timestamp() + 1,
                                cell.version().node());
                        storage.write(
                                key,
                                new Cell.Live(above, live.expiresAtMillis(), live.value()),
                                durability,
                                ignored -> callback.accept(new WriteOutcome.Stored(cell)));
                    } else {
                        callback.accept(outcome);
                    }
                });
            }
        };
    }

    /** Returns a storage that reports the matching cells as absent. */
    private static Storage hidingCells(Storage storage, BiPredicate<Key, Cell> isHidden) {
        return new AlteredStorage(storage) {
            @Override
            public void read(Key key, Consumer<ReadOutcome> callback) {
                storage.read(
                        key,
                        outcome -> callback.accept(
                                outcome instanceof ReadOutcome.Found found
                                                && found.cell() != null
                                                && isHidden.test(key, found.cell())
                                        ? ReadOutcome.Found.NOTHING
                                        : outcome));
            }
        };
    }

    /** Returns the size limit and eviction policy of the node's caches. */
    CacheSizeLimit mutateSizeLimit(CacheSizeLimit sizeLimit) {
        return sizeLimit;
    }

    /** Returns the caches for coordinators and replicas. Called before {@code caches} has adopted a ring. */
    Caches mutateCaches(Caches caches) {
        return caches;
    }

    /** Returns the node's values for {@link Ring#fixedSettings}. */
    Map<String, String> mutateFixedSettings(Map<String, String> settings) {
        return settings;
    }

    /** Returns the sender of a ring message as its receiver, which has {@code ring}, sees it. */
    NodeId mutateSender(NodeId from, Message message, Ring ring) {
        return from;
    }

    /** Returns a decided ring as the node {@code self}, which has the ring {@code local}, receives it. */
    Ring mutateDecidedRing(Ring decided, Ring local, NodeId self) {
        return decided;
    }

    /** Returns the consistency level of key listings. */
    Consistency mutateListingLevel(Consistency level) {
        return level;
    }

    /** Returns the origin of a client operation as the coordinator receives it. */
    IdempotencyKey mutateOrigin(IdempotencyKey origin) {
        return origin;
    }

    /** Returns the client request as the coordinator receives it. */
    ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
        if (request instanceof ClientRequest.AtomicUpdate it && it.origin() != null) {
            return new ClientRequest.AtomicUpdate(
                    it.id(),
                    it.epoch(),
                    it.deadlineNanos(),
                    it.key(),
                    it.operation(),
                    it.traced(),
                    mutateOrigin(it.origin()),
                    it.tags(),
                    it.level());
        }
        return request instanceof ClientRequest.Commit commit ? mutateCommit(commit, environment) : request;
    }

    /** Returns the commit of a Java transaction as its coordinator receives it. */
    ClientRequest.Commit mutateCommit(ClientRequest.Commit commit, NodeEnvironment environment) {
        return commit;
    }

    private static ClientRequest.Commit rewritten(
            ClientRequest.Commit commit,
            List<ClientRequest.Step> steps,
            ClientRequest.@Nullable CommitId id,
            @Nullable IdempotencyKey origin) {
        return new ClientRequest.Commit(
                commit.id(), commit.epoch(), commit.deadlineNanos(), steps, commit.level(), id, origin);
    }

    /**
     * Returns a remote coordinator's request as the replica receives it.
     *
     * @param rings the replica's view of the ring
     */
    PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
        return request;
    }

    /** Returns a copy of {@code request} with the given ring epoch. */
    private static PeerRequest withEpoch(long epoch, PeerRequest request) {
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
                        prepare.operations(),
                        prepare.priority());
            case PeerRequest.Accept accept ->
                new PeerRequest.Accept(
                        accept.id(),
                        epoch,
                        accept.deadlineNanos(),
                        accept.key(),
                        accept.cell(),
                        accept.links(),
                        accept.next(),
                        accept.basis(),
                        accept.isBlind());
        };
    }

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

    /** Returns whether the node treats one replica's change report as coming from all replicas. */
    boolean trustsSingleReport() {
        return false;
    }

    /**
     * Returns a replica's change report as the node receives it.
     *
     * @param previous the previous result of this method for that replica, or null
     */
    TrackingMessage.Changes mutateReport(TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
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

    /** Renumbers a report to directly follow the previous one, which hides lost reports. Assumes a single shard. */
    private static TrackingMessage.Changes renumbered(
            TrackingMessage.@Nullable Changes previous,
            TrackingMessage.Changes report,
            List<TrackingMessage.Change> changes) {
        long next = previous == null || previous.id() != report.id() ? 0 : previous.number() + 1;
        return new TrackingMessage.Changes(report.id(), 0, 0, 1, next, changes, report.expired(), report.asOf());
    }

    /** Returns whether the node reacts to a re-established connection. */
    boolean noticesReconnection(NodeId connected) {
        return true;
    }

    /** Returns the reply to send to a client. */
    ClientReply mutateClientReply(ClientReply reply) {
        return reply instanceof ClientReply.One one && one.result() instanceof Invalidations invalidations
                ? new ClientReply.One(one.id(), one.epoch(), mutateInvalidations(invalidations))
                : reply;
    }

    /** Returns the reply to send to a near cache. */
    Invalidations mutateInvalidations(Invalidations reply) {
        return reply;
    }

    private static Invalidations altered(
            Invalidations reply, boolean isContiguous, long confirmedPoll, Map<Key, Version> versions) {
        return new Invalidations(
                reply.log(),
                reply.position(),
                isContiguous,
                reply.nextPoll(),
                confirmedPoll,
                reply.wallMillis(),
                versions);
    }

    /** Intercepts a replica's reply to a coordinator, and passes the reply to send to {@code callback}. */
    void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
        callback.accept(reply);
    }

    private static PeerReply withEvidence(PeerReply.Promised promised, List<PeerReply.NotApplied> evidence) {
        PeerReply.History history = promised.history();
        return withHistory(promised, new PeerReply.History(history.lastPlainWrite(), evidence, history.acknowledged()));
    }

    private static PeerReply withAcknowledged(
            PeerReply reply, Function<PeerReply.AcknowledgedCells, PeerReply.@Nullable AcknowledgedCells> change) {
        if (!(reply instanceof PeerReply.Promised promised)
                || promised.history().acknowledged() == null) {
            return reply;
        }
        PeerReply.History history = promised.history();
        PeerReply.AcknowledgedCells changed = change.apply(promised.history().acknowledged());
        return withHistory(promised, new PeerReply.History(history.lastPlainWrite(), history.notApplied(), changed));
    }

    private static PeerReply withHistory(PeerReply.Promised promised, PeerReply.History history) {
        return new PeerReply.Promised(
                promised.id(),
                promised.epoch(),
                promised.cell(),
                promised.settled(),
                promised.links(),
                promised.applied(),
                promised.forgotten(),
                history);
    }

    private static @Nullable Consistency oneLess(
            @Nullable Consistency requested, Key key, NodeEnvironment environment) {
        Consistency level = requested == null ? ClusterScenario.CACHE.writeLevel() : requested;
        int owners = environment
                .ring()
                .get()
                .owners(environment.ring().get().partitionOf(key.slot()), ClusterScenario.replicasOf(key))
                .size();
        return switch (level) {
            case Consistency.Count count -> count(count.replicas() - 1);
            case Consistency.Named named ->
                switch (named) {
                    case ANY, ONE, LOCAL_ONE -> named;
                    case TWO -> count(1);
                    case THREE -> count(2);
                    case QUORUM, EACH_QUORUM, SERIAL -> count(owners / 2);
                    case ALL -> count(owners - 1);
                    case LOCAL_QUORUM, LOCAL_SERIAL -> Consistency.LOCAL_ONE;
                };
        };
    }

    private static Consistency count(int owners) {
        return new Consistency.Count(Math.max(1, owners));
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

    /** Forwards to other promises. */
    private abstract static class AlteredPromises implements PaxosPromises {
        private final PaxosPromises promises;

        AlteredPromises(PaxosPromises promises) {
            this.promises = promises;
        }

        @Override
        public long timestamp() {
            return promises.timestamp();
        }

        @Override
        public void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> callback) {
            promises.raiseFloor(firstSlot, lastSlot, timestamp, callback);
        }

        @Override
        public void fence(String cache, long timestamp, Consumer<Boolean> callback) {
            promises.fence(cache, timestamp, callback);
        }

        @Override
        public Cell beforeWrite(Key key, Cell cell) {
            return promises.beforeWrite(key, cell);
        }
    }

    /** Forwards to another storage. */
    private abstract static class AlteredStorage implements Storage {
        private final Storage storage;

        AlteredStorage(Storage storage) {
            this.storage = storage;
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            storage.write(key, cell, durability, callback);
        }

        @Override
        public void read(Key key, Consumer<ReadOutcome> callback) {
            storage.read(key, callback);
        }

        @Override
        public AccessCounters uses() {
            return storage.uses();
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
            storage.promise(timestamp, callback);
        }

        @Override
        public void afterPendingWrites(Runnable callback) {
            storage.afterPendingWrites(callback);
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            storage.scan(firstSlot, lastSlot, after, limit, callback);
        }

        @Override
        public void scanCache(
                String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            storage.scanCache(cache, slots, after, limit, callback);
        }
    }

    /** Changes the clear versions of the partitions, if the message lists keys. */
    private static Message withClears(Message message, UnaryOperator<List<Optional<Version>>> change) {
        return message instanceof SyncReply.HeadsReply page
                ? new SyncReply.HeadsReply(
                        page.id(), page.epoch(), page.shard(), change.apply(page.cleared()), page.heads(), page.more())
                : message;
    }

    /** Changes the count of each partition, if the message reports such counts. */
    private static Message withCounts(Message message, UnaryOperator<Optional<KeySetDigest>> change) {
        return message instanceof SyncReply.KeysCounted reply
                ? new SyncReply.KeysCounted(
                        reply.id(),
                        reply.epoch(),
                        reply.shard(),
                        reply.live().stream().map(change).toList())
                : message;
    }

    /** Returns a storage that derives the last change of each cell from its version. */
    private static Storage withLastChange(Storage storage, UnaryOperator<Version> lastChange) {
        return new AlteredStorage(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                Version change = lastChange.apply(cell.version());
                Cell altered = cell instanceof Cell.Live live
                        ? new Cell.Live(live.version(), live.expiresAtMillis(), live.value(), change)
                        : new Cell.Tombstone(cell.version(), change);
                storage.write(key, altered, durability, callback);
            }
        };
    }
}
