package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onSent;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.lease.GrantedLeases;
import io.murmur.quorum.lease.GrantedLeases.Change;
import io.murmur.quorum.lease.HeldLeases;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Mutants of read leases. */
final class ReadLeaseMutants {

    // ---- the grantor

    /** Anti-entropy stores a cell without waiting for the leases on its key. */
    static final Mutant REPAIR_PAST_READ_LEASE =
            new Mutant("ReadLeaseRulesTest#repairWaitsForLease", perProcess(() -> new Mutation() {
                private boolean isRepairing;

                @Override
                PaxosPromises mutatePromises(PaxosPromises promises) {
                    return new AlteredPromises(promises) {
                        @Override
                        public void afterLeasesOn(Key key, Cell cell, Runnable write) {
                            isRepairing = true;
                            write.run();
                            isRepairing = false;
                        }
                    };
                }

                @Override
                GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
                    return new AlteredGrantedLeases(leases) {
                        @Override
                        public boolean delays(Key key, Version version) {
                            return !isRepairing && super.delays(key, version);
                        }
                    };
                }
            }));

    /** A change is checked only on its arrival, and not again after it has waited for something else. */
    static final Mutant CHECK_READ_LEASES_ONCE = new Mutant(
            "ReadLeaseRulesTest#changeIsCheckedAgainAfterItsRead",
            onGrantor(leases -> new AlteredGrantedLeases(leases) {
                private final Set<Change> passed = new HashSet<>();

                @Override
                public boolean delays(Key key, Version version) {
                    Change change = new Change(key, version);
                    if (!passed.contains(change) && super.delays(key, version)) {
                        return true;
                    }
                    passed.add(change);
                    return false;
                }
            }));

    /** A lease delays changes only once the grantor has read the key. */
    static final Mutant GRANT_AFTER_READ =
            new Mutant("ReadLeaseRulesTest#leaseStartsBeforeGrantorReads", perProcess(() -> new Mutation() {
                private final Set<Key> unread = new HashSet<>();

                @Override
                GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
                    return new AlteredGrantedLeases(leases) {
                        @Override
                        public long grant(NodeId from, Key key, LeaseMessage.Ask ask) {
                            unread.add(key);
                            return super.grant(from, key, ask);
                        }

                        @Override
                        public boolean delays(Key key, Version version) {
                            return !unread.contains(key) && super.delays(key, version);
                        }
                    };
                }

                @Override
                void mutatePeerReply(
                        PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
                    if (request instanceof PeerRequest.ReadDigest read && read.lease() != null) {
                        unread.remove(read.key());
                    }
                    callback.accept(reply);
                }
            }));

    /** A replica grants leases while it is logging a range tombstone that will hide their keys. */
    static final Mutant GRANT_UNDER_PENDING_RANGE = new Mutant(
            "ReadLeaseRulesTest#noLeaseUnderPendingRangeTombstone",
            onGrantor(leases -> new AlteredGrantedLeases(leases) {
                @Override
                public void onRangeWriteStarted(Key rangeTombstone) {}
            }));

    /** A release also ends the leases that the holder has asked for since sending it. */
    static final Mutant TRUST_OLD_RELEASE = new Mutant(
            "ReadLeaseRulesTest#duplicateReleaseKeepsNewLease",
            onSent(
                    LeaseMessage.class,
                    message -> message.body() instanceof LeaseMessage.Release release
                            ? new LeaseMessage(
                                    message.id(),
                                    message.slot(),
                                    new LeaseMessage.Release(release.scope(), Long.MAX_VALUE))
                            : message));

    /** All terms have the same id, so a new term makes the leases of an ended one usable again. */
    static final Mutant REUSE_TERM_ID = new Mutant(
            "ReadLeaseRulesTest#leaseEndsWithItsTerm",
            onSent(
                    PeerReply.DigestReply.class,
                    reply -> reply.term() == LeaseMessage.NO_TERM
                            ? reply
                            : new PeerReply.DigestReply(
                                    reply.id(),
                                    reply.epoch(),
                                    reply.digest(),
                                    reply.settledState(),
                                    reply.changeTime(),
                                    1)));

    /** A change that need not wait counts as a release, so the grantor may extend a term that has missed it. */
    static final Mutant REVIVE_TERM_BEFORE_RELEASE = new Mutant(
            "ReadLeaseRulesTest#idleTermIsExtendedOnlyAfterRelease",
            onGrantor(leases -> new AlteredGrantedLeases(leases) {
                private final Map<NodeId, Long> holders = new LinkedHashMap<>();

                @Override
                public long grant(NodeId from, Key key, LeaseMessage.Ask ask) {
                    holders.put(from, ask.holder());
                    return super.grant(from, key, ask);
                }

                @Override
                public boolean delays(Key key, Version version) {
                    if (super.delays(key, version)) {
                        return true;
                    }
                    LeaseMessage.Release release =
                            new LeaseMessage.Release(new LeaseMessage.Keys(key.hashCode()), Long.MAX_VALUE);
                    holders.forEach((node, id) -> receive(node, new LeaseMessage(id, key.slot(), release), release));
                    return false;
                }
            }));

    /** A restarted node admits changes while the terms of its previous process are still running. */
    static final Mutant FORGET_TERMS_AT_RESTART = new Mutant(
            "ReadLeaseRulesTest#restartedGrantorWaitsForItsTerms",
            onGrantor(leases -> new AlteredGrantedLeases(leases) {
                @Override
                public void honourTermsBefore(long stoppedNanos) {}
            }));

    /** A new replica may copy a partition while terms from before the ring change are still running. */
    static final Mutant HAND_OVER_DURING_TERM = new Mutant(
            "ReadLeaseRulesTest#leasesEndBeforePartitionMoves", onGrantor(leases -> new AlteredGrantedLeases(leases) {
                @Override
                public void afterTermsOfOlderRings(Runnable task) {
                    task.run();
                }
            }));

    /** A grantor extends a term although the ring has changed since its start. */
    static final Mutant RENEW_ACROSS_RINGS =
            new Mutant("ReadLeaseRulesTest#leasesEndBeforePartitionMoves", perProcess(() -> new Mutation() {
                private @Nullable Ring ringOfLastGrant;
                private boolean isRenewing;
                private Supplier<@Nullable Ring> currentRing = () -> null;

                @Override
                RingSource mutateRings(RingSource rings, Supplier<@Nullable ClientRequest> currentRequest) {
                    currentRing = rings::current;
                    return new AlteredRings(
                            rings, ring -> isRenewing ? Objects.requireNonNullElse(ringOfLastGrant, ring) : ring);
                }

                @Override
                GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
                    return new AlteredGrantedLeases(leases) {
                        @Override
                        public long grant(NodeId from, Key key, LeaseMessage.Ask ask) {
                            ringOfLastGrant = currentRing.get();
                            return super.grant(from, key, ask);
                        }

                        @Override
                        public void receive(NodeId from, LeaseMessage message, LeaseMessage.ToGrantor body) {
                            isRenewing = body instanceof LeaseMessage.Renew;
                            super.receive(from, message, body);
                            isRenewing = false;
                        }
                    };
                }
            }));

    /** Only the range tombstone of a clear waits for leases, and not the request that pauses its partition. */
    static final Mutant PREPARE_CLEAR_PAST_READ_LEASE =
            new Mutant("ReadLeaseRulesTest#clearIsAtomicForHolder", perProcess(() -> new Mutation() {
                private final Set<Key> preparing = new HashSet<>();

                @Override
                PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
                    if (request instanceof PeerRequest.PrepareClear) {
                        preparing.add(request.key());
                    }
                    return request;
                }

                @Override
                GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
                    return new AlteredGrantedLeases(leases) {
                        @Override
                        public boolean delays(Key key, Version version) {
                            return !preparing.remove(key) && super.delays(key, version);
                        }
                    };
                }
            }));

    // ---- the holder

    /** A reply becomes a lease although the holder has released the key since its request. */
    static final Mutant ACCEPT_LEASE_AFTER_RELEASE =
            new Mutant("ReadLeaseRulesTest#recallMayOvertakeReply", onHolder(leases -> new AlteredHeldLeases(leases) {
                @Override
                public void onReply(
                        NodeId from, Key key, Request request, PeerReply.DigestReply reply, long uptimeNanos) {
                    Request awaited = Objects.requireNonNullElse(ask(key), request);
                    Request renumbered = new Request(awaited.ask(), request.sentNanos(), request.sentSystemMillis());
                    super.onReply(from, key, renumbered, reply, uptimeNanos);
                }
            }));

    /** A holder counts a term from the arrival of the reply, instead of from the sending of its request. */
    static final Mutant START_TERM_AT_REPLY =
            new Mutant("ReadLeaseRulesTest#termCountsFromRequest", perProcess(() -> new Mutation() {
                private @Nullable Clock clock;

                @Override
                Clock mutateClock(Clock cluster, Clock system) {
                    clock = system;
                    return cluster;
                }

                @Override
                HeldLeases mutateHeldLeases(HeldLeases leases) {
                    return new AlteredHeldLeases(leases) {
                        @Override
                        public void onReply(
                                NodeId from, Key key, Request request, PeerReply.DigestReply reply, long uptimeNanos) {
                            Clock now = Objects.requireNonNull(clock);
                            Request later = new Request(request.ask(), now.monotonicNanos(), now.systemMillis());
                            super.onReply(from, key, later, reply, uptimeNanos);
                        }
                    };
                }
            }));

    /** A holder checks a term against the time of its previous read, which may precede a pause. */
    static final Mutant CHECK_TERM_WITH_OLD_TIME =
            new Mutant("ReadLeaseRulesTest#pausedHolderNoticesEndOfTerm", perProcess(() -> new Mutation() {
                private long previousNanos;
                private long lagNanos;
                private @Nullable Clock clock;

                @Override
                Clock mutateClock(Clock cluster, Clock system) {
                    clock = system;
                    return new AlteredClock(cluster) {
                        @Override
                        public long monotonicNanos() {
                            return super.monotonicNanos() - lagNanos;
                        }

                        @Override
                        public long systemMillis() {
                            return super.systemMillis() - TimeUnit.NANOSECONDS.toMillis(lagNanos);
                        }
                    };
                }

                @Override
                HeldLeases mutateHeldLeases(HeldLeases leases) {
                    return new AlteredHeldLeases(leases) {
                        @Override
                        public @Nullable Lease find(Key key, @Nullable Cell cell) {
                            long nowNanos = Objects.requireNonNull(clock).monotonicNanos();
                            lagNanos = previousNanos == 0 ? 0 : nowNanos - previousNanos;
                            Lease lease = super.find(key, cell);
                            lagNanos = 0;
                            previousNanos = nowNanos;
                            return lease;
                        }
                    };
                }
            }));

    /** A holder measures a term only on the monotonic clock, which stops while its machine is suspended. */
    static final Mutant IGNORE_SUSPENSION =
            new Mutant("ReadLeaseRulesTest#suspendedHolderNoticesEndOfTerm", new Mutation() {
                @Override
                Clock mutateClock(Clock cluster, Clock system) {
                    return new AlteredClock(cluster) {
                        @Override
                        public long systemMillis() {
                            return TimeUnit.NANOSECONDS.toMillis(monotonicNanos());
                        }
                    };
                }
            });

    /** A multi-key read takes every lease as proof that the grantor held the cell when the read started. */
    static final Mutant TRUST_NEW_LEASE_IN_SNAPSHOT = new Mutant(
            "SnapshotReadTest#leaseFromAfterStartIsNoProof", onHolder(leases -> new AlteredHeldLeases(leases) {
                @Override
                public @Nullable Lease find(Key key, @Nullable Cell cell) {
                    Lease lease = super.find(key, cell);
                    return lease == null ? null : new Lease(lease.grantor(), Long.MIN_VALUE);
                }
            }));

    /** A shard answers a recall only when none of its own changes waits for a lease. */
    static final Mutant QUEUE_RECALL_BEHIND_CHANGES =
            new Mutant("ReadLeaseRulesTest#recallNeverWaits", perProcess(() -> new Mutation() {
                private final Queue<Runnable> queued = new ArrayDeque<>();
                private int waitingChanges;

                @Override
                GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
                    return new AlteredGrantedLeases(leases) {
                        @Override
                        public void await(List<Change> changes, Runnable task) {
                            waitingChanges++;
                            super.await(changes, () -> {
                                waitingChanges--;
                                task.run();
                                runQueued();
                            });
                        }
                    };
                }

                @Override
                HeldLeases mutateHeldLeases(HeldLeases leases) {
                    return new AlteredHeldLeases(leases) {
                        @Override
                        public void receive(NodeId from, LeaseMessage message, LeaseMessage.ToHolder body) {
                            queued.add(() -> super.receive(from, message, body));
                            runQueued();
                        }
                    };
                }

                private void runQueued() {
                    while (waitingChanges == 0 && !queued.isEmpty()) {
                        queued.remove().run();
                    }
                }
            }));

    /** The grantor of a lease counts as contacted, so it gets no report of the read, and may evict the hottest keys. */
    static final Mutant HIDE_LEASED_READS_FROM_GRANTOR =
            new Mutant("ReadLeaseRulesTest#grantorCountsLeasedReads", perProcess(() -> new Mutation() {
                // The grantor whose lease the last read of each key has used.
                private final Map<Key, NodeId> grantors = new HashMap<>();

                @Override
                HeldLeases mutateHeldLeases(HeldLeases leases) {
                    return new AlteredHeldLeases(leases) {
                        @Override
                        public void onRead(Key key) {
                            grantors.remove(key);
                            super.onRead(key);
                        }

                        @Override
                        public @Nullable Lease find(Key key, @Nullable Cell cell) {
                            Lease lease = super.find(key, cell);
                            if (lease != null) {
                                grantors.put(key, lease.grantor());
                            }
                            return lease;
                        }
                    };
                }

                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    return environment.withNetwork((to, message) -> {
                        if (!(message instanceof PeerRequest.ReadDigest report
                                && to.equals(grantors.get(report.key())))) {
                            environment.network().send(to, message);
                        }
                    });
                }
            }));

    private ReadLeaseMutants() {}

    private static Mutation onHolder(UnaryOperator<HeldLeases> change) {
        return new Mutation() {
            @Override
            HeldLeases mutateHeldLeases(HeldLeases leases) {
                return change.apply(leases);
            }
        };
    }

    private static Mutation onGrantor(UnaryOperator<GrantedLeases> change) {
        return new Mutation() {
            @Override
            GrantedLeases mutateGrantedLeases(GrantedLeases leases) {
                return change.apply(leases);
            }
        };
    }

    private static Mutation perProcess(Supplier<Mutation> factory) {
        return new Mutation() {
            @Override
            Mutation forNewProcess() {
                return factory.get();
            }
        };
    }

    /** Forwards to another clock. */
    private abstract static class AlteredClock implements Clock {
        private final Clock clock;

        AlteredClock(Clock clock) {
            this.clock = clock;
        }

        @Override
        public long monotonicNanos() {
            return clock.monotonicNanos();
        }

        @Override
        public long wallMillis() {
            return clock.wallMillis();
        }

        @Override
        public long systemMillis() {
            return clock.systemMillis();
        }

        @Override
        public long leadMillis() {
            return clock.leadMillis();
        }
    }
}
