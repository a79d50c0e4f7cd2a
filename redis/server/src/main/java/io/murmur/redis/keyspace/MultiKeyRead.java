package io.murmur.redis.keyspace;

import com.google.common.collect.Iterables;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.backend.DataBackend;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.PipelineSnapshot;
import io.murmur.spi.atomic.SnapshotRead;
import io.murmur.spi.atomic.TransactionFunction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of one command. At a majority level, it runs the rounds of a {@link SnapshotRead}. Confined to the
 * connection's event loop.
 */
final class MultiKeyRead {

    private static final TypedValue NO_VALUE = TypedValue.string(new byte[0]);

    private final ClusterKeyspace keyspace;
    private final DataBackend data;
    private final CommandCall call;
    private final List<byte[]> arguments;

    private final List<Cell.@Nullable Live> found;
    private final Consumer<List<Cell.@Nullable Live>> callback;

    private List<Key> keys = List.of();
    private boolean keepsValues = true;
    private @Nullable Predicate<Cell.Live> isCandidate;
    private long valueBytes;

    MultiKeyRead(
            ClusterKeyspace keyspace,
            DataBackend data,
            CommandCall call,
            List<byte[]> arguments,
            Consumer<List<Cell.@Nullable Live>> callback) {
        this.keyspace = keyspace;
        this.data = data;
        this.call = call;
        this.arguments = arguments;

        this.found = new ArrayList<Cell.@Nullable Live>(Collections.nCopies(arguments.size(), null));
        this.callback = callback;
    }

    /** Returns the cells with empty values, so that their total size is not limited. */
    MultiKeyRead withoutValues() {
        keepsValues = false;
        return this;
    }

    /** Needs no snapshot if the first existing value passes a test; see {@link Keyspace#findFirst}. */
    MultiKeyRead stoppingAt(Predicate<Cell.Live> test) {
        isCandidate = test;
        return this;
    }

    void start() {
        PipelineSnapshot shared = call.snapshot();
        if (shared != null && Iterables.all(arguments, name -> shared.indexOf(call, name) >= 0)) {
            readFromSnapshot();
            return;
        }
        keys = keyspace.keys(call, arguments);
        Consistency level = keys.size() > 1 ? keyspace.serialLevelOfReads(call) : null;
        if (level != null && ClusterKeyspace.readLevel(call).isSerial()) {
            readInTransaction(level, null);
        } else if (level == null || keys.size() > TransactionFunction.MAX_KEYS) {
            readEach(null, true, this::complete);
        } else {
            readRound(data.startSnapshotRead(keys.size(), call, keyspace.wallMillis(call)), level, true);
        }
    }

    private void readFromSnapshot() {
        for (int index = 0; index < arguments.size() && !call.hasReplied(); index++) {
            int at = index;
            keyspace.get(call, arguments.get(index), cell -> set(at, cell));
        }
        call.holdMemory(0);
        if (!call.hasReplied()) {
            callback.accept(found);
        }
    }

    private void readRound(SnapshotRead snapshot, Consistency level, boolean isFirst) {
        readEach(snapshot, isFirst, () -> {
            // A transaction would block the writers of these keys before it finds that they are too large.
            if (valueBytes > TransactionFunction.MAX_READ_BYTES || hasCandidate()) {
                complete();
                return;
            }
            switch (snapshot.endRound(data.ring().epoch())) {
                case RETURN -> complete();
                case READ_AGAIN -> readRound(snapshot, level, false);
                case USE_TRANSACTION -> readInTransaction(level, this::complete);
            }
        });
    }

    private boolean hasCandidate() {
        return isCandidate != null
                && found.stream().filter(Objects::nonNull).limit(1).anyMatch(isCandidate);
    }

    private void readEach(@Nullable SnapshotRead snapshot, boolean countsAsAccess, Runnable onDone) {
        valueBytes = 0;
        keyspace.sendInBatches(
                call,
                snapshot == null ? call : snapshot,
                keys,
                batch -> new ClientRequest.GetAll(
                        0,
                        0,
                        keyspace.readDeadline(call),
                        batch,
                        call.levels().requestedRead(call.cache()),
                        countsAsAccess),
                (result, index) -> {
                    ClientReply.Value value = (ClientReply.Value) result;
                    call.session().tracking().readVersion(keys.get(index), value.seen(), value.cell());
                    if (snapshot != null) {
                        snapshot.add(index, value);
                    }
                    set(index, Placeholders.toNull(value.cell()));
                },
                onDone);
    }

    private void readInTransaction(Consistency level, @Nullable Runnable onTooLarge) {
        call.holdMemory(0);
        keyspace.transact(
                ClusterKeyspace.atSerialLevel(call, level),
                arguments,
                staged -> keys.stream().map(staged::currentCell).toList(),
                cells -> {
                    valueBytes = 0;
                    for (int index = 0; index < cells.size(); index++) {
                        set(index, cells.get(index) instanceof Cell.Live live ? live : null);
                    }
                    complete();
                },
                failure -> {
                    if (onTooLarge != null && ClusterKeyspace.exceedsLimits(failure)) {
                        onTooLarge.run();
                    } else {
                        ClusterKeyspace.fail(call, failure);
                    }
                });
    }

    private void set(int index, Cell.@Nullable Live cell) {
        found.set(index, cell == null || keepsValues ? cell : cell.withValue(NO_VALUE));
        valueBytes += cell == null ? 0 : cell.value().length();
        if (keepsValues && valueBytes > Keyspace.MAX_VALUE_BYTES) {
            throw new CommandException("ERR the requested values exceed " + Units.bytes(Keyspace.MAX_VALUE_BYTES)
                    + " in total; request fewer keys at a time");
        }
        if (keepsValues) {
            call.holdMemory(valueBytes);
        }
    }

    private void complete() {
        call.holdMemory(0);
        for (int index = 0; index < found.size(); index++) {
            if (found.get(index) == null) {
                keyspace.notifier().missed(call, arguments.get(index), false);
            }
        }
        callback.accept(found);
    }
}
