package io.murmur.benchmarks.peers;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Starts the local server processes of a cache. Several contenders may share the same servers. */
public interface Servers {

    /** Returns the name of the servers and of their directory. Contenders share servers that have the same name. */
    String name();

    /** Returns why the servers cannot run on this machine and how to fix that, or empty if they can. */
    Optional<String> setupProblem();

    /** Returns whether the clients of these servers implement the increment workload. */
    default boolean supportsIncrements() {
        return false;
    }

    /**
     * Starts the servers and waits until they accept clients.
     *
     * @param folder an empty directory for data and logs
     * @param basePort the first of 100 reserved ports; servers may also use this range plus a multiple of 1000
     */
    Running start(Path folder, int basePort, Placement placement) throws IOException, InterruptedException;

    interface Running extends AutoCloseable {

        /** Returns the processes whose CPU time, memory and disk writes are measured. */
        List<ProcessHandle> processes();

        /** Returns the addresses that clients connect to. */
        List<String> addresses();

        /** Describes the software version and the relevant settings. */
        String version();

        @Override
        void close();
    }
}
