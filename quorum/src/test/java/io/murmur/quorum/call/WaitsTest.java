package io.murmur.quorum.call;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Limits;
import io.murmur.model.SlotSet;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.Requester;
import io.murmur.spi.scan.KeysCall;
import io.murmur.spi.timing.RequestTimes;
import io.murmur.spi.timing.WaitRecorder;
import io.murmur.spi.timing.WaitTotals;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Plants each cause of slowness, and finds its time in the matching part of the request's times. */
@ParameterizedClass(name = "near replica: {0}")
@ValueSource(booleans = {true, false})
class WaitsTest {

    private ShardTestBench bench;

    WaitsTest(boolean usesNearReplica) {
        bench = new ShardTestBench().warmUp().withNearReplica(usesNearReplica);
    }

    private void advance(int millis) {
        bench.advance(Duration.ofMillis(millis));
    }

    private static String parts(WaitTotals timer) {
        RequestTimes times = timer.times(Long.MAX_VALUE);
        return "queue " + times.queueNanos() / 1_000_000 + ", conflict " + times.conflictNanos() / 1_000_000 + ", disk "
                + times.diskNanos() / 1_000_000 + ", replica " + times.replicaNanos() / 1_000_000;
    }

    private WaitTotals increment() {
        bench.submit(
                new ClientRequest.AtomicUpdate(1, 1, bench.inFiveSeconds(), KEY, new AtomicOperation.Increment(1, 0)));
        return bench.timer();
    }

