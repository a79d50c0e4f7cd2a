package io.murmur.cli.backup;

import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.migration.load.PageDownloader;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ChangePosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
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
    private final Cache<byte[], TypedValue> cache;
    private final PageDownloader downloader;
    private final Consumer<String> onWarning;
    private final BackupStore.Lock lock;
    private final ChangeFeed<byte[], TypedValue> feed;
    private final Map<ByteBuffer, ChangeSegment.State> unsaved = new LinkedHashMap<>();
    private final List<Page> unsavedPages = new ArrayList<>();
    private ChangeSegment last;
    private String savedPosition;
    private long pageBytes;
    private long bytes;
    private boolean startsSnapshot;

    /**
     * Locks the archive and resumes the change feed after its last segment. An empty archive starts with a snapshot.
     *
     * @param onWarning receives a message for each collection that cannot be archived
     * @throws IOException if another process holds the archive's lock, or the last segment is damaged
     */
    public ChangeArchiver(MurmurClient client, ChangeArchive archive, Consumer<String> onWarning) throws IOException {
        this.cache = client.cache(archive.cache(), Codec.bytes(), BulkEntryWriter.RAW);
        this.downloader = new PageDownloader(client, this::bufferPage);
        this.onWarning = onWarning;
        this.archive = archive;
        this.lock = archive.lock();
        try {
            this.last = archive.last().orElse(new ChangeSegment(archive, 0, Instant.EPOCH, Instant.EPOCH, false));
            this.savedPosition =
                    last.number() == 0 ? ChangeFeed.START : last.read().position();
            this.feed = cache.changesAfter(savedPosition);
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
        List<ChangeEvent<byte[], TypedValue>> changes = feed.poll(Duration.ZERO);
        for (ChangeEvent<byte[], TypedValue> change : changes) {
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
            for (ChangeSegment.State state : List.copyOf(unsaved.values())) {
                downloadPages(state);
            }
            save(position.toString(), Instant.ofEpochMilli(position.caughtUpToMillis()), unsaved.values());
            clearStates();
        }
        return !changes.isEmpty() || position.isScanning();
    }

    private void downloadPages(ChangeSegment.State state) throws IOException {
        if (tryDownloadPages(state)) {
            return;
        }
        // The root is so old that the cluster has deleted some of its pages.
        ReadResult<TypedValue> current =
                cache.read(state.key(), RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM));
        if (!tryDownloadPages(buffer(state.key(), current.value().orElse(null), current.tags(), current.expiresAt()))) {
            onWarning.accept("a page of '" + new Key(archive.cache(), state.key())
                    + "' is missing, so the archive cannot restore that key; run 'murmur repair'");
        }
    }

    private boolean tryDownloadPages(ChangeSegment.State state) throws IOException {
        StoredRoot root = state.root();
        return root == null || downloader.download(new Key(archive.cache(), state.key()), root);
    }

    /** Buffers a page. A full buffer becomes a segment of its own, which does not advance the feed position. */
    private void bufferPage(Page page) throws IOException {
        unsavedPages.add(page);
        pageBytes += page.content().length;
        if (pageBytes > MAX_BYTES) {
            save(
                    startsSnapshot ? ChangeFeed.START : savedPosition,
                    startsSnapshot ? Instant.EPOCH : last.completeUntil(),
                    List.of());
        }
    }

    private void save(String position, Instant completeUntil, Collection<ChangeSegment.State> states)
            throws IOException {
        lock.check();
        last = new ChangeSegment(archive, last.number() + 1, Instant.now(), completeUntil, startsSnapshot);
        last.write(new ChangeSegment.Content(position, states, unsavedPages));
        savedPosition = position;
        startsSnapshot = false;
        unsavedPages.clear();
        pageBytes = 0;
    }

    private void apply(ChangeEvent<byte[], TypedValue> change) {
        switch (change) {
            case ChangeEvent.Put<byte[], TypedValue> put -> buffer(put.key(), put.value(), put.tags(), put.expiresAt());
            case ChangeEvent.Delete<byte[], TypedValue> removed ->
                buffer(removed.key(), null, Set.of(), Optional.empty());
            case ChangeEvent.SnapshotStart<byte[], TypedValue> ignored -> {
                clearStates();
                downloader.reset();
                startsSnapshot = true;
            }
            case ChangeEvent.CollectionChange<byte[], TypedValue> ignored ->
                throw new IllegalStateException("a raw feed reports collections as values");
            case ChangeEvent.Unreadable<byte[], TypedValue> unreadable -> throw unreadable.cause();
        }
    }

    private ChangeSegment.State buffer(
            byte[] key, @Nullable TypedValue value, Set<String> tags, Optional<Instant> expiresAt) {
        // The feed does not report invalidated tags, so a replay could restore a stale value.
        ChangeSegment.State state = new ChangeSegment.State(
                key,
                tags.isEmpty() ? value : null,
                expiresAt.map(Instant::toEpochMilli).orElse(Cell.NEVER));
        unsaved.put(ByteBuffer.wrap(key), state);
        bytes += key.length + (value == null ? 0 : value.length());
        return state;
    }

    private void clearStates() {
        unsaved.clear();
        bytes = 0;
    }

    @Override
    public void close() throws IOException {
        feed.close();
        lock.close();
    }
}
