package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.CacheWriter;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.WriteBehind;
import io.murmur.fixtures.Archives;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Node;
import io.murmur.node.SecurityFiles;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Restores backups of earlier builds. {@code old-backups/MakeBackup.java}, among the test resources, wrote their
 * contents.
 */
@Timeout(180)
class OldBackupsTest {

    private static final long YEAR_2100_MILLIS = 4_102_444_800_000L;
    private static final Set<String> ARCHIVES_WITHOUT_TAGS = Set.of("0.3.0", "0.4.0");

    private final Path folder;
    private final TestCluster cluster;
    private final MurmurClient client;
    private final RespClient redis;

    OldBackupsTest(@TempDir Path folder) throws Exception {
        this.folder = folder;
        cluster = TestCluster.started(folder.resolve("data"), "a");
        client = cluster.client();
        redis = new RespClient(cluster.node("a").respPort());
    }

    @AfterEach
    void stop() throws IOException {
        redis.close();
        client.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.3.0", "0.4.0", "0.5.0", "0.5.0-secure"})
    void restoresBackup(String release) throws Exception {
        unzip(release);
        murmur("backup", "verify", backup());

        murmur("backup", "restore", backup(), http());

        assertUnchangedEntries();
        assertLargeCollections(100);
        assertThat(redis("MGET deleted-later later")).isEqualTo("[old, nil]");
        assertThat(redis("LRANGE list 0 -1")).isEqualTo("[a, b]");
        assertThat(keys("cleared-later")).containsExactly("before");
        assertThat(cache("java").get("tagged")).contains("value");
        cache("java").invalidateTag("valid");
        assertThat(cache("java").get("tagged")).isEmpty();
        assertThat(keys("evicting")).hasSize(Integer.parseInt(redis("GET survivors")));
        // The backup has the locks of these transactions.
        for (int pair = 0; pair < 4; pair++) {
            assertThat(redis("GET left" + pair)).containsOnlyDigits().isEqualTo(redis("GET right" + pair));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.3.0", "0.4.0", "0.5.0", "0.5.0-secure"})
    void restoresPointInTime(String release) throws Exception {
        unzip(release);

        murmur("backup", "restore", backup(), "--to=" + Files.readString(folder.resolve("moment")), http());

        assertUnchangedEntries();
        assertLargeCollections(150);
        assertThat(redis("MGET deleted-later later too-late")).isEqualTo("[nil, value, nil]");
        assertExpiresIn2100("PEXPIRETIME later");
        assertThat(redis("LRANGE list 0 -1")).isEqualTo("[a, b, c]");
        assertThat(keys("cleared-later")).containsExactly("after");
        if (ARCHIVES_WITHOUT_TAGS.contains(release)) {
            assertThat(keys("java")).doesNotContain("tagged", "later-tagged");
        } else {
            assertThat(keys("java")).contains("tagged", "later-tagged");
            cache("java").invalidateTag("valid");
            assertThat(cache("java").get("later-tagged")).isEmpty();
        }
        assertCachedMiss("later-miss");
    }

    @Test
    void restoresUsersOfEncryptedBackup() throws Exception {
        unzip("0.5.0-secure");
        SecurityFiles files = new SecurityFiles(Files.createDirectory(folder.resolve("security")));
        files.ca().issue("a");
        files.writeUsers(SecurityFiles.user("root", "{ \"*\": [admin] }"));
        Map<String, String> settings = new HashMap<>(files.settings());
        settings.put("initial-users", Objects.requireNonNull(settings.remove("users")));
        try (TestCluster secure = new TestCluster(folder.resolve("secure"), List.of("a"), settings)) {
            secure.configureClients(
                    builder -> builder.tls(files.file("ca.pem")).credentials("root", SecurityFiles.password("root")));
            Node node = secure.start("a", files.certificate("a"));
            secure.awaitConnected();
            try (MurmurClient root = secure.client()) {
                // Only an empty cluster receives the users.
                TestCluster.strings(root).clear();
            }
            Path password = Files.writeString(folder.resolve("password"), SecurityFiles.password("root"));

            assertThat(murmur(
                            "backup",
                            "restore",
                            backup(),
                            "--http=127.0.0.1:" + node.httpPort(),
                            "--tls-trust=" + files.file("ca.pem"),
                            "--user=root",
                            "--password-file=" + password))
                    .contains("2 users were restored", "storage.row-cache-bytes=16MiB, not unset;");

            try (RespClient shop =
                    new RespClient(files.clientTls().getSocketFactory().createSocket("127.0.0.1", node.respPort()))) {
                assertThat(shop.run("AUTH shop wrong")).contains("WRONGPASS");
                assertThat(shop.run("AUTH shop shop-password")).isEqualTo("OK");
                assertThat(shop.call("GET", "string")).isEqualTo("value");
                assertThat(shop.run("DEL string")).contains("NOPERM");
                assertThat(shop.run("AUTH admin admin-password")).isEqualTo("OK");
                assertThat(shop.run("DEL string")).isEqualTo("1");
            }
        }
    }

    @Test
    void exportsBackup() throws Exception {
        unzip("0.3.0");
        String file = folder.resolve("dump.rdb").toString();

        murmur("export", file, "--from=" + backup(), "--for=redis", "--skip-keys=expiring-set");
        murmur("import", file, http());

        assertLargeCollections(100);
        assertThat(redis("MGET string deleted expired")).isEqualTo("[value, nil, nil]");
        assertThat(Files.readString(Path.of(file), StandardCharsets.ISO_8859_1)).contains("#!lua name=lib");
        assertThat(redis("KEYS *")).as("no internal record is visible").matches("[\\[\\], {}a-z0-9-]+");
        assertThat(cache("default.db3").get("string")).contains("in-database-3");
    }

    /** Checks the entries that did not change after the backup. */
    private void assertUnchangedEntries() throws Exception {
        assertThat(redis("MGET string overwritten deleted counter expiring expired"))
                .isEqualTo("[value, new, nil, 42, value, nil]");
        assertThat(redis("TTL string")).isEqualTo("-1");
        assertExpiresIn2100("PEXPIRETIME expiring");
        assertThat(redis("BITPOS binary 1")).isEqualTo("0");
        assertThat(redis("HGETALL hash")).isEqualTo("[a, 1, b, 2]");
        assertExpiresIn2100("HPEXPIRETIME hash FIELDS 1 b");
        assertThat(redis("SMEMBERS set")).isEqualTo("[a, b]");
        assertThat(redis("SMEMBERS expiring-set")).isEqualTo("[a]");
        assertThat(redis("ZRANGE zset 0 -1 WITHSCORES")).isEqualTo("[a, 1.5, b, 2]");
        assertThat(redis("EVALSHA fb88974c6eef33706e77fb4669a046bc28979a72 0")).isEqualTo("script");
        assertThat(redis("FCALL f 0")).isEqualTo("7");
        assertThat(redis("XPENDING stream group")).isEqualTo("[2, 1-0, 2-0, [[alice, 2]]]");
        assertThat(redis("HGET large-value field")).isEqualTo("v".repeat(5000));
        assertThat(redis("GET compressed")).isEqualTo("v".repeat(5000));
        assertThat(redis("GETRANGE large-string 300000 -1")).isEqualTo("end");
        assertThat(murmur("cache", "show", "uncompressed", http()))
                .containsPattern("compression +none")
                .contains("volatile-lru");
        assertThat(redis("PFCOUNT hll")).isEqualTo("3");
        assertThat(redis("KEYS *")).as("no internal record is visible").matches("[\\[\\], {}a-z0-9-]+");
        assertThat(cache("default.db3").get("string")).contains("in-database-3");
        assertThat(keys("cleared")).containsExactly("after");
        assertThat(cache("java").get("plain")).contains("value");
        assertThat(keys("java")).doesNotContain("invalidated", "loading").allMatch(key -> key.matches("[a-z-]+"));
        assertCachedMiss("miss");
        assertPendingDeletion();
        assertThat(client.lock("lock").tryLock()).as("locks are not restored").isTrue();
    }

    private void assertLargeCollections(int size) throws IOException {
        List<String> elements =
                IntStream.range(0, size).mapToObj("%0100d"::formatted).toList();
        assertThat(redis("LRANGE large-list 0 -1")).isEqualTo(elements.toString());
        assertThat(redis("ZRANGE large-zset 0 -1")).isEqualTo(elements.toString());
        assertThat(redis("SORT large-set ALPHA")).isEqualTo(elements.toString());
        assertThat(redis("HMGET large-hash " + String.join(" ", elements)))
                .isEqualTo(IntStream.range(0, size).boxed().toList().toString());
        assertThat(redis("XRANGE stream - +").split("\\W+"))
                .filteredOn(elements::contains)
                .containsExactlyElementsOf(elements);
        assertThat(redis("RPUSH large-list more")).isEqualTo(Integer.toString(size + 1));
    }

    private void assertExpiresIn2100(String command) throws IOException {
        // A restore converts the expiry time to a TTL, which starts slightly later.
        assertThat(Long.parseLong(redis(command).replaceAll("[\\[\\]]", "")))
                .isBetween(YEAR_2100_MILLIS - 60_000, YEAR_2100_MILLIS + 60_000);
    }

    private void assertCachedMiss(String key) {
        assertThat(cache("java").loading(absent -> Optional.of("loaded")).get(key))
                .isEmpty();
    }

    private void assertPendingDeletion() throws Exception {
        CompletableFuture<String> deleted = new CompletableFuture<>();
        CacheWriter<String, String> database = new CacheWriter<>() {
            @Override
            public void write(String key, String value) {
                deleted.completeExceptionally(new AssertionError("wrote " + key));
            }

            @Override
            public void delete(String key) {
                deleted.complete(key);
            }
        };
        WriteBehind<String, String> writer = cache("written-behind").writeBehind(database, Duration.ofMillis(10), 10);
        try (writer) {
            assertThat(deleted.get()).isEqualTo("pending");
        }
    }

    /** Runs a command, and returns its reply without the quotes around strings. */
    private String redis(String command) throws IOException {
        return redis.run(command).replace("\"", "");
    }

    private Cache<String, String> cache(String name) {
        return client.cache(name, Codec.string(), Codec.string());
    }

    private Iterable<String> keys(String cache) {
        return cache(cache).keys();
    }

    private void unzip(String release) throws IOException {
        Archives.unzip(getClass().getResourceAsStream("/old-backups/" + release + ".zip"), folder);
    }

    private String backup() {
        return folder.resolve("backup").toString();
    }

    private String http() {
        return "--http=127.0.0.1:" + cluster.node("a").httpPort();
    }

    /** Runs a command. A backup command gets the key of an encrypted recording. */
    private String murmur(String... words) {
        List<String> arguments = new ArrayList<>(List.of(words));
        if (words[0].equals("backup") && Files.exists(folder.resolve("key"))) {
            arguments.add("--key-file=" + folder.resolve("key"));
        }
        StringWriter output = new StringWriter();
        int exitCode = Main.run(new PrintWriter(output), new PrintWriter(output), arguments.toArray(String[]::new));
        assertThat(exitCode).as("%s", output).isZero();
        return output.toString();
    }
}
