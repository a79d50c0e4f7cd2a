package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.memory.MachineMemory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Makes each field of {@code INFO} change, or states why it is constant. A new field must be added to a table. */
@Tag("slow")
class InfoFieldsTest {

    private static final Map<String, String> CONSTANT = Map.ofEntries(
            Map.entry("redis_version murmur_version", "of this build"),
            Map.entry("os arch_bits executable mem_allocator process_id total_system_memory", "of this process"),
            Map.entry("murmur_cluster", "of this cluster"),
            Map.entry("uptime_in_days", "derived from uptime_in_seconds"),
            Map.entry("run_id master_replid", "identifiers"),
            Map.entry("role master_failover_state", "every node accepts writes, so there is no failover"),
            Map.entry("master_repl_offset", "no node has a PSYNC stream"),
            Map.entry("aof_enabled", "every write goes to the commit log"),
            Map.entry("aof_rewrite_in_progress rdb_bgsave_in_progress async_loading", "these operations do not exist"));

    /** An event, and the fields that it changes. */
    enum Change {
        OTHER_NODE("murmur_node tcp_port io_threads_active maxclients"),
        OTHER_PORT("redis_mode cluster_enabled"),
        CLIENTS("connected_clients total_connections_received rejected_connections blocked_clients tracking_clients"
                + " tracking_total_keys tracking_total_items tracking_total_prefixes pubsub_channels pubsub_patterns"
                + " pubsubshard_channels murmur_protocol_errors"),
        COMMANDS("server_time_usec uptime_in_seconds total_commands_processed instantaneous_ops_per_sec"
                + " total_net_input_bytes total_net_output_bytes instantaneous_input_kbps instantaneous_output_kbps"
                + " keyspace_hits keyspace_misses expired_keys total_error_replies errorstat_ERR cmdstat_set"
                + " latency_percentiles_usec_set murmur_cache_stats_default murmur_cache_memory_default db0"
                + " murmur_memory_hits murmur_stored_bytes murmur_pending_calls used_cpu_sys used_cpu_user"),
        ALLOCATION("used_memory used_memory_rss used_memory_peak"),
        SIZE_LIMIT("maxmemory maxmemory_policy evicted_keys murmur_memory_misses"),
        REPLICA_STOPS("connected_slaves"),
        WRITE_FAILS("aof_last_write_status"),
        NO_RING("loading");

        private final String fields;

        Change(String fields) {
            this.fields = fields;
        }

