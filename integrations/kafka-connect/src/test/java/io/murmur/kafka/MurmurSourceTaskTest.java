package io.murmur.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.feed.ConsumerGroupState;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.testsupport.EmbeddedMurmur;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the source task against a node, without Kafka. {@code KafkaConnectTest} uses a real broker and worker. */
@Timeout(60)
class MurmurSourceTaskTest {

    private static final RecordMetadata SENT = new RecordMetadata(new TopicPartition("copy", 0), 0, 0, 0, 0, 0);
    private static final ChangePosition LONG_AGO = new ChangePosition(1, 1, 1, ClientReply.Keys.NO_SLOT, null, 0);

    @Test
    void failsOnMissedDeletionsUnlessSetToWarn() throws Exception {
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start(Map.of());
                MurmurClient client = murmur.client()) {
            Cache<byte[], byte[]> cache = client.cache("default", Codec.bytes(), Codec.bytes());
            ConsumerStateEntry<ConsumerGroupState> group = ConsumerStateEntry.group("default", "kafka-copy");
            client.cache("default", Codec.of(Key::bytes, bytes -> group.key()), Codec.bytes())
                    .put(group.key(), group.encode(ConsumerGroupState.at(LONG_AGO)));
            cache.put(new byte[] {1}, new byte[] {2});
            Map<String, String> settings =
                    new HashMap<>(Map.of("murmur.seeds", murmur.address(), "murmur.cache", "default", "topic", "copy"));

            for (int start = 1; start <= 2; start++) {
                assertThatThrownBy(() -> firstRecords(settings))
                        .isExactlyInstanceOf(ConnectException.class)
                        .hasMessageContaining("topic copy may lack tombstones");
            }

            settings.put("murmur.missed.deletions", "warn");
            assertThat(firstRecords(settings)).extracting(SourceRecord::key).containsExactly(new byte[] {1});
        }
    }

    @Test
    void neverLeavesARemovedStringInTheTopic() throws Exception {
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start(Map.of());
                MurmurClient client = murmur.client()) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            cache.setView("set", Codec.string()).add("member");
            MurmurSourceTask task = new MurmurSourceTask();
            task.start(Map.of("murmur.seeds", murmur.address(), "murmur.cache", "default", "topic", "copy"));
            try {
                assertThat(nextRecords(task)).singleElement().satisfies(record -> {
                    assertThat(record.key()).isEqualTo("set".getBytes(StandardCharsets.UTF_8));
                    assertThat(record.value()).isNull();
                });

                cache.clear();

                assertThatThrownBy(() -> {
                            while (true) {
                                nextRecords(task);
                            }
                        })
                        .isExactlyInstanceOf(ConnectException.class)
                        .hasMessageContaining("topic copy may lack tombstones, because the cache was cleared");
            } finally {
                task.stop();
            }
        }
    }

    @Test
    void sendsATombstoneForAValueThatKafkaDoesNotTake() throws Exception {
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start(Map.of("limits.max-value-bytes", "4MiB"));
                MurmurClient client = murmur.client()) {
            Cache<String, byte[]> cache = client.cache("default", Codec.string(), Codec.bytes());
            cache.put("key", new byte[1 << 20]);
            MurmurSourceTask task = new MurmurSourceTask();
            task.start(Map.of("murmur.seeds", murmur.address(), "murmur.cache", "default", "topic", "copy"));
            try {
                assertOmitted(nextRecords(task).getLast(), "size");

                cache.put("key", new byte[1]);
                List<SourceRecord> records = List.of();
                while (records.stream().allMatch(record -> record.value() == null)) {
                    records = task.poll();
                    records.forEach(record -> task.commitRecord(record, null));
                }

                assertOmitted(nextRecords(task).getLast(), "dropped");
            } finally {
                task.stop();
            }
        }
    }

    private static void assertOmitted(SourceRecord record, String reason) {
        assertThat(record.key()).isEqualTo("key".getBytes(StandardCharsets.UTF_8));
        assertThat(record.value()).isNull();
        assertThat(record.headers().lastWithName("murmur.omitted").value()).isEqualTo(reason);
    }

    private static List<SourceRecord> nextRecords(MurmurSourceTask task) throws InterruptedException {
        List<SourceRecord> records = List.of();
        while (records.isEmpty()) {
            records = task.poll();
        }
        records.forEach(record -> task.commitRecord(record, SENT));
        return records;
    }

    private static List<SourceRecord> firstRecords(Map<String, String> settings) throws InterruptedException {
        MurmurSourceTask task = new MurmurSourceTask();
        task.start(settings);
        try {
            return nextRecords(task);
        } finally {
            task.stop();
        }
    }
}
