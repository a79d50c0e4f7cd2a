package io.murmur.client.internal.transaction;

import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.connection.Futures;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.ClientRequest.OneKey;
import io.murmur.protocol.ClientRequest.Step;
import io.murmur.protocol.wire.ClientFormat;
import io.murmur.protocol.wire.CommitCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** The operations of one run of a transaction, with the results that its function has seen. Not thread-safe. */
final class TransactionLog {

    /** The number of writes of a key from which a node should keep them between previews. */
    private static final int MIN_KEPT_WRITES = 4;

    /** The size of a step's fingerprint, with its flag and length, at most. */
    private static final int MAX_EXPECTED_BYTES = 34;

    private final List<Step> steps = new ArrayList<>();
    private final Map<Key, KeyLog> keys = new HashMap<>();
    private final WireWriter buffer = new WireWriter();
    private long bytes;
    private boolean isOverLimit;
    private TransactionRequests requests;

    /** The writes and the known value of one key. */
    private static final class KeyLog {
        private final List<OneKey> writes = new ArrayList<>(1);
        private boolean isObserved;
        private boolean isValueKnown;
        private @Nullable TypedValue value;

        /** The values that were read from a map's fields, unless they have been removed since. */
        private final Map<ByteBuffer, byte[]> fields = new HashMap<>();

        /** The id of the copy that a node keeps for previews, and the number of writes in that copy. */
        private long copyId;

        private int copiedWrites;
    }

    TransactionLog(TransactionRequests requests) {
        this.requests = requests;
    }

    /** Lets another transaction continue this log, with its own requests. */
    void continueWith(TransactionRequests other) {
        requests = other;
    }

    List<Step> steps() {
        return steps;
    }

    /** Returns the steps that are needed to check the results. */
    List<Step> observedSteps() {
        return steps.stream()
                .filter(step -> logOf(step.request().key()).isObserved)
                .toList();
    }

    long bytes() {
        return bytes;
    }

    /** Returns whether an operation has been rejected because the log is full. */
    boolean isOverLimit() {
        return isOverLimit;
    }

    static boolean hasWrites(List<Step> steps) {
        return steps.stream().anyMatch(step -> step.request().isWrite());
    }

    private KeyLog logOf(Key key) {
        return keys.computeIfAbsent(key, ignored -> new KeyLog());
    }

    /** Returns whether the transaction has neither read nor written a key. */
    boolean isUnused(Key key) {
        KeyLog log = keys.get(key);
        return log == null || (!log.isValueKnown && log.writes.isEmpty());
    }

    /** Returns the value of a key if the transaction knows it without a request, and otherwise null. */
    @Nullable
    TypedValue knownValue(Key key) {
        KeyLog log = keys.get(key);
        return log != null && log.isValueKnown ? log.value : null;
    }

    /** Returns the value that was read from a map's field, or null if there is none or the field has been removed. */
    byte @Nullable [] readValue(Key key, byte[] field) {
        KeyLog log = keys.get(key);
        return log == null ? null : log.fields.get(ByteBuffer.wrap(field));
    }

    /** Returns the value of a key after the transaction's writes so far, or null if the key is absent. */
    @Nullable
    TypedValue read(Key key) {
        KeyLog log = keys.get(key);
        if (log != null && log.isValueKnown) {
            return log.value;
        }
        return valueOf(observe(get(key)));
    }

    /** Adds the read of an {@linkplain #isUnused unused} key that the caller has made. */
    void addRead(Key key, Result result) {
        add(copyOf(get(key)), result);
    }

    /** Returns the operation that reads a key. */
    static OneKey get(Key key) {
        return new ClientRequest.Get(0, 0, 0, key, null);
    }

    private static @Nullable TypedValue valueOf(Result result) {
        return result instanceof ClientReply.Value read && read.cell() != null
                ? read.cell().value()
                : null;
    }

