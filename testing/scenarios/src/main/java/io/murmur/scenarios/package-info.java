/**
 * The code that a real node runs, in the simulator: {@link io.murmur.scenarios.MurmurProcess} binds a shard's quorum and store to
 * simulated seams; {@link io.murmur.scenarios.PlantedBug} are the mistakes that the simulator has to notice; {@link
 * io.murmur.scenarios.SimulationCommand} is {@code ./murmur simulate}.
 */
@NullMarked
package io.murmur.scenarios;

import org.jspecify.annotations.NullMarked;
