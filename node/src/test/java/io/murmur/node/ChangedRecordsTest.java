package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.murmur.client.Cache;
import io.murmur.client.CacheWriter;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.MapView;
import io.murmur.client.MurmurClient;
import io.murmur.client.NearCache;
import io.murmur.client.ScoredMember;
import io.murmur.client.SetView;
import io.murmur.client.SortedSetView;
import io.murmur.client.WriteBehind;
import io.murmur.client.WriteBehindOptions;
import io.murmur.fixtures.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs two versions of an application together, whose JSON records differ in a component. */
@Timeout(60)
@SuppressWarnings("NullAway")
class ChangedRecordsTest {
    private static final Codec<String> TEXT = Codec.string();
    private static final Codec<Old> OLD = Codec.json(Old.class);
    private static final Codec<New> NEW = Codec.json(New.class);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a");

    private MurmurClient client;
    private Cache<String, String> cache;

    private record Old(int number) {}

    private record New(int number, String email) {}

    @BeforeEach
    void connect() throws Exception {
        client = CLUSTER.get().client();
        cache = client.cache(CLUSTER.newCache(), TEXT, TEXT);
    }

    @AfterEach
    void close() {
        client.close();
    }

    private static <T> List<T> list(Iterable<T> elements) {
        List<T> list = new ArrayList<>();
        elements.forEach(list::add);
        return list;
    }

    @Test
    void mapComparesDecodedValuesAndKeepsUnknownProperties() {
        MapView<String, Old> old = cache.mapView("values", TEXT, OLD);
        MapView<String, New> current = cache.mapView("values", TEXT, NEW);
        old.put("f", new Old(1));

        assertThat(current.compareAndSet("f", new New(1, "x"), new New(9, "x"))).isFalse();
        assertThat(current.compareAndSet("absent", new New(1, null), new New(9, "x")))
                .isFalse();
        assertThat(current.compareAndSet("f", current.get("f").orElseThrow(), new New(2, "x")))
                .isTrue();
        assertThat(old.compareAndSet("f", new Old(2), new Old(3))).isTrue();
        assertThat(old.compute("f", (field, value) -> new Old(value.number() + 1)))
                .contains(new Old(4));
        client.transaction(tx -> tx.view(old)
                .put("f", new Old(tx.view(old).get("f").orElseThrow().number() + 1)));
        assertThat(current.get("f")).contains(new New(5, "x"));
        assertThat(old.compareAndRemove("f", new Old(4))).isFalse();
        assertThat(old.compareAndRemove("f", new Old(5))).isTrue();

        current.put("f", new New(1, "x"));
        client.transaction(tx -> {
            MapView<String, Old> view = tx.view(old);
            Old removed = view.get("f").orElseThrow();
            view.remove("f");
            view.put("f", removed);
        });
        assertThat(current.get("f")).contains(new New(1, null));
    }

    @Test
    void listElementsKeepTheirOwnPropertiesAndAreFound() {
        List<Old> old = cache.listView("list", OLD).asList();
        List<New> current = cache.listView("list", NEW).asList();
        current.addAll(List.of(new New(3, "c"), new New(2, "b")));
        old.add(new Old(1));

        old.sort(Comparator.comparingInt(Old::number));
        old.replaceAll(element -> new Old(element.number() * 10));

        assertThat(list(current)).containsExactly(new New(10, null), new New(20, "b"), new New(30, "c"));
        assertThat(old.indexOf(old.get(2))).isEqualTo(2);
        assertThat(old.remove(old.get(1))).isTrue();
        assertThat(current.remove(current.get(0))).isTrue();
        assertThat(list(current)).containsExactly(new New(30, "c"));
    }

    /** A class without {@code equals}. */
    public static final class Bean {
        public int number;
    }

    @Test
    void cacheAndTransactionsKeepUnknownProperties() {
        Cache<String, Old> old = client.cache(cache.name(), TEXT, OLD);
        Cache<String, New> current = client.cache(cache.name(), TEXT, NEW);
        Cache<String, Bean> beans = client.cache(cache.name(), TEXT, Codec.json(Bean.class));
        current.put("k", new New(1, "x"));

        assertThat(beans.compareAndSet("k", beans.get("k").orElseThrow(), new Bean())
                        .applied())
                .isTrue();
        old.compute("k", (key, value) -> new Old(value.number() + 1));
        old.merge("k", new Old(1), (one, other) -> new Old(one.number() + other.number()));
        client.transaction(tx -> {
            tx.put(old, "k", new Old(tx.get(old, "k").orElseThrow().number() + 1));
            tx.compute(old, "k", (key, value) -> new Old(value.number() + 1));
        });
        assertThat(current.get("k")).contains(new New(4, "x"));

        old.put("k", new Old(5));
        assertThat(current.get("k")).contains(new New(5, null));
    }

    /** Returns members that both versions and a Redis client have written, some of which decode as equal. */
    private static List<String> mixedMembers() {
        List<String> members =
                new ArrayList<>(List.of("{\"number\":1,\"email\":\"y\"}", "{\"email\":null,\"number\":1}"));
        IntStream.range(0, 5)
                .forEach(i ->
                        members.addAll(List.of("{\"number\":" + i + "}", "{\"email\":\"x\",\"number\":" + i + "}")));
        return members;
    }

