package io.murmur.benchmarks.peers.hazelcast;

import io.murmur.benchmarks.driver.DriverProcess;

/** The Hazelcast client process. The argument is a comma-separated list of member addresses. */
final class HazelcastClientProcess {

    private HazelcastClientProcess() {}

    public static void main(String[] arguments) {
        DriverProcess.serve(arguments, HazelcastTarget::connect);
    }
}
