package io.murmur.kafka;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.WriteResult;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes records to a cache. A quorum has stored all of them when {@link #put} returns, so Connect never commits the
 * offset of a record that could be lost.
 */
public final class MurmurSinkTask extends SinkTask {

    private static final Logger LOG = LoggerFactory.getLogger(MurmurSinkTask.class);
    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);
    private static final int MAX_BATCH_SIZE = 256;
    private static final long RETRY_MILLIS = 1000;

    private @Nullable Target target;

    private final Map<ByteBuffer, Write> unwritten = new LinkedHashMap<>();

    /** Why the cache must be cleared before the next writes, or null. Records of one batch share a clear. */
    private @Nullable String clearReason;

    private record Target(
            MurmurClient client, Cache<byte[], byte[]> cache, RecordMapping mapping, boolean clearsIfUncertain) {}

    private record Write(SinkRecord record, RecordMapping.KeyState state) {}

    @Override
    public String version() {
        return ConnectorSettings.VERSION;
    }

    @Override
    public void start(Map<String, String> given) {
        ConnectorSettings settings = new ConnectorSettings(ConnectorSettings.ofSink(), given);
        MurmurClient client = settings.connect();
        target = new Target(
                client,
                client.cache(settings.getString(ConnectorSettings.CACHE), Codec.bytes(), Codec.bytes()),
                RecordMapping.of(settings),
                settings.getString(ConnectorSettings.UNCERTAIN_KEYS).equals("clear"));
    }

    /**
     * Validates the assigned partitions. Refreshing from Debezium events requires a total order, and thus a single
     * partition.
     *
     * @throws ConnectException if the task refreshes rows from a Debezium topic that has several partitions
     */
    @Override
    public void open(Collection<TopicPartition> partitions) {
        RecordMapping mapping = Objects.requireNonNull(target).mapping;
        for (TopicPartition partition : partitions) {
            if (mapping.isDebezium() && mapping.refreshes() && partition.partition() > 0) {
                throw new ConnectException("topic " + partition.topic()
                        + " has several partitions, so rows could be cached after the TRUNCATE that removed them; set "
                        + ConnectorSettings.MODE + "=invalidate, or use a topic with one partition");
            }
        }
    }

    @Override
    public void put(Collection<SinkRecord> records) {
        Target to = Objects.requireNonNull(target);
        try {
            records.forEach(record -> buffer(to, record));
            write(to.cache);
        } catch (MurmurException e) {
            context.timeout(RETRY_MILLIS);
            throw ConnectorSettings.forConnect(e);
        } finally {
            clearReason = null;
            unwritten.clear();
        }
    }

    private void buffer(Target to, SinkRecord record) {
        try {
            if (to.mapping.clears(record)) {
                scheduleClear(position(record) + ": the table was truncated");
            }
            to.mapping
                    .states(record)
                    .forEach(state -> unwritten.put(ByteBuffer.wrap(state.key()), new Write(record, state)));
        } catch (DataException e) {
            onUnmappedRecord(to, record, e);
        }
        if (unwritten.size() >= MAX_BATCH_SIZE) {
            write(to.cache);
        }
    }

    private void onUnmappedRecord(Target to, SinkRecord record, DataException cause) {
        String reason = position(record) + ": " + cause.getMessage();
        boolean isChange = to.mapping.isDebezium() && (record.value() == null || DebeziumEvent.isChangeEvent(record));
        if (!isChange) {
            reject(record, cause);
        } else if (to.clearsIfUncertain) {
            scheduleClear(reason);
        } else {
            // Sending the event to the dead letter queue would leave a stale entry while the task appears healthy.
            write(to.cache);
            throw new ConnectException(
                    reason + ". To continue past such events by clearing the whole cache, set "
                            + ConnectorSettings.UNCERTAIN_KEYS + "=clear",
                    cause);
        }
    }

    private void scheduleClear(String reason) {
        unwritten.clear();
        clearReason = reason;
    }

    private static String position(SinkRecord record) {
        return "record " + record.kafkaOffset() + " of " + record.topic() + "-" + record.kafkaPartition();
    }

    /** Sends the pending writes concurrently. Each key occurs once, so their order does not matter. */
    private void write(Cache<byte[], byte[]> cache) {
        if (clearReason != null) {
            LOG.warn("Clearing the whole cache because of {}", clearReason);
            cache.clear(QUORUM);
            clearReason = null;
        }
        List<Write> writes = List.copyOf(unwritten.values());
        unwritten.clear();
        List<CompletableFuture<WriteResult>> calls =
                writes.stream().map(write -> send(cache, write.state)).toList();
        for (int i = 0; i < writes.size(); i++) {
            try {
                calls.get(i).join();
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof InvalidRequestException bad)) {
                    throw e.getCause() instanceof MurmurException failure ? failure : e;
                }
                // If the cache does not exist, this read fails the task instead of rejecting every record.
                cache.ttl(new byte[0]);
                invalidate(cache, writes.get(i).state.key());
                reject(writes.get(i).record, bad);
            }
        }
    }

    private static CompletableFuture<WriteResult> send(Cache<byte[], byte[]> cache, RecordMapping.KeyState state) {
        byte[] value = state.value();
        return value == null
                ? cache.async().delete(state.key(), QUORUM)
                : cache.async().put(state.key(), value, QUORUM);
    }

    /** Deletes a key whose new value was rejected, for example as too large, so that no stale value remains. */
    private static void invalidate(Cache<byte[], byte[]> cache, byte[] key) {
        try {
            cache.delete(key, QUORUM);
        } catch (InvalidRequestException ignored) {
            // The key itself is invalid, so it has no value.
        }
    }

    private void reject(SinkRecord record, RuntimeException cause) {
        ErrantRecordReporter reporter = context.errantRecordReporter();
        if (reporter == null) {
            throw new DataException(
                    position(record) + ": "
                            + cause.getMessage()
                            + "; to skip such records set errors.tolerance=all and a dead letter queue",
                    cause);
        }
        reporter.report(record, cause);
    }

    @Override
    public void stop() {
        if (target != null) {
            target.client.close();
        }
    }
}
