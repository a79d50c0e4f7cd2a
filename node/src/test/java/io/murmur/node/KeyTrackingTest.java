package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a Redis client that keeps values hears when others change them at other nodes (CLIENT TRACKING). */
@Timeout(60)
class KeyTrackingTest {

    private static final String ALL = ">[\"invalidate\", nil]";

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private TestCluster cluster;
    private RespClient writer;
    private RespClient reader;

    @SuppressWarnings("NullAway.Init")
    KeyTrackingTest() {}

    @BeforeEach
    void start() throws Exception {
        cluster = CLUSTER.get();
        writer = new RespClient(cluster.node("a").respPort());
        reader = new RespClient(cluster.node("b").respPort());
        String cache = CLUSTER.newCache();
        writer.say("MURMUR CACHE " + cache);
        reader.say("MURMUR CACHE " + cache);
        reader.say("HELLO 3");
    }

    @AfterEach
    void stop() throws IOException {
        writer.close();
        reader.close();
    }

    private static String changed(String key) {
        return ">[\"invalidate\", [\"" + key + "\"]]";
    }

    @Test
    void whoHasReadAKeyHearsOnceThatItHasChanged() throws Exception {
        writer.say("SET key 1");
        writer.say("SET other 1");
        assertThat(reader.say("CLIENT TRACKING ON")).isEqualTo("OK");
        assertThat(reader.say("GET key")).isEqualTo("\"1\"");

        writer.say("SET other 2");
        writer.say("SET key 2");
        assertThat(reader.receive()).isEqualTo(changed("key"));
        writer.say("SET key 3");

        assertThat(reader.say("GET key")).isEqualTo("\"3\"");
        writer.say("DEL key");
        assertThat(reader.receive()).isEqualTo(changed("key"));
    }

    /** The answer to the read comes first: whoever drops the value before would keep it. */
    @Test
    void aChangeIsToldBehindTheAnswersToWhatWasAskedBefore() throws Exception {
        reader.say("CLIENT TRACKING ON");
        for (int round = 0; round < 50; round++) {
            String key = "key-" + round;
            reader.send("GET", key);
            writer.say("SET " + key + " new");

            // There may be messages of rounds before, in which the answer was new already.
            String answer = reader.receive();
            while (answer.startsWith(">")) {
                assertThat(answer).isNotEqualTo(changed(key));
                answer = reader.receive();
            }
            boolean isOld = answer.equals("nil");
            while (isOld) {
                isOld = !reader.receive().equals(changed(key));
            }
        }
    }

    /** The report of a write at another node often comes while the next read is under way. */
    @Test
    void aChangeThatAReadHasFoundIsNotToldBehindIt() throws Exception {
        writeAndReadWithoutLateInvalidation(250);
    }

    @Test
    @Tag("soak")
    void noLateInvalidationInManyRounds() throws Exception {
        writeAndReadWithoutLateInvalidation(2_000);
    }

    private void writeAndReadWithoutLateInvalidation(int rounds) throws IOException {
        reader.say("CLIENT TRACKING ON");
        for (int round = 0; round < rounds; round++) {
            writer.say("SET key-" + round + " new");
            String answer = reader.say("GET key-" + round);
            // An owner that is late may cause messages of all keys, or of those that were read long ago.
            while (answer.startsWith(">")) {
                assertThat(answer).isNotEqualTo(changed("key-" + (round - 1)));
                answer = reader.receive();
            }
            assertThat(answer).isEqualTo("\"new\"");
        }
    }

    @Test
    void keysOfScriptsAndTransactionsAreTracked() throws Exception {
        writer.say("SET {t}a 1");
        reader.say("CLIENT TRACKING ON");
        reader.ask("EVAL", "return redis.call('get', KEYS[1])", "1", "{t}a");
        writer.say("SET {t}a 2");
        assertThat(reader.receive()).isEqualTo(changed("{t}a"));

        reader.say("MULTI");
        reader.say("GET {t}a");
        assertThat(reader.say("EXEC")).isEqualTo("[\"2\"]");
        writer.say("SET {t}a 3");
        assertThat(reader.receive()).isEqualTo(changed("{t}a"));
    }

