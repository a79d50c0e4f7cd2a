package io.murmur.quorum.lease;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.protocol.Trace.StepResponse;
import io.murmur.protocol.Trace.TracedCall;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies when a coordinator asks for a read lease, and when it uses one. */
class LeaseHolderTest {

    private static final long TERM = 7;
    private static final Cell CELL = live(WALL_MILLIS, "value");
    private static final Ring THREE_ZONES = Layouts.owning(
            1,
            IntStream.rangeClosed(1, 3)
                    .mapToObj(n -> new Member(Layouts.node(n), "n" + n, "host" + n, 7000, "region", "zone" + n, 1))
                    .toList(),
            Layouts.nodes(1, 2, 3));

    private ShardTestBench bench = new ShardTestBench(THREE_ZONES);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void thirdReadSendsNoMessage(boolean isInMemory) {
        bench.storage.isInMemory = isInMemory;
        acquireLease(SettledState.SETTLED);

        bench.get(null);

        assertThat(bench.value()).isEqualTo("value");
        assertThat(bench.sent).isEmpty();
        assertThat(bench.shard.statistics().get(QuorumCounter.READS)).isEqualTo(3);
        assertThat(bench.shard.statistics().get(QuorumCounter.READS_LEASED)).isEqualTo(1);
        assertThat(bench.shard.statistics().get(QuorumCounter.READS_IN_ZONE)).isEqualTo(1);
    }

    @Test
    void traceShowsTheLease() {
        acquireLease(SettledState.SETTLED);

        bench.getTraced(null);

        assertThat(Objects.requireNonNull(bench.trace()).steps())
                .extracting(TracedCall::response)
                .containsExactly(StepResponse.Plain.CELL, StepResponse.Plain.LEASED);
    }

    @Test
    void unsettledDigestIsNotReused() {
        acquireLease(SettledState.UNSETTLED);

        assertThat(isReadLocal(Consistency.QUORUM)).isFalse();
    }

    @Test
    void leaseOnAnotherCellIsNotUsed() {
        acquireLease(SettledState.SETTLED);
        bench.storage.held.put(KEY, live(WALL_MILLIS + 1, "newer"));

        assertThat(isReadLocal(Consistency.QUORUM)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SERIAL", "LOCAL_SERIAL", "TWO", "ALL"})
    void onlyMajorityLevelsUseLeases(Consistency.Named level) {
        acquireLease(SettledState.SETTLED);

        assertThat(isReadLocal(level)).isFalse();
    }

    @Test
    void cacheSettingTurnsLeasesOff() {
        CacheSettings cache = new CacheSettings(
                KEY.cache(), 3, null, null, Durability.FSYNC, null, CacheSizeLimit.NONE, Set.of(), true, false, 0);
        bench = new ShardTestBench(THREE_ZONES, _ -> QuorumSettings.of(Map.of(KEY.cache(), cache), 0));

        for (int read = 0; read < 4; read++) {
            bench.get(null);
            bench.respond(SECOND, null);
        }

        assertThat(bench.sentTo(SECOND, ReadDigest.class)).hasSize(4).allMatch(request -> request.lease() == null);
    }

    @Test
    void confirmedRenewalExtendsTheTermFromItsSending() {
        acquireLease(SettledState.SETTLED);
        bench.advance(Duration.ofMillis(100));
        assertThat(isReadLocal(Consistency.QUORUM)).isTrue();
        LeaseMessage sent = bench.lastTo(SECOND, LeaseMessage.class);
        LeaseMessage.Renew renew = (LeaseMessage.Renew) sent.body();
        bench.advance(Duration.ofMillis(50));

        bench.receive(
                SECOND, new LeaseMessage(sent.id(), sent.slot(), new LeaseMessage.Renewed(TERM, renew.sequence())));

        bench.advance(Duration.ofMillis(199));
        assertThat(isReadLocal(Consistency.QUORUM)).isTrue();
        bench.advance(Duration.ofMillis(1));
        assertThat(isReadLocal(Consistency.QUORUM)).isFalse();
    }

    @Test
    void jumpOfTheSystemClockEndsTheTerm() {
        acquireLease(SettledState.SETTLED);

        bench.stepWallClock(HeldLeases.TERM);

        assertThat(isReadLocal(Consistency.QUORUM)).isFalse();
    }

    @Test
    void stoppingShardResignsAndAsksNoMore() {
        acquireLease(SettledState.SETTLED);

        bench.shard.releaseLeases();

        assertThat(bench.lastTo(SECOND, LeaseMessage.class).body()).isEqualTo(new LeaseMessage.Resign());
        assertThat(isReadLocal(Consistency.QUORUM)).isFalse();
        assertThat(bench.lastTo(SECOND, ReadDigest.class).lease()).isNull();
    }

    private void acquireLease(SettledState state) {
        bench.storage.held.put(KEY, CELL);
        bench.get(null);
        assertThat(bench.lastTo(SECOND, ReadDigest.class).lease()).isNull();
        bench.respond(SECOND, CELL);
        bench.get(null);
        ReadDigest request = bench.lastTo(SECOND, ReadDigest.class);
        assertThat(request.lease()).isNotNull();
        bench.receive(SECOND, new PeerReply.DigestReply(request.id(), 1, Digest.of(CELL), state, null, TERM));
        bench.replies.clear();
        bench.sent.clear();
    }

    private boolean isReadLocal(Consistency level) {
        bench.replies.clear();
        bench.get(level);
        return !bench.replies.isEmpty();
    }
}
