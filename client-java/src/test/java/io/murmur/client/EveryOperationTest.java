package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.murmur.client.internal.connection.Futures;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewOperation.Opcode;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Calls the operations of caches, views, transactions, topics and limiters under each fault. Reflection finds the
 * methods, so a new one is covered, or fails the test if its arguments are unknown.
 */
@Timeout(120)
class EveryOperationTest {

    /** Methods that send no request, need a message from a queue, or are called separately. */
    private static final Set<String> SKIPPED = Set.of(
            "name",
            "async",
            "synchronous",
            "withTimeout",
            "withOptions",
            "loading",
            "near",
            "changes",
            "changesAfter",
            "mapView",
            "setView",
            "sortedSetView",
            "listView",
            "queueView",
            "asMap",
            "asSet",
            "asList",
            "asDeque",
            "asQueue",
            "stats",
            "tagged",
            "writeThrough",
            "spliterator",
            "stream",
            "acknowledge",
            "acknowledgeAll",
            "extend",
            "extendAll",
            "release",
            "releaseAll",
            "deadLetter",
            "work",
            "writeBehind");

    private final FakeCluster cluster = FakeCluster.of(1);
    private final FakeNode node = cluster.node(1);
    private final Set<Thread> codecThreads = ConcurrentHashMap.newKeySet();
    private volatile boolean failsToEncode;
    private volatile boolean failsToDecode;

    private final Codec<String> codec = Codec.of(
            text -> Codec.string().encode(checked(text, failsToEncode)),
            bytes -> checked(Codec.string().decode(bytes), failsToDecode));

    private interface Call {
        void run() throws Throwable;
    }

    /** The end of a call, with its failure if it had one. */
    private record Outcome(@Nullable Throwable failure, boolean isInterrupted) {}

