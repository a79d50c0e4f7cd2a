package io.murmur.benchmarks.peers;

import java.util.List;

/**
 * A cache configuration to compare: its servers and its client process.
 *
 * @param name the name used on the command line
 * @param guarantees a description of its durability and consistency guarantees
 * @param baseline the Murmur contender with the closest guarantees, which is the default baseline
 */
record Contender(String name, String guarantees, String baseline, Servers servers, ClientFactory factory) {

    @FunctionalInterface
    interface ClientFactory {
        Client client(Servers.Running servers, int maxInFlight);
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
