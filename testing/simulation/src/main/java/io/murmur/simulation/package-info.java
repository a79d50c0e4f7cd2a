/**
 * A deterministic, single-threaded cluster simulator. In reading order:
 * <ul>
 *   <li>{@link ProcessFactory} creates the {@link SimulatedProcess} under test, which may use only its
 *       {@link NodeEnvironment}.
 *   <li>{@link World} holds the cluster and injects faults. {@link EventQueue} drives simulated time. A node's
 *       {@link Machine} survives a crash, and its {@link Incarnation} does not.
 *   <li>{@link SimulatedClock}, {@link SimulatedTimers}, {@link SimulatedThread}, {@link SimulatedNetwork} and
 *       {@link SimulatedDisk} replace the operating system. {@link SimulatedStorage} serves tests that do not need the
 *       real store.
 *   <li>{@link ClusterScenario} (fixed ring) and {@link ChangeScenario} (changing ring) generate a cluster, a workload
 *       and a {@link FaultSchedule} from a seed, and return an {@link SimulationResult}.
 *   <li>A {@link Workload} runs the clients. {@link PlainWorkload} and {@link AtomicWorkload} use instances of
 *       {@link ScriptedClient}, and the others extend {@link AbstractWorkload}.
 *   <li>{@link OrderCheck}, {@link ValueCheck} and {@link LostWriteCheck} check the recorded {@link History}, and
 *       report each {@link Violation}.
 *   <li>{@link Transcript}, {@link TraceDigest} and {@link Counts} record the events of a run.
 *   <li>{@link SeedRunner} runs many seeds or replays one.
 * </ul>
 */
@NullMarked
package io.murmur.simulation;

import org.jspecify.annotations.NullMarked;
