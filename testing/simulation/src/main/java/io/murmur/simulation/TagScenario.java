package io.murmur.simulation;

/** Runs a {@link TagWorkload} in a {@link ClusterScenario} (fixed ring) or a {@link ChangeScenario} (changing ring). */
public final class TagScenario {

    private TagScenario() {}

    /** Runs one seed with a fixed ring. */
    public static SimulationResult run(
            long seed, ScenarioSettings settings, ProcessFactory factory, Transcript transcript) {
        return ClusterScenario.run(seed, settings, factory, TagWorkload::new, transcript);
    }

    /** Runs one seed with a changing ring. */
    public static SimulationResult run(
            long seed, ScenarioSettings settings, ChangeScenario.ClusterFactory factory, Transcript transcript) {
        return ChangeScenario.run(seed, settings, factory, TagWorkload::new, transcript);
    }
}
