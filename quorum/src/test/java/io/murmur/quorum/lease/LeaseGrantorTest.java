package io.murmur.quorum.lease;

import static io.murmur.peer.LeaseMessage.NO_TERM;
import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.VoteWait;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumSettings;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies how long a replica delays the changes of leased keys, and when it grants no lease. */
class LeaseGrantorTest {

    private static final long HOLDER = 42;
    private static final Cell CELL = live(WALL_MILLIS, "value");
    private static final Key OTHER = Key.of(KEY.cache(), "other");

    private ShardTestBench bench = new ShardTestBench();
    private long lastId;

    @Test
    void writeWaitsForTheRelease() {
        assertThat(ask(KEY)).isNotEqualTo(NO_TERM);

        write(KEY, false);
        write(OTHER, false);

        assertThat(bench.storage.held).containsOnlyKeys(OTHER);
        assertThat(ask(KEY)).as("a new lease would starve the write").isEqualTo(NO_TERM);
        answerRecall();
        assertThat(bench.storage.held).containsOnlyKeys(KEY, OTHER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readWaitsOnlyBehindClientWrite(boolean isOfClient) {
        ask(KEY);
        write(KEY, isOfClient);

        bench.receive(THIRD, new PeerRequest.Read(++lastId, 1, bench.inFiveSeconds(), KEY));
        answerRecall();

        assertThat(bench.lastTo(THIRD, PeerReply.ReadReply.class).cell()).isEqualTo(isOfClient ? CELL : null);
    }

    /** The holder keeps asking for other leases, but its releases are lost. */
    @Test
    void holderThatDoesNotReleaseDelaysWriteOnceAndIsBanned() {
        long first = ask(KEY);
        write(KEY, false);

        int waitedMillis = 0;
        for (; bench.storage.held.isEmpty() && waitedMillis < 1000; waitedMillis++) {
            ask(OTHER);
            bench.advance(Duration.ofMillis(1));
        }

        assertThat(waitedMillis).isBetween(325, 345);
        assertThat(bench.shard.statistics().get(QuorumCounter.LEASE_TIMEOUTS)).isEqualTo(1);
        assertThat(ask(OTHER)).isEqualTo(NO_TERM);
        write(OTHER, false);
        assertThat(bench.storage.held).containsOnlyKeys(KEY, OTHER);
        bench.advance(Duration.ofSeconds(2));
        assertThat(ask(OTHER)).isNotIn(first, NO_TERM);
    }

    @Test
    void idleHolderDelaysNothingAndKeepsItsTermIfItReleases() {
        long first = ask(KEY);
        bench.advance(GrantedLeases.TERM);

        write(KEY, false);

        assertThat(bench.storage.held).containsOnlyKeys(KEY);
        assertThat(ask(OTHER))
                .as("the lease on the changed key would be valid again")
                .isEqualTo(NO_TERM);
        answerRecall();
        assertThat(ask(OTHER)).isEqualTo(first);
    }

    @Test
    void termThatWasIdleForLongIsReplaced() {
        long first = ask(KEY);

        bench.advance(HeldLeases.RETENTION.plusSeconds(1));

        assertThat(ask(KEY)).isNotIn(first, NO_TERM);
    }

    @Test
    void termThatFillsTheMemoryIsReplaced() {
        bench = new ShardTestBench(
                Layouts.ring(3),
                settings -> new QuorumSettings(
                        settings.caches(),
                        settings.limits(),
                        settings.readTimeout(),
                        settings.writeTimeout(),
                        settings.maxClockDrift(),
                        settings.maxPending(),
                        settings.maxReplyBytes(),
                        settings.hedgeShare(),
                        settings.backgroundRepairShare(),
                        settings.minPurgeAge(),
                        settings.slowThresholdNanos(),
                        settings.shard(),
                        settings.shards(),
                        1 << 20));
        long first = ask(KEY);

        int granted = 0;
        while (granted < 1000 && ask(Key.of(KEY.cache(), "key-" + granted)) == first) {
            granted++;
        }

        assertThat(granted).isBetween(100, 250);
        bench.advance(GrantedLeases.TERM);
        assertThat(ask(KEY)).isNotIn(first, NO_TERM);
    }

    /** Asks for a lease, and returns its term. */
    private long ask(Key key) {
        long id = ++lastId;
        bench.receive(
                SECOND,
                new PeerRequest.ReadDigest(
                        id,
                        1,
                        bench.inFiveSeconds(),
                        key,
                        true,
                        false,
                        VoteWait.ALL,
                        new LeaseMessage.Ask(HOLDER, id)));
        PeerReply.DigestReply reply = bench.lastTo(SECOND, PeerReply.DigestReply.class);
        assertThat(reply.id()).isEqualTo(id);
        return reply.term();
    }

    private void write(Key key, boolean isOfClient) {
        IdempotencyKey origin = isOfClient ? IdempotencyKey.ofNode(CELL.version(), bench.nanos()) : null;
        bench.receive(THIRD, new PeerRequest.Write(++lastId, 1, bench.inFiveSeconds(), key, CELL, origin));
    }

    private void answerRecall() {
        LeaseMessage sent = bench.lastTo(SECOND, LeaseMessage.class);
        LeaseMessage.Scope scope = ((LeaseMessage.Recall) sent.body()).scope();
        bench.receive(SECOND, new LeaseMessage(HOLDER, sent.slot(), new LeaseMessage.Release(scope, lastId)));
    }
}
