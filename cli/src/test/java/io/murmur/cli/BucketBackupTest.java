package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.BucketFaults;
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
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code backup} commands against an S3 bucket. */
@Timeout(180)
@ExtendWith(TestBucket.Extension.class)
@Tag("slow")
class BucketBackupTest {

    @TempDir
    private Path folder = Path.of(".");

    @TempDir
    private Path downloads = Path.of(".");

    private final StringWriter out = new StringWriter();

    /** Runs a {@code backup} subcommand, asserts its exit code and returns its output. */
    private String backup(int exitCode, String... words) {
        out.getBuffer().setLength(0);
        assertThat(runCli(out, words)).as(out.toString()).isEqualTo(exitCode);
        return out.toString();
    }

    private static int runCli(StringWriter to, String... words) {
        return Main.run(
                new PrintWriter(to),
                new PrintWriter(to),
                Stream.concat(Stream.of("backup"), Stream.of(words)).toArray(String[]::new));
    }

    private static String http(TestCluster cluster) {
        return "--http=127.0.0.1:" + cluster.node("a").httpPort();
    }

    @Test
    void backupsCanBeCopiedBetweenDirectoryAndBucket(TestBucket bucket) throws Exception {
        Path local = folder.resolve("local");
        String url = bucket.url("shop");
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.run("MSET kept 1 changed 1");
            backup(0, "create", local.toString(), http(cluster));
            try (Stream<Path> files = Files.walk(local)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    bucket.put("shop/" + local.relativize(file), Files.readAllBytes(file));
                }
            }
            List<String> copied = bucket.keys("shop/tables/");
            backup(0, "verify", url);
            assertThat(backup(0, "create", url, http(cluster))).contains("of which 0 B were fetched");

            redis.run("SET changed 2");
            backup(0, "create", url, http(cluster));
            assertThat(copied).isNotEmpty().allMatch(bucket::isUnchangedSincePut);
            assertThat(bucket.keys("shop/tables/")).hasSizeGreaterThan(copied.size());

