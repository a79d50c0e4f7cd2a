package io.murmur.kafka;

import io.murmur.client.Cache;
import io.murmur.client.CallOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.Receipt;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.jspecify.annotations.Nullable;

/** Task that writes records to a cache. All of them are at a quorum when {@link #put} returns, so Connect commits no offset of a record that could be lost. */
public final class MurmurSinkTask extends SinkTask {

    private static final CallOptions QUORUM = CallOptions.at(ConsistencyLevel.QUORUM);
    private static final int AT_ONCE = 256;
    private static final long RETRY_MILLIS = 1000;

    private @Nullable Target target;

    private final Map<ByteBuffer, Write> unwritten = new LinkedHashMap<>();

    private record Target(MurmurClient client, Cache<byte[], byte[]> cache, RecordMapping mapping) {}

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
                client.cache(settings.getString(ConnectorSettings.CACHE), Codec.bytes(), Codec.stored()),
                RecordMapping.of(settings));
    }

    @Override
    public void put(Collection<SinkRecord> records) {
        Target to = Objects.requireNonNull(target);
        try {
            records.forEach(record -> take(to, record));
            write(to.cache);
        } catch (MurmurException e) {
            context.timeout(RETRY_MILLIS);
            throw ConnectorSettings.forConnect(e);
        } finally {
            unwritten.clear();
        }
    }

    private void take(Target to, SinkRecord record) {
        try {
            if (to.mapping.clears(record)) {
                unwritten.clear();
                to.cache.blocking().clear();
            }
            to.mapping
                    .states(record)
                    .forEach(state -> unwritten.put(ByteBuffer.wrap(state.key()), new Write(record, state)));
        } catch (DataException e) {
            refuse(record, e);
        }
        if (unwritten.size() >= AT_ONCE) {
            write(to.cache);
        }
    }

    /** Each key is there once, so their order does not matter. */
    private void write(Cache<byte[], byte[]> cache) {
        List<Write> writes = List.copyOf(unwritten.values());
        unwritten.clear();
        List<CompletableFuture<Receipt>> calls =
                writes.stream().map(write -> send(cache, write.state)).toList();
        for (int i = 0; i < writes.size(); i++) {
            try {
                calls.get(i).join();
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof MurmurException.BadRequest bad)) {
                    throw e.getCause() instanceof MurmurException named ? named : e;
                }
                // A cache that is not there fails the task, and not each record.
                cache.blocking().get(new byte[0]);
                forget(cache, writes.get(i).state.key());
                refuse(writes.get(i).record, bad);
            }
        }
    }

    private static CompletableFuture<Receipt> send(Cache<byte[], byte[]> cache, RecordMapping.KeyState state) {
        byte[] value = state.value();
        return value == null ? cache.delete(state.key(), QUORUM) : cache.put(state.key(), value, QUORUM);
    }

    /** The former value must not stay when the new one is too long. */
    private static void forget(Cache<byte[], byte[]> cache, byte[] key) {
        try {
            cache.blocking().delete(key, QUORUM);
        } catch (MurmurException.BadRequest ignored) {
            // No value can have this key.
        }
    }

    private void refuse(SinkRecord record, RuntimeException why) {
        ErrantRecordReporter reporter = context.errantRecordReporter();
        if (reporter == null) {
            throw new DataException(
                    "record " + record.kafkaOffset() + " of " + record.topic() + "-" + record.kafkaPartition() + ": "
                            + why.getMessage()
                            + "; to go past such records set errors.tolerance=all and a dead letter queue",
                    why);
        }
        reporter.report(record, why);
    }

    @Override
    public void stop() {
        if (target != null) {
            target.client.close();
        }
    }
}
