package io.murmur.cli;

import static com.google.common.collect.Iterables.getOnlyElement;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.ChangeArchive;
import io.murmur.cli.backup.ChangeArchiver;
import io.murmur.cli.backup.ChangeSegment;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code backup restore --to} restores a consistent state, with all entries. */
@Tag("slow")
@Timeout(180)
class PointInTimeTest {

    private static final int ACCOUNTS = 10;

    @TempDir
    private Path folder = Path.of(".");

    private final StringWriter output = new StringWriter();
    private final List<String> warnings = new ArrayList<>();

    @Test
    void restoresConcurrentTransfersCompletelyOrNotAtAll() throws Exception {
        List<Instant> cuts = new ArrayList<>();
        AtomicBoolean isDone = new AtomicBoolean();
        try (TestCluster cluster = BackupTest.threeNodes(folder);
                MurmurClient client = cluster.client();
                RespClient redis = new RespClient(cluster.node("a").respPort());
                ChangeArchiver archiver = new ChangeArchiver(client, warnings::add);
                ExecutorService threads = Executors.newCachedThreadPool()) {
            for (int account = 0; account < ACCOUNTS; account++) {
                redis.run("SELECT " + account % 2);
                redis.run("SET account:" + account + " 1000");
            }
            assertThat(backup(cluster.node("a"), "create", "--grace=20000")).isZero();
            archiver.follow(archive("default"));
            archiver.follow(archive("default.db1"));
            List<Future<?>> clients = new ArrayList<>();
            for (Node node : cluster.nodes()) {
                clients.add(threads.submit(() -> transferUntil(isDone, node)));
            }
            try {
                while (cuts.size() < 5) {
                    // Transfers that conflict can stall for longer than the second between two cuts.
                    long before = receipts(redis);
                    Await.until("another transfer has its receipt", () -> receipts(redis) > before);
                    cuts.add(nextCut(archiver, Instant.now(), "default", "default.db1"));
                }
            } finally {
                isDone.set(true);
            }
            for (Future<?> transfers : clients) {
                transfers.get();
            }
        }

        List<Long> counts = new ArrayList<>();
        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d");
                RespClient redis = new RespClient(cluster.node("d").respPort())) {
            for (Instant cut : cuts) {
                assertThat(backup(cluster.node("d"), "restore", "--to=" + cut))
                        .as(output.toString())
                        .isZero();
                long total = 0;
                for (int account = 0; account < ACCOUNTS; account++) {
                    redis.run("SELECT " + account % 2);
                    total += number(redis, "GET account:" + account);
                }
                assertThat(total).isEqualTo(10_000);
                long receipts = receipts(redis);
                redis.run("SELECT 0");
                assertThat(number(redis, "LLEN log")).isEqualTo(receipts);
                counts.add(receipts);
            }
        }
        assertThat(counts)
                .as("each cut has more transfers")
                .doesNotHaveDuplicates()
                .isSorted();
        assertThat(counts.getFirst()).isPositive();
    }

    private static long receipts(RespClient redis) {
        try {
            redis.run("SELECT 1");
            return number(redis, "DBSIZE") - ACCOUNTS / 2;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each transfer changes two databases, a key that no other transfer uses, and a large collection. */
    private static int transferUntil(AtomicBoolean isDone, Node node) throws IOException {
        Random random = new Random(node.respPort());
        int transfers = 0;
        try (RespClient redis = new RespClient(node.respPort())) {
            for (; !isDone.get(); transfers++) {
                int amount = 1 + random.nextInt(50);
                redis.run("MULTI");
                for (int change : List.of(-amount, amount)) {
                    int account = random.nextInt(ACCOUNTS);
                    redis.run("SELECT " + account % 2);
                    redis.run("INCRBY account:" + account + " " + change);
                }
                redis.run("SELECT 1");
                redis.run("SET " + UUID.randomUUID() + " " + amount);
                redis.run("SELECT 0");
                redis.run("RPUSH log " + UUID.randomUUID().toString().repeat(10));
                redis.run("EXEC");
            }
        }
        return transfers;
    }

    @Test
    void restoresTagsAndReportsCachesThatTheBackupLacks() throws Exception {
        Instant cut;
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                MurmurClient client = cluster.client();
                ChangeArchiver archiver = new ChangeArchiver(client, warnings::add)) {
            // The first backup claims the location. The second one is newer than the archive's snapshot.
            assertThat(backup(cluster.node("a"), "create")).isZero();
            Cache<String, String> cache = TestCluster.strings(client);
            archiver.follow(archive("default"));
            cache.put("saved", "1", tags("valid"));
            cache.put("saved-stale", "1", tags("valid", "invalidated"));
            cache.put("saved-reused", "1", tags("reused"));
            archiveWrites(archiver, cache);
            assertThat(backup(cluster.node("a"), "create")).isZero();
            client.createCache("later", CacheOptions.defaults());
            archiver.follow(archive("later"));
            cache.put("archived", "1", tags("valid"));
            cache.put("archived-stale", "1", tags("invalidated"));
            cache.invalidateTag("invalidated");
            cache.invalidateTag("reused");
            cache.put("archived-reused", "1", tags("reused"));
            archiveWrites(archiver, cache);
            cut = Instant.now();
        }

        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d");
                MurmurClient client = cluster.client()) {
            assertThat(backup(cluster.node("d"), "restore", "--to=" + cut)).isEqualTo(1);
            assertThat(output.toString()).contains("the caches [later] were not restored");

            Cache<String, String> cache = TestCluster.strings(client);
            List<String> keys =
                    List.of("saved", "saved-stale", "saved-reused", "archived", "archived-stale", "archived-reused");
            assertThat(cache.getAll(keys).succeeded()).containsOnlyKeys("saved", "archived", "archived-reused");
            cache.invalidateTag("valid");
            assertThat(cache.getAll(keys).succeeded()).containsOnlyKeys("archived-reused");
        }
        assertThat(warnings).isEmpty();
    }

    /** Archives all writes so far. An idle cache records no cut, so this method writes another key. */
    private void archiveWrites(ChangeArchiver archiver, Cache<String, String> cache) throws InterruptedException {
        Instant written = Instant.now();
        cache.put("marker", "1");
        nextCut(archiver, written, "default");
    }

    private static RequestOptions tags(String... tags) {
        return RequestOptions.defaults().tags(tags);
    }

    /**
     * Archives until the caches have a common cut after a time, and returns the time of that cut. A restore ignores a cut
     * that one of them lacks, for example because its first scan ended later.
     */
    private Instant nextCut(ChangeArchiver archiver, Instant after, String... caches) throws InterruptedException {
        Set<Instant> cuts = new HashSet<>();
        Await.until("a later cut is archived", Duration.ofSeconds(30), () -> {
            try {
                while (archiver.step()) {
                    // More changes are available.
                }
                cuts.clear();
                for (String cache : caches) {
                    cuts.add(archive(cache)
                            .last()
                            .map(ChangeSegment::completeUntil)
                            .orElse(Instant.EPOCH));
                }
                return cuts.size() == 1 && getOnlyElement(cuts).isAfter(after);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        return getOnlyElement(cuts);
    }

    private ChangeArchive archive(String cache) throws IOException {
        return new BackupRepository(folder.resolve("backups")).changes(cache);
    }

    private static long number(RespClient redis, String command) throws IOException {
        return Long.parseLong(redis.run(command).replace("\"", ""));
    }

    /** Runs a backup command, and returns its exit code. */
    private int backup(Node node, String command, String... options) {
        Stream<String> words = Stream.of(
                "backup", command, folder.resolve("backups").toString(), "--http=127.0.0.1:" + node.httpPort());
        PrintWriter out = new PrintWriter(output, true);
        return Main.run(out, out, Stream.concat(words, Stream.of(options)).toArray(String[]::new));
    }
}
