package io.murmur.node.http.endpoints;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.cluster.PurgeBoundaries;
import io.murmur.engine.ReplicaInspector;
import io.murmur.engine.ReplicaInspector.Copy;
import io.murmur.engine.ReplicaInspector.Response;
import io.murmur.handoff.DropReason;
import io.murmur.handoff.HintCounter;
import io.murmur.handoff.HintStatistics;
import io.murmur.handoff.HintedNode;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Counters;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.node.http.endpoints.RepairJson.HintsOfShard;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how replica copies are compared and how per-shard statistics are aggregated. */
class RepairJsonTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final Member A = member(1, "a");
    private static final Member B = member(2, "b");
    private static final Ring RING = RingPlanner.first(4, 2, List.of(A, B));
    private static final Key KEY = Key.of("default", "key");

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

    private static Version version(long millis) {
        return new Version(millis << 16, A.id());
    }

    private static Cell value(long millis, String text) {
        return new Cell.Live(version(millis), Cell.NEVER, TypedValue.string(text.getBytes(StandardCharsets.UTF_8)));
    }

    private JsonNode page(long purgeBoundary, Response ofA, Response ofB) {
        List<Copy> copies = List.of(new Copy(A.id(), false, ofA), new Copy(B.id(), false, ofB));
        return pages.key(KEY, new ReplicaInspector.Result(RING, RING.partitionOf(KEY.slot()), copies), purgeBoundary);
    }

    private static Response holds(@Nullable Cell cell) {
        return new Response.Stored(cell);
    }

    private static List<String> agreeing(JsonNode page) {
        return page.path("copies").findValuesAsText("agrees");
    }

    @Test
    void staleOrMissingCopyDisagrees() {
        JsonNode page = page(PurgeBoundaries.NONE, holds(value(NOW - 5, "old")), holds(value(NOW, "new")));

        assertThat(agreeing(page)).containsExactly("false", "true");
        assertThat(page.path("allAgree").asBoolean(true)).isFalse();
        assertThat(agreeing(page(PurgeBoundaries.NONE, holds(value(NOW, "new")), holds(null))))
                .containsExactly("true", "false");
        assertThat(page(PurgeBoundaries.NONE, holds(value(NOW, "new")), holds(value(NOW, "new")))
                        .path("allAgree")
                        .asBoolean())
                .isTrue();
    }

    @Test
    void differentValuesWithSameVersionDisagree() {
        assertThat(agreeing(page(PurgeBoundaries.NONE, holds(value(NOW, "x")), holds(value(NOW, "y")))))
                .containsExactly("false", "true");
    }

    @Test
    void missingCopyAgreesWithPurgeableTombstone() {
        Cell deletion = new Cell.Tombstone(version(NOW - 10));

        assertThat(agreeing(page(NOW - 5, holds(deletion), holds(null)))).containsExactly("true", "true");
        assertThat(agreeing(page(NOW - 20, holds(deletion), holds(null)))).containsExactly("true", "false");
    }

    @Test
    void unresponsiveReplicaDoesNotCountAsAgreeing() {
        JsonNode page = page(PurgeBoundaries.NONE, holds(null), new Response.Failed("node is unreachable"));

        assertThat(page.path("allAgree").asBoolean(true)).isFalse();
        assertThat(page.path("copies").path(1).path("why").asText()).isEqualTo("node is unreachable");
        assertThat(page.path("copies").path(1).has("agrees")).isFalse();
    }

    @Test
    void marksExpiredValue() {
        Cell expired = new Cell.Live(version(NOW - 10), NOW - 1, TypedValue.string(new byte[3]));

        JsonNode copy = page(PurgeBoundaries.NONE, holds(expired), holds(expired))
                .path("copies")
                .path(0);

        assertThat(copy.path("expired").asBoolean()).isTrue();
        assertThat(copy.path("expires").asText()).isEqualTo("2023-11-14T22:13:19.999Z");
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
        assertThat(page.path("shardsNotReadBack").asInt()).isEqualTo(1);
        assertThat(page.path("owedPartitions").toString()).isEqualTo("[2,7]");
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
