package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.CacheOptions;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the listeners of one cache manager while a second manager, with its own client, changes the cache. */
class ListenersTest {

    private final String name = "heard-" + UUID.randomUUID();
    private final CacheManager listening = manager();
    private final CacheManager other = manager();
    private final MurmurClient client = other.unwrap(MurmurClient.class);
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final Cache<String, String> local = cache(listening);
    private final Cache<String, String> remote = cache(other);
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
        local.registerCacheEntryListener(listener);
        return listener;
    }

    private String next() {
        try {
            return Objects.requireNonNull(events.poll(30, TimeUnit.SECONDS), "no event arrived within 30 s");
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Writes a sentinel key, and returns all events that arrive before the sentinel's. */
    private List<String> receivedEvents() {
        String last = "last-" + UUID.randomUUID();
        remote.put(last, "");
        List<String> receivedEvents = new ArrayList<>();
        for (String event = next(); !event.contains(last); event = next()) {
            receivedEvents.add(event);
        }
        return receivedEvents;
    }

    @AfterEach
    void close() {
        listening.close();
        other.destroyCache(name);
        other.close();
    }

    @Test
    void reportsRemoteChangesWithOldValues() {
        remote.put("before", "1");
        listen();

        remote.put("before", "2");
        assertThat(next()).isEqualTo("updated before=2, was 1");
        remote.put("new", "1");
        assertThat(next()).isEqualTo("created new=1");
        remote.remove("new");
        assertThat(next()).isEqualTo("removed new, was 1");
    }

    @Test
    @Tag("slow")
    void reportsExpiry() {
        remote.put("short", "1");
        listen();

        client.cache(name, Codec.string(), Codec.string()).put("short", "1", Duration.ofSeconds(3));

        assertThat(next()).isEqualTo("expired short, was 1");
    }

    @Test
    void reportsLocalChangesOnce() {
        remote.put("gone", "1");
        listen();

        local.put("put", "1");
        local.put("put", "2");
        local.remove("gone");
        local.get("one");
        local.getAll(Set.of("many"));

        assertThat(receivedEvents())
                .containsExactly(
                        "created put=1",
                        "updated put=2, was 1",
                        "removed gone, was 1",
                        "created one=loaded",
                        "created many=loaded");
    }

    @Test
    void reportsRemoteLoadAsOneEvent() {
        listen();
        whileLoading = key -> assertThat(receivedEvents()).isEmpty();

        remote.get("one");

        assertThat(next()).isEqualTo("created one=loaded");
    }

    @Test
    void doesNotReportDiscardedLoad() {
        listen();
        whileLoading = key -> {
            client.cache(name, Codec.string(), Codec.string()).put(key, "newer");
            assertThat(next()).isEqualTo("created one=newer");
        };

        local.get("one");
        remote.put("one", "newest");

        assertThat(receivedEvents()).containsExactly("updated one=newest, was newer");
    }

    @Test
    void reportsReloadAsCreation() {
        local.get("one");
        listen();
        remote.remove("one");

        local.get("one");

        assertThat(receivedEvents()).containsExactlyInAnyOrder("removed one, was loaded", "created one=loaded");
    }

    @Test
    void clearIsSilentAndNextPutIsCreation() {
        remote.put("cleared", "1");
        listen();

        try (ChangeFeed<String, String> feed =
                client.cache(name, Codec.string(), Codec.string()).changesAfter(ChangeFeed.START)) {
            Iterator<ChangeEvent<String, String>> changes = feed.iterator();
            assertThat(changes.next()).isInstanceOf(ChangeEvent.SnapshotStart.class);
            assertThat(changes.next()).isInstanceOf(ChangeEvent.Put.class);
            remote.clear();
            // A clear reaches the change feed more slowly than a put.
            assertThat(changes.next()).isInstanceOf(ChangeEvent.SnapshotStart.class);
        }
        assertThat(receivedEvents()).isEmpty();
        remote.put("cleared", "1");

        assertThat(next()).isEqualTo("created cleared=1");
    }

    @Test
    @Tag("slow")
    void eventuallyReportsEvictedEntriesAsRemoved() {
        client.alterCache(name, CacheOptions.defaults().maxEntries(100));
        listen();

        int removed = 0;
        for (int batch = 0; batch < 200 && removed == 0; batch++) {
            for (int i = 0; i < 25; i++) {
                remote.put(batch + "-" + i, "1");
            }
            removed += (int) receivedEvents().stream()
                    .filter(event -> event.startsWith("removed"))
                    .count();
        }

        assertThat(removed).isPositive();
    }

    @Test
    void consumesChangeFeedOnlyWhileListenerIsRegistered() throws InterruptedException {
        assertThat(consumerThreads()).isEmpty();
        MutableCacheEntryListenerConfiguration<String, String> listener = listen();
        assertThat(receivedEvents()).isEmpty();
        List<Thread> following = consumerThreads();
        assertThat(following).hasSize(1);

        local.deregisterCacheEntryListener(listener);

        assertThat(following.get(0).join(Duration.ofSeconds(30))).isTrue();
    }

    private List<Thread> consumerThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().endsWith(name))
                .toList();
    }
}
