package io.murmur.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Slots;
import io.murmur.node.config.ConfigurationException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests Redis connection, server and cluster commands on three nodes. */
@Timeout(120)
class RespTest {

    private static final Pattern OWNER = Pattern.compile("\\[\"127\\.0\\.0\\.1\", (\\d+), \"[0-9a-f]{40}\", \\[]]");

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster(Map.of("caches", "orders:read=ONE"), "a", "b", "c");

    private TestCluster cluster;
    private RespClient client;

    @SuppressWarnings("NullAway.Init")
    RespTest() {}

    @BeforeEach
    void start() throws Exception {
        cluster = CLUSTER.get();
        client = client("a");
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
    }

    private RespClient client(String node) throws IOException {
        return new RespClient(cluster.node(node).respPort());
    }

    /** Spring's Redis cache writes without waiting for the reply, then reads on another connection. */
    @Test
    void readSeesWriteSentEarlierOnAnotherConnection() throws Exception {
        try (RespClient writer = client("a")) {
            for (String write : List.of("UNLINK key", "SET key new", "INCR number")) {
                String key = write.split(" ")[1];
                for (int turn = 0; turn < 100; turn++) {
                    assertThat(writer.run("SET " + key + " 1")).isEqualTo("OK");
                    writer.send(write.split(" "));
                    assertThat(client.run("GET " + key)).as(write).isNotEqualTo("\"1\"");
                    writer.receive();
                }
            }
        }
    }

    // ---- Connection commands

    @Test
    void helloNegotiatesProtocol() throws Exception {
        assertThat(client.run("HELLO"))
                .startsWith("[\"server\", \"redis\", \"version\", \"7.")
                .contains("\"proto\", 2, \"id\", ")
                .endsWith("\"mode\", \"standalone\", \"role\", \"master\", \"modules\", []]");
        assertThat(client.run("HELLO 3 AUTH default any SETNAME me"))
                .startsWith("{\"server\": \"redis\"")
                .contains("\"proto\": 3");
        assertThat(client.run("CLIENT GETNAME")).isEqualTo("\"me\"");
        assertThat(client.run("GET nothing")).isEqualTo("nil");
        assertThat(client.run("HELLO 4")).isEqualTo("(error) NOPROTO unsupported protocol version");
        assertThat(client.run("HELLO x")).isEqualTo("(error) ERR Protocol version is not an integer or out of range");
        assertThat(client.run("HELLO 2 WHAT")).isEqualTo("(error) ERR Syntax error in HELLO option 'WHAT'");
        assertThat(client.execute("HELLO", "2", "SETNAME", "a b"))
                .isEqualTo("(error) ERR Client names cannot contain spaces, newlines or special characters.");
    }

