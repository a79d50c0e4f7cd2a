package io.murmur.security.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class AuditLogTest {

    private static final Actor RITA = new Actor(Actor.Protocol.REDIS, "rita", "10.0.0.1");

    private final Queue<String> lines = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    private long wallMillis = 1000;

    /** A log whose output is blocked until {@link #close}, so a test hangs if recording waits for it. */
    private final AuditLog log = new AuditLog("a", () -> wallMillis, (isAdmin, line) -> {
        unblocked.join();
        lines.add(line);
    });

    private List<JsonNode> close() throws IOException {
        unblocked.complete(true);
        log.close();
        ObjectMapper json = new ObjectMapper();
        List<JsonNode> parsed = new ArrayList<>();
        for (String line : lines) {
            parsed.add(json.readTree(line));
        }
        return parsed;
    }

    private static long count(List<JsonNode> events, String field, String value) {
        return events.stream()
                .filter(event -> event.path(field).asText().equals(value))
                .mapToLong(event -> event.path("count").asLong())
                .sum();
    }

    @Test
    void writesFirstOccurrenceAndMergesRepetitions() throws IOException {
        for (int i = 0; i < 12; i++) {
            log.record(RITA.denied("set", "orders", "key", "no"));
            wallMillis += 5000;
        }
        close();

        String fields = "'node':'a','type':'permission','user':'rita','client':'10.0.0.1','protocol':'redis',"
                + "'action':'set','cache':'orders','target':'key','outcome':'denied','reason':'no'";
        assertThat(lines)
                .map(line -> line.replace('"', '\''))
                .containsExactly(
                        "{'time':'1970-01-01T00:00:01.000Z'," + fields + ",'count':1,'sequence':1}",
                        "{'time':'1970-01-01T00:00:56.000Z'," + fields + ",'count':11,'sequence':2}");
        assertThat(log.aclLog().latest(10)).extracting(AclLog.Denial::count).containsExactly(12L);
    }

    @Test
    void escapesAndTruncatesNames() throws IOException {
        String name = "a\"}\r\n{\u001b[2J\u2028\u202e\u0085";
        log.record(RITA.denied("get", "orders", name, "x".repeat(100_000)));

        JsonNode event = close().getFirst();
        assertThat(lines).singleElement().asString().matches("[ -~]{1,600}");
        assertThat(event.path("target").asText()).isEqualTo(name);
    }

    @Test
    void floodOfOneClientLosesOnlyItsOwnDetails() throws IOException {
        for (int i = 0; i < 10_000; i++) {
            log.record(RITA.denied("get", "orders", "key" + i, "no"));
        }
        log.record(RITA.denied("flushall", "orders", "", "no"));
        log.record(new Actor(Actor.Protocol.REDIS, "walter", "10.0.0.1").denied("get", "orders", "salary", "no"));

        List<JsonNode> events = close();
        assertThat(events).hasSize(EventWindow.MAX_EVENTS_PER_ACTOR + 4);
        assertThat(count(events, "user", "rita")).isEqualTo(10_001);
        assertThat(count(events, "action", "flushall")).isOne();
        assertThat(count(events, "target", "salary")).isOne();
    }

    @Test
    void floodOfManyClientsIsCountedAndDisplacesNoOtherKind() throws IOException {
        for (int i = 0; i < 10_000; i++) {
            log.record(new Actor(Actor.Protocol.HTTP, "", "host" + i).denied("GET /ring", "", "", "401"));
        }
        log.record(RITA.denied("get", "orders", "salary", "no"));
        log.record(RITA.completed(AuditEvent.Type.ADMIN, "flushdb", "orders", "", null));

        List<JsonNode> events = close();
        assertThat(events).hasSize(EventWindow.MAX_EVENTS + 4);
        assertThat(count(events, "action", "dropped")).isEqualTo(10_000 - EventWindow.MAX_EVENTS);
        assertThat(count(events, "user", "rita")).isEqualTo(2);
    }

    @Test
    void floodOfOneUserHidesNeitherItsCachesNorOtherUsers() throws IOException {
        for (int i = 0; i < 200; i++) {
            log.record(RITA.completed(AuditEvent.Type.ADMIN, "config|set", "default", "timeout " + i, null));
        }
        log.record(RITA.completed(AuditEvent.Type.ADMIN, "flushdb", "orders", "", null));
        for (int i = 0; i < 2000; i++) {
            log.record(new Actor(Actor.Protocol.REDIS, "rita", "host" + i)
                    .completed(AuditEvent.Type.ADMIN, "flushdb", "default", "", null));
        }
        log.record(new Actor(Actor.Protocol.REDIS, "root", "10.0.0.2")
                .completed(AuditEvent.Type.ADMIN, "function|delete", "default", "library", null));

        List<JsonNode> events = close();

        assertThat(count(events, "cache", "orders")).isOne();
        assertThat(count(events, "user", "rita")).isEqualTo(2201);
        assertThat(count(events, "target", "library")).isOne();
    }
}
