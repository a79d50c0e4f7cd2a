package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.UndecodableValueException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Lists and counts keys through the Java client and HTTP, with fewer partitions than ranges of slots. */
@Timeout(120)
class KeyListsTest {

    private static final Map<String, String> USERS =
            IntStream.range(0, 1200).boxed().collect(Collectors.toMap(id -> "user:" + id, id -> "" + id));

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster(Map.of("partitions", "4", "shards", "2"), "a", "b");

    private final MurmurClient client = CLUSTER.get().client();
    private final Cache<String, String> cache = TestCluster.strings(client).withTimeout(Duration.ofMinutes(1));

    KeyListsTest() throws Exception {
        cache.putAll(USERS);
        cache.put("user", "no number");
        cache.put("user:deleted", "1");
        cache.delete("user:deleted");
        cache.setView("tags", Codec.string()).add("a");
        assertThat(cache.loading(
                                _ -> Optional.empty(), LoadingOptions.defaults().cacheMissesFor(Duration.ofHours(1)))
                        .get("user:missing"))
                .isEmpty();
    }

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void javaSeesOnlyKeysWithAValue() {
        assertThat(cache.size()).isEqualTo(USERS.size() + 2);
        assertThat(ImmutableSet.copyOf(cache.keys("user:"))).isEqualTo(USERS.keySet());
        assertThat(ImmutableMap.copyOf(cache.entries("user:"))).isEqualTo(USERS);
        assertThat(cache.entries()).hasSize(USERS.size() + 1);
    }

    @Test
    void iterationContinuesAfterAnUndecodableValue() {
        Iterator<Map.Entry<String, Long>> entries = client.cache("default", Codec.string(), Codec.decimal())
                .entries()
                .iterator();
        List<Optional<Class<?>>> failures = new ArrayList<>();
        while (entries.hasNext()) {
            failures.add(Optional.ofNullable(catchThrowable(entries::next)).map(Object::getClass));
        }

        assertThat(failures).hasSize(USERS.size() + 1);
        assertThat(failures.stream().flatMap(Optional::stream)).containsExactly(UndecodableValueException.class);
    }

    @Test
    void httpReturnsEachKeyOnOnePage() throws Exception {
        Node node = CLUSTER.get().node("b");
        List<String> keys = new ArrayList<>();
        for (String cursor = "0"; cursor != null; ) {
            JsonNode page = Http.getJson(node, "/caches/default/keys?prefix=user:&limit=70&cursor=" + cursor);
            assertThat(page.path("keys").size()).isLessThanOrEqualTo(70);
            page.path("keys").forEach(key -> keys.add(key.path("key").asText()));
            cursor = page.path("cursor").textValue();
        }

        assertThat(keys).hasSameSizeAs(USERS.keySet()).containsAll(USERS.keySet());
        assertThat(Stream.of("cursor=16384", "cursor=1.*", "limit=0", "prefix=" + "x".repeat(3000)))
                .map(query -> Http.get(node, "/caches/default/keys?" + query).statusCode())
                .containsExactly(400, 400, 400, 200);
        assertThat(Http.get(node, "/caches/absent/keys").statusCode()).isEqualTo(404);
    }
}