    @Test
    void viewsFindTheMembersThatTheyReturned() {
        assertFindsOwnMembers(OLD);
        assertFindsOwnMembers(NEW);
    }

    private <T> void assertFindsOwnMembers(Codec<T> codec) {
        for (String member : mixedMembers()) {
            cache.setView("set", TEXT).add(member);
            cache.sortedSetView("sorted", TEXT).add(member, 1);
            cache.mapView("fields", TEXT, TEXT).put(member, member);
        }
        SetView<T> set = cache.setView("set", codec);
        for (T member : list(cache.setView("set", codec))) {
            assertThat(set.contains(member)).isTrue();
            assertThat(set.add(member)).isFalse();
            assertThat(set.remove(member)).isTrue();
        }
        SortedSetView<T> sorted = cache.sortedSetView("sorted", codec);
        for (ScoredMember<T> scored : list(sorted)) {
            assertThat(sorted.increment(scored.member(), 1)).isEqualTo(2);
            assertThat(sorted.remove(scored.member())).isTrue();
        }
        MapView<T, String> map = cache.mapView("fields", codec, TEXT);
        for (Map.Entry<T, String> entry : list(map)) {
            assertThat(map.get(entry.getKey())).contains(entry.getValue());
            assertThat(map.remove(entry.getKey())).isTrue();
        }
        assertThat(List.of(set.size(), sorted.size(), map.size())).containsOnly(0L);
    }

    @Test
    void memberHasItsUsualEncodingInAnotherCollectionOrAfterAChange() {
        cache.setView("source", NEW).add(new New(1, "x"));
        cache.setView("other", OLD).add(new Old(1));
        assertThat(cache.setView("other", OLD)
                        .contains(list(cache.setView("source", OLD)).get(0)))
                .isTrue();

        SetView<Bean> beans = cache.setView("source", Codec.json(Bean.class));
        Bean bean = list(beans).get(0);
        bean.number++;
        assertThat(beans.contains(bean)).isFalse();
    }

    private record Compatible(
            int number,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int region) {}

    @Test
    void equalObjectsMatchInBothVersionsIfTheNewComponentOmitsItsDefault() {
        SetView<Old> old = cache.setView("compatible", OLD);
        SetView<Compatible> current = cache.setView("compatible", Codec.json(Compatible.class));
        old.add(new Old(1));
        current.add(new Compatible(2, 0));

        assertThat(current.add(new Compatible(1, 0))).isFalse();
        assertThat(current.contains(new Compatible(1, 7))).isFalse();
        assertThat(old.remove(new Old(2))).isTrue();
    }

    @Test
    void listedAndChangedKeysReachTheirEntries() throws Exception {
        assertReachesOwnKeys(OLD);
        assertReachesOwnKeys(NEW);
    }

    private <K> void assertReachesOwnKeys(Codec<K> codec) throws Exception {
        Cache<String, String> stored = client.cache(CLUSTER.newCache(), TEXT, TEXT);
        Cache<K, String> typed = client.cache(stored.name(), codec, TEXT);
        List<String> members = mixedMembers();
        members.forEach(key -> stored.put(key, key));
        NearCache<K, String> near = typed.near(1 << 20, Duration.ofHours(1));

        List<K> keys = list(typed.keys());
        assertThat(keys).map(key -> near.get(key).orElseThrow()).containsExactlyInAnyOrderElementsOf(members);

        List<String> changed = new ArrayList<>();
        try (ChangeFeed<K, String> feed = typed.changes("group")) {
            while (changed.size() < members.size()) {
                for (ChangeEvent<K, String> event : feed.poll(Duration.ofSeconds(10))) {
                    assertThat(event).isNotInstanceOf(ChangeEvent.Unreadable.class);
                    if (event instanceof ChangeEvent.Put<K, String> put) {
                        changed.add(typed.get(put.key()).orElseThrow());
                    }
                }
            }
        }
        assertThat(changed).containsExactlyInAnyOrderElementsOf(members);

        typed.deleteAll(keys);
        assertThat(stored.keys()).isEmpty();
    }

    @Test
    void writeBehindWritesOlderKeysAndSetsNewerOnesAside() throws Exception {
        Cache<String, String> stored = client.cache(CLUSTER.newCache(), TEXT, TEXT);
        Queue<New> written = new ConcurrentLinkedQueue<>();
        stored.putAll(Map.of("{\"number\":1}", "older", "{\"email\":null,\"number\":2,\"tenant\":3}", "newer"));
        CacheWriter<New, String> writer = new CacheWriter<>() {
            @Override
            public void write(New key, String value) {
                written.add(key);
            }

            @Override
            public void delete(New key) {}
        };

        try (WriteBehind<New, String> behind = client.cache(stored.name(), NEW, TEXT)
                .writeBehind(writer, WriteBehindOptions.defaults().maxDelay(Duration.ofMillis(1)))) {
            Await.until(
                    "one row is written and one set aside",
                    () -> !written.isEmpty() && !behind.failedWrites().isEmpty());
            assertThat(written).containsOnly(new New(1, null));
        }
    }
}
