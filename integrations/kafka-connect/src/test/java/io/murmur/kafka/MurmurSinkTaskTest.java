package io.murmur.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.testsupport.EmbeddedMurmur;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests the sink task with {@linkplain RecordedEvents recorded change events} and a node, without Kafka. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MurmurSinkTaskTest {

    private final EmbeddedMurmur murmur = EmbeddedMurmur.start(Map.of());
    private final MurmurClient client = murmur.client();
    private final Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
    private final MurmurSinkTask task = new MurmurSinkTask();

    @AfterEach
    void stopTask() {
        task.stop();
    }

    @AfterAll
    void stopNode() {
        client.close();
        murmur.close();
    }

    private void start(Map<String, String> overrides) {
        List.of("0", "7").forEach(key -> cache.put(key, "old"));
        Map<String, String> settings = new HashMap<>(Map.of(
                "murmur.seeds", murmur.address(),
                "murmur.cache", "default",
                "murmur.envelope", "debezium",
                "murmur.key", "<key.id>"));
        settings.putAll(overrides);
        task.start(settings);
    }

    private void put(String... statements) {
        task.put(Stream.of(statements)
                .flatMap(sql -> RecordedEvents.of(sql).stream())
                .toList());
    }

    @Test
    void defaultModeCachesNoRowThatArrivesAfterItsTruncate() {
        start(Map.of());
        task.open(List.of(new TopicPartition("shop", 2)));
        put("TRUNCATE items_index", "INSERT INTO items_index");
        assertThat(cache.keys()).isEmpty();
    }

    @Test
    void refreshModeRejectsSecondPartition() {
        start(Map.of("murmur.mode", "refresh"));
        task.open(List.of(new TopicPartition("shop", 0)));
        assertThatThrownBy(() -> task.open(List.of(new TopicPartition("shop", 1))))
                .hasMessageContainingAll("topic shop has several partitions", "murmur.mode=invalidate");
    }

    @Test
    void uncertainKeyFailsTaskAfterEarlierRecordsAreWritten() {
        start(Map.of());
        assertThatThrownBy(() -> put("INSERT INTO items_index", "DELETE FROM items_index"))
                .hasMessageContainingAll("record 0 of shop-0", "REPLICA IDENTITY FULL", "murmur.uncertain.keys=clear");
        assertThat(cache.keys()).containsExactly("0");
    }

    @Test
    void clearRemovesEarlierRowsAndKeepsLaterOnes() {
        start(Map.of("murmur.mode", "refresh", "murmur.uncertain.keys", "clear"));
        put("INSERT INTO items_index", "DELETE FROM items_index", "INSERT INTO items_full VALUES (0");
        put();
        assertThat(cache.keys()).containsExactly("0");
    }

    @Test
    void trustModeDeletesRowWhoseKeyIsZero() {
        start(Map.of("murmur.uncertain.keys", "trust"));
        put("DELETE FROM items_default WHERE id = 0");
        assertThat(cache.keys()).containsExactly("7");
    }
}