    /** Adds a blind write. */
    void write(OneKey request) {
        add(copyOf(request), null);
    }

    /**
     * Adds an operation, and returns its result. A rejection of a view's operation is a result too, because it can
     * depend on the stored value.
     */
    Result observe(OneKey given) {
        OneKey request = copyOf(given);
        KeyLog log = logOf(request.key());
        Result result = request instanceof ClientRequest.Get && log.writes.isEmpty()
                ? Futures.await(requests.get(request.key()))
                : preview(request, log);
        add(request, result);
        return result;
    }

    private Result preview(OneKey request, KeyLog log) {
        if (log.copyId == 0 && log.writes.size() >= MIN_KEPT_WRITES) {
            log.copyId = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        }
        int omitted = log.copiedWrites;
        // After a failure, the node's copy may or may not have the request.
        log.copiedWrites = 0;
        List<OneKey> operations = new ArrayList<>(log.writes.subList(omitted, log.writes.size()));
        operations.add(request);
        Result result = requests.preview(operations, log.copyId, omitted);
        if (omitted > 0 && result instanceof ClientReply.Conflict) {
            return preview(request, log);
        }
        log.copiedWrites = log.copyId == 0 ? 0 : log.writes.size() + (request.isWrite() ? 1 : 0);
        return result;
    }

    /** Returns a request that shares no array with the application, and counts it against the limits. */
    private OneKey copyOf(OneKey request) {
        buffer.clear();
        ClientFormat.writeClientRequestStep(buffer, new Step(request, null));
        if (steps.size() == Commit.MAX_STEPS || bytes + buffer.size() + MAX_EXPECTED_BYTES > Commit.MAX_BYTES) {
            isOverLimit = true;
            throw CacheCodec.badRequest(
                    "a transaction can have at most " + Commit.MAX_STEPS + " operations and "
                            + Units.bytes(Commit.MAX_BYTES) + " of keys and new values; split it",
                    null);
        }
        bytes += buffer.size();
        return ClientFormat.readClientRequestStep(new WireReader(buffer.array(), 0, buffer.size()))
                .request();
    }

    private void add(OneKey request, @Nullable Result result) {
        byte[] expected = result == null ? null : CommitCodec.fingerprint(request, result);
        steps.add(new Step(request, expected));
        bytes += expected == null ? 0 : 1 + expected.length;
        KeyLog log = logOf(request.key());
        log.isObserved |= result != null;
        trackFields(log.fields, request, result);
        if (request.isWrite()) {
            log.writes.add(request);
        }
        if (result instanceof ClientReply.Value || request instanceof ClientRequest.Delete) {
            log.isValueKnown = true;
            log.value = result == null ? null : valueOf(result);
        } else if (request instanceof ClientRequest.Put put) {
            log.isValueKnown = true;
            log.value = put.value();
        } else if (request instanceof ClientRequest.AtomicUpdate update
                && update.operation() instanceof AtomicOperation.GetAndPut put) {
            log.isValueKnown = true;
            log.value = put.value();
        } else if (request.isWrite()) {
            log.isValueKnown = false;
        }
    }

    private static void trackFields(Map<ByteBuffer, byte[]> fields, OneKey request, @Nullable Result result) {
        if (request instanceof ClientRequest.Delete) {
            fields.clear();
        } else if (request instanceof ClientRequest.View view && result instanceof ClientReply.Elements found) {
            switch (view.operation().type()) {
                case MAP_GET, MAP_SCAN ->
                    found.elements().forEach(field -> fields.put(ByteBuffer.wrap(field.name()), field.value()));
                case MAP_REMOVE, MAP_EXCHANGE ->
                    view.operation().elements().stream()
                            .filter(field -> field.value() == null)
                            .forEach(field -> fields.remove(ByteBuffer.wrap(field.name())));
                case COLLECTION_CLEAR -> fields.clear();
                default -> {}
            }
        }
    }
}
