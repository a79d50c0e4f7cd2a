package io.murmur.migration.load;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.PageName;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;

/**
 * Records in bounded memory which subtrees have been downloaded. Not thread-safe.
 *
 * <p>Page numbers only grow, and a page's number exceeds those of its children, so one number per collection separates
 * old subtrees from new ones. However, a region that continues from an older root uses the latest numbers again. Recent
 * pages are therefore compared with their checksums.
 */
final class DownloadHistory {

    /** A collection that is forgotten is downloaded again after its next change. */
    private static final int MAX_COLLECTIONS = 1 << 18;

    private final int maxRecentPages;
    private final LinkedHashSet<PageName> recent = new LinkedHashSet<>();
    private final LinkedHashMap<CollectionId, Progress> collections = new LinkedHashMap<>();

    /**
     * The page numbers of one collection.
     *
     * @param firstNew all reachable pages below this number have been downloaded
     * @param firstRecent all downloaded pages from this number on are in the set of recent pages
     */
    private record Progress(long firstNew, long firstRecent) {}

    DownloadHistory(int maxRecentPages) {
        this.maxRecentPages = maxRecentPages;
    }

    /** Returns whether a page and its descendants have been downloaded. */
    boolean contains(PageName name) {
        Progress progress = progressOf(name.collection());
        return recent.contains(name) || name.number() < Math.min(progress.firstNew(), progress.firstRecent());
    }

    /** Records a page, after its descendants. */
    void add(PageName name) {
        recent.add(name);
        if (recent.size() > maxRecentPages) {
            PageName oldest = recent.removeFirst();
            Progress progress = progressOf(oldest.collection());
            long firstRecent = Math.max(progress.firstRecent(), oldest.number() + 1);
            put(oldest.collection(), new Progress(progress.firstNew(), firstRecent));
        }
    }

    /** Records that all reachable pages below a number have been downloaded. */
    void completeBelow(CollectionId id, long number) {
        put(id, new Progress(number, progressOf(id).firstRecent()));
    }

    void clear() {
        recent.clear();
        collections.clear();
    }

    private Progress progressOf(CollectionId id) {
        return collections.getOrDefault(id, new Progress(0, 0));
    }

    private void put(CollectionId id, Progress progress) {
        collections.putLast(id, progress);
        if (collections.size() > MAX_COLLECTIONS) {
            collections.pollFirstEntry();
        }
    }
}