        List<String> fields() {
            return List.of(fields.split(" "));
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    @TempDir
    private Path folder = Path.of(".");

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final List<ByteBuffer> allocated = new ArrayList<>();
    private int keys;

    @AfterEach
    void closeResources() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    private TestCluster start(Map<String, String> settings, String... names) throws Exception {
        TestCluster cluster = TestCluster.started(folder, settings, names);
        resources.add(cluster);
        return cluster;
    }

    private RespClient connect(int port, String... commands) throws IOException {
        RespClient client = new RespClient(port);
        resources.add(client);
        for (String command : commands) {
            client.sendRaw((command + "\r\n").getBytes(StandardCharsets.US_ASCII));
        }
        return client;
    }

    private static Map<String, String> info(RespClient client) throws IOException {
        Map<String, String> fields = new TreeMap<>();
        client.run("INFO everything")
                .lines()
                .map(line -> line.split(":", 2))
                .filter(parts -> parts.length == 2)
                .forEach(parts -> fields.put(parts[0], parts[1]));
        return fields;
    }

    @ParameterizedTest
    @EnumSource
    void fieldsFollowTheState(Change change) throws Exception {
        TestCluster cluster = start(
                Map.of("resp.max-connections", "8", "storage.memtable-bytes", "64KiB", "storage.row-cache-bytes", "0"),
                change == Change.REPLICA_STOPS ? new String[] {"a", "b"} : new String[] {"a"});
        Node node = cluster.node("a");
        RespClient observer = connect(node.respPort());
        Map<String, String> before = info(observer);
        RespClient writer = connect(node.respPort());
        Step repeated = () -> {};
        switch (change) {
            case OTHER_NODE, NO_RING -> {
                cluster.add("b");
                Node other = cluster.start("b", "shards", "1", "resp.max-connections", "9", "seeds", "127.0.0.1:1");
                observer = connect(other.respPort());
            }
            case OTHER_PORT -> observer = connect(node.clusterModePort());
            case CLIENTS -> openClients(node.respPort());
            case COMMANDS -> {
                assertThat(writer.run("CONFIG SET notify-keyspace-events Ex")).isEqualTo("OK");
                repeated = () -> sendCommands(writer);
            }
            case ALLOCATION -> repeated = () -> allocated.add(ByteBuffer.allocateDirect(8 << 20));
            case SIZE_LIMIT -> {
                assertThat(writer.run("CONFIG SET maxmemory 1mb maxmemory-policy allkeys-random"))
                        .isEqualTo("OK");
                repeated = () -> {
                    writer.run("SET key" + keys + " " + "v".repeat(900) + keys++);
                    writer.run("SETRANGE large" + keys + " 0 " + randomText());
                    writer.run("GET key" + keys / 2);
                };
            }
            case REPLICA_STOPS -> cluster.stop("b");
            case WRITE_FAILS -> repeated = () -> node.store().diskSpace().onLogWrite(false);
        }

        awaitChanges(change.fields(), before, observer, repeated);
    }

    private String randomText() {
        byte[] bytes = new byte[24 << 10];
        new Random(keys).nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private void openClients(int port) throws IOException {
        assertThat(connect(port, "*x").receive()).contains("Protocol error");
        connect(port, "BLPOP queue 0");
        connect(port, "HELLO 3", "CLIENT TRACKING on", "GET key");
        connect(port, "HELLO 3", "CLIENT TRACKING on BCAST PREFIX p");
        assertThat(connect(port, "SUBSCRIBE a", "PSUBSCRIBE b*", "SSUBSCRIBE c").receive())
                .contains("subscribe");
        for (int extra = 0; extra < 8; extra++) {
            connect(port);
        }
    }

    /** Sends commands without waiting for their replies, so that some are in flight during the next INFO. */
    private void sendCommands(RespClient writer) throws IOException {
        String commands =
                "SET key%d value\r\nGET key0\r\nGET none\r\nGET\r\nSET brief%1$d 1 PX 1\r\n".formatted(keys++);
        writer.sendRaw(commands.repeat(20).getBytes(StandardCharsets.US_ASCII));
    }

    private static void awaitChanges(List<String> fields, Map<String, String> before, RespClient observer, Step step) {
        List<String> unchanged = new ArrayList<>(fields);
        try {
            Await.until("all fields have changed", () -> {
                try {
                    step.run();
                    Map<String, String> now = info(observer);
                    unchanged.removeIf(field -> !Objects.equals(before.get(field), now.get(field)));
                    return unchanged.isEmpty();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (AssertionError e) {
            throw new AssertionError("unchanged: " + unchanged, e);
        }
    }

    @Test
    void everyFieldIsInATableAndDescribesTheProcessAndItsReplicas() throws Exception {
        TestCluster cluster = start(Map.of(), "a", "b");
        RespClient client = connect(cluster.node("a").respPort());
        long peakBefore = MachineMemory.readProcStatus("VmHWM").orElseThrow();
        Map<String, String> info = info(client);

        assertThat(info.keySet().stream().map(field -> field.replaceFirst("_human$", "")))
                .isSubsetOf(Stream.concat(
                                CONSTANT.keySet().stream().flatMap(fields -> Stream.of(fields.split(" "))),
                                Stream.of(Change.values()).flatMap(change -> change.fields().stream()))
                        .toList());
        long resident = MachineMemory.readProcStatus("VmRSS").orElseThrow();
        assertThat(Long.valueOf(info.get("used_memory_rss"))).isCloseTo(resident, withinPercentage(10));
        assertThat(Long.valueOf(info.get("used_memory_peak"))).isCloseTo(peakBefore, withinPercentage(10));
        assertThat(info).containsEntry("connected_slaves", "1");
    }

    /** Redisson follows each lock's script with a {@code WAIT} for all replicas that {@code INFO} reports. */
    @Test
    void reportsOnlyAsManyReplicasAsWaitCanConfirm() throws Exception {
        TestCluster cluster = start(Map.of(), "a", "b", "c", "d", "e");
        RespClient client = connect(cluster.node("a").respPort());
        assertThat(info(client)).containsEntry("connected_slaves", "2");
        assertThat(client.run("WAIT 2 0")).isEqualTo("2");
        client.run("SET key value");
        assertThat(client.run("WAIT 2 0")).isEqualTo("2");

        cluster.node("a").cacheAdmin().create("single", List.of("replicas=1")).join();
        assertThat(client.run("MURMUR CACHE single")).isEqualTo("OK");
        assertThat(info(client)).containsEntry("connected_slaves", "0");
        RespClient idle = connect(cluster.node("a").respPort());
        idle.run("MURMUR CACHE single");
        assertThat(idle.run("WAIT 2 0")).isEqualTo("0");

        RespClient other = connect(cluster.node("a").respPort());
        Map<String, String> before = info(other);
        cluster.stop("e");
        awaitChanges(List.of("connected_slaves"), before, other, () -> {});
        assertThat(info(other)).containsEntry("connected_slaves", "1");
    }
}
