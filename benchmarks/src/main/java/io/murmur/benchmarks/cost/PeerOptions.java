package io.murmur.benchmarks.cost;

import picocli.CommandLine.Option;

/** The command-line option for the Redis-compatible server to compare with. */
final class PeerOptions {

    @Option(
            names = "--server",
            paramLabel = "PROGRAM",
            description = "the server to compare with, such as redis-server (default: ${DEFAULT-VALUE})")
    private String program = "valkey-server";

    String program() {
        return program;
    }
}
