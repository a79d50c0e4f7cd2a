package io.murmur.testing.redis;

import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import redis.clients.jedis.exceptions.JedisException;

/** Three Murmur node processes, each of which serves both standalone and cluster clients. */
final class MurmurServers implements Servers {

    private static final int NODES = 3;
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

    private final LocalCluster cluster;

    private MurmurServers(LocalCluster cluster) {
        this.cluster = cluster;
    }

    static MurmurServers start(Path folder) throws IOException, InterruptedException {
        LocalCluster cluster =
                NodeProcesses.builder(folder, NODES).jvmOptions("-Xmx512m").build();
        MurmurServers servers = new MurmurServers(cluster);
        servers.startCluster();
        return servers;
    }

    private void startCluster() throws IOException, InterruptedException {
        cluster.startEmpty();
        Await.until("all nodes report the same complete slot map", WAIT_TIMEOUT, () -> {
            try {
                List<List<String>> slotMaps =
                        endpoints().stream().map(Servers::slotOwners).distinct().toList();
                return slotMaps.size() == 1 && slotMaps.get(0).containsAll(slotMapAddresses());
            } catch (JedisException | AssertionError notYet) {
                return false;
            }
        });
    }

    @Override
    public int size() {
        return NODES;
    }

    @Override
    public Endpoint endpoint(int server) {
        return Endpoint.local(cluster.clusterModePort(server));
    }

    @Override
    public List<Endpoint> endpointsOf(int server) {
        return List.of(endpoint(server), standaloneEndpoints().get(server));
    }

    private List<String> slotMapAddresses() {
        return endpoints().stream().map(Endpoint::toString).toList();
    }

    @Override
    public List<Endpoint> standaloneEndpoints() {
        return IntStream.range(0, NODES)
                .map(cluster::respPort)
                .mapToObj(Endpoint::local)
                .toList();
    }

    /** Returns the first node in the slot map, because some clients mishandle the failure of only that node. */
    @Override
    public int victim() {
        String first = Servers.slotOwners(endpoint(0)).get(0);
        return slotMapAddresses().indexOf(first);
    }

    @Override
    public boolean mayFailDuringFailover() {
        return false;
    }

    @Override
    public void kill(int server) {
        cluster.kill(server);
    }

    @Override
    public void recreate() throws IOException, InterruptedException {
        cluster.close();
        startCluster();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
