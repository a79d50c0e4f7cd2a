/**
 * Runs the production engine in the simulator. {@link io.murmur.scenarios.MurmurProcess} connects the engine to the
 * simulated network, disk and clock, each {@link io.murmur.scenarios.Mutant} is a deliberate bug that the
 * simulator must detect, and {@link io.murmur.scenarios.SimulationCommand} implements {@code ./murmur simulate}.
 */
@NullMarked
package io.murmur.scenarios;

import org.jspecify.annotations.NullMarked;
