package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.near.NearCacheSource;
import io.murmur.client.internal.near.NearCacheSource.Found;
import io.murmur.client.internal.near.PlainNearCacheSource;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests local hits, the staleness bound and background refreshes of a near cache. */
@Timeout(60)
class NearCacheTest {

    private final FakeCluster cluster = FakeCluster.of(1);
    private final Cache<String, String> cache = FakeCluster.texts(cluster.client());
    private final NearCache<String, String> near = cache.near(1 << 20, Duration.ofMinutes(1));

    @AfterEach
    void close() {
        cluster.close();
    }

    private int reads() {
        return cluster.node(1).received(ClientRequest.Get.class).size();
    }

    @Test
    void localLookupFollowedByReadCountsAsOneMiss() {
        assertThat(near.getIfPresent("k").or(() -> near.get("k"))).isEmpty();

        assertThat(near.stats().missCount()).isEqualTo(1);
    }

    @Test
    void localHitSendsNoRequest() {
        cache.put("k", "one");

        for (int i = 0; i < 100; i++) {
            assertThat(near.get("k")).contains("one");
            assertThat(near.get("nothing")).isEmpty();
        }

        assertThat(reads()).isEqualTo(2);
        assertThat(near.stats())
                .extracting(
                        NearCacheStats::hitCount,
                        NearCacheStats::missCount,
                        NearCacheStats::hitRate,
                        NearCacheStats::estimatedSize)
                .containsExactly(198L, 2L, 0.99, 2L);
    }

    @Test
    void enforcesStalenessBound() {
        NearCache<String, String> brief = cache.near(1 << 20, Duration.ofMillis(50));
        cache.put("k", "one");
        assertThat(brief.get("k")).contains("one");
        cache.put("k", "two");
        long written = System.nanoTime();

        FakeCluster.await(
                () -> System.nanoTime() - written > Duration.ofMillis(50).toNanos());

        assertThat(brief.get("k")).contains("two");
    }

    @Test
    void localWritesAreVisibleImmediately() {
        near.put("k", "one");
        assertThat(near.get("k")).contains("one");
        near.delete("k");
        assertThat(near.get("k")).isEmpty();
        near.put("k", "two");
        near.clear();
        assertThat(near.get("k")).isEmpty();
    }

    @Test
    void slowReadDoesNotOverwriteConcurrentWrite() {
        cache.put("k", "one");
        CompletableFuture<Void> isWritten = new CompletableFuture<>();
        LoadingCache<String, String> slow = cache.loading(key -> {
            isWritten.join();
            return Optional.of("older");
        });
        NearCache<String, String> front = slow.near(1 << 20, Duration.ofMinutes(1));
        cache.delete("k");
        CompletableFuture<Void> reader =
                CompletableFuture.runAsync(() -> front.get("k"), task -> new Thread(task).start());
        FakeCluster.await(() ->
                !cluster.node(1).received(ClientRequest.AtomicUpdate.class).isEmpty());

        front.put("k", "newer");
        isWritten.complete(null);
        reader.join();

        assertThat(front.get("k")).contains("newer");
    }

    @Test
    void duringOutageCallerIgnoresLoadStartedBeforeItsRequest() {
        Cache<String, String> brief =
                FakeCluster.texts(cluster.client(builder -> builder.requestTimeout(Duration.ofMillis(100))));
        cluster.node(1).close();
        AtomicInteger loads = new AtomicInteger();
        Semaphore mayEnd = new Semaphore(0);
        NearCache<String, String> front = brief.loading(key -> {
                    int load = loads.incrementAndGet();
                    mayEnd.acquire();
                    return Optional.of("load " + load);
                })
                .near(1 << 20, Duration.ofMinutes(1));
        Queue<String> answers = new ConcurrentLinkedQueue<>();
        List<Thread> callers = Stream.generate(
                        () -> new Thread(() -> answers.add(front.get("k").orElseThrow())))
                .limit(2)
                .toList();
        callers.get(0).start();
        FakeCluster.await(() -> loads.get() == 1);
        callers.get(1).start();
        FakeCluster.await(() -> LoadingCacheTest.isWaitingForLoad(callers.get(1)));

        mayEnd.release(2);

        FakeCluster.await(() -> answers.size() == 2);
        assertThat(answers).containsExactlyInAnyOrder("load 1", "load 2");
    }

    @Test
    void refreshDoesNotTrustVersionOfOwnWrite() {
        NearCacheSource<String, String> source =
                new PlainNearCacheSource<>((InternalCache<String, String>) cache.async());
        Found<String> own = new Found<>(Optional.of("overwritten"), 0)
                .writtenAs(source.store("key", "last").version().orElseThrow());

        assertThat(source.revalidate(Map.of("key", own)).get("key"))
                .extracting(Found::value)
                .isEqualTo(Optional.of("last"));
    }

