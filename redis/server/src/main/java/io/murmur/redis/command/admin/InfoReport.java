package io.murmur.redis.command.admin;

import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.monitor.CommandLatencies;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.monitor.Throughput;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.Subscriptions.Kind;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Builds the INFO reply, using Redis' field names wherever Murmur has an equivalent, and omitting all others. */
public final class InfoReport {

    /**
     * The Redis version reported to clients. They use it to enable features: Jedis requires 7.4 for client-side
     * caching.
     */
    public static final String REDIS_VERSION = "7.4.0";

    private static final List<String> DEFAULT_SECTIONS = List.of(
            "server",
            "clients",
            "memory",
            "persistence",
            "stats",
            "replication",
            "cpu",
            "errorstats",
            "cluster",
            "keyspace");

    private static final List<String> EXTRA_SECTIONS = List.of("commandstats", "latencystats");
    private static final List<String> SENTINEL_SECTIONS = List.of("server", "clients", "stats", "cpu", "sentinel");

    private final ClientSession.Connection connection;
    private final NodeInfo nodeInfo;
    private final Clients clients;
    private final Statistics statistics;
    private final long pendingRequests;
    private final CacheInfo caches;
    private final long replicas;
    private final String serverId;

    InfoReport(
            ClientSession.Connection connection,
            NodeInfo nodeInfo,
            Clients clients,
            Statistics statistics,
            long pendingRequests,
            CacheInfo caches,
            long replicas) {
        this.connection = connection;
        this.nodeInfo = nodeInfo;
        this.clients = clients;
        this.statistics = statistics;
        this.pendingRequests = pendingRequests;
        this.caches = caches;
        this.replicas = replicas;
        this.serverId = nodeInfo.serverId(connection.mode() == ServerMode.STANDALONE);
    }

    /**
     * Returns the text of the INFO reply.
     *
     * @param requestedSections lowercase section names, or an empty list for the default sections
     * @param sentinel the fields of the section {@code sentinel}
     */
    String text(List<String> requestedSections, Map<String, Object> sentinel) {
        StringBuilder report = new StringBuilder();
        for (String section : sections(requestedSections, connection.mode())) {
            Map<String, Object> lines = section.equals("sentinel") ? sentinel : section(section);
            if (report.length() > 0) {
                report.append("\r\n");
            }
            report.append("# ")
                    .append(section.substring(0, 1).toUpperCase(Locale.ROOT))
                    .append(section.substring(1))
                    .append("\r\n");
            lines.forEach((name, value) ->
                    report.append(name).append(':').append(value).append("\r\n"));
        }
        return report.toString();
    }

    /** Returns whether one of the requested sections reports the number or the size of the keys. */
    static boolean countsKeys(List<String> requestedSections, ServerMode mode) {
        Set<String> sections = sections(requestedSections, mode);
        return sections.contains("memory") || sections.contains("keyspace");
    }

    /** Returns the names of the sections that a request selects. */
    static Set<String> sections(List<String> requestedSections, ServerMode mode) {
        List<String> defaults = mode == ServerMode.SENTINEL ? SENTINEL_SECTIONS : DEFAULT_SECTIONS;
        List<String> extras = mode == ServerMode.SENTINEL ? List.of() : EXTRA_SECTIONS;
        Set<String> sections = new LinkedHashSet<>();
        if (requestedSections.isEmpty()) {
            sections.addAll(defaults);
        }
        for (String section : requestedSections) {
            switch (section) {
                case "default" -> sections.addAll(defaults);
                case "all", "everything" -> {
                    sections.addAll(defaults);
                    sections.addAll(extras);
                }
                default -> {
                    if (defaults.contains(section) || extras.contains(section)) {
                        sections.add(section);
                    }
                }
            }
        }
        return sections;
    }

