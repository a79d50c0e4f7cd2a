package io.murmur.testing.redis;

import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;

/** A Redis Cluster of three masters and three replicas, plus a standalone Redis for non-cluster clients. */
final class RedisServers implements Servers {

    private static final int MASTERS = 3;
    private static final int CLUSTERED = 2 * MASTERS;
    private static final int BASE_PORT = 7531;
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

    private final Path folder;
    private final Process[] processes = new Process[CLUSTERED + 1];

    private RedisServers(Path folder) {
        this.folder = folder.toAbsolutePath();
    }

    static RedisServers start(Path folder) throws IOException, InterruptedException {
        RedisServers servers = new RedisServers(folder);
        Runtime.getRuntime().addShutdownHook(new Thread(servers::close, "stop-redis"));
        servers.startCluster();
        return servers;
    }

    private void startCluster() throws IOException, InterruptedException {
        Path data = Files.createTempDirectory(Files.createDirectories(folder), "data-");
        List<String> create = new ArrayList<>(List.of("redis-cli", "--cluster", "create"));
        for (int server = 0; server <= CLUSTERED; server++) {
            run(server, Files.createDirectory(data.resolve(String.valueOf(server))));
        }
        endpoints().forEach(endpoint -> create.add(endpoint.toString()));
        create.addAll(List.of("--cluster-replicas", "1", "--cluster-yes"));
        if (new ProcessBuilder(create)
                        .redirectErrorStream(true)
                        .redirectOutput(data.resolve("create.log").toFile())
                        .start()
                        .waitFor()
                != 0) {
            throw new IOException("redis-cli could not make a cluster");
        }
        awaitAgreement();
    }

    private void run(int server, Path directory) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "redis-server",
                "--port",
                String.valueOf(port(server)),
                "--bind",
                "127.0.0.1",
                "--dir",
                directory.toString(),
                "--save",
                "",
                "--appendonly",
                "yes",
                "--repl-diskless-sync-delay",
                "0"));
        if (server < CLUSTERED) {
            command.addAll(List.of("--cluster-enabled", "yes", "--cluster-node-timeout", "1000"));
        }
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        processes[server] = process;
        Await.until("server " + server + " answers", WAIT_TIMEOUT, () -> respondsToPing(server));
    }

    private static int port(int server) {
        return BASE_PORT + server;
    }

    private static boolean respondsToPing(int server) {
        try (Jedis jedis = new Jedis("127.0.0.1", port(server))) {
            return jedis.ping().equals("PONG");
        } catch (JedisException notYet) {
            return false;
        }
    }

    private void awaitAgreement() {
        Await.until("all slot maps agree", WAIT_TIMEOUT, () -> {
            List<List<String>> slotMaps = new ArrayList<>();
            for (Endpoint endpoint : endpoints()) {
                try {
                    slotMaps.add(Servers.slotOwners(endpoint));
                } catch (JedisException | AssertionError notYet) {
                    return false;
                }
            }
            return slotMaps.stream().distinct().count() == 1;
        });
        Await.until(
                "every master has an online replica",
                WAIT_TIMEOUT,
                () -> endpoints().stream().filter(RedisServers::hasReplica).count() == MASTERS);
    }

    private static boolean hasReplica(Endpoint server) {
        try (Jedis jedis = new Jedis(server.host(), server.port())) {
            return jedis.clusterInfo().contains("cluster_state:ok")
                    && jedis.info("replication").contains("state=online");
        } catch (JedisException notYet) {
            return false;
        }
    }

    @Override
    public int size() {
        return CLUSTERED;
    }

    @Override
    public Endpoint endpoint(int server) {
        return Endpoint.local(port(server));
    }

    @Override
    public List<Endpoint> standaloneEndpoints() {
        return List.of(endpoint(CLUSTERED));
    }

    /** Returns a server that is currently a master, but never the first server. */
    @Override
    public int victim() {
        List<String> owners = Servers.slotOwners(endpoint(0));
        int victim = MASTERS - 1;
        for (int server = 1; server < CLUSTERED; server++) {
            if (owners.contains(endpoint(server).toString())) {
                victim = server;
            }
        }
        return victim;
    }

    /** Returns true, because commands fail while Redis elects a new master. */
    @Override
    public boolean mayFailDuringFailover() {
        return true;
    }

    @Override
    public void kill(int server) {
        processes[server].destroyForcibly().onExit().join();
    }

    @Override
    public void recreate() throws IOException, InterruptedException {
        close();
        startCluster();
    }

    @Override
    public void close() {
        for (Process process : processes) {
            process.destroyForcibly().onExit().join();
        }
    }
}
