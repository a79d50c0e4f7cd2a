package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.feed.ChangeTracker;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.model.Version;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code CLIENT TRACKING} invalidations for writes made through another node. */
@Timeout(60)
class KeyTrackingTest {

    private static final String INVALIDATE_ALL = ">[\"invalidate\", nil]";

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private TestCluster cluster;
    private RespClient writer;
    private RespClient reader;
    private String cache;

    @SuppressWarnings("NullAway.Init")
    KeyTrackingTest() {}

    @BeforeEach
    void start() throws Exception {
        cluster = CLUSTER.get();
        writer = new RespClient(cluster.node("a").respPort());
        reader = new RespClient(cluster.node("b").respPort());
        cache = CLUSTER.newCache();
        writer.run("MURMUR CACHE " + cache);
        reader.run("MURMUR CACHE " + cache);
        reader.run("HELLO 3");
    }

    @AfterEach
    void stop() throws IOException {
        writer.close();
        reader.close();
    }

    private static String invalidation(String key) {
        return ">[\"invalidate\", [\"" + key + "\"]]";
    }

    @Test
    void invalidatesTrackedKeyOnce() throws Exception {
        writer.run("SET key 1");
        writer.run("SET other 1");
        assertThat(reader.run("CLIENT TRACKING ON")).isEqualTo("OK");
        assertThat(reader.run("GET key")).isEqualTo("\"1\"");

        writer.run("SET other 2");
        writer.run("SET key 2");
        assertThat(reader.receive()).isEqualTo(invalidation("key"));
        writer.run("SET key 3");

        assertThat(reader.run("GET key")).isEqualTo("\"3\"");
        writer.run("DEL key");
        assertThat(reader.receive()).isEqualTo(invalidation("key"));
    }

    @Test
    void tracksPfcountAlthoughItMayWrite() throws Exception {
        reader.run("CLIENT TRACKING ON");
        assertThat(reader.run("PFCOUNT visitors")).isEqualTo("0");
        writer.run("PFADD visitors a");
        assertThat(reader.receive()).isEqualTo(invalidation("visitors"));
    }

    /** If the invalidation overtook the reply, the client would cache the stale value. */
    @Test
    void invalidationNeverOvertakesReadReply() throws Exception {
        reader.run("CLIENT TRACKING ON");
        for (int round = 0; round < 50; round++) {
            String key = "key-" + round;
            reader.send("GET", key);
            writer.run("SET " + key + " new");

            // Skip invalidations from earlier rounds in which the read already returned the new value.
            String reply = reader.receive();
            while (reply.startsWith(">")) {
                assertThat(reply).isNotEqualTo(invalidation(key));
                reply = reader.receive();
            }
            boolean isOld = reply.equals("nil");
            while (isOld) {
                isOld = !reader.receive().equals(invalidation(key));
            }
        }
    }

    /** The change report from the other node often arrives while the next read is in flight. */
    @Test
    void doesNotInvalidateChangeThatReadAlreadySaw() throws Exception {
        writeAndReadWithoutLateInvalidation(250);
    }

    @Test
    @Tag("soak")
    void noLateInvalidationInManyRounds() throws Exception {
        writeAndReadWithoutLateInvalidation(2_000);
    }

    private void writeAndReadWithoutLateInvalidation(int rounds) throws IOException {
        reader.run("CLIENT TRACKING ON");
        for (int round = 0; round < rounds; round++) {
            writer.run("SET key-" + round + " new");
            String reply = reader.run("GET key-" + round);
            // A slow replica may cause an invalidation of all keys, or of keys that were read much earlier.
            while (reply.startsWith(">")) {
                assertThat(reply).isNotEqualTo(invalidation("key-" + (round - 1)));
                reply = reader.receive();
            }
            assertThat(reply).isEqualTo("\"new\"");
        }
    }

    @Test
    void keysOfScriptsAndTransactionsAreTracked() throws Exception {
        writer.run("SET {t}a 1");
        reader.run("CLIENT TRACKING ON");
        reader.execute("EVAL", "return redis.call('get', KEYS[1])", "1", "{t}a");
        writer.run("SET {t}a 2");
        assertThat(reader.receive()).isEqualTo(invalidation("{t}a"));

        reader.run("MULTI");
        reader.run("GET {t}a");
        assertThat(reader.run("EXEC")).isEqualTo("[\"2\"]");
        writer.run("SET {t}a 3");
        assertThat(reader.receive()).isEqualTo(invalidation("{t}a"));
    }

    @Test
    void tracksUndeclaredKeysThatScriptsRead() throws Exception {
        String script = "return redis.call('get', ARGV[1])";
        reader.run("CLIENT TRACKING ON OPTOUT");
        reader.run("CLIENT CACHING NO");
        reader.execute("EVAL", script, "0", "untracked");
        reader.execute("EVAL", script, "0", "alone");
        reader.run("MULTI");
        reader.execute("EVAL", script, "0", "queued");
        reader.run("EXEC");

        writer.run("SET untracked 1");
        writer.run("SET alone 1");
        assertThat(reader.receive()).isEqualTo(invalidation("alone"));
        writer.run("SET queued 1");
        assertThat(reader.receive()).isEqualTo(invalidation("queued"));
    }

