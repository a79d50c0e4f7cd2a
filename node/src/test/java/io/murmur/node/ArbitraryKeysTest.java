package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SystemCache;
import io.murmur.model.TagRecord;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.feed.ConsumerStateEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that no key bytes are reserved, and that no key reaches an internal record. */
@Timeout(60)
class ArbitraryKeysTest {
    private static final Codec<String> TEXT = Codec.string();
    private static final String SCRIPT = "return 7";
    private static final String SHA1 = "59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9";

    /** The keys of internal records in release 0.1.0, and the bytes of their current keys. */
    private static final List<String> KEYS = List.of(
            "{ab}\0any",
            "{ab}\0tag red",
            "{ab}\0transfer ",
            "{ab}\0follower groups",
            "{ab}\0set aside",
            "{ab}\0group of a",
            "{ab}\0script " + SHA1,
            "key\0lease",
            "red",
            "follower groups",
            "libraries",
            SHA1);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private MurmurClient client;
    private Cache<String, String> cache;
    private Cache<Key, String> raw;
    private RespClient redis;

    @SuppressWarnings("NullAway.Init")
    ArbitraryKeysTest() {}

    @BeforeEach
    void connect() throws Exception {
        client = CLUSTER.get().client();
        cache = client.cache(CLUSTER.newCache(), TEXT, TEXT);
        raw = client.cache(cache.name(), Codec.of(Key::bytes, bytes -> new Key(cache.name(), bytes)), TEXT);
        redis = new RespClient(CLUSTER.get().node("b").respPort());
        redis.run("MURMUR CACHE " + cache.name());
    }

    @AfterEach
    void close() throws Exception {
        redis.close();
        client.close();
    }

    /** Stores one entry, and an internal record of each kind. */
    private void storeInternalRecords() throws Exception {
        redis.execute("SCRIPT", "LOAD", SCRIPT);
        cache.put("tagged", "value", RequestOptions.defaults().tags("red"));
        raw.put(ConsumerStateEntry.groups(cache.name()).key(), "group");
        raw.put(Key.of(cache.name(), KeyKind.REFRESH_LEASE, "key"), "lease");
        redis.run("MSET {a}1 x {a}2 x");
        redis.run("DEL {a}1 {a}2");
    }

    @Test
    void redisTreatsAllKeysAlike() throws Exception {
        storeInternalRecords();
        for (String key : KEYS) {
            assertThat(redis.execute("EXISTS", key)).as(key).isEqualTo("0");
            redis.execute("SET", key, "mine");
            assertThat(redis.execute("GET", key)).as(key).isEqualTo("\"mine\"");
        }

        assertThat(redis.run("DBSIZE")).isEqualTo(String.valueOf(KEYS.size() + 1));
        assertThat(redis.run("KEYS *")).contains("any", "transfer", "set aside", "lease");
        assertThat(redis.run("SCAN 0 MATCH {ab}* COUNT 100000")).contains("any", "transfer", "set aside");
        assertThat(cache.get("tagged")).contains("value");
        assertThat(redis.execute("SCRIPT", "SHOW", SHA1)).contains(SCRIPT);
    }

    @Test
    void javaClientTreatsAllKeysAlike() throws Exception {
        storeInternalRecords();
        for (String key : KEYS) {
            assertThat(cache.getAndPut(key, "mine")).as(key).isEmpty();
            assertThat(cache.get(key)).as(key).contains("mine");
        }
        assertThat(cache.keys()).filteredOn(key -> !key.equals("tagged")).containsExactlyInAnyOrderElementsOf(KEYS);

        cache.deleteAll(KEYS);

        assertThat(cache.get("tagged")).contains("value");
        assertThat(raw.get(ConsumerStateEntry.groups(cache.name()).key())).contains("group");
        assertThat(cache.setView(KEYS.getFirst(), TEXT).add("member")).isTrue();
    }

    @Test
    void changeFeedReportsAllEntriesAndNoInternalRecords() throws Exception {
        List<String> reported = new ArrayList<>();
        try (ChangeFeed<String, String> feed = cache.changesAfter(ChangeFeed.START)) {
            storeInternalRecords();
            KEYS.forEach(key -> cache.put(key, "mine"));

            while (!reported.containsAll(KEYS)) {
                for (ChangeEvent<String, String> event : feed.poll(Duration.ofSeconds(1))) {
                    if (event instanceof ChangeEvent.Put<String, String> put
                            && !put.key().startsWith("{a}")) {
                        assertThat(put.value()).isEqualTo(put.key().equals("tagged") ? "value" : "mine");
                        reported.add(put.key());
                    }
                }
            }
        }
    }

    @Test
    void rejectsRequestsForRecordsOfTheNodes() throws Exception {
        storeInternalRecords();
        for (Key key : List.of(
                TagRecord.key(cache.name(), "red"),
                Key.of(cache.name(), KeyKind.DECISION, "any"),
                Key.of(SystemCache.of(cache.name()), "any"),
                RangeTombstone.key(cache.name(), 0, 16383),
                Key.of(Caches.FUNCTIONS, "libraries"),
                Key.of(Caches.LOCKS, "lock:any"))) {
            for (Runnable request : List.<Runnable>of(
                    () -> raw.get(key), () -> raw.put(key, "forged"), () -> raw.getAndPut(key, "forged"))) {
                assertThatThrownBy(request::run).as("%s", key).isInstanceOf(InvalidRequestException.class);
            }
        }
        assertThatThrownBy(() -> raw.get(Key.of(cache.name(), KeyKind.SCRIPT, SHA1)))
                .hasMessageContaining("cannot access internal records");
        assertThat(redis.run("MURMUR CACHE " + Caches.FUNCTIONS)).startsWith("(error) ERR ");
        assertThat(cache.get("tagged")).contains("value");
    }

    @Test
    void clearRemovesInternalRecords() throws Exception {
        storeInternalRecords();

        cache.clear();

        assertThat(raw.get(ConsumerStateEntry.groups(cache.name()).key())).isEmpty();
    }
}
