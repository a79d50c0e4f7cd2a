/**
 * Reading and writing N replicas. One instance of everything per shard, on the shard's thread alone.
 *
 * <p>In reading order; the pure ones have no seams:
 *
 * <ul>
 *   <li>{@link io.murmur.quorum.QuorumShard}: a shard's replica and its coordinators, put together.
 *   <li>{@link io.murmur.quorum.Replica}: writes and reads on behalf of coordinators; {@link io.murmur.quorum.CasAcceptor}: what it has promised
 *       to atomic operations, and in {@link io.murmur.quorum.SlotMaximums} what has come.
 *   <li>{@link io.murmur.quorum.ParkedRequests}: requests that wait for the ring they were routed by.
 *   <li>{@link io.murmur.quorum.Coordinator}: checks a client's call and starts it.
 *   <li>{@link io.murmur.quorum.ClientOperation} (pure): what a client's atomic operation makes of a value.
 *   <li>{@link io.murmur.quorum.TraceRecorder}: one key's call, who waits for it, and who was asked what and answered what when; {@link
 *       io.murmur.quorum.SlowCalls} keeps those that took long.
 *   <li>{@link io.murmur.quorum.PendingWrite}: one put or delete ({@link io.murmur.quorum.WriteCall}) on its way.
 *   <li>{@link io.murmur.quorum.WriteBatches}: those that need none of that; {@link io.murmur.quorum.WriteBatch}: many of them in one message to each owner;
 *       {@link io.murmur.quorum.WriteAcknowledgements}: what an owner does with it; {@link io.murmur.quorum.BatchPlaces}: sets of a batch's calls.
 *   <li>{@link io.murmur.quorum.LateAcknowledgements}: the owners an answered write still waits for, before it leaves them hints.
 *   <li>{@link io.murmur.quorum.PendingRead}: one get on its way: data, digests, hedging.
 *   <li>{@link io.murmur.quorum.MemoryReads}: gets that need none of that; {@link io.murmur.quorum.ReadBatch}: many of them in one message; {@link
 *       io.murmur.quorum.DigestComparison}: what an owner does with it.
 *   <li>{@link io.murmur.quorum.ReadRepair}: what follows when the owners disagreed ({@link io.murmur.quorum.Disagreement}); {@link
 *       io.murmur.quorum.ReadRepairs}: how reads of one key share it.
 *   <li>{@link io.murmur.quorum.LateAnswers}: what a hedged or a sampled read learns after it has answered.
 *   <li>{@link io.murmur.quorum.CasProposer}: the atomic operations of one key; {@link io.murmur.quorum.ChangeFunction}: what one is; {@link
 *       io.murmur.quorum.CasCall}: one that waits; {@link io.murmur.quorum.PreparedBallot}: the first phase, done with the change before; {@link
 *       io.murmur.quorum.CasTurns}: what is left to other coordinators; {@link io.murmur.quorum.SerialWrite}: puts and deletes among them.
 *   <li>{@link io.murmur.quorum.GroupChange}: several keys of one slot, changed together or not at all, in {@link io.murmur.quorum.GroupSteps}; {@link
 *       io.murmur.quorum.GroupLock} and {@link io.murmur.quorum.GroupDecision}: what is kept of it; {@link io.murmur.quorum.GroupChanges}: all that a shard
 *       coordinates, and the locks that it meets; {@link io.murmur.quorum.GroupCall}: one caller's part; {@link io.murmur.quorum.TakenKey}: one of its keys, as
 *       others see it who wait; {@link io.murmur.quorum.DecisionPause} and {@link io.murmur.quorum.SavedValue}: how a backup has all of it or nothing.
 *   <li>{@link io.murmur.quorum.KeyLists}: which keys a cache has; {@link io.murmur.quorum.MergedHeads} (pure): what several owners say of
 *       that, written.
 *   <li>{@link io.murmur.quorum.ChangeReporter}: what an owner tells of changes; {@link io.murmur.quorum.ChangeTracker}: when others may count on that, by the {@link io.murmur.quorum.KeyReports} of each key,
 *       the {@link io.murmur.quorum.ReportStreams} and {@link io.murmur.quorum.SharedPlans}; {@link io.murmur.quorum.ChangeJournal}: what is kept of it for followers; {@link io.murmur.quorum.ReportedReads}: their values.
 *   <li>{@link io.murmur.quorum.ClearResult}: what became of clearing a cache, which is a write of one mark for each partition.
 *   <li>{@link io.murmur.quorum.EvictionSchedule}: when a {@link io.murmur.quorum.BoundedCache} is past its share of a budget ({@link io.murmur.quorum.BudgetShares}), by a
 *       {@link io.murmur.quorum.ShardSample} of {@link io.murmur.quorum.CacheSample}s; {@link
 *       io.murmur.quorum.EvictionChoice} (pure): which values go, by {@link io.murmur.quorum.SharedUses}; {@link
 *       io.murmur.quorum.Evictions}: how they go; {@link io.murmur.quorum.CacheUse}: what there is of it; {@link
 *       io.murmur.quorum.BudgetForecast}: what another budget would change.
 *   <li>{@link io.murmur.quorum.ReplicaPlan}, {@link io.murmur.quorum.QuorumRule}, {@link io.murmur.quorum.ResponseTracker} (pure): who owns a key,
 *       what a level asks of them, and whether it is met.
 *   <li>{@link io.murmur.quorum.FallbackNodes} (pure): who stands in for whom in a sloppy quorum.
 *   <li>{@link io.murmur.quorum.LatencyWindow}, {@link io.murmur.quorum.HedgeBudget} (pure): when to ask another owner, and how often.
 * </ul>
 *
 * <p><b>While the ring changes</b> a partition goes through phases: owners; owners and next owners; the next owners as owners. The kernel's
 * {@link io.murmur.model.ring.RingSteps} says why operations of neighbouring phases meet and when the next phase may come. What it asks of
 * this package is kept in three places. A {@code QuorumRule} is met in both lists of a {@code ReplicaPlan}, by reads, writes and repairs
 * alike. A {@code Replica} serves only requests of the phase it knows: older ones it refuses, newer ones are parked until it has the ring.
 * And what counts for a call are answers to one round of requests, all of one phase: when the phase changes under a call, it begins
 * another round, with the same cell or from the first read on, until its deadline. So a client sees no error of a change.
 */
@NullMarked
package io.murmur.quorum;

import org.jspecify.annotations.NullMarked;
