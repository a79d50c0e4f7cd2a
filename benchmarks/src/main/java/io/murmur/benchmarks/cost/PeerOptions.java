package io.murmur.benchmarks.cost;

import picocli.CommandLine.Option;

/** The command-line options for the Redis-compatible server to compare with. */
final class PeerOptions {

    @Option(
            names = "--server",
            paramLabel = "PROGRAM",
            description = "the server to compare with, such as redis-server (default: ${DEFAULT-VALUE})")
    private String program = "valkey-server";

    @Option(names = "--no-peer", description = "do not measure the --server")
    private boolean isOmitted;

    boolean isOmitted() {
        return isOmitted;
    }

    String program() {
        return program;
    }
}
