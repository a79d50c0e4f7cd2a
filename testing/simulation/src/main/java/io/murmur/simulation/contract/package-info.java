/**
 * Contract tests that both the simulated and the real implementation of an interface must pass, so that the simulator
 * stays faithful to production.
 * <ul>
 *   <li>{@link io.murmur.simulation.contract.TimersContract} tests {@link io.murmur.spi.Timers}.
 *   <li>{@link io.murmur.simulation.contract.NetworkContract} tests {@link io.murmur.spi.Network}.
 * </ul>
 */
@NullMarked
package io.murmur.simulation.contract;

import org.jspecify.annotations.NullMarked;
