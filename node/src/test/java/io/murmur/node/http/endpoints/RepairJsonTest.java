package io.murmur.node.http.endpoints;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.handoff.DropReason;
import io.murmur.handoff.HintCounter;
import io.murmur.handoff.HintStatistics;
import io.murmur.handoff.HintedNode;
import io.murmur.model.Clock;
import io.murmur.model.Counters;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.node.http.endpoints.RepairJson.HintsOfShard;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how per-shard statistics are aggregated. */
class RepairJsonTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final Member A = member(1, "a");
    private static final Member B = member(2, "b");
    private static final Ring RING = RingPlanner.first(4, 2, List.of(A, B));

    private static final Clock CLOCK = new Clock() {
        @Override
        public long wallMillis() {
            return NOW;
        }

        @Override
        public long monotonicNanos() {
            return 0;
        }
    };

    private final RepairJson pages = new RepairJson(A.id(), "a", CLOCK);

    private static Member member(long id, String name) {
        return new Member(new NodeId(0, id), name, name, 7000, "region", "zone-" + name, 1);
    }

    private static HintStatistics counts(long held, Map<DropReason, Long> lost) {
        Counters<DropReason> drops = new Counters<>(DropReason.class);
        lost.forEach(drops::add);
        return new HintStatistics(
                new Counters<>(HintCounter.class)
                        .with(HintCounter.QUEUED, held)
                        .with(HintCounter.QUEUED_BYTES, held * 100)
                        .with(HintCounter.DISK_BYTES, held * 200)
                        .with(HintCounter.STORED, held + 3)
                        .with(HintCounter.SUPERSEDED, 1)
                        .with(HintCounter.DELIVERED, 2)
                        .with(HintCounter.IN_FLIGHT, 1),
                drops);
    }

    private static HintedNode target(long hints, @Nullable Long oldest, boolean isBeingDelivered) {
        return new HintedNode(B.id(), true, hints, hints * 100, 1, oldest, isBeingDelivered, 50);
    }

    @Test
    void aggregatesHintsOfAllShardsByTarget() {
        HintsOfShard one = new HintsOfShard(
                counts(2, Map.of(DropReason.EXPIRED, 4L)), List.of(target(2, NOW - 3000, false)), Set.of(7));
        HintsOfShard other = new HintsOfShard(
                counts(5, Map.of(DropReason.EXPIRED, 1L)), List.of(target(5, NOW - 9000, true)), Set.of(2, 7));

        JsonNode page = pages.hints(RING, List.of(Optional.of(one), Optional.empty(), Optional.of(other)));

        assertThat(page.path("hints").asInt()).isEqualTo(7);
        assertThat(page.path("shardsLoading").asInt()).isEqualTo(1);
        assertThat(page.path("partitionsToRepair").toString()).isEqualTo("[2,7]");
        assertThat(page.at("/sinceStart/dropped/expired").asInt()).isEqualTo(5);
        assertThat(page.at("/sinceStart/dropped/away-too-long").asInt(-1)).isZero();
        JsonNode target = page.path("targets").path(0);
        assertThat(page.path("targets")).hasSize(1);
        assertThat(target.path("name").asText()).isEqualTo("b");
        assertThat(target.path("hints").asInt()).isEqualTo(7);
        assertThat(target.path("oldestAgeSeconds").asDouble()).isEqualTo(9);
        assertThat(target.path("delivering").asBoolean()).isTrue();
        assertThat(target.path("bytesPerSecond").asInt()).isEqualTo(100);
    }
}
