package io.murmur.node.backup;

import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.EntryChange;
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

/** Follower that saves the changes to a cache in its {@link ChangeArchive}. Each file has the position behind it, so a process that is killed goes on without a gap. For one thread; blocks. */
public final class ChangeArchiver implements AutoCloseable {

    /** Without changes a file is written so often, which shows that there were none. */
    static final Duration IDLE = Duration.ofMinutes(1);

    private static final Duration EVERY = Duration.ofSeconds(2);
    private static final long MAX_BYTES = 16 << 20;

    private final ChangeArchive archive;
    private final BackupStore.Lock lock;
    private final ChangeFeed<byte[], byte[]> feed;
    private final Map<ByteBuffer, ChangeSegment.State> unsaved = new LinkedHashMap<>();
    private ChangeSegment last;
    private long bytes;
    private boolean startsOver;

    /** @throws IOException when another process saves to this archive, or its last file is damaged */
    public ChangeArchiver(MurmurClient client, ChangeArchive archive) throws IOException {
        this.archive = archive;
        this.lock = archive.lock();
        try {
            this.last = archive.last().orElse(new ChangeSegment(archive, 0, Instant.EPOCH, Instant.EPOCH, false));
            this.feed = client.cache(archive.cache(), Codec.bytes(), Codec.stored())
                    .changesAfter(
                            last.number() == 0 ? ChangeFeed.START : last.read().position());
        } catch (IOException e) {
            lock.close();
            throw e;
        }
    }

    /**
     * Takes the next changes, and saves them when it is time.
     *
     * @return whether more may follow at once
     * @throws io.murmur.client.MurmurException when the cluster fails a call; after a transient one the next step goes on
     */
    public boolean step() throws IOException {
        List<EntryChange<byte[], byte[]>> changes = feed.next(Duration.ZERO);
        for (EntryChange<byte[], byte[]> change : changes) {
            take(change);
        }
        ChangePosition position = ChangePosition.parse(feed.position());
        Instant now = Instant.now();
        boolean hasNews = startsOver
                || !unsaved.isEmpty()
                || last.completeUntil().plus(EVERY).isBefore(last.savedAt());
        boolean hasBegun = startsOver || last.number() > 0;
        if (hasBegun
                && (bytes > MAX_BYTES
                        || last.savedAt().plus(hasNews ? EVERY : IDLE).isBefore(now))) {
            lock.check();
            last = new ChangeSegment(
                    archive, last.number() + 1, now, Instant.ofEpochMilli(position.heardUntilMillis()), startsOver);
            last.write(new ChangeSegment.Content(position.toString(), unsaved.values()));
            forget(false);
        }
        return !changes.isEmpty() || position.isLookingThrough();
    }

    private void take(EntryChange<byte[], byte[]> change) {
        switch (change) {
            case EntryChange.Put<byte[], byte[]> put ->
                keep(
                        put.key(),
                        put.value(),
                        put.expiresAt().map(Instant::toEpochMilli).orElse(Cell.NEVER));
            case EntryChange.Removed<byte[], byte[]> removed -> keep(removed.key(), null, Cell.NEVER);
            case EntryChange.StartedOver<byte[], byte[]> ignored -> forget(true);
            case EntryChange.Unreadable<byte[], byte[]> refused -> throw refused.why();
        }
    }

    private void keep(byte[] key, byte @Nullable [] value, long expiresAtMillis) {
        unsaved.put(ByteBuffer.wrap(key), new ChangeSegment.State(key, value, expiresAtMillis));
        bytes += key.length + (value == null ? 0 : value.length);
    }

    private void forget(boolean allFollow) {
        unsaved.clear();
        bytes = 0;
        startsOver = allFollow;
    }

    @Override
    public void close() throws IOException {
        feed.close();
        lock.close();
    }
}
