package io.murmur.engine.feed;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.peer.TrackingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Derives QUORUM reads of recently changed keys from the replicas' change reports
 * (docs/design/changes.md#change-feeds).
 *
 * <p>A QUORUM read needs a majority of replicas to confirm the same cell after the read has started. Replicas report
 * every change, so each still stores the cell that it last reported. Their replies to a single poll therefore confirm
 * all keys together. Confined to the control thread.
 */
final class ReportedReads {

    /** Replicas that do not reply within this time do not count towards the quorum. */
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

    /** How long later polls do not wait for a replica that has timed out, since that replica may be distant or down. */
    private static final Duration SKIP_LATE_NODES_FOR = Duration.ofSeconds(1);

    private final FeedEnvironment environment;
    private final ReportSubscription subscription;
    private final Map<Key, KeyReports> reports;
    private final List<Poll> polls = new ArrayList<>();

    private Set<NodeId> lateNodes = Set.of();
    private long lateSinceNanos;

    /** For each slot, the number of the last report that invalidated its cells. Null until the first invalidation. */
    private long @Nullable [] invalidatedByReport;

    /** The results of a completed poll. Valid only during the callback. */
    interface Values {

        /** Has no result for any key. */
        Values NONE = key -> Optional.empty();

        /** Returns the read result for a key, or empty if the reports do not determine it. */
        Optional<ClientReply.Value> of(Key key);
    }

    private record Poll(long number, Timers.Timer timeout, Consumer<Values> callback) {}

    ReportedReads(FeedEnvironment environment, ReportSubscription subscription, Map<Key, KeyReports> reports) {
        this.environment = environment;
        this.subscription = subscription;
        this.reports = reports;
    }

    /** Calls back when the replicas have replied to the poll that is about to be sent, or have timed out. */
    void await(long poll, Consumer<Values> callback) {
        polls.add(new Poll(poll, environment.timers().after(POLL_TIMEOUT, () -> onTimeout(poll)), callback));
    }

    /**
     * Processes a report whose changes have already been added to the {@link KeyReports}.
     *
     * @param number sequence number of the report among all received, starting at 1
     */
    void onReport(TrackingMessage.AsOf asOf, long number) {
        for (TrackingMessage.SlotRange slots : asOf.staleSlots()) {
            if (invalidatedByReport == null) {
                invalidatedByReport = new long[Slots.COUNT];
            }
            Arrays.fill(invalidatedByReport, slots.first(), Math.max(slots.first(), slots.last()) + 1, number);
        }
        if (environment.clock().monotonicNanos() - lateSinceNanos > SKIP_LATE_NODES_FOR.toNanos()) {
            lateNodes = Set.of();
        }
        while (!polls.isEmpty() && lateNodes.containsAll(subscription.pendingNodes(polls.getFirst().number))) {
            completeUpTo(polls.getFirst().number);
        }
    }

    private void onTimeout(long poll) {
        lateNodes = subscription.pendingNodes(poll);
        lateSinceNanos = environment.clock().monotonicNanos();
        completeUpTo(poll);
    }

    private void completeUpTo(long last) {
        while (!polls.isEmpty() && polls.getFirst().number <= last) {
            Poll poll = polls.removeFirst();
            poll.timeout.cancel();
            poll.callback.accept(values(poll.number));
        }
    }

    private Values values(long poll) {
        Ring ring = environment.rings().get();
        if (ring == null) {
            return Values.NONE;
        }
        Set<NodeId> replied = subscription.repliedNodes(poll, ring.epoch());
        long nowMillis = environment.clock().wallMillis();
        return key -> Optional.ofNullable(read(key, ring, replied, nowMillis));
    }

    private ClientReply.@Nullable Value read(Key key, Ring ring, Set<NodeId> replied, long nowMillis) {
        KeyReports keyReports = reports.get(key);
        Cell cell = keyReports == null ? null : keyReports.cell();
        if (keyReports == null
                || cell == null
                // The cell of a paged string holds only its root, so the consumer must read the key itself.
                || (cell instanceof Cell.Live live && live.value().isPagedString())
                || !keyReports.isPlannedFor(ring)
                || keyReports.plan().isJoint()
                || (invalidatedByReport != null && invalidatedByReport[key.slot()] >= keyReports.firstReportNumber())) {
            return null;
        }
        int holders = keyReports.holdersAmong(replied);
        return keyReports.plan().rule(Consistency.QUORUM).isMetBy(holders, keyReports.plan())
                ? new ClientReply.Value(Cell.visible(cell, nowMillis), cell.version(), Integer.bitCount(holders))
                : null;
    }
}
