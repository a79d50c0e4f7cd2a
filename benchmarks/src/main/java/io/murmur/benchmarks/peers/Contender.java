package io.murmur.benchmarks.peers;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A cache configuration to compare: its servers and its client process.
 *
 * @param name the name used on the command line
 * @param guarantees a description of its durability and consistency guarantees
 * @param baseline the Murmur contender with the closest guarantees, which is the default baseline
 * @param hasOwnFormat whether the client stores entries in its own format, so that it shares none with other contenders
 *     and has no counters
 */
record Contender(
        String name, String guarantees, String baseline, Servers servers, ClientFactory factory, boolean hasOwnFormat) {

    Contender(String name, String guarantees, String baseline, Servers servers, ClientFactory factory) {
        this(name, guarantees, baseline, servers, factory, false);
    }

    /** Returns why the contender cannot run on this machine and how to fix that, or empty if it can. */
    Optional<String> setupProblem() {
        return servers.setupProblem();
    }

    boolean supportsIncrements() {
        return servers.supportsIncrements() && !hasOwnFormat;
    }

    @FunctionalInterface
    interface ClientFactory {
        /** Describes the client of a zone, or the only client if the zone is empty. */
        Client client(Servers.Running servers, int maxInFlight, OptionalInt zone);
    }

    /**
     * Describes a client process, whose main class calls {@link io.murmur.benchmarks.driver.DriverProcess}.
     *
     * @param software the name and version of the client library
     * @param jvmFlags flags in addition to the common client flags
     */
    record Client(String software, String classPath, List<String> jvmFlags, String mainClass, List<String> arguments) {

        /** Creates a client that runs on this module's class path. */
        static Client ofThisModule(String software, Class<?> mainClass, List<String> arguments) {
            return new Client(
                    software, System.getProperty("java.class.path"), List.of(), mainClass.getName(), arguments);
        }
    }
}
