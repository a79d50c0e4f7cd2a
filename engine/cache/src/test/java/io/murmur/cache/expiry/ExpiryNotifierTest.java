package io.murmur.cache.expiry;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cache.CacheBench;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.Purpose;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the expiry notifications of node 1 for values replicated on nodes 1, 2 and 3. */
class ExpiryNotifierTest {

    private static final Duration ONE_SECOND = Duration.ofSeconds(1);

    private final CacheBench bench = new CacheBench(
            Layouts.ring(3),
            settings -> QuorumSettings.of(
                    Map.of("told", cache("told", Set.of(KeyEvent.EXPIRED)), "other", cache("other", Set.of())),
                    ShardTestBench.SHARD));
    private final List<Key> notified = new ArrayList<>();

    private static CacheSettings cache(String name, Set<KeyEvent> events) {
        CacheSettings defaults = CacheSettings.named(name);
        return new CacheSettings(
                name,
                3,
                Consistency.QUORUM,
                Consistency.QUORUM,
                Durability.FSYNC,
                null,
                defaults.sizeLimit(),
                events,
                true);
    }

    @BeforeEach
    void setUp() {
        bench.cache.expiries().setListener(notified::add);
        bench.adopt(bench.ring);
    }

    private List<NodeId> owners(Key key) {
        return bench.ring.owners(bench.ring.partitionOf(key.slot()));
    }

    /** Returns a key whose replica list has this node at the given index. */
    private Key keyOwned(int index) {
        return IntStream.range(0, 10_000)
                .mapToObj(number -> Key.of("told", "key-" + number))
                .filter(key -> owners(key).get(index).equals(SELF))
                .findFirst()
                .orElseThrow();
    }

    private Cell.Live expiringIn(Duration time) {
        long now = bench.clock().wallMillis();
        return new Cell.Live(
                ShardTestBench.version(now, SECOND),
                now + time.toMillis(),
                TypedValue.string(ShardTestBench.bytes("value")));
    }

    /** Stores a cell locally and notifies the observer. */
    private void store(Key key, Cell cell) {
        Cell previous = bench.storage.held.put(key, cell);
        bench.cache.expiries().changed(key, previous, cell);
    }

    private void watchOtherCache() {
        bench.cache.track(
                SECOND, new TrackingMessage.Track(1, List.of("other"), Purpose.CHANGE_FEED, 1, List.of()), List.of());
    }

    /** Makes every queried replica reply with the given cell. */
    private void replyFromAll(Cell held) {
        for (NodeId owner : List.of(SECOND, THIRD)) {
            List<PeerRequest> requests = bench.sentTo(owner, PeerRequest.class);
            if (!requests.isEmpty()) {
                bench.respond(owner, held);
            }
        }
        bench.sent.clear();
    }

    @Test
    void firstReplicaNotifiesAfterQuorumConfirmsExpiry() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(ONE_SECOND);
        store(key, value);

        bench.advance(Duration.ofMillis(900));
        assertThat(bench.sent).isEmpty();
        bench.advance(Duration.ofMillis(200));
        assertThat(notified).isEmpty();
        replyFromAll(value);

