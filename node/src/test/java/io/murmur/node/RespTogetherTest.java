package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.BlockingCache;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.RespClient;
import io.murmur.model.TaggedValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What clients of different nodes have of each other: channels, blocking commands, transactions and scripts. */
@Timeout(60)
class RespTogetherTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private TestCluster cluster;
    private RespClient one;
    private RespClient other;

    @SuppressWarnings("NullAway.Init")
    RespTogetherTest() {}

    @BeforeEach
    void start() throws Exception {
        cluster = CLUSTER.get();
        one = client("a");
        other = client("b");
    }

    private RespClient client(String node) throws IOException {
        return new RespClient(cluster.node(node).respPort());
    }

    @AfterEach
    void stop() throws IOException {
        one.close();
        other.close();
    }

    private void awaitBlocked(String node, int clients) throws Exception {
        try (RespClient looking = client(node)) {
            Await.until(
                    clients + " clients wait",
                    () -> say(looking, "INFO clients").contains("blocked_clients:" + clients + "\r\n"));
        }
    }

    private static String say(RespClient client, String line) {
        try {
            return client.say(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // ---- channels

    @Test
    void whatIsPublishedIsHeardAtAllNodes() throws Exception {
        one.say("SUBSCRIBE news");
        one.say("PSUBSCRIBE n*");
        // Who listens is not told between nodes: the number is that of the node itself.
        assertThat(other.say("PUBLISH news hello")).isEqualTo("0");
        assertThat(List.of(one.receive(), one.receive()))
                .containsExactlyInAnyOrder(
                        "[\"message\", \"news\", \"hello\"]", "[\"pmessage\", \"n*\", \"news\", \"hello\"]");
        other.say("PUBLISH else 1");
        other.say("PUBLISH n 2");
        assertThat(one.receive()).isEqualTo("[\"pmessage\", \"n*\", \"n\", \"2\"]");
    }

    @Test
    void aTransactionPublishesOnceItHasTakenEffect() throws Exception {
        one.say("SUBSCRIBE done");
        other.say("MULTI");
        other.say("SET {a}1 x");
        other.say("PUBLISH done {a}1");
        other.say("SET {a}2 y");
        assertThat(other.say("EXEC")).isEqualTo("[OK, 0, OK]");
        assertThat(one.receive()).isEqualTo("[\"message\", \"done\", \"{a}1\"]");
        try (RespClient third = client("c")) {
            assertThat(third.say("MGET {a}1 {a}2")).isEqualTo("[\"x\", \"y\"]");
        }
    }

    // ---- blocking commands

    @Test
    void whoWaitsIsServedByWayOfAnyNode() throws Exception {
        one.send("BLPOP", "none", "list", "0");
        awaitBlocked("a", 1);
        other.say("RPUSH list 1 2");
        assertThat(one.receive()).isEqualTo("[\"list\", \"1\"]");
        assertThat(other.say("LRANGE list 0 -1")).isEqualTo("[\"2\"]");
        awaitBlocked("a", 0);
    }

    @Test
    void whoCameFirstIsServedFirst() throws Exception {
        try (RespClient second = client("a");
                RespClient writer = client("a")) {
            one.send("BZPOPMIN", "set", "0");
            awaitBlocked("a", 1);
            second.send("BZPOPMIN", "set", "0");
            awaitBlocked("a", 2);
            writer.say("ZADD set 1 x 2 y");
            assertThat(one.receive()).isEqualTo("[\"set\", \"x\", \"1\"]");
            assertThat(second.receive()).isEqualTo("[\"set\", \"y\", \"2\"]");
        }
    }

    @Test
    void nothingIsTakenForAClientThatHasGone() throws Exception {
        one.send("BLPOP", "list", "0");
        awaitBlocked("a", 1);
        one.close();
        awaitBlocked("a", 0);
        other.say("RPUSH list 1");
        assertThat(other.say("LRANGE list 0 -1")).isEqualTo("[\"1\"]");
    }

    @Test
    void waitingEndsWithItsTimeOrWhenSomebodySaysSo() throws Exception {
        assertThat(one.say("BLPOP list 0.05")).isEqualTo("nil");
        assertThat(one.say("BLPOP list -1")).isEqualTo("(error) ERR timeout is negative");
        String id = one.say("CLIENT ID");
        try (RespClient helper = client("a")) {
            assertThat(helper.say("CLIENT UNBLOCK " + id)).isEqualTo("0");
            one.send("BLMOVE", "list", "to", "LEFT", "RIGHT", "0");
            awaitBlocked("a", 1);
            assertThat(helper.say("CLIENT UNBLOCK " + id + " ERROR")).isEqualTo("1");
            assertThat(one.receive()).isEqualTo("(error) UNBLOCKED client unblocked via CLIENT UNBLOCK");
            one.send("BRPOP", "list", "0");
            awaitBlocked("a", 1);
            assertThat(helper.say("CLIENT UNBLOCK " + id)).isEqualTo("1");
            assertThat(one.receive()).isEqualTo("nil");
        }
    }

    // ---- what a command refuses while a key is decided

    @Test
    void whoWaitsForManyElementsHoldsUpNobody() throws Exception {
        try (RespClient third = client("a")) {
            one.send("BLMOVEM", "{t}list", "{t}to", "LEFT", "RIGHT", "0", "EXACTLY", "3", "BULK");
            awaitBlocked("a", 1);
            third.send("BLPOP", "{t}list", "0");
            awaitBlocked("a", 2);

            other.say("RPUSH {t}list 1");
            assertThat(third.receive()).isEqualTo("[\"{t}list\", \"1\"]");

            third.send("BLPOP", "{t}list", "0");
            awaitBlocked("a", 2);
            other.say("RPUSH {t}list 2 3 4 5");
            assertThat(one.receive()).isEqualTo("[\"2\", \"3\", \"4\"]");
            assertThat(third.receive()).isEqualTo("[\"{t}list\", \"5\"]");
        }
    }

    @Test
    void membersAreMovedOnceThereAreAny() throws Exception {
        one.send("BZMOVE", "{t}from", "{t}to", "MAX", "0", "COUNT", "2");
        awaitBlocked("a", 1);
        other.say("ZADD {t}to 1 x");
        other.say("ZADD {t}from 1 a 2 b 3 c");

        assertThat(one.receive()).isEqualTo("[[\"c\", \"3\"], [\"b\", \"2\"]]");
        assertThat(one.say("ZRANGE {t}to 0 -1")).isEqualTo("[\"x\", \"b\", \"c\"]");
        assertThat(one.say("BZMOVE {t}none {t}to MIN 0.05")).isEqualTo("nil");
    }

    @Test
    void aCommandForStringsRefusesAListAndLeavesItUsable() throws Exception {
        one.say("RPUSH list 1 2");
        for (String command : List.of(
                "SET list 1 GET",
                "GETSET list 1",
                "GETDEL list",
                "APPEND list 1",
                "SETRANGE list 1 1",
                "SETBIT list 1 1",
                "BITFIELD list SET u8 0 1",
                "BITOP NOT to list",
                "INCR list",
                "INCRBYFLOAT list 1",
                "HSET list a 1",
                "SADD list 1",
                "ZADD list 1 1",
                "LMOVE list {list}string LEFT LEFT")) {
            one.say("SET {list}string 1");
            assertThat(one.say(command)).as(command).startsWith("(error) WRONGTYPE ");
            assertThat(other.say("LRANGE list 0 -1")).isEqualTo("[\"1\", \"2\"]");
        }
        assertThat(one.say("RPUSH list 3")).isEqualTo("3");
    }

    // ---- clients of Murmur

    @Test
    void aHashIsRefusedToTheJavaClientByName() throws Exception {
        one.say("MURMUR CACHE default");
        one.say("HSET hash field value");
        one.say("SET text value");
        try (MurmurClient client = cluster.client()) {
            BlockingCache<String, String> cache = TestCluster.strings(client);
            assertThat(cache.get("text")).contains("value");
            assertThatThrownBy(() -> cache.get("hash")).hasMessageContaining("this key holds a hash, a set or a list");
        }
    }

    @Test
    void nobodyWritesAStringThatLooksLikeAHash() throws Exception {
        String hash = new String(TaggedValue.header(TaggedValue.Kind.HASH), StandardCharsets.ISO_8859_1);
        for (List<String> command :
                List.of(List.of("SET", "a", hash, "NX"), List.of("GETSET", "a", hash), List.of("APPEND", "a", hash))) {
            StringBuilder request = new StringBuilder("*" + command.size() + "\r\n");
            command.forEach(word -> request.append("$" + word.length() + "\r\n" + word + "\r\n"));
            one.sendRaw(request.toString().getBytes(StandardCharsets.ISO_8859_1));
            assertThat(one.receive())
                    .isEqualTo("(error) ERR a value that begins as those do that are no strings; put a byte before it");
        }
    }

    // ---- transactions and scripts

    @Test
    void aTransactionFailsWhenAnotherNodesClientHasChangedWhatItWatched() throws Exception {
        one.say("WATCH {a}1");
        other.say("SET {a}1 2");
        one.say("MULTI");
        one.say("SET {a}2 3");
        assertThat(one.say("EXEC")).isEqualTo("nil");
        assertThat(other.say("GET {a}2")).isEqualTo("nil");
    }

    @Test
    void aScriptMayUseKeysThatItHasNotUsedBeforeAndAllAreOfOneSlot() throws Exception {
        String script = "return redis.call('INCR', KEYS[tonumber(ARGV[1])])";
        assertThat(one.ask("EVAL", script, "2", "{a}1", "{a}2", "1")).isEqualTo("1");
        assertThat(one.ask("EVAL", script, "2", "{a}1", "{b}2", "1")).contains("CROSSSLOT");
        assertThat(one.ask("EVAL", script, "2", "{a}1", "{a}2", "2")).isEqualTo("1");
        assertThat(one.ask("EVAL", script, "2", "{a}1", "{a}2", "1")).isEqualTo("2");
    }

    @Test
    @Tag("slow")
    void aScriptWithoutEndHoldsUpNobodyElse() throws Exception {
        one.send("EVAL", "while true do end", "2", "{a}1", "{a}2");
        int done = 0;
        try (RespClient same = client("a")) {
            while (!one.hasAnswer()) {
                // A key of the same shard.
                same.say("INCR {a}3");
                done++;
            }
        }
        // In the shard it would be those few that come before the script.
        assertThat(done).isGreaterThan(50);
        assertThat(one.receive())
                .isEqualTo(
                        "(error) ERR the script ran for longer than 5000 ms, which is the most; let it do less at a time");
    }

    @Test
    void aLongScriptIsDoneAnewWhenItsKeysWereWrittenMeanwhile() throws Exception {
        String slow = "local seen = redis.call('get', KEYS[1]) or 0 for i = 1, 3e6 do end redis.call('set', KEYS[2], 1)"
                + " return redis.call('set', KEYS[1], seen + 1)";
        one.send("EVAL", slow, "2", "{a}1", "{a}2");
        for (int i = 0; i < 20; i++) {
            other.say("INCR {a}1");
        }
        assertThat(one.receive()).isEqualTo("OK");
        assertThat(other.say("GET {a}1")).isEqualTo("\"21\"");
    }

    @Test
    void aScriptIsKnownToAllNodes() throws Exception {
        String hash = one.ask("SCRIPT", "LOAD", "return redis.call('incrby', KEYS[1], ARGV[1])")
                .replace("\"", "");
        assertThat(other.ask("EVALSHA", hash, "1", "count", "2")).isEqualTo("2");
        assertThat(one.ask("EVALSHA", hash, "1", "count", "3")).isEqualTo("5");
    }

    @Test
    void aLockIsStillHeldOnceItsNodeHasGone() throws Exception {
        String lock = "if redis.call('exists', KEYS[1]) == 0 then redis.call('hset', KEYS[1], ARGV[1], 1)"
                + " redis.call('pexpire', KEYS[1], 60000) return 1 end return 0";
        assertThat(one.ask("EVAL", lock, "1", "lock", "me")).isEqualTo("1");
        one.close();
        cluster.stop("a");
        assertThat(other.ask("EVAL", lock, "1", "lock", "you")).isEqualTo("0");
        assertThat(other.say("HGETALL lock")).isEqualTo("[\"me\", \"1\"]");
    }

    @Test
    void keysNeverListsAKeyThatAScriptOnlyTested() throws IOException {
        for (int i = 0; i < 50; i++) {
            one.send("EVAL", "return redis.call('EXISTS', KEYS[1], KEYS[2])", "2", "{tested}1", "{tested}2");
            assertThat(other.say("KEYS {tested}*")).isEqualTo("[]");
            assertThat(one.receive()).isEqualTo("0");
        }
    }
}
