package io.murmur.simulation;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A minimal {@code Storage} that holds all cells in memory and logs every write. A write becomes visible after its
 * group commit, regardless of the requested durability. Each process creates new log files, so it never appends after a
 * torn record.
 * <pre>
 *   record:  length  4 bytes
 *            CRC32C  4 bytes, of the payload
 *            payload: a key and a cell, or the timestamp of a Paxos promise
 * </pre>
 */
public final class SimulatedStorage implements Storage {

    private static final String FOLDER = "replica";
    private static final String SUFFIX = ".log";
    private static final int HEADER_BYTES = 8;
    /** The payload size of a promise record. It identifies the record type, because other payloads are longer. */
    private static final int PROMISE_BYTES = 8;

    private final NodeEnvironment environment;
    private final TreeMap<Key, Cell> cells = new TreeMap<>();
    private List<PendingRecord> waiting = new ArrayList<>();
    private Disk.@Nullable Appender appender;
    private int nextFile;
    private long maxTimestamp;
    private long maxPromise;

    /** The number of submitted writes and promises. They complete in submission order. */
    private long submitted;

    private long done;
    private final Deque<Barrier> barriers = new ArrayDeque<>();
    /** The sequence number of the last pending write of each key. */
    private final Map<Key, Long> lastPendingWrites = new HashMap<>();

    /** A callback to run once {@code writes} writes have completed. */
    private record Barrier(long writes, Runnable callback) {}

    /** A record that awaits the group commit, with its success and failure callbacks. */
    private record PendingRecord(byte[] content, Runnable onDurable, Consumer<String> onFailure) {}

    /**
     * Replays the log and rewrites the recovered data to a new file. The rewrite makes the data durable before it
     * becomes visible: after a kill or a failed fsync, readable bytes may not be on the disk.
     */
    public SimulatedStorage(NodeEnvironment environment) throws IOException {
        this.environment = environment;
        List<String> files = environment.disk().list(FOLDER);
        for (String file : files) {
            replay(file);
            nextFile = 1 + Integer.parseInt(file, FOLDER.length() + 1, file.length() - SUFFIX.length(), 10);
        }
        List<byte[]> held = new ArrayList<>();
        cells.forEach((key, cell) -> held.add(content(key, cell)));
        if (maxPromise > 0) {
            held.add(content(maxPromise));
        }
        if (!held.isEmpty()) {
            append(held);
        }
        for (String file : files) {
            environment.disk().delete(file);
        }
    }

    private void replay(String file) throws IOException {
        byte[] bytes;
        try (Disk.Source source = environment.disk().open(file)) {
            ByteBuffer buffer = ByteBuffer.allocate(Math.toIntExact(source.size()));
            source.read(0, buffer);
            bytes = buffer.array();
        }
        ByteBuffer header = ByteBuffer.wrap(bytes);
        int at = 0;
        while (bytes.length - at >= HEADER_BYTES) {
            int length = header.getInt(at);
            int end = at + HEADER_BYTES + length;
            if (length <= 0 || end > bytes.length || header.getInt(at + 4) != checksum(bytes, at + HEADER_BYTES, end)) {
                return;
            }
            WireReader reader = new WireReader(bytes, at + HEADER_BYTES, end);
            if (length == PROMISE_BYTES) {
                recordPromise(reader.readLong());
            } else {
                Key key = CellCodec.readKey(reader);
                apply(key, CellCodec.readStoredCell(reader));
            }
            at = end;
        }
    }

