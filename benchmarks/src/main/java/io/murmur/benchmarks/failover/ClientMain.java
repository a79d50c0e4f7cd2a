package io.murmur.benchmarks.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.async.RedisAdvancedClusterAsyncCommands;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
import io.murmur.benchmarks.failover.CheckedLoad.Client;
import io.murmur.client.AsyncCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The client process of one zone. Its arguments are the deployment's name, the zone, the requests per second, the
 * seconds to warm up and to measure, and the servers' addresses.
 *
 * <p>It prints a line after the warm-up. The first line of input starts the load, and the second starts the
 * verification, whose {@link Counts} it prints as one line of JSON.
 */
final class ClientMain {

    /** Describes {@link #murmur} and {@link #lettuce} for the result page. */
    static final String SETTINGS = "Both clients have a request timeout of 1 s. Murmur's Java client knows its zone,"
            + " and uses the default levels. Lettuce reads from masters, ignores failed nodes, and refreshes the"
            + " topology every second and on its adaptive triggers; its connect timeout is 250 ms, and its"
            + " reconnect delay and TCP_USER_TIMEOUT are 1 s.";

    private static final Duration SECOND = Duration.ofSeconds(1);

    private ClientMain() {}

    public static void main(String[] arguments) {
        PrintStream out = System.out;
        // Keeps log messages out of the replies.
        System.setOut(System.err);
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            String zone = arguments[1];
            List<String> servers = List.of(arguments).subList(5, arguments.length);
            Client client = arguments[0].equals(MurmurDeployment.NAME) ? murmur(zone, servers) : lettuce(servers);
            int rate = Integer.parseInt(arguments[2]);
            new CheckedLoad(client, "warm-up:" + zone, rate).warmUp(Integer.parseInt(arguments[3]));
            CheckedLoad load = new CheckedLoad(client, zone, rate);
            out.println("ready");
            in.readLine();
            load.run(Integer.parseInt(arguments[4]));
            in.readLine();
            out.println(new ObjectMapper().writeValueAsString(load.verify()));
            System.exit(0);
        } catch (IOException | RuntimeException e) {
            e.printStackTrace(System.err);
            // The clients' threads would keep the process alive.
            System.exit(1);
        }
    }

    private static Client murmur(String zone, List<String> servers) {
        MurmurClient.Builder builder = MurmurClient.builder().zone(zone).requestTimeout(SECOND);
        servers.forEach(builder::seed);
        AsyncCache<String, String> cache =
                builder.build().cache("default", Codec.string(), Codec.string()).async();
        return new Client(cache::get, cache::put);
    }

    private static Client lettuce(List<String> servers) {
        List<RedisURI> seeds = servers.stream()
                .map(server -> RedisURI.create("redis://" + server + "?timeout=1s"))
                .toList();
        RedisClusterClient client = RedisClusterClient.create(
                ClientResources.builder().reconnectDelay(Delay.constant(SECOND)).build(), seeds);
        client.setOptions(ClusterClientOptions.builder()
                .timeoutOptions(TimeoutOptions.enabled(SECOND))
                .socketOptions(SocketOptions.builder()
                        // A topology refresh waits this long for an unreachable node.
                        .connectTimeout(Duration.ofMillis(250))
                        .tcpUserTimeout(SocketOptions.TcpUserTimeoutOptions.builder()
                                .enable()
                                .tcpUserTimeout(SECOND)
                                .build())
                        .build())
                .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                        .enablePeriodicRefresh(SECOND)
                        .adaptiveRefreshTriggersTimeout(SECOND)
                        .build())
                .nodeFilter(node -> !node.is(RedisClusterNode.NodeFlag.FAIL))
                .build());
        RedisAdvancedClusterAsyncCommands<String, String> redis =
                client.connect().async();
        return new Client(
                key -> redis.get(key).toCompletableFuture().thenApply(Optional::ofNullable),
                (key, value) -> redis.set(key, value).toCompletableFuture());
    }
}
