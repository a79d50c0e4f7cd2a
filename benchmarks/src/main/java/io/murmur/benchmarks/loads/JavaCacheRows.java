package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.is;

import com.google.common.base.Verify;
import com.google.common.collect.Maps;
import io.murmur.benchmarks.loads.JavaClient.Entries;
import io.murmur.client.Cache;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The rows of a Java client's caches. Their keys have a prefix, because they share a cache with the Redis rows. */
final class JavaCacheRows {
    private static final String CACHE = "default";
    private static final String PREFIX = "java:";
    private static final int ENTRIES_PER_FILL = 200;
    private static final int MAX_ENTRIES = 500;

    /** A limit applies to each node, and eviction may lag behind. */
    private static final int MAX_ENTRIES_OF_CLUSTER = 4 * MAX_ENTRIES;

    /** The hits that are timed together, because reading the clock costs as much as a hit. */
    static final int HITS = 100;

    static final List<Row> ROWS = List.of(
            Row.of("java-put", "asynchronous `put`", JavaCacheRows::put),
            Row.of("java-get", "asynchronous `get`", JavaCacheRows::get),
            Row.of("java-put-all", "`putAll` of a batch", JavaCacheRows::putAll),
            Row.of("java-get-all", "`getAll` of a batch", JavaCacheRows::getAll),
            Row.of("java-compare-and-set", "`compareAndSet` without contention", JavaCacheRows::compareAndSet),
            Row.unsized("java-increment", "`increment`", JavaCacheRows::increment),
            Row.of("java-transaction", "a transaction reads and writes a batch of counters", JavaCacheRows::transact),
            Row.of("java-keys", "iterating over all keys of a cache", JavaCacheRows::keys),
            Row.of("java-loading", "a miss of a loading cache", JavaCacheRows::load),
            Row.of("java-near", "a hit of a near cache", JavaCacheRows::nearHit),
            Row.unsized("java-eviction", "`put` of a new key into a full cache", JavaCacheRows::evict),
            Row.of("java-tags", "tagged `put`s and `get`s of a batch, and `invalidateTag`", JavaCacheRows::tag));

    private JavaCacheRows() {}

    private static String key(Data data, int number) {
        return PREFIX + data.key(number);
    }

    private static Entries fill(Clients clients, Data data) throws Exception {
        Entries entries = clients.java().entries(CACHE);
        clients.once(
                data.name("entries"),
                () -> Data.chunks(data.size().keys(), ENTRIES_PER_FILL)
                        .forEach(chunk -> entries.putAll(values(data, chunk, 0))));
        return entries;
    }

    private static Map<String, String> values(Data data, List<Integer> keys, long stamp) {
        return keys.stream().collect(Collectors.toMap(key -> key(data, key), key -> data.value(key, stamp)));
    }

    private static Load.Step readBack(Entries entries, Ledger<String> ledger) {
        return () -> ledger.verify(keys -> {
            Map<String, String> values = entries.getAll(Set.copyOf(keys));
            return keys.stream()
                    .map(key -> values.getOrDefault(key, "no value"))
                    .toList();
        });
    }

    private static Load put(Clients clients, Data data) throws Exception {
        Entries entries = fill(clients, data);
        Ledger<String> ledger = new Ledger<>();
        return Turn.inFlight(data.size().clients(), () -> {
                    int key = data.nextKey();
                    return put(entries, key(data, key), data.value(key, ledger.stamp()), ledger::wrote);
                })
                .checkedBy(readBack(entries, ledger));
    }

    private static Turn.Pending<String> put(Entries entries, String key, String value, Consumer<String> onWritten) {
        return new Turn.Pending<>(entries.put(key, value).thenApply(_ -> key), onWritten);
    }

    private static Load get(Clients clients, Data data) throws Exception {
        Entries entries = fill(clients, data);
        return Turn.inFlight(data.size().clients(), () -> {
            int key = data.nextKey();
            return new Turn.Pending<String>(entries.get(key(data, key)), value -> data.verifyValue(key, value));
        });
    }

    private static Load putAll(Clients clients, Data data) throws Exception {
        Entries entries = fill(clients, data);
        Ledger<String> ledger = new Ledger<>();
        return Turn.onThreads(data.clientsFor(data.size().batch()), _ -> {
                    Map<String, String> values = values(data, data.nextBatch(), ledger.stamp());
                    entries.putAll(values);
                    values.keySet().forEach(ledger::wrote);
                })
                .checkedBy(readBack(entries, ledger));
    }

    private static Load getAll(Clients clients, Data data) throws Exception {
        Entries entries = fill(clients, data);
        return Turn.onThreads(data.clientsFor(data.size().batch()), _ -> {
            Map<String, Integer> keys = Maps.uniqueIndex(data.nextBatch(), key -> key(data, key));
            Map<String, String> values = entries.getAll(keys.keySet());
            keys.forEach((name, key) -> data.verifyValue(key, values.get(name)));
        });
    }