    @Test
    void refreshDecodesOnlyChangedValues() {
        AtomicInteger decoded = new AtomicInteger();
        Codec<String> counting = Codec.of(Codec.string()::encode, bytes -> {
            decoded.incrementAndGet();
            return Codec.string().decode(bytes);
        });
        NearCacheSource<String, String> source = new PlainNearCacheSource<>((InternalCache<String, String>)
                cluster.client().cache(cache.name(), Codec.string(), counting).async());
        List.of("same", "changed", "deleted").forEach(key -> cache.put(key, "one"));
        Map<String, Found<String>> first = source.revalidate(
                Map.of("same", Found.nothing(), "changed", Found.nothing(), "deleted", Found.nothing()));
        cache.put("changed", "two");
        cache.delete("deleted");

        Map<String, Found<String>> second = source.revalidate(first);

        assertThat(second.get("same")).isEqualTo(first.get("same"));
        assertThat(second.get("changed")).extracting(Found::value).isEqualTo(Optional.of("two"));
        assertThat(second.get("deleted")).extracting(Found::value).isEqualTo(Optional.empty());
        assertThat(decoded).hasValue(4);
    }

    @Test
    void refreshesHotKeyRepeatedly() {
        NearCache<String, String> brief = cache.near(1 << 20, Duration.ofMillis(200));
        cache.put("k", "one");

        FakeCluster.await(() -> brief.get("k").isPresent()
                && cluster.node(1).received(ClientRequest.GetAll.class).size() >= 3);
    }

    @Test
    void getWithLoaderReturnsValueDespiteConcurrentClear() {
        AtomicReference<Runnable> onSecondLookup = new AtomicReference<>(() -> {});
        // The key is hashed each time that it is looked up.
        Object key = new Object() {
            private int lookups;

            @Override
            public int hashCode() {
                if (++lookups % 2 == 0) {
                    onSecondLookup.getAndSet(() -> {}).run();
                }
                return 1;
            }

            @Override
            public boolean equals(Object other) {
                return this == other;
            }
        };
        NearCache<Object, String> front = cluster.client()
                .cache("texts", Codec.<Object>of(any -> new byte[] {1}, bytes -> key), Codec.string())
                .loading(LoadingOptions.defaults())
                .near(1 << 20, Duration.ofMinutes(1));
        for (int turn = 0; turn < 4; turn++) {
            front.put(key, "held");
            onSecondLookup.set(front::clear);

            assertThat(front.get(key, missing -> Optional.of("loaded"))).isPresent();
        }
    }

    @Test
    void failedWriteDiscardsLocalCopy() {
        List<Runnable> writes = List.of(() -> near.put("k", "two"), () -> near.delete("k"), near::clear);
        for (Runnable write : writes) {
            cluster.node(1).clearRules();
            near.put("k", "one");
            cluster.node(1).when(ClientRequest.class, cluster.node(1).failure(new Failure.BadRequest("rejected")));

            assertThatThrownBy(write::run).isInstanceOf(MurmurException.class);
            assertThat(near.getIfPresent("k")).isEmpty();
        }
    }

    @Test
    void comparesByteArrayKeysByContent() {
        NearCache<byte[], String> bytes =
                cluster.client().cache("texts", Codec.bytes(), Codec.string()).near(1 << 20, Duration.ofMinutes(1));
        byte[] reused = {1};
        bytes.put(reused, "one");
        reused[0] = 2;

        assertThat(bytes.getIfPresent(new byte[] {1})).contains("one");
        assertThat(bytes.getIfPresent(reused)).isEmpty();
    }

    @Test
    void writeDiscardsCopiesOfAllKeysWithSameEncoding() {
        Codec<Object> text = Codec.of(key -> Codec.string().encode(key.toString()), Codec.string()::decode);
        NearCache<Object, String> mixed =
                cluster.client().cache("texts", text, Codec.string()).near(1 << 20, Duration.ofMinutes(1));
        mixed.put(42, "one");
        mixed.put("42", "two");

        assertThat(mixed.get(42)).contains("two");
    }

    @Test
    void evictLocalIgnoresKeyThatCannotBeStored() {
        assertThatCode(() -> near.evictLocal("k".repeat(1 << 17))).doesNotThrowAnyException();
    }

    @Test
    void countsEvictions() {
        NearCache<String, String> tiny = cache.near(1, Duration.ofMinutes(1));
        tiny.put("k", "one");

        FakeCluster.await(() -> tiny.stats().evictionCount() == 1);
    }

    @Test
    void rejectsZeroSizeOrStaleness() {
        assertThatThrownBy(() -> cache.near(0, Duration.ofSeconds(1))).hasMessageContaining("at least 1 byte");
        assertThatThrownBy(() -> cache.near(1, Duration.ZERO)).hasMessageContaining("1 ms");
    }
}