    @Test
    void whatHasExpiredIsToldOf() throws Exception {
        assertExpiryInvalidates(key -> reader.say("GET " + key).equals("\"1\""));
    }

    private interface Read {
        boolean finds(String key) throws IOException;
    }

    /** Repeats with a new key and connection when the machine is so slow that the key expires before it is read. */
    private void assertExpiryInvalidates(Read read) throws IOException {
        String selectCache = "MURMUR CACHE " + writer.say("MURMUR CACHE").replace("\"", "");
        for (int attempt = 1; ; attempt++) {
            String key = "key-" + attempt;
            writer.say("SET " + key + " 1 PX " + 300 * attempt);
            reader.say("CLIENT TRACKING ON");
            if (read.finds(key)) {
                assertThat(reader.receive()).isEqualTo(changed(key));
                return;
            }
            reader.close();
            reader = reader.another();
            reader.say(selectCache);
            reader.say("HELLO 3");
        }
    }

    @Test
    void byTheirBeginningsAllKeysAreToldOfWhoeverHasReadThem() throws Exception {
        reader.say("CLIENT TRACKING ON BCAST PREFIX user: PREFIX order:");
        writer.say("MSET {t}other 1 user:1{t} 1 order:1{t} 1 user:2{t} 1");

        Set<String> heard = new TreeSet<>();
        while (heard.size() < 3) {
            String message = reader.receive();
            for (String word : message.substring(message.indexOf(", ")).split("\"")) {
                if (word.endsWith("{t}")) {
                    heard.add(word);
                }
            }
        }
        assertThat(heard).containsExactly("order:1{t}", "user:1{t}", "user:2{t}");
    }

    @Test
    void whenACacheIsClearedAllItsKeysHaveChanged() throws Exception {
        reader.say("CLIENT TRACKING ON");
        reader.say("GET key");
        writer.say("FLUSHDB");

        assertThat(reader.receive()).isEqualTo(ALL);
    }

    /** It may have had something to report. */
    @Test
    void whenANodeIsLostAnythingMayHaveChanged() throws Exception {
        reader.say("CLIENT TRACKING ON");
        reader.say("GET key");
        cluster.stop("c");

        assertThat(reader.receive()).isEqualTo(ALL);
        reader.say("GET key");
        writer.say("SET key 2");
        assertThat(reader.receive()).isEqualTo(changed("key"));
    }

    @Test
    void whatATransactionHasReadIsToldOfWhenItHasExpired() throws Exception {
        assertExpiryInvalidates(key -> {
            reader.say("MULTI");
            reader.say("GET " + key);
            return reader.say("EXEC").equals("[\"1\"]");
        });
    }

    /** It may keep what it has written itself. */
    @Test
    void whoDoesNotHearOfItsOwnWritesHearsOfThoseAfterThem() throws Exception {
        reader.say("CLIENT TRACKING ON NOLOOP");
        reader.say("MULTI");
        reader.say("SET key own");
        reader.say("GET key");
        assertThat(reader.say("EXEC")).isEqualTo("[OK, \"own\"]");
        assertThat(reader.say("SET key own")).isEqualTo("OK");
        assertThat(reader.say("PING")).isEqualTo("PONG");

        writer.say("SET key other");
        assertThat(reader.receive()).isEqualTo(changed("key"));
    }

    @Test
    void keysOfAChosenTransactionAreTracked() throws Exception {
        reader.say("CLIENT TRACKING ON OPTIN");
        reader.say("CLIENT CACHING YES");
        reader.say("MULTI");
        reader.say("GET key");
        reader.say("EXEC");
        writer.say("SET key 1");

        assertThat(reader.receive()).isEqualTo(changed("key"));
    }

    @Test
    void whoChoosesHearsOfChosenKeysAlone() throws Exception {
        reader.say("CLIENT TRACKING ON OPTIN");
        reader.say("GET key");
        reader.say("CLIENT CACHING YES");
        reader.say("GET chosen");
        writer.say("SET key 1");
        writer.say("SET chosen 1");

        assertThat(reader.receive()).isEqualTo(changed("chosen"));
    }
}
