/**
 * Checks the linearizability of one key's history, recorded by the simulator or by a test with real processes. In
 * reading order:
 * <ul>
 *   <li>{@link RegisterAction} and {@link RegisterEffect} are the sequential specification.
 *   <li>{@link RegisterOperation} records an action with its timing and outcome.
 *   <li>{@link LinearizabilityCheck} searches for a valid sequential order and returns a {@link Verdict}.
 * </ul>
 */
@NullMarked
package io.murmur.simulation.register;

import org.jspecify.annotations.NullMarked;
