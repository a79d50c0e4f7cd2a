package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.api.sync.RedisAdvancedClusterCommands;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/**
 * Runs in a {@link LoadPod}, and sends requests from the Java client and from Redis clients until the file {@link #STOP}
 * exists. The clients know only the Service, and have the settings that docs/guides/failover.md recommends. Fails if a
 * request fails or an acknowledged write is lost.
 */
final class PodLoad {

    /** Contains the files username, password and ca.crt, unless the clients connect without TLS. */
    static final String LOGIN = "/etc/login";

    static final String STOP = "/tmp/stop";

    /** Created again when each client has completed {@link #PROGRESS_WRITES} writes since the file was deleted. */
    static final String PROGRESS = "/tmp/progress";

    private static final int CLUSTER_PORT = 16379;
    private static final int PROGRESS_WRITES = 100;
    private static final Path CA = Path.of(LOGIN, "ca.crt");

    private PodLoad() {}

    /** One client's requests. */
    interface Load {

        int acknowledged();

        void stop();

        List<String> failures();

        void assertNothingLost();
    }

    /** Runs the load. The arguments are a key prefix, and the clients as {@link LoadPod} describes them. */
    public static void main(String[] args) throws IOException {
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        // The threads of the clients would keep the process alive.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        List<Load> loads = new ArrayList<>();
        for (String client : List.of(args).subList(1, args.length)) {
            String name = args[0] + "-" + client;
            loads.add(
                    switch (client) {
                        case "jedis" -> jedis(name);
                        case "lettuce" -> lettuce(name);
                        default -> new VerifyingLoad(name, javaClient(), 20);
                    });
        }
        while (!Files.exists(Path.of(STOP))) {
            if (!Files.exists(Path.of(PROGRESS))) {
                loads.forEach(PodLoad::awaitWrites);
                Files.createFile(Path.of(PROGRESS));
            }
            Await.elapse(Duration.ofMillis(200));
        }

        loads.forEach(Load::stop);
        System.out.println(
                List.of(args) + ": " + loads.stream().map(Load::acknowledged).toList() + " writes");
        assertThat(loads).flatMap(Load::failures).isEmpty();
        loads.forEach(Load::assertNothingLost);
        System.exit(0);
    }

    private static void awaitWrites(Load load) {
        int wanted = load.acknowledged() + PROGRESS_WRITES;
        Await.until("more writes are acknowledged", Duration.ofMinutes(2), () -> load.acknowledged() >= wanted);
    }

    private static String login(String file) throws IOException {
        return Files.readString(Path.of(LOGIN, file));
    }

    private static MurmurClient javaClient() throws IOException {
        MurmurClient.Builder builder = MurmurClient.builder().seed("murmur:7101");
        if (Files.exists(CA)) {
            builder.tls(CA).credentials(login("username"), login("password"));
        }
        return builder.build();
    }

    @SuppressWarnings("deprecation") // The replacement of sslSocketFactory cannot read PEM files.
    private static RedisLoad jedis(String name) throws IOException {
        DefaultJedisClientConfig.Builder config = DefaultJedisClientConfig.builder();
        if (Files.exists(CA)) {
            config.ssl(true).sslSocketFactory(Tls.context(Pem.certificates(CA)).getSocketFactory());
            config.user(login("username")).password(login("password"));
        }
        RedisClusterClient client = RedisClusterClient.builder()
                .nodes(Set.of(new HostAndPort("murmur", CLUSTER_PORT)))
                .clientConfig(config.build())
                .maxAttempts(15)
                .maxTotalRetriesDuration(Duration.ofSeconds(30))
                .build();
        return new RedisLoad(name, client::set, client::get);
    }

    private static RedisLoad lettuce(String name) throws IOException {
        RedisURI.Builder uri = RedisURI.builder().withHost("murmur").withPort(CLUSTER_PORT);
        ClusterClientOptions.Builder options = ClusterClientOptions.builder()
                .timeoutOptions(TimeoutOptions.enabled(Duration.ofSeconds(3)))
                .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                        .enablePeriodicRefresh(Duration.ofSeconds(1))
                        .build())
                .nodeFilter(node -> !node.is(RedisClusterNode.NodeFlag.FAIL));
        if (Files.exists(CA)) {
            uri.withSsl(true).withAuthentication(login("username"), login("password"));
            options.sslOptions(SslOptions.builder().trustManager(CA.toFile()).build());
        }
        var client = io.lettuce.core.cluster.RedisClusterClient.create(uri.build());
        client.setOptions(options.build());
        RedisAdvancedClusterCommands<String, String> commands = client.connect().sync();
        return new RedisLoad(name, commands::set, commands::get);
    }
}