    @Test
    void reportsConnectionStateAndResetClearsIt() throws Exception {
        assertThat(client.run("PING")).isEqualTo("PONG");
        assertThat(client.run("PING a")).isEqualTo("\"a\"");
        assertThat(client.run("PING a b")).isEqualTo("(error) ERR wrong number of arguments for 'ping' command");
        assertThat(client.run("ECHO a")).isEqualTo("\"a\"");
        assertThat(client.run("SELECT 0")).isEqualTo("OK");
        assertThat(client.run("SELECT 16")).isEqualTo("(error) ERR DB index is out of range");
        assertThat(client.run("CLIENT SETNAME me")).isEqualTo("OK");
        assertThat(client.run("CLIENT SETINFO LIB-NAME test")).isEqualTo("OK");
        assertThat(client.run("CLIENT SETINFO what test")).isEqualTo("(error) ERR Unrecognized option 'what'");
        String tooLong = "n".repeat(257);
        for (String command : List.of("CLIENT SETNAME ", "CLIENT SETINFO LIB-NAME ", "CLIENT SETINFO LIB-VER ")) {
            assertThat(client.run(command + tooLong)).endsWith(" cannot be longer than 256 characters.");
        }
        assertThat(client.run("HELLO 3 SETNAME " + tooLong)).endsWith(" cannot be longer than 256 characters.");
        assertThat(client.run("HELLO 3 " + tooLong)).hasSizeLessThan(200);
        assertThat(client.run("CLIENT SETINFO " + tooLong + " test")).hasSizeLessThan(200);
        assertThat(inClusterMode("CLUSTER REPLICAS " + tooLong)).hasSizeLessThan(200);
        assertThat(client.run("CLIENT NO-EVICT ON")).isEqualTo("OK");
        assertThat(client.run("CLIENT NO-TOUCH maybe")).isEqualTo("(error) ERR syntax error");
        assertThat(client.run("CLIENT INFO"))
                .matches("(?s)\"id=\\d+ addr=127.0.0.1:\\d+ laddr=127.0.0.1:\\d+ .* name=me .* flags=e .*"
                        + "cmd=client\\|info user=default redir=-1 resp=2 lib-name=test lib-ver= .*\n\"");
        assertThat(client.run("CLIENT TRACKING ON")).isEqualTo("OK");
        assertThat(client.run("CLIENT PAUSE 100")).startsWith("(error) ERR CLIENT PAUSE is not supported: ");
        assertThat(client.run("CLIENT GETREDIR")).isEqualTo("0");
        assertThat(client.run("MURMUR LEVEL LEVEL one")).isEqualTo("OK");
        assertThat(client.run("RESET")).isEqualTo("RESET");
        assertThat(client.run("CLIENT GETNAME")).isEqualTo("nil");
        assertThat(client.run("CLIENT GETREDIR")).isEqualTo("-1");
        assertThat(client.run("MURMUR LEVEL"))
                .isEqualTo("[\"read\", \"QUORUM\", \"write\", \"QUORUM\", \"serial\", \"SERIAL\"]");
        assertThat(client.run("QUIT")).isEqualTo("OK");
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void connectionsAreListedAndKilled() throws Exception {
        Await.until(
                "the connections of earlier tests are closed",
                () -> execute("INFO clients").contains("connected_clients:1\r\n"));
        try (RespClient other = client("a")) {
            other.run("CLIENT SETNAME other");
            String id = other.run("CLIENT ID");

            assertThat(client.run("CLIENT LIST")).contains(" name=other ").contains("cmd=client|list");
            assertThat(client.run("CLIENT LIST ID " + id))
                    .contains("id=" + id + " ")
                    .doesNotContain("client|list");
            assertThat(client.run("CLIENT LIST TYPE pubsub")).isEqualTo("\"\"");
            assertThat(client.run("CLIENT LIST TYPE what")).isEqualTo("(error) ERR Unknown client type 'what'");
            assertThat(client.run("CLIENT KILL ID " + id)).isEqualTo("1");
            assertThat(other.isClosed()).isTrue();
        }
        assertThat(client.run("CLIENT KILL 127.0.0.1:1")).isEqualTo("(error) ERR No such client");
        assertThat(client.run("CLIENT KILL TYPE normal SKIPME yes")).isEqualTo("0");
        assertThat(client.run("CLIENT KILL ID " + client.run("CLIENT ID") + " SKIPME no"))
                .isEqualTo("1");
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void pipelinePreservesOrderAndReadsItsWrites() throws Exception {
        for (int i = 0; i < 200; i++) {
            client.send("SET", "key-" + i % 7, "value-" + i);
            client.send("GET", "key-" + i % 7);
            client.send("INCR", "counter");
        }
        for (int i = 0; i < 200; i++) {
            assertThat(client.receive()).isEqualTo("OK");
            assertThat(client.receive()).isEqualTo("\"value-" + i + "\"");
            assertThat(client.receive()).isEqualTo(Integer.toString(i + 1));
        }
    }

    @Test
    void reportsProtocolErrorAndClosesConnection() throws Exception {
        client.sendRaw("*3\r\n$3\r\nSET\r\n$1\r\nx\r\n$-10\r\n".getBytes(ISO_8859_1));
        assertThat(client.receive()).isEqualTo("(error) ERR Protocol error: invalid bulk length");
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void oversizedValueFailsOnlyItsCommandOrTransaction() throws Exception {
        String value = "x".repeat((8 << 20) + 1);
        String error = "(error) ERR bad request: value too large: 8.0 MiB (8,388,609 B); at most 8 MiB are allowed"
                + " (limits.max-value-bytes)";

        client.send("SET", "a", "before");
        client.send("MSET", "a", "y".repeat(100_000), "b", value);
        client.send("MULTI");
        client.send("SET", "a", "queued");
        client.send("RPUSH", "list", value, "small");
        client.send("EXEC");
        client.send("GET", "a");

        for (String reply : List.of("OK", error, "OK", "QUEUED", error)) {
            assertThat(client.receive()).isEqualTo(reply);
        }
        assertThat(client.receive()).startsWith("(error) EXECABORT");
        assertThat(client.receive()).isEqualTo("\"before\"");
    }

    @Test
    void waitAofReportsTheReplicasThatHaveFsynced() throws Exception {
        client.run("SET durable 1");
        assertThat(client.run("WAITAOF 1 0 0")).matches("\\[1, \\d]");
    }

    @Test
    void rejectsUnknownAndUnsupportedCommands() throws Exception {
        assertThat(client.run("ARSET a 0 v"))
                .isEqualTo("(error) ERR unknown command 'arset': arrays are not supported; use a list or a hash");
        assertThat(client.run("JSON.SET j $ 1")).endsWith("Redis modules are not supported");
        for (String command : List.of("SAVE", "BGSAVE", "REPLCONF rdb-only 1", "SYNC")) {
            assertThat(client.run(command)).contains("murmur export");
        }
        assertThat(client.run("REPLICAOF old 6379")).contains("murmur migrate");
        assertThat(client.run("FOO bar"))
                .isEqualTo("(error) ERR unknown command 'FOO', with args beginning with: 'bar' ");
        assertThat(client.run("DEBUG SLEEP 1")).isEqualTo("(error) ERR DEBUG is not supported");
    }

    // ---- Server commands

    @Test
    void commandReturnsCommandMetadata() throws Exception {
        String all = client.run("COMMAND");
        assertThat(all).contains("[\"get\", 2, [readonly");
        assertThat(client.run("COMMAND INFO get client|id what"))
                .matches("\\[\\[\"get\", 2, \\[readonly.*], 1, 1, 1, .*], \\[\"client\\|id\", 2, .*], nil]");
        assertThat(Integer.parseInt(client.run("COMMAND COUNT"))).isGreaterThan(50);
        assertThat(client.run("COMMAND DOCS echo"))
                .isEqualTo("[\"echo\", [\"summary\", \"Returns the given message.\", \"since\", \"1.0.0\", \"group\","
                        + " \"connection\"]]");
        assertThat(client.run("COMMAND LIST FILTERBY PATTERN ech*")).isEqualTo("[\"echo\"]");
        assertThat(client.run("COMMAND GETKEYS MSET a 1 b 2")).isEqualTo("[\"a\", \"b\"]");
        assertThat(client.run("COMMAND GETKEYS MURMUR WITH LEVEL one GET a")).isEqualTo("[\"a\"]");
        assertThat(client.run("COMMAND INFO" + " get".repeat(1025)))
                .isEqualTo("(error) ERR too many command names; the limit is 1024");
        assertThat(client.run("COMMAND DOCS" + " get".repeat(1025)))
                .isEqualTo("(error) ERR too many command names; the limit is 1024");
        assertThat(client.run("COMMAND GETKEYS PING")).isEqualTo("(error) ERR The command has no key arguments");
        assertThat(client.run("COMMAND GETKEYS WHAT a")).isEqualTo("(error) ERR Invalid command specified");
        assertThat(client.run("COMMAND GETKEYS GET a b"))
                .isEqualTo("(error) ERR Invalid number of arguments specified for command");
    }

    @Test
    @OwnCluster
    void infoReportsNodeStateAndStatistics() throws Exception {
        client.run("GET a");
        client.run("GET a b");
        String info = client.run("INFO");
        assertThat(info)
                .contains("# Server\r\nredis_version:7.")
                .contains("\r\ntcp_port:" + cluster.node("a").respPort() + "\r\n")
                .contains("\r\nconnected_clients:1\r\n")
                .contains("\r\ncluster_enabled:0\r\n")
                .contains("\r\nrole:master\r\n")
                .contains("\r\nerrorstat_ERR:count=1\r\n")
                .doesNotContain("cmdstat_");
        assertThat(client.run("INFO commandstats"))
                .matches("(?s)\"# Commandstats\r\n.*cmdstat_get:calls=1,usec=\\d+,usec_per_call=[\\d.]+,"
                        + "rejected_calls=1,failed_calls=0\r\n.*\"");
        assertThat(client.run("CONFIG RESETSTAT")).isEqualTo("OK");
        assertThat(client.run("INFO commandstats")).doesNotContain("cmdstat_get");
        assertThat(client.run("INFO what")).isEqualTo("\"\"");
    }

    @Test
    @OwnCluster
    void infoCountsSmallKeyspaceExactly() throws Exception {
        client.run("SET of-another-cache v");
        client.run("MURMUR CACHE orders");
        // INFO counts only local keys, and a quorum write could complete without this node.
        assertThat(client.run("MURMUR LEVEL WRITE all")).isEqualTo("OK");
        for (int i = 0; i < 5; i++) {
            client.run("SET key-" + i + " v");
        }
        client.run("SET mortal v EX 100");
        client.run("SET gone v");
        client.run("DEL gone");
        // DEL waits only for a majority. A read at ALL repairs the remaining replica.
        assertThat(client.run("MURMUR LEVEL READ all")).isEqualTo("OK");
        client.run("GET gone");
        assertThat(client.run("INFO keyspace"))
                .matches("\"# Keyspace\r\ndb0:keys=6,expires=1,avg_ttl=(100000|9\\d{4})\r\n\"");
    }

    @Test
    @OwnCluster
    void infoEstimatesLargeKeyspace() throws Exception {
        int keys = 40_000;
        for (int from = 0; from < keys; from += 1000) {
            List<String> words = new ArrayList<>(List.of("MURMUR", "WITH", "WRITE", "2", "MSET"));
            for (int i = from; i < from + 1000; i++) {
                words.addAll(List.of("key-" + i, "v"));
            }
            assertThat(client.execute(words.toArray(String[]::new))).isEqualTo("OK");
        }
        Matcher keyspace =
                Pattern.compile("db0:keys=(\\d+),expires=0,avg_ttl=0").matcher(client.run("INFO keyspace"));
        assertThat(keyspace.find()).isTrue();
        assertThat(Integer.parseInt(keyspace.group(1))).isBetween(keys * 9 / 10, keys * 11 / 10);
    }

    @Test
    void configUsesRedisNamesAndChangesMemorySettings() throws Exception {
        assertThat(client.run("CONFIG GET maxmemory*"))
                .isEqualTo("[\"maxmemory\", \"0\", \"maxmemory-policy\", \"noeviction\"]");
        assertThat(client.run("CONFIG GET databases SAVE what")).isEqualTo("[\"databases\", \"16\", \"save\", \"\"]");
        assertThat(client.execute("CONFIG", "SET", "save", "")).isEqualTo("OK");
        assertThat(client.run("CONFIG SET port 1"))
                .isEqualTo("(error) ERR CONFIG SET failed (possibly related to argument 'port') - can't set"
                        + " immutable config");
        for (String policy : List.of(
                "volatile-lru",
                "volatile-lfu",
                "volatile-random",
                "volatile-ttl",
                "allkeys-lfu",
                "allkeys-random",
                "noeviction",
                "allkeys-lru")) {
            assertThat(client.run("CONFIG SET maxmemory-policy " + policy)).isEqualTo("OK");
            assertThat(client.run("CONFIG GET maxmemory-policy")).contains(policy);
        }
        assertThat(client.run("CONFIG SET maxmemory 100mb")).isEqualTo("OK");

        try (RespClient other = client("b")) {
            assertThat(other.run("CONFIG GET maxmemory*"))
                    .isEqualTo("[\"maxmemory\", \"104857600\", \"maxmemory-policy\", \"allkeys-lru\"]");
        }
        assertThat(client.run("CONFIG SET maxmemory 0")).isEqualTo("OK");
        assertThat(client.run("CONFIG GET maxmemory")).isEqualTo("[\"maxmemory\", \"0\"]");
        assertThat(client.run("CONFIG SET what 1"))
                .isEqualTo("(error) ERR Unknown option or number of arguments for CONFIG SET - 'what'");
        assertThat(client.run("TIME")).matches("\\[\"\\d{10}\", \"\\d+\"]");
    }

    // ---- Consistency levels and caches

    @Test
    void setsConsistencyLevelPerConnectionOrCommand() throws Exception {
        client.run("SET a 1");
        client.run("MURMUR LEVEL LEVEL 4");
        for (String command : List.of("GET k", "SET k v", "SCAN 0")) {
            assertThat(client.run(command)).startsWith("(error) ERR").contains("needs 4 replicas");
        }
        assertThat(client.run("MURMUR LEVEL READ one WRITE all")).isEqualTo("OK");
        assertThat(client.run("MURMUR LEVEL"))
                .isEqualTo("[\"read\", \"ONE\", \"write\", \"ALL\", \"serial\", \"SERIAL\"]");
        assertThat(client.run("MURMUR LEVEL READ any"))
                .isEqualTo("(error) ERR level ANY is for writes; read at ONE or above");
        assertThat(client.run("MURMUR LEVEL READ what")).startsWith("(error) ERR unknown level 'what'");

        cluster.stop("c");
        // The error depends on whether the node has already detected that c is down.
        assertThat(client.run("SET a 2")).matches("\\(error\\) (CLUSTERDOWN unavailable|TIMEOUT timeout): .*");
        assertThat(client.run("MURMUR WITH LEVEL quorum SET a 3")).isEqualTo("OK");
        assertThat(client.run("MURMUR WITH READ quorum GET a")).isEqualTo("\"3\"");
        assertThat(client.run("MURMUR WITH LEVEL one"))
                .isEqualTo("(error) ERR wrong number of arguments for 'murmur|with' command");
        assertThat(client.run("MURMUR WITH LEVEL one READ quorum"))
                .startsWith("(error) ERR expected a command after the levels");
        assertThat(client.run("MURMUR LEVEL DEFAULT")).isEqualTo("OK");
        assertThat(client.run("SET a 4")).isEqualTo("OK");
    }

    @Test
    void deletesWithoutMajorityOnlyIfConnectionSelectsSuchALevel() throws Exception {
        assertThat(client.run("MURMUR WITH WRITE all MSET a 1 b 2 c 3")).isEqualTo("OK");
        cluster.stop("b");
        cluster.stop("c");
        while (!client.run("GET a").contains("CLUSTERDOWN")) {
            // Reads time out until the node has detected the outage.
        }

        assertThat(client.run("DEL a")).endsWith("MURMUR LEVEL WRITE one");
        assertThat(client.run("MURMUR LEVEL LEVEL one")).isEqualTo("OK");
        for (String command : List.of("MURMUR WITH SERIAL serial DEL a", "GETDEL a", "FLUSHDB")) {
            assertThat(client.run(command))
                    .as(command)
                    .contains("restore the nodes")
                    .doesNotContain(", or ");
        }
        assertThat(client.run("DEL a absent a b")).isEqualTo("2");
        assertThat(client.run("MGET a b c")).isEqualTo("[nil, nil, \"3\"]");
    }

    /** The replies are those of Valkey 9.1 without a password, except for the options of the user default. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            AUTH nobody wrong                           | (error) WRONGPASS invalid username-password pair
            AUTH DEFAULT wrong                          | (error) WRONGPASS invalid username-password pair
            AUTH nobody?cache=orders wrong              | (error) WRONGPASS invalid username-password pair
            HELLO 2 AUTH nobody wrong                   | (error) WRONGPASS invalid username-password pair
            HELLO 3 AUTH nobody wrong SETNAME me        | (error) WRONGPASS invalid username-password pair
            AUTH wrong                                  | (error) ERR AUTH <password> called without any password
            AUTH default anything                       | OK
            HELLO 2 AUTH default?cache=default anything | ["server"
            """)
    void acceptsOnlyTheUserDefaultWhileSecurityIsOff(String login, String reply) throws Exception {
        assertThat(client.run(login)).startsWith(reply);

        assertThat(client.run("CLIENT INFO")).contains(" name= ", "user=default", "resp=2");
        assertThat(client.run("MURMUR CACHE")).isEqualTo("\"default\"");
    }

    @Test
    void acceptsLevelAndCacheOptionsInUserName() throws Exception {
        assertThat(client.run("AUTH default?read=one&write=2&cache=orders secret"))
                .isEqualTo("OK");
        assertThat(client.run("MURMUR LEVEL"))
                .isEqualTo("[\"read\", \"ONE\", \"write\", \"2\", \"serial\", \"SERIAL\"]");
        assertThat(client.run("MURMUR CACHE")).isEqualTo("\"orders\"");
        assertThat(client.run("AUTH default?what=one secret"))
                .startsWith("(error) ERR 'what=one' is not a login option");
        assertThat(client.run("AUTH default?cache=what secret"))
                .isEqualTo("(error) ERR unknown cache 'what'; available caches: orders, default");
        assertThat(client.run("AUTH secret"))
                .startsWith("(error) ERR AUTH <password> called without any password configured");
    }

    @Test
    void eachCacheHasItsOwnKeys() throws Exception {
        client.run("SET a default");
        assertThat(client.run("MURMUR CACHES")).isEqualTo("[\"orders\", \"default\"]");
        assertThat(client.run("MURMUR CACHE orders")).isEqualTo("OK");
        assertThat(client.run("GET a")).isEqualTo("nil");
        client.run("SET a orders");
        assertThat(client.run("MURMUR CACHE default")).isEqualTo("OK");
        assertThat(client.run("GET a")).isEqualTo("\"default\"");
    }

    // ---- Cluster commands

    @Test
    void slotMapCoversEverySlotWithOneMaster() throws Exception {
        // Nodes learn each other's Redis ports through gossip.
        for (String port : List.of(port("b"), port("c"))) {
            Await.until(
                    "b and c are in the slot map",
                    () -> inClusterMode("CLUSTER SLOTS").contains(", " + port + ", "));
        }
        String slots = inClusterMode("CLUSTER SLOTS");
        int[] covered = new int[Slots.COUNT];
        Matcher range = Pattern.compile("\\[(\\d+), (\\d+), (\\[[^\\[]+\\[]](?:, \\[[^\\[]+\\[]])*)]")
                .matcher(slots);
        while (range.find()) {
            assertThat(OWNER.matcher(range.group(3)).results().map(owner -> owner.group(1)))
                    .singleElement()
                    .isIn(port("a"), port("b"), port("c"));
            for (int slot = Integer.parseInt(range.group(1)); slot <= Integer.parseInt(range.group(2)); slot++) {
                covered[slot]++;
            }
        }
        assertThat(covered).containsOnly(1);

        assertThat(inClusterMode("CLUSTER NODES"))
                .contains(":" + port("a") + "@" + cluster.port("a") + " myself,master - 0 0 ")
                .contains(":" + port("b") + "@" + cluster.port("b") + " master - 0 0 ");
        assertThat(inClusterMode("CLUSTER SHARDS"))
                .contains("\"role\", \"master\"")
                .contains("\"health\", \"online\"")
                .doesNotContain("\"replica\"");
        assertThat(inClusterMode("CLUSTER INFO"))
                .contains("cluster_state:ok\r\n")
                .contains("cluster_known_nodes:3\r\n");
        assertThat(inClusterMode("CLUSTER MYID")).matches("\"[0-9a-f]{40}\"");
        assertThat(inClusterMode("CLUSTER KEYSLOT foo")).isEqualTo("12182");
        assertThat(client.run("READONLY")).isEqualTo("OK");
        assertThat(inClusterMode("ASKING")).isEqualTo("OK");
        assertThat(inClusterMode("CLUSTER MEET 127.0.0.1 1")).startsWith("(error) ERR CLUSTER MEET is not supported: ");
    }

    private String port(String node) {
        return Integer.toString(cluster.node(node).clusterModePort());
    }

    @Test
    void slotMapOmitsStoppedNode() throws Exception {
        String gone = ", " + port("b") + ", ";
        String other = ", " + port("c") + ", ";
        Await.until(
                "b and c are in the slot map",
                () -> inClusterMode("CLUSTER SLOTS").contains(gone)
                        && inClusterMode("CLUSTER SLOTS").contains(other));
        int peerPort = cluster.port("b");
        cluster.stop("b");
        Await.until("b is out of the map", () -> !inClusterMode("CLUSTER SLOTS").contains(gone));
        // Lettuce would wait for any node that is listed.
        assertThat(inClusterMode("CLUSTER NODES"))
                .contains("@" + cluster.port("c") + " master")
                .doesNotContain("@" + peerPort);
        assertThat(inClusterMode("CLUSTER INFO")).contains("cluster_state:ok");
        assertThat(client.run("SET a 1")).isEqualTo("OK");
    }

    private String inClusterMode(String line) {
        return RespClusterModeTest.run(cluster.node("a").clusterModePort(), line);
    }

    private String execute(String line) {
        try {
            return client.run(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void anyNodeServesAnyKey() throws Exception {
        for (int i = 0; i < 20; i++) {
            client.run("SET key-" + i + " value-" + i);
        }
        try (RespClient other = client("c")) {
            for (int i = 0; i < 20; i++) {
                assertThat(other.run("GET key-" + i)).isEqualTo("\"value-" + i + "\"");
            }
        }
    }

    @Test
    void waitCountsAdditionalReplicasWithLastWrites() throws Exception {
        assertThat(client.run("WAIT 2 100")).isEqualTo("2");
        client.run("SET a 1");
        client.run("INCR a");
        assertThat(client.run("WAIT 2 10000")).isEqualTo("2");

        cluster.stop("c");
        client.run("SET a 5");
        assertThat(client.run("WAIT 2 300")).isEqualTo("1");
        assertThat(client.run("WAIT 1 0")).isEqualTo("1");
        assertThat(client.run("WAIT x 0")).isEqualTo("(error) ERR value is not an integer or out of range");
        assertThat(client.run("WAIT 1 -1")).isEqualTo("(error) ERR timeout is negative");
    }

    // ---- Settings

    @Test
    void rejectsUnknownRespCacheSetting() {
        assertThatThrownBy(() -> cluster.configuration("a", "resp.cache", "what"))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining("resp.cache is 'what'")
                .hasMessageContaining("must be one of the configured caches: orders, default");
        assertThat(cluster.configuration("a", "resp.enabled", "false").resp()).isNull();
    }

    @Test
    void stoppingNodeClosesConnections() throws Exception {
        // Make sure that the node has accepted the connection. Otherwise it would send a shutdown error.
        assertThat(client.run("PING")).isEqualTo("PONG");
        cluster.stop("a");
        assertThat(client.isClosed()).isTrue();
    }
}
