package io.murmur.quorum;

import static io.murmur.quorum.Bench.SECOND;
import static io.murmur.quorum.Bench.WALL_MILLIS;
import static io.murmur.quorum.Bench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.PeerRequest.Write;
import io.murmur.model.CacheSettings;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A cache that was made while the cluster runs, and is about to be dropped. */
class ClosedCacheTest {

    private static final CacheSettings MADE = CacheSettings.named("made");
    private static final Key KEY = Key.of("made", "key");

    private final Caches caches = Caches.of(Map.of("cache", Bench.CACHE));
    private final Bench bench = new Bench(Layouts.ring(3), settings -> QuorumSettings.of(caches, Bench.SHARD));

    private PeerReply answer(PeerRequest request) {
        bench.sent.clear();
        bench.receive(SECOND, request);
        assertThat(bench.sent).hasSize(1);
        return (PeerReply) bench.sent.get(0).message();
    }

    private void isRefused(PeerReply reply) {
        assertThat(reply)
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.failure()).isInstanceOf(Failure.BadRequest.class));
    }

    private Write write(long millis) {
        return new Write(256, 1, bench.inFiveSeconds(), KEY, live(WALL_MILLIS + millis, "value"));
    }

    @Test
    void itIsServedFromTheRingOnThatHasIt() {
        isRefused(answer(write(1)));

        caches.adopt(bench.ring.with(List.of(MADE), List.of()));

        assertThat(answer(write(1))).isEqualTo(new PeerReply.WriteReply(256, 1, null));
    }

    @Test
    void onceItIsClosedANodeThatHasItInItsConfigurationDoesNotServeItEither() {
        Caches configured = Caches.of(Map.of("made", MADE));

        configured.adopt(bench.ring.with(List.of(MADE), List.of("made")));

        assertThat(configured.get("made")).isNull();
        assertThat(configured.getToClear("made")).isEqualTo(MADE);
    }

    @Test
    void onceItIsClosedItTakesMarksAndNothingElse() {
        Ring ring = bench.ring;
        caches.adopt(ring.with(List.of(MADE), List.of("made")));
        int first = ring.firstSlot(ring.partitionOf(KEY.slot()));
        Key mark = ClearMark.key("made", first, first + ring.slotsPerPartition() - 1);

        isRefused(answer(write(1)));
        bench.call(new ClientRequest.Get(1, 1, bench.inFiveSeconds(), KEY, null));
        assertThat(bench.failure(Failure.BadRequest.class).detail()).contains("there is no cache 'made'");
        assertThat(answer(new Write(
                        256, 1, bench.inFiveSeconds(), mark, ClearMark.cell(Bench.version(WALL_MILLIS + 5, SECOND)))))
                .isEqualTo(new PeerReply.WriteReply(256, 1, null));
    }
}