    private static int checksum(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, to - from);
        return (int) crc.getValue();
    }

    private static byte[] content(Key key, Cell cell) {
        WireWriter out = new WireWriter();
        CellCodec.writeKey(out, key);
        CellCodec.writeStoredCell(out, cell);
        return Arrays.copyOf(out.array(), out.size());
    }

    private static byte[] content(long promise) {
        return ByteBuffer.allocate(PROMISE_BYTES).putLong(promise).array();
    }

    private void recordPromise(long promise) {
        maxPromise = Math.max(maxPromise, promise);
        maxTimestamp = Math.max(maxTimestamp, promise);
    }

    private Cell apply(Key key, Cell cell) {
        maxTimestamp = Math.max(maxTimestamp, cell.version().timestamp());
        return cells.merge(key, cell, Cell::mergePresent);
    }

    /** Returns the highest stored or promised timestamp, or 0. A restarted node must issue versions above it. */
    public long maxTimestamp() {
        return maxTimestamp;
    }

    @Override
    public void read(Key key, Consumer<ReadOutcome> callback) {
        if (lastPendingWrites.containsKey(key)) {
            afterPendingWrites(() -> callback.accept(new ReadOutcome.Found(cells.get(key))));
        } else {
            callback.accept(new ReadOutcome.Found(cells.get(key)));
        }
    }

    @Override
    public ReadOutcome.@Nullable Found readFromMemory(Key key) {
        return lastPendingWrites.containsKey(key) ? null : new ReadOutcome.Found(cells.get(key));
    }

    @Override
    public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
        long number = submitted + 1;
        lastPendingWrites.put(key, number);
        log(
                content(key, cell),
                () -> {
                    Cell held = apply(key, cell);
                    lastPendingWrites.remove(key, number);
                    callback.accept(new WriteOutcome.Stored(held));
                },
                reason -> {
                    lastPendingWrites.remove(key, number);
                    callback.accept(new WriteOutcome.Refused(StorageFault.DISK_FULL, reason));
                });
    }

    @Override
    public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
        log(
                content(timestamp),
                () -> {
                    recordPromise(timestamp);
                    callback.accept(new PromiseOutcome.Recorded());
                },
                reason -> callback.accept(new PromiseOutcome.Refused(StorageFault.DISK_FULL, reason)));
    }

    private void log(byte[] content, Runnable onDurable, Consumer<String> onFailure) {
        if (waiting.isEmpty()) {
            environment.log().execute(this::commit);
        }
        submitted++;
        waiting.add(new PendingRecord(content, onDurable, onFailure));
    }

    @Override
    public void afterPendingWrites(Runnable callback) {
        barriers.add(new Barrier(submitted, callback));
        runBarriers();
    }

    private void runBarriers() {
        while (!barriers.isEmpty() && barriers.getFirst().writes() <= done) {
            barriers.removeFirst().callback().run();
        }
    }

    private void done(List<PendingRecord> batch) {
        done += batch.size();
        runBarriers();
    }

    /** Appends all pending records and syncs them once. Runs on the log thread. */
    private void commit() {
        List<PendingRecord> batch = waiting;
        waiting = new ArrayList<>();
        try {
            append(batch.stream().map(PendingRecord::content).toList());
        } catch (IOException e) {
            // A partly written batch may or may not be recovered. The next batch starts a new file.
            appender = null;
            String reason = String.valueOf(e.getMessage());
            environment.shard().execute(() -> {
                batch.forEach(pending -> pending.onFailure().accept(reason));
                done(batch);
            });
            return;
        }
        environment.shard().execute(() -> {
            batch.forEach(pending -> pending.onDurable().run());
            done(batch);
        });
    }

    private void append(List<byte[]> batch) throws IOException {
        List<ByteBuffer> records = new ArrayList<>();
        for (byte[] content : batch) {
            records.add(ByteBuffer.allocate(HEADER_BYTES + content.length)
                    .putInt(content.length)
                    .putInt(checksum(content, 0, content.length))
                    .put(content)
                    .flip());
        }
        Disk.Appender file = appender == null ? createLogFile() : appender;
        appender = file;
        for (ByteBuffer bytes : records) {
            file.append(bytes);
        }
        sync(file);
    }

    private Disk.Appender createLogFile() throws IOException {
        String name = String.format(Locale.ROOT, "%s/%08d%s", FOLDER, nextFile++, SUFFIX);
        Disk.Appender file = environment.disk().create(name);
        try {
            environment.disk().syncFolder(FOLDER);
        } catch (IOException e) {
            environment.fatal().stop("sync of folder " + FOLDER + " failed", e);
            throw e;
        }
        return file;
    }

    private void sync(Disk.Appender file) throws IOException {
        try {
            file.sync();
        } catch (IOException e) {
            // Never retry: the next fsync would succeed although the data is lost (invariant 8).
            environment.fatal().stop("sync of " + FOLDER + " failed", e);
            throw e;
        }
    }

    @Override
    public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        List<KeyedCell> page = new ArrayList<>();
        for (var entry : (after == null ? cells : cells.tailMap(after, false)).entrySet()) {
            int slot = entry.getKey().slot();
            if (slot > lastSlot) {
                break;
            }
            if (slot >= firstSlot) {
                if (page.size() == limit) {
                    callback.accept(new ScanOutcome.CellPage(page, true));
                    return;
                }
                page.add(new KeyedCell(entry.getKey(), entry.getValue()));
            }
        }
        callback.accept(new ScanOutcome.CellPage(page, false));
    }
}
