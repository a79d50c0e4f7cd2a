package io.murmur.node.http.endpoints;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.engine.ReplicaInspector;
import io.murmur.engine.ReplicaInspector.Copy;
import io.murmur.engine.ReplicaInspector.Response;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.spi.PurgeBoundaries;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how the copies of a key are compared and described. */
class KeyJsonTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final Member A = member(1, "a");
    private static final Member B = member(2, "b");
    private static final Ring RING = RingPlanner.first(4, 2, List.of(A, B));
    private static final Key KEY = Key.of("default", "key");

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
        ReplicaInspector.Result seen = new ReplicaInspector.Result(RING, RING.partitionOf(KEY.slot()), copies);
        return new KeyJson(KEY, CacheSettings.named("default"), seen, NOW, purgeBoundary).render(Optional.empty());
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
        assertThat(page.path("copies").path(1).path("error").asText()).isEqualTo("node is unreachable");
        assertThat(page.path("copies").path(1).has("agrees")).isFalse();
    }

    @Test
    void marksExpiredValue() {
        Cell expired = new Cell.Live(version(NOW - 10), NOW - 1, TypedValue.string(new byte[3]));

        JsonNode copy = page(PurgeBoundaries.NONE, holds(expired), holds(expired))
                .path("copies")
                .path(0);

        assertThat(copy.path("expired").asBoolean()).isTrue();
        assertThat(copy.path("expiresAt").asText()).isEqualTo("2023-11-14T22:13:19.999Z");
    }

    @Test
    void reportsNoTypeWithoutAValueOrAnAnswer() {
        Cell expired = new Cell.Live(version(NOW - 10), NOW - 1, TypedValue.string(new byte[3]));
        Response failed = new Response.Failed("node is unreachable");

        assertThat(page(PurgeBoundaries.NONE, holds(expired), failed)
                        .path("type")
                        .asText())
                .isEqualTo("none");
        assertThat(page(PurgeBoundaries.NONE, failed, failed).path("type").asText())
                .isEqualTo("unknown");
    }
}
