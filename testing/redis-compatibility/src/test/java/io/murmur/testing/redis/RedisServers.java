package io.murmur.testing.redis;

import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A Redis Cluster of three masters and three replicas, plus a standalone Redis for non-cluster clients. */
final class RedisServers implements Servers {

    private static final int MASTERS = 3;
    private static final int CLUSTERED = 2 * MASTERS;

    private final Path folder;
    private RedisDeployment cluster;
    private RedisDeployment standalone;

    /** The ports of the Cluster, including those of killed servers. */
    private List<Integer> ports;

    RedisServers(Path folder) throws IOException {
        this.folder = folder;
        start();
    }

    private void start() throws IOException {
        RedisDeployment.Builder builder = RedisDeployment.of(RedisRelease.REDIS_7_0, folder)
                .options("--appendonly", "yes", "--cluster-node-timeout", "1000");
        standalone = builder.standalone();
        cluster = builder.cluster(MASTERS, 1);
        ports = cluster.ports();
    }

    @Override
    public int size() {
        return CLUSTERED;
    }

    @Override
    public Endpoint endpoint(int server) {
        return Endpoint.local(ports.get(server));
    }

    @Override
    public List<Endpoint> standaloneEndpoints() {
        return List.of(Endpoint.local(standalone.master()));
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
        cluster.kill(ports.get(server));
    }

    @Override
    public void recreate() throws IOException {
        close();
        start();
    }

    @Override
    public void close() {
        cluster.close();
        standalone.close();
    }
}
