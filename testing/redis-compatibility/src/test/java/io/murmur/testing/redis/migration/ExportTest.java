package io.murmur.testing.redis.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import io.murmur.cli.Main;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import io.murmur.node.net.FreePorts;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RdbDialect;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Loads exported files and DUMP payloads into Redis and Valkey, and compares their data with Murmur's. */
@Tag("redis")
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ExportTest {

    private static final long YEAR_2100 = 4_102_444_800_000L;

    /** More than an export reads in one step. */
    private static final int ELEMENTS = 1200;

    /** The prefix of the three hashes whose fields expire. */
    private static final String FIELDS = "fields:";

    /** The prefix of the keys that Redis and Valkey cannot store, or report differently. */
    private static final String SPECIAL = "special:";

    private static final String SKIP_FIELDS = "--skip-keys=" + FIELDS + "*";
    private static final String SKIP_SPECIAL = "--skip-keys=" + SPECIAL + "*";

    private final int httpPort = FreePorts.reserve();
    private final EmbeddedMurmur murmur =
            EmbeddedMurmur.start(Map.of("resp.enabled", "true", "shards", "2", "http.port", "" + httpPort));
    private final String http = "--http=127.0.0.1:" + httpPort;
    private final RespClient redis = new RespClient(murmur.redisPort());
    private final Path backups;
    private final KeyspaceSnapshot expected;

    ExportTest(@TempDir Path backups) throws IOException {
        this.backups = backups;
        writeSmallValues();
        writePagedValues();
        writeValuesOfJavaClient();
        writeExpiredElements();
        murmur(0, "backup", "create", backups.toString(), http);
        expected = KeyspaceSnapshot.of(redis).without(SPECIAL);
    }

    @AfterAll
    void stop() throws IOException {
        redis.close();
        murmur.close();
    }

    private void writeSmallValues() throws IOException {
        run("""
                SET string \0\377; SET number 42; SET volatile value PXAT $T; SET deleted 1; DEL deleted
                RPUSH list a 1 a; PEXPIREAT list $T; SADD set 1 2 b; HSET hash a 1 b 2
                ZADD zset -inf a 0.1 b 1e300 c inf d; PFADD counter a b c; GEOADD places 13.36 38.11 Palermo
                XADD stream 1-1 a 1; XADD stream 1-18446744073709551615 b 2 b 3; XADD stream 3 a 4; XADD stream 4 a 5
                XGROUP CREATE stream first 0; XGROUP CREATE stream second $; XGROUP CREATECONSUMER stream second idle
                XREADGROUP GROUP first ann COUNT 2 STREAMS stream >; XREADGROUP GROUP first bob COUNT 1 STREAMS stream >
                XDEL stream 1-1; XADD empty-stream MAXLEN 0 5-5 a 1; XGROUP CREATE new-stream group 0 MKSTREAM
                XADD ahead 1-1 a 1; XGROUP CREATE ahead group 9-9 ENTRIESREAD 1000
                HSET fields:some a 1 b 2 c 3; HPEXPIREAT fields:some $T FIELDS 1 b; HEXPIRE fields:some 9999 FIELDS 1 c
                HSET fields:all a 1; HEXPIRE fields:all 9999 FIELDS 1 a; PEXPIREAT fields:all $T
                SADDEX special:members PXAT $T MEMBERS 1 a
                XADD special:released 1-1 a 1; XGROUP CREATE special:released group 0
                XREADGROUP GROUP group alice STREAMS special:released >; XNACK special:released group FAIL IDS 1 1-1
                SELECT 3; SET cleared 1; FLUSHDB; SET string three; SELECT 15; RPUSH list fifteen; SELECT 0""");
        redis.call("SET", "", "");
        redis.call("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('seven', function() return 7 end)");
        redis.call("SCRIPT", "LOAD", "return 1");
    }

    private void writePagedValues() throws IOException {
        run("RPUSH paged-list" + repeat(ELEMENTS, i -> " e" + i));
        run("SADD paged-set" + repeat(ELEMENTS, i -> " m" + i));
        run("ZADD paged-zset" + repeat(ELEMENTS, i -> " " + i % 7 + " m" + i));
        run("HSET paged-hash" + repeat(ELEMENTS, i -> " f" + i + " " + i) + "; PEXPIREAT paged-hash $T");
        run("HSET fields:paged" + repeat(600, i -> " f" + i + " " + i));
        run("HPEXPIREAT fields:paged $T FIELDS 300" + repeat(300, i -> " f" + i));
        String addEntries = "for i = 1, ARGV[1] do redis.call('XADD', KEYS[1], i, 'n', i) end";
        redis.call("EVAL", addEntries, "1", "paged-stream", "" + ELEMENTS);
        run("""
                XGROUP CREATE paged-stream group 0; XREADGROUP GROUP group alice COUNT 100 STREAMS paged-stream >
                XREADGROUP GROUP group bob COUNT 1050 STREAMS paged-stream >; XCLAIM paged-stream group alice 0 600
                XACK paged-stream group 7 900; SETBIT paged-string 9000000 1
                SETRANGE paged-string 1048570 boundary""");
        String large = "x".repeat(1200 << 10);
        run("LINSERT paged-list BEFORE e100 " + large + "; XADD paged-stream * large " + large);
    }

    private void writeValuesOfJavaClient() {
        try (MurmurClient client = murmur.client()) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            cache.put("tagged", "1", RequestOptions.defaults().tags("valid"));
            cache.put("invalidated", "1", RequestOptions.defaults().tags("valid", "invalid"));
            cache.invalidateTag("invalid");
            LoadingOptions cachingMisses = LoadingOptions.defaults().cacheMissesFor(Duration.ofHours(1));
            assertThat(cache.loading(key -> Optional.empty(), cachingMisses).get("miss"))
                    .isEmpty();
            assertThat(client.lock("lock").tryLock()).isTrue();
            for (String name : List.of("other", "imported", "bank")) {
                client.createCacheIfAbsent(name, CacheOptions.defaults());
            }
            client.cache("other", Codec.string(), Codec.string()).put("in-other-cache", "1");
        }
    }

    private void writeExpiredElements() throws IOException {
        run("""
                SET expired 1 PX 1; HPEXPIRE paged-hash 1 FIELDS 2 f1 f2; HPEXPIRE hash 1 FIELDS 1 b
                SADDEX paged-set PX 1 MEMBERS 1 expired""");
        Await.until("the last element has expired", () -> {
            try {
                return redis.run("SISMEMBER paged-set expired").equals("0");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static String repeat(int count, IntFunction<String> text) {
        return IntStream.range(0, count).mapToObj(text).collect(Collectors.joining());
    }

    /** Runs commands that are separated by semicolons or lines. */
    private void run(String commands) throws IOException {
        for (String command : Splitter.onPattern("; |\n").split(commands.replace("$T", "" + YEAR_2100))) {
            assertThat(redis.run(command)).doesNotStartWith("(error)");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "REDIS_8_8, --for=redis, REDIS0012",
        "VALKEY_9_1, --for=valkey, VALKEY080",
        "REDIS_8_8, , REDIS0011",
        "VALKEY_9_1, , REDIS0011",
        "REDIS_7_2, , REDIS0011",
        "REDIS_7_0, --for=redis-7.0, REDIS0010"
    })
    void serverLoadsAllData(RedisRelease release, @Nullable String option, String header, @TempDir Path folder)
            throws Exception {
        boolean hasFields = option != null && release.hasFieldExpiry();
        List<String> options = new ArrayList<>(hasFields ? List.of(SKIP_SPECIAL) : List.of(SKIP_SPECIAL, SKIP_FIELDS));
        Optional.ofNullable(option).ifPresent(options::add);
        int omitted = hasFields ? 0 : 3;

        String output = exportBackup(0, folder, options.toArray(String[]::new));

        assertThat(output).contains(": " + (expected.size() - 1 - omitted) + " keys and 1 function libraries");
        assertThat(Files.readString(dump(folder), ISO_8859_1).substring(0, header.length()))
                .isEqualTo(header);
        assertThat(execute(release.server().toString().replaceAll("server$", "check-rdb"), "" + dump(folder)))
                .contains("Checksum OK", "RDB looks OK");
        try (OriginalRedis server = start(release, folder);
                RespClient client = server.client()) {
            assertThat(KeyspaceSnapshot.of(client).differences(expected))
                    .hasSize(omitted)
                    .allMatch(line -> line.matches("db0 " + FIELDS + "\\w+: absent <> .*"));
            assertThat(client.run("FCALL seven 0")).isEqualTo("7");
        }
    }

    @Test
    void importAcceptsTheFile(@TempDir Path folder) throws IOException {
        exportBackup(0, folder, "--for=valkey", SKIP_SPECIAL);

        murmur(0, "import", dump(folder).toString(), "--cache=imported", "--database=0", http);

        try (RespClient client = new RespClient(murmur.redisPort())) {
            client.run("MURMUR CACHE imported");
            for (String command : List.of(
                    "LLEN paged-list", "HPEXPIRETIME fields:some FIELDS 3 a b c", "XPENDING paged-stream group")) {
                assertThat(client.run(command)).isEqualTo(redis.run(command));
            }
        }
    }

    @Test
    void releasedEntryCanBeClaimedAtOnce(@TempDir Path folder) throws IOException {
        exportBackup(0, folder, "--for=valkey", "--skip-keys=special:members");

        try (OriginalRedis server = start(RedisRelease.VALKEY_9_1, folder);
                RespClient client = server.client()) {
            assertThat(client.run("XAUTOCLAIM special:released group bob 86400000 0 JUSTID"))
                    .contains("\"1-1\"");
        }
    }

    @Test
    void stopsAtKeyThatTheFileCannotHoldAndKeepsTheOldFile(@TempDir Path folder) throws IOException {
        Files.writeString(dump(folder), "old");

        assertThat(exportBackup(1, folder, SKIP_SPECIAL)).contains("key '" + FIELDS, "--for redis or --for valkey");
        assertThat(exportBackup(1, folder, "--for=valkey"))
                .contains("key 'special:members'", "members expire, which Valkey 9 cannot store", "--skip-keys");

        assertThat(folder.toFile().list()).containsExactly("dump.rdb");
        assertThat(dump(folder)).hasContent("old");
    }

    @Test
    void usesOldestFormatThatHoldsTheData(@TempDir Path folder) throws IOException {
        Files.writeString(dump(folder), "old");

        String output = exportBackup(0, folder, "--cache=other", "--for=valkey", "--skip-functions");

        assertThat(output).contains("1 keys and 0 function libraries", "Redis 7.0 and later, and Valkey");
        assertThat(Files.readString(dump(folder), ISO_8859_1)).startsWith("REDIS0009");
    }

    @Test
    void rejectsInvalidOptions(@TempDir Path folder) throws IOException {
        assertThat(exportBackup(2, folder, "--for=memcached")).contains("--for must be");
        assertThat(exportBackup(1, folder, "--cache=absent")).contains("no cache 'absent'");
        assertThat(murmur(2, "export", dump(folder).toString(), "--backup=any")).contains("--backup needs --from");
        Files.createSymbolicLink(dump(folder), folder.resolve("elsewhere"));
        assertThat(exportBackup(2, folder)).contains("FILE must be a new or regular file");
    }

    @ParameterizedTest
    @EnumSource
    void serverRestoresPayloadsOfItsDialect(RedisRelease release, @TempDir Path folder) throws IOException {
        try (OriginalRedis server = start(release, folder);
                RespClient client = server.client()) {
            Map<String, String> info = new HashMap<>();
            client.run("INFO server")
                    .lines()
                    .map(line -> line.split(":", 2))
                    .forEach(pair -> info.put(pair[0], pair[pair.length - 1]));
            RdbDialect dialect = RdbDialect.of(info);

            assertRestores(client, dialect, "stream", "XRANGE stream - +", "XPENDING stream first");
            assertRestores(client, dialect, "zset", "ZRANGE zset 0 -1");
            if (release.hasFieldExpiry()) {
                assertRestores(client, dialect, "fields:some", "HPEXPIRETIME fields:some FIELDS 3 a b c");
            } else {
                assertThatThrownBy(() -> DumpPayload.write(valueOf("fields:some"), dialect))
                        .isInstanceOf(DumpException.class)
                        .hasMessageContaining("fields expire");
            }
        }
    }

    private void assertRestores(RespClient server, RdbDialect dialect, String key, String... reads) throws IOException {
        server.call("RESTORE", key, "0", new String(DumpPayload.write(valueOf(key), dialect), ISO_8859_1));
        for (String read : reads) {
            assertThat(server.run(read)).isEqualTo(redis.run(read));
        }
    }

    private RedisValue valueOf(String key) throws IOException {
        String payload = (String) Objects.requireNonNull(redis.call("DUMP", key));
        return DumpPayload.read(payload.getBytes(ISO_8859_1), Integer.MAX_VALUE);
    }

    @Test
    void concurrentTransactionsAreAtomicInTheFile(@TempDir Path folder) throws Exception {
        Path temp = Files.createDirectory(folder.resolve("temp"));
        int before;
        try (Transfers transfers = new Transfers("bank", murmur.redisPort(), murmur.redisPort())) {
            before = transfers.awaitSome();
            murmur(0, "export", dump(folder).toString(), "--cache=bank", "--temp-folder=" + temp, http);
        }

        try (OriginalRedis server = start(RedisRelease.REDIS_8_8, folder);
                RespClient client = server.client()) {
            Transfers.assertAtomic(client, before);
        }
        assertThat(temp).isEmptyDirectory();
    }

    private String exportBackup(int exitCode, Path folder, String... options) {
        return murmur(
                exitCode,
                Stream.concat(Stream.of("export", dump(folder).toString(), "--from=" + backups), Stream.of(options))
                        .toArray(String[]::new));
    }

    static Path dump(Path folder) {
        return folder.resolve("dump.rdb");
    }

    /** Starts a server that loads the folder's dump file, and validates all its structures. */
    static OriginalRedis start(RedisRelease release, Path folder) throws IOException {
        return OriginalRedis.start(release.server(), folder, "--sanitize-dump-payload", "yes");
    }

    /** Runs a process that must succeed, and returns its output. */
    static String execute(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), ISO_8859_1);
        assertThat(process.waitFor()).as("%s", output).isZero();
        return output;
    }

    private static String murmur(int exitCode, String... words) {
        StringWriter output = new StringWriter();
        int actual = Main.run(new PrintWriter(output), new PrintWriter(output), words);
        assertThat(actual).as("%s", output).isEqualTo(exitCode);
        return output.toString();
    }
}
