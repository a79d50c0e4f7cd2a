package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.afterSending;
import static io.murmur.scenarios.Mutations.onSent;
import static io.murmur.scenarios.Mutations.reporting;

import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TrackingMessage.AsOf;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Invalidations;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.spi.CellObserver;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Mutants of change reports, and of the client-side caches, watches and change feeds that use them. */
final class TrackingMutants {

    /**
     * A node invalidates a key as soon as one replica reports the change, while others may still serve the old value.
     */
    static final Mutant INVALIDATE_ON_FIRST_REPORT = new Mutant(Scenario.KEPT, new Mutation() {
        @Override
        TrackingMessage.Changes mutateReport(
                TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
            return renumbered(previous, report, report.changes());
        }

        @Override
        boolean trustsSingleReport() {
            return true;
        }
    });

    /** Most change reports are lost, and the node does not invalidate client-side caches in response. */
    static final Mutant IGNORE_LOST_INVALIDATIONS = new Mutant(Scenario.KEPT, losingReports());

    /** A replica reports every rewrite as a change. */
    static final Mutant REPORT_REWRITES = new Mutant(
            "InvalidationsTest#fenceOfPresentOrClearedKeyIsNotInvalidated",
            onReportObserver(
                    observer -> reporting(observer, (key, previous, now) -> observer.overwritten(key, now, true))));

    /** A replica assumes that it already had the value of each rewrite. */
    static final Mutant IGNORE_CHANGES_IN_REWRITES = new Mutant(
            "InvalidationsTest#rewriteOfMissedChangeIsInvalidated",
            onReportObserver(observer -> reporting(observer, (key, previous, now) -> {
                if (!now.isRewrite()) {
                    observer.changed(key, previous, now);
                }
            })));

    /** A node does not recognize the reports of a clear that it has coordinated. */
    static final Mutant REPEAT_OWN_CLEAR = new Mutant(
            "InvalidationsTest#lateReportsOfOwnClearBeforeTrackingAreIgnored",
            onReport((previous, report) -> withClearVersions(previous, report, version -> version.later(1))));

    /** A node mistakes the reports of any clear for those of a clear that it has coordinated. */
    static final Mutant IGNORE_CLEARS_AFTER_OWN = new Mutant(
            "InvalidationsTest#clearThroughAnotherNodeIsInvalidatedAfterOwnClear",
            onReport((previous, report) -> withClearVersions(previous, report, version -> Version.ZERO)));

    /** A node hides from near caches that change reports were lost. */
    static final Mutant HIDE_INVALIDATION_GAPS = new Mutant(
            "NearCacheBoundTest#lostReportsEndRenewal",
            onInvalidations(reply -> altered(reply, true, reply.confirmedPoll(), reply.versions())));

    /** A node confirms to near caches that nothing else has changed, without waiting for the replicas. */
    static final Mutant CONFIRM_WITHOUT_REPLICAS = new Mutant(
            "NearCacheBoundTest#isolatedNodeConfirmsNothing",
            onInvalidations(reply -> altered(reply, reply.isContiguous(), reply.nextPoll(), reply.versions())));

    /** Near caches are not notified of range tombstones and evicting range tombstones. */
    static final Mutant OMIT_CLEARS_FROM_INVALIDATIONS =
            new Mutant("NearCacheBoundTest#evictionMarkInvalidatesCopy", onInvalidations(reply -> {
                Map<Key, Version> versions = new HashMap<>(reply.versions());
                versions.keySet().removeIf(RangeTombstone::isKey);
                return altered(reply, reply.isContiguous(), reply.confirmedPoll(), versions);
            }));

    /** A node that sends no change reports counts as down, although it still serves reads with other nodes. */
    static final Mutant IGNORE_MESSAGES_OF_SILENT_NODES = new Mutant(
            "NearCacheBoundTest#silentNodeThatServesReadsPreventsRenewal",
            onSent(
                    TrackingMessage.Track.class,
                    track -> new TrackingMessage.Track(
                            track.id(), track.caches(), track.purpose(), track.sequence(), List.of())));

