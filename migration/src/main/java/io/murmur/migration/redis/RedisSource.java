package io.murmur.migration.redis;

import static io.murmur.migration.redis.RedisConnection.text;

import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.StateFiles;
import io.murmur.model.Slots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * Finds the current masters of a Redis or Valkey deployment: a standalone server, a master behind Sentinel, or a
 * Cluster. Connects when it is first used. Thread-safe.
 */
public final class RedisSource implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final RedisLogin login;
    private final ServerConnections connections;
    private final @Nullable SentinelGroup sentinels;

    /** The given address. Empty with Sentinel. */
    private final List<HostAndPort> seeds;

    private @Nullable Boolean isCluster;
    private @Nullable Boolean isBeforeVersion7;
    private @Nullable Path nodesFile;

    /** The addresses in {@link #nodesFile}. */
    private Set<HostAndPort> recordedNodes = Set.of();

    /** The last usable reply to {@code CLUSTER NODES}, starting with the node that sent it. */
    private List<ClusterNodeLine> clusterNodes = List.of();

    /**
     * A master and the hash slots that it owns. A slot whose keys are moving belongs to its old owner.
     *
     * @param nodeIds the Cluster IDs of the master and its replicas, or "master" without Cluster
     * @param slots must not be modified
     */
    public record Shard(HostAndPort master, Set<String> nodeIds, BitSet slots) {}

    /** Creates the source for a standalone server or any node of a Cluster. A replica stands for its master. */
    public RedisSource(HostAndPort address, RedisLogin login) {
        this(List.of(address), null, login);
    }

    /** Creates the source for a master that Sentinels monitor. */
    public RedisSource(List<HostAndPort> sentinels, String masterName, RedisLogin sentinelLogin, RedisLogin login) {
        this(List.of(), new SentinelGroup(sentinels, masterName, sentinelLogin), login);
    }

    private RedisSource(List<HostAndPort> seeds, @Nullable SentinelGroup sentinels, RedisLogin login) {
        this.seeds = seeds;
        this.sentinels = sentinels;
        this.login = login;
        this.connections = new ServerConnections(login, TIMEOUT);
    }

    public RedisLogin login() {
        return login;
    }

    /** Opens a connection, which the caller closes. */
    public RedisConnection connect(HostAndPort address) throws IOException {
        return new RedisConnection(address, login);
    }

    /**
     * Keeps the addresses of a Cluster's nodes in a file, and uses those that it already has. A later process then
     * finds the Cluster even if the given node is gone.
     */
    public synchronized void recordNodesIn(Path file) throws IOException {
        nodesFile = file;
        if (Files.exists(file)) {
            recordedNodes = StateFiles.readText(file, "Delete it, and run the command again")
                    .lines()
                    .map(HostAndPort::from)
                    .collect(Collectors.toSet());
            isCluster = true;
        }
    }

    private void recordNodes() throws IOException {
        Set<HostAndPort> live = new HashSet<>(liveNodes());
        if (nodesFile != null && !live.equals(recordedNodes)) {
            StateFiles.replaceDurably(
                    nodesFile, live.stream().map(HostAndPort::toString).collect(Collectors.joining("\n")));
            recordedNodes = live;
        }
    }

    private List<HostAndPort> liveNodes() {
        return clusterNodes.stream()
                .filter(ClusterNodeLine::isLive)
                .map(ClusterNodeLine::address)
                .toList();
    }

    /** Returns whether the source is a Cluster. Only the first call asks the server. */
    public synchronized boolean isCluster() throws IOException {
        if (sentinels != null) {
            return false;
        }
        if (isCluster == null) {
            Map<String, String> info = info(seeds.getFirst(), "default");
            if (info.containsKey("sentinel_masters")) {
                throw new MigrationException(seeds.getFirst() + " is a Sentinel. Give the name of its master as well");
            }
            isCluster = "1".equals(info.get("cluster_enabled"));
        }
        return isCluster;
    }

    /**
     * Returns whether the source lacks {@code PEXPIRETIME}, and sends relative expiries to its replicas. Only the first
     * call asks the server.
     */
    public synchronized boolean isBeforeVersion7() throws IOException {
        if (isBeforeVersion7 == null) {
            isBeforeVersion7 = info(masters().getFirst(), "server")
                    .getOrDefault("redis_version", "")
                    .matches("[0-6]\\..*");
        }
        return isBeforeVersion7;
    }

    /**
     * Asks for the current shards, including masters that have no slots yet. Each slot is in exactly one of them.
     *
     * @throws IOException if a slot has no live master, as during a failover
     */
    public synchronized List<Shard> shards() throws IOException {
        if (isCluster()) {
            return clusterShards();
        }
        BitSet slots = new BitSet();
        slots.set(0, Slots.COUNT);
        HostAndPort master = sentinels == null ? masterOf(seeds.getFirst()) : confirmed(sentinels.master());
        return List.of(new Shard(master, Set.of("master"), slots));
    }

    /** Asks for the addresses of the current {@link #shards}. */
    public List<HostAndPort> masters() throws IOException {
        return shards().stream().map(Shard::master).toList();
    }

    /** Returns the replicas that Sentinel or the Cluster may promote. Call {@link #shards} first. */
    synchronized List<HostAndPort> replicas() throws IOException {
        if (sentinels != null) {
            return sentinels.replicas();
        }
        return clusterNodes.stream()
                .filter(node -> node.flags().contains("slave") && node.isLive())
                .map(ClusterNodeLine::address)
                .toList();
    }

    private HostAndPort confirmed(HostAndPort master) throws IOException {
        if (!isMaster(info(master, "replication"))) {
            throw new IOException("the Sentinels name " + master + " as the master, but it is a replica");
        }
        return master;
    }

    private HostAndPort masterOf(HostAndPort start) throws IOException {
        Set<HostAndPort> visited = new HashSet<>();
        for (HostAndPort server = start; visited.add(server); ) {
            Map<String, String> info = info(server, "replication");
            if (isMaster(info)) {
                return server;
            }
            server = new HostAndPort(info.get("master_host"), Integer.parseInt(info.getOrDefault("master_port", "0")));
        }
        throw new IOException("the servers " + visited + " are all replicas");
    }

    static boolean isMaster(Map<String, String> info) {
        return "master".equals(info.get("role"));
    }

    private Map<String, String> info(HostAndPort server, String section) throws IOException {
        return connections.run(server, connection -> connection.info(section));
    }

    /** Asks the node that replied last time, so that the answers do not alternate while nodes disagree. */
    private List<Shard> clusterShards() throws IOException {
        Set<HostAndPort> candidates = new LinkedHashSet<>(liveNodes());
        candidates.addAll(seeds);
        candidates.addAll(recordedNodes);
        List<IOException> failures = new ArrayList<>();
        for (HostAndPort candidate : candidates) {
            try {
                List<ClusterNodeLine> nodes = new ArrayList<>(nodesKnownTo(candidate));
                nodes.sort(Comparator.comparing(node -> !node.flags().contains("myself")));
                if (clusterNodes.isEmpty()) {
                    // Even a reply without all slots names other nodes to ask.
                    clusterNodes = nodes;
                }
                List<Shard> shards = toShards(nodes);
                clusterNodes = nodes;
                recordNodes();
                return shards;
            } catch (MigrationException e) {
                throw e;
            } catch (IOException e) {
                failures.add(e);
            }
        }
        throw failures.getFirst();
    }

    private List<ClusterNodeLine> nodesKnownTo(HostAndPort node) throws IOException {
        return ClusterNodeLine.parseAll(
                connections.run(node, connection -> text(connection.call("CLUSTER", "NODES"))), node);
    }

    static List<Shard> toShards(List<ClusterNodeLine> nodes) throws IOException {
        List<Shard> shards = new ArrayList<>();
        BitSet owned = new BitSet();
        for (ClusterNodeLine master : nodes) {
            if (master.flags().contains("master") && master.isLive()) {
                if (owned.intersects(master.slots())) {
                    throw new IOException("the Cluster has two masters for a slot of " + master.address());
                }
                owned.or(master.slots());
                Set<String> ids = new HashSet<>(Set.of(master.id()));
                nodes.stream()
                        .filter(node -> node.masterId().equals(master.id()))
                        .forEach(replica -> ids.add(replica.id()));
                shards.add(new Shard(master.address(), Set.copyOf(ids), master.slots()));
            }
        }
        if (owned.cardinality() < Slots.COUNT) {
            throw new IOException("the Cluster has no live master for slot " + owned.nextClearBit(0));
        }
        shards.sort(Comparator.comparing(shard -> shard.master().toString()));
        return List.copyOf(shards);
    }

    /** Returns the slots that a Cluster node itself claims, without those whose keys are moving away. */
    synchronized BitSet stableSlots(HostAndPort node) throws IOException {
        BitSet slots = new BitSet();
        for (ClusterNodeLine line : nodesKnownTo(node)) {
            if (line.flags().contains("myself")) {
                slots.or(line.slots());
                slots.andNot(line.leavingSlots());
            }
        }
        return slots;
    }

    /** Returns the node in a {@code MOVED} or {@code ASK} reply of {@code sender}, by host name if it has one. */
    synchronized HostAndPort redirectTarget(ErrorReplyException redirect, HostAndPort sender) {
        String reply = String.valueOf(redirect.getMessage());
        HostAndPort named = HostAndPort.from(reply.substring(reply.lastIndexOf(' ') + 1));
        return clusterNodes.stream()
                .filter(node ->
                        node.ip().equals(named.getHost()) && node.address().getPort() == named.getPort())
                .map(ClusterNodeLine::address)
                .findFirst()
                .orElse(named.getHost().isEmpty() ? new HostAndPort(sender.getHost(), named.getPort()) : named);
    }

    @Override
    public synchronized void close() {
        connections.close();
        if (sentinels != null) {
            sentinels.close();
        }
    }

    /** Returns the given addresses, without credentials. */
    @Override
    public String toString() {
        return String.valueOf(sentinels == null ? seeds.getFirst() : sentinels);
    }
}
