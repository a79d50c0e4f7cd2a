package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.backup.ChangeArchive;
import io.murmur.client.BatchException;
import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.engine.EngineShard;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.node.Http;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.quorum.replica.BackupPause;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code backup} commands and the import of Redis RDB files. */
@Timeout(120)
class BackupTest {

    /** Number of writes to acknowledge before the backup under load starts. */
    private static final int WRITES = Integer.getInteger("writes", 500);

    private static final int BATCH = 100;

    @TempDir
    private Path folder = Path.of(".");

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    /** Runs a CLI command and returns its exit code. */
    private int runCli(String... words) {
        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
        return Main.run(new PrintWriter(out), new PrintWriter(err), words);
    }

    private int runCli(Node node, String... words) {
        String[] all = Arrays.copyOf(words, words.length + 2);
        all[words.length] = "--http";
        all[words.length + 1] = "127.0.0.1:" + node.httpPort();
        return runCli(all);
    }

    /** Creates a backup with a grace period long enough that no slow node is skipped. Returns the exit code. */
    private int createBackup(Node node) {
        return runCli(node, "backup", "create", backups(), "--grace", "20000");
    }

    /** Starts nodes a, b and c, and waits until a knows all HTTP ports through gossip, because a backup needs them. */
    static TestCluster threeNodes(Path folder) throws Exception {
        TestCluster cluster = TestCluster.started(folder.resolve("first"), "a", "b", "c");
        Await.until(
                "node a knows all HTTP ports",
                () -> cluster.node("a")
                                .engine()
                                .queryCluster(view -> view.endpoints().stream()
                                        .filter(endpoint ->
                                                endpoint.state().attributes().httpPort() != 0)
                                        .count())
                                .join()
                        == 3);
        return cluster;
    }

    private String backups() {
        return folder.resolve("backups").toString();
    }

