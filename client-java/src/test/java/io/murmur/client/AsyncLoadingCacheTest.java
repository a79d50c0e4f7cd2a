package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.internal.connection.SimulatedClock;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs all steps of the loads on the test's thread, so any blocking step would hang the test. */
@Timeout(60)
class AsyncLoadingCacheTest {

    private final FakeCluster cluster = FakeCluster.of(1);
    private final Cache<String, String> cache = FakeCluster.texts(cluster.client());
    private final Queue<Runnable> steps = new LinkedBlockingQueue<>();
    private final Executor executor = steps::add;
    private final LoadingOptions options = LoadingOptions.defaults()
            .leaseTime(Duration.ofHours(1))
            .loadTimeout(Duration.ofHours(1))
            .executor(executor);
    private final List<Load> loads = new ArrayList<>();
    private final AsyncLoadingCache<String, String> loading = loading(cache, options);
    private volatile @Nullable Thread stepThread;

    private record Load(Set<String> keys, CompletableFuture<Map<String, String>> result) {
        void complete(String value) {
            result.complete(keys.stream().collect(Collectors.toMap(key -> key, key -> value)));
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private AsyncLoadingCache<String, String> loading(Cache<String, String> of, LoadingOptions with) {
        return of.async()
                .loading(
                        AsyncCacheLoader.<String, String>bulk(keys -> {
                            assertThat(Thread.currentThread()).isSameAs(stepThread);
                            loads.add(new Load(keys, new CompletableFuture<>()));
                            return loads.getLast().result();
                        }),
                        with);
    }

    private void runUntil(BooleanSupplier condition) {
        stepThread = Thread.currentThread();
        FakeCluster.await(() -> {
            while (!steps.isEmpty()) {
                steps.remove().run();
            }
            return condition.getAsBoolean();
        });
    }

    private Load load(int index) {
        runUntil(() -> loads.size() > index);
        return loads.get(index);
    }

    private <T> T result(CompletableFuture<T> future) {
        runUntil(future::isDone);
        return future.join();
    }

    @Test
    void waitersShareOneLoadThatSurvivesCancellation() {
        CompletableFuture<?> first = loading.get("k");
        load(0);
        AsyncLoadingCache<String, String> other = loading(cache, options);
        List<CompletableFuture<Optional<String>>> waiters = IntStream.range(0, 100)
                .mapToObj(i -> (i % 2 == 0 ? loading : other).get("k"))
                .toList();
        runUntil(() -> loading.stats().missCount() + other.stats().missCount() == 101);

        first.cancel(true);
        load(0).complete("v");

        waiters.forEach(waiter -> assertThat(result(waiter)).contains("v"));
        assertThat(loads).hasSize(1);
        assertThat(loading.synchronous().get("k")).contains("v");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void bulkLoadStoresItsOwnKeysBeforeWaitingForOthers(boolean isSameProcess) {
        CompletableFuture<Map<String, String>> first = loading.getAll(List.of("a", "b"));
        load(0);
        CompletableFuture<Map<String, String>> second =
                (isSameProcess ? loading : loading(cache, options)).getAll(List.of("c", "b", "a"));

        assertThat(load(1).keys()).containsExactly("c");
        load(1).complete("2");
        runUntil(() -> cache.get("c").isPresent());
        assertThat(second).isNotDone();
        load(0).complete("1");

        assertThat(result(first).values()).containsExactly("1", "1");
        assertThat(result(second).values()).containsExactly("2", "1", "1");
    }

    @Test
    void failureReachesLocalWaitersAndReleasesLeases() {
        CompletableFuture<?> first = loading.getAll(List.of("a", "b"));
        load(0);
        CompletableFuture<?> local = loading.get("a");
        CompletableFuture<Optional<String>> remote = loading(cache, options).get("b");
        runUntil(() -> loading.stats().missCount() == 3);
        IOException failure = new IOException("the database is down");

        load(0).result().completeExceptionally(failure);
        load(1).complete("v");

        assertThat(result(first.<Throwable>handle((value, e) -> e))).isSameAs(failure);
        assertThat(result(local.<Throwable>handle((value, e) -> e))).isSameAs(failure);
        assertThat(result(remote)).contains("v");
    }

    @Test
    void readAfterDeleteRejectsLoadWhoseConfirmationWasDelayed() {
        CompletableFuture<Optional<String>> before = loading.get("k");
        load(0);
        CompletableFuture<Runnable> confirm = new CompletableFuture<>();
        cluster.node(1)
                .when(
                        ClientRequest.AtomicUpdate.class,
                        1,
                        (request, peer) -> confirm.complete(() -> peer.channel()
                                .eventLoop()
                                .execute(() -> peer.reply(new ClientReply.One(
                                        request.id(), 1, new ClientReply.Changed(true, null, null), null)))));
        load(0).complete("older");
        runUntil(confirm::isDone);

        cache.delete("k");
        CompletableFuture<Optional<String>> after =
                loading.get("k", key -> CompletableFuture.completedFuture(Optional.of("newer")));
        runUntil(() -> loading.stats().missCount() == 2);
        confirm.join().run();

        assertThat(result(before)).contains("older");
        assertThat(result(after)).contains("newer");
    }

    @Test
    void servesStaleValueWhileRevalidating() {
        cache.put("k", "stale", Duration.ofMinutes(10));
        AsyncLoadingCache<String, String> stale =
                loading(cache, options.ttl(Duration.ofHours(1)).staleWhileRevalidate(Duration.ofHours(1)));

        assertThat(result(stale.getIfPresent("k"))).isEmpty();
        assertThat(result(stale.get("k"))).contains("stale");
        load(0).complete("fresh");

        runUntil(() -> cache.get("k").equals(Optional.of("fresh")));
        assertThat(result(stale.getIfPresent("k"))).contains("fresh");
    }

    @Test
    void withoutLeasesCallersShareOnlyLoadsStartedAfterTheirRequest() {
        cluster.node(1).when(ClientRequest.Get.class, FakeNode.silence());
        SimulatedClock clock = new SimulatedClock(cluster);
        AsyncLoadingCache<String, String> cutOff = loading(FakeCluster.texts(clock.client()), options);
        CompletableFuture<Optional<String>> first = cutOff.get("k");
        load(0);
        // The circuit breaker is open, so these callers join the load without a request.
        List<CompletableFuture<Optional<String>>> later = List.of(cutOff.get("k"), cutOff.get("k"));
        runUntil(() -> true);

        load(0).complete("1");
        load(1).complete("2");

        assertThat(result(first)).contains("1");
        later.forEach(caller -> assertThat(result(caller)).contains("2"));
    }

    @Test
    void loadsDuringOutageUnlessDisabled() {
        Cache<String, String> brief =
                FakeCluster.texts(cluster.client(builder -> builder.requestTimeout(Duration.ofMillis(50))));
        cluster.node(1).close();

        AsyncLoadingCache<String, String> cutOff = loading(brief, options);
        CompletableFuture<Map<String, String>> values = cutOff.getAll(List.of("a", "b"));
        load(0).complete("v");

        assertThat(result(values)).containsOnlyKeys("a", "b");
        assertThatThrownBy(() ->
                        result(loading(brief, options.failWhenUnavailable()).getAll(List.of("a", "b"))))
                .hasCauseInstanceOf(MurmurException.class);
    }

    @Test
    void rejectionAtAnyStepFailsTheFutureAndFreesTheKey() {
        AtomicInteger allowed = new AtomicInteger();
        AsyncLoadingCache<String, String> rejecting = cache.async()
                .loading(key -> CompletableFuture.completedFuture(Optional.of("v")), options.executor(step -> {
                    if (allowed.getAndDecrement() == 0) {
                        throw new RejectedExecutionException();
                    }
                    steps.add(step);
                }));
        for (int step = 0; allowed.get() <= 0; step++) {
            allowed.set(step);
            Throwable failure = result(rejecting.get("k" + step).handle((value, e) -> e));

            assertThat(failure instanceof RejectedExecutionException).isEqualTo(allowed.get() < 0);
            assertThat(rejecting.synchronous().get("k" + step)).contains("v");
        }
    }

    @Test
    void writesAndLoadsWithDefaultOptions() {
        AsyncLoadingCache<String, String> plain =
                cache.async().loading(key -> CompletableFuture.completedFuture(cache.get("source")));
        plain.put("source", "v").join();
        assertThat(plain.getAll(List.of("a", "b")).join()).isEqualTo(Map.of("a", "v", "b", "v"));
        plain.delete("a").join();
        assertThat(plain.getIfPresent("a").join()).isEmpty();
        plain.clear().join();
        assertThat(plain.get("b").join()).isEmpty();
    }
}
