package io.murmur.benchmarks.loads;

import com.google.common.base.Verify;
import io.murmur.benchmarks.loads.JavaClient.Entries;
import io.murmur.client.Cache;
import io.murmur.client.CacheWriter;
import java.io.Closeable;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The rows in which one Java client writes, and waits until another has been notified. */
final class JavaEventRows {
    private static final long POLL_NANOS = 100_000;

    static final List<Row> ROWS = List.of(
            Row.of("java-topic", "`publish`, until it has arrived", JavaEventRows::publish),
            Row.of("java-changes", "`putAll` of a batch, until a change feed has it", JavaEventRows::follow),
            Row.unsized("java-write-behind", "`putAll` of a batch, until it is written behind", JavaEventRows::write),
            Row.unsized("java-invalidation", "`put`, until another near cache has it", JavaEventRows::invalidate));

    private JavaEventRows() {}

    /** Lets threads wait for the arrival of the values that they have sent. */
    private static final class Arrivals {
        private final Map<String, Semaphore> awaited = new ConcurrentHashMap<>();

        void onValue(String value) {
            Semaphore arrived = awaited.remove(value);
            if (arrived != null) {
                arrived.release();
            }
        }

        /** Runs a step that sends unique values, and returns once all have arrived. */
        void await(Collection<String> values, Runnable send) throws InterruptedException {
            Semaphore arrived = new Semaphore(0);
            values.forEach(value -> awaited.put(value, arrived));
            send.run();
            Turn.acquire(arrived, values.size());
        }
    }

    private static Load publish(Clients clients, Data data) throws Exception {
        String topic = data.name("java-topic");
        Consumer<String> publisher = clients.java().publisher(topic);
        Arrivals arrivals = new Arrivals();
        Load load = Turn.onThreads(data.size().clients(), _ -> {
            String message = data.value(data.newKey(), 0);
            arrivals.await(List.of(message), () -> publisher.accept(message));
        });
        return new ReopenedLoad(clients, resources -> {
            resources.register(clients.otherJava().subscribe(topic, arrivals::onValue));
            return load;
        });
    }

    /** Returns a load in which each thread overwrites its own batch of keys. An untimed batch awaits the consumer. */
    private static Load writeBatches(Entries entries, Data data, Arrivals arrivals) {
        int batch = data.size().batch();
        Turn.Operation write = thread -> {
            Map<String, String> values = IntStream.range(thread * batch, (thread + 1) * batch)
                    .boxed()
                    .collect(Collectors.toMap(data::key, _ -> data.value(data.newKey(), 0)));
            arrivals.await(values.values(), () -> entries.putAll(values));
        };
        return Turn.onThreads(data.clientsFor(batch), write).preparedBy(() -> write.run(0));
    }

    private static Load follow(Clients clients, Data data) throws Exception {
        String cache = data.name("followed");
        Arrivals arrivals = new Arrivals();
        Load load = writeBatches(clients.java().entries(cache), data, arrivals);
        return new ReopenedLoad(clients, resources -> {
            resources.register(clients.otherJava().follow(cache, arrivals::onValue));
            return load;
        });
    }

    private static Load write(Clients clients, Data data) throws Exception {
        String name = data.name("written");
        Cache<String, String> cache = clients.murmur().cache(name);
        Arrivals arrivals = new Arrivals();
        CacheWriter<String, String> database = new CacheWriter<>() {
            @Override
            public void write(String key, String value) {
                arrivals.onValue(value);
            }

            @Override
            public void delete(String key) {}
        };
        Load load = writeBatches(clients.java().entries(name), data, arrivals);
        return new ReopenedLoad(clients, resources -> {
            Closeable writer = cache.writeBehind(database, Duration.ofMillis(10), 500)::close;
            resources.register(writer);
            return load;
        });
    }

    private static Load invalidate(Clients clients, Data data) throws Exception {
        String cache = data.name("near-changing");
        JavaClient.Near writer = clients.java().near(cache);
        JavaClient.Near reader = clients.otherJava().near(cache);
        Turn.Operation change = _ -> {
            String value = data.value(data.newKey(), 0);
            long start = System.nanoTime();
            writer.put("price", value);
            while (!value.equals(reader.get("price"))) {
                Verify.verify(System.nanoTime() - start < Turn.TIMEOUT.toNanos(), "the near cache stays stale");
                LockSupport.parkNanos(POLL_NANOS);
            }
        };
        return Turn.onThreads(1, change).preparedBy(() -> change.run(0));
    }
}
