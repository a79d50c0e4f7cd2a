package io.murmur.benchmarks.peers.cacheable;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.NearCacheConfig;
import com.hazelcast.core.HazelcastInstance;
import io.murmur.benchmarks.common.RedisProcesses;
import io.murmur.benchmarks.peers.HazelcastServers;
import io.murmur.benchmarks.peers.hazelcast.HazelcastMember;
import io.murmur.client.CacheOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.node.demo.LocalCluster;
import io.murmur.spring.MurmurCacheManager;
import io.murmur.spring.MurmurProperties;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentMap;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.cache.CacheManager;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.util.unit.DataSize;

/** The local servers of one cache, and a Spring cache manager that is connected to them. */
final class CacheServers implements Closeable {

    private static final int MEMBERS = 3;
    private static final long NEAR_BYTES = 64 << 20;

    private final List<Runnable> parts = new ArrayList<>();
    private final CacheManager manager;

    private CacheServers(Starting starting) throws Exception {
        try {
            this.manager = starting.start(parts);
        } catch (Exception e) {
            close();
            throw e;
        }
    }

    private interface Starting {
        /** Starts the servers, and adds cleanup actions to {@code parts}. They run in reverse order. */
        CacheManager start(List<Runnable> parts) throws Exception;
    }

    CacheManager manager() {
        return manager;
    }

    /** Starts three Murmur nodes with fsync and one shard each. The optional near cache may be 1 s stale. */
    static CacheServers murmur(Path folder, int port, ConsistencyLevel reads, boolean isNear) throws Exception {
        return new CacheServers(parts -> {
            LocalCluster cluster =
                    new LocalCluster(folder, port, MEMBERS, MEMBERS, List.of("--set", "shards=1"), List.of());
            parts.add(cluster::close);
            cluster.prepareFolder();
            cluster.checkPorts();
            cluster.startFounders();
            for (int node = 0; node < MEMBERS; node++) {
                cluster.awaitReady(node);
            }
            MurmurClient client =
                    MurmurClient.builder().seed(cluster.address(0)).build();
            parts.add(client::close);
            client.createCache(CachedMethod.CACHE, CacheOptions.defaults().readConsistency(reads));
            MurmurProperties properties = new MurmurProperties();
            MurmurProperties.CacheProperties own = new MurmurProperties.CacheProperties();
            own.setNearBytes(DataSize.ofBytes(isNear ? NEAR_BYTES : 0));
            own.setNearStaleness(Duration.ofSeconds(1));
            properties.setCaches(Map.of(CachedMethod.CACHE, own));
            MurmurCacheManager caches = new MurmurCacheManager(client, properties);
            parts.add(caches::destroy);
            return caches;
        });
    }

    /** Starts three members that each store every value in memory. Reads go to the key's primary. */
    static CacheServers hazelcast(int port, boolean isNear) throws Exception {
        return new CacheServers(parts -> {
            List<String> members = List.of("127.0.0.1:" + port, "127.0.0.1:" + (port + 1), "127.0.0.1:" + (port + 2));
            List<BufferedReader> outputs = new ArrayList<>();
            for (int member = 0; member < MEMBERS; member++) {
                Process process = member(port + member, members);
                parts.add(() -> process.destroyForcibly().onExit().join());
                outputs.add(process.inputReader());
            }
            for (BufferedReader output : outputs) {
                String line = output.readLine();
                while (!"ready".equals(line)) {
                    if (line == null) {
                        throw new IOException("a Hazelcast member exited during startup");
                    }
                    line = output.readLine();
                }
            }
            ClientConfig config = new ClientConfig().setClusterName(HazelcastMember.CLUSTER);
            config.setProperty("hazelcast.phone.home.enabled", "false");
            config.getNetworkConfig().setAddresses(members);
            if (isNear) {
                config.addNearCacheConfig(
                        new NearCacheConfig(HazelcastMember.MAP).setInMemoryFormat(InMemoryFormat.OBJECT));
            }
            HazelcastInstance client = HazelcastClient.newHazelcastClient(config);
            parts.add(client::shutdown);
            return over(client.getMap(HazelcastMember.MAP));
        });
    }

    private static CacheManager over(ConcurrentMap<Object, Object> map) {
        SimpleCacheManager caches = new SimpleCacheManager();
        caches.setCaches(List.of(new ConcurrentMapCache(CachedMethod.CACHE, map, false)));
        caches.initializeCaches();
        return caches;
    }

    private static Process member(int port, List<String> members) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-Xmx1g");
        command.addAll(HazelcastServers.OPENED);
        command.addAll(List.of(
                "-cp",
                System.getProperty("java.class.path"),
                HazelcastMember.class.getName(),
                Integer.toString(port),
                String.join(",", members)));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    /** Starts one Redis server without persistence. */
    static CacheServers redisson(Path folder, int port) throws Exception {
        return new CacheServers(parts -> {
            parts.add(RedisProcesses.one(folder, port, RedisProcesses.Appending.NO)::close);
            Config config = new Config();
            config.useSingleServer().setAddress("redis://127.0.0.1:" + port);
            RedissonClient client = Redisson.create(config);
            parts.add(client::shutdown);
            return over(client.getMap(CachedMethod.CACHE));
        });
    }

    /** Creates an in-process cache with a size limit and a TTL. */
    static CacheServers caffeine() throws Exception {
        return new CacheServers(parts -> {
            CaffeineCacheManager caches = new CaffeineCacheManager(CachedMethod.CACHE);
            caches.setCacheSpecification("maximumSize=100000,expireAfterWrite=10m");
            return caches;
        });
    }

    @Override
    public void close() {
        for (int part = parts.size() - 1; part >= 0; part--) {
            parts.get(part).run();
        }
    }
}
