package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RespClient;
import io.murmur.redis.monitor.SlowLog;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares Murmur's replies to administration commands with those of Redis 7, ignoring numbers and addresses. */
@Timeout(120)
@Tag("slow")
class RespAdminCommandsTest {

    @TempDir
    private static Path folder = Path.of(".");

    @SuppressWarnings("NullAway.Init")
    private static OriginalRedis redis;

    @SuppressWarnings("NullAway.Init")
    private static TestCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        redis = OriginalRedis.start(Files.createDirectory(folder.resolve("redis")));
        cluster = TestCluster.started(folder, "a");
    }

    @AfterAll
    static void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
        }
        if (redis != null) {
            redis.close();
        }
    }

    private static RespClient node() throws IOException {
        return new RespClient(cluster.node("a").respPort());
    }

    private static String masked(String reply) {
        return reply.replaceAll("127\\.0\\.0\\.1:\\d+", "ADDRESS").replaceAll("\\d+(\\.\\d+)?", "N");
    }

    private static void assertSameReply(RespClient node, RespClient reference, String line) throws IOException {
        assertThat(masked(node.run(line))).as(line).isEqualTo(masked(reference.run(line)));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void slowlogMatchesRedis(int protocol) throws IOException {
        try (RespClient node = node();
                RespClient reference = redis.client()) {
            for (RespClient client : new RespClient[] {node, reference}) {
                client.run("HELLO " + protocol + " SETNAME shop");
            }
            for (String line : """
                    SLOWLOG HELP
                    SLOWLOG GET x
                    SLOWLOG GET -2
                    SLOWLOG GET 1 2
                    SLOWLOG LEN 1
                    SLOWLOG what
                    CONFIG SET slowlog-log-slower-than x
                    CONFIG SET slowlog-log-slower-than -2
                    CONFIG SET slowlog-max-len -1
                    CONFIG SET slowlog-max-len 5 slowlog-max-len 6
                    CONFIG SET slowlog-max-len 5 slowlog-log-slower-than x
                    CONFIG GET slowlog-max-len
                    CONFIG SET slowlog-log-slower-than 0
                    SLOWLOG RESET
                    SET a b
                    GET a b
                    AUTH somebody secret
                    RPUSH list 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32
                    CONFIG SET slowlog-log-slower-than -1
                    SLOWLOG LEN
                    SLOWLOG GET -1
                    SLOWLOG GET 0
                    SADD slow-set member
                    CONFIG SET slowlog-log-slower-than 0
                    SLOWLOG RESET
                    SPOP slow-set 10
                    GETSET slow-number 5
                    INCRBYFLOAT slow-number 1.5
                    GEOADD slow-places 10 20 place
                    BLPOP list 0
                    CONFIG SET slowlog-log-slower-than -1
                    SLOWLOG GET -1
                    DEL slow-number slow-places
                    SLOWLOG RESET
                    SLOWLOG GET""".lines().toList()) {
                assertSameReply(node, reference, line);
            }
        }
    }

    @Test
    void slowlogHasOneEntryForStreamedReply() throws IOException {
        SlowLog log = cluster.node("a").slowLog();
        try (RespClient node = node()) {
            node.execute(
                    "EVAL",
                    "for i = 1, 3000 do redis.call('hset', KEYS[1], i, string.rep('v', 100)) end",
                    "1",
                    "large");
            node.run("CONFIG SET slowlog-log-slower-than 0");
            assertThat((List<?>) node.call("HGETALL", "large")).hasSize(6000);
            node.run("CONFIG SET slowlog-log-slower-than -1");

            assertThat(log.latest(100))
                    .extracting(entry -> entry.request().command())
                    .containsOnlyOnce("hgetall");
        } finally {
            log.clear();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "LATENCY HELP",
                "LATENCY HELP x",
                "LATENCY LATEST",
                "LATENCY HISTORY command",
                "LATENCY GRAPH command",
                "LATENCY RESET",
                "LATENCY RESET command what",
                "LATENCY HISTOGRAM what",
                "CONFIG GET latency-monitor*",
                "CONFIG SET latency-monitor-threshold -1",
                "MEMORY HELP",
                "MEMORY PURGE",
                "CLIENT KILL ID 0",
                "CLIENT KILL ID x",
                "CLIENT KILL USER nobody",
                "CLIENT KILL USER default",
                "CLIENT KILL ID 1 what",
                "COMMAND LIST FILTERBY",
                "COMMAND LIST FILTERBY what x",
                "COMMAND LIST FILTERBY ACLCAT what",
                "COMMAND LIST FILTERBY PATTERN slowlog|g*",
                "COMMAND GETKEYS EVAL script 0",
                "ACL WHOAMI",
                "ACL USERS",
                "ACL LIST",
                "ACL GETUSER default",
                "ACL GETUSER nobody",
                "ACL CAT",
                "ACL CAT what",
                "ACL CAT read x",
                "ACL CAT CONNECTION x",
                "ACL GENPASS x",
                "ACL GENPASS 0",
                "ACL GENPASS 4097",
                "ACL GENPASS 1 2",
                "ACL DRYRUN default GET a",
                "ACL DRYRUN default GET",
                "ACL DRYRUN default what",
                "ACL DRYRUN nobody GET a",
                "ACL LOG -1",
                "ACL LOG x",
                "ACL LOG 1 2",
                "ACL LOG RESET",
                "ACL SETUSER",
                "ACL what",
                "CONFIG GET acllog-max-len",
                "CONFIG SET acllog-max-len -1"
            })
    void repliesMatchRedis(String line) throws IOException {
        try (RespClient node = node();
                RespClient reference = redis.client()) {
            assertSameReply(node, reference, line);
        }
    }

    @Test
    void aclCategoriesMatchRedis() throws IOException {
        try (RespClient node = node();
                RespClient reference = redis.client()) {
            Set<String> inBoth = names(node.run("COMMAND LIST"));
            inBoth.retainAll(names(reference.run("COMMAND LIST")));
            assertThat(inBoth).hasSizeGreaterThan(250);
            for (String category : names(reference.run("ACL CAT"))) {
                Set<String> expected = names(reference.run("ACL CAT " + category));
                expected.retainAll(inBoth);
                Set<String> found = names(node.run("ACL CAT " + category));
                assertThat(names(node.run("COMMAND LIST FILTERBY ACLCAT " + category)))
                        .isEqualTo(found);
                found.retainAll(inBoth);
                assertThat(found).as(category).isEqualTo(expected);
            }
        }
    }

    @Test
    void commandDescriptionsMatchRedis() throws IOException {
        try (RespClient node = node();
                RespClient reference = redis.client()) {
            for (String name : List.of(
                    "acl|dryrun",
                    "blmove",
                    "brpoplpush",
                    "cluster|reset",
                    "dbsize",
                    "debug",
                    "flushall",
                    "function|load",
                    "object|freq",
                    "restore-asking",
                    "role",
                    "zdiffstore",
                    "zunion")) {
                assertThat(description(node, name))
                        .as(name)
                        .hasSizeGreaterThan(1)
                        .isEqualTo(description(reference, name));
            }
        }
    }

    /** Returns a command's key range, version and group, and two of its flags. */
    private static List<String> description(RespClient server, String name) throws IOException {
        String replies = server.run("COMMAND INFO " + name) + server.run("COMMAND DOCS " + name);
        // Redis allows blocking commands in scripts only since 7.2.
        return Pattern.compile("denyoom|noscript(?!, blocking)|(, -?\\d+){3}|\"since\", \\S+ \"group\", \"[\\w-]+")
                .matcher(replies)
                .results()
                .map(found -> found.group())
                .toList();
    }

    private static Set<String> names(String reply) {
        return new TreeSet<>(Pattern.compile("\"([^\"]+)\"")
                .matcher(reply)
                .results()
                .map(found -> found.group(1))
                .toList());
    }

    @Test
    void genpassReturnsRequestedNumberOfBits() throws IOException {
        try (RespClient node = node()) {
            assertThat(node.run("ACL GENPASS")).matches("\"[0-9a-f]{64}\"").isNotEqualTo(node.run("ACL GENPASS"));
            assertThat(node.run("ACL GENPASS 5")).matches("\"[0-9a-f]{2}\"");
            assertThat(node.run("ACL GENPASS 9")).matches("\"[0-9a-f]{3}\"");
        }
    }

    @Test
    void rejectsAclChangesWhenSecurityIsOff() throws IOException {
        try (RespClient node = node()) {
            for (String change : List.of("SETUSER alice on", "DELUSER alice", "SAVE", "LOAD")) {
                assertThat(node.run("ACL " + change))
                        .startsWith("(error) ERR security is off, so only the unrestricted user 'default' exists")
                        .contains("'security: on'");
            }
        }
    }

    @Test
    void monitorOutputMatchesRedis() throws IOException {
        assertThat(masked(monitorOutput(node()))).isEqualTo(masked(monitorOutput(redis.client())));
    }

    @Test
    void disconnectsSlowMonitorWithoutBlockingOthers() throws IOException {
        int commands = 1000;
        try (RespClient monitor = node();
                RespClient client = node()) {
            monitor.run("MONITOR");
            String value = "x".repeat(60_000);
            for (int i = 0; i < commands; i++) {
                assertThat(client.execute("PING", value)).hasSize(value.length() + 2);
            }
            int shown = 0;
            try {
                while (shown < commands) {
                    monitor.receive();
                    shown++;
                }
            } catch (EOFException | SocketException closed) {
                assertThat(shown).isPositive();
            }
            assertThat(shown).isLessThan(commands);
            assertThat(client.run("CLIENT LIST")).doesNotContain(" flags=O ");
        }
    }

    private static String monitorOutput(RespClient monitor) throws IOException {
        StringBuilder seen = new StringBuilder();
        try (monitor;
                RespClient client = monitor.newConnection()) {
            assertThat(monitor.run("MONITOR")).isEqualTo("OK");
            client.execute("SET", "a \"key\"", "\\ \n\r\t\b\u0007\u0001\u00ff");
            client.run("GET a b");
            client.run("CONFIG GET maxmemory");
            client.run("AUTH name secret");
            client.run("HELLO 2 AUTH name secret SETNAME me");
            client.run("EVAL return{redis.call('set',KEYS[1],1),redis.call('get',KEYS[1])} 1 k");
            client.run("MULTI");
            client.run("SET k 2");
            client.run("GET k");
            client.run("EXEC");
            client.run("BLPOP k 1");
            client.run("PING last");
            String line = "";
            while (!line.endsWith("\"last\"")) {
                line = monitor.receive();
                seen.append(line).append('\n');
            }
        }
        return seen.toString();
    }

    @Test
    void commandStatsForTransactionsAndScriptsMatchRedis() throws IOException {
        assertThat(commandStats(node())).isEqualTo(commandStats(redis.client())).contains("set:calls=3", "get:calls=1");
    }

    private static List<String> commandStats(RespClient client) throws IOException {
        try (client) {
            client.run("DEL k");
            client.run("CONFIG RESETSTAT");
            client.run("SET k 1");
            client.run("MULTI");
            client.run("SET k 2");
            client.run("LPUSH k a");
            client.run("EXEC");
            client.run("MULTI");
            client.run("SET k 2");
            client.run("DISCARD");
            client.run("EVAL return{redis.call('set',KEYS[1],1),redis.call('get',KEYS[1])} 1 k");
            return Pattern.compile("cmdstat_(\\S+?:calls=\\d+)|(failed_calls=1)")
                    .matcher(client.run("INFO commandstats"))
                    .results()
                    .map(found -> found.group(1) == null ? found.group(2) : found.group(1))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void clientInfoFieldsMatchRedis() throws IOException {
        try (RespClient node = node();
                RespClient reference = redis.client()) {
            // Murmur reports the fields of Redis 8, which has more than the reference server.
            String fields = fields(reference.run("CLIENT INFO"))
                    + " lib-name lib-ver watch io-thread tot-net-in tot-net-out tot-cmds";
            assertThat(fields(node.run("CLIENT INFO"))).isEqualTo(fields);
            node.run("WATCH a b");
            assertThat(node.run("CLIENT INFO"))
                    .contains(" watch=2 ")
                    .containsPattern(" tot-net-in=81 tot-net-out=[1-9]\\d+ tot-cmds=3");
            node.run("UNWATCH");
            assertThat(node.run("CLIENT INFO")).contains(" qbuf=26 ").contains(" flags=N ");
            node.run("MONITOR");
            try (RespClient other = node()) {
                assertThat(other.run("CLIENT LIST")).contains(" flags=O ");
            }
        }
    }

    private static String fields(String line) {
        return line.replace("\"", "").strip().replaceAll("=\\S*", "");
    }

    @Test
    void hotkeysReportsMostExpensiveKeys() throws IOException {
        try (RespClient client = node()) {
            assertThat(client.run("HOTKEYS GET")).isEqualTo("nil");
            assertThat(client.run("HOTKEYS STOP")).isEqualTo("nil");
            client.run("SET long 1");
            assertThat(client.run("OBJECT FREQ long")).startsWith("(error) ERR access frequency not tracked");
            assertThat(client.run("HOTKEYS START METRICS 1 NET COUNT 2")).isEqualTo("OK");
            assertThat(client.run("HOTKEYS START"))
                    .isEqualTo("(error) ERR hotkey tracking session already in progress");
            assertThat(client.run("HOTKEYS RESET"))
                    .isEqualTo("(error) ERR hotkey tracking session in progress, stop tracking first");
            client.run("SET long " + "x".repeat(1000));
            client.run("SET short x");
            client.run("GET long");
            client.run("MGET long other");
            client.run("PING");
            assertThat(client.run("HOTKEYS STOP")).isEqualTo("OK");
            client.run("SET unseen " + "x".repeat(5000));
            assertThat(client.run("OBJECT FREQ long")).isEqualTo("3");
            assertThat(client.run("OBJECT FREQ unseen")).isEqualTo("0");
            assertThat(client.run("OBJECT FREQ nothing")).isEqualTo("nil");
            assertThat(client.run("HOTKEYS GET"))
                    .matches("\\[\\[\"tracking-active\", 0, \"sample-ratio\", 1, \"selected-slots\", \\[\\[0, 16383]],"
                            + " \"all-commands-all-slots-us\", \\d+,"
                            + " \"net-bytes-all-commands-all-slots\", 3\\d{3},"
                            + " \"collection-start-time-unix-ms\", \\d+, \"collection-duration-ms\", \\d+,"
                            + " \"total-net-bytes\", 3\\d{3}, \"by-net-bytes\","
                            + " \\[\"long\", 2\\d{3}, \"other\", 5\\d\\d]]]");
            assertThat(client.run("HOTKEYS RESET")).isEqualTo("OK");
            assertThat(client.run("HOTKEYS GET")).isEqualTo("nil");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "COUNT 3 | METRICS parameter is required",
                "METRICS 3 CPU NET x | METRICS count must be > 0 and <= 2",
                "METRICS 2 CPU | METRICS count does not match number of metric types provided",
                "METRICS 2 CPU CPU | METRICS CPU defined more than once!",
                "METRICS 1 x | 'METRICS no valid metrics passed. Supported: CPU|NET'",
                "METRICS 1 CPU COUNT 65 | COUNT must be between 1 and 64",
                "METRICS 1 CPU DURATION -1 | DURATION must be between 0 and 1000000",
                "METRICS 1 CPU SAMPLE 0 | SAMPLE ratio must be positive",
                "METRICS 1 CPU SLOTS 2 1 | not enough slot numbers provided",
                "METRICS 1 CPU SLOTS 2 1 1 | duplicate slot number",
                "METRICS 1 CPU SLOTS 1 16384 | Invalid or out of range slot",
                "METRICS 1 CPU x | syntax error"
            })
    void hotkeysRejectsInvalidOptions(String options, String error) throws IOException {
        try (RespClient client = node()) {
            assertThat(client.run("HOTKEYS START " + options)).isEqualTo("(error) ERR " + error);
        }
    }
}
