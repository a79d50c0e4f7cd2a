package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import io.murmur.node.backup.BackupFolder;
import io.murmur.node.backup.ChangeArchive;
import io.murmur.node.backup.ChangeSegment;
import io.murmur.node.backup.TestBucket;
import io.murmur.node.cli.Main;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Backups at {@code s3://}, as an operator makes and restores them. */
@Timeout(180)
@ExtendWith(TestBucket.Extension.class)
@Tag("slow")
class BucketBackupTest {

    @TempDir
    private Path folder = Path.of(".");

    @TempDir
    private Path downloads = Path.of(".");

    private final StringWriter out = new StringWriter();

    /** Types {@code backup} and these words, expects an exit code, and returns what was printed. */
    private String backup(int exitCode, String... words) {
        out.getBuffer().setLength(0);
        assertThat(type(out, words)).as(out.toString()).isEqualTo(exitCode);
        return out.toString();
    }

    private static int type(StringWriter to, String... words) {
        return Main.commandLine()
                .setOut(new PrintWriter(to))
                .setErr(new PrintWriter(to))
                .execute(Stream.concat(Stream.of("backup"), Stream.of(words)).toArray(String[]::new));
    }

    private static String http(TestCluster cluster) {
        return "--http=127.0.0.1:" + cluster.node("a").httpPort();
    }

    @Test
    void aFolderIsCopiedToABucketAndGoesOnThereAndIsCopiedBack(TestBucket bucket) throws Exception {
        Path local = folder.resolve("local");
        String url = bucket.url("shop");
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.say("MSET kept 1 changed 1");
            backup(0, "create", local.toString(), http(cluster));
            try (Stream<Path> files = Files.walk(local)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    bucket.put("shop/" + local.relativize(file), Files.readAllBytes(file));
                }
            }
            List<String> copied = bucket.keys("shop/tables/");
            backup(0, "verify", url);
            assertThat(backup(0, "create", url, http(cluster))).contains("of which 0 B were fetched");

            redis.say("SET changed 2");
            backup(0, "create", url, http(cluster));
            assertThat(copied).isNotEmpty().allMatch(bucket::isAsPut);
            assertThat(bucket.keys("shop/tables/")).hasSizeGreaterThan(copied.size());

            redis.say("FLUSHDB");
            backup(0, "restore", url, http(cluster), "--temp-folder=" + downloads);
            assertThat(redis.say("MGET kept changed")).isEqualTo("[\"1\", \"2\"]");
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
        assertThat(bucket.keys("")).isEmpty();
    }

    @Test
    void aDamagedAndAMissingObjectAreNamedAndNothingIsRestored(TestBucket bucket) throws Exception {
        String url = bucket.url("");
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.say("SET key 1");
            backup(0, "create", url, http(cluster));
            String missing = bucket.keys("tables/").getFirst();
            String damaged = bucket.keys("tables/").getLast();
            byte[] bytes = bucket.get(damaged);
            bytes[bytes.length / 2] ^= 1;
            bucket.put(damaged, bytes);
            bucket.delete(missing);
            redis.say("SET key 2");

            assertThat(backup(1, "verify", url))
                    .contains(bucket.url(damaged) + " is damaged or missing", "delete the damaged files")
                    .contains(bucket.url(missing) + " is damaged or missing");
            assertThat(backup(1, "restore", url, http(cluster), "--temp-folder=" + downloads))
                    .contains(
                            "nothing was restored",
                            bucket.url(damaged),
                            bucket.url(missing),
                            "delete the damaged files");
            // Before any table is looked at.
            assertThat(backup(1, "restore", url, http(cluster), "--cache=mistyped"))
                    .contains("the backup has no cache 'mistyped'");
            assertThat(redis.say("GET key")).isEqualTo("\"2\"");
            assertThat(downloads).isEmptyDirectory();

            bucket.delete(damaged);
            backup(0, "create", url, http(cluster));
            backup(0, "verify", url);
        }
    }

    @Test
    void aCacheIsRestoredToAMomentAndAFollowerEndsWhenAnotherHasCome(TestBucket bucket) throws Exception {
        String url = bucket.url("shop");
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.say("MSET kept 1 changed 1");
            backup(0, "create", url, http(cluster));
            redis.say("SET changed 2");
            Instant written = Instant.now();
            StringWriter said = new StringWriter();
            FutureTask<Integer> follower = new FutureTask<>(() -> type(said, "follow", url, http(cluster)));
            ChangeArchive archive = BackupFolder.at(url).changes("default");
            Thread following = Thread.ofPlatform().daemon().start(follower);
            Instant moment;
            try {
                // Owners report a change within a second.
                while (last(archive)
                        .filter(file -> file.completeUntil().isAfter(written.plusSeconds(1)))
                        .isEmpty()) {
                    // Without a change the next file would come only after a minute.
                    Optional<ChangeSegment> seen = last(archive);
                    redis.say("INCR busy");
                    Await.until(
                            "the next file is saved",
                            Duration.ofMinutes(1),
                            () -> follower.isDone() || !last(archive).equals(seen));
                    assertThat(follower).as(said.toString()).isNotDone();
                }
                moment = Instant.now();

                bucket.put("shop/changes/cache-default/lock", new byte[1]);
                redis.say("FLUSHDB");
                assertThat(follower.get()).isEqualTo(4);
            } finally {
                following.interrupt();
                following.join();
            }
            assertThat(said.toString()).contains("another process saves changes to " + url);

            backup(0, "restore", url, http(cluster), "--to", moment.toString());
            assertThat(redis.say("MGET kept changed")).isEqualTo("[\"1\", \"2\"]");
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
    void eachWrongSettingGivesOneLineWithoutSecrets(TestBucket bucket) throws IOException {
        assertRefused("s3://no-such-bucket/shop", "there is no bucket 'no-such-bucket' at http://localhost:");
        assertRefused("s3://key:" + TestBucket.SECRET + "@bucket/shop", "without a host or credentials");

        bucket.set("aws.secretAccessKey", TestBucket.SECRET + "-not");
        assertRefused(bucket.url("shop"), "refused the credentials (SignatureDoesNotMatch); check AWS_ACCESS_KEY_ID");
        bucket.set("aws.accessKeyId", "stranger");
        assertRefused(bucket.url("shop"), "refused the credentials (InvalidAccessKeyId)");

        // The port stays taken, and nothing listens there.
        try (Socket taken = new Socket()) {
            taken.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            String endpoint = "http://127.0.0.1:" + taken.getLocalPort();
            bucket.set("aws.endpointUrlS3", endpoint);
            assertRefused(bucket.url("shop"), "the request to " + endpoint + " failed");
        }
        bucket.set("aws.endpointUrlS3", "store.example");
        assertRefused(bucket.url("shop"), "AWS_ENDPOINT_URL is like https://host:port");
        bucket.set("aws.endpointUrlS3", "http://127.0.0.1:1");
        bucket.set("aws.sessionToken", TestBucket.SECRET + "\nsecond line");
        assertRefused(bucket.url("shop"), "characters that are not allowed");
    }

    private void assertRefused(String url, String why) {
        assertThat(backup(1, "create", url)).hasLineCount(1).contains(why).doesNotContain(TestBucket.SECRET);
    }
}