            redis.run("FLUSHDB");
            backup(0, "restore", url, http(cluster), "--temp-folder=" + downloads);
            assertThat(redis.run("MGET kept changed")).isEqualTo("[\"1\", \"2\"]");
            assertThat(downloads).isEmptyDirectory();
        }
        for (String key : bucket.keys("")) {
            Files.createDirectories(folder.resolve(key).getParent());
            Files.write(folder.resolve(key), bucket.get(key));
        }
        backup(0, "verify", folder.resolve("shop").toString());
        String listed = backup(0, "list", url);
        assertThat(backup(0, "list", folder.resolve("shop").toString())).isEqualTo(listed);

        List<String> names =
                listed.lines().skip(1).map(line -> line.split(" ")[0]).toList();
        assertThat(names).hasSize(3);
        backup(0, "remove", url, "--backup", names.get(0));
        backup(0, "remove", url, "--backup", names.get(1));
        backup(0, "verify", url);
        backup(0, "remove", url, "--backup", names.get(2));
        assertThat(bucket.keys("")).hasSize(2).allMatch(key -> key.matches("shop/(cluster/.*|backups/lock)"));
    }

    @Test
    void restoreReportsCorruptAndMissingObjectsAndWritesNothing(TestBucket bucket) throws Exception {
        String url = bucket.url("");
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.run("SET key 1");
            backup(0, "create", url, http(cluster));
            String missing = bucket.keys("tables/").getFirst();
            String damaged = bucket.keys("tables/").getLast();
            byte[] bytes = bucket.get(damaged);
            bytes[bytes.length / 2] ^= 1;
            bucket.put(damaged, bytes);
            bucket.delete(missing);
            redis.run("SET key 2");

            assertThat(backup(1, "verify", url))
                    .contains(bucket.url(damaged) + " is damaged or missing", "delete the damaged files")
                    .contains(bucket.url(missing) + " is damaged or missing");
            assertThat(backup(1, "restore", url, http(cluster), "--temp-folder=" + downloads))
                    .contains(
                            "nothing was restored",
                            bucket.url(damaged),
                            bucket.url(missing),
                            "delete the damaged files");
            // The cache name is validated before any SSTable is read.
            assertThat(backup(1, "restore", url, http(cluster), "--cache=mistyped"))
                    .contains("the backup has no cache 'mistyped'");
            assertThat(redis.run("GET key")).isEqualTo("\"2\"");
            assertThat(downloads).isEmptyDirectory();

            bucket.delete(damaged);
            backup(0, "create", url, http(cluster));
            backup(0, "verify", url);
        }
    }

    @Test
    @Tag("faults")
    void restoresToPointInTimeAndArchiverExitsOnLostLock(TestBucket bucket) throws Exception {
        String url = bucket.url("shop");
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.run("MSET kept 1 changed 1");
            backup(0, "create", url, http(cluster));
            redis.run("SET changed 2");
            Instant written = Instant.now();
            StringWriter output = new StringWriter();
            FutureTask<Integer> archiver = new FutureTask<>(() -> runCli(output, "follow", url, http(cluster)));
            ChangeArchive archive = BackupRepository.at(url, null).changes("default");
            Thread archiverThread = Thread.ofPlatform().daemon().start(archiver);
            Instant moment;
            try {
                // Replicas report a change within a second.
                while (last(archive)
                        .filter(file -> file.completeUntil().isAfter(written.plusSeconds(1)))
                        .isEmpty()) {
                    // Without a write, the next segment would be saved only after a minute.
                    Optional<ChangeSegment> seen = last(archive);
                    redis.run("INCR busy");
                    Await.until(
                            "the next file is saved",
                            Duration.ofMinutes(1),
                            () -> archiver.isDone() || !last(archive).equals(seen));
                    assertThat(archiver).as(output.toString()).isNotDone();
                }
                moment = Instant.now();

                bucket.put("shop/changes/cache-default/lock", new byte[1]);
                redis.run("FLUSHDB");
                assertThat(archiver.get()).isEqualTo(4);
            } finally {
                archiverThread.interrupt();
                archiverThread.join();
            }
            assertThat(output.toString()).contains("another backup command has started to write to " + url);

            backup(0, "restore", url, http(cluster), "--to", moment.toString());
            assertThat(redis.run("MGET kept changed")).isEqualTo("[\"1\", \"2\"]");
            assertThat(backup(0, "list", url)).contains("changes of cache 'default' were saved until");
            backup(0, "verify", url);
        }
    }

    private static Optional<ChangeSegment> last(ChangeArchive archive) {
        try {
            return archive.last();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void reportsInvalidSettingsInOneLineWithoutSecrets(TestBucket bucket) throws IOException {
        assertRejected("s3://no-such-bucket/shop", "there is no bucket 'no-such-bucket' at http://localhost:");
        assertRejected("s3://key:" + TestBucket.SECRET + "@bucket/shop", "without a host or credentials");

        bucket.set("aws.secretAccessKey", TestBucket.SECRET + "-not");
        assertRejected(bucket.url("shop"), "rejected the credentials (SignatureDoesNotMatch); check AWS_ACCESS_KEY_ID");
        bucket.set("aws.accessKeyId", "stranger");
        assertRejected(bucket.url("shop"), "rejected the credentials (InvalidAccessKeyId)");

        // Reserve a port on which nothing listens.
        try (Socket taken = new Socket()) {
            taken.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            String endpoint = "http://127.0.0.1:" + taken.getLocalPort();
            bucket.set("aws.endpointUrlS3", endpoint);
            assertRejected(bucket.url("shop"), "the request to " + endpoint + " failed");
        }
        bucket.set("aws.endpointUrlS3", "store.example");
        assertRejected(bucket.url("shop"), "AWS_ENDPOINT_URL has the form https://host:port");
        bucket.set("aws.endpointUrlS3", "http://127.0.0.1:1");
        bucket.set("aws.sessionToken", TestBucket.SECRET + "\nsecond line");
        assertRejected(bucket.url("shop"), "characters that are not allowed");
    }

    private void assertRejected(String url, String reason) {
        assertThat(backup(1, "create", url)).hasLineCount(1).contains(reason).doesNotContain(TestBucket.SECRET);
    }

    @Test
    void reusesOnlyReadableObjectsAndPrunesOnlyAfterAWholeBackup(TestBucket bucket) throws Exception {
        String url = bucket.url("");
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RespClient redis = new RespClient(cluster.node("a").respPort());
                BucketFaults faults = new BucketFaults(bucket)) {
            redis.run("SET key 1");
            backup(0, "create", url, http(cluster));
            String table = bucket.keys("tables/").getLast();
            byte[] bytes = bucket.get(table);
            bucket.put(table, bytes);
            faults.fail(
                    request -> request.matches("GET [^?]*" + table) && bucket.isUnchangedSincePut(table),
                    403,
                    "InvalidObjectState");
            assertThat(backup(1, "verify", url)).contains("an archive such as Glacier");

            assertThat(backup(0, "create", url, http(cluster), "--keep=1")).contains("1 older backups removed");
            backup(0, "verify", url);

            faults.fail(_ -> false, 0, "");
            List<String> manifests = bucket.keys("backups/");
            bytes[0] ^= 1;
            bucket.put(table, bytes);
            assertThat(backup(1, "create", url, http(cluster), "--keep=1")).contains("no backup was removed", table);
            assertThat(bucket.keys("backups/")).containsAll(manifests);
        }
    }

    @Test
    void backupThatLosesItsLockCommitsAndDeletesNothing(TestBucket bucket) throws Exception {
        String url = bucket.url("");
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RespClient redis = new RespClient(cluster.node("a").respPort());
                BucketFaults faults = new BucketFaults(bucket)) {
            backup(0, "create", url, http(cluster));
            List<String> manifests = bucket.keys("backups/");
            redis.run("SET key 1");
            faults.fail(
                    request -> {
                        if (request.matches("PUT .*/tables/.*")) {
                            bucket.put("backups/lock", new byte[1]);
                        }
                        return false;
                    },
                    0,
                    "");

            assertThat(backup(1, "create", url, http(cluster), "--keep=1")).contains("another backup command");
            assertThat(bucket.keys("backups/")).isEqualTo(manifests);
        }
    }

    @Test
    void outlastsServerErrorsAndKeepsTheReasonOfADenial(TestBucket bucket) throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                BucketFaults faults = new BucketFaults(bucket)) {
            AtomicInteger requests = new AtomicInteger();
            faults.fail(_ -> requests.incrementAndGet() <= 7, 500, "InternalError");
            backup(0, "create", bucket.url(""), http(cluster));

            faults.fail(_ -> true, 403, "AccessDenied");
            assertRejected(bucket.url(""), "denied access (AccessDenied: the test says so)");
        }
    }

    @Test
    @Tag("faults")
    void archiverResumesAfterAnOutage(TestBucket bucket) throws Exception {
        String url = bucket.url("");
        ChangeArchive archive = BackupRepository.at(url, null).changes("default");
        bucket.set("aws.maxAttempts", "1");
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RespClient redis = new RespClient(cluster.node("a").respPort());
                BucketFaults faults = new BucketFaults(bucket)) {
            Thread archiver = Thread.ofPlatform().daemon().start(() -> runCli(out, "follow", url, http(cluster)));
            try {
                Await.until("a segment is saved", () -> last(archive).isPresent());
                faults.fail(_ -> true, 503, "ServiceUnavailable");
                redis.run("SET key 1");
                Await.until("the outage is noticed", () -> out.toString().contains("will resume"));
                Optional<ChangeSegment> before = last(archive);

                faults.fail(_ -> false, 0, "");

                Await.until("archiving continues", () -> !last(archive).equals(before));
                assertThat(archive.faults()).isEmpty();

                faults.fail(_ -> true, 400, "ExpiredToken");
                redis.run("SET key 2");
                archiver.join();
                assertThat(out.toString()).contains("rejected the credentials (ExpiredToken)");
            } finally {
                archiver.interrupt();
                archiver.join();
            }
        }
    }
}
