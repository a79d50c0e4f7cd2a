package io.murmur.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.murmur.cli.backup.Backup;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.TestBucket;
import io.murmur.cli.common.Subcommand;
import io.murmur.model.ring.ClusterVersion;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Tests backups against three fake HTTP servers with injected failures. Each has two files, and all own the only
 * partition.
 */
@Timeout(60)
class BackupCreateCommandTest {

    private static final String CONTENT = "table";

    @TempDir
    private Path folder = Path.of(".");

    private final Map<String, HttpServer> servers = new TreeMap<>();
    private final StringWriter out = new StringWriter();

    /** Received requests, as node name and last path segment, such as "c renew". */
    private final List<String> requests = new CopyOnWriteArrayList<>();

    private final Set<String> hanging = ConcurrentHashMap.newKeySet();
    private final Set<String> failing = ConcurrentHashMap.newKeySet();
    private final Set<String> damaged = ConcurrentHashMap.newKeySet();

    /** Adds a partition of a, c and a failing node d. The backup then waits for a and c, however slow they are. */
    private volatile boolean needsAAndC;

    private volatile String laterRing = "{'epoch': 2, 'owners': [['d', 'e', 'f']]}";
    private volatile Map<String, String> nodeIds = Map.of();
    private volatile Map<String, Integer> epochs = Map.of();
    private Duration cleanupDelay = Duration.ofDays(1);

    @AfterEach
    void stop() {
        servers.values().forEach(server -> server.stop(0));
    }

    private int create() throws IOException {
        return create(folder.toString());
    }

    private int create(String location) throws IOException {
        for (String name : needsAAndC ? List.of("a", "b", "c", "d") : List.of("a", "b", "c")) {
            HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.createContext("/", exchange -> respond(name, exchange));
            servers.put(name, server);
        }
        servers.values().forEach(HttpServer::start);
        // Use a long grace period unless a node hangs, so that no node is skipped for being slow.
        String grace = hanging.isEmpty() && epochs.isEmpty() ? "600000" : "500";
        return run(
                new BackupCreateCommand(cleanupDelay),
                location,
                "--token",
                "any-token",
                "--http",
                address("a"),
                "--grace",
                grace);
    }