    EveryOperationTest() {
        // The fake node rejects every conditional change of a field, which compute would repeat until its deadline.
        node.when(ClientRequest.View.class, (request, peer) -> {
            boolean isExchange = ((ClientRequest.View) request).operation().type() == Opcode.MAP_EXCHANGE;
            peer.reply(new ClientReply.One(request.id(), 1, ClientReply.Elements.of(isExchange ? 1 : 0)));
        });
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Throws a checked exception that is not declared, as Kotlin and Lombok do. */
    @SuppressWarnings("unchecked")
    private <E extends Exception> String checked(String text, boolean fails) throws E {
        codecThreads.add(Thread.currentThread());
        if (fails) {
            throw (E) new IOException("the codec has failed");
        }
        return text;
    }

    private Map<String, Call> calls(MurmurClient client) {
        Cache<String, String> cache = client.cache("texts", Codec.string(), codec);
        LoadingOptions failing = LoadingOptions.defaults().failWhenUnavailable();
        Map<Class<?>, Object> targets = new LinkedHashMap<>();
        targets.put(Cache.class, cache);
        targets.put(AsyncCache.class, cache.async());
        targets.put(LoadingCache.class, cache.loading(_ -> Optional.of("1"), failing));
        targets.put(MapView.class, cache.mapView("map", codec, codec));
        targets.put(SetView.class, cache.setView("set", codec));
        targets.put(SortedSetView.class, cache.sortedSetView("sorted", codec));
        targets.put(ListView.class, cache.listView("list", codec));
        targets.put(QueueView.class, cache.queueView("queue", codec));
        targets.put(Topic.class, client.topic("topic", codec));
        targets.put(RateLimiter.class, client.rateLimiter("limiter", 1, Duration.ofSeconds(1)));
        Map<String, Call> calls = new TreeMap<>();
        targets.forEach((type, target) -> Stream.of(type.getMethods())
                .filter(method -> !Modifier.isStatic(method.getModifiers()) && !SKIPPED.contains(method.getName()))
                .forEach(method -> {
                    Object[] arguments = arguments(method, target);
                    String name = type.getSimpleName() + "." + method.getName()
                            + Stream.of(method.getParameterTypes())
                                    .map(Class::getSimpleName)
                                    .toList();
                    calls.put(name, () -> invoke(method, target, arguments));
                }));
        calls.put(
                "transaction",
                () -> client.transaction(
                        tx -> tx.put(cache, "k", tx.get(cache, "k").orElse("1"))));
        calls.put("lock", () -> client.lock("lock").tryLock());
        calls.put("semaphore", () -> client.semaphore("semaphore", 1).tryAcquire());
        calls.put("listCaches", client::listCaches);
        calls.put("near", () -> cache.near(1000, Duration.ofSeconds(1)).get("k"));
        calls.put(
                "writeBehind",
                () -> cache.writeBehind(new NoDatabase(), WriteBehindOptions.defaults())
                        .close());
        assertThat(calls).hasSizeGreaterThan(200);
        return calls;
    }

    private static final class NoDatabase implements CacheWriter<String, String> {
        @Override
        public void write(String key, String value) {}

        @Override
        public void delete(String key) {}
    }

    private static Object[] arguments(Method method, Object target) {
        boolean needsTtl = Set.of("expire", "getAndTouch").contains(method.getName());
        Map<Class<?>, Object> samples = new LinkedHashMap<>();
        samples.put(Object.class, "1");
        samples.put(String.class, "1");
        samples.put(int.class, 1);
        samples.put(long.class, 1L);
        samples.put(double.class, 1.0);
        samples.put(Duration.class, Duration.ofMillis(1));
        samples.put(ConsistencyLevel.class, ConsistencyLevel.QUORUM);
        samples.put(RequestOptions.class, needsTtl ? RequestOptions.defaults().noExpiry() : RequestOptions.defaults());
        samples.put(Collection.class, List.of("1"));
        samples.put(Map.class, Map.of("1", target instanceof SortedSetView ? 1.0 : "1"));
        samples.put(BiFunction.class, (BiFunction<Object, Object, Object>) (_, _) -> "1");
        samples.put(Consumer.class, (Consumer<Object>) _ -> {});
        samples.put(CacheLoader.class, (CacheLoader<Object, Object>) _ -> Optional.of("1"));
        samples.put(TopicListener.class, (TopicListener<Object>) (_, _) -> {});
        samples.put(IndexRange.class, IndexRange.first(1));
        samples.put(List.class, List.of(target instanceof SetView ? target : "1"));
        return Stream.of(method.getParameterTypes())
                .map(type -> Optional.ofNullable(samples.get(type))
                        .orElseThrow(() -> new AssertionError("no sample of " + type + " for " + method)))
                .toArray();
    }

    /** Calls a method, and waits for the first request of its result. */
    private static void invoke(Method method, Object target, Object[] arguments) throws Throwable {
        Object result;
        try {
            result = method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
        switch (result instanceof CompletableFuture<?> future ? Futures.await(future) : result) {
            case BatchResult<?, ?> batch
            when !batch.failed().isEmpty() ->
                throw batch.failed().values().iterator().next();
            case Iterable<?> elements -> elements.forEach(_ -> {});
            case Iterator<?> elements -> elements.forEachRemaining(_ -> {});
            case null, default -> {}
        }
    }

    private static Map<String, FutureTask<Outcome>> startAll(Map<String, Call> calls, boolean isInterrupted) {
        Map<String, FutureTask<Outcome>> tasks = new TreeMap<>();
        calls.forEach((name, call) -> {
            FutureTask<Outcome> task = new FutureTask<>(() -> {
                if (isInterrupted) {
                    Thread.currentThread().interrupt();
                }
                return new Outcome(catchThrowable(call::run), Thread.interrupted());
            });
            tasks.put(name, task);
            Thread.ofVirtual().start(task);
        });
        return tasks;
    }

    private static Map<String, Outcome> awaitAll(Map<String, FutureTask<Outcome>> tasks) {
        Map<String, Outcome> outcomes = new TreeMap<>();
        tasks.forEach((name, task) -> {
            assertThat(task).as(name).succeedsWithin(FakeCluster.TIMEOUT);
            outcomes.put(name, task.resultNow());
        });
        return outcomes;
    }

    private static List<String> withoutClientFailure(Map<String, Outcome> outcomes) {
        List<String> others = new ArrayList<>();
        outcomes.forEach((name, outcome) -> {
            if (!(outcome.failure() instanceof MurmurException)) {
                others.add(name + ": " + outcome.failure());
            }
        });
        return others;
    }

    private MurmurClient clientOfSilentNode(Duration timeout) {
        MurmurClient client = cluster.client(builder -> builder.requestTimeout(timeout));
        node.when(ClientRequest.class, FakeNode.silence());
        return client;
    }

    @Test
    void failsAtItsDeadlineIfTheNodeIsSilent() {
        Map<String, Call> calls = calls(clientOfSilentNode(Duration.ofMillis(100)));

        assertThat(withoutClientFailure(awaitAll(startAll(calls, false)))).isEmpty();
    }

    @Test
    void failsWhenTheClientIsClosed() {
        MurmurClient client = clientOfSilentNode(Duration.ofMinutes(10));
        Map<String, Call> calls = calls(client);
        Map<String, FutureTask<Outcome>> waiting = startAll(calls, false);
        FakeCluster.await(() -> node.received(ClientRequest.class).size() > calls.size() / 2);

        client.close();

        assertThat(withoutClientFailure(awaitAll(waiting))).isEmpty();
        assertThat(withoutClientFailure(awaitAll(startAll(calls, false)))).isEmpty();
    }

    @Test
    void reportsOrPreservesAnInterrupt() {
        Map<String, Outcome> outcomes = awaitAll(startAll(calls(clientOfSilentNode(Duration.ofMillis(100))), true));

        assertThat(outcomes)
                .isNotEmpty()
                .allSatisfy((name, outcome) -> assertThat(outcome.isInterrupted())
                        .as(name)
                        .isEqualTo(!(outcome.failure() instanceof InterruptedException)));
    }

    @Test
    void endsIfTheCodecThrowsACheckedException() {
        MurmurClient client = cluster.client(builder -> builder.requestTimeout(Duration.ofSeconds(10)));
        Map<String, Call> calls = calls(client);
        calls.keySet().removeIf(name -> !name.contains("Cache.") && !name.contains("View."));
        Set<String> undecodable = ConcurrentHashMap.newKeySet();
        failsToDecode = true;
        calls.forEach((name, call) -> {
            FakeCluster.texts(client).put("1", "1");
            if (catchThrowable(call::run) instanceof UndecodableValueException e
                    && e.getCause() instanceof IOException) {
                undecodable.add(name.replaceAll("\\[.*", ""));
            }
        });
        failsToEncode = true;

        assertThat(awaitAll(startAll(calls, false))).hasSameSizeAs(calls);
        assertThat(undecodable)
                .contains("Cache.get", "Cache.getAll", "Cache.putIfAbsent", "Cache.getAndDelete", "Cache.compute")
                .contains("AsyncCache.get", "AsyncCache.getAndTouch", "AsyncCache.getAndPut", "AsyncCache.merge");
    }

    @Test
    void blockingCallRunsTheCodecOnItsOwnThread() {
        MurmurClient client = cluster.client();
        Map<String, Call> calls = calls(client);
        calls.keySet().removeIf(name -> !name.matches("(Cache|LoadingCache|\\w+View)\\..*"));

        calls.values().forEach(call -> {
            FakeCluster.texts(client).put("1", "1");
            var _ = catchThrowable(call::run);
        });

        assertThat(codecThreads).containsExactly(Thread.currentThread());
    }

    @Test
    void blockingCallWaitsForCapacityUntilItsDeadline() throws Exception {
        Cache<String, String> cache = FakeCluster.texts(cluster.client(builder -> builder.maxInFlight(1)));
        node.when(ClientRequest.Put.class, 1, node.hold());
        cache.async().put("held", "1");
        FutureTask<WriteResult> patient = new FutureTask<>(() -> cache.put("patient", "1"));
        Thread.ofVirtual().start(patient);

        Throwable late =
                catchThrowable(() -> cache.withTimeout(Duration.ofMillis(50)).put("late", "1"));
        FakeCluster.await(() -> node.held() == 1);
        node.serveHeld();

        patient.get(20, TimeUnit.SECONDS);
        assertThat(late)
                .isInstanceOfSatisfying(
                        OverloadedException.class, e -> assertThat(e.effect()).isEqualTo(MurmurException.Effect.NONE));
        assertThat(cache.keys()).containsExactlyInAnyOrder("held", "patient");
    }
}
