package io.murmur.quorum.common;

/**
 * Counts the events of one shard; {@link QuorumStatistics} describes each counter. Use it only on the shard's thread.
 */
public final class QuorumCounters {

    private long reads;
    private long writes;
    private long readsFailed;
    private long writesFailed;
    private long digestMismatches;
    private long repairs;
    private long repairsShared;
    private long hedges;
    private long restamps;
    private long reroutes;
    private long replicaRejections;
    private long expiredRequests;
    private long parkedRequests;
    private long overloaded;
    private long hintsStored;
    private long hintsRejected;
    private long hintedAcks;
    private long backgroundRepairs;
    private long slowCalls;
    private long changes;
    private long changesFailed;
    private long changesUnknown;
    private long changeConflicts;
    private long changesCombined;
    private long changesInOneTrip;
    private long ballotsRejected;

    public void countRead() {
        reads++;
    }

    public void countWrite() {
        writes++;
    }

    public void countFailedRead() {
        readsFailed++;
    }

    public void countFailedWrite() {
        writesFailed++;
    }

    public void countDigestMismatch() {
        digestMismatches++;
    }

    public void countRepair() {
        repairs++;
    }

    public void countSharedRepair() {
        repairsShared++;
    }

    public void countHedges(int count) {
        hedges += count;
    }

    public void countRestamp() {
        restamps++;
    }

    public void countReroute() {
        reroutes++;
    }

    public void countReplicaRejection() {
        replicaRejections++;
    }

    public void countExpiredRequest() {
        expiredRequests++;
    }

    public void countParkedRequest() {
        parkedRequests++;
    }

    public void countOverload() {
        overloaded++;
    }

    public void countStoredHint() {
        hintsStored++;
    }

    public void countRejectedHint() {
        hintsRejected++;
    }

    public void countHintedAcks(int count) {
        hintedAcks += count;
    }

    public void countBackgroundRepairs(int count) {
        backgroundRepairs += count;
    }

    public void countSlowCall() {
        slowCalls++;
    }

    public void countChange() {
        changes++;
    }

    public void countFailedChange() {
        changesFailed++;
    }

    public void countUnknownChange() {
        changesUnknown++;
    }

    public void countChangeConflict() {
        changeConflicts++;
    }

    public void countCombinedChange() {
        changesCombined++;
    }

    public void countChangeInOneTrip() {
        changesInOneTrip++;
    }

    public void countRejectedBallot() {
        ballotsRejected++;
    }

    public QuorumStatistics snapshot(int pending) {
        return new QuorumStatistics(
                reads,
                writes,
                readsFailed,
                writesFailed,
                digestMismatches,
                repairs,
                repairsShared,
                hedges,
                restamps,
                reroutes,
                replicaRejections,
                expiredRequests,
                parkedRequests,
                overloaded,
                hintsStored,
                hintsRejected,
                hintedAcks,
                backgroundRepairs,
                slowCalls,
                changes,
                changesFailed,
                changesUnknown,
                changeConflicts,
                changesCombined,
                changesInOneTrip,
                ballotsRejected,
                pending);
    }
}
