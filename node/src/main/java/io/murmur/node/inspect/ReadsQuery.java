package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Counters;
import io.murmur.quorum.common.QuorumCounter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Counts the cluster's recent reads, and those that stayed in their coordinator's zone. Thread-safe. */
public final class ReadsQuery implements ClusterQuery<ReadsQuery.Answer> {

    /** An answer covers the current period and the previous one. */
    private static final long PERIOD_SECONDS = 5;

    /** Numbers of keys read. */
    public record Answer(long reads, long readsInZone) {

        private Answer minus(Answer earlier) {
            return new Answer(reads - earlier.reads, readsInZone - earlier.readsInZone);
        }
    }

    private final Supplier<CompletableFuture<List<Counters<QuorumCounter>>>> countersOfShards;
    private Answer beforeCurrentPeriod = new Answer(0, 0);
    private volatile Answer beforePreviousPeriod = beforeCurrentPeriod;

    public ReadsQuery(Supplier<CompletableFuture<List<Counters<QuorumCounter>>>> countersOfShards) {
        this.countersOfShards = countersOfShards;
    }

    /** Starts new periods until {@code loop} shuts down. */
    public void start(ScheduledExecutorService loop) {
        loop.scheduleWithFixedDelay(this::startPeriod, PERIOD_SECONDS, PERIOD_SECONDS, TimeUnit.SECONDS);
    }

    void startPeriod() {
        totals().thenAccept(this::startPeriodAt);
    }

    private synchronized void startPeriodAt(Answer totals) {
        beforePreviousPeriod = beforeCurrentPeriod;
        beforeCurrentPeriod = totals;
    }

    private CompletableFuture<Answer> totals() {
        return countersOfShards.get().thenApply(shards -> {
            Counters<QuorumCounter> sum = Counters.sum(QuorumCounter.class, shards);
            return new Answer(sum.get(QuorumCounter.READS), sum.get(QuorumCounter.READS_IN_ZONE));
        });
    }

    @Override
    public String name() {
        return "reads";
    }

    @Override
    public CompletableFuture<Answer> answerLocally() {
        Answer earlier = beforePreviousPeriod;
        return totals().thenApply(now -> now.minus(earlier));
    }

    @Override
    public ObjectNode merge(Map<String, Answer> answersByNode, KeyNames keys) {
        long reads = answersByNode.values().stream().mapToLong(Answer::reads).sum();
        long inZone =
                answersByNode.values().stream().mapToLong(Answer::readsInZone).sum();
        return JsonNodeFactory.instance
                .objectNode()
                .put("reads", reads)
                .put("readsInZone", inZone)
                .put("shareInZone", reads == 0 ? null : (Double) ((double) inZone / reads));
    }
}
