package io.murmur.cache.expiry;

import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.SELF;
import static io.murmur.quorum.Bench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cache.CacheBench;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.quorum.Bench;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 and what it tells of values that expire, of which nodes 1, 2 and 3 are the owners. */
class ExpiriesTest {

    private static final Duration SECOND_OF_TIME = Duration.ofSeconds(1);

    private final CacheBench bench = new CacheBench(
            Layouts.ring(3),
            settings -> QuorumSettings.of(Map.of("told", cache("told", Set.of(KeyEvent.EXPIRED))), Bench.SHARD));
    private final List<Key> told = new ArrayList<>();

    private static CacheSettings cache(String name, Set<KeyEvent> events) {
        CacheSettings usual = CacheSettings.named(name);
        return new CacheSettings(name, 3, Level.QUORUM, Level.QUORUM, Durability.FSYNC, null, usual.budget(), events);
    }

    @BeforeEach
    void begin() {
        bench.cache.expiries().tell(told::add);
        bench.adopt(bench.ring);
    }

    private List<NodeId> owners(Key key) {
        return bench.ring.owners(bench.ring.partitionOf(key.slot()));
    }

    /** Returns a key that this node owns in this place, from 0. */
    private Key keyOwned(int place) {
        return IntStream.range(0, 10_000)
                .mapToObj(number -> Key.of("told", "key-" + number))
                .filter(key -> owners(key).get(place).equals(SELF))
                .findFirst()
                .orElseThrow();
    }

    private Cell.Live expiringIn(Duration time) {
        long now = bench.clock().wallMillis();
        return new Cell.Live(Bench.version(now, SECOND), now + time.toMillis(), Bench.bytes("value"));
    }

    /** This node gets a value. */
    private void hold(Key key, Cell cell) {
        Cell former = bench.storage.held.put(key, cell);
        bench.cache.expiries().changed(key, former, cell);
    }

    /** The owners that are asked say that they hold this. */
    private void answerAll(Cell held) {
        for (NodeId owner : List.of(SECOND, THIRD)) {
            List<PeerRequest> asked = bench.sentTo(owner, PeerRequest.class);
            if (!asked.isEmpty()) {
                bench.answer(owner, held);
            }
        }
        bench.sent.clear();
    }

    @Test
    void theFirstOwnerTellsOnceAMajorityHasNothingElse() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(SECOND_OF_TIME);
        hold(key, value);

        bench.pass(Duration.ofMillis(900));
        assertThat(bench.sent).isEmpty();
        bench.pass(Duration.ofMillis(200));
        assertThat(told).isEmpty();
        answerAll(value);

        assertThat(told).containsExactly(key);
        bench.pass(Duration.ofMinutes(1));
        assertThat(told).hasSize(1);
    }

    @Test
    void reportsStoredValueAfterFastClockIsCorrected() {
        bench.stepWallClock(Duration.ofHours(-5));
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(SECOND_OF_TIME);
        bench.storage.held.put(key, value);

        bench.pass(Duration.ofMillis(1_100));
        answerAll(value);

        assertThat(told).containsExactly(key);
    }

    @Test
    void whatWasWrittenAnewMeanwhileIsNotToldOf() {
        Key key = keyOwned(0);
        hold(key, expiringIn(SECOND_OF_TIME));
        hold(key, new Cell.Live(Bench.version(bench.clock().wallMillis() + 1, SECOND), Cell.NEVER, new byte[1]));

        bench.pass(Duration.ofMinutes(1));

        assertThat(bench.sent).isEmpty();
    }

    @Test
    void whatHasBeenClearedIsNotToldOf() {
        Key key = keyOwned(0);
        hold(key, expiringIn(SECOND_OF_TIME));
        bench.storage.held.put(
                key, new Cell.Tombstone(Bench.version(bench.clock().wallMillis() + 1, SECOND)));

        bench.pass(Duration.ofMinutes(1));

        assertThat(bench.sent).isEmpty();
    }

    @Test
    void whatOtherOwnersHoldAnewIsNotToldOf() {
        hold(keyOwned(0), expiringIn(SECOND_OF_TIME));

        bench.pass(Duration.ofMillis(1100));
        answerAll(new Cell.Live(Bench.version(bench.clock().wallMillis(), SECOND), Cell.NEVER, new byte[1]));

        assertThat(told).isEmpty();
    }

    @Test
    void anotherOwnerTellsWhenTheFirstOneIsLost() {
        Key key = keyOwned(1);
        Cell.Live value = expiringIn(SECOND_OF_TIME);
        hold(key, value);
        bench.pass(Duration.ofSeconds(2));
        assertThat(bench.sent).isEmpty();

        bench.dead.add(owners(key).get(0));
        bench.pass(Duration.ofMillis(9100));
        answerAll(value);

        assertThat(told).containsExactly(key);
    }

    @Test
    void aLivingFirstOwnerIsTrusted() {
        hold(keyOwned(1), expiringIn(SECOND_OF_TIME));

        bench.pass(Duration.ofMinutes(1));

        assertThat(bench.sent).isEmpty();
    }

    @Test
    void aMajorityThatCannotBeAskedIsAskedAgain() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(SECOND_OF_TIME);
        bench.dead.addAll(List.of(SECOND, THIRD));
        hold(key, value);
        bench.pass(Duration.ofSeconds(5));
        assertThat(told).isEmpty();

        bench.dead.clear();
        bench.pass(Duration.ofSeconds(2));
        answerAll(value);

        assertThat(told).containsExactly(key);
    }

    @Test
    void whatExpiresMuchLaterAndWasThereBeforeIsFoundByAWalk() {
        Key key = keyOwned(0);
        Cell.Live value = expiringIn(Duration.ofHours(1));
        bench.storage.held.put(key, value);

        bench.pass(Duration.ofMinutes(59));
        assertThat(bench.sent).isEmpty();
        bench.pass(Duration.ofMillis(60_100));
        answerAll(value);

        assertThat(told).containsExactly(key);
    }

    /** Whoever follows a cache reads it by way of any node, whose clock may be slow. */
    @Test
    void aFollowerHearsOfItInAnyCacheOnceItHasExpiredByAllClocks() {
        CacheBench plain = new CacheBench();
        plain.adopt(plain.ring);
        plain.cache.track(SECOND, new TrackingMessage.Track(1, List.of("cache"), true, 1));
        Key key = IntStream.range(0, 10_000)
                .mapToObj(number -> Key.of("cache", "key-" + number))
                .filter(one -> plain.ring
                        .owners(plain.ring.partitionOf(one.slot()))
                        .get(0)
                        .equals(SELF))
                .findFirst()
                .orElseThrow();
        long now = plain.clock().wallMillis();
        Cell.Live value = new Cell.Live(Bench.version(now, SECOND), now + 1_000, Bench.bytes("value"));
        plain.storage.held.put(key, value);
        plain.cache.expiries().changed(key, null, value);

        plain.pass(Duration.ofMillis(1_100));
        for (NodeId owner : List.of(SECOND, THIRD)) {
            if (!plain.sentTo(owner, PeerRequest.class).isEmpty()) {
                plain.answer(owner, value);
            }
        }
        assertThat(expired(plain)).isEmpty();
        plain.pass(Duration.ofMillis(600));

        assertThat(expired(plain)).containsExactly(key);
    }

    private static List<Key> expired(CacheBench bench) {
        return bench.sentTo(SECOND, TrackingMessage.Changes.class).stream()
                .flatMap(report -> report.expired().stream())
                .toList();
    }
}
