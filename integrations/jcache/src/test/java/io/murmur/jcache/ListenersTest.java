package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.CacheOptions;
import io.murmur.client.CallOptions;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.EntryChange;
import io.murmur.client.MurmurClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.cache.Cache;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableCacheEntryListenerConfiguration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import javax.cache.event.CacheEntryEvent;
import javax.cache.event.CacheEntryExpiredListener;
import javax.cache.event.CacheEntryRemovedListener;
import javax.cache.event.CacheEntryUpdatedListener;
import javax.cache.integration.CacheLoader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Listeners of one cache manager, while another manager with a client of its own changes the cache. */
class ListenersTest {

    private final String name = "heard-" + UUID.randomUUID();
    private final CacheManager listening = manager();
    private final CacheManager other = manager();
    private final MurmurClient client = other.unwrap(MurmurClient.class);
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final Cache<String, String> here = cache(listening);
    private final Cache<String, String> there = cache(other);
    private volatile Consumer<String> whileLoading = key -> {};

    private static CacheManager manager() {
        return new MurmurCachingProvider().getCacheManager();
    }

    private Cache<String, String> cache(CacheManager manager) {
        return manager.createCache(
                name,
                new MutableConfiguration<String, String>()
                        .setTypes(String.class, String.class)
                        .setReadThrough(true)
                        .setCacheLoaderFactory(Loader::new));
    }

    private final class Loader implements CacheLoader<String, String> {
        @Override
        public String load(String key) {
            whileLoading.accept(key);
            return "loaded";
        }

        @Override
        public Map<String, String> loadAll(Iterable<? extends String> keys) {
            Map<String, String> all = new HashMap<>();
            keys.forEach(key -> all.put(key, load(key)));
            return all;
        }
    }

    private final class Recorder
            implements CacheEntryCreatedListener<String, String>,
                    CacheEntryUpdatedListener<String, String>,
                    CacheEntryRemovedListener<String, String>,
                    CacheEntryExpiredListener<String, String> {
        @Override
        public void onCreated(Iterable<CacheEntryEvent<? extends String, ? extends String>> all) {
            all.forEach(event -> events.add("created " + event.getKey() + "=" + event.getValue()));
        }

        @Override
        public void onUpdated(Iterable<CacheEntryEvent<? extends String, ? extends String>> all) {
            all.forEach(event ->
                    events.add("updated " + event.getKey() + "=" + event.getValue() + ", was " + event.getOldValue()));
        }

        @Override
        public void onRemoved(Iterable<CacheEntryEvent<? extends String, ? extends String>> all) {
            all.forEach(event -> events.add("removed " + event.getKey() + ", was " + event.getOldValue()));
        }

        @Override
        public void onExpired(Iterable<CacheEntryEvent<? extends String, ? extends String>> all) {
            all.forEach(event -> events.add("expired " + event.getKey() + ", was " + event.getOldValue()));
        }
    }

    private MutableCacheEntryListenerConfiguration<String, String> listen() {
        MutableCacheEntryListenerConfiguration<String, String> listener =
                new MutableCacheEntryListenerConfiguration<>(Recorder::new, null, true, true);
        here.registerCacheEntryListener(listener);
        return listener;
    }

