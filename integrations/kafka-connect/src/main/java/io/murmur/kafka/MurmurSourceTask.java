package io.murmur.kafka;

import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes a cache's changes as a member of a Murmur consumer group. It polls again only after Kafka has acknowledged
 * all earlier records, so the group's position replaces Connect's offsets.
 */
public final class MurmurSourceTask extends SourceTask {

    private static final Logger LOG = LoggerFactory.getLogger(MurmurSourceTask.class);
    private static final Duration WAIT = Duration.ofMillis(500);

    private @Nullable MurmurClient client;
    private @Nullable ChangeFeed<byte[], byte[]> feed;
    private String topic = "";
    private boolean failsOnMissedDeletions;
    private int maxRecordBytes;

    /** The records of the previous poll that the worker has dropped. */
    private final Set<SourceRecord> dropped = ConcurrentHashMap.newKeySet();

    /** The last record of each key in the previous poll. */
    private final Map<ByteBuffer, SourceRecord> latest = new HashMap<>();

    private volatile CountDownLatch unsent = new CountDownLatch(0);

    @Override
    public String version() {
        return ConnectorSettings.VERSION;
    }

    @Override
    public void start(Map<String, String> given) {
        ConnectorSettings settings = new ConnectorSettings(ConnectorSettings.ofSource(), given);
        topic = settings.getString(ConnectorSettings.TOPIC);
        failsOnMissedDeletions =
                settings.getString(ConnectorSettings.MISSED_DELETIONS).equals("fail");
        maxRecordBytes = settings.getInt(ConnectorSettings.MAX_RECORD_BYTES);
        client = settings.connect();
        feed = client.cache(settings.getString(ConnectorSettings.CACHE), Codec.bytes(), Codec.bytes())
                .changes(Objects.requireNonNullElse(settings.getString(ConnectorSettings.GROUP), "kafka-" + topic));
    }

    @Override
    public List<SourceRecord> poll() throws InterruptedException {
        ChangeFeed<byte[], byte[]> changes = Objects.requireNonNull(feed);
        List<SourceRecord> records = new ArrayList<>();
        try {
            if (unsent.await(WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
                latest.values().stream()
                        .filter(dropped::contains)
                        .forEach(record -> records.add(omitted((byte[]) record.key(), "dropped")));
                latest.clear();
                dropped.clear();
                if (records.isEmpty()) {
                    changes.poll(WAIT).forEach(change -> add(change, records));
                }
                records.forEach(record -> latest.put(ByteBuffer.wrap((byte[]) record.key()), record));
                unsent = new CountDownLatch(records.size());
            } else {
                changes.heartbeat();
            }
        } catch (MurmurException e) {
            throw ConnectorSettings.forConnect(e);
        }
        return records;
    }

    private void add(ChangeEvent<byte[], byte[]> change, List<SourceRecord> records) {
        if (change instanceof ChangeEvent.Put<byte[], byte[]> put) {
            boolean fits = put.key().length + put.value().length <= maxRecordBytes;
            if (!fits) {
                LOG.warn(
                        "'{}' exceeds {}, so topic {} gets a tombstone",
                        new String(put.key(), StandardCharsets.UTF_8),
                        ConnectorSettings.MAX_RECORD_BYTES,
                        topic);
            }
            SourceRecord record = fits ? record(put.key(), put.value()) : omitted(put.key(), "size");
            record.headers().addString("murmur.version", put.version().toString());
            put.expiresAt().ifPresent(expiry -> record.headers().addString("murmur.expires", expiry.toString()));
            records.add(record);
        } else if (change instanceof ChangeEvent.Delete<byte[], byte[]> removed) {
            records.add(record(removed.key(), null));
        } else if (change instanceof ChangeEvent.CollectionChange<byte[], byte[]> collection) {
            // The collection may have replaced a string that the topic still has.
            records.add(record(collection.key(), null));
        } else if (change instanceof ChangeEvent.Unreadable<byte[], byte[]> unreadable) {
            LOG.warn(
                    "'{}' is not sent to topic {}: {}",
                    unreadable.key(),
                    topic,
                    unreadable.cause().getMessage());
        } else if (change instanceof ChangeEvent.SnapshotStart<byte[], byte[]> start) {
            onFeedRestart(start.reason());
        }
    }

    /**
     * Logs why the change feed restarts with a full snapshot. If deletions may have been missed, fails the task
     * instead, unless it is configured to warn. A failure leaves the group's position unchanged, so a restarted task
     * fails again.
     */
    private void onFeedRestart(ChangeEvent.Reason reason) {
        String why = switch (reason) {
            case NEW -> "the group has no position";
            case CLEARED -> "the cache was cleared";
            case FELL_BEHIND -> "the connector was more than hint-window behind";
        };
        if (reason != ChangeEvent.Reason.NEW && failsOnMissedDeletions) {
            throw new ConnectException("topic " + topic + " may lack tombstones, because " + why
                    + ". Empty the topic and delete the connector's group. To send all entries again without the"
                    + " tombstones, set " + ConnectorSettings.MISSED_DELETIONS + "=warn");
        }
        LOG.warn(
                "sending all entries to topic {}, because {}; keys that were removed earlier get no tombstone",
                topic,
                why);
    }

    /** Returns a tombstone for a value that is not sent, so that the topic does not keep an older one. */
    private SourceRecord omitted(byte[] key, String reason) {
        SourceRecord tombstone = record(key, null);
        tombstone.headers().addString("murmur.omitted", reason);
        return tombstone;
    }

    private SourceRecord record(byte[] key, byte @Nullable [] value) {
        // With a schema, some converters would wrap the null, and the record would not be a tombstone.
        return new SourceRecord(
                Map.of("topic", topic),
                Map.of(),
                topic,
                Schema.BYTES_SCHEMA,
                key,
                value == null ? null : Schema.BYTES_SCHEMA,
                value);
    }

    @Override
    public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
        // The worker passes no metadata if it has tolerated an error, or a transform has filtered the record.
        if (metadata == null && record.value() != null) {
            dropped.add(record);
        }
        unsent.countDown();
    }

    @Override
    public void stop() {
        try {
            if (feed != null) {
                feed.close();
            }
        } finally {
            if (client != null) {
                client.close();
            }
        }
    }
}
