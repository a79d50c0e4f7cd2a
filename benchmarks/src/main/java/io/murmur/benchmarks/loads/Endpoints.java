package io.murmur.benchmarks.loads;

import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.OriginalRedis;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/**
 * How to reach a server.
 *
 * @param redisPorts the Redis port of each node on the loopback address; empty for Hazelcast
 * @param seeds the addresses for the server's own Java client
 * @param http the HTTP address of Murmur's first node, or else empty
 * @param home the checkout of Murmur, or else empty
 * @param redisProgram Valkey or Redis, which also writes and checks RDB files
 * @param folder a directory for temporary files
 */
public record Endpoints(
        Kind kind,
        List<Integer> redisPorts,
        List<String> seeds,
        String http,
        String httpToken,
        String home,
        String redisProgram,
        String folder) {

    /** The software of a server. */
    public enum Kind {
        MURMUR,
        VALKEY,
        HAZELCAST
    }

    public static Endpoints of(LocalCluster nodes, Path home, String redisProgram, Path folder) throws IOException {
        return new Endpoints(
                Kind.MURMUR,
                IntStream.range(0, nodes.size()).mapToObj(nodes::respPort).toList(),
                ClusterOptions.addresses(nodes),
                nodes.host(0) + ":" + nodes.httpPort(0),
                nodes.httpToken(0),
                home.toAbsolutePath().toString(),
                redisProgram,
                folder.toString());
    }

    public static Endpoints of(OriginalRedis valkey, String program, Path folder) {
        List<String> seeds = List.of("127.0.0.1:" + valkey.port());
        return new Endpoints(Kind.VALKEY, List.of(valkey.port()), seeds, "", "", "", program, folder.toString());
    }

    public static Endpoints ofHazelcast(List<String> members) {
        return new Endpoints(Kind.HAZELCAST, List.of(), members, "", "", "", "", "");
    }
}
