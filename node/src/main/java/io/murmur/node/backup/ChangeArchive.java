package io.murmur.node.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Folder with the changes to one cache, by which a backup is brought forward to a later moment. All of it blocks. */
public final class ChangeArchive {

    /** A moment can be restored when something was saved so shortly before. */
    private static final Duration MAX_GAP = ChangeArchiver.IDLE.multipliedBy(2);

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

    /** Returns the name that a file of this folder has in the store. */
    String nameOf(String file) {
        return folder + "/" + file;
    }

    /** Makes this process the one that saves the changes. */
    BackupStore.Lock lock() throws IOException {
        return store.lock(folder);
    }

    private List<ChangeSegment> segments() throws IOException {
        return segments(store.list(folder));
    }

    private List<ChangeSegment> segments(Collection<String> names) {
        return names.stream()
                .flatMap(name -> ChangeSegment.named(this, name).stream())
                .toList();
    }

    /** Returns the newest file. */
    public Optional<ChangeSegment> last() throws IOException {
        return segments().reversed().stream().findFirst();
    }

    /** Reads all files, and returns a line for each that is damaged or missing. */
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
                        + " has the number of the file before it: two processes saved changes at once");
            } else if (step != 1) {
                faults.add(missingBefore(segment));
            }
            try {
                segment.read();
            } catch (BackupStore.Unavailable e) {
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
     * Changes that are written over a backup.
     *
     * @param completeUntil with them the cache has all that was written until then
     */
    public record Replay(String cache, List<ChangeSegment> segments, Instant completeUntil) {

        /** Returns whether they have all entries, so that those of the backup are void. */
        public boolean startsOver() {
            return !segments.isEmpty() && segments.getFirst().startsOver();
        }

        /** Writes them, behind all that the writer was given before. */
        public void writeTo(EntryWriter writer) throws IOException, InterruptedException {
            for (ChangeSegment segment : segments) {
                writer.finish();
                for (ChangeSegment.State state : segment.read().states()) {
                    writer.replace(cache, state.key(), state.value(), state.expiresAtMillis());
                }
            }
        }
    }

    /**
     * Returns the changes that bring a backup as near to a moment as can be, and not past it.
     *
     * @throws IOException when they end long before that moment, or a file is damaged or missing
     */
    public Replay between(Instant backup, Instant moment) throws IOException {
        List<ChangeSegment> all = segments();
        // Changes that are complete only until before the backup would put older values over its own.
        int last = lastIndex(
                all,
                one -> !one.savedAt().isAfter(moment)
                        && one.savedAt().isAfter(backup)
                        && one.completeUntil().isAfter(backup)
                        && one.completeUntil().plus(MAX_GAP).isAfter(one.savedAt()));
        Instant reached = last < 0 ? backup : all.get(last).savedAt();
        if (reached.plus(MAX_GAP).isBefore(moment)) {
            throw new IOException(
                    "nothing was restored: of cache '" + cache + "' nothing whole was saved between " + reached
                            + " and " + moment + "; say --to " + reached + ", or restore the other caches by --cache");
        }
        if (last < 0) {
            return new Replay(cache, List.of(), backup);
        }
        List<ChangeSegment> until = all.subList(0, last + 1);
        int first = Math.max(
                lastIndex(until, one -> !one.savedAt().isAfter(backup)) + 1,
                lastIndex(until, ChangeSegment::startsOver));
        Replay replay = new Replay(
                cache, until.subList(first, last + 1), until.getLast().completeUntil());
        List<String> faults = faults(replay.segments);
        if (!replay.startsOver()
                && (first == 0
                        || all.get(first - 1).number() + 1 != all.get(first).number())) {
            faults.add(missingBefore(all.get(first)));
        }
        if (!faults.isEmpty()) {
            throw new IOException("nothing was restored: " + String.join(", ", faults) + "; choose an earlier moment");
        }
        return replay;
    }

    private static int lastIndex(List<ChangeSegment> segments, Predicate<ChangeSegment> isIt) {
        return IntStream.range(0, segments.size())
                .filter(i -> isIt.test(segments.get(i)))
                .max()
                .orElse(-1);
    }

    /** Removes what no backup of this moment or a later one needs, and returns how many bytes that has made free. */
    long removeBefore(Instant backup) throws IOException {
        SortedMap<String, Long> sizes = store.sizes(folder);
        List<ChangeSegment> all = segments(sizes.keySet());
        // The last one stays: it shows that none is missing behind it.
        List<ChangeSegment> old =
                all.subList(0, Math.max(0, lastIndex(all, one -> !one.savedAt().isAfter(backup))));
        store.delete(old.stream().map(ChangeSegment::file).toList());
        return old.stream().mapToLong(one -> sizes.getOrDefault(one.name(), 0L)).sum();
    }
}
