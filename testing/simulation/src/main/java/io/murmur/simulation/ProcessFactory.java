package io.murmur.simulation;

/** Creates a node's process, at the first start and at every restart. */
@FunctionalInterface
public interface ProcessFactory {

    /**
     * Creates a process and recovers its state from the disk. Takes no simulated time.
     *
     * @throws java.io.IOException if a disk fault prevents the start. The simulator retries later
     * @throws Exception on any other failure, which is reported as a violation
     */
    SimulatedProcess start(NodeEnvironment environment) throws Exception;
}
