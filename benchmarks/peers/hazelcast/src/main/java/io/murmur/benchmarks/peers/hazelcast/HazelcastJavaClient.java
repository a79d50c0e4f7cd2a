package io.murmur.benchmarks.peers.hazelcast;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.EvictionConfig;
import com.hazelcast.config.EvictionPolicy;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.MapConfig;
import com.hazelcast.config.MaxSizePolicy;
import com.hazelcast.config.NearCacheConfig;
import com.hazelcast.core.EntryEvent;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import com.hazelcast.map.listener.EntryAddedListener;
import com.hazelcast.map.listener.EntryUpdatedListener;
import com.hazelcast.topic.ITopic;
import io.murmur.benchmarks.loads.Endpoints;
import io.murmur.benchmarks.loads.JavaClient;
import io.murmur.benchmarks.loads.LoadDriver;
import io.murmur.benchmarks.loads.NotOfferedException;
import java.io.Closeable;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hazelcast's client in {@code bench features}. It has neither semaphores nor fenced locks, which need the Enterprise
 * edition.
 */
final class HazelcastJavaClient implements JavaClient {
    private final HazelcastInstance client;

    private HazelcastJavaClient(Endpoints endpoints) {
        ClientConfig config = HazelcastTarget.configuration(endpoints.seeds());
        config.setProperty("hazelcast.logging.type", "none");
        config.addNearCacheConfig(new NearCacheConfig("near*").setInMemoryFormat(InMemoryFormat.OBJECT));
        client = HazelcastClient.newHazelcastClient(config);
    }

    public static void main(String[] arguments) {
        LoadDriver.serve(HazelcastJavaClient::new);
    }

    @Override
    public Entries entries(String cache) {
        IMap<String, String> map = client.getMap(mapName(cache));
        return new Entries() {
            @Override
            public CompletionStage<?> put(String key, String value) {
                return HazelcastTarget.whereItCompletes(map.setAsync(key, value), _ -> true);
            }

            @Override
            public CompletionStage<String> get(String key) {
                return HazelcastTarget.whereItCompletes(map.getAsync(key), value -> value == null ? "" : value);
            }

            @Override
            public void putAll(Map<String, String> entries) {
                map.setAll(entries);
            }

            @Override
            public Map<String, String> getAll(Set<String> keys) {
                return map.getAll(keys);
            }

            @Override
            public boolean compareAndSet(String key, String expected, String value) {
                return map.replace(key, expected, value);
            }

            @Override
            public void increment(String key) {
                map.executeOnKey(key, new Increment());
            }

            @Override
            public Iterable<String> keys() {
                return map.keySet();
            }
        };
    }

    /** Avoids the name {@code default}, which is that of the members' default configuration. */
    private static String mapName(String cache) {
        return cache + "-map";
    }

    @Override
    public Entries boundedEntries(String cache, int maxEntries) {
        EvictionConfig eviction = new EvictionConfig()
                .setEvictionPolicy(EvictionPolicy.LRU)
                .setMaxSizePolicy(MaxSizePolicy.PER_NODE)
                .setSize(maxEntries);
        client.getConfig()
                .addMapConfig(new MapConfig(mapName(cache))
                        .setBackupCount(HazelcastMember.BACKUPS)
                        .setEvictionConfig(eviction));
        return entries(cache);
    }

    @Override
    public Near near(String cache) {
        IMap<String, String> map = client.getMap(cache);
        return new Near() {
            @Override
            public @Nullable String get(String key) {
                return map.get(key);
            }

            @Override
            public void put(String key, String value) {
                map.set(key, value);
            }
        };
    }

    @Override
    public ObjectMap objects(String cache) {
        IMap<Object, Object> map = client.getMap(cache);
        return new ObjectMap(map, map::set, map::delete);
    }

    /** An {@code IMap} is a cache, whose entries are spread over the members. */
    @Override
    public Map<String, String> map(String name) {
        throw new NotOfferedException();
    }

    @Override
    public Set<String> set(String name) {
        return client.getSet(name);
    }

    @Override
    public Queue<String> list(String name) {
        return client.getQueue(name);
    }

    /** Locks the keys in their order, so that transactions cannot deadlock. */
    @Override
    @SuppressWarnings({"deprecation", "removal"})
    public void incrementAll(String cache, List<String> keys) {
        client.executeTransaction(context -> {
            var map = context.<String, String>getMap(mapName(cache));
            keys.stream().sorted().forEach(key -> map.set(key, JavaClient.incremented(map.getForUpdate(key))));
            return true;
        });
    }

    @Override
    public Consumer<String> publisher(String topic) {
        return client.<String>getTopic(topic)::publish;
    }

    @Override
    public Closeable subscribe(String name, Consumer<String> listener) {
        ITopic<String> topic = client.getTopic(name);
        UUID id = topic.addMessageListener(message -> listener.accept(message.getMessageObject()));
        return () -> topic.removeMessageListener(id);
    }

    @Override
    public Closeable follow(String cache, Consumer<String> listener) {
        IMap<String, String> map = client.getMap(mapName(cache));
        UUID id = map.addEntryListener(new Writes(listener), true);
        return () -> map.removeEntryListener(id);
    }

    private record Writes(Consumer<String> listener)
            implements EntryAddedListener<String, String>, EntryUpdatedListener<String, String> {
        @Override
        public void entryAdded(EntryEvent<String, String> event) {
            listener.accept(event.getValue());
        }

        @Override
        public void entryUpdated(EntryEvent<String, String> event) {
            listener.accept(event.getValue());
        }
    }

    @Override
    public Guard lock(String name) {
        IMap<String, String> locks = client.getMap("locks");
        return section -> {
            locks.lock(name);
            try {
                section.run();
            } finally {
                locks.unlock(name);
            }
        };
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
