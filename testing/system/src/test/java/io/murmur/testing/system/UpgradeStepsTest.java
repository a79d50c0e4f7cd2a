package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.cli.Main;
import io.murmur.cli.NodeProcesses;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.PreviousRelease;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the changelog's steps for an upgrade from 0.4.0, and the way back. Each node and command
 * is a process of its release. {@link OfflineUpgradeTest} covers an operator's mistakes.
 */
@Tag("upgrade")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class UpgradeStepsTest {

    private static final int NODES = 3;
    private static final String CURRENT = System.getProperty("java.class.path");
    private static final String TOKEN = "the-token-of-the-backup-job";

    private final Path folder;
    private final String previous;
    private final String backups;

    /** The options with which each node was last started. */
    private final Map<Integer, List<String>> nodeOptions = new TreeMap<>();

    private String nodeClassPath;

    UpgradeStepsTest(@TempDir Path folder) throws Exception {
        this.folder = folder;
        previous = PreviousRelease.of("0.4.0").classPath();
        nodeClassPath = previous;
        backups = folder.resolve("backups").toString();
    }

    @Test
    void keepsDataClientsAndBackupsAndHasAWayBack() throws Exception {
        Map<String, String> before;
        Map<String, String> after;
        String oldBackup;
        try (NodeProcesses cluster = start("upgraded", NODES)) {
            write(cluster, "old");
            murmur(previous, "put", "java", "before", node(cluster));
            before = keys(cluster, 0);
            assertThat(before).hasSize(6);

            // Step 1
            murmur(previous, "backup", "create", backups, http(cluster));
            oldBackup = murmur(previous, "backup", "list", backups).replaceFirst("(?s).*?(\\d{4}-\\S+Z).*", "$1");
            checkConfigurations();

            // Step 2
            for (int node = 0; node < NODES; node++) {
                cluster.process(node).destroy();
                cluster.process(node).waitFor();
            }
            nodeClassPath = CURRENT;
            for (int node : List.of(1, 2, 0)) {
                cluster.start(node);
            }
            cluster.awaitReady();
            for (int node = 0; node < NODES; node++) {
                assertThat(folder.resolve("upgraded/" + NodeProcesses.name(node) + ".log"))
                        .content()
                        .contains("upgraded the data directory");
                assertThat(keys(cluster, node)).isEqualTo(before);
            }

            // Step 3. The commands get and put use the Java client.
            assertThat(murmur(previous, "get", "java", node(cluster))).contains("before");
            murmur(previous, "put", "java", "after", node(cluster));
            assertThat(murmur(CURRENT, "get", "java", node(cluster))).contains("after");
            write(cluster, "new");
            after = keys(cluster, 0);
            assertThat(after).hasSize(11);
            assertThatThrownBy(() -> murmur(previous, "backup", "create", backups, http(cluster)))
                    .hasMessageContaining("version 8");
            murmur(CURRENT, "backup", "create", backups, http(cluster));
            murmur(CURRENT, "backup", "verify", backups);
        }

        assertThat(restore(CURRENT, "restored")).isEqualTo(after);
        assertThat(restore(previous, "way-back", "--backup=" + oldBackup)).isEqualTo(before);
    }

    private void checkConfigurations() throws IOException {
        assertThat(nodeOptions).hasSize(NODES);
        for (List<String> options : nodeOptions.values()) {
            murmur(CURRENT, concat(List.of("config", "check"), options));
        }
        List<String> exposed = new ArrayList<>(nodeOptions.get(0));
        exposed.set(exposed.indexOf("--host") + 1, "0.0.0.0");
        assertThatThrownBy(() -> murmur(CURRENT, concat(List.of("config", "check"), exposed)))
                .hasMessageContaining("to let anyone who can reach the node");
        exposed.add("--set=security=off");
        murmur(CURRENT, concat(List.of("config", "check"), exposed));
    }

    /** Restores a backup into a new cluster of a release, and returns its keys. */
    private Map<String, String> restore(String release, String name, String... options) throws Exception {
        nodeClassPath = release;
        try (NodeProcesses cluster = start(name, 1)) {
            murmur(release, concat(List.of("backup", "restore", backups, http(cluster)), List.of(options)));
            return keys(cluster, 0);
        }
    }

    private NodeProcesses start(String name, int nodes) throws IOException, InterruptedException {
        return NodeProcesses.builder(folder.resolve(name), nodes)
                .settings("partitions=16", "http.token=" + TOKEN)
                .command((node, command) -> {
                    List<String> words = new ArrayList<>(command);
                    words.set(words.indexOf("-cp") + 1, nodeClassPath);
                    nodeOptions.put(node, List.copyOf(words.subList(words.indexOf("--name"), words.size())));
                    return words;
                })
                .start();
    }

    private static void write(NodeProcesses cluster, String prefix) throws IOException {
        try (RespClient redis = new RespClient(cluster.respPort(0))) {
            redis.call("MULTI");
            redis.call("SET", prefix + "-string", "value");
            redis.call("HSET", prefix + "-hash", "field", "value");
            redis.call("XADD", prefix + "-stream", "1-1", "field", "value");
            redis.call("ZADD", prefix + "-zset", "1.5", "member");
            redis.call("EXEC");
            for (int i = 0; i < 200; i++) {
                redis.call("RPUSH", prefix + "-list", "%0500d".formatted(i));
            }
        }
    }

    private static Map<String, String> keys(NodeProcesses cluster, int node) throws IOException {
        return KeyspaceSnapshot.of(cluster.respPort(node)).describeAll();
    }

    private static String node(NodeProcesses cluster) {
        return "--node=" + cluster.address(0);
    }

    private static String http(NodeProcesses cluster) {
        return "--http=127.0.0.1:" + cluster.httpPort(0);
    }

    private static String[] concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toArray(String[]::new);
    }

    /** Runs the command line of a release, and returns its output. Throws unless it exits with 0. */
    private static String murmur(String classPath, String... arguments) throws IOException {
        List<String> java = List.of(Processes.JAVA, "-XX:TieredStopAtLevel=1", "-cp", classPath, Main.class.getName());
        ProcessBuilder command = new ProcessBuilder(concat(java, List.of(arguments)));
        command.environment().put("MURMUR_HTTP_TOKEN", TOKEN);
        return Processes.run(command);
    }
}