    private void accept() {
        bench.receive(
                SECOND,
                new PeerReply.Accepted(
                        bench.lastTo(SECOND, PeerRequest.Accept.class).id(), 1));
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 120})
    void writeWaitsForLocalSyncAndThenForReplica(int diskMillis) {
        bench.storage.isSlow = true;
        bench.put("value", Consistency.TWO);
        advance(diskMillis);
        bench.storage.catchUp();
        advance(10);
        bench.acknowledge(SECOND);
        advance(5);
        bench.acknowledge(THIRD);

        assertThat(parts(bench.timer())).isEqualTo("queue 0, conflict 0, disk " + diskMillis + ", replica 10");
    }

    @Test
    void readWaitsForLocalFile() {
        bench.storage.isSlow = true;
        bench.get(Consistency.QUORUM);
        advance(1);

        bench.respond(SECOND, null);
        advance(30);
        bench.storage.catchUp();

        assertThat(parts(bench.timer())).isEqualTo("queue 0, conflict 0, disk 31, replica 0");
    }

    @Test
    void batchedReadWaitsForDiskAndThenForReplica() {

        bench.storage.isSlow = true;
        bench.storage.held.put(KEY, live(WALL_MILLIS, "held"));
        bench.get(Consistency.QUORUM);
        advance(3);
        bench.storage.catchUp();
        advance(4);

        bench.respond(SECOND, bench.storage.held.get(KEY));

        assertThat(parts(bench.timer())).isEqualTo("queue 0, conflict 0, disk 3, replica 4");
    }

    @Test
    void batchedReadWaitsForReplica() {
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, live(WALL_MILLIS, "held"));
        bench.get(Consistency.QUORUM);
        advance(7);
        bench.respond(SECOND, bench.storage.held.get(KEY));

        assertThat(bench.value()).isEqualTo("held");
        assertThat(parts(bench.timer())).isEqualTo("queue 0, conflict 0, disk 0, replica 7");
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void timeoutCountsForSilentReplicas(Consistency.Named level) {
        bench.put("value", level);
        advance(5000);

        assertThat(parts(bench.timer())).isEqualTo("queue 0, conflict 0, disk 0, replica 1000");
    }

    @Test
    void parallelKeysCountEachMomentOnce() {
        List<Key> keys = List.of(Key.of("cache", "a"), Key.of("cache", "b"), Key.of("cache", "c"));
        bench.submit(new ClientRequest.GetAll(1, 1, bench.inFiveSeconds(), keys, Consistency.ALL));
        for (int key = 0; key < keys.size(); key++) {
            advance(10);
            bench.respond(SECOND, bench.sentTo(SECOND, PeerRequest.class).get(key), null);
            bench.respond(THIRD, bench.sentTo(THIRD, PeerRequest.class).get(key), null);
        }

        assertThat(bench.replies).hasSize(1);
        assertThat(parts(bench.timer())).isEqualTo("queue 0, conflict 0, disk 0, replica 30");
    }

    @Test
    void restampedWriteCountsAsConflict() {
        bench.put("value", Consistency.TWO);
        advance(3);
        bench.supersede(SECOND, version(WALL_MILLIS + 100, THIRD));
        bench.supersede(THIRD, version(WALL_MILLIS + 100, THIRD));
        advance(20);
        bench.acknowledge(SECOND);

        assertThat(parts(bench.timer())).isEqualTo("queue 0, conflict 20, disk 0, replica 3");
    }

    @Test
    void preemptedPaxosRoundAndItsRetryCountAsConflict() {
        WaitTotals timer = increment();
        advance(5);
        PeerReply rejection = new PeerReply.BallotRejected(
                bench.lastTo(SECOND, PeerRequest.class).id(), 1, version(WALL_MILLIS + 100, THIRD));
        bench.receive(SECOND, rejection);
        bench.receive(THIRD, rejection);
        advance(30);
        bench.respond(SECOND, null);
        advance(2);
        accept();

        assertThat(bench.replies).hasSize(1);
        assertThat(parts(timer)).isEqualTo("queue 0, conflict 37, disk 0, replica 0");
    }

    @Test
    void operationsBehindEarlierOneAreQueuedAndThenShareTheirRound() {
        WaitTotals first = increment();
        bench.promise(SECOND, null);
        advance(1);
        WaitTotals second = increment();
        WaitTotals third = increment();
        advance(30);
        accept();

        assertThat(parts(first)).isEqualTo("queue 0, conflict 0, disk 0, replica 31");
        // The next round may first wait briefly for the client of the first operation.
        advance(40);
        bench.promise(SECOND, bench.storage.held.get(KEY));
        accept();

        assertThat(bench.replies).hasSize(3);
        RequestTimes times = third.times(Long.MAX_VALUE);
        assertThat(times)
                .isEqualTo(new RequestTimes(
                        Long.MAX_VALUE, times.queueNanos(), 0, 0, 70_000_000 - times.queueNanos(), times.slowest()));
        assertThat(times.queueNanos()).isBetween(30_000_000L, 69_000_000L);
        assertThat(parts(second)).isEqualTo(parts(third));
    }

    @Test
    void waitForAdmissionCountsAsQueueing() {
        bench = new ShardTestBench(
                Layouts.ring(3), settings -> ShardTestBench.withBounds(settings, Limits.DEFAULT, 16, 1 << 20));
        bench.get(Consistency.QUORUM);
        WaitTotals timer = new WaitTotals(bench.nanos());
        Requester redisClient = new Requester() {
            @Override
            public boolean isClientWaiting() {
                return true;
            }

            @Override
            public WaitRecorder waits() {
                return timer;
            }
        };
        bench.shard.coordinate(
                new ClientRequest.Get(2, 1, bench.inFiveSeconds(), KEY, Consistency.ONE),
                bench.nanos(),
                redisClient,
                bench.replies::add);
        bench.endTask();
        advance(25);
        bench.respond(SECOND, null);
        advance(1);

        assertThat(bench.replies).hasSize(2);
        assertThat(parts(timer)).isEqualTo("queue 25, conflict 0, disk 0, replica 0");
    }

    @Test
    void scanWaitsForLocalReplicaAndThenForOthers() {
        WaitTotals timer = new WaitTotals(bench.nanos());
        bench.shard.keys(
                new KeysCall(
                        "cache",
                        SlotSet.range(0, 0),
                        null,
                        10,
                        Consistency.QUORUM,
                        bench.nanos() + 200_000_000,
                        0,
                        null,
                        KeyKind.ENTRY,
                        0,
                        timer,
                        false),
                outcome -> {});
        advance(40);
        long id = bench.lastTo(ShardTestBench.SELF, SyncRequest.Heads.class).id();
        bench.receive(
                ShardTestBench.SELF,
                new SyncReply.HeadsReply(id, 1, SyncReply.Shard.ONLY, List.of(Optional.empty()), List.of(), false));
        advance(1000);

        assertThat(parts(timer)).isEqualTo("queue 0, conflict 0, disk 40, replica 160");
    }

    @ParameterizedTest
    @CsvSource({"10, 20", "10, 120", "120, 20"})
    void proposalWaitsForReplicaAndThenForLocalSync(int replicaMillis, int diskMillis) {
        bench.storage.isSlow = true;
        bench.put("value", Consistency.QUORUM);
        advance(replicaMillis);
        bench.acknowledge(SECOND);
        advance(diskMillis);
        bench.storage.catchUp();

        assertThat(parts(bench.timer()))
                .isEqualTo("queue 0, conflict 0, disk " + diskMillis + ", replica " + replicaMillis);
    }
}
