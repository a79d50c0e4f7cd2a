package io.murmur.scenarios;

import io.murmur.engine.CleanupSteps;
import io.murmur.membership.PartitionSyncs;
import io.murmur.model.CacheRange;
import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.Transition;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.spi.RingSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Mutants of ring changes: moving partitions, replication factors and cleanup. */
final class RingChangeMutants {

    /** Reads of a moving partition go to its next owners, which have not caught up yet. */
    static final Mutant READ_FROM_NEXT_OWNERS = new Mutant(Scenario.CHANGES, new Mutation() {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return new PrematureRingSource(
                    rings,
                    (next, previous) -> next,
                    () -> currentRequest.get() instanceof ClientRequest.Get
                            || currentRequest.get() instanceof ClientRequest.GetAll);
        }
    });

    /** Writes to a moving partition go only to a majority of its next owners. */
    static final Mutant WRITE_ONLY_TO_NEXT_OWNERS = new Mutant(Scenario.CHANGES, new Mutation() {
        @Override
        RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
            return new PrematureRingSource(
                    rings,
                    (next, previous) -> majority(next, previous),
                    () -> currentRequest.get() instanceof ClientRequest.Put
                            || currentRequest.get() instanceof ClientRequest.PutAll
                            || currentRequest.get() instanceof ClientRequest.Delete);
        }
    });

    /** While a replication factor changes, requests need a quorum only of the old replicas. */
    static final Mutant IGNORE_NEXT_FACTOR =
            new Mutant("ReplicationChangeTest#writeDuringChangeReachesReplicaThatHasAlreadyCaughtUp", new Mutation() {
                @Override
                RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
                    return new PrematureRingSource(
                            rings,
                            (next, previous) -> previous,
                            () -> rings.current().replicationChange() != null);
                }
            });

    /** A request that is rerouted to a newer ring keeps the replication factor with which it started. */
    static final Mutant KEEP_FACTOR_ON_REROUTE =
            new Mutant("ReplicationChangeTest#reroutedWriteUsesNewFactor", new Mutation() {
                @Override
                RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
                    return withoutCaches(rings);
                }
            });

    /** A new owner reports that it has caught up without copying any data. */
    static final Mutant SKIP_CATCH_UP = new Mutant(Scenario.CHANGES, new Mutation() {
        @Override
        PartitionSyncs mutateSyncs(PartitionSyncs syncs, NodeEnvironment environment) {
            return (partition, callback) -> {
                environment.shard().execute(() -> callback.accept(null));
                return () -> {};
            };
        }
    });

    /** A node keeps the data that it no longer owns. */
    static final Mutant SKIP_CLEANUP = new Mutant(
            "CleanupTest#loweringTheFactorOfACacheRemovesOnlyThatCache", onCleanup(steps -> new AlteredCleanup(steps) {
                @Override
                public Runnable remove(List<CacheRange> ranges, LongConsumer callback) {
                    return () -> {};
                }
            }));

    /** A former owner removes its data without sending the writes that only it has. */
    static final Mutant SKIP_HANDOVER = new Mutant(
            "CleanupTest#handsOverWritesThatOnlyTheFormerOwnerHas", onCleanup(steps -> new AlteredCleanup(steps) {
                @Override
                public void handOver(Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback) {
                    callback.accept(true);
                }
            }));

    /** A former owner also sends cells that are older than the hint window. */
    static final Mutant HAND_OVER_OLD_CELLS = new Mutant(
            "CleanupTest#doesNotHandOverWritesFromBeforeThePurgeBoundary",
            onCleanup(steps -> new AlteredCleanup(steps) {
                @Override
                public void handOver(Ring ring, CacheRange range, Duration hintWindow, Consumer<Boolean> callback) {
                    steps.handOver(ring, range, Duration.ofDays(1), callback);
                }
            }));

    /** A removal continues although its partition has returned. */
    static final Mutant CONTINUE_CLEANUP_AFTER_RETURN =
            new Mutant("CleanupTest#returningPartitionStopsTheRemoval", onCleanup(steps -> new AlteredCleanup(steps) {
                @Override
                public Runnable remove(List<CacheRange> ranges, LongConsumer callback) {
                    steps.remove(ranges, callback);
                    return () -> {};
                }
            }));

    /** A replica accepts requests routed by an outdated ring, as long as it owns the key in its current ring. */
    static final Mutant ACCEPT_A_STALE_EPOCH = new Mutant(Scenario.CHANGES, new Mutation() {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            return withAcceptedEpoch(request, rings.current());
        }
    });

    /** An acceptor serves prepare and accept requests that were routed by an outdated ring. */
    static final Mutant PREPARE_FROM_A_STALE_EPOCH = new Mutant(Scenario.ATOMIC_CHANGES, new Mutation() {
        @Override
        PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
            boolean isPaxosRequest = request instanceof PeerRequest.Prepare || request instanceof PeerRequest.Accept;
            return isPaxosRequest ? withAcceptedEpoch(request, rings.current()) : request;
        }
    });

    /** Coordinators and replicas use the cache definitions of the node's configuration instead of the ring's. */
    static final Mutant USE_CONFIGURED_CACHES =
            new Mutant("ConflictingSettingsTest#mutantGrantsLocksTwice", new Mutation() {
                @Override
                RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
                    return withoutCaches(rings);
                }

                @Override
                Caches mutateCaches(Caches caches) {
                    return Caches.of(
                            caches.all().stream().collect(Collectors.toMap(CacheSettings::name, cache -> cache)));
                }
            });

    private RingChangeMutants() {}

    private static Mutation onCleanup(UnaryOperator<CleanupSteps> change) {
        return new Mutation() {
            @Override
            CleanupSteps mutateCleanup(CleanupSteps steps) {
                return change.apply(steps);
            }
        };
    }

    /** Returns a copy of {@code request} with the given ring epoch. */
    private static PeerRequest withEpoch(long epoch, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Write write ->
                new PeerRequest.Write(
                        write.id(), epoch, write.deadlineNanos(), write.key(), write.cell(), write.origin());
            case PeerRequest.PrepareClear clear ->
                new PeerRequest.PrepareClear(clear.id(), epoch, clear.deadlineNanos(), clear.key(), clear.version());
            case PeerRequest.Hint hint ->
                new PeerRequest.Hint(hint.id(), epoch, hint.deadlineNanos(), hint.target(), hint.key(), hint.cell());
            case PeerRequest.Read read -> new PeerRequest.Read(read.id(), epoch, read.deadlineNanos(), read.key());
            case PeerRequest.ReadDigest read ->
                new PeerRequest.ReadDigest(read.id(), epoch, read.deadlineNanos(), read.key());
            case PeerRequest.Lock lock ->
                new PeerRequest.Lock(lock.id(), epoch, lock.deadlineNanos(), lock.key(), lock.isBlind());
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
                        accept.condition(),
                        accept.isBlind());
        };
    }

    /** Omits one node that is both a current and a next owner. */
    private static List<NodeId> majority(List<NodeId> next, List<NodeId> previous) {
        Optional<NodeId> staying = next.size() < 3
                ? Optional.empty()
                : next.stream().filter(previous::contains).findFirst();
        return next.stream()
                .filter(owner -> !staying.equals(Optional.of(owner)))
                .toList();
    }

    /** Returns a ring source whose rings define no caches. */
    private static RingSource withoutCaches(RingSource rings) {
        return new AlteredRings(rings, ring -> ring.withCaches(List.of(), List.of()));
    }

    /** Raises an outdated epoch to the first one that the replica accepts. */
    private static PeerRequest withAcceptedEpoch(PeerRequest request, Ring ring) {
        long since = ring.ownershipEpoch(ring.partitionOf(request.key().slot()));
        return request.epoch() < since ? withEpoch(since, request) : request;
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
}