        assertThat(notified).containsExactly(key);
        bench.advance(Duration.ofMinutes(1));
        assertThat(notified).hasSize(1);
    }

    @Test
    void scanForAnotherCacheDoesNotRepeatAnExpiry() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(ONE_SECOND);
        store(key, value);
        bench.advance(Duration.ofMillis(1_100));
        replyFromAll(value);

        watchOtherCache();
        bench.advance(Duration.ofMillis(200));
        replyFromAll(value);

        assertThat(notified).containsExactly(key);
    }

    @Test
    void cancelledScanDoesNotMakeItsSuccessorSkipValues() {
        List<Runnable> replies = new ArrayList<>();
        bench.storage.scanReplies = replies::add;
        bench.advance(Duration.ofMinutes(6));
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(ONE_SECOND);
        bench.storage.held.put(key, value);
        watchOtherCache();
        assertThat(replies).hasSize(2);

        bench.storage.scanReplies = Runnable::run;
        replies.forEach(Runnable::run);
        bench.advance(Duration.ofMillis(1_100));
        replyFromAll(value);

        assertThat(notified).containsExactly(key);
    }

    @Test
    void reportsExpiryAfterFastClockIsCorrected() {
        bench.stepWallClock(Duration.ofHours(-5));
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(ONE_SECOND);
        bench.storage.held.put(key, value);

        bench.advance(Duration.ofMillis(1_100));
        replyFromAll(value);

        assertThat(notified).containsExactly(key);
    }

    @Test
    void ignoresOverwrittenValue() {
        Key key = keyOwned(0);
        store(key, expiringIn(ONE_SECOND));
        store(
                key,
                new Cell.Live(
                        ShardTestBench.version(bench.clock().wallMillis() + 1, SECOND),
                        Cell.NEVER,
                        TypedValue.string(new byte[1])));

        bench.advance(Duration.ofMinutes(1));

        assertThat(bench.sent).isEmpty();
    }

    @Test
    void reportsExpiryAfterReadHasReplacedTheValue() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(ONE_SECOND);
        store(key, value);
        bench.advance(Duration.ofMillis(900));
        Cell tombstone = new Cell.Tombstone(value.version().later(1000), value.version());
        store(key, tombstone);

        bench.advance(Duration.ofMillis(200));
        replyFromAll(tombstone);

        assertThat(notified).containsExactly(key);
    }

    @Test
    void ignoresClearedValue() {
        Key key = keyOwned(0);
        store(key, expiringIn(ONE_SECOND));
        bench.storage.held.put(
                key, new Cell.Tombstone(ShardTestBench.version(bench.clock().wallMillis() + 1, SECOND)));

        bench.advance(Duration.ofMinutes(1));

        assertThat(bench.sent).isEmpty();
    }

    @Test
    void ignoresValueOverwrittenOnOtherReplicas() {
        store(keyOwned(0), expiringIn(ONE_SECOND));

        bench.advance(Duration.ofMillis(1100));
        replyFromAll(new Cell.Live(
                ShardTestBench.version(bench.clock().wallMillis(), SECOND),
                Cell.NEVER,
                TypedValue.string(new byte[1])));

        assertThat(notified).isEmpty();
    }

    @Test
    void takesOverWhenFirstReplicaIsDown() {
        Key key = keyOwned(1);
        Cell.Live value = expiringIn(ONE_SECOND);
        store(key, value);
        bench.advance(Duration.ofSeconds(2));
        assertThat(bench.sent).isEmpty();

        bench.dead.add(owners(key).get(0));
        bench.advance(Duration.ofMillis(9100));
        replyFromAll(value);

        assertThat(notified).containsExactly(key);
    }

    @Test
    void doesNotTakeOverFromLiveReplica() {
        store(keyOwned(1), expiringIn(ONE_SECOND));

        bench.advance(Duration.ofMinutes(1));

        assertThat(bench.sent).isEmpty();
    }

    @Test
    void retriesFailedQuorumRead() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(ONE_SECOND);
        bench.dead.addAll(List.of(SECOND, THIRD));
        store(key, value);
        bench.advance(Duration.ofSeconds(5));
        assertThat(notified).isEmpty();

        bench.dead.clear();
        bench.advance(Duration.ofSeconds(2));
        replyFromAll(value);

        assertThat(notified).containsExactly(key);
    }

    @Test
    void retriesRejectedScan() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(Duration.ofMinutes(12));
        bench.storage.held.put(key, value);

        bench.storage.fault = StorageFault.OVERLOADED;
        bench.advance(Duration.ofMinutes(6));
        bench.storage.fault = null;
        bench.advance(Duration.ofMinutes(6).plusMillis(100));
        replyFromAll(value);

        assertThat(notified).containsExactly(key);
    }

    @Test
    void periodicScanFindsValueWithLongTtl() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(Duration.ofHours(1));
        bench.storage.held.put(key, value);

        bench.advance(Duration.ofMinutes(59));
        assertThat(bench.sent).isEmpty();
        bench.advance(Duration.ofMillis(60_100));
        replyFromAll(value);

        assertThat(notified).containsExactly(key);
    }

    /** A consumer may read through any node, including one with a slow clock. */
    @Test
    void notifiesConsumerWhenAllClocksArePastTheExpiry() {
        CacheBench plain = new CacheBench();
        plain.adopt(plain.ring);
        plain.cache.track(
                SECOND, new TrackingMessage.Track(1, List.of("cache"), Purpose.CHANGE_FEED, 1, List.of()), List.of());
        Key key = IntStream.range(0, 10_000)
                .mapToObj(number -> Key.of("cache", "key-" + number))
                .filter(candidate -> plain.ring
                        .owners(plain.ring.partitionOf(candidate.slot()))
                        .get(0)
                        .equals(SELF))
                .findFirst()
                .orElseThrow();
        long now = plain.clock().wallMillis();
        Cell.Live value = new Cell.Live(
                ShardTestBench.version(now, SECOND), now + 1_000, TypedValue.string(ShardTestBench.bytes("value")));
        plain.storage.held.put(key, value);
        plain.cache.expiries().changed(key, null, value);

        plain.advance(Duration.ofMillis(1_100));
        for (NodeId owner : List.of(SECOND, THIRD)) {
            if (!plain.sentTo(owner, PeerRequest.class).isEmpty()) {
                plain.respond(owner, value);
            }
        }
        plain.advance(ONE_SECOND);
        assertThat(expired(plain)).isEmpty();
        plain.advance(Duration.ofMillis(600));

        assertThat(expired(plain)).containsExactly(key);
    }

    private static List<Key> expired(CacheBench bench) {
        return bench.sentTo(SECOND, TrackingMessage.Changes.class).stream()
                .flatMap(report -> report.expired().stream())
                .toList();
    }
}
