package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.backup.BackupKey;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.ChangeArchive;
import io.murmur.cli.backup.ChangeSegment;
import io.murmur.cli.backup.TestBucket;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the options {@code --key-file} and {@code --keep} of the backup commands. */
@Timeout(180)
class EncryptedBackupTest {

    @TempDir
    private Path folder = Path.of(".");

    @TempDir
    private Path temp = Path.of(".");

    /** Runs a command, whose words have no spaces, asserts its exit code and returns its output. */
    private static String run(int exitCode, String line) {
        StringWriter out = new StringWriter();
        int code = Main.run(new PrintWriter(out), new PrintWriter(out), line.split(" "));
        assertThat(code).as(out.toString()).isEqualTo(exitCode);
        return out.toString();
    }

    /** Generates a key, and returns the option that selects it. */
    private String newKey(String name) {
        run(0, "backup generate-key " + folder.resolve(name));
        return " --key-file=" + folder.resolve(name);
    }

    private static String http(TestCluster cluster) {
        return " --http=127.0.0.1:" + cluster.node("a").httpPort();
    }

    private static List<Path> files(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    @Test
    @Tag("slow")
    void encryptsIncrementallyAndRejectsWrongKeysAndChangedFiles() throws Exception {
        Path backups = folder.resolve("backups");
        String at = backups + newKey("key");
        String wrong = backups + newKey("other");
        try (TestCluster cluster = TestCluster.started(folder.resolve("nodes"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            String restore = "backup restore" + http(cluster) + " --temp-folder=" + temp + " ";
            redis.run("SET secret-name secret-value");
            run(0, "backup create " + at + http(cluster));
            Path orphan = Files.copy(
                    files(backups).getLast(),
                    backups.resolve("tables/x" + files(backups).getLast().getFileName()));
            assertThat(run(0, "backup create " + at + http(cluster) + " --keep=1"))
                    .contains("of which 0 B were fetched", "1 older backups removed");
            assertThat(orphan).doesNotExist();
            assertThat(run(0, "backup list " + at)).hasLineCount(2);
            for (Path file : files(backups)) {
                assertThat(Files.readString(file, StandardCharsets.ISO_8859_1)).doesNotContain("secret", "cluster");
            }

            Path manifest = files(backups).getFirst();
            Path table = files(backups).getLast();
            redis.run("SET secret-name changed");
            for (String command : List.of(restore, "backup create" + http(cluster) + " ", "backup follow ")) {
                assertThat(run(1, command + backups)).contains(manifest + " is encrypted; pass the file with key");
                assertThat(run(1, command + wrong)).contains(manifest + " is encrypted with key", "right --key-file");
            }
            Path plain = Files.writeString(backups.resolve("backups/2999-01-01T00-00-00-000Z.json"), "{}");
            assertThat(run(1, restore + at)).contains(plain + " is not encrypted");
            Files.delete(plain);
            byte[] intact = Files.readAllBytes(manifest);
            Files.writeString(manifest, "{}");
            assertThat(run(1, restore + at)).contains(manifest + " was modified", "use another backup");
            Files.write(manifest, intact);
            Files.write(table, new byte[(int) Files.size(table)]);
            assertThat(run(1, restore + at)).contains("nothing was restored", table.toString());
            assertThat(run(1, "backup verify " + at)).contains(table + " is damaged or missing");
            assertThat(redis.run("GETSET secret-name secret-value")).isEqualTo("\"changed\"");

            // The next backup replaces the damaged file.
            run(0, "backup create " + at + http(cluster) + " --keep=2");
            redis.run("DEL secret-name");
            run(0, restore + at);
            assertThat(redis.run("GET secret-name")).isEqualTo("\"secret-value\"");
            assertThat(run(0, "backup list " + at)).hasLineCount(3);
        }
        Path rdb = folder.resolve("dump.rdb");
        run(0, "export " + rdb + " --temp-folder=" + temp + " --from " + at);
        assertThat(Files.readString(rdb, StandardCharsets.ISO_8859_1)).contains("secret-value");
        assertThat(temp).isEmptyDirectory();
        assertThat(run(2, "export " + rdb + " --key-file=key")).contains("--key-file needs --from");
        assertThat(run(2, "backup create " + at + " --keep=0")).contains("--keep must be at least 1");
    }

    @Test
    @Tag("soak")
    @Timeout(600)
    @ExtendWith(TestBucket.Extension.class)
    void restoresLargeEncryptedBackupAndArchiveFromBucket(TestBucket bucket) throws Exception {
        String at = bucket.url("shop") + newKey("key");
        try (TestCluster cluster = TestCluster.started(
                        folder.resolve("nodes"),
                        Map.of("storage.memtable-bytes", "256MiB", "caches", "default:compression=none"),
                        "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            // An SSTable is larger than one part of an upload or download.
            for (int i = 0; i < 200; i++) {
                redis.run("SET large" + i + " " + "secret".repeat(20_000));
            }
            run(0, "backup create " + at + http(cluster));
            assertThat(run(0, "backup create " + at + http(cluster) + " --keep=1"))
                    .contains("of which 0 B were fetched");
            redis.run("SET later secret");
            follow(bucket.url("shop"), cluster, redis);
            redis.run("FLUSHDB");

            run(0, "backup verify " + at);
            run(0, "backup restore " + at + http(cluster) + " --temp-folder=" + temp + " --to=" + Instant.now());
            assertThat(redis.run("GET later")).isEqualTo("\"secret\"");
            redis.run("FLUSHDB");
            run(0, "backup restore " + at + http(cluster) + " --temp-folder=" + temp);
            assertThat(redis.run("GET large99")).contains("secret".repeat(20_000));
        }
        assertThat(temp).isEmptyDirectory();
        assertThat(bucket.keys("")).isNotEmpty().allMatch(name -> name.endsWith(".enc") || name.endsWith("/lock"));
        assertThat(bucket.keys("shop/tables/")).anyMatch(name -> bucket.get(name).length > 8 << 20);
        assertThat(run(1, "backup list " + bucket.url("shop"))).contains("is encrypted");
    }

    @Test
    @Tag("soak")
    void restoresEncryptedArchiveFromDirectoryAfterRestartAndPruning() throws Exception {
        Path backups = folder.resolve("backups");
        String at = backups + newKey("key");
        try (TestCluster cluster = TestCluster.started(folder.resolve("nodes"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            for (String key : List.of("first", "second")) {
                run(0, "backup create " + at + http(cluster) + " --keep=1");
                redis.run("SET " + key + " secret");
                follow(backups.toString(), cluster, redis);
            }
            redis.run("FLUSHDB");

            run(0, "backup verify " + at);
            run(0, "backup restore " + at + http(cluster) + " --temp-folder=" + temp + " --to=" + Instant.now());
            assertThat(redis.run("EXISTS first second")).isEqualTo("2");
        }
        assertThat(files(backups))
                .isNotEmpty()
                .allMatch(file -> file.toString().endsWith(".enc") || file.endsWith("lock"));
    }

    /** Runs {@code backup follow} with the key file {@code key} until all writes so far are archived. */
    private void follow(String location, TestCluster cluster, RespClient redis) throws Exception {
        // Replicas report a change within a second.
        Instant written = Instant.now().plusSeconds(1);
        Path key = folder.resolve("key");
        ChangeArchive archive =
                BackupRepository.at(location, BackupKey.read(key)).changes("default");
        FutureTask<String> command =
                new FutureTask<>(() -> run(1, "backup follow " + location + " --key-file=" + key + http(cluster)));
        Thread thread = Thread.ofPlatform().start(command);
        try {
            Await.until(
                    "the writes are archived",
                    Duration.ofMinutes(2),
                    () -> command.isDone() || hasArchived(archive, written, redis));
            assertThat(command.isDone() ? command.get() : "running").isEqualTo("running");
        } finally {
            thread.interrupt();
            thread.join();
        }
    }

    private static boolean hasArchived(ChangeArchive archive, Instant time, RespClient redis) {
        try {
            // Without a write, the next segment would be saved only after a minute.
            redis.run("INCR busy");
            return archive.last()
                    .map(ChangeSegment::completeUntil)
                    .filter(time::isBefore)
                    .isPresent();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
