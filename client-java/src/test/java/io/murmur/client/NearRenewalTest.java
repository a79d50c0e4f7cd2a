package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a near cache with scripted invalidations and a manual clock. */
@Timeout(60)
class NearRenewalTest {

    /** Shorter than the time after which the client resends a poll. */
    private static final Duration BOUND = Duration.ofMillis(200);

    private static final Duration HOUR = Duration.ofHours(1);

    private final AtomicLong nanos = new AtomicLong();
    private final FakeCluster cluster = FakeCluster.of(1);
    private final Queue<Consumer<ClientReply.Result>> polls = new ConcurrentLinkedQueue<>();
    private final Cache<String, String> cache = FakeCluster.texts(cluster.client(builder -> builder.clock(new Clock() {
        @Override
        public long monotonicNanos() {
            return nanos.incrementAndGet();
        }

        @Override
        public long wallMillis() {
            return System.currentTimeMillis();
        }
    })));

    @BeforeEach
    void holdPolls() {
        cluster.node(1)
                .when(
                        ClientRequest.GetInvalidations.class,
                        (request, peer) ->
                                polls.add(result -> peer.reply(new ClientReply.One(request.id(), 0, result))));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Reports the versions of all keys, with the cluster time moved ahead, and waits until the client has them. */
    private void report(Duration ahead) {
        Map<Key, Version> versions = new HashMap<>();
        cluster.node(1).cells().forEach((key, cell) -> versions.put(key, cell.version()));
        FakeCluster.await(() -> !polls.isEmpty());
        polls.remove()
                .accept(new ClientReply.Invalidations(
                        1, 0, true, 1, 1, System.currentTimeMillis() + ahead.toMillis(), versions));
        FakeCluster.await(() -> !polls.isEmpty());
    }

    private void passBoundAndConfirm(Duration ahead) {
        nanos.addAndGet(BOUND.toNanos());
        report(ahead);
        // The first reply answered a poll from before the clock moved.
        report(ahead);
    }

    private void assertRenewedForAnHour(NearCache<String, String> near) {
        assertThat(near.get("k")).contains("one");
        passBoundAndConfirm(HOUR.minusMinutes(10));
        assertThat(near.getIfPresent("k")).contains("one");
        passBoundAndConfirm(HOUR.plusMinutes(10));
        assertThat(near.getIfPresent("k")).isEmpty();
    }

    @Test
    void renewalEndsWithTtl() {
        cache.put("k", "one", HOUR);
        assertRenewedForAnHour(cache.near(1 << 20, BOUND));
    }

    @Test
    void renewalEndsWhenReloadIsDue() {
        cache.put("k", "one");
        Version now = Version.before(System.currentTimeMillis());
        cluster.node(1).cells().replaceAll((key, cell) -> new Cell.Live(now, Cell.NEVER, cell.value()));
        assertRenewedForAnHour(cache.loading(
                        key -> Optional.of("two"), LoadingOptions.defaults().refreshAfterWrite(HOUR))
                .near(1 << 20, BOUND));
    }

    @Test
    void renewalEndsWhenValueBecomesStale() {
        LoadingCache<String, String> loading =
                cache.loading(LoadingOptions.defaults().ttl(HOUR).ttlJitter(0).staleWhileRevalidate(HOUR));
        loading.put("k", "one");
        assertRenewedForAnHour(loading.near(1 << 20, BOUND));
    }

    @Test
    void renewalEndsWhenPeriodicReadFindsNoValue() {
        cache.put("k", "one");
        NearCache<String, String> near =
                cache.loading(key -> Optional.of("two")).near(1 << 20, BOUND);
        assertThat(near.get("k")).contains("one");

        // No change is reported, as if the value came from a replica that had missed a delete.
        cluster.node(1).cells().clear();
        for (int bounds = 0; bounds < 33; bounds++) {
            near.getIfPresent("k");
            passBoundAndConfirm(Duration.ZERO);
        }

        assertThat(near.getIfPresent("k")).isEmpty();
    }

    @Test
    void pollsOnlyWhileInUse() {
        NearCache<String, String> near = cache.near(1 << 20, BOUND);
        near.get("k");
        report(Duration.ZERO);

        nanos.addAndGet(HOUR.toNanos());
        polls.remove().accept(new ClientReply.Invalidations(1, 0, true, 1, 1, 1, Map.of()));
        // After two round trips, the node would have received another poll.
        cache.get("k");
        cache.get("k");
        assertThat(polls).isEmpty();

        near.get("k");
        FakeCluster.await(() -> !polls.isEmpty());
    }

    @Test
    void onlyWritesOfOthersInvalidate() {
        NearCache<String, String> near =
                cache.loading(key -> Optional.of("loaded")).near(1 << 20, BOUND);
        near.get("missing");
        near.put("own", "one");
        near.put("changed", "one");
        cache.put("changed", "two");

        report(Duration.ZERO);

        assertThat(near.getIfPresent("missing")).contains("loaded");
        assertThat(near.getIfPresent("own")).contains("one");
        assertThat(near.getIfPresent("changed")).isEmpty();
        assertThat(near.stats().invalidationCount()).isEqualTo(1);
    }
}
