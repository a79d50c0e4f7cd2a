package io.murmur.node.backup;

import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.model.Cell;
import io.murmur.protocol.ChangePosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Consumes a cache's change feed and writes it to a {@link ChangeArchive}. Each segment stores its feed position, so
 * archiving resumes without a gap after a crash. Not thread-safe. All methods block.
 */
public final class ChangeArchiver implements AutoCloseable {

    /** How often an empty segment is written to record that there were no changes. */
    static final Duration IDLE_FLUSH_INTERVAL = Duration.ofMinutes(1);

    private static final Duration FLUSH_INTERVAL = Duration.ofSeconds(2);
    private static final long MAX_BYTES = 16 << 20;

    private final ChangeArchive archive;
    private final BackupStore.Lock lock;
    private final ChangeFeed<byte[], byte[]> feed;
    private final Map<ByteBuffer, ChangeSegment.State> unsaved = new LinkedHashMap<>();
    private ChangeSegment last;
    private long bytes;
    private boolean startsSnapshot;

    /**
     * Locks the archive and resumes the change feed after its last segment. An empty archive starts with a snapshot.
     *
     * @throws IOException if another process holds the archive's lock, or the last segment is damaged
     */
    public ChangeArchiver(MurmurClient client, ChangeArchive archive) throws IOException {
        this.archive = archive;
        this.lock = archive.lock();
        try {
            this.last = archive.last().orElse(new ChangeSegment(archive, 0, Instant.EPOCH, Instant.EPOCH, false));
            this.feed = client.cache(archive.cache(), Codec.bytes(), Codec.raw())
                    .changesAfter(
                            last.number() == 0 ? ChangeFeed.START : last.read().position());
        } catch (IOException e) {
            lock.close();
            throw e;
        }
    }

    /**
     * Polls the change feed, and writes a segment if one is due.
     *
     * @return whether more changes may be available immediately
     * @throws io.murmur.client.MurmurException if a request fails; after a transient failure, call this method again to
     *     resume
     */
    public boolean step() throws IOException {
        List<ChangeEvent<byte[], byte[]>> changes = feed.poll(Duration.ZERO);
        for (ChangeEvent<byte[], byte[]> change : changes) {
            apply(change);
        }
        ChangePosition position = ChangePosition.parse(feed.position());
        Instant now = Instant.now();
        boolean hasUpdates = startsSnapshot
                || !unsaved.isEmpty()
                || last.completeUntil().plus(FLUSH_INTERVAL).isBefore(last.savedAt());
        boolean hasStarted = startsSnapshot || last.number() > 0;
        if (hasStarted
                && (bytes > MAX_BYTES
                        || last.savedAt()
                                .plus(hasUpdates ? FLUSH_INTERVAL : IDLE_FLUSH_INTERVAL)
                                .isBefore(now))) {
            lock.check();
            last = new ChangeSegment(
                    archive, last.number() + 1, now, Instant.ofEpochMilli(position.caughtUpToMillis()), startsSnapshot);
            last.write(new ChangeSegment.Content(position.toString(), unsaved.values()));
            resetBuffer(false);
        }
        return !changes.isEmpty() || position.isScanning();
    }

    private void apply(ChangeEvent<byte[], byte[]> change) {
        switch (change) {
            case ChangeEvent.Put<byte[], byte[]> put ->
                buffer(
                        put.key(),
                        // The feed does not report invalidated tags, so a replay could restore a stale value.
                        put.tags().isEmpty() ? put.value() : null,
                        put.expiresAt().map(Instant::toEpochMilli).orElse(Cell.NEVER));
            case ChangeEvent.Delete<byte[], byte[]> removed -> buffer(removed.key(), null, Cell.NEVER);
            case ChangeEvent.SnapshotStart<byte[], byte[]> ignored -> resetBuffer(true);
            case ChangeEvent.Unreadable<byte[], byte[]> unreadable -> throw unreadable.cause();
        }
    }

    private void buffer(byte[] key, byte @Nullable [] value, long expiresAtMillis) {
        unsaved.put(ByteBuffer.wrap(key), new ChangeSegment.State(key, value, expiresAtMillis));
        bytes += key.length + (value == null ? 0 : value.length);
    }

    private void resetBuffer(boolean isSnapshotStart) {
        unsaved.clear();
        bytes = 0;
        startsSnapshot = isSnapshotStart;
    }

    @Override
    public void close() throws IOException {
        feed.close();
        lock.close();
    }
}
