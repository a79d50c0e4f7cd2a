package io.murmur.benchmarks.peers.cassandra;

import io.murmur.benchmarks.driver.DriverProcess;

/** The Cassandra client process. Arguments: comma-separated node addresses, the read level and the write level. */
final class CassandraClient {

    private CassandraClient() {}

    public static void main(String[] arguments) {
        DriverProcess.serve(arguments, CassandraTarget::connect);
    }
}
