package io.murmur.cli.backup;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.migration.load.SavedPages;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.Version;
import io.murmur.protocol.wire.TagEnvelope;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The archived changes of one cache, which are replayed over a backup for point-in-time recovery. All methods block.
 */
public final class ChangeArchive {

    /** Maximum time between the last usable segment (or the backup) and the restore target. */
    public static final Duration MAX_GAP = ChangeArchiver.IDLE_FLUSH_INTERVAL.multipliedBy(2);

    private final BackupStore store;
    private final String folder;
    private final String cache;

    ChangeArchive(BackupStore store, String folder, String cache) {
        this.store = store;
        this.folder = folder;
        this.cache = cache;
    }

    /** Returns the name of the cache. */
    public String cache() {
        return cache;
    }

    BackupStore store() {
        return store;
    }

    /** Returns the path of one of this archive's files within the store. */
    String nameOf(String file) {
        return folder + "/" + file;
    }

    /** Acquires this archive's write lock. */
    BackupStore.Lock lock() throws IOException {
        return store.lock(folder);
    }

    /** Returns all segments, oldest first. */
    public List<ChangeSegment> segments() throws IOException {
        return segments(store.sizes(folder).keySet());
    }

    private List<ChangeSegment> segments(Collection<String> names) {
        return names.stream()
                .flatMap(name -> ChangeSegment.parseName(this, name).stream())
                .toList();
    }

    /** Returns the newest segment. */
    public Optional<ChangeSegment> last() throws IOException {
        return segments().reversed().stream().findFirst();
    }

    /** Returns whether a segment was saved after one time, and not after another. */
    public boolean hasSegmentBetween(Instant start, Instant end) throws IOException {
        return segments().stream()
                .anyMatch(segment ->
                        segment.savedAt().isAfter(start) && !segment.savedAt().isAfter(end));
    }

    /** Verifies all segments, and returns a message for each damaged, missing or duplicate one. */
    public List<String> faults() throws IOException {
        return faults(segments());
    }

    private static List<String> faults(List<ChangeSegment> segments) throws IOException {
        List<String> faults = new ArrayList<>();
        for (int i = 0; i < segments.size(); i++) {
            ChangeSegment segment = segments.get(i);
            long step = i == 0 ? 1 : segment.number() - segments.get(i - 1).number();
            if (step == 0) {
                faults.add(segment.location()
                        + " has a duplicate sequence number: two processes archived changes concurrently");
            } else if (step != 1) {
                faults.add(missingBefore(segment));
            }
            try {
                segment.read();
            } catch (StoreUnavailableException e) {
                throw e;
            } catch (IOException e) {
                faults.add(String.valueOf(e.getMessage()));
            }
        }
        return faults;
    }

    private static String missingBefore(ChangeSegment segment) {
        return "the file before " + segment.location() + " is missing";
    }

    /**
     * The segments to apply on top of a backup.
     *
     * @param completeUntil the replay restores every write up to this time
     */
    public record Replay(String cache, List<ChangeSegment> segments, Instant completeUntil) {

        /** Returns whether the segments start with a full snapshot, which supersedes the backup's entries. */
        public boolean startsWithSnapshot() {
            return !segments.isEmpty() && segments.getFirst().startsSnapshot();
        }

        /** Reads the tag records that the segments change. */
        public ArchivedTags tags() throws IOException {
            return new ArchivedTags(segments);
        }

        /**
         * Passes each key that has a value after the replay, and its size, to {@code sizes}. May miss one key in
         * 10,000.
         *
         * @return tests whether the replay supersedes a key of the backup
         */
        public Predicate<byte[]> survey(ObjLongConsumer<Key> sizes) throws IOException {
            long states = 0;
            for (ChangeSegment segment : segments) {
                states += segment.read().states().size();
            }
            BloomFilter<byte[]> seen = BloomFilter.create(Funnels.byteArrayFunnel(), states, 1e-4);
            for (ChangeSegment segment : segments.reversed()) {
                for (ChangeSegment.State state : segment.read().states()) {
                    if (seen.put(state.key())
                            && state.value() != null
                            && state.expiresAtMillis() > System.currentTimeMillis()) {
                        Key key = new Key(cache, state.key());
                        sizes.accept(key, CacheSizeLimit.bytesOf(key, state.value()));
                    }
                }
            }
            return key -> startsWithSnapshot() || seen.mightContain(key);
        }