    private Map<String, Object> section(String name) {
        Map<String, Object> lines = new LinkedHashMap<>();
        switch (name) {
            case "server" -> server(lines);
            case "clients" -> clients(lines);
            case "memory" -> memory(lines);
            case "persistence" -> persistence(lines);
            case "stats" -> stats(lines);
            case "replication" -> replication(lines);
            case "cpu" -> cpu(lines);
            case "cluster" -> lines.put("cluster_enabled", connection.mode().isCluster() ? 1 : 0);
            case "errorstats" ->
                statistics.errors().forEach((code, count) -> lines.put("errorstat_" + code, "count=" + count));
            case "commandstats" -> commands(lines);
            case "latencystats" -> latencies(lines);
            default -> caches.addKeyspace(lines);
        }
        return lines;
    }

    private void server(Map<String, Object> lines) {
        long uptime = TimeUnit.MILLISECONDS.toSeconds(
                ManagementFactory.getRuntimeMXBean().getUptime());
        lines.put("redis_version", REDIS_VERSION);
        lines.put("redis_mode", connection.mode().text());
        lines.put("murmur_version", nodeInfo.profile().release());
        lines.put("murmur_cluster", nodeInfo.profile().cluster());
        lines.put("murmur_node", nodeInfo.profile().name());
        lines.put(
                "os",
                System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                        + System.getProperty("os.arch"));
        lines.put("arch_bits", 64);
        lines.put("process_id", ProcessHandle.current().pid());
        lines.put("run_id", serverId);
        lines.put("tcp_port", connection.localPort());
        lines.put(
                "server_time_usec",
                nodeInfo.clock().wallMicros() - nodeInfo.clock().leadMillis() * 1000);
        lines.put("uptime_in_seconds", uptime);
        lines.put("uptime_in_days", TimeUnit.SECONDS.toDays(uptime));
        lines.put("executable", MemoryCommands.Jvm.EXECUTABLE);
        lines.put("io_threads_active", nodeInfo.profile().shards() > 1 ? 1 : 0);
    }

    private void clients(Map<String, Object> lines) {
        lines.put("connected_clients", clients.openCount());
        lines.put("maxclients", clients.maxCount());
        lines.put("blocked_clients", clients.blockedCount());
        lines.put("tracking_clients", clients.tracking().clients());
        lines.put("murmur_pending_calls", pendingRequests);
    }

    private void memory(Map<String, Object> lines) {
        long maxMemory = caches.memoryConfig().maxMemory();
        // Alerts divide used_memory by maxmemory, so both must measure the same thing.
        long used = maxMemory == 0 ? MemoryCommands.allocatedBytes() : caches.bytesTowardLimit();
        putSize(lines, "used_memory", used);
        nodeInfo.residentBytes().ifPresent(bytes -> putSize(lines, "used_memory_rss", bytes));
        nodeInfo.peakResidentBytes().ifPresent(bytes -> putSize(lines, "used_memory_peak", bytes));
        lines.put("murmur_stored_bytes", nodeInfo.storedBytes());
        putSize(lines, "total_system_memory", MemoryCommands.Jvm.SYSTEM_BYTES);
        putSize(lines, "maxmemory", maxMemory);

        lines.put("maxmemory_policy", caches.memoryConfig().policy());
        lines.put("mem_allocator", "jvm");
        caches.addMemory(lines);
    }

    private static void putSize(Map<String, Object> lines, String name, long bytes) {
        lines.put(name, bytes);
        lines.put(name + "_human", human(bytes));
    }

    /** Formats a size exactly as Redis does, because tools parse it. */
    private static String human(long bytes) {
        String[] units = {"B", "K", "M", "G", "T"};
        double amount = bytes;
        int unit = 0;
        while (amount >= 1024 && unit < units.length - 1) {
            amount /= 1024;
            unit++;
        }
        return unit == 0 ? bytes + "B" : String.format(Locale.ROOT, "%.2f%s", amount, units[unit]);
    }

