package io.murmur.quorum;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests a cache that is created at run time, and closed before it is dropped. */
class ClosedCacheTest {

    private static final CacheSettings CREATED = CacheSettings.named("made");
    private static final Key KEY = Key.of("made", "key");

    private final Caches caches = Caches.of(Map.of("cache", ShardTestBench.CACHE));
    private final ShardTestBench bench = new ShardTestBench(Layouts.ring(3), settings -> QuorumSettings.of(caches, 0));

    private PeerReply replyTo(PeerRequest request) {
        bench.sent.clear();
        bench.receive(SECOND, request);
        assertThat(bench.sent).hasSize(1);
        return (PeerReply) bench.sent.get(0).message();
    }

    private void assertRejected(PeerReply reply) {
        assertThat(reply)
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.failure()).isInstanceOf(Failure.BadRequest.class));
    }

    private Write write(long millis) {
        return new Write(256, 1, bench.inFiveSeconds(), KEY, live(WALL_MILLIS + millis, "value"));
    }

    @Test
    void servesCacheOnceRingDefinesIt() {
        assertRejected(replyTo(write(1)));

        caches.adopt(bench.ring.withCaches(List.of(CREATED), List.of()));

        assertThat(replyTo(write(1))).isEqualTo(new PeerReply.WriteReply(256, 1, null));
    }

    @Test
    void closedCacheIsNotServedEvenIfConfigured() {
        Caches configured = Caches.of(Map.of("made", CREATED));

        configured.adopt(bench.ring.withCaches(List.of(CREATED), List.of("made")));

        assertThat(configured.get("made")).isNull();
        assertThat(configured.getIncludingClosed("made")).isEqualTo(CREATED);
    }

    @Test
    void closedCacheAcceptsOnlyRangeTombstones() {
        Ring ring = bench.ring;
        caches.adopt(ring.withCaches(List.of(CREATED), List.of("made")));
        int first = ring.firstSlot(ring.partitionOf(KEY.slot()));
        Key rangeTombstone = RangeTombstone.key("made", first, first + ring.slotsPerPartition() - 1);

        assertRejected(replyTo(write(1)));
        bench.submit(new ClientRequest.Get(1, 1, bench.inFiveSeconds(), KEY, null));
        assertThat(bench.failure(Failure.BadRequest.class).detail()).contains("there is no cache 'made'");
        assertThat(replyTo(new Write(
                        256,
                        1,
                        bench.inFiveSeconds(),
                        rangeTombstone,
                        RangeTombstone.cell(ShardTestBench.version(WALL_MILLIS + 5, SECOND)))))
                .isEqualTo(new PeerReply.WriteReply(256, 1, null));
    }
}