    private String next() {
        try {
            return Objects.requireNonNull(events.poll(30, TimeUnit.SECONDS), "no event has come");
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns the events of all changes so far: they come before that of a later change. */
    private List<String> heard() {
        String last = "last-" + UUID.randomUUID();
        there.put(last, "");
        List<String> heard = new ArrayList<>();
        for (String event = next(); !event.contains(last); event = next()) {
            heard.add(event);
        }
        return heard;
    }

    @AfterEach
    void close() {
        listening.close();
        other.destroyCache(name);
        other.close();
    }

    @Test
    void changesOfAnotherProcessAreHeardWithTheirOldValues() {
        there.put("before", "1");
        listen();

        there.put("before", "2");
        assertThat(next()).isEqualTo("updated before=2, was 1");
        there.put("new", "1");
        assertThat(next()).isEqualTo("created new=1");
        there.remove("new");
        assertThat(next()).isEqualTo("removed new, was 1");
    }

    @Test
    void anExpiryIsHeard() {
        there.put("short", "1");
        listen();

        client.cache(name, Codec.string(), Codec.string())
                .blocking()
                .put("short", "1", CallOptions.DEFAULT.withTimeToLive(Duration.ofSeconds(3)));

        assertThat(next()).isEqualTo("expired short, was 1");
    }

    @Test
    void ownChangesAreHeardOnce() {
        there.put("gone", "1");
        listen();

        here.put("put", "1");
        here.put("put", "2");
        here.remove("gone");
        here.get("one");
        here.getAll(Set.of("many"));

        assertThat(heard())
                .containsExactly(
                        "created put=1",
                        "updated put=2, was 1",
                        "removed gone, was 1",
                        "created one=loaded",
                        "created many=loaded");
    }

    @Test
    void aLoadOfAnotherProcessIsOneEvent() {
        listen();
        whileLoading = key -> assertThat(heard()).isEmpty();

        there.get("one");

        assertThat(next()).isEqualTo("created one=loaded");
    }

    @Test
    void anOwnLoadThatWasNotStoredIsNoEvent() {
        listen();
        whileLoading = key -> {
            client.cache(name, Codec.string(), Codec.string()).blocking().put(key, "newer");
            assertThat(next()).isEqualTo("created one=newer");
        };

        here.get("one");
        there.put("one", "newest");

        assertThat(heard()).containsExactly("updated one=newest, was newer");
    }

    @Test
    void aValueThatIsLoadedAgainIsCreatedAgain() {
        here.get("one");
        listen();
        there.remove("one");

        here.get("one");

        assertThat(heard()).containsExactlyInAnyOrder("removed one, was loaded", "created one=loaded");
    }

    @Test
    void aClearIsNoEventAndWhatIsPutAfterItIsCreated() {
        there.put("cleared", "1");
        listen();

        try (ChangeFeed<String, String> feed =
                client.cache(name, Codec.string(), Codec.string()).changesAfter(ChangeFeed.START)) {
            Iterator<EntryChange<String, String>> changes = feed.iterator();
            assertThat(changes.next()).isInstanceOf(EntryChange.StartedOver.class);
            assertThat(changes.next()).isInstanceOf(EntryChange.Put.class);
            there.clear();
            // Followers hear of a clear later than of a put.
            assertThat(changes.next()).isInstanceOf(EntryChange.StartedOver.class);
        }
        assertThat(heard()).isEmpty();
        there.put("cleared", "1");

        assertThat(next()).isEqualTo("created cleared=1");
    }

    @Test
    void evictedEntriesAreNotRememberedForEver() {
        client.changeCache(name, CacheOptions.DEFAULT.withMaxEntries(100)).join();
        listen();

        int removed = 0;
        for (int batch = 0; batch < 200 && removed == 0; batch++) {
            for (int i = 0; i < 25; i++) {
                there.put(batch + "-" + i, "1");
            }
            removed += (int) heard().stream()
                    .filter(event -> event.startsWith("removed"))
                    .count();
        }

        assertThat(removed).isPositive();
    }

    @Test
    void theCacheIsFollowedOnlyWhileItHasAListener() throws InterruptedException {
        assertThat(followers()).isEmpty();
        MutableCacheEntryListenerConfiguration<String, String> listener = listen();
        assertThat(heard()).isEmpty();
        List<Thread> following = followers();
        assertThat(following).hasSize(1);

        here.deregisterCacheEntryListener(listener);

        assertThat(following.get(0).join(Duration.ofSeconds(30))).isTrue();
    }

    private List<Thread> followers() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().endsWith(name))
                .toList();
    }
}