    private int run(Subcommand command, String... arguments) {
        return new CommandLine(command)
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(out))
                .execute(arguments);
    }

    private String address(String name) {
        return "127.0.0.1:"
                + Objects.requireNonNull(servers.get(name)).getAddress().getPort();
    }

    private void respond(String name, HttpExchange exchange) throws IOException {
        String last = exchange.getRequestURI().getPath().replaceAll(".*/", "");
        String request = name + " " + last;
        requests.add(request);
        if (hanging.contains(request)) {
            return;
        }
        String page = switch (last) {
            case "cluster" ->
                "{'node': 'a', 'epoch': " + epochs.getOrDefault(name, 1) + ", 'nodes': [" + members() + "]}";
            case "caches" -> "{'caches': [{'name': 'default', 'replicas': 3}]}";
            // The ring changes while the snapshots are made.
            case "ring" ->
                requests.contains("a snapshots")
                        ? laterRing
                        : needsAAndC
                                ? "{'clusterVersion': " + ClusterVersion.CURRENT
                                        + ", 'owners': [['a', 'b', 'c'], ['a', 'c', 'd']]}"
                                : "{'clusterVersion': " + ClusterVersion.CURRENT
                                        + ", 'epoch': 1, 'owners': [['a', 'b', 'c']]}";
            case "snapshots", "renew" ->
                "{'id': '1', 'nodeId': '" + nodeIds.getOrDefault(name, name) + "', 'files': [" + file("1.mapdb") + ", "
                        + file("1.facts") + "]}";
            case "1.mapdb", "1.facts" ->
                !exchange.getRequestURI().getQuery().equals("from=0")
                        ? ""
                        : damaged.contains(request) ? "cable" : CONTENT;
            default -> "{}";
        };
        boolean fails = failing.contains(request);
        byte[] bytes =
                (fails ? "{'error': 'no room'}" : page).replace('\'', '"').getBytes(UTF_8);
        exchange.sendResponseHeaders(fails ? 500 : 200, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private String members() {
        return servers.keySet().stream()
                .map(name -> "{'name': '%s', 'id': '%s', 'role': 'member', 'http': '%s'}"
                        .formatted(name, name, address(name)))
                .collect(Collectors.joining(", "));
    }

    private static String file(String name) {
        CRC32C checksum = new CRC32C();
        checksum.update(CONTENT.getBytes(UTF_8));
        return "{'name': '%s', 'bytes': %d, 'crc32c': %d}".formatted(name, CONTENT.length(), checksum.getValue());
    }

    private void assertBackupSkipsB(String reason) throws IOException {
        assertThat(create()).as(out.toString()).isZero();
        assertThat(out.toString())
                .containsPattern("skipped node b: .*" + reason)
                .contains("2 nodes");
        Backup backup = new BackupRepository(folder).read(null);
        assertThat(backup.files())
                .extracting(file -> file.name().charAt(0))
                .containsExactlyInAnyOrder('a', 'a', 'c', 'c');
        assertThat(new BackupRepository(folder).damaged(backup)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"b pause", "b renew"})
    void hungNodeDoesNotExtendPause(String request) throws IOException {
        hanging.add(request);
        needsAAndC = true;
        failing.add("d snapshots");

        assertBackupSkipsB("no response within 500 ms of the other nodes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"b renew", "b resume", "b 1.facts"})
    void failedNodeIsSkippedButStillResumed(String request) throws IOException {
        failing.add(request);

        assertBackupSkipsB("no room");
        assertThat(requests).contains("b resume", "b end");
    }

    @Test
    void skipsMemberWhoseAddressBelongsToAnotherNode() throws IOException {
        nodeIds = Map.of("a", "a", "b", "successor");

        assertBackupSkipsB("now belongs to another node, successor");
        assertThat(requests).contains("b end").doesNotContain("b pause");
    }

    @Test
    void skipsNodeWithDamagedSsTable() throws IOException {
        damaged.add("b 1.facts");

        assertBackupSkipsB("1.facts was downloaded with a wrong checksum");
    }

    @Test
    void failsWhenSecondReplicaFailsDuringDownload() throws IOException {
        failing.addAll(List.of("b renew", "c 1.facts"));

        assertThat(create()).isEqualTo(1);
        assertThat(out.toString()).contains("backup failed: some keys of cache 'default'");
        assertThat(new BackupRepository(folder).names()).isEmpty();
    }

    @Test
    @ExtendWith(TestBucket.Extension.class)
    @Timeout(180)
    @Tag("slow")
    void failedS3BackupLeavesOnlyCompleteFilesAndNoManifest(TestBucket bucket) throws IOException {
        damaged.addAll(List.of("b 1.facts", "c 1.facts"));

        assertThat(create(bucket.url("shop"))).isEqualTo(1);
        assertThat(out.toString()).contains("backup failed");
        assertThat(bucket.keys(""))
                .isNotEmpty()
                .allMatch(key -> key.matches("shop/(cluster/.*|backups/lock|tables/(a-.*|[bc]-.*mapdb))"));
    }

    @Test
    void rejectsZeroGracePeriod() {
        CommandLine line = new CommandLine(new BackupCreateCommand()).setErr(new PrintWriter(out, true));

        assertThat(line.execute(folder.toString(), "--grace", "0")).isEqualTo(2);
        assertThat(out.toString()).contains("--grace must be at least 1 ms");
    }

    @ParameterizedTest
    @ValueSource(strings = {"['a', 'b', 'd']", "['a', 'b', 'c']"})
    void slowSnapshotsFailIfRingHasChanged(String laterOwners) throws IOException {
        cleanupDelay = Duration.ZERO;
        laterRing = "{'epoch': 2, 'owners': [" + laterOwners + "]}";

        assertThat(create()).isEqualTo(1);
        assertThat(out.toString()).contains("the ring changed");
        assertThat(new BackupRepository(folder).names()).isEmpty();
    }

    @Test
    void slowSnapshotsSucceedIfRingIsUnchanged() throws IOException {
        cleanupDelay = Duration.ZERO;
        laterRing = "{'clusterVersion': " + ClusterVersion.CURRENT + ", 'epoch': 1, 'owners': [['a', 'b', 'c']]}";

        assertThat(create()).as(out.toString()).isZero();
    }

    @Test
    void recordsOwnersFromBeforeSnapshots() throws IOException {
        assertThat(create()).as(out.toString()).isZero();

        assertThat(new BackupRepository(folder).read(null).owners().isOwner("a", 0, 3))
                .isTrue();
    }

    @Test
    void anotherClusterNeitherAddsNorRemovesAnything() throws IOException {
        assertThat(create()).as(out.toString()).isZero();
        List<String> names = new BackupRepository(folder).names();
        laterRing =
                "{'clusterId': 'other', 'clusterVersion': " + ClusterVersion.CURRENT + ", 'owners': [['a', 'b', 'c']]}";
        String http = "--http=" + address("a");

        assertThat(run(new BackupCreateCommand(), folder.toString(), http, "--token=any-token", "--keep=1"))
                .isEqualTo(1);
        assertThat(run(new BackupFollowCommand(), folder.toString(), http, "--token=any-token"))
                .isEqualTo(1);

        assertThat(out.toString().lines())
                .filteredOn(line -> line.contains("used by a cluster other than"))
                .hasSize(2);
        assertThat(new BackupRepository(folder).names()).isEqualTo(names);
    }

    @Test
    void failsIfContactedNodeHasOutdatedRing() throws IOException {
        epochs = Map.of("c", 2);

        assertThat(create()).isEqualTo(1);
        assertThat(out.toString()).contains("'a' has the outdated ring of epoch 1 instead of 2");
    }

    @Test
    void dryRunOfRemoveKeepsTheOnlyBackup() throws IOException {
        assertThat(create()).isZero();
        String name = new BackupRepository(folder).read(null).name();

        run(new BackupRemoveCommand(), folder.toString(), "--backup", name, "--dry-run");

        assertThat(out.toString()).contains("would delete the only backup: " + name);
        assertThat(new BackupRepository(folder).names()).containsExactly(name);
    }
}