    /** A node assumes that a replica that does not reply to a watch still has nothing stored. */
    static final Mutant ASSUME_WATCHED_KEY_UNCHANGED =
            new Mutant("KeyWatcherTest#wakesWhileReplicaIsSilent", afterSending((peer, message) -> {
                if (message instanceof TrackingMessage.Watch watch) {
                    Message assumed = new TrackingMessage.KeyVersion(watch.key(), Version.ZERO);
                    peer.forgeReply(assumed);
                }
            }));

    /** A replica does not repeat its report of a watched key, so a report that was lost stays lost. */
    static final Mutant REPORT_WATCHED_VERSION_ONCE =
            new Mutant("KeyWatcherTest#nextRenewalReplacesLostReports", new Mutation() {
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
            });

    /** A node does not name its waiters to other nodes. */
    static final Mutant HIDE_WAITERS = new Mutant(
            "FairWaitingTest#slowClientGetsItsTurns",
            onSent(TrackingMessage.Waiting.class, it -> new TrackingMessage.Waiting(it.key(), List.of(), false)));

    /** A node sends the same tickets only once, so their lease ends. */
    static final Mutant SEND_TICKETS_ONCE =
            new Mutant("KeyWatcherTest#writerYieldsToEarlierWaiterOfAnotherNode", new Mutation() {
                @Override
                NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                    Set<Message> sent = new HashSet<>();
                    return environment.withNetwork((to, message) -> {
                        if (!(message instanceof TrackingMessage.Waiting) || sent.add(message)) {
                            environment.network().send(to, message);
                        }
                    });
                }
            });

    /** A node hides from consumers that its change journal has restarted and is incomplete. */
    static final Mutant HIDE_JOURNAL_RESTART = new Mutant(Scenario.FOLLOWED, new Mutation() {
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
    });

    /** A node continues its change journal although change reports were lost. */
    static final Mutant IGNORE_CHANGE_FEED_GAPS = new Mutant(Scenario.FOLLOWED, losingReports());

    /** Reports that predate a consumer's request count as a quorum read, although replicas may hold newer values. */
    static final Mutant READ_FROM_STALE_REPORTS = new Mutant(Scenario.FOLLOWED, onReport((previous, report) -> {
        AsOf asOf = report.asOf();
        return asOf(report, new AsOf(Long.MAX_VALUE, asOf.epoch(), asOf.staleSlots()));
    }));

    /** Reported values count as a quorum read even if they have since been cleared or evicted. */
    static final Mutant DELIVER_CLEARED_VALUES = new Mutant(Scenario.FOLLOWED, onReport((previous, report) -> {
        AsOf asOf = report.asOf();
        return asOf(report, new AsOf(asOf.sequence(), asOf.epoch(), List.of()));
    }));

    private TrackingMutants() {}

    private static Mutation onReportObserver(UnaryOperator<CellObserver> change) {
        return new Mutation() {
            @Override
            CellObserver mutateReportObserver(CellObserver observer) {
                return change.apply(observer);
            }
        };
    }

    private static Mutation onReport(
            BiFunction<TrackingMessage.@Nullable Changes, TrackingMessage.Changes, TrackingMessage.Changes> change) {
        return new Mutation() {
            @Override
            TrackingMessage.Changes mutateReport(
                    TrackingMessage.@Nullable Changes previous, TrackingMessage.Changes report) {
                return change.apply(previous, report);
            }
        };
    }

    /** Changes the replies to near caches. */
    private static Mutation onInvalidations(UnaryOperator<Invalidations> change) {
        return new Mutation() {
            @Override
            ClientReply mutateClientReply(ClientReply reply) {
                return reply instanceof ClientReply.One one && one.result() instanceof Invalidations invalidations
                        ? new ClientReply.One(one.id(), one.epoch(), change.apply(invalidations))
                        : reply;
            }
        };
    }

    /** Drops two of three change reports, and hides the gaps. */
    private static Mutation losingReports() {
        return onReport((previous, report) -> {
            boolean isLost = previous != null && previous.number() % 3 != 0;
            return renumbered(previous, report, isLost ? List.of() : report.changes());
        });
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
}