        /**
         * Applies the segments in order, after all earlier writes of {@code writer} have completed. Writes only the
         * last state of each paged collection.
         *
         * @param tempFolder a directory with space for the archived pages of those collections
         */
        public void writeTo(BulkEntryWriter writer, ArchivedTags tags, SavedPages backup, Path tempFolder)
                throws IOException, InterruptedException {
            Map<ByteBuffer, ChangeSegment.State> paged = new LinkedHashMap<>();
            for (ChangeSegment segment : segments) {
                writer.finish();
                for (ChangeSegment.State state : segment.read().states()) {
                    if (state.root() == null) {
                        paged.remove(ByteBuffer.wrap(state.key()));
                        write(writer, state, tags);
                    } else {
                        paged.put(ByteBuffer.wrap(state.key()), state);
                    }
                }
            }
            try (ArchivedPages pages = new ArchivedPages(tempFolder, backup)) {
                paged.values().forEach(state -> pages.want(Objects.requireNonNull(state.root())));
                pages.extract(segments);
                for (ChangeSegment.State state : paged.values()) {
                    writer.replace(cache, state.key(), state.value(), state.expiresAtMillis(), pages);
                }
            }
        }

        private void write(BulkEntryWriter writer, ChangeSegment.State state, ArchivedTags archived)
                throws IOException, InterruptedException {
            Cell.Live stored = state.value() == null ? null : new Cell.Live(Version.ZERO, Cell.NEVER, state.value());
            List<TagGeneration> tags = TagEnvelope.tags(stored);
            writer.replace(
                    cache,
                    state.key(),
                    stored == null || archived.invalidates(tags)
                            ? null
                            : TagEnvelope.unwrap(stored).value(),
                    state.expiresAtMillis(),
                    SavedPages.NONE,
                    tags.stream().map(TagGeneration::tag).toArray(String[]::new));
        }
    }

    /** Throws if the latest state that can be restored is too long before the target, because of a cache's archive. */
    public static void requireRecent(String cache, Instant reached, Instant target) throws IOException {
        if (reached.plus(MAX_GAP).isBefore(target)) {
            throw new IOException("nothing was restored: the change archive of cache '" + cache
                    + "' has no consistent state between " + reached + " and " + target
                    + ", because 'backup follow' was not running or had not caught up; use --to " + reached
                    + ", or restore the other caches with --cache");
        }
    }

    static IOException unusable(List<String> faults) {
        return new IOException("nothing was restored: " + String.join(", ", faults) + "; choose an earlier time");
    }

    /**
     * Returns the changes that roll a backup forward to the end of a segment.
     *
     * @param until all segments up to that one
     * @throws IOException if a segment is damaged or missing
     */
    public Replay replay(List<ChangeSegment> until, Instant backup, Instant completeUntil) throws IOException {
        int first = Math.max(
                lastIndex(until, segment -> !segment.savedAt().isAfter(backup)) + 1,
                lastIndex(until, ChangeSegment::startsSnapshot));
        Replay replay = new Replay(cache, until.subList(first, until.size()), completeUntil);
        if (replay.segments.isEmpty()) {
            return replay;
        }
        List<String> faults = faults(replay.segments);
        if (!replay.startsWithSnapshot()
                && (first == 0
                        || until.get(first - 1).number() + 1 != until.get(first).number())) {
            faults.add(missingBefore(until.get(first)));
        } else if (!replay.startsWithSnapshot()) {
            // Only the name of the previous segment shows that the replay does not need it.
            try {
                store.authenticate(until.get(first - 1).file());
            } catch (BackupStore.Modified e) {
                faults.add(String.valueOf(e.getMessage()));
            }
        }
        if (!faults.isEmpty()) {
            throw unusable(faults);
        }
        return replay;
    }

    /** Returns the index of the last segment that matches, or -1. */
    public static int lastIndex(List<ChangeSegment> segments, Predicate<ChangeSegment> predicate) {
        return IntStream.range(0, segments.size())
                .filter(i -> predicate.test(segments.get(i)))
                .max()
                .orElse(-1);
    }

    /** Deletes the segments that backups from the given time onward do not need. Returns the number of bytes freed. */
    long removeBefore(Instant backup) throws IOException {
        SortedMap<String, Long> sizes = store.sizes(folder);
        List<ChangeSegment> all = segments(sizes.keySet());
        // Keep the last segment before the backup: its number proves that no later segment is missing.
        List<ChangeSegment> old = all.subList(
                0, Math.max(0, lastIndex(all, segment -> !segment.savedAt().isAfter(backup))));
        store.delete(old.stream().map(ChangeSegment::file).toList());
        return old.stream()
                .mapToLong(segment -> sizes.getOrDefault(segment.name(), 0L))
                .sum();
    }
}
