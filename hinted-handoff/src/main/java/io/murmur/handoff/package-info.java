/**
 * Hinted handoff: stores writes for unreachable replicas and delivers them after recovery (Dynamo, section 4.6).
 *
 * <p>In reading order:
 * <ul>
 *   <li>{@link HintShard} is the entry point. {@link HintEnvironment}, {@link HintSettings}, {@link HintLimits} and
 *       {@link HintDeliverySettings} configure it, and {@link HintContext} holds its shared state.
 *   <li>{@link TargetHints} admits the hints for one target node.
 *   <li>{@link HintQueue} and {@link Hint} index the newest hint per key in memory.
 *   <li>{@link HintLog} and {@link HintSegment} track the files. {@link HintSegmentWriter} writes them,
 *       {@link HintReplay} reads them at startup, and {@link HintFormat} defines their format.
 *   <li>{@link HintDelivery} delivers or redirects hints, as {@link HintDecisions} decides.
 *   <li>{@link HintWindow}, {@link HintSendRate}, {@link HintTokenBucket} and {@link HintUsage} limit the age,
 *       send rate, admission rate and size of hints.
 *   <li>{@link PartitionsToRepair} tracks partitions with dropped hints, and {@link DropReason} lists the causes.
 *   <li>{@link HintStatistics}, {@link HintedNode} and {@link HintCounter} provide metrics.
 * </ul>
 */
@NullMarked
package io.murmur.handoff;

import org.jspecify.annotations.NullMarked;
