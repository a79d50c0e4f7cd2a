/**
 * Drills: single incidents on real processes, each with a figure and its target ({@code ./murmur bench drills}). In reading order:
 *
 * <ul>
 *   <li>{@code DrillsCommand}: which there are. {@code Drill}: what all of them use.
 *   <li>{@code SlowAnswers}, {@code LargeValues}, {@code OrderOfArrival}: calls that ask much.
 *   <li>{@code Flapping}, {@code NearCacheCut}, {@code AllKilled}, {@code FullDisk}: faults.
 * </ul>
 */
@NullMarked
package io.murmur.benchmarks.drills;

import org.jspecify.annotations.NullMarked;
