package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.BlockingCache;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.EntryChange;
import io.murmur.client.MurmurClient;
import io.murmur.engine.EngineShard;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.node.backup.BackupFolder;
import io.murmur.node.backup.ChangeArchive;
import io.murmur.node.cli.Main;
import io.murmur.quorum.replica.DecisionPause;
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
import picocli.CommandLine;

/** Backups as an operator makes and restores them, and dump files of Redis. */
@Timeout(120)
class BackupTest {

    /** Before the backup under load begins. */
    private static final int WRITES = Integer.getInteger("writes", 500);

    private static final int BATCH = 100;

    @TempDir
    private Path folder = Path.of(".");

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    /** Types a command; returns its exit code. */
    private int type(String... words) {
        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
        CommandLine line = Main.commandLine().setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
        return line.execute(words);
    }

    private int type(Node asked, String... words) {
        String[] all = Arrays.copyOf(words, words.length + 2);
        all[words.length] = "--http";
        all[words.length + 1] = "127.0.0.1:" + asked.httpPort();
        return type(all);
    }

    /** Makes a backup that leaves out no node for being slow; returns the exit code. */
    private int createBackup(Node asked) {
        return type(asked, "backup", "create", backups(), "--grace", "20000");
    }

    /** Starts a, b and c. A backup finds the HTTP ports of the others by what a has heard of them. */
    private TestCluster threeNodes() throws Exception {
        TestCluster cluster = TestCluster.started(folder.resolve("first"), "a", "b", "c");
        Await.until(
                "a has heard of all HTTP ports",
                () -> cluster.node("a")
                                .engine()
                                .look(view -> view.endpoints().stream()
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
    void whatWasAcknowledgedBeforeIsThereOnAClusterOfAnotherSize() throws Exception {
        AtomicInteger acknowledged = new AtomicInteger();
        Instant start = Instant.now();
        int before;
        try (TestCluster cluster = threeNodes();
                MurmurClient client = cluster.client();
                RespClient redis = new RespClient(cluster.node("b").respPort())) {
            assertThat(type(cluster.node("a"), "cache", "create", "orders", "--ttl", "1h"))
                    .isZero();
            redis.say("HSET hash a 1 b 2");
            redis.say("SET removed 1");
            redis.say("DEL removed");
            redis.say("SET cleared 1");
            redis.say("MURMUR CACHE orders");
            redis.say("SET cleared 1");
            redis.say("FLUSHDB");
            redis.say("SADDEX set EX 1000 MEMBERS 2 x y");
            try (ChangeFeed<String, String> feed = audit(client)) {
                feed.next(Duration.ofMinutes(1));
                feed.acknowledge();
            }
            BlockingCache<String, String> cache = TestCluster.strings(client);
            AtomicBoolean isOver = new AtomicBoolean();
            Thread writer = Thread.ofPlatform().start(() -> {
                while (!isOver.get()) {
                    if (cache.putAll(batch(acknowledged.get())).failed().isEmpty()) {
                        acknowledged.addAndGet(BATCH);
                    }
                }
            });
            while (acknowledged.get() < WRITES) {
                int written = acknowledged.get();
                Await.until("more writes", () -> acknowledged.get() > written);
            }
            before = acknowledged.get();
            assertThat(createBackup(cluster.node("a"))).as(err.toString()).isZero();
            isOver.set(true);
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
            assertThat(type(cluster.node("d"), "backup", "restore", backups()))
                    .as(err.toString())
                    .isZero();
            BlockingCache<String, String> cache = TestCluster.strings(client);
            for (int first = 0; first < before; first += BATCH) {
                assertThat(cache.getAll(batch(first).keySet()).done()).isEqualTo(batch(first));
            }
            assertThat(redis.say("HGETALL hash")).isEqualTo("[\"a\", \"1\", \"b\", \"2\"]");
            assertThat(redis.say("EXISTS removed")).isEqualTo("0");
            assertThat(redis.say("EXISTS cleared")).isEqualTo("1");
            redis.say("MURMUR CACHE orders");
            assertThat(redis.say("KEYS *")).isEqualTo("[\"set\"]");
            long left = Long.parseLong(redis.say("STTL set MEMBERS 1 x").replaceAll("[\\[\\]]", ""));
            assertThat(left)
                    .isBetween(998 - Duration.between(start, Instant.now()).toSeconds(), 1000L);
            Instant setAt = Instant.now();
            redis.say("SET new 1");
            long leftOfNew = Long.parseLong(redis.say("TTL new"));
            assertThat(leftOfNew)
                    .isBetween(3599 - Duration.between(setAt, Instant.now()).toSeconds(), 3600L);
            // The group may have been told of keys after the backup, which are gone now.
            try (ChangeFeed<String, String> feed = audit(client)) {
                assertThat(feed.next(Duration.ofMinutes(1))).first().isInstanceOf(EntryChange.StartedOver.class);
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
    void aBackupThatIsMadeDuringTransfersHasTheirSum() throws Exception {
        try (TestCluster cluster = threeNodes();
                RespClient redis = new RespClient(cluster.node("b").respPort())) {
            transfer(redis);
            FutureTask<Integer> backup = new FutureTask<>(() -> createBackup(cluster.node("a")));
            Thread.ofPlatform().start(backup);
            while (!backup.isDone()) {
                transfer(redis);
            }
            assertThat(backup.get()).as(err.toString()).isZero();
            assertThat(out.toString()).contains("3 nodes").contains("changes of several keys waited for");
        }
        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d");
                RespClient redis = new RespClient(cluster.node("d").respPort())) {
            assertThat(type(cluster.node("d"), "backup", "restore", backups()))
                    .as(err.toString())
                    .isZero();
            assertThat(redis.say("MGET {a}from {a}to")).matches("\\[\"-(\\d+)\", \"\\1\"]");
        }
    }

    private static void transfer(RespClient redis) throws IOException {
        redis.say("MULTI");
        redis.say("DECR {a}from");
        redis.say("INCR {a}to");
        redis.say("EXEC");
    }

    @Test
    void aNodeThatHasStoredADecisionInItsPauseSaysSo() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            EngineShard shard = cluster.node("a").engine().shardOf(Key.of("default", "{a}to"));
            DecisionPause pause = shard.quorum().decisionPause();
            for (boolean isTransfer : List.of(false, true)) {
                CompletableFuture<Void> paused = new CompletableFuture<>();
                shard.loop().execute(() -> pause.begin(Duration.ZERO, () -> paused.complete(null)));
                paused.get();
                redis.say("INCR {a}to");
                if (isTransfer) {
                    transfer(redis);
                }
                assertThat(shard.ask(same -> pause.end()).get()).isEqualTo(!isTransfer);
            }
        }
    }

    @Test
    void aNodeThatCouldNotRenewItsSnapshotEndsItsPauseAndMakesTheNextBackup() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a")) {
            Node node = cluster.node("a");
            JsonNode made = Http.json(post(node, "/snapshots"));
            String snapshot = "/snapshots/" + made.path("id").asText();
            Path table = node.configuration()
                    .data()
                    .resolve("tables")
                    .resolve(made.at("/files/0/name").asText());
            assertThat(post(node, snapshot + "/pause").statusCode()).isEqualTo(200);

            Path away = Files.move(table, folder.resolve("away"));
            assertThat(post(node, snapshot + "/renew").statusCode()).isEqualTo(500);
            Files.move(away, table);

            assertThat(post(node, snapshot + "/resume").statusCode()).isEqualTo(200);
            post(node, snapshot + "/end");
            assertThat(createBackup(node)).as(err.toString()).isZero();
        }
    }

    private static HttpResponse<String> post(Node node, String path) throws IOException {
        return Http.post(node, path, "{}", "application/json");
    }

    @Test
    void aMinorityOfTheOwnersMayBeAway() throws Exception {
        try (TestCluster cluster = threeNodes()) {
            cluster.stop("c");
            assertThat(createBackup(cluster.node("a"))).as(err.toString()).isZero();
            assertThat(out.toString()).contains("without c: ").contains("2 nodes");
            cluster.stop("b");
            assertThat(createBackup(cluster.node("a"))).isEqualTo(1);
            assertThat(err.toString()).contains("no backup was made: of some keys of cache 'default' too many owners");
        }
    }

    @Test
    void theNextBackupFetchesWhatIsNewAndADamagedFileIsNamed() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                MurmurClient client = cluster.client()) {
            TestCluster.strings(client).put("key", "value");
            assertThat(createBackup(cluster.node("a"))).isZero();
            Path damaged = onlyTable();
            assertThat(createBackup(cluster.node("a"))).isZero();
            assertThat(out.toString()).contains("of which 0 B were fetched");
            assertThat(type("backup", "verify", backups())).isZero();

            byte[] bytes = Files.readAllBytes(damaged);
            bytes[bytes.length / 2] ^= 1;
            Files.write(damaged, bytes);
            assertThat(type("backup", "verify", backups())).isEqualTo(1);
            assertThat(out.toString()).contains(damaged + " is damaged or missing");
            assertThat(type(cluster.node("a"), "backup", "restore", backups())).isEqualTo(1);
            assertThat(err.toString()).contains("nothing was restored").contains(damaged.toString());

            List<String> names = type("backup", "list", backups()) == 0
                    ? out.toString()
                            .lines()
                            .skip(1)
                            .map(line -> line.split(" ")[0])
                            .toList()
                    : List.of();
            assertThat(names).hasSize(2);
            assertThat(type("backup", "remove", backups(), "--backup", names.get(0)))
                    .isZero();
            assertThat(damaged).exists();
            assertThat(type("backup", "remove", backups(), "--backup", names.get(1)))
                    .isZero();
            assertThat(damaged).doesNotExist();
        }
    }

    @Test
    void oneCacheOfAnIncrementalBackupIsRestoredOnThreeNodesInThreeZones() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            type(cluster.node("a"), "cache", "create", "orders");
            redis.say("SET other 1");
            redis.say("MURMUR CACHE orders");
            redis.say("MSET kept 1 changed 1");
            assertThat(createBackup(cluster.node("a"))).isZero();
            Path first = onlyTable();
            FileTime fetched = Files.getLastModifiedTime(first);
            redis.say("SET changed 2");
            assertThat(createBackup(cluster.node("a"))).isZero();
            assertThat(out.toString()).doesNotContain("of which 0 B were fetched");
            assertThat(Files.getLastModifiedTime(first)).isEqualTo(fetched);
        }
        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d", "e", "f");
                RespClient redis = new RespClient(cluster.node("f").respPort())) {
            assertThat(type(cluster.node("d"), "backup", "restore", backups(), "--cache", "orders"))
                    .as(err.toString())
                    .isZero();

            assertThat(redis.say("EXISTS other")).isEqualTo("0");
            redis.say("MURMUR CACHE orders");
            assertThat(redis.say("MGET kept changed")).isEqualTo("[\"1\", \"2\"]");
        }
    }

    @Test
    void aDamagedListOfABackupIsNamedAndAUrlIsNoFolder() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a")) {
            assertThat(createBackup(cluster.node("a"))).isZero();
            assertThat(type(cluster.node("a"), "backup", "create", "gs://bucket/shop"))
                    .isEqualTo(1);
            assertThat(err.toString()).contains("not at another URL");
        }
        Path list = Path.of(
                backups(),
                "backups",
                new BackupFolder(Path.of(backups())).names().getFirst() + ".json");
        String whole = Files.readString(list);

        for (String damaged :
                List.of(whole.replace("default", "defaulu"), whole.substring(0, whole.length() / 2), "")) {
            Files.writeString(list, damaged);
            assertThat(type("backup", "verify", backups())).isEqualTo(1);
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
    void theKeysOfARedisAreTakenOver() throws Exception {
        Path dump = folder.resolve("redis.rdb");
        try (InputStream sample = Objects.requireNonNull(getClass().getResourceAsStream("/redis-7.0.15.rdb"))) {
            Files.copy(sample, dump);
        }
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(type(cluster.node("a"), "import", dump.toString()))
                    .as(err.toString())
                    .isZero();
            assertThat(out.toString().lines())
                    .containsExactly(
                            "8 keys were written to cache 'default' and its databases default.db3",
                            "1 libraries of functions were left out",
                            "1 streams were left out");
            assertThat(redis.say("GET text")).isEqualTo("\"hello\"");
            assertThat(redis.say("LRANGE list 0 -1")).isEqualTo("[\"a\", \"b\"]");
            assertThat(redis.say("ZSCORE zset a")).isEqualTo("\"1.5\"");
            assertThat(redis.say("EXPIRETIME text")).isEqualTo("4102444800");
            redis.say("SELECT 3");
            assertThat(redis.say("DBSIZE")).isEqualTo("1");

            String backups = folder.resolve("databases").toString();
            assertThat(type(cluster.node("a"), "backup", "create", backups)).isZero();
            cluster.node("a").cacheAdmin().drop("default.db3").join();
            assertThat(type(cluster.node("a"), "backup", "restore", backups, "--cache", "default"))
                    .isZero();
            assertThat(redis.say("DBSIZE")).isEqualTo("1");

            redis.say("FLUSHALL");
            redis.say("SELECT 0");
            assertThat(type(cluster.node("a"), "import", dump.toString(), "--database", "3"))
                    .isZero();
            assertThat(redis.say("DBSIZE")).isEqualTo("1");
            assertThat(type(cluster.node("a"), "import", dump.toString(), "--cache", "none"))
                    .isEqualTo(1);
        }
    }

    @Test
    void nothingOfADamagedDumpFileIsWrittenAndAHugeSetIsLeftOutByName() throws Exception {
        int members = (1 << 20) + 1;
        // Version 9; a string, a set of empty members, a string; the end, and a checksum of 0, which says that there is
        // none.
        byte[] dump = ByteBuffer.allocate(members + 36)
                .put("REDIS0009\0\1a\1x\2\1s\200".getBytes(StandardCharsets.ISO_8859_1))
                .putInt(members)
                .put(new byte[members])
                .put("\0\1b\1y\377".getBytes(StandardCharsets.ISO_8859_1))
                .array();
        Path file = folder.resolve("dump.rdb");
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(type(cluster.node("a"), "import", file.toString())).isEqualTo(1);
            assertThat(err.toString()).contains("there is no file " + file);

            Files.write(file, Arrays.copyOf(dump, dump.length - 1));
            assertThat(type(cluster.node("a"), "import", file.toString())).isEqualTo(1);
            assertThat(redis.say("EXISTS a b")).isEqualTo("0");
            assertThat(err.toString()).contains("nothing was written: " + file + " is damaged");

            Files.write(file, dump);
            assertThat(type(cluster.node("a"), "import", file.toString())).isEqualTo(1);
            assertThat(err.toString()).contains("'s': a value with more than 1048576 elements");
            assertThat(out.toString()).contains("2 keys were written");
            assertThat(redis.say("MGET a b")).isEqualTo("[\"x\", \"y\"]");
        }
    }

    @Test
    @Tag("slow")
    void aCacheIsRestoredAsItWasAtAMoment() throws Exception {
        Instant beforeTheMistake;
        Instant afterIt;
        String script;
        try (TestCluster cluster = TestCluster.started(folder.resolve("first"), "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.say("MSET kept 1 changed 1 deleted 1");
            script = redis.ask("SCRIPT", "LOAD", "return 7").replace("\"", "");
            follow(cluster.node("a"));
            assertThat(createBackup(cluster.node("a"))).isZero();
            redis.say("SET changed 2 EX 1000");
            redis.say("DEL deleted");
            redis.say("HSET hash a 1");
            beforeTheMistake = follow(cluster.node("a"));
            redis.say("FLUSHDB");
            redis.say("SET changed 3");
            afterIt = follow(cluster.node("a"));
        }

        try (TestCluster cluster = TestCluster.started(folder.resolve("second"), "d");
                RespClient redis = new RespClient(cluster.node("d").respPort())) {
            ToIntFunction<Instant> restore =
                    moment -> type(cluster.node("d"), "backup", "restore", backups(), "--to", moment.toString());
            assertThat(restore.applyAsInt(afterIt)).as(err.toString()).isZero();
            assertThat(redis.say("EXISTS kept hash deleted")).isEqualTo("0");
            assertThat(redis.say("GET changed")).isEqualTo("\"3\"");
            assertThat(redis.say("EVALSHA " + script + " 0")).isEqualTo("7");
            assertThat(out.toString()).contains("of a MULTI or script after that it may have a part");

            assertThat(restore.applyAsInt(beforeTheMistake)).as(err.toString()).isZero();
            assertThat(redis.say("MGET kept changed")).isEqualTo("[\"1\", \"2\"]");
            assertThat(redis.say("TTL changed")).matches("9\\d\\d");
            assertThat(redis.say("EXISTS deleted")).isEqualTo("0");
            assertThat(redis.say("HGET hash a")).isEqualTo("\"1\"");

            assertThat(restore.applyAsInt(afterIt.plusSeconds(3600))).isEqualTo(1);
            assertThat(err.toString()).contains("nothing was restored").contains("say --to ");
        }
    }

    /** Runs the command until it has saved all that was written so far, and returns a moment after that. */
    private Instant follow(Node node) throws Exception {
        Instant written = Instant.now();
        Thread command = Thread.ofPlatform().start(() -> type(node, "backup", "follow", backups()));
        ChangeArchive archive = new BackupFolder(Path.of(backups())).changes("default");
        try (RespClient redis = new RespClient(node.respPort())) {
            // Owners report a change within a second.
            while (archive.last()
                    .filter(last -> last.completeUntil().isAfter(written.plusSeconds(1)))
                    .isEmpty()) {
                assertThat(command.isAlive()).as(err.toString()).isTrue();
                redis.say("INCR busy");
            }
        }
        command.interrupt();
        command.join();
        return Instant.now();
    }
}