    private static Load compareAndSet(Clients clients, Data data) throws Exception {
        Entries entries = clients.java().entries(CACHE);
        Ledger<String> ledger = new Ledger<>();
        List<Integer> keys =
                Stream.generate(data::newKey).limit(data.size().clients()).toList();
        Map<String, String> current = new ConcurrentHashMap<>(values(data, keys, 0));
        entries.putAll(current);
        return Turn.onThreads(keys.size(), thread -> {
                    String key = key(data, keys.get(thread));
                    String value = data.value(keys.get(thread), ledger.stamp());
                    String expected = Objects.requireNonNull(current.put(key, value));
                    Verify.verify(entries.compareAndSet(key, expected, value), "%s has another value", key);
                    ledger.wrote(key);
                })
                .checkedBy(readBack(entries, ledger));
    }

    private static Load increment(Clients clients, Data data) throws Exception {
        Entries entries = clients.java().entries(CACHE);
        Ledger<String> ledger = new Ledger<>();
        return Turn.onThreads(data.size().clients(), _ -> {
                    String key = "counter:" + key(data, data.nextKey());
                    entries.increment(key);
                    ledger.incremented(key);
                })
                .checkedBy(readBack(entries, ledger));
    }

    /** Gives each thread its own counters, because Redisson's transactions could lose updates of shared ones. */
    private static Load transact(Clients clients, Data data) throws Exception {
        JavaClient client = clients.java();
        Ledger<String> ledger = new Ledger<>();
        return Turn.onThreads(data.clientsFor(data.size().batch()), thread -> {
                    List<String> keys = data.nextBatch().stream()
                            .map(key -> "account-" + thread + ":" + key(data, key))
                            .toList();
                    client.incrementAll(CACHE, keys);
                    keys.forEach(ledger::incremented);
                })
                .checkedBy(readBack(client.entries(CACHE), ledger));
    }

    private static Load keys(Clients clients, Data data) throws Exception {
        Entries entries = clients.java().entries(data.name("listed"));
        for (List<Integer> chunk : Data.chunks(data.size().elements(), ENTRIES_PER_FILL)) {
            entries.putAll(chunk.stream().collect(Collectors.toMap(Data::member, index -> data.element(index, 0))));
        }
        return Turn.onThreads(1, _ -> is(data.size().elements()).accept(countKeys(entries)));
    }

    private static int countKeys(Entries entries) {
        Set<String> keys = new HashSet<>();
        entries.keys().forEach(keys::add);
        return keys.size();
    }

    private static Load load(Clients clients, Data data) throws Exception {
        String cache = data.name("loaded");
        AtomicInteger loads = new AtomicInteger();
        AtomicInteger last = new AtomicInteger();
        UnaryOperator<String> loading = clients.java().loading(cache, key -> {
            loads.incrementAndGet();
            return data.value(Integer.parseInt(key), 0);
        });
        return Turn.onThreads(data.size().clients(), _ -> {
                    int key = data.newKey();
                    data.verifyValue(key, loading.apply(String.valueOf(key)));
                    last.set(key);
                })
                .checkedBy(() -> {
                    int before = loads.get();
                    data.verifyValue(last.get(), loading.apply(last.toString()));
                    Verify.verify(loads.get() == before, "a loaded value was not cached");
                });
    }

    private static Load nearHit(Clients clients, Data all) throws Exception {
        Data data = new Data(all.size().withFewerKeys());
        JavaClient.Near near = clients.java().near(data.name("near"));
        List<String> keys =
                IntStream.range(0, data.size().keys()).mapToObj(data::key).toList();
        int threads = data.size().clients();
        Turn.forEach(keys.size(), threads, key -> near.put(keys.get(key), data.value(key, 0)));
        return Turn.onThreads(threads, HITS, _ -> {
                    for (int hit = 0; hit < HITS; hit++) {
                        int key = data.nextKey();
                        data.verifyValue(key, near.get(keys.get(key)));
                    }
                })
                .preparedBy(() -> Turn.forEach(keys.size(), threads, key -> near.get(keys.get(key))));
    }

    private static Load evict(Clients clients, Data data) throws Exception {
        Entries entries = clients.java().boundedEntries(data.name("bounded"), MAX_ENTRIES);
        for (List<Integer> chunk : Data.chunks(MAX_ENTRIES_OF_CLUSTER, ENTRIES_PER_FILL)) {
            entries.putAll(values(data, chunk.stream().map(_ -> data.newKey()).toList(), 0));
        }
        return Turn.inFlight(data.size().clients(), () -> {
                    int key = data.newKey();
                    return put(entries, key(data, key), data.value(key, 0), _ -> {});
                })
                .checkedBy(
                        () -> Await.until("entries are evicted", () -> countKeys(entries) <= MAX_ENTRIES_OF_CLUSTER));
    }

    private static Load tag(Clients clients, Data data) throws Exception {
        Cache<String, String> cache = clients.murmur().cache("tagged");
        return Turn.onThreads(data.clientsFor(data.size().batch()), thread -> {
            String tag = data.name("customer-" + thread);
            List<Integer> keys =
                    Stream.generate(data::newKey).limit(data.size().batch()).toList();
            Map<String, String> values = values(data, keys, 0);
            cache.putAll(values, RequestOptions.defaults().tags(tag));
            Verify.verify(cache.getAll(values.keySet()).succeeded().equals(values), "a tagged value is missing");
            cache.invalidateTag(tag);
            Verify.verify(cache.get(key(data, keys.getFirst())).isEmpty(), "an invalidated value was found");
        });
    }
}