    @Test
    @Tag("slow")
    void restoresAcknowledgedWritesToClusterOfDifferentSize() throws Exception {
        AtomicInteger acknowledged = new AtomicInteger();
        Instant start = Instant.now();
        int before;
        try (TestCluster cluster = threeNodes(folder);
                MurmurClient client = cluster.client();
                RespClient redis = new RespClient(cluster.node("b").respPort())) {
            assertThat(runCli(cluster.node("a"), "cache", "create", "orders", "--ttl", "1h"))
                    .isZero();
            assertThat(client.lock("not restored").tryLock()).isTrue();
            redis.run("HSET hash a 1 b 2");
            redis.run("SET removed 1");
            redis.run("DEL removed");
            redis.run("SET cleared 1");
            redis.run("MURMUR CACHE orders");
            redis.run("SET cleared 1");
            redis.run("FLUSHDB");
            redis.run("SADDEX set EX 1000 MEMBERS 2 x y");
            try (ChangeFeed<String, String> feed = audit(client)) {
                feed.poll(Duration.ofMinutes(1));
                feed.commit();
            }
            Cache<String, String> cache = TestCluster.strings(client);
            cache.put("tagged", "1", RequestOptions.defaults().tags("valid"));
            cache.put("invalidated", "1", RequestOptions.defaults().tags("valid", "invalid"));
            cache.invalidateTag("invalid");
            AtomicBoolean isStopped = new AtomicBoolean();
            Thread writer = Thread.ofPlatform().start(() -> {
                while (!isStopped.get()) {
                    try {
                        cache.putAll(batch(acknowledged.get()));
                        acknowledged.addAndGet(BATCH);
                    } catch (BatchException _) {
                        // The same batch is written again.
                    }
                }
            });
            while (acknowledged.get() < WRITES) {
                int written = acknowledged.get();
                Await.until("more writes", () -> acknowledged.get() > written);
            }
            before = acknowledged.get();
            assertThat(createBackup(cluster.node("a"))).as(err.toString()).isZero();
            isStopped.set(true);
            writer.join();
            assertThat(acknowledged.get()).isGreaterThan(before);
            System.out.printf(
                    "%d writes before the backup, %d during it; %s", before, acknowledged.get() - before, out);
            assertThat(cluster.node("a").configuration().data().resolve("snapshots"))
                    .doesNotExist();
        }

        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d");
                MurmurClient client = cluster.client();
                RespClient redis = new RespClient(cluster.node("d").respPort())) {
            assertThat(runCli(cluster.node("d"), "backup", "restore", backups()))
                    .as(err.toString())
                    .isZero();
            Cache<String, String> cache = TestCluster.strings(client);
            for (int first = 0; first < before; first += BATCH) {
                assertThat(cache.getAll(batch(first).keySet()).succeeded()).isEqualTo(batch(first));
            }
            assertThat(redis.run("HGETALL hash")).isEqualTo("[\"a\", \"1\", \"b\", \"2\"]");
            assertThat(redis.run("EXISTS removed")).isEqualTo("0");
            assertThat(cache.get("invalidated")).isEmpty();
            assertThat(cache.get("tagged")).contains("1");
            cache.invalidateTag("valid");
            assertThat(cache.get("tagged")).isEmpty();
            assertThat(redis.run("EXISTS cleared")).isEqualTo("1");
            redis.run("MURMUR CACHE orders");
            assertThat(redis.run("KEYS *")).isEqualTo("[\"set\"]");
            long ttl = Long.parseLong(redis.run("STTL set MEMBERS 1 x").replaceAll("[\\[\\]]", ""));
            assertThat(ttl)
                    .isBetween(998 - Duration.between(start, Instant.now()).toSeconds(), 1000L);
            Instant setAt = Instant.now();
            redis.run("SET new 1");
            long newKeyTtl = Long.parseLong(redis.run("TTL new"));
            assertThat(newKeyTtl)
                    .isBetween(3599 - Duration.between(setAt, Instant.now()).toSeconds(), 3600L);
            // The consumer group must start over: it may have seen keys that were written after the backup and are now
            // gone.
            try (ChangeFeed<String, String> feed = audit(client)) {
                assertThat(feed.poll(Duration.ofMinutes(1))).first().isInstanceOf(ChangeEvent.SnapshotStart.class);
            }
        }
    }

    private static Map<String, String> batch(int first) {
        return IntStream.range(first, first + BATCH)
                .boxed()
                .collect(Collectors.toMap(i -> "key-" + i, "%0100d"::formatted));
    }

    private static ChangeFeed<String, String> audit(MurmurClient client) {
        return client.cache("default", Codec.string(), Codec.string()).changes("audit");
    }

    @Test
    @Tag("slow")
    void backupDuringTransferTransactionsPreservesTotalBalance() throws Exception {
        try (TestCluster cluster = threeNodes(folder);
                RespClient redis = new RespClient(cluster.node("b").respPort())) {
            transfer(redis);
            FutureTask<Integer> backup = new FutureTask<>(() -> createBackup(cluster.node("a")));
            Thread.ofPlatform().start(backup);
            while (!backup.isDone()) {
                transfer(redis);
            }
            assertThat(backup.get()).as(err.toString()).isZero();
            assertThat(out.toString()).contains("3 nodes").contains("transactions were paused for");
        }
        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d");
                RespClient redis = new RespClient(cluster.node("d").respPort())) {
            assertThat(runCli(cluster.node("d"), "backup", "restore", backups()))
                    .as(err.toString())
                    .isZero();
            assertThat(redis.run("MGET {a}from {a}to")).matches("\\[\"-(\\d+)\", \"\\1\"]");
        }
    }

    private static void transfer(RespClient redis) throws IOException {
        redis.run("MULTI");
        redis.run("DECR {a}from");
        redis.run("INCR {a}to");
        redis.run("EXEC");
    }

    @Test
    void nodeReportsTransactionDecidedDuringPause() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            EngineShard shard = cluster.node("a").engine().shardOf(Key.of("default", "{a}to"));
            BackupPause pause = shard.quorum().backupPause();
            for (boolean isTransfer : List.of(false, true)) {
                CompletableFuture<Void> paused = new CompletableFuture<>();
                shard.loop().execute(() -> pause.start(Duration.ZERO, () -> paused.complete(null)));
                paused.get();
                redis.run("INCR {a}to");
                if (isTransfer) {
                    transfer(redis);
                }
                assertThat(shard.query(same -> pause.end()).get()).isEqualTo(!isTransfer);
            }
        }
    }

    @Test
    void nodeResumesAndBacksUpAfterFailedSnapshotRenewal() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a")) {
            Node node = cluster.node("a");
            JsonNode created = Http.json(post(node, "/snapshots"));
            String snapshot = "/snapshots/" + created.path("id").asText();
            Path table = node.configuration()
                    .data()
                    .resolve("tables")
                    .resolve(created.at("/files/0/name").asText());
            assertThat(post(node, snapshot + "/pause").statusCode()).isEqualTo(200);

            Path moved = Files.move(table, folder.resolve("away"));
            assertThat(post(node, snapshot + "/renew").statusCode()).isEqualTo(500);
            Files.move(moved, table);

            assertThat(post(node, snapshot + "/resume").statusCode()).isEqualTo(200);
            post(node, snapshot + "/end");
            assertThat(createBackup(node)).as(err.toString()).isZero();
        }
    }

    private static HttpResponse<String> post(Node node, String path) throws IOException {
        return Http.post(node, path, "{}", "application/json");
    }

    @Test
    void backupToleratesMinorityOfReplicasDown() throws Exception {
        try (TestCluster cluster = threeNodes(folder)) {
            cluster.stop("c");
            assertThat(createBackup(cluster.node("a"))).as(err.toString()).isZero();
            assertThat(out.toString()).contains("skipped node c: ").contains("2 nodes");
            cluster.stop("b");
            assertThat(createBackup(cluster.node("a"))).isEqualTo(1);
            assertThat(err.toString())
                    .contains("backup failed: some keys of cache 'default' have too many unavailable replicas");
        }
    }

    @Test
    void backupIsIncrementalAndVerifyReportsCorruptFile() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                MurmurClient client = cluster.client()) {
            TestCluster.strings(client).put("key", "value");
            assertThat(createBackup(cluster.node("a"))).isZero();
            Path damaged = onlyTable();
            assertThat(createBackup(cluster.node("a"))).isZero();
            assertThat(out.toString()).contains("of which 0 B were fetched");
            assertThat(runCli("backup", "verify", backups())).isZero();

            byte[] bytes = Files.readAllBytes(damaged);
            bytes[bytes.length / 2] ^= 1;
            Files.write(damaged, bytes);
            assertThat(runCli("backup", "verify", backups())).isEqualTo(1);
            assertThat(out.toString()).contains(damaged + " is damaged or missing");
            assertThat(runCli(cluster.node("a"), "backup", "restore", backups()))
                    .isEqualTo(1);
            assertThat(err.toString()).contains("nothing was restored").contains(damaged.toString());

            List<String> names = runCli("backup", "list", backups()) == 0
                    ? out.toString()
                            .lines()
                            .skip(1)
                            .map(line -> line.split(" ")[0])
                            .toList()
                    : List.of();
            assertThat(names).hasSize(2);
            assertThat(runCli("backup", "remove", backups(), "--backup", names.get(0)))
                    .isZero();
            assertThat(damaged).exists();
            assertThat(runCli("backup", "remove", backups(), "--backup", names.get(1)))
                    .isZero();
            assertThat(damaged).doesNotExist();
        }
    }

    @Test
    void restoresSingleCacheFromIncrementalBackup() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            runCli(cluster.node("a"), "cache", "create", "orders");
            redis.run("SET other 1");
            redis.run("MURMUR CACHE orders");
            redis.run("MSET kept 1 changed 1");
            assertThat(createBackup(cluster.node("a"))).isZero();
            Path first = onlyTable();
            FileTime fetched = Files.getLastModifiedTime(first);
            redis.run("SET changed 2");
            assertThat(createBackup(cluster.node("a"))).isZero();
            assertThat(out.toString()).doesNotContain("of which 0 B were fetched");
            assertThat(Files.getLastModifiedTime(first)).isEqualTo(fetched);
        }
        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d", "e", "f");
                RespClient redis = new RespClient(cluster.node("f").respPort())) {
            assertThat(runCli(cluster.node("d"), "backup", "restore", backups(), "--cache", "orders"))
                    .as(err.toString())
                    .isZero();

            assertThat(redis.run("EXISTS other")).isEqualTo("0");
            redis.run("MURMUR CACHE orders");
            assertThat(redis.run("MGET kept changed")).isEqualTo("[\"1\", \"2\"]");
        }
    }

    @Test
    void rejectsCorruptManifestAndUnsupportedUrl() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a")) {
            assertThat(createBackup(cluster.node("a"))).isZero();
            assertThat(runCli(cluster.node("a"), "backup", "create", "gs://bucket/shop"))
                    .isEqualTo(1);
            assertThat(err.toString()).contains("unsupported URL scheme");
        }
        Path list = Path.of(
                backups(),
                "backups",
                new BackupRepository(Path.of(backups())).names().getFirst() + ".json");
        String whole = Files.readString(list);

        for (String damaged :
                List.of(whole.replace("default", "defaulu"), whole.substring(0, whole.length() / 2), "")) {
            Files.writeString(list, damaged);
            assertThat(runCli("backup", "verify", backups())).isEqualTo(1);
            assertThat(err.toString()).contains(list + " is damaged");
        }
    }

    private Path onlyTable() throws Exception {
        try (Stream<Path> files = Files.list(Path.of(backups(), "tables"))) {
            return files.filter(file -> file.toString().endsWith(".mapdb"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    @Test
    void importsRedisDumpFile() throws Exception {
        Path dump = folder.resolve("redis.rdb");
        try (InputStream sample = Objects.requireNonNull(getClass().getResourceAsStream("/redis-7.0.15.rdb"))) {
            Files.copy(sample, dump);
        }
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(runCli(cluster.node("a"), "import", dump.toString()))
                    .as(err.toString())
                    .isZero();
            assertThat(out.toString().lines())
                    .containsExactly(
                            "9 keys were written to cache 'default' and its databases default.db3",
                            "1 function libraries were loaded");
            assertThat(redis.run("FUNCTION LIST")).contains("library_name");
            assertThat(redis.run("GET text")).isEqualTo("\"hello\"");
            assertThat(redis.run("LRANGE list 0 -1")).isEqualTo("[\"a\", \"b\"]");
            assertThat(redis.run("ZSCORE zset a")).isEqualTo("\"1.5\"");
            assertThat(redis.run("PEXPIRETIME text")).isEqualTo("4102444800000");
            redis.run("SELECT 3");
            assertThat(redis.run("DBSIZE")).isEqualTo("1");

            String backups = folder.resolve("databases").toString();
            assertThat(runCli(cluster.node("a"), "backup", "create", backups)).isZero();
            cluster.node("a").cacheAdmin().drop("default.db3").join();
            assertThat(runCli(cluster.node("a"), "backup", "restore", backups, "--cache", "default"))
                    .isZero();
            assertThat(redis.run("DBSIZE")).isEqualTo("1");

            redis.run("SELECT 0");
            assertThat(redis.run("PEXPIRETIME text")).isEqualTo("4102444800000");

            redis.run("FLUSHALL");
            redis.run("FUNCTION FLUSH");
            assertThat(runCli(cluster.node("a"), "import", dump.toString(), "--database", "3", "--skip-functions"))
                    .isZero();
            assertThat(redis.run("FUNCTION LIST")).isEqualTo("[]");
            assertThat(redis.run("DBSIZE")).isEqualTo("1");
            assertThat(runCli(cluster.node("a"), "import", dump.toString(), "--cache", "none"))
                    .isEqualTo(1);
        }
    }

    @Test
    void importRejectsCorruptDumpAndStopsAtInvalidKeyUnlessItIsSkipped() throws Exception {
        int members = 100_000;
        // RDB version 9: a string, a set of empty members, an empty list, set, hash and sorted set, a string, the EOF
        // marker and checksum 0 (disabled).
        byte[] dump = ByteBuffer.allocate(members + 52)
                .put("REDIS0009\0\1a\1x\2\1s\200".getBytes(StandardCharsets.ISO_8859_1))
                .putInt(members)
                .put(new byte[members])
                .put("\1\1l\0\2\1m\0\4\1h\0\5\1z\0".getBytes(StandardCharsets.ISO_8859_1))
                .put("\0\1b\1y\377".getBytes(StandardCharsets.ISO_8859_1))
                .array();
        Path file = folder.resolve("dump.rdb");
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(runCli(cluster.node("a"), "import", file.toString())).isEqualTo(1);
            assertThat(err.toString()).contains("cannot read " + file);

            Files.write(file, Arrays.copyOf(dump, dump.length - 1));
            assertThat(runCli(cluster.node("a"), "import", file.toString())).isEqualTo(1);
            assertThat(redis.run("EXISTS a b")).isEqualTo("0");
            assertThat(err.toString()).contains("nothing was written: " + file + " is damaged");

            Path pipe = folder.resolve("pipe");
            assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                    .isZero();
            Process sender = new ProcessBuilder("cp", file.toString(), pipe.toString()).start();
            assertThat(runCli(cluster.node("a"), "import", pipe.toString())).isEqualTo(1);
            assertThat(sender.waitFor()).isZero();
            assertThat(redis.run("EXISTS a b")).isEqualTo("0");
            assertThat(err.toString()).contains("nothing was written: " + pipe + " is damaged");

            Files.write(file, dump);
            assertThat(runCli(cluster.node("a"), "import", file.toString())).isEqualTo(1);
            assertThat(err.toString()).contains("key 's' cannot be imported: ERR Bad data format", "--skip-keys");

            assertThat(runCli(cluster.node("a"), "import", file.toString(), "--skip-keys", "s*"))
                    .isZero();
            assertThat(out.toString()).contains("2 keys were written", "1 keys were skipped");
            assertThat(redis.run("MGET a b")).isEqualTo("[\"x\", \"y\"]");
        }
    }

    @Test
    @Tag("slow")
    void restoresCacheToPointInTime() throws Exception {
        Instant beforeTheMistake;
        Instant afterTheMistake;
        String script;
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                MurmurClient client = cluster.client();
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.run("MSET kept 1 changed 1 deleted 1");
            Cache<String, String> cache = TestCluster.strings(client);
            cache.put("saved", "1", RequestOptions.defaults().tags("tag"));
            cache.put("stale", "1", RequestOptions.defaults().tags("invalidated"));
            script = redis.execute("SCRIPT", "LOAD", "return 7").replace("\"", "");
            archiveChanges(cluster.node("a"));
            assertThat(createBackup(cluster.node("a"))).isZero();
            redis.run("SET changed 2 EX 1000");
            redis.run("DEL deleted");
            redis.run("HSET hash a 1");
            cache.put("archived", "1", RequestOptions.defaults().tags("tag"));
            cache.invalidateTag("invalidated");
            beforeTheMistake = archiveChanges(cluster.node("a"));
            redis.run("FLUSHDB");
            redis.run("SET changed 3");
            afterTheMistake = archiveChanges(cluster.node("a"));
        }

        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d");
                RespClient redis = new RespClient(cluster.node("d").respPort())) {
            ToIntFunction<Instant> restore =
                    moment -> runCli(cluster.node("d"), "backup", "restore", backups(), "--to", moment.toString());
            assertThat(restore.applyAsInt(afterTheMistake)).as(err.toString()).isZero();
            assertThat(redis.run("EXISTS kept hash deleted")).isEqualTo("0");
            assertThat(redis.run("GET changed")).isEqualTo("\"3\"");
            assertThat(redis.run("EVALSHA " + script + " 0")).isEqualTo("7");

            assertThat(restore.applyAsInt(beforeTheMistake)).as(err.toString()).isZero();
            assertThat(redis.run("MGET kept changed")).isEqualTo("[\"1\", \"2\"]");
            assertThat(redis.run("TTL changed")).matches("9\\d\\d");
            assertThat(redis.run("EXISTS deleted stale")).isEqualTo("0");
            assertThat(redis.run("EXISTS saved archived")).isEqualTo("2");
            assertThat(redis.run("HGET hash a")).isEqualTo("\"1\"");

            assertThat(restore.applyAsInt(afterTheMistake.plusSeconds(3600))).isEqualTo(1);
            assertThat(err.toString()).contains("nothing was restored").contains("use --to ");
        }
    }

    /** Runs {@code backup follow} until all writes so far are archived, and returns a time after that. */
    private Instant archiveChanges(Node node) throws Exception {
        Instant written = Instant.now();
        Thread command = Thread.ofPlatform().start(() -> runCli(node, "backup", "follow", backups()));
        ChangeArchive archive = new BackupRepository(Path.of(backups())).changes("default");
        try (RespClient redis = new RespClient(node.respPort())) {
            // Replicas report a change within a second.
            while (archive.last()
                    .filter(last -> last.completeUntil().isAfter(written.plusSeconds(1)))
                    .isEmpty()) {
                assertThat(command.isAlive()).as(err.toString()).isTrue();
                redis.run("INCR busy");
            }
        }
        command.interrupt();
        command.join();
        return Instant.now();
    }
}
