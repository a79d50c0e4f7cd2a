package io.murmur.scenarios;

import io.murmur.simulation.SeedRunner;
import java.util.function.Function;

/** The scenarios of {@code ./murmur simulate}, and the options that select them. */
enum Scenario {
    CLUSTER("", SimulationProfile::cluster),
    CHANGES("--changes", SimulationProfile::changes),
    HINTS("--healing HINTS_ALONE", mutant -> SimulationProfile.HINTS_ALONE.healing(mutant, false)),
    ROUNDS("--healing ROUNDS_ALONE", mutant -> SimulationProfile.ROUNDS_ALONE.healing(mutant, false)),
    CUTS("--cuts", mutant -> SimulationProfile.cuts(mutant, false)),
    REPLICAS("--replicas", SimulationProfile::replicas),
    TRANSACTIONS("--transactions", SimulationProfile::transactions),
    COLLECTIONS("--collections", SimulationProfile::collections),
    TAGS("--tags", SimulationProfile::tags),
    REGIONS("--regions", SimulationProfile::regions),
    ATOMIC("--atomic", SimulationProfile::atomic),
    LOCKS("--locks", SimulationProfile::locks),
    QUEUES("--queues", SimulationProfile::queues),
    BOUNDED("--bounded", SimulationProfile::bounded),
    UPGRADE("--upgrade", SimulationProfile::upgrade),
    IDENTITY("--identity", mutant -> (seed, transcript) -> IdentityScenario.run(seed, mutant, transcript)),
    ATOMIC_BOUNDED("--atomic --bounded", SimulationProfile::atomicBounded),
    ATOMIC_CHANGES("--atomic --changes", SimulationProfile::atomicChanges),
    KEPT("--kept", SimulationProfile::clientCaching),
    FOLLOWED("--followed", mutant -> SimulationProfile.changeFeed(mutant, false, false)),
    FOLLOWED_ATOMIC("--followed --atomic", mutant -> SimulationProfile.changeFeed(mutant, true, false)),
    FOLLOWED_BOUNDED("--followed --bounded", mutant -> SimulationProfile.changeFeed(mutant, false, true)),
    FOLLOWED_ATOMIC_BOUNDED("--followed --atomic --bounded", mutant -> SimulationProfile.changeFeed(mutant, true, true)),
    FOLLOWED_CUTS("--followed --cuts", mutant -> SimulationProfile.cuts(mutant, true)),
    FOLLOWED_HINTS("--followed --healing HINTS_ALONE", mutant -> SimulationProfile.HINTS_ALONE.healing(mutant, true)),
    FOLLOWED_ROUNDS("--followed --healing ROUNDS_ALONE", mutant -> SimulationProfile.ROUNDS_ALONE.healing(mutant, true));

    private final String options;

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    private final Function<Mutant, SeedRunner.Scenario> factory;

    Scenario(String options, Function<Mutant, SeedRunner.Scenario> factory) {
        this.options = options;
        this.factory = factory;
    }

    String options() {
        return options;
    }

    /** Returns the command that runs this scenario, without its seeds. */
    String command() {
        return ("./murmur simulate " + options).strip();
    }

    SeedRunner.Scenario with(Mutant mutant) {
        return factory.apply(mutant);
    }
}