    private void persistence(Map<String, Object> lines) {
        lines.put("loading", nodeInfo.isReady() ? 0 : 1);
        lines.put("async_loading", 0);
        lines.put("rdb_bgsave_in_progress", 0);
        lines.put("aof_enabled", 1);
        lines.put("aof_rewrite_in_progress", 0);
        lines.put("aof_last_write_status", nodeInfo.isDiskWritable() ? "ok" : "err");
    }

    private void stats(Map<String, Object> lines) {
        lines.put("total_connections_received", statistics.connections());
        lines.put("total_commands_processed", statistics.calls());
        Throughput.Amount perSecond = statistics.throughput().perSecond();
        lines.put("instantaneous_ops_per_sec", Math.round(perSecond.commands()));
        lines.put("total_net_input_bytes", statistics.bytesIn());
        lines.put("total_net_output_bytes", statistics.bytesOut());
        lines.put("instantaneous_input_kbps", kilobytes(perSecond.bytesIn()));
        lines.put("instantaneous_output_kbps", kilobytes(perSecond.bytesOut()));
        lines.put("rejected_connections", statistics.rejectedConnections());
        caches.addStats(lines);
        lines.put("murmur_memory_hits", nodeInfo.memoryHits());
        lines.put("murmur_memory_misses", nodeInfo.memoryMisses());
        lines.put("pubsub_channels", clients.channels().names(Kind.CHANNEL).size());
        lines.put("pubsub_patterns", clients.channels().names(Kind.PATTERN).size());
        lines.put("pubsubshard_channels", clients.channels().names(Kind.SHARDED).size());
        lines.put("tracking_total_keys", clients.tracking().keys());
        lines.put("tracking_total_items", clients.tracking().items());
        lines.put("tracking_total_prefixes", clients.tracking().prefixes());
        lines.put("total_error_replies", statistics.totalErrors());
        lines.put("murmur_protocol_errors", statistics.protocolErrors());
    }

    private static String kilobytes(double bytes) {
        return String.format(Locale.ROOT, "%.2f", bytes / 1024);
    }

    /** Adds the replication section. Replication is leaderless, so every node reports itself as a master. */
    private void replication(Map<String, Object> lines) {
        lines.put("role", "master");
        // There are no slaveN lines: clients such as Nchan connect to those addresses, and fail if they find masters.
        lines.put("connected_slaves", replicas);
        lines.put("master_failover_state", "no-failover");
        lines.put("master_replid", serverId);
        lines.put("master_repl_offset", 0);
    }

    private void cpu(Map<String, Object> lines) {
        nodeInfo.cpuTime().ifPresent(time -> {
            lines.put("used_cpu_sys", String.format(Locale.ROOT, "%.6f", time.systemSeconds()));
            lines.put("used_cpu_user", String.format(Locale.ROOT, "%.6f", time.userSeconds()));
        });
    }

    private void latencies(Map<String, Object> lines) {
        statistics.commands().forEach((name, counts) -> {
            CommandLatencies times = counts.histogram();
            if (times.calls() > 0) {
                lines.put(
                        "latency_percentiles_usec_" + name,
                        String.format(
                                Locale.ROOT,
                                "p50=%.3f,p99=%.3f,p99.9=%.3f",
                                times.quantileMicros(0.5),
                                times.quantileMicros(0.99),
                                times.quantileMicros(0.999)));
            }
        });
    }

    private void commands(Map<String, Object> lines) {
        statistics.commands().forEach((name, counts) -> {
            long micros = TimeUnit.NANOSECONDS.toMicros(counts.nanos());
            lines.put(
                    "cmdstat_" + name,
                    String.format(
                            Locale.ROOT,
                            "calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
                            counts.calls(),
                            micros,
                            counts.calls() == 0 ? 0.0 : (double) micros / counts.calls(),
                            counts.rejected(),
                            counts.failed()));
        });
    }
}
