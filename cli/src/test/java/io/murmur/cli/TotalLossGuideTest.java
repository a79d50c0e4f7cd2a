package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Processes;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the shell blocks of the guide "Recovering from the loss of all hosts" in bash. Local processes with the files of
 * {@code murmur init} stand in for the installed hosts.
 */
@Tag("faults")
@Timeout(300)
class TotalLossGuideTest {
    private static final Path GUIDE = Path.of("../docs/guides/total-loss.md");

    private final int basePort = NodeProcesses.reservePorts(3);
    private final Path folder;
    private String shopToken = "";

    TotalLossGuideTest(@TempDir Path folder) {
        this.folder = folder;
    }

    @Test
    void applicationsWorkWithOldSecretsAndSettings() throws Exception {
        Iterator<String> blocks = Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(GUIDE))
                .results()
                .map(block -> block.group(1))
                .iterator();
        CliRunner.run(0, "init " + folder.resolve("cluster") + " a.example.com b.example.com c.example.com");
        String adminToken = Files.readString(folder.resolve("cluster/admin.env"))
                .replaceFirst("(?s).*PASSWORD=", "")
                .strip();

        try (NodeProcesses old = install("old")) {
            String login = " --http 127.0.0.1:" + old.httpPort(0) + " --tls-trust " + folder.resolve("cluster/ca.pem")
                    + " --token=" + adminToken;
            CliRunner.run(0, "status --wait 2m" + login);
            shopToken = CliRunner.token(CliRunner.run(
                    0, "user add shop --generate-token --right default=read --right default=write" + login));
            assertThat(redis(
                            old,
                            adminToken,
                            "CONFIG SET maxmemory 200mb maxmemory-policy allkeys-lru notify-keyspace-events Ex"))
                    .isEqualTo("OK");
            assertThat(redis(old, shopToken, "SET greeting hello")).isEqualTo("OK");
            CliRunner.run(0, "cache set default --ttl 1h" + login);
            bash(old, blocks.next());
            IntStream.range(0, 3).forEach(old::kill);
            bash(old, blocks.next());
        }

        try (NodeProcesses nodes = install("new")) {
            assertThat(bash(nodes, blocks.next()))
                    .contains("1 entries were written", "2 users were restored")
                    .doesNotContain("the node has");
            assertThat(bash(nodes, blocks.next())).isEqualTo("hello\n");
            assertThat(bash(nodes, blocks.next())).contains("3 nodes");
            assertThat(blocks).isExhausted();

            assertThat(redis(nodes, adminToken, "CONFIG GET maxmemory maxmemory-policy notify-keyspace-events")
                            .lines())
                    .contains("209715200", "allkeys-lru", "xE");
            assertThat(redis(nodes, adminToken, "ACL USERS").lines())
                    .contains("shop")
                    .doesNotContain("restore");
            try (MurmurClient client = MurmurClient.builder()
                    .seed(nodes.address(2))
                    .tls(folder.resolve("cluster/ca.pem"))
                    .token(shopToken)
                    .build()) {
                Cache<String, String> cache = TestCluster.strings(client);
                assertThat(cache.get("greeting")).contains("hello");
                cache.put("new", "1");
            }
            assertThat(redis(nodes, shopToken, "TTL greeting")).isEqualTo("-1");
            assertThat(Long.parseLong(redis(nodes, shopToken, "TTL new"))).isBetween(3300L, 3600L);
        }
    }

    /** Starts three empty nodes with the security settings of the package. */
    private NodeProcesses install(String name) throws IOException {
        NodeProcesses nodes = NodeProcesses.builder(folder.resolve(name), 3)
                .basePort(basePort)
                .settings("security=on")
                .command((node, command) -> {
                    Path files = folder.resolve("cluster/hosts/" + NodeProcesses.name(node) + ".example.com");
                    List<String> all = new ArrayList<>(command);
                    Map.of(
                                    "tls.certificate",
                                    "node.pem",
                                    "tls.key",
                                    "node.key",
                                    "tls.trust",
                                    "ca.pem",
                                    "initial-users",
                                    "users.yaml")
                            .forEach((setting, file) -> all.add("--set=" + setting + "=" + files.resolve(file)));
                    return all;
                })
                .build();
        nodes.prepareFolder();
        nodes.startFounders();
        return nodes;
    }

    private String redis(NodeProcesses nodes, String token, String command) throws IOException {
        return bash(
                        nodes,
                        "REDISCLI_AUTH=" + token + " redis-cli --tls --cacert cluster/ca.pem -h a.example.com "
                                + command)
                .strip();
    }

    /** Runs a block with this test's addresses and folders, and returns its output. */
    private String bash(NodeProcesses nodes, String block) throws IOException {
        String murmur = NodeProcesses.java(NodeProcesses.SMALL_JVM, Main.class, List.of()).command().stream()
                .collect(Collectors.joining("' '", "murmur() { '", "' \"$@\"; }\n"));
        String local = block.replace("a.example.com:8101", "127.0.0.1:" + nodes.httpPort(0))
                .replace("-h a.example.com", "-h 127.0.0.1 -p " + nodes.respPort(0))
                .replace("/backups/", "backups/");
        ProcessBuilder bash = new ProcessBuilder(
                        "bash",
                        "-e",
                        Files.writeString(folder.resolve("block.sh"), murmur + local)
                                .toString())
                .directory(folder.toFile());
        bash.environment().put("SHOP_TOKEN", shopToken);
        return Processes.run(bash);
    }
}