    @Test
    void doesNotInvalidateChangeThatTransactionAlreadySaw() throws Exception {
        writer.run("MSET a 1 b 2");
        reader.run("CLIENT TRACKING ON");
        reader.run("MULTI");
        reader.run("INCR a");
        reader.run("GET b");
        assertThat(reader.run("EXEC")).isEqualTo("[2, \"2\"]");

        notifyOfOldChange("b");
        assertThat(reader.run("SET other 1")).isEqualTo("OK");
        assertThat(reader.run("PING")).isEqualTo("PONG");

        writer.run("SET b 3");
        assertThat(reader.receive()).isEqualTo(invalidation("b"));
    }

    /** Makes the reader's node notice a change late. Its notification precedes the reply to the reader's next write. */
    private void notifyOfOldChange(String key) {
        ChangeTracker.Written old = new ChangeTracker.Written(Key.of(cache, key), Version.before(1), 3);
        cluster.node("b").engine().withChangeTracker(tracker -> tracker.written(List.of(old)));
    }

    @Test
    void invalidatesExpiredKey() throws Exception {
        assertExpiryInvalidates(key -> reader.run("GET " + key).equals("\"1\""));
    }

    private interface Read {
        boolean finds(String key) throws IOException;
    }

    /** Repeats with a new key and connection when the machine is so slow that the key expires before it is read. */
    private void assertExpiryInvalidates(Read read) throws IOException {
        String selectCache = "MURMUR CACHE " + writer.run("MURMUR CACHE").replace("\"", "");
        for (int attempt = 1; ; attempt++) {
            String key = "key-" + attempt;
            writer.run("SET " + key + " 1 PX " + 300 * attempt);
            reader.run("CLIENT TRACKING ON");
            if (read.finds(key)) {
                assertThat(reader.receive()).isEqualTo(invalidation(key));
                return;
            }
            reader.close();
            reader = reader.newConnection();
            reader.run(selectCache);
            reader.run("HELLO 3");
        }
    }

    @Test
    void broadcastModeInvalidatesByPrefix() throws Exception {
        reader.run("CLIENT TRACKING ON BCAST PREFIX user: PREFIX order:");
        writer.run("MSET {t}other 1 user:1{t} 1 order:1{t} 1 user:2{t} 1");

        Set<String> received = new TreeSet<>();
        while (received.size() < 3) {
            String message = reader.receive();
            for (String word : message.substring(message.indexOf(", ")).split("\"")) {
                if (word.endsWith("{t}")) {
                    received.add(word);
                }
            }
        }
        assertThat(received).containsExactly("order:1{t}", "user:1{t}", "user:2{t}");
    }

    @Test
    void broadcastModeDoesNotReportStoredScripts() throws Exception {
        reader.run("CLIENT TRACKING ON BCAST");
        try (RespClient local = reader.newConnection()) {
            local.run("MURMUR CACHE " + cache);
            assertThat(local.run("SCRIPT LOAD return")).doesNotContain("(error)");
            local.run("SET key 1");
        }

        assertThat(reader.receive()).isEqualTo(invalidation("key"));
    }

    @Test
    void flushInvalidatesAllKeys() throws Exception {
        reader.run("CLIENT TRACKING ON");
        reader.run("GET key");
        writer.run("FLUSHDB");

        assertThat(reader.receive()).isEqualTo(INVALIDATE_ALL);
    }

    /** The lost node may have had unreported changes. */
    @Test
    void nodeLossInvalidatesAllKeys() throws Exception {
        reader.run("CLIENT TRACKING ON");
        reader.run("GET key");
        cluster.stop("c");

        assertThat(reader.receive()).isEqualTo(INVALIDATE_ALL);
        reader.run("GET key");
        writer.run("SET key 2");
        assertThat(reader.receive()).isEqualTo(invalidation("key"));
    }

    @Test
    void invalidatesExpiredKeyReadInTransaction() throws Exception {
        assertExpiryInvalidates(key -> {
            reader.run("MULTI");
            reader.run("GET " + key);
            return reader.run("EXEC").equals("[\"1\"]");
        });
    }

    /** A NOLOOP client may cache the value that it wrote. */
    @Test
    void noLoopSkipsOwnWritesButReportsLaterOnes() throws Exception {
        reader.run("CLIENT TRACKING ON NOLOOP");
        reader.run("MULTI");
        reader.run("SET key own");
        reader.run("GET key");
        assertThat(reader.run("EXEC")).isEqualTo("[OK, \"own\"]");
        assertThat(reader.run("SET key own")).isEqualTo("OK");
        assertThat(reader.run("PING")).isEqualTo("PONG");

        writer.run("SET key other");
        assertThat(reader.receive()).isEqualTo(invalidation("key"));
    }

    @Test
    void optInTracksKeysOfTransaction() throws Exception {
        reader.run("CLIENT TRACKING ON OPTIN");
        reader.run("CLIENT CACHING YES");
        reader.run("MULTI");
        reader.run("GET key");
        reader.run("EXEC");
        writer.run("SET key 1");

        assertThat(reader.receive()).isEqualTo(invalidation("key"));
    }

    @Test
    void optInTracksOnlySelectedKeys() throws Exception {
        reader.run("CLIENT TRACKING ON OPTIN");
        reader.run("GET key");
        reader.run("CLIENT CACHING YES");
        reader.run("GET chosen");
        writer.run("SET key 1");
        writer.run("SET chosen 1");

        assertThat(reader.receive()).isEqualTo(invalidation("chosen"));
    }
}
