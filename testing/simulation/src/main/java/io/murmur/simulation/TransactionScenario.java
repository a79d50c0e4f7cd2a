package io.murmur.simulation;

/** Runs a {@link TransactionWorkload} with a fixed ring, a changing ring or a rolling upgrade. */
public final class TransactionScenario {

    private TransactionScenario() {}

    /** Runs one seed with a fixed ring. */
    public static SimulationResult run(
            long seed, ScenarioSettings settings, ProcessFactory factory, Transcript transcript) {
        return ClusterScenario.run(seed, settings, factory, TransactionWorkload::new, transcript);
    }

    /** Runs one seed with a changing ring. */
    public static SimulationResult run(
            long seed, ScenarioSettings settings, ChangeScenario.ClusterFactory factory, Transcript transcript) {
        return ChangeScenario.run(seed, settings, factory, TransactionWorkload::new, transcript);
    }

    /** Runs one seed during a rolling upgrade. */
    public static SimulationResult run(
            long seed, ScenarioSettings settings, InstalledBuilds.Factory factory, Transcript transcript) {
        return UpgradeScenario.run(seed, settings, factory, TransactionWorkload::new, transcript);
    }
}
