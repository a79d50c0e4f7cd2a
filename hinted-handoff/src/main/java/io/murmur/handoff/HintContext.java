package io.murmur.handoff;

import io.murmur.cluster.Backoff;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Parts that the hints for all nodes of a shard share.
 *
 * @param lastNumber of the shard's files. One for all nodes, so that who is forgotten and comes again gets no number twice; files are begun on
 *     any thread
 */
record HintContext(
        HintEnvironment environment,
        HintSettings settings,
        HintWindow window,
        Backoff backoff,
        HintCounters counters,
        Usage usage,
        PartitionsToRepair owed,
        AtomicLong lastNumber) {

    static HintContext of(HintEnvironment environment, HintSettings settings, PartitionsToRepair owed) {
        HintDeliverySettings handover = settings.handover();
        return new HintContext(
                environment,
                settings,
                new HintWindow(settings.window().toMillis()),
                new Backoff(handover.shortestRetry(), handover.longestRetry(), environment.random()),
                new HintCounters(),
                new Usage(),
                owed,
                new AtomicLong());
    }

    long nowNanos() {
        return environment.clock().monotonicNanos();
    }

    long wallMillis() {
        return environment.clock().wallMillis();
    }

    /** A hint is not, or no longer, kept. */
    void lost(int partition, DropReason why) {
        counters.lost(why);
        owed.add(partition);
    }
}
